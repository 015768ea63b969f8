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

// UnknownHost stands for the host of an adopted file that doesn't show its host. Files with this host may come from several hosts.
const UnknownHost = "unknown-host"

// FindingAdopted is the key of the finding that says where an adopted backup comes from.
const FindingAdopted = "adopted"

// HasLeft reports whether the plain host that made one of the cluster's backups is no longer in the config.
func HasLeft(c model.Cluster, a backups.Archive) bool {
	_, listed := c.Node(a.Node)
	return c.IsHosts() && a.Cluster == c.Name && !listed
}

// FilesOf returns the produced files of a run that still exist, the newest first. Exports don't count.
func FilesOf(c model.Cluster, run string) (files []backups.Archive) {
	for _, archive := range Listed(c) {
		if archive.File != "" && archive.Of == run {
			files = append(files, archive)
		}
	}
	return files
}

// LastRound returns the records that the last backup of sources left for each host, failed ones included, the oldest first. Each run
// records all series of its hosts, so a series that is missing from the result has ended.
func LastRound(records []backups.Archive) (round []backups.Archive) {
	newestByHost := map[string]backups.Archive{}
	for _, archive := range records {
		if archive.Source != nil && archive.At.After(newestByHost[archive.Node].At) {
			newestByHost[archive.Node] = archive
		}
	}

	for _, archive := range records {
		if archive.Source != nil && archive.Of == newestByHost[archive.Node].Of {
			round = append(round, archive)
		}
	}

	slices.SortFunc(round, func(a, b backups.Archive) int { return a.At.Compare(b.At) })
	return round
}

// OfPresentSeries returns the candidates whose series still exists. It leaves out the backups of dropped databases, of changed sources,
// and of hosts that are no longer in the config.
func OfPresentSeries(c model.Cluster, candidates []backups.Archive) (present []backups.Archive) {
	isInLastRound := map[string]bool{}
	for _, archive := range LastRound(c.History.Archives) {
		isInLastRound[archive.Series()] = true
	}

	for _, archive := range candidates {
		hasEnded := archive.Source != nil && !isInLastRound[archive.Series()]
		if IsConfigured(c, archive) && !hasEnded {
			present = append(present, archive)
		}
	}
	return present
}

// NewestGood returns the newest good file of each series, the newest first.
func NewestGood(c model.Cluster) []backups.Archive { return newestOfSeries(c, backups.Archive.Good) }

// NewestUsable is like NewestGood, but also accepts a file that failed its rehearsal. `latest` means that file, because an older file
// in its place would silently lose data.
func NewestUsable(c model.Cluster) []backups.Archive { return newestOfSeries(c, IsUsable) }

// IsUsable reports whether a backup is good, apart from its rehearsals. A damaged repository may still contain all of a snapshot.
func IsUsable(a backups.Archive) bool {
	if HasSnapshot(a) {
		return a.Verdict == backups.Verified
	}
	a.NotRestored = time.Time{}
	return a.Good()
}

// StateWord returns the word for a backup's state, whatever happened to the file on its node. That is the backup's verdict, unless
// something such as a failed rehearsal overrides it.
func StateWord(a backups.Archive) string {
	a.Seen = ""
	return a.Word()
}

// newestOfSeries returns the newest produced file of each of the cluster's series among those that isEligible accepts, the newest first.
func newestOfSeries(c model.Cluster, isEligible func(backups.Archive) bool) (newest []backups.Archive) {
	isFound := map[string]bool{} // by series
	for _, archive := range Listed(c) {
		isOwnFile := archive.File != "" && archive.Cluster == c.Name
		if !isOwnFile || archive.At.After(c.PlannedAt()) {
			continue
		}

		if isEligible(archive) && !isFound[archive.Series()] {
			isFound[archive.Series()] = true
			newest = append(newest, archive)
		}
	}
	return newest
}

// Leftovers returns the failed backups whose unfinished files can be removed. If a failed backup is the newest of its series, its file
// stays, because people may want to inspect it.
func Leftovers(records []backups.Archive) (leftovers []backups.Archive) {
	newest := map[string]time.Time{} // by series
	for _, archive := range records {
		if archive.File != "" && archive.At.After(newest[archive.Series()]) {
			newest[archive.Series()] = archive.At
		}
	}

	for _, archive := range records {
		hasUnfinishedFile := archive.Leftover != "" && archive.Gone == ""
		if hasUnfinishedFile && archive.At.Before(newest[archive.Series()]) {
			leftovers = append(leftovers, archive)
		}
	}

	return leftovers
}

// NeededForVerdict returns those of the cluster's backups that a request or its plan names. A run stores only those, because a cluster
// with many hosts has thousands. withSimilar adds the newest backups, and those with a checksum that the plan names.
func NeededForVerdict(r model.Request, c model.Cluster, p model.Plan, withSimilar bool) (needed []backups.Archive) {
	const newestCount = 50
	named := namedWords(r, p)
	usesRestic := map[string]bool{} // by host
	for _, work := range p.Series {
		if work.Part.Snapshot != nil {
			usesRestic[work.Node] = true
		}
	}

	for i, archive := range c.History.Archives {
		isNamed := named[archive.Run] || named[archive.Of] || named[archive.Path] || named[archive.Leftover]
		isSimilar := i < newestCount || named[archive.SHA256]
		addsAsSimilar := withSimilar && isSimilar
		if isNamed || addsAsSimilar {
			needed = append(needed, archive)
			continue
		}

		// The run compares the restic repository with the records of the host's snapshots. It needs no further details of those.
		if snapshot := SnapshotOf(archive); snapshot != nil && usesRestic[archive.Node] {
			archive.Source = &source.Part{Kind: archive.Source.Kind, Snapshot: snapshot}
			archive.Notes = nil
			needed = append(needed, archive)
		}
	}

	return needed
}

// namedWords returns the set of the words with which a request or its plan may name a backup: the arguments of the request and of
// the steps, and the backups that the plan's series work on.
func namedWords(r model.Request, p model.Plan) map[string]bool {
	named := map[string]bool{}
	for _, word := range r.Args {
		named[word] = true
	}
	for _, step := range p.Steps {
		for _, word := range step.Argv {
			named[word] = true
		}
	}
	for _, work := range p.Series {
		named[work.Backup] = true
	}

	delete(named, "") // The empty word would match every unset field of a record.
	return named
}

// These are flags of the commands for the backups of plain hosts.
const (
	FlagReplace = "replace" // A restore puts a stack or a folder in the place of the live one.
	FlagMissing = "missing" // A restore puts back all that a host lacks.
	FlagOf      = "of"      // It chooses series, by a name that Of takes.
	FlagBeside  = "beside"  // A restore loads a database under another name.
)

// Of returns the files that a name stands for. If some files have exactly that name, those that only match it loosely are left out.
// The exception is an absolute path: the newer archives that contain the path count too.
func Of(files []backups.Archive, name string) (matching []backups.Archive) {
	hasExactMatch := false
	var lastExact time.Time // when the newest file with exactly that name was taken
	for _, file := range files {
		if !IsNamed(file, name) {
			continue
		}
		hasExactMatch = true
		if file.Taken().After(lastExact) {
			lastExact = file.Taken()
		}
	}

	allowsLooseMatch := !hasExactMatch || path.IsAbs(name)
	for _, file := range files {
		// After a merge of sources, the archives that contain a path continue where the path's own archives ended.
		isNewer := lastExact.IsZero() || file.Taken().After(lastExact)
		isLooseMatch := allowsLooseMatch && isNewer && IsOf(file, name)
		if isLooseMatch || IsNamed(file, name) {
			matching = append(matching, file)
		}
	}
	return matching
}

// IsNamed reports whether a name is that of a file's series, of its database, or of one of its paths. A database in a container
// also has the names CONTAINER and CONTAINER/DATABASE.
// People may type the name as the lists print it. The parser then removes its double quotes, so the comparison ignores those.
func IsNamed(archive backups.Archive, name string) bool {
	if name == "" {
		return false
	}

	unquoted := func(text string) string { return strings.ReplaceAll(text, `"`, "") }
	for _, candidate := range namesOf(archive) {
		isSamePath := path.IsAbs(name) && candidate == path.Clean(name)
		if isSamePath || unquoted(candidate) == unquoted(name) {
			return true
		}
	}
	return false
}

// namesOf returns all names by which people can choose a file's series. Some of them may be empty.
func namesOf(archive backups.Archive) []string {
	names := []string{archive.File}
	part := archive.Source
	if part == nil {
		return names
	}

	for _, name := range append([]string{part.Database}, part.Paths...) {
		names = append(names, name, source.Quoted(name))
	}
	if container := part.Container(); container != "" && part.Database != "" {
		names = append(names, container, container+"/"+part.Database)
	}
	return names
}

// IsOf reports whether a name matches a file at least loosely. Besides what IsNamed accepts, the name may be a path below one of the
// file's paths, or one word of its paths or of its step's name. The dump of a database matches only exactly. "" matches every file.
func IsOf(archive backups.Archive, name string) bool {
	if name == "" || IsNamed(archive, name) {
		return true
	}

	if part := archive.Source; part != nil {
		if part.Database != "" {
			return false
		}
		containsName := func(dir string) bool { return strings.HasPrefix(name, dir+"/") }
		if slices.ContainsFunc(part.Paths, containsName) {
			return true
		}
	}

	words := strings.FieldsFunc(archive.File, func(r rune) bool { return r == '/' || r == ' ' })
	return slices.Contains(words, name)
}
