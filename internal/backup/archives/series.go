package archives

import (
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// This file answers questions about the files of sources, procedures and hooks. The files of one series replace one another.

// These are the names of the operations that back up and restore the sources of plain hosts.
const (
	TakeSources   = "backups take"
	RestoreSource = "backups restore"
)

// UnknownHost stands for the host of an adopted file that shows none. Files with this host may be of several hosts.
const UnknownHost = "unknown-host"

// FindingAdopted is the key of the finding that says where an adopted backup comes from.
const FindingAdopted = "adopted"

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

// OfPresentSeries returns some backups without those of dropped databases, of changed sources and of hosts that have left.
func OfPresentSeries(c model.Cluster, all []backups.Archive) []backups.Archive {
	present := map[string]bool{}
	for _, a := range LastRound(c.History.Archives) {
		present[a.Series()] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool {
		return !IsConfigured(c, a) || (a.Source != nil && !present[a.Series()])
	})
}

// NewestGood returns the newest good file of each series, the newest first.
func NewestGood(c model.Cluster) []backups.Archive { return newestOfSeries(c, backups.Archive.Good) }

// NewestUsable is NewestGood, but also takes a file that has failed its rehearsal. `latest` means that file: an older one in its
// place would lose data in silence.
func NewestUsable(c model.Cluster) []backups.Archive { return newestOfSeries(c, IsUsable) }

// IsUsable reports whether a backup is good, apart from its rehearsals. A damaged repository may still have all of a snapshot.
func IsUsable(a backups.Archive) bool {
	if HasSnapshot(a) {
		return a.Verdict == backups.Verified
	}
	a.NotRestored = time.Time{}
	return a.Good()
}

// Standing returns a backup's verdict, unless a rehearsal has proved it wrong.
func Standing(a backups.Archive) string {
	a.Seen = ""
	return a.Word()
}

func newestOfSeries(c model.Cluster, counts func(backups.Archive) bool) []backups.Archive {
	found := map[string]bool{}
	return slices.DeleteFunc(Listed(c), func(a backups.Archive) bool {
		if a.File == "" || a.Cluster != c.Name || !counts(a) || a.At.After(c.PlannedAt()) || found[a.Series()] {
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

// NeededForVerdict returns those of the cluster's backups that a request or its plan names. A run stores them, and many hosts have
// thousands. withSimilar adds the newest backups, and those with a checksum that the plan names.
func NeededForVerdict(r model.Request, c model.Cluster, p model.Plan, withSimilar bool) (needed []backups.Archive) {
	const newest = 50
	named := map[string]bool{}
	for _, s := range append(slices.Clip(p.Steps), model.Step{Argv: r.Args}) {
		for _, word := range s.Argv {
			named[word] = word != ""
		}
	}

	usesRestic := map[string]bool{}
	for _, work := range p.Series {
		named[work.Backup] = work.Backup != ""
		usesRestic[work.Node] = usesRestic[work.Node] || work.Part.Snapshot != nil
	}

	for i, a := range c.History.Archives {
		isSimilar := i < newest || named[a.SHA256]
		if named[a.Run] || named[a.Of] || named[a.Path] || named[a.Leftover] || withSimilar && isSimilar {
			needed = append(needed, a)
		} else if s := SnapshotOf(a); s != nil && usesRestic[a.Node] { // The run compares the repository with the records.
			a.Source, a.Notes = &source.Part{Kind: a.Source.Kind, Snapshot: s}, nil
			needed = append(needed, a)
		}
	}

	return needed
}

// FlagOf chooses series by a name that Of takes. FlagBeside makes a restore load a database under another name.
// FlagMissing makes it put back all that a host lacks, and FlagReplace a stack or a folder in the place of the live one.
const (
	FlagReplace = "replace"
	FlagMissing = "missing"
	FlagOf      = "of"
	FlagBeside  = "beside"
)

// Of returns those of some files that a name stands for. Files that have exactly that name win over those that only fit it,
// apart from newer archives that have a path.
func Of(all []backups.Archive, name string) []backups.Archive {
	fits := IsOf
	if !path.IsAbs(name) && slices.ContainsFunc(all, func(a backups.Archive) bool { return IsNamed(a, name) }) {
		fits = IsNamed
	}

	found := slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return !fits(a, name) })
	// After a merge of sources, the archives around a path go on where its own have ended.
	var last time.Time
	for _, a := range found {
		if IsNamed(a, name) && a.Taken().After(last) {
			last = a.Taken()
		}
	}

	return slices.DeleteFunc(found, func(a backups.Archive) bool { return !IsNamed(a, name) && !last.IsZero() && !a.Taken().After(last) })
}

// IsNamed reports whether a name is that of a file's series, of its database, or of one of its paths. A database in a container
// also has the names CONTAINER and CONTAINER/DATABASE.
// The name may be typed as the lists print it. The parser has then removed its double quotes.
func IsNamed(a backups.Archive, name string) bool {
	names := []string{a.File}
	if a.Source != nil {
		for _, one := range append([]string{a.Source.Database}, a.Source.Paths...) {
			names = append(names, one, source.Quoted(one))
		}
		if container := a.Source.Container(); container != "" && a.Source.Database != "" {
			names = append(names, container, container+"/"+a.Source.Database)
		}
	}

	unquoted := func(text string) string { return strings.ReplaceAll(text, `"`, "") }
	return name != "" && slices.ContainsFunc(names, func(one string) bool {
		return unquoted(one) == unquoted(name) || (path.IsAbs(name) && one == path.Clean(name))
	})
}

// IsOf reports whether a file has a name, has that word in its paths or its step, or has a path that contains it. "" fits every file.
func IsOf(a backups.Archive, name string) bool {
	switch {
	case name == "" || IsNamed(a, name):
		return true
	case a.Source != nil && a.Source.Database != "":
		return false
	case a.Source != nil && slices.ContainsFunc(a.Source.Paths, func(dir string) bool { return strings.HasPrefix(name, dir+"/") }):
		return true
	}
	return slices.Contains(strings.FieldsFunc(a.File, func(r rune) bool { return r == '/' || r == ' ' }), name)
}
