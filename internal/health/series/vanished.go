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

// Losses returns the data that the hosts of a cluster have lost. records contains the cluster's backups, the oldest first.
// accepted contains the ID of the last backup of each series whose end needs nobody, by the name of the series.
func Losses(in config.Cluster, records []backups.Archive, accepted map[string]string) (losses []Loss) {
	round := archives.LastRound(records)
	isCovered := coveredBy(in)
	lastBackups := lastVerified(records)

	// First come the places that are gone from series which go on.
	for _, backup := range lastBackups {
		if _, hasLostPlaces := backup.Notes.Of(source.Departed); !hasLostPlaces {
			continue
		}

		isSameSeries := func(other backups.Archive) bool { return other.Node == backup.Node && other.File == backup.File }
		if slices.ContainsFunc(round, isSameSeries) && isCovered(backup) {
			losses = append(losses, lostPlaces(backup)...)
		}
	}

	// Then come the series that ended. Those of one stack or one server make one loss.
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

// nestingDepth orders backups from the whole to its parts: a stack stands for its database servers,
// and the accounts of a server stand for its databases.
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

// includes reports whether the series of a backup ended as a part of the loss, because its database server or its stack is gone.
func (l Loss) includes(backup backups.Archive) bool {
	if l.Of.Node != backup.Node {
		return false
	}

	part := backup.Source
	isOfLostServer := slices.ContainsFunc(l.Ended, func(other backups.Archive) bool {
		isSameServer := other.Source.Kind == part.Kind && other.Source.Server == part.Server
		return other.Source.Accounts && isSameServer
	})
	if isOfLostServer {
		return true
	}

	// If a stack lost only some places, that can explain the end of a whole server, but not the end of a single database.
	isSameStack := l.Of.Source.Kind == source.Compose && l.Of.Source.Stack == part.Stack
	isExplainedByStack := l.Places == nil || part.Accounts
	return isSameStack && isExplainedByStack
}

// coveredBy returns a function that reports whether a cluster's config still has a backup's host, and the backup's source on that host.
func coveredBy(in config.Cluster) func(backups.Archive) bool {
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

// lastVerified returns the last verified backup of each series of a source. records and the result are sorted oldest first.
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

// lostPlaces returns the losses of those places of an archive that are gone and need a person.
// Places that the same backup was the last to contain make one loss.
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

// vanished returns those of lastBackups whose database, server or stack no longer appears in round.
// lastBackups contains the last verified backup of each series, and round the records of the last backup run of each host.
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
