package series

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
)

// Loss is data that the config still covers, and that the last backup of its host hasn't found: a database, a whole server, a whole
// stack, or some places of an archive.
type Loss struct {
	// ID is that of the last backup with the data. Of is a backup of the series that names the loss.
	ID string
	Of backups.Archive
	// Places is set if that series goes on without them. Ended has the last backup of each series that has ended with the loss.
	Places []source.Subtree
	Ended  []backups.Archive
}

// Losses returns what the hosts of a cluster have lost. all has the cluster's records, the oldest first. accepted has the last backup
// of each series whose end needs nobody.
func Losses(in config.Cluster, all []backups.Archive, accepted map[string]string) (losses []Loss) {
	round := archives.LastRound(all)
	covers := coveredBy(in)
	last := lastVerified(all)
	for _, a := range last {
		isOfSeries := func(now backups.Archive) bool { return now.Node == a.Node && now.File == a.File }
		if _, hasLost := a.Notes.Of(source.Departed); hasLost && slices.ContainsFunc(round, isOfSeries) && covers(a) {
			losses = append(losses, lostPlaces(a)...)
		}
	}

	gone := slices.DeleteFunc(vanished(round, last), func(a backups.Archive) bool { return !covers(a) || accepted[a.Series()] == a.Run })
	// A stack stands for its servers, and the accounts of a server for its databases.
	rank := func(a backups.Archive) int {
		return slices.Index([]bool{a.Source.Kind == source.Compose, a.Source.Accounts, true}, true)
	}
	slices.SortStableFunc(gone, func(a, b backups.Archive) int { return rank(a) - rank(b) })

	for _, a := range gone {
		i := slices.IndexFunc(losses, func(l Loss) bool { return l.includes(a) })
		if i < 0 {
			i, losses = len(losses), append(losses, Loss{ID: a.Run, Of: a})
		}
		losses[i].Ended = append(losses[i].Ended, a)
	}

	return losses
}

// includes reports whether a series has ended as a part of the loss.
func (l Loss) includes(a backups.Archive) bool {
	isOfServer := slices.ContainsFunc(l.Ended, func(other backups.Archive) bool {
		return other.Source.Accounts && other.Source.Kind == a.Source.Kind && other.Source.Server == a.Source.Server
	})
	isOfStack := l.Of.Source.Kind == source.Compose && l.Of.Source.Stack == a.Source.Stack && (l.Places == nil || a.Source.Accounts)
	return l.Of.Node == a.Node && (isOfServer || isOfStack)
}

// coveredBy returns a function that reports whether a cluster still has a backup's host, and its source there.
func coveredBy(in config.Cluster) func(backups.Archive) bool {
	roles := map[string][]string{}
	for _, h := range in.Hosts {
		roles[h.Name] = h.Roles
	}
	sources := configured.Sources(in)
	return func(a backups.Archive) bool {
		own, isListed := roles[a.Node]
		return isListed && slices.ContainsFunc(sources, func(s source.Source) bool { return s.IsOn(a.Node, own) && s.Covers(*a.Source) })
	}
}

// lastVerified returns the last verified backup of each series of a source, the oldest first.
func lastVerified(all []backups.Archive) (last []backups.Archive) {
	found := map[string]bool{}
	for _, a := range slices.Backward(all) {
		if a.Source != nil && a.Verdict == backups.Verified && !found[a.Series()] {
			found[a.Series()] = true
			last = append(last, a)
		}
	}
	slices.Reverse(last)
	return last
}

// lostPlaces returns a loss for each night on which places of an archive have gone that need a person.
func lostPlaces(a backups.Archive) (losses []Loss) {
	for _, p := range a.Source.Layout.Lost() {
		i := slices.IndexFunc(losses, func(l Loss) bool { return l.ID == p.Lost.Backup })
		switch {
		case !p.Lost.NeedsYou:
		case i < 0:
			losses = append(losses, Loss{ID: p.Lost.Backup, Of: a, Places: []source.Subtree{p}})
		default:
			losses[i].Places = append(losses[i].Places, p)
		}
	}

	return losses
}

// vanished returns those of the last backups that are of a database, a server or a stack which the last round of its host lacks.
func vanished(round, last []backups.Archive) []backups.Archive {
	present := map[string]bool{}
	hasFailed := map[string]bool{}
	stacks := map[[2]string]backups.Archive{}
	for _, a := range round {
		present[a.Series()] = true
		// A server that couldn't be asked may have all its databases. Its failed backup is the problem then.
		hasFailed[a.Node] = hasFailed[a.Node] || a.Verdict == backups.Failed && a.Source.Database == "" && a.Source.Kind.HasServers()
		if a.Source.Kind == source.Compose {
			stacks[[2]string{a.Node, a.Source.Stack}] = a
		}
	}

	return slices.DeleteFunc(last, func(a backups.Archive) bool {
		// While a stack's server is stopped, the stack's archive has its data.
		stack, hasStack := stacks[[2]string{a.Node, a.Source.Stack}]
		isInArchive := hasStack && (stack.Verdict == backups.Failed || stack.Source.Archives(a.Source.Container()))
		return a.Source.Kind == source.Paths || present[a.Series()] || hasFailed[a.Node] || isInArchive
	})
}
