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

// searched is what a run has learned from its backups about one path.
type searched struct {
	cluster model.Cluster
	file    string
	// lacking has the backups without the path, and unread those that couldn't be searched. Both have the newest first.
	lacking, unread []backups.Archive
	wasEmpty        bool    // One of the lacking backups has the path as a folder without files.
	whyUnread       blocker // whyUnread is about the first unread backup.
	stop            blocker // stop has ended the search without the file.
	report          []string
}

// judgeFile says from which backup the file is, and how it gets into its place. It names each backup that couldn't be searched.
func judgeFile(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Failed, Whole: true}
	host := p.Series[0].Node
	s := searched{cluster: c, file: wantedPath(r)}
	for _, work := range p.Series {
		if res, ran := rs.Of(archives.SearchID(work.Backup, ""), host); ran {
			a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
			spoiled := archives.DeliveryVerdict(c, a, p, rs).Archives
			v.Archives = append(v.Archives, spoiled...)
			s.add(a, res, spoiledPlaces(a, spoiled))
		}
	}

	kept, _ := rs.Of(stepKeepFile, host)
	switch seen := model.KeyValues(kept.Output); {
	case kept.OK() && seen["backup"] != "":
		s.succeed(&v, p, seen, readNotes(rs...))
	case len(s.lacking)+len(s.unread) == len(p.Series):
		s.explainAbsence(&v, r, p)
	default:
		if !s.stop.isSet() {
			s.stop = firstFailure(slices.DeleteFunc(slices.Clone(rs), func(res model.Result) bool { return res.Exit == archives.SearchGoesOn }))
		}
		v.Account.Wrong = []string{"No restore of " + source.Quoted(s.file) + " on " + host + ": " + s.stop.why}
		v.Account.Touched = []string{"No live file has changed"}
		v.Next = s.stop.fix
	}

	s.noteUnread(&v)
	v.ShouldNotify = len(v.Archives) > 0
	if v.ShouldNotify && len(s.unread) == 0 {
		v.AddRemark("Some files of the backups are missing or altered, so alsbot has read other copies", model.Advice{})
	}
	if len(s.unread) > 1 || v.ShouldNotify {
		v.Report = strings.Join(s.report, "\n") + "\n"
	}

	repeatWarnings(&v, p)
	noteSweeps(&v, rs)
	return v.WithSummary()
}

// spoiledPlaces lists the locations of a backup that a run has found missing or altered.
func spoiledPlaces(a backups.Archive, news []backups.Archive) (places []string) {
	for _, one := range news {
		if one.Seen != "" {
			places = append(places, "its file on "+a.Node+" is "+one.Seen)
		}
		for _, made := range one.Copies {
			places = append(places, "its copy in "+made.Dir()+" is "+made.Seen)
		}
	}
	return places
}

// add takes the result of the step that has searched a backup.
func (s *searched) add(a backups.Archive, res model.Result, spoiled []string) {
	seen := model.KeyValues(res.Output)
	trouble := strings.Join(spoiled, ", and ")
	goesOn := res.Trouble == "" && res.Exit == archives.SearchGoesOn
	switch state := seen["state"]; {
	case goesOn && (state == archives.SearchAbsent || state == archives.SearchEmpty):
		s.lacking = append(s.lacking, a)
		s.wasEmpty = s.wasEmpty || state == archives.SearchEmpty
	case goesOn:
		why := s.whyNotSearched(a, seen, trouble)
		if len(s.unread) == 0 {
			s.whyUnread = why
		}
		s.unread = append(s.unread, a)
		trouble = "not searched: " + why.why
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

func (s *searched) nameOf(a backups.Archive) string {
	return a.Run + " of " + s.cluster.FormatTime(a.Taken())
}

func (s *searched) whyNotSearched(a backups.Archive, seen map[string]string, spoiled string) blocker {
	switch {
	case seen["state"] == archives.SearchElsewhere:
		return ledElsewhere(s.cluster, a, s.file)
	case seen["state"] == searchForgotten:
		return blocker{why: "the repository doesn't have its snapshot"}
	case seen["locked"] != "":
		return blocker{"its copy is encrypted, and alsbot has no key that opens it",
			model.Advise("Set backup.age_identity of @%s, run %s, and restore again.", a.Cluster, model.Typed("alsbot reload"))}
	case seen["unread"] != "":
		return blocker{printed.Printable(seen["unread"], 3*maxQuoted), model.Advise("When that backup can be read, restore again.")}
	}

	return blocker{why: cmp.Or(spoiled, "no usable copy of it is left")}
}

// noteUnread names the backups that couldn't be searched. The report has all of them.
func (s *searched) noteUnread(v *model.Verdict) {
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

// succeed describes the unpacked file. seen is what file_keep.sh has printed.
func (s *searched) succeed(v *model.Verdict, p model.Plan, seen map[string]string, notes source.Notes) {
	c := s.cluster
	a, _ := archives.Recorded(c, seen["backup"]) // The plan was made from this record.
	size := prose.Size(prose.ParseBytes(seen["size"]))
	if seen["type"] == "d" {
		size = contents(source.Part{Kind: source.Paths}, seen) + ", " + size
	}

	into := p.FactByKey(factInto).Value
	v.Outcome = model.Succeeded
	v.Account.Result = "Unpacked " + source.Quoted(s.file) + " (" + size + ") from " + originOf(c, a)
	if newer := slices.DeleteFunc(slices.Clone(s.lacking), func(o backups.Archive) bool { return o.Of == a.Of }); len(newer) > 0 {
		v.Account.Touched = []string{"It is " + s.lack() + " in " + prose.Count(len(newer), "newer backup")}
	}

	v.Account.Touched = append(v.Account.Touched, "No live file has changed")
	v.Next = putInPlace(p.Series[0].Node, into, seen)
	if seen["same"] != "" {
		v.AddRemark("The live file has the same contents", s.chooseOlder(a))
	} else if seen["type"] == "d" && seen["totype"] == "d" && len(p.Series) > 1 {
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, "The folder lacks what was deleted before that backup")
		v.Next = v.Next.And(s.chooseOlder(a))
	}

	if a.Verdict != backups.Verified {
		v.AddRemark("Backup "+a.Run+" is "+a.Verdict, model.Advice{})
	}

	member := strings.TrimPrefix(fromHex(seen["unpacked"]), into)
	for _, n := range slices.Concat(notesAbout(a, s.file, member), notes.AtLeast(source.Concern)) {
		if text := "Backup " + a.Run + ": " + n.String(); n.Kind.Class() == source.Gap && !n.IsIntended {
			v.ReportGap(text, model.Advice{})
		} else {
			v.AddRemark(text, model.Advice{})
		}
	}
}

func (s *searched) lack() string {
	if s.wasEmpty {
		return "empty or missing"
	}
	return "missing"
}

func (s *searched) chooseOlder(a backups.Archive) model.Advice {
	return model.Advise("To restore from an older backup, take its ID from %s.", listOf(a.Cluster, s.file))
}

// listOf returns the command that lists the backups which may have a path.
func listOf(cluster, file string) model.Typed {
	list := model.Request{Operation: "backups", Cluster: cluster, Flags: map[string][]string{archives.FlagOf: {file}}}
	return model.Typed(list.Command())
}

// notesAbout returns the warnings of a backup that concern a path, under one of its names.
func notesAbout(a backups.Archive, names ...string) (found source.Notes) {
	for _, n := range a.Notes.AtLeast(source.Detail) {
		n.More = 0
		n.Subjects = slices.DeleteFunc(slices.Clone(n.Subjects), func(subject string) bool {
			if !path.IsAbs(subject) { // The name of a server may stand before the path.
				subject = subject[strings.Index(subject, " /")+1:]
			}
			return !slices.ContainsFunc(names, func(name string) bool { return source.IsWithin(subject, name) || source.IsWithin(name, subject) })
		})
		if len(n.Subjects) > 0 {
			found = append(found, n)
		}
	}

	return found
}

// explainAbsence describes a search that has been through all its backups.
func (s *searched) explainAbsence(v *model.Verdict, r model.Request, p model.Plan) {
	c, file := s.cluster, source.Quoted(s.file)
	if len(s.lacking) == 0 {
		v.Account.Wrong = []string{"No restore of " + file + " on " + p.Series[0].Node}
		v.Next = s.whyUnread.fix.Or(archives.SeeBackups(c))
		return
	}

	oldest := s.lacking[len(s.lacking)-1]
	v.Account.Wrong = []string{file + " is " + s.lack() + " in " + originOf(c, oldest)}
	v.Next = offerSearch(c, oldest, s.file)
	if searchesAll(r) {
		v.Account.Wrong = []string{file + " is " + s.lack() + " in " + prose.Count(len(s.lacking), "backup") + " of " + oldest.Node +
			", back to " + c.FormatTime(oldest.Taken())}
		v.Next = model.Advise("Check the spelling, also of capital letters. If you don't know the name, restore its folder with --file, "+
			"from a backup that is older than the loss. %s has the IDs.", listOf(c.Name, s.file)).NeedingOtherWords()
	}

	if pattern := p.Noted(notedExcluded); pattern != "" {
		v.Account.Touched = []string{"The pattern " + source.Quoted(pattern) + " of `exclude` leaves it out"}
		v.Next = model.Advise("To save it from now on, change `exclude` in backup.sources.").NeedingOtherWords()
	} else if strings.ContainsAny(s.file, "?[{") && len(s.unread) == 0 {
		v.Account.Touched = []string{"--file takes no wildcards, so alsbot has looked for exactly that name"}
	}

	if older := int(prose.ParseBytes(p.Noted(notedOlder))); older > 0 {
		v.Account.Touched = append(v.Account.Touched, "The search has left out "+prose.Count(older, "older backup"))
		v.Next = s.chooseOlder(oldest).NeedingOtherWords()
	}

	v.Next = s.whyUnread.fix.Or(v.Next)
}

// blockedByLink says that a backup has a link at a path or above it. alsbot follows no link, and offers the path that it leads to.
func blockedByLink(c model.Cluster, a backups.Archive, file string, seen map[string]string) blocker {
	link, target := path.Join(nearest(savedPaths(a), file), fromHex(seen["link"])), fromHex(seen["target"])
	behind := path.Join(target, strings.TrimPrefix(file, link))
	if !path.IsAbs(target) {
		behind = path.Join(path.Dir(link), behind)
	}

	o := blocker{why: "in " + originOf(c, a) + ", " + source.Quoted(link) + " is only a link to " + source.Quoted(target)}
	saved := savedPaths(a)
	for _, s := range sourcesOn(c, a.Node) {
		saved = append(saved, s.Scope().Paths...)
	}

	if nearest(saved, behind) != "" {
		o.fix = offerSearch(c, a, behind)
	} else {
		o.why += ", which is outside the backup"
		o.fix = model.Advise("To save what it leads to from now on, add the link to `paths`.").NeedingOtherWords()
	}

	if link == file {
		o.fix = o.fix.And(model.Advise("To make the link again, run %s.", model.Typed("sudo ln -sT -- "+shell.Names(target, link))))
	}
	return o
}

func ledElsewhere(c model.Cluster, a backups.Archive, file string) blocker {
	return blocker{source.Quoted(nearest(savedPaths(a), file)) + " was a link to another place than today",
		model.Advise("To unpack that whole backup, type %s.", c.Command(archives.RestoreSource, a.Run)).NeedingOtherWords()}
}

func fromHex(encoded string) string {
	text, _ := hex.DecodeString(encoded) // The scripts print nothing but hex there.
	return string(text)
}
