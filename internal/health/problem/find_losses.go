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

// This file finds the problems through which data could be lost although every backup is good.

// findLosses adds the problems through which data could be lost although every backup is good.
func findLosses(s *search) {
	s.findGoneData()
	s.findFailedRehearsals()
	s.findUnprotected()
	s.findExposedBackups()
	s.findVanishingCopies()

	// A copy on alsbot's own machine doesn't protect the data of that same machine.
	if host := s.OwnHost; slices.Contains(s.Stored.ExposedIfOwn, host) {
		s.add(CopiesExposed, host, "", Words{
			Text:   "the only copies of " + host + "'s backups are on the same disk as its data",
			Next:   s.command("backups"),
			ByHand: "Add a bucket, or a directory on another machine, to backup.fetch.",
		})
	}
}

// findVanishingCopies adds a problem for each location in which something other than alsbot deletes copies.
func (s *search) findVanishingCopies() {
	for _, location := range slices.Sorted(maps.Keys(s.Backups.Vanished)) {
		episode := s.Backups.Vanished[location]
		if !episode.Lasts(s.Now) {
			continue
		}

		w := Words{
			Text:   fmt.Sprintf("%d copies have vanished from %s", episode.Count, location),
			Next:   s.command("backups", "--all"),
			ByHand: "Look for a cleanup job that deletes sooner than backup.keep.",
		}
		if episode.Count == 1 {
			w.Text = "1 copy has vanished from " + location
		}
		if _, _, isBucket := config.Bucket(location); isBucket {
			w.ByHand = "Look for a lifecycle rule that deletes sooner than backup.keep."
		}
		if lost := episode.Lost; len(lost) > 0 {
			w.Text += ", and nothing is left of " + prose.Count(len(lost), "backup") + ": " + prose.UpToThree(lost)
		}

		p := s.add(CopiesVanish, "", location, w)
		p.Since = episode.Began
		if len(episode.Lost) > 0 { // The problem gets worse once a backup is lost completely.
			p.Stage = 1
		}
	}
}

// findExposedBackups adds a problem for each last good backup that is kept in an unsafe location,
// such as on the same disk as its data.
func (s *search) findExposedBackups() {
	for _, state := range s.Backups.Series {
		if state.Good == nil {
			continue
		}

		for _, note := range state.Good.Notes {
			if note.Kind.IsExposure() {
				s.addSeries(CopiesExposed, state, Words{
					Text:   lastBackupOf(state) + " isn't safe: " + note.String(),
					Next:   s.command("backups"),
					ByHand: note.Advice(),
				})
				break
			}
		}
	}
}

// findGoneData adds a problem for each database, server, stack or folder that an earlier backup contained, and that is now gone.
func (s *search) findGoneData() {
	if s.Stored.Began.IsZero() { // alsbot hasn't yet recorded which backups had already stopped before it began to watch for lost data.
		return
	}

	for _, loss := range s.Losses {
		w, name, server := s.describeLoss(loss)
		p := s.add(DataGone, loss.Of.Node, name, w)
		p.Subject = withPart(p.Subject, plainWord(server))
	}
}

// describeLoss describes data that earlier backups contained, and that is now gone from its host: a disk, some folders,
// a Compose stack, a database server or a database. name identifies that data in the problem's ID.
// server is set only for a single database, so that equally named databases of two servers get different IDs.
func (s *search) describeLoss(loss series.Loss) (w Words, name, server string) {
	backup := loss.Of
	accept := s.command("backups", "accept", loss.ID)
	w = Words{
		Next:          s.command("backups", "restore", model.Latest, "--missing", "--node", backup.Node),
		Also:          accept,
		ByHand:        model.Advise("Restore it while its backups are kept. If it was removed on purpose, type %s.", accept).Text,
		IsAlwaysShown: true,
	}

	// Places contains the folders, volumes or disks that are gone from a backup which is otherwise still taken.
	switch {
	case loss.Places != nil && loss.Places[0].Lost.IsUnmounted:
		first := loss.Places[0]
		name = first.Key()
		w.Text = first.Name() + " on " + backup.Node + " has lost its disk: nothing is mounted at " + source.Quoted(first.Mount)
		w.Next = s.command("backups", "take", "--node", backup.Node)
		w.ByHand = model.Advise("Mount that disk, and restart what uses it. If it was removed on purpose, type %s.", accept).Text
	case loss.Places != nil:
		var names []string
		for _, place := range loss.Places {
			names = append(names, place.Name())
		}
		name = loss.Places[0].Key()
		w.Text = prose.UpToThree(names) + " on " + backup.Node + " " + prose.IsOrAre(len(names)) + " gone or empty"
	case backup.Source.Kind == source.Compose:
		name = backup.File
		w.Text = "the " + backup.Series() + " is gone"
	case backup.Source.Accounts: // The backup of a server's accounts stands for the whole database server.
		name = strings.TrimSpace(backup.Source.Kind.Title() + " " + backup.Source.Server)
		w.Text = name + " on " + backup.Node + " has stopped or is gone, so its databases get no backup"
		w.Next = s.command("backups")
		w.ByHand = model.Advise("Start that server. If it was retired, type %s.", accept).Text
	default:
		name = backup.Source.Database
		server = string(backup.Source.Kind) + " " + backup.Source.Server
		w.Text = "the database " + backup.Series() + " is gone"
		w.Next = s.command("backups", "restore", backup.Run)
		w.ByHand = model.Advise("Restore it while its backups are kept. If it was dropped on purpose, type %s.", accept).Text
	}

	return w, name, server
}

// findFailedRehearsals adds a problem for each series of backups, such as those of one database, whose last test restore failed.
// It leaves out those whose backup itself is bad or missing, because other problems report that.
func (s *search) findFailedRehearsals() {
	for _, state := range s.Backups.Series {
		failure, hasFailed := s.Stored.Rehearsals[state.String()]
		// A failure that is stored under the empty name applies to all series.
		if general := s.Stored.Rehearsals[""]; general.At.After(failure.At) {
			failure, hasFailed = general, true
		}

		stillFails := hasFailed && state.Rehearsed.Before(failure.At)
		// Unrestorable is the ID of a backup that didn't load.
		hasUsableBackup := state.Good != nil && state.Unrestorable == ""
		if !stillFails || !hasUsableBackup {
			continue
		}

		p := s.addSeries(RehearsalFailed, state, Words{
			Text:   "the rehearsal of " + state.String() + " failed",
			Cause:  failure.Why,
			Next:   model.Typed("run " + failure.Run),
			ByHand: model.Advise("Remove the cause, and type %s.", model.Typed("retry "+failure.Run)).Text,
		})
		p.Since, p.Run = failure.At, failure.Run
	}
}

// joinRehearsals describes several failed rehearsals in one line: the first in full, and the others by their name or their number.
func joinRehearsals(_ List, problems []Problem) Words {
	w := problems[0].Words
	w.Text += andMore(seriesOf(problems))
	return w
}

// findUnprotected adds a problem for each piece of data without a backup, and for each host that has long failed the search for such data.
func (s *search) findUnprotected() {
	for _, find := range s.Coverage.Finds {
		host := "" // Data that several hosts have is a problem of the whole cluster.
		if len(find.Hosts) == 1 {
			host = find.Hosts[0]
		}

		p := s.add(NoBackup, host, nameOfFind(find), Words{
			Text:          "no backup of " + find.String(),
			Cause:         find.Fix(),
			Next:          s.command("backups"),
			ByHand:        find.BySetup(),
			IsAlwaysShown: true,
		})
		p.Since, p.row = find.Since, find.String()
		// The server's name tells equally named databases of two servers apart.
		if len(find.Databases) > 0 {
			p.Subject = withPart(p.Subject, plainWord(find.Name()))
		}
	}

	for _, failure := range s.Coverage.Unsearched {
		if failure.NeedsAttention(s.Now) {
			p := s.add(Unsearched, failure.Host, "", Words{
				Text:   failure.Host + " can't be searched for data without a backup: " + failure.Why,
				Next:   s.command("backups"),
				ByHand: "Repair that, or add `\"" + failure.Host + ":*\"` to backup.ignore.",
			})
			p.Since = failure.Since
		}
	}
}

// nameOfFind returns the name of some data without a backup, for the ID by which people mute its problem. For a database server,
// the name lists the databases, so that a mute doesn't hide the next database on the same server.
func nameOfFind(f coverage.Find) string {
	if len(f.Databases) > 0 {
		return strings.Join(f.Databases, ",")
	}
	return cmp.Or(f.Volume, f.Path, f.Name())
}

// joinFinds describes the first piece of data without a backup, and counts the others.
func joinFinds(_ List, problems []Problem) Words {
	w := problems[0].Words
	if len(problems) > 1 {
		w.Text += fmt.Sprintf(", and %d more", len(problems)-1)
	}
	return w
}
