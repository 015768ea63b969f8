package hostbackup

import (
	"cmp"
	"encoding/hex"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// fileSearch is what a run learned from its backups about one path.
type fileSearch struct {
	cluster model.Cluster
	file    string
	// lacking contains the backups without the path, and unread those that couldn't be searched. Both have the newest first.
	lacking, unread []backups.Archive
	wasEmpty        bool    // One of the lacking backups contains the path as a folder without files.
	whyUnread       blocker // whyUnread is about the first unread backup.
	stop            blocker // stop is what ended the search early and without the file.
	report          []string
}

// judgeFile gives the verdict of `restore --file`: from which backup the file came and how to put it in place, or why it wasn't restored.
// The verdict also names each backup that couldn't be searched.
func judgeFile(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Failed, Whole: true}
	host := p.Series[0].Node
	search := fileSearch{cluster: c, file: requestedPath(r)}
	for _, work := range p.Series {
		if res, ran := rs.Of(archives.SearchID(work.Backup, ""), host); ran {
			a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
			spoiled := archives.DeliveryVerdict(c, a, p, rs).Archives
			v.Archives = append(v.Archives, spoiled...)
			search.add(a, res, spoiledPlaces(a, spoiled))
		}
	}

	keepResult, _ := rs.Of(stepKeepFile, host)
	switch seen := model.KeyValues(keepResult.Output); {
	case keepResult.OK() && seen["backup"] != "":
		search.succeed(&v, p, seen, readNotes(rs...))
	case len(search.lacking)+len(search.unread) == len(p.Series):
		search.explainAbsence(&v, r, p)
	default:
		if !search.stop.isSet() {
			search.stop = firstFailure(withoutContinuedSearches(rs))
		}
		v.Account.Wrong = []string{"No restore of " + source.Quoted(search.file) + " on " + host + ": " + search.stop.why}
		v.Account.Touched = []string{"No live file has changed"}
		v.Next = search.stop.fix
	}

	search.noteUnread(&v)
	v.ShouldNotify = len(v.Archives) > 0
	if v.ShouldNotify && len(search.unread) == 0 {
		v.AddRemark("Some files of the backups are missing or altered, so alsbot has read other copies", model.Advice{})
	}
	if len(search.unread) > 1 || v.ShouldNotify {
		v.Report = strings.Join(search.report, "\n") + "\n"
	}

	repeatWarnings(&v, p)
	noteSweeps(&v, rs)
	return v.WithSummary()
}

// withoutContinuedSearches returns the results apart from those whose exit status only says that the search goes on in the next backup.
func withoutContinuedSearches(rs model.Results) (others model.Results) {
	for _, res := range rs {
		if res.Exit != archives.SearchGoesOn {
			others = append(others, res)
		}
	}
	return others
}

// spoiledPlaces describes each stored file of a backup that a run found missing or altered: the original on its host, or a copy elsewhere.
// updates contains the changes that the run makes to the backup's record. Their field Seen is the state that was found, such as "missing".
func spoiledPlaces(a backups.Archive, updates []backups.Archive) (places []string) {
	for _, update := range updates {
		if update.Seen != "" {
			places = append(places, "its file on "+a.Node+" is "+update.Seen)
		}
		for _, spoiledCopy := range update.Copies {
			places = append(places, "its copy in "+spoiledCopy.Dir()+" is "+spoiledCopy.Seen)
		}
	}
	return places
}

// add records what the search for a file found in one backup. Either the search went on, because the backup lacked the file or couldn't be
// read, or it ended here. If it ended without the file, s.stop says why. spoiled describes the backup's missing or altered copies.
func (s *fileSearch) add(a backups.Archive, res model.Result, spoiled []string) {
	seen := model.KeyValues(res.Output)
	trouble := strings.Join(spoiled, ", and ")
	// The exit status SearchGoesOn is no failure: it passes the search on to the next backup.
	goesOn := res.Trouble == "" && res.Exit == archives.SearchGoesOn
	state := seen["state"]
	lacksFile := state == archives.SearchAbsent || state == archives.SearchEmpty

	switch {
	case goesOn && lacksFile:
		s.lacking = append(s.lacking, a)
		s.wasEmpty = s.wasEmpty || state == archives.SearchEmpty
	case goesOn:
		reason := s.whyNotSearched(a, seen, trouble)
		if len(s.unread) == 0 {
			s.whyUnread = reason
		}
		s.unread = append(s.unread, a)
		trouble = "not searched: " + reason.why
	case res.Cause == cause.Cancelled:
		s.stop = blocker{why: "the search was cancelled at the backup of " + s.cluster.FormatTime(a.Taken())}
	case seen["need"] != "":
		s.stop = blocker{"it needs " + prose.Size(prose.ParseBytes(seen["need"])) + ", and the host has room for " +
			prose.Size(prose.ParseBytes(seen["free"])) + ". It is in backup " + a.Run, makeSpace}
	case seen["full"] != "":
		s.stop = blocker{"the disk has too little room. It is in backup " + a.Run, makeSpace}
	case !res.OK():
		s.stop = blockerAt(a, res)
		s.stop.why = "the search has stopped at backup " + a.Run + ": " + s.stop.why
	case state == archives.SearchLink:
		s.stop = blockedByLink(s.cluster, a, s.file, seen)
	case seen["journal"] != "":
		s.stop = blocker{"in backup " + a.Run + ", a part of this database is in the journal beside it",
			model.Advise("Restore its folder, and copy the database together with its -wal or -journal file.").NeedingOtherWords()}
	case state == archives.SearchAmbiguous:
		s.stop = blocker{"backup " + a.Run + " has several names that look like that",
			model.Advise("Restore their folder.").NeedingOtherWords()}
	}

	if trouble != "" {
		s.report = append(s.report, s.nameOf(a)+": "+trouble)
	}
}

func (s *fileSearch) nameOf(a backups.Archive) string {
	return a.Run + " of " + s.cluster.FormatTime(a.Taken())
}

// whyNotSearched says why the search for a file couldn't look into a backup. seen contains the KEY=VALUE lines that the search printed.
// spoiled describes the backup's missing or altered copies, and may be "".
func (s *fileSearch) whyNotSearched(a backups.Archive, seen map[string]string, spoiled string) blocker {
	switch seen["state"] {
	// The configured path was a link at the time of the backup, and nothing shows where it led.
	case archives.SearchElsewhere:
		return ledElsewhere(s.cluster, a, s.file)
	case searchForgotten:
		return blocker{why: "the repository doesn't have its snapshot"}
	default:
		return whyUnread(a, seen, spoiled)
	}
}

// whyUnread says why a step could read a backup at none of its locations. seen and spoiled are as in whyNotSearched.
func whyUnread(a backups.Archive, seen map[string]string, spoiled string) blocker {
	switch {
	case seen["locked"] != "":
		return blocker{"its copy is encrypted, and alsbot has no key that opens it",
			model.Advise("Set backup.age_identity of @%s, run %s, and try again.", a.Cluster, model.Typed("alsbot reload"))}
	case seen["unread"] != "":
		return blocker{printed.Printable(seen["unread"], 3*maxQuoted), model.Advise("When that backup can be read, try again.")}
	default:
		return blocker{why: cmp.Or(spoiled, "no usable copy of it is left")}
	}
}

// noteUnread adds a remark that names the newest backup that couldn't be searched, and counts the others. The report lists all of them.
func (s *fileSearch) noteUnread(v *model.Verdict) {
	if len(s.unread) == 0 {
		return
	}

	text := "Backup " + s.nameOf(s.unread[0]) + " couldn't be searched: " + strings.TrimSuffix(s.whyUnread.why, ".")
	if more := len(s.unread) - 1; more > 0 {
		text += ". " + prose.Count(more, "older backup") + " couldn't be searched either"
	}
	if v.Outcome == model.Succeeded {
		text = "A newer version may exist. " + text
	}

	v.AddRemark(text, s.whyUnread.fix)
}

// succeed fills in the verdict of a `restore --file` that unpacked the file or folder: which backup it came from, how to put it in place,
// and any warnings about it. seen contains the KEY=VALUE lines that file_keep.sh printed. notes contains the warnings of all steps.
func (s *fileSearch) succeed(v *model.Verdict, p model.Plan, seen map[string]string, notes source.Notes) {
	c := s.cluster
	a, _ := archives.Recorded(c, seen["backup"]) // The plan was made from this record.
	size := prose.Size(prose.ParseBytes(seen["size"]))
	if seen["type"] == "d" {
		size = describeCounts(source.Part{Kind: source.Paths}, seen) + ", " + size
	}

	into := p.FactByKey(factInto).Value
	v.Outcome = model.Succeeded
	v.Account.Result = "Unpacked " + source.Quoted(s.file) + " (" + size + ") from " + originOf(c, a)
	if newer := s.countNewerLacking(a); newer > 0 {
		v.Account.Touched = []string{"It is " + s.describeAbsence() + " in " + prose.Count(newer, "newer backup")}
	}

	v.Account.Touched = append(v.Account.Touched, "No live file has changed")
	v.Next = putInPlace(p.Series[0].Node, into, seen)
	// type is that of the unpacked path, and totype that of the live one. "d" means a directory.
	isFolderInBoth := seen["type"] == "d" && seen["totype"] == "d"
	if seen["same"] != "" {
		v.AddRemark("The live file has the same contents",
			model.AdviseTo("list its older versions", archives.FindCommand(a.Cluster, s.file)))
	} else if isFolderInBoth && len(p.Series) > 1 {
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, "Files that were already deleted at that time are only in older backups")
		v.Next = v.Next.And(s.chooseOlder(a))
	}

	if a.Verdict != backups.Verified {
		v.AddRemark("Backup "+a.Run+" is "+a.Verdict, model.Advice{})
	}

	nameInArchive := strings.TrimPrefix(fromHex(seen["unpacked"]), into)
	for _, note := range slices.Concat(notesAbout(a, s.file, nameInArchive), notes.AtLeast(source.Concern)) {
		text := "Backup " + a.Run + ": " + note.String()
		// A gap means that data is missing or may be wrong. It is intended if somebody accepted it, or the config leaves the data out.
		if note.Kind.Class() == source.Gap && !note.IsIntended {
			v.ReportGap(text, model.Advice{})
		} else {
			v.AddRemark(text, model.Advice{})
		}
	}
}

// countNewerLacking counts the newer backups that lacked the wanted file, before the search found it in foundIn.
// Backups from the same run as foundIn, which have the same Of, don't count, because they aren't newer.
func (s *fileSearch) countNewerLacking(foundIn backups.Archive) (count int) {
	for _, a := range s.lacking {
		if a.Of != foundIn.Of {
			count++
		}
	}
	return count
}

// describeAbsence returns the words for the state of the path in the backups that lack it.
func (s *fileSearch) describeAbsence() string {
	if s.wasEmpty {
		return "empty or missing"
	}
	return "missing"
}

// chooseOlder advises how to find an older backup of the file in the cluster of a backup.
func (s *fileSearch) chooseOlder(a backups.Archive) model.Advice {
	return model.Advise("To restore from an older backup, take its ID from %s.", listBackupsCommand(a.Cluster, s.file))
}

// listBackupsCommand returns the command that lists the backups which may contain a path.
func listBackupsCommand(cluster, file string) model.Typed {
	list := model.Request{Operation: "backups", Cluster: cluster, Flags: map[string][]string{archives.FlagOf: {file}}}
	return model.Typed(list.Command())
}

// notesAbout returns those of a backup's recorded warnings that concern one path, such as that a file changed while it was read.
// The path may have several names. Each warning keeps only the paths (its subjects) that are at, above or below that path.
func notesAbout(a backups.Archive, names ...string) (relevant source.Notes) {
	for _, note := range a.Notes.AtLeast(source.Detail) {
		var subjects []string
		for _, subject := range note.Subjects {
			if concernsPath(subject, names) {
				subjects = append(subjects, subject)
			}
		}

		if len(subjects) > 0 {
			note.Subjects = subjects
			note.More = 0
			relevant = append(relevant, note)
		}
	}

	return relevant
}

// concernsPath reports whether the subject of a note is at, above or below any of a path's names.
func concernsPath(subject string, names []string) bool {
	if !path.IsAbs(subject) { // The name of a server may stand before the path.
		subject = subject[strings.Index(subject, " /")+1:]
	}
	return slices.ContainsFunc(names, func(name string) bool { return source.IsWithin(subject, name) || source.IsWithin(name, subject) })
}

// explainAbsence fills in the verdict of a search that went through all its backups without finding the file.
func (s *fileSearch) explainAbsence(v *model.Verdict, r model.Request, p model.Plan) {
	c, file := s.cluster, source.Quoted(s.file)
	// No backup could be searched at all.
	if len(s.lacking) == 0 {
		v.Account.Wrong = []string{"No restore of " + file + " on " + p.Series[0].Node}
		v.Next = s.whyUnread.fix.Or(archives.SeeBackups(c))
		return
	}

	oldest := s.lacking[len(s.lacking)-1]
	v.Account.Wrong = []string{file + " is " + s.describeAbsence() + " in " + originOf(c, oldest)}
	findSimilar := offerFind(r, "list the files with a similar name", beginningOfName(s.file))
	v.Next = offerSearch(c, oldest, s.file).And(findSimilar)
	v.Mistyped = len(s.unread) == 0 && len(v.Archives) == 0 // Otherwise something is wrong with the backups.
	if searchesAll(r) {
		v.Account.Wrong = []string{file + " is " + s.describeAbsence() + " in " + prose.Count(len(s.lacking), "backup") +
			" of " + oldest.Node + ", back to " + c.FormatTime(oldest.Taken())}
		v.Next = model.Advise("Check the host, and the spelling with its capital letters.").And(findSimilar)
	}

	if pattern := p.Noted(notedExcluded); pattern != "" {
		v.Account.Touched = []string{"The pattern " + source.Quoted(pattern) + " of `exclude` leaves it out"}
		v.Next = model.Advise("To save it from now on, change `exclude` in backup.sources.").NeedingOtherWords()
	} else if strings.ContainsAny(s.file, "*?[{") && len(s.unread) == 0 {
		v.Account.Touched = []string{"--file takes no wildcards, so alsbot has looked for exactly that name"}
	}

	if older := int(prose.ParseBytes(p.Noted(notedOlder))); older > 0 {
		v.Account.Touched = append(v.Account.Touched, "The search has left out "+prose.Count(older, "older backup"))
		v.Next = s.chooseOlder(oldest).NeedingOtherWords()
	}

	v.Next = s.whyUnread.fix.Or(v.Next)
}

// blockedByLink says that a backup contains a link at a file's path or above it. alsbot follows no link, and offers to search for the path
// that the link leads to. seen contains the keys and values that the search printed.
func blockedByLink(c model.Cluster, a backups.Archive, file string, seen map[string]string) blocker {
	link := path.Join(nearestEnclosing(savedPaths(a), file), fromHex(seen["link"]))
	target := fromHex(seen["target"])
	resolved := path.Join(target, strings.TrimPrefix(file, link))
	if !path.IsAbs(target) {
		resolved = path.Join(path.Dir(link), resolved)
	}

	reason := blocker{why: "in " + originOf(c, a) + ", " + source.Quoted(link) + " is only a link to " + source.Quoted(target)}
	saved := savedPaths(a)
	for _, s := range sourcesOn(c, a.Node) {
		saved = append(saved, s.Scope().Paths...)
	}

	if nearestEnclosing(saved, resolved) != "" {
		reason.fix = offerSearch(c, a, resolved)
	} else {
		reason.why += ", which is outside the backup"
		reason.fix = model.Advise("To save what it leads to from now on, add the link to `paths`.").NeedingOtherWords()
	}

	if link == file {
		reason.fix = reason.fix.And(model.Advise("To make the link again, run %s.",
			model.Typed("sudo ln -sT -- "+shell.Names(target, link))))
	}
	return reason
}

// ledElsewhere says that a backup wasn't searched, because the saved path above a file was a link with another target than today's.
func ledElsewhere(c model.Cluster, a backups.Archive, file string) blocker {
	return blocker{source.Quoted(nearestEnclosing(savedPaths(a), file)) + " was a link to another place than today",
		model.Advise("To unpack that whole backup, type %s.", c.Command(archives.RestoreSource, a.Run)).NeedingOtherWords()}
}

// fromHex decodes a name that a script printed in hex, because names may contain any character.
func fromHex(encoded string) string {
	text, _ := hex.DecodeString(encoded) // The scripts print nothing but hex there.
	return string(text)
}
