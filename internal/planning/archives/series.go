package archives

import (
	"slices"
	"strings"
	"time"

	"alsbot/backups"
	"alsbot/internal/model"
)

// This file answers questions about the files of sources, procedures and hooks. The files of one series replace one another.

// These are the names of the operations that back up and restore the sources of plain hosts.
const (
	TakeSources   = "backups take"
	RestoreSource = "backups restore"
)

// HasLeft reports whether the plain host that has made one of the cluster's backups is no longer in the config.
func HasLeft(c model.Cluster, a backups.Archive) bool {
	_, listed := c.Node(a.Node)
	return c.IsHosts() && a.Cluster == c.Name && !listed
}

// FilesOf returns the files that a run has made.
func FilesOf(c model.Cluster, run string) []backups.Archive {
	return slices.DeleteFunc(Listed(c), func(a backups.Archive) bool { return a.File == "" || a.Of != run })
}

// LastRound returns the records that the last backup of sources has left for each host, failed ones included. Each run records
// all series of its hosts, so a series that is missing here has ended.
func LastRound(all []backups.Archive) (round []backups.Archive) {
	newest := map[string]backups.Archive{}
	for _, a := range all {
		if a.Source != nil && a.At.After(newest[a.Node].At) {
			newest[a.Node] = a
		}
	}
	for _, a := range all {
		if a.Source != nil && a.Of == newest[a.Node].Of {
			round = append(round, a)
		}
	}
	slices.SortFunc(round, func(a, b backups.Archive) int { return a.At.Compare(b.At) })
	return round
}

// NewestGood returns the newest good file of each series, the newest first.
func NewestGood(c model.Cluster) []backups.Archive {
	found := map[string]bool{}
	return slices.DeleteFunc(Listed(c), func(a backups.Archive) bool {
		if a.File == "" || a.Cluster != c.Name || !a.Good() || a.At.After(c.PlannedAt()) || found[a.Series()] {
			return true
		}
		found[a.Series()] = true
		return false
	})
}

// Leftovers returns the failed backups whose unfinished files can go. People may want to look at the newest of a series, so it stays.
func Leftovers(all []backups.Archive) (left []backups.Archive) {
	newest := map[string]time.Time{}
	for _, a := range all {
		if a.File != "" && a.At.After(newest[a.Series()]) {
			newest[a.Series()] = a.At
		}
	}
	for _, a := range all {
		if a.Leftover != "" && a.Gone == "" && a.At.Before(newest[a.Series()]) {
			left = append(left, a)
		}
	}
	return left
}

// NeededForVerdict returns those of the cluster's backups that a request or its plan names, and the newest ones. A run stores them,
// and many hosts have thousands.
func NeededForVerdict(r model.Request, c model.Cluster, p model.Plan) (needed []backups.Archive) {
	const newest = 50
	named := map[string]bool{}
	for _, s := range append(slices.Clip(p.Steps), model.Step{Argv: r.Args}) {
		for _, word := range s.Argv {
			named[word] = word != ""
		}
	}
	for _, work := range p.Series {
		named[work.Backup] = work.Backup != ""
	}
	for i, a := range c.History.Archives {
		if i < newest || named[a.Run] || named[a.Of] || named[a.Path] || named[a.SHA256] || named[a.Leftover] {
			needed = append(needed, a)
		}
	}
	return needed
}

// FlagOf chooses series by a name that IsOf takes.
const FlagOf = "of"

// IsOf reports whether a file is of the database with a name, or has that word in its paths or its step. "" fits every file.
func IsOf(a backups.Archive, name string) bool {
	if a.Source != nil && a.Source.Database != "" && name != "" {
		return a.Source.Database == name
	}
	return name == "" || slices.Contains(strings.FieldsFunc(a.File, func(r rune) bool { return r == '/' || r == ' ' }), name)
}
