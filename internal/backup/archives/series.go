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
func FilesOf(c model.Cluster, run string) []backups.Archive {
	var files []backups.Archive
	for _, archive := range c.History.Archives {
		if archive.File != "" && archive.Of == run {
			files = append(files, archive)
		}
	}

	// Only these files are sorted, because a plan may get here once for each of its series.
	c.History.Archives = files
	return Listed(c)
}

// IsSelective reports whether a request is for a backup that takes only the database, folder or stack that --of names.
func IsSelective(r model.Request) bool { return r.Operation == TakeSources && r.Has(FlagOf) }

// LastRound returns the records of each host's most recent full backup run, failed ones included, the oldest first. It covers only the
// databases and folders of backup.sources. A full run records all of those on its hosts, so one that is missing here is no longer backed
// up. A later backup with --of takes the place of its own series only.
func LastRound(records []backups.Archive) (round []backups.Archive) {
	newestByHost := map[string]backups.Archive{}
	newestSelective := map[string]backups.Archive{} // by series
	for _, archive := range records {
		switch {
		case archive.Source == nil:
		case archive.Selective && archive.At.After(newestSelective[archive.Series()].At):
			newestSelective[archive.Series()] = archive
		case !archive.Selective && archive.At.After(newestByHost[archive.Node].At):
			newestByHost[archive.Node] = archive
		}
	}

	for series, archive := range newestSelective {
		if archive.At.After(newestByHost[archive.Node].At) {
			round = append(round, archive)
		} else {
			delete(newestSelective, series)
		}
	}

	for _, archive := range records {
		// Of is the ID of the run that made the file.
		if archive.Source == nil || archive.Selective || archive.Of != newestByHost[archive.Node].Of {
			continue
		}
		if _, isReplaced := newestSelective[archive.Series()]; !isReplaced {
			round = append(round, archive)
		}
	}

	slices.SortFunc(round, func(a, b backups.Archive) int { return a.At.Compare(b.At) })
	return round
}

// OfPresentSeries returns those of the backups whose database or folder (their series) is still being backed up. It leaves out the
// backups of dropped databases, of changed sources, and of hosts that are no longer in the config.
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

// IsUsable reports whether a backup is verified and still exists, even if it failed a test restore. A restic snapshot also counts if
// its repository is damaged, because that may still contain all of the snapshot.
func IsUsable(a backups.Archive) bool {
	if HasSnapshot(a) {
		return a.Verdict == backups.Verified
	}
	// Ignore a failed test restore.
	a.NotRestored = time.Time{}
	return a.Good()
}

// StateWord returns the word for a backup's state, whatever happened to the file on its node. That is the backup's verdict, unless
// something such as a failed rehearsal overrides it.
func StateWord(a backups.Archive) string {
	a.Seen = ""
	return a.Word()
}

// newestOfSeries returns the newest backup of each series, such as one database on one host, among those that isEligible accepts.
// The newest come first. The exports of ALS, which have no File, and the backups of other clusters don't count.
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

// Leftovers returns the failed backups whose unfinished files can be removed. If a failed backup is the newest try for its data (its
// series), its file stays, because people may want to inspect it.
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

// NeededForVerdict returns the backup records that a run must store so that its outcome can be judged later: those that its request or
// plan names. A cluster with many hosts has thousands, which are too many to store with each run.
// withSimilar adds the newest backups, and those with a checksum that the plan names.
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

// namedWords returns the set of the words that may be a backup's ID, path or checksum in a request or its plan. These are the arguments
// of the request and of the steps, and the IDs of the backups that the plan uses for each database or folder.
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
	FlagUndo    = "undo"    // A restore puts back what an earlier restore replaced.
)

// Of returns the backups that a person means by a name, such as that of a database or a folder. If some have exactly that name, those
// that only match it loosely are left out. The exception is an absolute path, such as /srv/www: newer backups of /srv count too.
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
		// If the config now backs up a folder that contains the path, those backups continue where the path's own backups ended.
		isNewer := lastExact.IsZero() || file.Taken().After(lastExact)
		isLooseMatch := allowsLooseMatch && isNewer && IsOf(file, name)
		if isLooseMatch || IsNamed(file, name) {
			matching = append(matching, file)
		}
	}
	return matching
}

// IsNamed reports whether a name that a person typed says exactly what a backup contains: its label, its database, or one of its paths.
// A database in a container also has the names CONTAINER and CONTAINER/DATABASE.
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

// namesOf returns all names that people can type for what a backup contains: its label, its database or paths, and its container.
// Some of them may be empty.
func namesOf(archive backups.Archive) []string {
	names := []string{archive.File}
	part := archive.Source
	// A backup that isn't of backup.sources has only its label.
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

// IsOf reports whether a name that a person typed matches a backup at least loosely. Besides an exact name, it may be a path below a
// backed-up folder, or one word of the paths or of the step's name. So both /srv/www/img and www match a backup of /srv/www.
// The dump of a database matches only exactly. "" matches every backup.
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

// AdviseOnMissingData returns the advice for a host's series whose new backup is suspect, because it contains much less than the last.
// The command gets no button, because the data may have been removed on purpose.
func AdviseOnMissingData(cluster, host, series string) model.Advice {
	restore := model.Request{Operation: RestoreSource, Args: []string{model.Latest}, Cluster: cluster,
		Flags: map[string][]string{FlagOf: {series}, model.FlagNode: {host}}}
	return model.Advise("If data is missing, type %s to get the last good backup back.", model.Typed(restore.Command()))
}
