package hostbackup

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file reads what the hosts printed for `backups find`. find.pl describes the lines.

// These are states that the scripts print for a backup. The others are words of package backups, such as "damaged".
const (
	listingSearched = "searched"
	listingLate     = "late"
)

// nameSearch collects the answer to `backups find`.
type nameSearch struct {
	model.FileSearch
	request model.Request
	cluster model.Cluster
	// records contains the backups of the plan by their IDs.
	records map[string]backups.Archive
	// newest is the first backup of the plan.
	newest backups.Archive
	// oldest is the time of the oldest backup that was searched.
	oldest time.Time
	// fix is the advice on the newest backup that wasn't searched, among those for which there is any.
	fix model.Advice
}

// judgeFind gives the answer to `backups find`. The search fails only if no backup could be searched.
func judgeFind(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	s := nameSearch{request: r, cluster: c, records: map[string]backups.Archive{}}
	for _, work := range p.Series {
		s.records[work.Backup], _ = archives.Recorded(c, work.Backup) // The plan was made from this record.
	}
	s.newest = s.records[p.Series[0].Backup]

	states := map[string]string{} // by backup
	for _, res := range rs {
		isComplete := res.OK() && !res.Cut && model.KeyValues(res.Output)["done"] != ""
		if isComplete {
			s.read(res, states)
		}
	}

	for _, work := range p.Series {
		a := s.records[work.Backup]
		switch {
		case work.Blocker != "":
			s.skip(a.Node, 1, blocker{work.Blocker, work.Fix})
		case states[a.Run] == listingSearched:
			s.Searched++
			s.oldest = a.Taken()
		default:
			res, _ := rs.Of(listingStepOf(a), a.Node)
			s.skip(a.Node, 1, s.whyNotListed(a, states[a.Run], res))
		}
	}

	if older := int(prose.ParseBytes(p.Noted(notedOlder))); older > 0 {
		last := s.records[p.Series[len(p.Series)-1].Backup]
		s.skip("", older, blocker{"one search reads only the newest " + strconv.Itoa(maxFindBackups), searchOlder(r, c, s.newest, last)})
	}

	s.complete()
	return s.verdict()
}

// read adds the files that one step printed, and enters the state of each of its backups into states.
func (s *nameSearch) read(res model.Result, states map[string]string) {
	var file *model.FoundFile
	live := ""
	for _, line := range printed.Lines(res.Output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := strings.Fields(value); {
		case key == "backup" && len(words) == 2:
			states[words[0]] = words[1]
		case key == "file" && len(words) == 3:
			file, live = s.fileAt(res.Node, fromHex(words[0]), words[1] == "d"), words[2]
			file.IsGone = live == "gone"
		case key == "version" && len(words) > 2 && file != nil:
			s.addVersion(file, words, live)
		case key == "more":
			s.HasMore = true
		}
	}
}

// fileAt returns the entry of a host's path, which is added if it is new. The pointer is valid until the next call.
func (s *nameSearch) fileAt(host, path string, isFolder bool) *model.FoundFile {
	for i, file := range s.Files {
		if file.Node == host && string(file.Path) == path && file.IsFolder == isFolder {
			return &s.Files[i]
		}
	}

	s.Files = append(s.Files, model.FoundFile{Node: host, Path: []byte(path), IsFolder: isFolder})
	return &s.Files[len(s.Files)-1]
}

// addVersion adds the words of a line "version=" to a file. live describes the file on the host, as the script printed it.
func (s *nameSearch) addVersion(file *model.FoundFile, words []string, live string) {
	var version model.FileVersion
	if size, err := strconv.ParseInt(words[0], 10, 64); err == nil {
		version.Size = &size
	}
	if modified, err := time.Parse(time.RFC3339Nano, words[1]); err == nil {
		version.Modified = modified.UTC()
		version.IsLive = live == words[0]+":"+strconv.FormatInt(modified.Unix(), 10)
	}

	for _, id := range words[2:] {
		if s.records[id].Node == file.Node { // A host has a say only about its own backups.
			version.Backups = append(version.Backups, id)
		}
	}
	if len(version.Backups) == 0 {
		return
	}

	// Another step may have printed the same version, such as that for the copies.
	for i, known := range file.Versions {
		if known.Modified.Equal(version.Modified) && sizeOf(known) == sizeOf(version) {
			file.Versions[i].Backups = append(known.Backups, version.Backups...)
			return
		}
	}
	file.Versions = append(file.Versions, version)
}

// sizeOf returns the size of a version, or -1 if it is unknown.
func sizeOf(version model.FileVersion) int64 {
	if version.Size == nil {
		return -1
	}
	return *version.Size
}

// skip notes that some backups of a host weren't searched.
func (s *nameSearch) skip(host string, count int, reason blocker) {
	s.fix = s.fix.Or(reason.fix)
	for i, skipped := range s.NotSearched {
		if skipped.Node == host && skipped.Why == reason.why {
			s.NotSearched[i].Count += count
			return
		}
	}
	s.NotSearched = append(s.NotSearched, model.SkippedBackups{Node: host, Count: count, Why: reason.why})
}

// whyNotListed says why a step didn't search a backup. state is what the step printed for that backup, or "".
func (s *nameSearch) whyNotListed(a backups.Archive, state string, res model.Result) blocker {
	switch {
	case state == listingLate:
		return blocker{"the search ends after " + prose.Duration(findTime), searchOlder(s.request, s.cluster, s.newest, a)}
	case state == searchForgotten:
		return blocker{why: "the snapshot is no longer in the repository"}
	case state != "" && archives.SnapshotOf(a) != nil:
		return blocker{"restic can't list the snapshot", model.OfferTo("check the repository", s.cluster.Command(rehearseName, a.Run))}
	case state != "":
		return blocker{"the archive is " + printed.Printable(state, maxQuoted),
			model.OfferTo("check that backup", s.cluster.Command("backups", "verify", a.Run))}
	case res.Trouble == "" && res.Exit == archives.SearchGoesOn && isOnlyInCopies(a):
		return whyUnread(a, model.KeyValues(res.Output), "")
	case res.OK():
		return blocker{why: "the host's answer is incomplete"}
	default:
		return blockerAt(a, res)
	}
}

// complete sorts the files and their versions, gives each version its dates and its command, and applies the limit of files.
// Files that are gone come first, and then those with several versions, because people search for those.
func (s *nameSearch) complete() {
	s.Files = slices.DeleteFunc(s.Files, func(file model.FoundFile) bool { return len(file.Versions) == 0 })
	slices.SortFunc(s.Files, func(a, b model.FoundFile) int {
		return cmp.Or(cmp.Compare(rankOf(a), rankOf(b)), bytes.Compare(a.Path, b.Path), cmp.Compare(a.Node, b.Node))
	})
	if len(s.Files) > maxFoundFiles {
		s.Files, s.HasMore = s.Files[:maxFoundFiles], true
	}

	for _, file := range s.Files {
		for i := range file.Versions {
			s.completeVersion(file, &file.Versions[i])
		}
		slices.SortFunc(file.Versions, func(a, b model.FileVersion) int { return b.Last.Compare(a.Last) })
	}
}

func rankOf(file model.FoundFile) int {
	switch {
	case file.IsGone:
		return 0
	case len(file.Versions) > 1:
		return 1
	default:
		return 2
	}
}

// completeVersion sorts the backups of a version, and sets its dates and the command that restores it from the newest of them.
func (s *nameSearch) completeVersion(file model.FoundFile, version *model.FileVersion) {
	slices.SortFunc(version.Backups, func(a, b string) int { return backups.Older(s.records[b], s.records[a]) })
	newest, oldest := s.records[version.Backups[0]], s.records[version.Backups[len(version.Backups)-1]]
	version.First, version.Last = oldest.Taken(), newest.Taken()

	restore := model.Request{Operation: Restore.Alias, Args: []string{newest.Run}, Cluster: s.cluster.Name}
	typed, isOwn := typablePath(string(file.Path))
	isSaved := typed != "/" && nearestEnclosing(savedPaths(newest), typed) != ""
	version.RestoresMore = !isOwn || !isSaved
	if isSaved { // Otherwise the command unpacks the whole backup.
		restore.Flags = map[string][]string{flagFile: {typed}}
	}

	// A folder may be empty in its newest backups. `latest` passes over those.
	if isSaved && file.IsFolder && !strings.Contains(typed, "*") {
		restore.Args = []string{model.Latest}
		restore.Flags[model.FlagNode] = []string{file.Node}
		if before, _ := archives.Before(s.request, s.cluster); !before.IsZero() { // The plan has refused a bad time.
			restore = archives.WithBefore(restore, s.cluster, before)
		}
	}

	version.Restore = model.Typed(restore.Command())
}
