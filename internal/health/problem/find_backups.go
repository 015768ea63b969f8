package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file words the faults of a cluster's series as problems.

func findBackups(s *search) {
	b := s.Backups
	// An overdue series is a problem of its own, and so is a cluster without any backup.
	failed := slices.DeleteFunc(b.With(series.Failed, series.Suspect), func(one series.State) bool {
		return (one.IsWhole() && one.Good == nil) || (!one.IsWhole() && one.IsOverdue(s.Now))
	})
	if len(failed) > 0 && failed[0].IsWhole() {
		s.addSeries(BackupFailed, failed[0], failedWords(failed[:1], nil))
		failed = failed[1:]
	}

	s.findOverdue()
	for _, one := range failed {
		s.addSeries(BackupFailed, one, failedWords([]series.State{one}, nil))
	}

	for _, one := range b.With(series.Incomplete) {
		if len(gapsOf(one)) > 0 {
			s.addSeries(BackupFailed, one, failedWords(nil, []series.State{one})).Run = one.Run
		}
	}

	s.findMissingCopies()
	s.addClause(BackupSize, b.Size)
	s.addClause(BackupDuration, b.Duration)
	s.findUnrestorable()
	s.addClause(BackupDamaged, Some(b.Damage))
	s.findUnreachableRepositories()
	s.findUncheckedRepositories()
}

// uncheckedFor is how long the backups of a host may go without the check of their repository. It is less than two nights are apart.
const uncheckedFor = 20 * time.Hour

// findUncheckedRepositories finds the hosts whose backups have missed that check for a day, as when another restic keeps the lock.
func (s *search) findUncheckedRepositories() {
	isFound := map[string]bool{}
	for _, one := range s.Backups.Series {
		if one.Good == nil || isFound[one.Host] {
			continue
		}
		snapshot := source.SnapshotOf(one.Good.Source)
		if snapshot == nil || snapshot.UncheckedSince.IsZero() || one.Good.At.Sub(snapshot.UncheckedSince) < uncheckedFor {
			continue
		}
		isFound[one.Host] = true

		s.add(Unchecked, one.Host, "", Words{
			Text:   "the repository of " + one.Host + " hasn't been checked for " + prose.Age(s.Now, snapshot.UncheckedSince),
			ByHand: "That run names the cause, such as the lock of another restic. Remove it, and back up again.",
			Next:   model.Typed("run " + one.Good.Of),
		}).Since = snapshot.UncheckedSince
	}
}

// findUnreachableRepositories finds the hosts whose repository restic couldn't open. The next backup or rehearsal tries again.
func (s *search) findUnreachableRepositories() {
	isFound := map[string]bool{}
	for _, one := range s.Backups.With(series.OutOfReach) {
		if isFound[one.Host] {
			continue
		}
		isFound[one.Host] = true

		address := one.Good.Source.Snapshot.Repository
		s.add(BackupDamaged, one.Host, "", Words{
			Text:     "restic on " + one.Host + " can't open " + address + ", so its backups are out of reach",
			ByHand:   "Check that " + one.Host + " reaches " + address + ".",
			Next:     model.Typed(one.Command + " --node " + one.Host + " @" + s.Cluster),
			Critical: true,
		})
	}
}

func (s *search) addClause(kind Kind, text string) {
	if text != "" {
		s.add(kind, "", "", Words{Text: text, Next: s.command("backups")})
	}
}

func (s *search) addSeries(kind Kind, one series.State, w Words) *Problem {
	name := one.Name
	if one.IsWhole() {
		name = ""
	}
	p := s.add(kind, one.Host, name, w)
	p.series, p.row = &one, one.String()
	if one.HasFailed() {
		p.Run = one.Run
	}
	return p
}

func became(s series.State) string {
	if s.Last == backups.Failed {
		return "failed"
	}
	return "is " + s.Last
}

func lastBackupOf(s series.State) string {
	if s.IsWhole() {
		return "its last backup"
	}
	return "the last backup of " + s.String()
}

// andMore returns the end of a clause about the first of some series.
func andMore(all []series.State) string {
	switch len(all) {
	case 1:
		return ""
	case 2:
		return " (also " + all[1].String() + ")"
	}
	return fmt.Sprintf(" (also %d more series)", len(all)-1)
}

// gapsOf returns what the last backup of a series lacks. A disk that isn't mounted is left out, because that is a problem of lost data.
func gapsOf(s series.State) source.Notes {
	return slices.DeleteFunc(s.Good.Notes.Gaps(), func(n source.Note) bool { return n.Kind == source.Unmounted })
}

func failedWords(failed, incomplete []series.State) Words {
	var clauses []string
	w := Words{Next: model.Typed("run " + slices.Concat(failed, incomplete)[0].Run)}

	if len(failed) > 0 && failed[0].IsWhole() {
		clauses = append(clauses, fmt.Sprintf("its last export, run %s, %s", failed[0].Run, became(failed[0])))
		failed = failed[1:]
	}

	if len(failed) > 0 {
		clause := fmt.Sprintf("the last backup of %s %s%s", failed[0], became(failed[0]), andMore(failed))
		if failed[0].Trouble != "" {
			clause += ": " + failed[0].Trouble
			w.ByHand = failed[0].Fix
		}
		clauses = append(clauses, clause)
	}

	if len(incomplete) > 0 {
		first := incomplete[0]
		gap := gapsOf(first)[0]
		if len(clauses) == 0 {
			w.ByHand = gap.Advice()
		}
		if len(clauses) == 0 && !first.IsWhole() {
			w.Next = model.Typed(first.Command + " --node " + first.Host + " @" + first.Good.Cluster)
		}
		if len(clauses) == 0 && gap.CanBeAccepted() {
			w.Also = model.Typed("backups accept " + first.Good.Run + " @" + first.Good.Cluster)
			w.ByHand = model.Advice{Text: w.ByHand}.And(model.Advise("If the gap is intended, type %s.", w.Also)).Text
		}
		clauses = append(clauses, fmt.Sprintf("%s is incomplete%s: %s", lastBackupOf(first), andMore(incomplete), gap))
	}

	w.Text = strings.Join(clauses, "; ")
	return w
}

func joinFailed(_ List, all []Problem) Words {
	var failed, incomplete []series.State
	for _, p := range all {
		switch {
		case p.series == nil:
			return p.Words
		case p.series.HasFailed():
			failed = append(failed, *p.series)
		default:
			incomplete = append(incomplete, *p.series)
		}
	}

	return failedWords(failed, incomplete)
}

// findOverdue finds the backups that are missing or overdue. One that stands for the whole cluster has no name in its text.
func (s *search) findOverdue() {
	b := s.Backups
	late := b.With(series.Overdue)
	whole := slices.IndexFunc(late, func(one series.State) bool { return one.Good != nil && b.StandsAlone(one) })

	switch {
	case b.Lacks:
		s.findNoBackup()
	case whole >= 0:
		text := fmt.Sprintf("its last backup is %s old, the limit is %s", prose.Age(b.Now, late[whole].Good.At), prose.Duration(b.Limit))
		s.addSeries(BackupOverdue, late[whole], Words{Text: text, Next: b.Take, Critical: b.IsCritical(late[whole])}).isOfAllSeries = true
		late = slices.Delete(late, whole, whole+1)
	}
	if b.Lacks && s.IsHosts() {
		return
	}

	for _, one := range late {
		s.addSeries(BackupOverdue, one, Words{Text: b.Lateness(one), Next: model.Typed(cmp.Or(one.Command, "backups") + " @" + s.Cluster),
			Critical: b.IsCritical(one)})
	}
}

// findNoBackup words the lack of any backup. A first backup that runs on a cluster's first day needs nobody.
func (s *search) findNoBackup() {
	b := s.Backups
	p := s.add(BackupOverdue, "", "", Words{Text: "no backup", Next: b.Take, Critical: true})
	p.isOfAllSeries = true

	if b.Former != nil {
		p.Text, p.Next = b.Former.OfFormerCore(), "backups"
		return
	}

	p.IsEarly = b.IsFirstDay
	if b.Running != "" {
		p.Text, p.Next = "its first backup is still running", model.Typed("run "+b.Running)
	}
	if b.Running != "" && b.IsFirstDay {
		p.Level = OnPlan
	}
}

func joinOverdue(_ List, all []Problem) Words {
	w := all[0].Words
	if all[0].isOfAllSeries {
		if all = all[1:]; len(all) == 0 {
			return w
		}
		w.Text += "; " + all[0].Text
	}

	var late []series.State
	for _, p := range all {
		late = append(late, *p.series)
	}
	w.Text += andMore(late)
	return w
}

func (s *search) findMissingCopies() {
	b := s.Backups
	lacking := b.With(series.Uncopied)
	if len(lacking) == 0 {
		return
	}

	first := lacking[0]
	count := fmt.Sprintf("%d of %d copies", first.Copies(), b.Places)
	// Away is set while the location of a copy is unreachable.
	if slices.ContainsFunc(first.Good.Copies, func(one backups.Copy) bool { return one.Good() && !one.Away.IsZero() }) {
		count += " within reach"
	}

	id := first.Good.Run
	if first.Good.Source != nil && len(lacking) > 1 { // The ID of a run stands for all its files.
		id = first.Good.Of
	}

	next := "backups fetch " + id
	if !first.Good.OnNode() { // alsbot copies a backup only from its node.
		next = cmp.Or(first.Command, "backups")
	}

	behind := first.Behind(b.Now)[0]
	w := Words{Text: fmt.Sprintf("backup %s has %s%s", first.Good.Run, count, andMore(lacking)), Brief: "a backup has " + count,
		Next: model.Typed(next + " @" + s.Cluster), ByHand: "Check that " + behind.Place + " is reachable, and has room."}
	if b.IsUndecided && behind.Newest.IsZero() {
		w.ByHand = backups.ChooseEncryption("`backup` of @" + s.Cluster)
	}
	if !behind.Newest.IsZero() {
		w.Text += fmt.Sprintf(", and the newest copy in %s is %s old", behind.Place, prose.Age(b.Now, behind.Newest))
	}

	s.add(CopyMissing, "", "", w)
}

func (s *search) findUnrestorable() {
	b := s.Backups
	var w Words
	switch bad, old := b.With(series.Unloadable, series.Unproven), b.With(series.Unrehearsed); {
	case len(bad) > 0:
		w = Words{Text: fmt.Sprintf("backup %s of %s didn't load in its rehearsal%s", bad[0].Unrestorable, bad[0], andMore(bad)),
			Next: model.Typed("backups rehearse " + bad[0].Unrestorable + " @" + s.Cluster), Rank: RankLoss}
	case len(old) > 0 && old[0].IsWhole():
		w = Words{Text: "its backups haven't been rehearsed for " + prose.Age(s.Now, old[0].Rehearsed), Next: s.command("backups")}
	case len(old) > 0:
		w = Words{Text: fmt.Sprintf("%s hasn't been rehearsed for %s%s", old[0], prose.Age(s.Now, old[0].Rehearsed), andMore(old)),
			Next: s.command("backups", "rehearse", "latest")}
	default:
		return
	}

	s.add(Unrestorable, "", "", w)
}
