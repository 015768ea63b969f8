package problem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file turns the faults of a cluster's backup series into problems.

// findBackups adds the problems of a cluster's backups. A series is one thing that is backed up regularly, such as a database,
// or the export of a whole ALS cluster. Problems with the same rank are shown in the order in which they are added.
// So a failed export of the whole cluster comes before the overdue backups, and the other failed series come after those.
func findBackups(s *search) {
	failed := s.failedSeries()
	if len(failed) > 0 && failed[0].IsWhole() {
		s.addSeries(BackupFailed, failed[0], failedWords(failed[:1], nil))
		failed = failed[1:]
	}

	s.findOverdue()
	for _, state := range failed {
		s.addSeries(BackupFailed, state, failedWords([]series.State{state}, nil))
	}

	for _, state := range s.Backups.With(series.Incomplete) {
		// A gap is data that the backup should contain, and doesn't.
		if len(gapsOf(state)) > 0 {
			p := s.addSeries(BackupFailed, state, failedWords(nil, []series.State{state}))
			p.Run = state.Run
		}
	}

	s.findMissingCopies()
	s.addBackupClause(BackupSize, s.Backups.Size)
	s.addBackupClause(BackupDuration, s.Backups.Duration)
	s.findUnrestorable()
	s.addBackupClause(BackupDamaged, Some(s.Backups.Damage))
	s.findUnreachableRepositories()
	s.findUncheckedRepositories()
}

// failedSeries returns the things, such as databases, whose last backup failed or is suspect. It omits those that findOverdue reports
// instead: a host's backup that is also overdue, and the export of a cluster that has no good backup at all.
func (s *search) failedSeries() (failed []series.State) {
	for _, state := range s.Backups.With(series.Failed, series.Suspect) {
		isClusterWithoutBackup := state.IsWhole() && state.Good == nil
		isOverdueOnHost := !state.IsWhole() && state.IsOverdue(s.Now)
		if !isClusterWithoutBackup && !isOverdueOnHost {
			failed = append(failed, state)
		}
	}
	return failed
}

// uncheckedFor is how long the backups of a host may go without a check of their repository.
// It is a little less than the time between two nightly backups.
const uncheckedFor = 20 * time.Hour

// findUncheckedRepositories adds a problem for each host whose backups skipped the check of their restic repository for a day.
// That happens, for example, when another restic keeps the lock.
func (s *search) findUncheckedRepositories() {
	hasProblem := map[string]bool{}
	for _, state := range s.Backups.Series {
		if state.Good == nil || hasProblem[state.Host] {
			continue
		}

		snapshot := source.SnapshotOf(state.Good.Source)
		isUnchecked := snapshot != nil && !snapshot.UncheckedSince.IsZero()
		if !isUnchecked || state.Good.At.Sub(snapshot.UncheckedSince) < uncheckedFor {
			continue
		}
		hasProblem[state.Host] = true

		p := s.add(Unchecked, state.Host, "", Words{
			Text:   "the repository of " + state.Host + " hasn't been checked for " + prose.Age(s.Now, snapshot.UncheckedSince),
			ByHand: "That run names the cause, such as the lock of another restic. Remove it, and back up again.",
			Next:   model.Typed("run " + state.Good.Of),
		})
		p.Since = snapshot.UncheckedSince
	}
}

// findUnreachableRepositories adds a problem for each host whose repository restic couldn't open. The next backup or rehearsal tries again.
func (s *search) findUnreachableRepositories() {
	hasProblem := map[string]bool{}
	for _, state := range s.Backups.With(series.OutOfReach) {
		if hasProblem[state.Host] {
			continue
		}
		hasProblem[state.Host] = true

		address := state.Good.Source.Snapshot.Repository
		s.add(BackupDamaged, state.Host, "", Words{
			Text:     "restic on " + state.Host + " can't open " + address + ", so its backups are out of reach",
			ByHand:   "Check that " + state.Host + " reaches " + address + ".",
			Next:     model.Typed(state.Command + " --node " + state.Host + " @" + s.Cluster),
			Critical: true,
		})
	}
}

// addBackupClause adds a problem of the whole cluster, whose next step is `backups`. It adds nothing if text is "".
func (s *search) addBackupClause(kind Kind, text string) {
	if text != "" {
		s.add(kind, "", "", Words{Text: text, Next: s.command("backups")})
	}
}

// addSeries adds a problem about the backups of one thing, such as a database or a whole ALS cluster.
// The returned pointer is valid until the next problem is added.
func (s *search) addSeries(kind Kind, state series.State, w Words) *Problem {
	name := state.Name
	if state.IsWhole() {
		name = ""
	}

	p := s.add(kind, state.Host, name, w)
	p.series, p.row = &state, state.String()
	if state.HasFailed() {
		p.Run = state.Run
	}
	return p
}

// lastOutcome returns the verb of a clause about a series' last backup, such as "failed" or "is suspect".
func lastOutcome(s series.State) string {
	if s.Last == backups.Failed {
		return "failed"
	}
	return "is " + s.Last
}

// lastBackupOf returns the subject of a clause about a series' last backup. The series of a whole cluster needs no name.
func lastBackupOf(s series.State) string {
	if s.IsWhole() {
		return "its last backup"
	}
	return "the last backup of " + s.String()
}

// andMore returns a suffix for a clause about the first of several things that are backed up, such as databases.
// The suffix names a second one, or counts several more. states must not be empty.
func andMore(states []series.State) string {
	switch len(states) {
	case 1:
		return ""
	case 2:
		return " (also " + states[1].String() + ")"
	}
	return fmt.Sprintf(" (also %d more series)", len(states)-1)
}

// gapsOf returns what the last good backup of a series lacks. It omits disks that aren't mounted,
// because those are reported as lost data.
func gapsOf(s series.State) source.Notes {
	return slices.DeleteFunc(s.Good.Notes.Gaps(), func(n source.Note) bool { return n.Kind == source.Unmounted })
}

// failedWords describes backups that failed or are suspect, and backups that lack some data, in one text.
// Each element of the lists is one thing that is backed up, such as a database. Either list may be empty, but not both.
// The suggested command is about the first failed backup, or else the first incomplete one.
func failedWords(failed, incomplete []series.State) Words {
	var clauses []string
	first := slices.Concat(failed, incomplete)[0]
	w := Words{Next: model.Typed("run " + first.Run)}
	if first.Last == backups.Suspect {
		w.ByHand = adviseOnSuspect(first).Text
	}

	if len(failed) > 0 && failed[0].IsWhole() {
		clauses = append(clauses, fmt.Sprintf("its last export, run %s, %s", failed[0].Run, lastOutcome(failed[0])))
		failed = failed[1:]
	}

	if len(failed) > 0 {
		clause := fmt.Sprintf("the last backup of %s %s%s", failed[0], lastOutcome(failed[0]), andMore(failed))
		// Trouble says why the backup couldn't even be tried.
		if failed[0].Trouble != "" {
			clause += ": " + failed[0].Trouble
			w.ByHand = failed[0].Fix
		}
		clauses = append(clauses, clause)
	}

	if len(incomplete) > 0 {
		gap := gapsOf(incomplete[0])[0]
		if len(clauses) == 0 {
			w = withGapAdvice(w, incomplete[0], gap)
		}
		clauses = append(clauses, fmt.Sprintf("%s is incomplete%s: %s", lastBackupOf(incomplete[0]), andMore(incomplete), gap))
	}

	w.Text = strings.Join(clauses, "; ")
	return w
}

// adviseOnSuspect says what to do about a series whose last backup is suspect. Only a person knows whether its data has shrunk on purpose.
func adviseOnSuspect(state series.State) model.Advice {
	if state.Shrunk == nil {
		return model.Advise("Remove the cause that %s names, and back up again.", model.Typed("run "+state.Run))
	}

	cluster := model.Cluster{Name: state.Shrunk.Cluster}
	repair := model.Advise("If data is missing, bring it back, and back up again.")
	if state.Shrunk.Source != nil && state.Good != nil {
		repair = archives.AdviseOnMissingData(cluster.Name, state.Host, state.Name)
	}
	accept := cluster.Command("backups accept", state.Shrunk.Run)
	return repair.And(model.Advise("If it was removed on purpose, an approver can type %s.", accept))
}

// withGapAdvice returns w with advice about a gap: data that the last backup should contain, and doesn't.
// The advice is to remove the cause and back up again, or to accept the gap if that is allowed.
func withGapAdvice(w Words, state series.State, gap source.Note) Words {
	w.ByHand = gap.Advice()
	if !state.IsWhole() {
		w.Next = model.Typed(state.Command + " --node " + state.Host + " @" + state.Good.Cluster)
	}

	if gap.CanBeAccepted() {
		w.Also = model.Typed("backups accept " + state.Good.Run + " @" + state.Good.Cluster)
		w.ByHand = model.Advice{Text: w.ByHand}.And(model.Advise("If the gap is intended, type %s.", w.Also)).Text
	}
	return w
}

// joinFailed describes several failed or incomplete backups in one line.
// If a problem isn't about one particular backup, its words stand for all.
func joinFailed(_ List, problems []Problem) Words {
	var failed, incomplete []series.State
	for _, p := range problems {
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

// findOverdue adds a problem for each thing, such as a database, whose backup is missing or overdue.
// If the backup stands for the whole cluster, as an ALS export does, the text says only "its last backup".
func (s *search) findOverdue() {
	facts := s.Backups
	overdue := facts.With(series.Overdue)
	whole := slices.IndexFunc(overdue, func(state series.State) bool { return state.Good != nil && facts.StandsAlone(state) })

	switch {
	// The cluster has no good backup at all.
	case facts.Lacks:
		s.addNoBackup()
		if s.IsHosts() { // This one problem stands for all series of the hosts.
			return
		}
	case whole >= 0:
		state := overdue[whole]
		text := fmt.Sprintf("its last backup is %s old, the limit is %s", prose.Age(facts.Now, state.Good.At), prose.Duration(facts.Limit))
		p := s.addSeries(BackupOverdue, state, Words{Text: text, Next: facts.Take, Critical: facts.IsCritical(state)})
		p.isOfAllSeries = true
		overdue = slices.Delete(overdue, whole, whole+1)
	}

	for _, state := range overdue {
		s.addSeries(BackupOverdue, state, Words{
			Text:     facts.Lateness(state),
			Next:     model.Typed(cmp.Or(state.Command, "backups") + " @" + s.Cluster),
			Critical: facts.IsCritical(state),
		})
	}
}

// addNoBackup adds the problem of a cluster without any backup. A first backup that runs on the cluster's first day needs nobody.
func (s *search) addNoBackup() {
	facts := s.Backups
	p := s.add(BackupOverdue, "", "", Words{Text: "no backup", Next: facts.Take, Critical: true})
	p.isOfAllSeries = true

	// A good backup exists, but it is of a machine that had the cluster's name before.
	if facts.Former != nil {
		p.Text, p.Next = facts.Former.OfFormerCore(), "backups"
		return
	}

	// An early problem is shown on screens, but gets no alert yet.
	p.IsEarly = facts.IsFirstDay
	if facts.Running != "" {
		p.Text, p.Next = "its first backup is still running", model.Typed("run "+facts.Running)
	}
	if facts.Running != "" && facts.IsFirstDay {
		p.Level = OnPlan
	}
}

// joinOverdue describes several overdue backups in one line. If the first problem is about the whole cluster,
// the text of the second follows. The further backups are only named or counted.
func joinOverdue(_ List, problems []Problem) Words {
	w := problems[0].Words
	if problems[0].isOfAllSeries {
		problems = problems[1:]
		if len(problems) == 0 {
			return w
		}
		w.Text += "; " + problems[0].Text
	}

	w.Text += andMore(seriesOf(problems)) // andMore skips the first backup, which the text already describes.
	return w
}

// seriesOf returns the backup series of some problems. Each problem has to belong to a series.
func seriesOf(problems []Problem) (states []series.State) {
	for _, p := range problems {
		states = append(states, *p.series)
	}
	return states
}

// findMissingCopies adds one problem for all backups that lack a copy in one of the configured locations, such as a bucket.
// Its text describes the first of them, as in "backup ID has 1 of 2 copies".
func (s *search) findMissingCopies() {
	facts := s.Backups
	lacking := facts.With(series.Uncopied)
	if len(lacking) == 0 {
		return
	}

	first := lacking[0]
	count := fmt.Sprintf("%d of %d copies", first.Copies(), facts.Places)
	// Away is set while the location of a copy is unreachable.
	isOutOfReach := func(c backups.Copy) bool { return c.Good() && !c.Away.IsZero() }
	if slices.ContainsFunc(first.Good.Copies, isOutOfReach) {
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

	behind := first.Behind(facts.Now)[0]
	w := Words{
		Text:   fmt.Sprintf("backup %s has %s%s", first.Good.Run, count, andMore(lacking)),
		Brief:  "a backup has " + count,
		Next:   model.Typed(next + " @" + s.Cluster),
		ByHand: "Check that " + behind.Place + " is reachable, and has room.",
	}
	// The location has no good copy at all, and the config doesn't say whether to encrypt the copies.
	if facts.IsUndecided && behind.Newest.IsZero() {
		w.ByHand = backups.ChooseEncryption("`backup` of @" + s.Cluster)
	}
	if !behind.Newest.IsZero() {
		w.Text += fmt.Sprintf(", and the newest copy in %s is %s old", behind.Place, prose.Age(facts.Now, behind.Newest))
	}

	s.add(CopyMissing, "", "", w)
}

// findUnrestorable adds one problem if a backup didn't load in its rehearsal, which is a test restore.
// Otherwise it adds one if a rehearsal is overdue.
func (s *search) findUnrestorable() {
	unloadable := s.Backups.With(series.Unloadable, series.Unproven)
	unrehearsed := s.Backups.With(series.Unrehearsed)

	var w Words
	switch {
	case len(unloadable) > 0:
		first := unloadable[0]
		w.Text = fmt.Sprintf("backup %s of %s didn't load in its rehearsal%s", first.Unrestorable, first, andMore(unloadable))
		w.Next = model.Typed("backups rehearse " + first.Unrestorable + " @" + s.Cluster)
		w.Rank = RankLoss
	case len(unrehearsed) > 0 && unrehearsed[0].IsWhole():
		w.Text = "its backups haven't been rehearsed for " + prose.Age(s.Now, unrehearsed[0].Rehearsed)
		w.Next = s.command("backups")
	case len(unrehearsed) > 0:
		first := unrehearsed[0]
		w.Text = fmt.Sprintf("%s hasn't been rehearsed for %s%s", first, prose.Age(s.Now, first.Rehearsed), andMore(unrehearsed))
		w.Next = s.command("backups", "rehearse", "latest")
	default:
		return
	}

	s.add(Unrestorable, "", "", w)
}
