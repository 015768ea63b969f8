package series

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
)

// Loss is data that the config still covers, and that the last backup of its host didn't find: a database, a whole server, a whole
// stack, or some places of an archive.
type Loss struct {
	// ID is that of the last backup with the data. Of is a backup of the series that names the loss.
	ID string
	Of backups.Archive
	// Places is set if that series goes on without these places. Ended contains the last backup of each series that ended with the loss.
	Places []source.Subtree
	Ended  []backups.Archive
}

// Losses returns the data that earlier backups contained and the newest no longer found, such as a dropped database or an emptied folder.
// records contains the cluster's backups, the oldest first. A series is the backups of one thing, such as a database.
// accepted lists the series whose end needs nobody: it maps the name of each to the ID of its last backup.
func Losses(in config.Cluster, records []backups.Archive, accepted map[string]string) (losses []Loss) {
	// round contains the records of the last backup run of each host.
	round := archives.LastRound(records)
	isCovered := configCoverageFunc(in)
	lastBackups := lastVerified(records)

	// First come the folders, volumes and disks that are gone from archives which are still taken.
	for _, backup := range lastBackups {
		if _, hasLostPlaces := backup.Notes.Of(source.Departed); !hasLostPlaces {
			continue
		}

		isSameSeries := func(other backups.Archive) bool { return other.Node == backup.Node && other.File == backup.File }
		if slices.ContainsFunc(round, isSameSeries) && isCovered(backup) {
			losses = append(losses, lostPlaces(backup)...)
		}
	}

	// Then comes what is no longer backed up at all. All that belonged to one Compose stack or one database server makes one loss.
	var ended []backups.Archive
	for _, backup := range vanished(round, lastBackups) {
		if isCovered(backup) && accepted[backup.Series()] != backup.Run {
			ended = append(ended, backup)
		}
	}
	slices.SortStableFunc(ended, func(a, b backups.Archive) int { return nestingDepth(a) - nestingDepth(b) })

	for _, backup := range ended {
		i := slices.IndexFunc(losses, func(l Loss) bool { return l.includes(backup) })
		if i < 0 {
			i = len(losses)
			losses = append(losses, Loss{ID: backup.Run, Of: backup})
		}
		losses[i].Ended = append(losses[i].Ended, backup)
	}

	return losses
}

// nestingDepth orders backups from the whole to its parts: a Compose stack, then a database server, then a single database.
// The backup of a server's accounts stands for that server.
func nestingDepth(backup backups.Archive) int {
	switch {
	case backup.Source.Kind == source.Compose:
		return 0
	case backup.Source.Accounts:
		return 1
	default:
		return 2
	}
}

// includes reports whether the data of a backup disappeared as a part of this loss, so that it needs no report of its own.
// For example, a database is gone because its whole server or its Compose stack is gone.
func (l Loss) includes(backup backups.Archive) bool {
	if l.Of.Node != backup.Node {
		return false
	}

	part := backup.Source
	isOfLostServer := slices.ContainsFunc(l.Ended, func(other backups.Archive) bool {
		isSameServer := other.Source.Kind == part.Kind && other.Source.Server == part.Server
		// The backup of a server's accounts stands for the whole server.
		return other.Source.Accounts && isSameServer
	})
	if isOfLostServer {
		return true
	}

	// If a stack lost only some folders or volumes (Places), that can explain the end of a whole server, but not of a single database.
	isSameStack := l.Of.Source.Kind == source.Compose && l.Of.Source.Stack == part.Stack
	isExplainedByStack := l.Places == nil || part.Accounts
	return isSameStack && isExplainedByStack
}

// configCoverageFunc returns a function that reports whether the config still asks for a backup like a given one.
// For that, the cluster must still have the backup's host, and an entry of backup.sources must cover the same data on that host.
func configCoverageFunc(in config.Cluster) func(backups.Archive) bool {
	rolesByHost := map[string][]string{}
	for _, host := range in.Hosts {
		rolesByHost[host.Name] = host.Roles
	}
	sources := configured.Sources(in)

	return func(backup backups.Archive) bool {
		roles, isListed := rolesByHost[backup.Node]
		if !isListed {
			return false
		}
		return slices.ContainsFunc(sources, func(s source.Source) bool { return s.IsOn(backup.Node, roles) && s.Covers(*backup.Source) })
	}
}

// lastVerified returns the last verified backup of each thing that backup.sources backs up, such as each database on each host.
// records and the result are sorted oldest first.
func lastVerified(records []backups.Archive) (last []backups.Archive) {
	isListed := map[string]bool{}
	for _, backup := range slices.Backward(records) {
		isVerifiedSource := backup.Source != nil && backup.Verdict == backups.Verified
		if isVerifiedSource && !isListed[backup.Series()] {
			isListed[backup.Series()] = true
			last = append(last, backup)
		}
	}

	slices.Reverse(last)
	return last
}

// lostPlaces returns the places, such as folders, volumes or disks, that are gone from an archive, and whose loss needs a person.
// Places that the same earlier backup was the last to contain make one Loss, which has that backup's ID.
func lostPlaces(archive backups.Archive) (losses []Loss) {
	for _, place := range archive.Source.Layout.Lost() {
		if !place.Lost.NeedsYou {
			continue
		}

		i := slices.IndexFunc(losses, func(l Loss) bool { return l.ID == place.Lost.Backup })
		if i < 0 {
			losses = append(losses, Loss{ID: place.Lost.Backup, Of: archive, Places: []source.Subtree{place}})
		} else {
			losses[i].Places = append(losses[i].Places, place)
		}
	}

	return losses
}

// vanished returns the last backups of the databases, database servers and Compose stacks that no longer exist on their hosts.
// lastBackups contains the last verified backup of each thing that was backed up. round contains the records of each host's
// last backup run, so whatever is missing there may be gone.
func vanished(round, lastBackups []backups.Archive) (gone []backups.Archive) {
	type stackKey struct{ host, stack string }
	isPresent := map[string]bool{}
	hasFailedServer := map[string]bool{}
	stacks := map[stackKey]backups.Archive{}
	for _, backup := range round {
		isPresent[backup.Series()] = true

		// A server that couldn't be asked may still have all its databases. Its failed backup is the problem then.
		isOfWholeServer := backup.Source.Kind.HasServers() && backup.Source.Database == ""
		if isOfWholeServer && backup.Verdict == backups.Failed {
			hasFailedServer[backup.Node] = true
		}
		if backup.Source.Kind == source.Compose {
			stacks[stackKey{backup.Node, backup.Source.Stack}] = backup
		}
	}

	for _, backup := range lastBackups {
		mayStillExist := isPresent[backup.Series()] || hasFailedServer[backup.Node]
		if backup.Source.Kind == source.Paths || mayStillExist {
			continue
		}

		// While a stack's server is stopped, the stack's archive contains that server's data.
		if stack, ok := stacks[stackKey{backup.Node, backup.Source.Stack}]; ok {
			if stack.Verdict == backups.Failed || stack.Source.ArchivesServerIn(backup.Source.Container()) {
				continue
			}
		}
		gone = append(gone, backup)
	}

	return gone
}
