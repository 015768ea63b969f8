package problem

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file finds the ways in which data could be lost although every backup is good.

func findLosses(s *search) {
	s.findVanished()
	s.findFailedRehearsals()
	s.findUnprotected()
	s.findExposedBackups()
	s.findVanishingCopies()

	if host := s.OwnHost; slices.Contains(s.Stored.ExposedIfOwn, host) {
		s.add(CopiesExposed, host, "", Words{Text: "the only copies of " + host + "'s backups are on the same disk as its data",
			Next: s.command("backups"), ByHand: "Add a bucket, or a directory on another machine, to backup.fetch."})
	}
}

// findVanishingCopies finds the locations in which something else than alsbot deletes copies.
func (s *search) findVanishingCopies() {
	for _, where := range slices.Sorted(maps.Keys(s.Backups.Vanished)) {
		episode := s.Backups.Vanished[where]
		if !episode.Lasts(s.Now) {
			continue
		}

		w := Words{Text: fmt.Sprintf("%d copies have vanished from %s", episode.Count, where), Next: s.command("backups", "--all"),
			ByHand: "Look for a cleanup job that deletes sooner than backup.keep."}
		if episode.Count == 1 {
			w.Text = "1 copy has vanished from " + where
		}
		if _, _, isBucket := config.Bucket(where); isBucket {
			w.ByHand = "Look for a lifecycle rule that deletes sooner than backup.keep."
		}
		if lost := episode.Lost; len(lost) > 0 {
			w.Text += ", and nothing is left of " + prose.Count(len(lost), "backup") + ": " + prose.UpToThree(lost)
		}

		p := s.add(CopiesVanish, "", where, w)
		p.Since, p.Stage = episode.Began, min(len(episode.Lost), 1)
	}
}

// findExposedBackups finds the series whose last backup is in an unsafe place.
func (s *search) findExposedBackups() {
	for _, one := range s.Backups.Series {
		if one.Good == nil {
			continue
		}

		if i := slices.IndexFunc(one.Good.Notes, func(n source.Note) bool { return n.Kind.IsExposure() }); i >= 0 {
			note := one.Good.Notes[i]
			s.addSeries(CopiesExposed, one, Words{Text: lastBackupOf(one) + " isn't safe: " + note.String(), Next: s.command("backups"),
				ByHand: note.Advice()})
		}
	}
}

// findVanished finds the databases, servers, stacks and folders that are gone.
func (s *search) findVanished() {
	if s.Stored.Began.IsZero() { // alsbot hasn't yet noted which series had ended before.
		return
	}
	for _, loss := range s.Losses {
		a := loss.Of
		accept := s.command("backups", "accept", loss.ID)
		w := Words{Also: accept, IsAlwaysShown: true, Next: s.command("backups", "restore", model.Latest, "--missing", "--node", a.Node)}
		w.ByHand = model.Advise("Restore it while its backups are kept. If it was removed on purpose, type %s.", accept).Text
		var name, server string
		switch {
		case loss.Places != nil && loss.Places[0].Lost.IsUnmounted:
			first := loss.Places[0]
			name, w.Text = first.Key(), first.Name()+" on "+a.Node+" has lost its disk: nothing is mounted at "+source.Quoted(first.Mount)
			w.Next = s.command("backups", "take", "--node", a.Node)
			w.ByHand = model.Advise("Mount that disk, and restart what uses it. If it was removed on purpose, type %s.", accept).Text
		case loss.Places != nil:
			var names []string
			for _, p := range loss.Places {
				names = append(names, p.Name())
			}
			name, w.Text = loss.Places[0].Key(), prose.UpToThree(names)+" on "+a.Node+" "+prose.IsOrAre(len(names))+" gone or empty"
		case a.Source.Kind == source.Compose:
			name, w.Text = a.File, "the "+a.Series()+" is gone"
		case a.Source.Accounts:
			name = strings.TrimSpace(a.Source.Kind.Title() + " " + a.Source.Server)
			w.Text, w.Next = name+" on "+a.Node+" has stopped or is gone, so its databases get no backup", s.command("backups")
			w.ByHand = model.Advise("Start that server. If it was retired, type %s.", accept).Text
		default:
			name, server = a.Source.Database, string(a.Source.Kind)+" "+a.Source.Server
			w.Text, w.Next = "the database "+a.Series()+" is gone", s.command("backups", "restore", a.Run)
			w.ByHand = model.Advise("Restore it while its backups are kept. If it was dropped on purpose, type %s.", accept).Text
		}

		p := s.add(DataGone, a.Node, name, w)
		p.Subject = withPart(p.Subject, plainWord(server))
	}
}

// findFailedRehearsals finds the series whose last rehearsal has failed for another reason than their backup.
func (s *search) findFailedRehearsals() {
	for _, one := range s.Backups.Series {
		failure, hasFailed := s.Stored.Rehearsals[one.String()]
		if ofAll := s.Stored.Rehearsals[""]; ofAll.At.After(failure.At) {
			failure, hasFailed = ofAll, true
		}
		if !hasFailed || !one.Rehearsed.Before(failure.At) || one.Unrestorable != "" || one.Good == nil {
			continue
		}

		w := Words{Text: "the rehearsal of " + one.String() + " failed", Cause: failure.Why, Next: model.Typed("run " + failure.Run)}
		w.ByHand = model.Advise("Remove the cause, and type %s.", model.Typed("retry "+failure.Run)).Text
		p := s.addSeries(RehearsalFailed, one, w)
		p.Since, p.Run = failure.At, failure.Run
	}
}

func joinRehearsals(_ List, all []Problem) Words {
	var failed []series.State
	for _, p := range all {
		failed = append(failed, *p.series)
	}
	w := all[0].Words
	w.Text += andMore(failed)
	return w
}

// findUnprotected finds the data without a backup.
func (s *search) findUnprotected() {
	for _, f := range s.Coverage.Finds {
		host := ""
		if len(f.Hosts) == 1 {
			host = f.Hosts[0]
		}
		p := s.add(NoBackup, host, nameOfFind(f), Words{Text: "no backup of " + f.String(), Cause: f.Fix(), Next: s.command("backups"),
			ByHand: f.BySetup(), IsAlwaysShown: true})
		p.Since, p.row = f.Since, f.String()
		if len(f.Databases) > 0 {
			p.Subject = withPart(p.Subject, plainWord(f.Name()))
		}
	}

	for _, d := range s.Coverage.Unsearched {
		if d.NeedsYou(s.Now) {
			s.add(Unsearched, d.Host, "", Words{Text: d.Host + " can't be searched for data without a backup: " + d.Why,
				Next: s.command("backups"), ByHand: "Repair that, or add `\"" + d.Host + ":*\"` to backup.ignore."}).Since = d.Since
		}
	}
}

// nameOfFind has the databases of a find, so that a mute doesn't hide the next one on the same server.
func nameOfFind(f coverage.Find) string {
	if len(f.Databases) > 0 {
		return strings.Join(f.Databases, ",")
	}
	return cmp.Or(f.Volume, f.Path, f.Name())
}

func joinFinds(_ List, all []Problem) Words {
	w := all[0].Words
	if len(all) > 1 {
		w.Text += fmt.Sprintf(", and %d more", len(all)-1)
	}
	return w
}
