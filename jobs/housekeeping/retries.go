package housekeeping

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/ops"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file decides whether people should be notified of the failure of an unattended run, and when alsbot catches up on the run. It
// never repeats a change.

const (
	// A scheduled read is tried every tryEvery, for tryFor, before people are notified of its failure.
	tryEvery = 5 * time.Minute
	tryFor   = 25 * time.Minute
)

// failure is a scheduled run that just failed.
type failure struct {
	Run  runs.Run
	List problem.List
	// Nodes contains the nodes on which the run failed, and Unreached those that it couldn't reach. "" stands for a failure without a node.
	Nodes, Unreached []string
	// LacksLists is true if the run failed only because hosts couldn't refresh their package lists.
	LacksLists bool
}

// noteFailure decides whether a failed scheduled run is tried again, and whether its message is suppressed or goes into another thread.
func noteFailure(tx store.Tx, cfg *config.Config, f failure) error {
	r := f.Run
	i := cfg.ScheduleOn(r.By.ID, r.Request.Cluster)
	if i < 0 {
		return nil
	}
	schedule := cfg.Schedules[i]

	causes := f.causes()
	suppression, isSuppressed, err := f.suppression(tx, causes)
	if err != nil {
		return err
	}

	retriesSilently, err := planFurtherTry(tx, cfg, schedule, r, causes, isSuppressed)
	if err != nil {
		return err
	}
	if retriesSilently { // A suppression without a thread means that the run gets no message.
		suppression, isSuppressed = problemstore.Suppression{}, true
	}

	if !isSuppressed && f.LacksLists {
		if suppression, isSuppressed, err = shareMirror(tx, cfg, schedule, r); err != nil {
			return err
		}
	}
	if !isSuppressed {
		return nil
	}
	return problemstore.Suppressions.Put(tx, r.ID, suppression)
}

// planFurtherTry stores whether and when a failed scheduled run is tried again. A read that people would be notified of, because it isn't
// suppressed, is first repeated for a while, and retriesSilently is then true. Otherwise a read or a backup whose failure has known causes
// is caught up on once, after these causes end.
func planFurtherTry(tx store.Tx, cfg *config.Config, schedule config.Schedule, r runs.Run, causes []string,
	isSuppressed bool) (retriesSilently bool, err error) {
	previous, hasPrevious, err := problemstore.FurtherTries.Get(tx, schedule.Key())
	if err != nil {
		return false, err
	}
	isCatchUp, err := alert.IsCatchUp(tx, cfg, r)
	if err != nil {
		return false, err
	}

	again := problemstore.Again{Run: r.ID, Since: r.Asked, Slot: r.Slot, Causes: causes}
	isSilentRetry := hasPrevious && len(previous.Causes) == 0
	if isSilentRetry {
		again.Since = previous.Since
	}

	// A run with a series follows earlier failures, so it begins no new round of silent retries.
	mayRetry := r.Series == "" || isSilentRetry
	hasTriesLeft := mayRetry && r.Asked.Sub(again.Since) < tryFor-time.Minute
	isRead := r.Effect == model.Read && !schedule.Daily()
	needsRetry := isRead && !isSuppressed
	if needsRetry && hasTriesLeft && mayWait(schedule, r) {
		again.Causes, again.Due = nil, r.Asked.Add(tryEvery)
		return true, problemstore.FurtherTries.Put(tx, schedule.Key(), again)
	}

	isBackupWithoutApproval := ops.TakesBackup(r.Request) && schedule.Ask == 0
	isRepeatable := isRead || isBackupWithoutApproval
	hasUsedItsCatchUp := isCatchUp && !isSilentRetry
	if len(causes) > 0 && isRepeatable && !hasUsedItsCatchUp {
		return false, problemstore.FurtherTries.Put(tx, schedule.Key(), again)
	}

	return false, problemstore.FurtherTries.Delete(tx, schedule.Key())
}

// shareMirror handles a run whose hosts couldn't refresh their package lists. If another schedule in the same channel still fails for the
// same reason, a read is suppressed, and goes into that schedule's thread. If no schedule does, this run's message opens such a thread.
func shareMirror(tx store.Tx, cfg *config.Config, schedule config.Schedule,
	r runs.Run) (suppression problemstore.Suppression, isSuppressed bool, err error) {
	c, _ := cfg.Cluster(r.Request.Cluster)
	key := "channel/" + c.Channel
	first, _, err := problemstore.Mirrors.Get(tx, key)
	if err != nil {
		return problemstore.Suppression{}, false, err
	}

	isConfigured := slices.ContainsFunc(cfg.Schedules, func(s config.Schedule) bool { return s.Key() == first.Schedule })
	if isConfigured {
		state, _, err := runs.Schedules.Get(tx, first.Schedule)
		if err != nil {
			return problemstore.Suppression{}, false, err
		}

		if stillFails := state.Failing == first.Thread; stillFails {
			isReadOfOtherSchedule := first.Schedule != schedule.Key() && r.Effect == model.Read
			return first.Suppression, isReadOfOtherSchedule, nil
		}
	}

	first = problemstore.Mirror{Thread: r.ID, Informed: cfg.Notified(string(runs.Failed), c.Name), Schedule: schedule.Key()}
	return problemstore.Suppression{}, false, problemstore.Mirrors.Put(tx, key, first)
}

// mayWait reports whether the notification of a read's failure can wait for further tries. It can't if the read found something that
// people should know, or would be refused again. A schedule that runs at least every tryEvery needs no further tries.
func mayWait(schedule config.Schedule, r runs.Run) bool {
	times, err := timetable.Parse(schedule.Cron, schedule.Timezone)
	if err != nil {
		return false
	}

	runsAgainSoon := times.Next(r.Slot).Sub(r.Slot) <= tryEvery
	hasFoundSomething := r.Verdict != nil && r.Verdict.ShouldNotify
	return !runsAgainSoon && !hasFoundSomething && !r.Next.Reword
}

// causes returns the subjects of the problems that explain the whole failure, or nil. A plain host that the run couldn't reach counts as
// down, even if no check has noticed that yet.
func (f failure) causes() (subjects []string) {
	for _, node := range f.Nodes {
		subject := f.List.CauseOfFailure(node, ops.TakesBackup(f.Run.Request))
		isUnreachedHost := node != "" && f.List.Facts.IsHosts() && slices.Contains(f.Unreached, node)
		if subject == "" && isUnreachedHost {
			subject = problem.SubjectOf(problem.HostDown, node, "")
		}
		if subject == "" {
			return nil
		}
		subjects = append(subjects, subject)
	}

	return prose.Unique(subjects)
}

// suppression decides whether a failure needs no notification of its own, because each of its causes has an open alert or is muted.
// The result names the thread of the first such alert. If all causes are muted, it has no thread, and the run gets no message.
func (f failure) suppression(tx store.Tx, causes []string) (suppression problemstore.Suppression, isSuppressed bool, err error) {
	if f.isMuted() {
		return suppression, true, nil
	}

	alerts, err := problemstore.Alerts(tx, f.Run.Request.Cluster)
	if err != nil {
		return suppression, false, err
	}

	for _, subject := range causes {
		i := slices.IndexFunc(alerts, func(a problemstore.Alert) bool { return f.isCoveredBy(a, subject) })
		if i < 0 {
			if !isMutedOutage(f.List, subject) {
				return suppression, false, nil
			}
			continue
		}

		if suppression.Thread == "" {
			suppression = problemstore.Suppression{Thread: alerts[i].Thread, Informed: alerts[i].Informed}
		}
	}

	return suppression, len(causes) > 0, nil
}

// isCoveredBy reports whether an alert already notified people of the subject that caused a failure. For a change other than a backup,
// the alert must be older than the request, because the change itself may have caused a newer alert.
func (f failure) isCoveredBy(a problemstore.Alert, subject string) bool {
	if _, isOpen := a.Open[subject]; !isOpen || !a.HasThread() {
		return false
	}

	isHarmless := f.Run.Effect == model.Read || ops.TakesBackup(f.Run.Request)
	return isHarmless || !a.Since.After(f.Run.Asked)
}

// isMuted reports whether the failure is a problem of its own on each of its nodes, and somebody muted all of these problems.
func (f failure) isMuted() bool {
	ofRun := f.List.Where(func(p problem.Problem) bool { return p.Run == f.Run.ID })
	muted := ofRun.At(problem.Known)
	if len(ofRun.All) == 0 || len(muted.All) != len(ofRun.All) {
		return false
	}

	for _, node := range f.Nodes {
		coversNode := func(p problem.Problem) bool { return p.Host == node || p.Host == "" }
		if !slices.ContainsFunc(ofRun.All, coversNode) {
			return false
		}
	}
	return true
}

// isMutedOutage reports whether a subject is a host that is down, or a cluster that is unreachable, and somebody muted that problem.
func isMutedOutage(list problem.List, subject string) bool {
	return slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		isOutage := p.Kind == problem.HostDown || p.Kind == problem.Unreachable
		return p.Subject == subject && p.Level == problem.Known && isOutage
	})
}

// releaseTries makes the further tries of a cluster's schedules due if the causes of their failures ended. It reports whether a backup is
// among the tries that are due. list contains the cluster's problems.
func releaseTries(tx store.Tx, cfg *config.Config, list problem.List) (isBackupDue bool, err error) {
	if lacksContact := list.Facts.Contact.Clause != ""; lacksContact {
		return false, nil
	}

	for _, schedule := range cfg.Schedules {
		if schedule.Cluster != list.Facts.Cluster {
			continue
		}

		isBackup, err := releaseTry(tx, schedule, list)
		if err != nil {
			return false, err
		}
		isBackupDue = isBackupDue || isBackup
	}
	return isBackupDue, nil
}

// releaseTry makes the further try of one schedule due if the causes of its failure ended, and reports whether a backup is due now.
// It drops a try that is too late, or whose run is no longer stored.
func releaseTry(tx store.Tx, schedule config.Schedule, list problem.List) (isBackupDue bool, err error) {
	again, _, err := problemstore.FurtherTries.Get(tx, schedule.Key())
	if err != nil || len(again.Causes) == 0 {
		return false, err
	}

	r, isKept, err := runs.Get(tx, again.Run)
	if err != nil {
		return false, err
	}

	now := list.Facts.Now.UTC().Round(0)
	isBackup := r.Effect != model.Read
	isTooLate := isBackup && now.Sub(again.Slot) > schedule.CatchUp
	if !isKept || isTooLate {
		return false, problemstore.FurtherTries.Delete(tx, schedule.Key())
	}

	// A muted host is no blocker, because the new run leaves it out.
	isBlocked := slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		isCause := slices.Contains(again.Causes, p.Subject) && p.Kind != problem.IdleMute
		return isCause && !isMutedOutage(list, p.Subject)
	})
	// Only a check after the failure shows that the cause ended.
	isCheckedSince := list.Facts.Roles != nil && list.Facts.Roles.At.After(r.Ended)
	if isBlocked || !isCheckedSince {
		return false, nil
	}

	if !again.Due.IsZero() {
		return isBackup, nil
	}
	again.Due = now
	return isBackup, problemstore.FurtherTries.Put(tx, schedule.Key(), again)
}
