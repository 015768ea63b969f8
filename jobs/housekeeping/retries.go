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

// noteFailure decides whether a failed scheduled run is tried again, and whether people need a notification of it. They don't if they
// know the cause, such as a host that is down. It then stores a suppression, which drops the message or puts it into the cause's thread.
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
		if suppression, isSuppressed, err = suppressRepeatedMirrorFailure(tx, cfg, schedule, r); err != nil {
			return err
		}
	}
	if !isSuppressed {
		return nil
	}
	return problemstore.Suppressions.Put(tx, r.ID, suppression)
}

// planFurtherTry stores whether and when a failed scheduled run is tried again. causes contains the known problems that explain the
// failure, such as a host that is down. isSuppressed is true if people need no notification of the failure.
//
// A read-only command whose failure would notify people is first repeated silently for a while, and retriesSilently is then true.
// Otherwise a read-only command or a backup with known causes is repeated once, after these causes end. No other change is repeated.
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
	// A try without causes waited for no problem to end, so this run was a silent retry.
	isSilentRetry := hasPrevious && len(previous.Causes) == 0
	if isSilentRetry {
		again.Since = previous.Since
	}

	// r.Series is set if the schedule was already failing. Such a run begins no new round of silent retries.
	mayRetry := r.Series == "" || isSilentRetry
	hasTriesLeft := mayRetry && r.Asked.Sub(again.Since) < tryFor-time.Minute
	isRead := r.Effect == model.Read && !schedule.Daily()
	needsRetry := isRead && !isSuppressed
	if needsRetry && hasTriesLeft && mayRetrySilently(schedule, r) {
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

// suppressRepeatedMirrorFailure keeps a broken apt mirror from notifying a channel once for each schedule. r is a scheduled run whose hosts
// couldn't refresh their package lists. If another schedule in the same channel still fails for that reason, the failure of a read-only
// run goes into that schedule's thread. If no schedule does, this run's message opens such a thread.
func suppressRepeatedMirrorFailure(tx store.Tx, cfg *config.Config, schedule config.Schedule,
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

// mayRetrySilently reports whether a failed read-only run of a schedule may be repeated before people are notified. It may not if it found
// something that people should know, or would be refused again. A schedule that runs at least every tryEvery needs no further tries.
func mayRetrySilently(schedule config.Schedule, r runs.Run) bool {
	times, err := timetable.Parse(schedule.Cron, schedule.Timezone)
	if err != nil {
		return false
	}

	runsAgainSoon := times.Next(r.Slot).Sub(r.Slot) <= tryEvery
	hasFoundSomething := r.Verdict != nil && r.Verdict.ShouldNotify
	return !runsAgainSoon && !hasFoundSomething && !r.Next.Reword
}

// causes returns the known problems that explain a scheduled run's failure, such as a host that is down. Each is given by its subject,
// the key that identifies a problem. The result is nil unless the failure on every node is explained.
// A plain host that the run couldn't reach counts as down, even if no check has noticed that yet.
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

// suppression decides whether a scheduled run's failure needs no notification of its own. That is so if each problem in causes, such as
// a host that is down, has an open alert or is muted. The result names the Slack thread of the first such alert, where the run's message
// then goes. If all causes are muted, it has no thread, and the run gets no message.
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

// isCoveredBy reports whether an alert already notified people of the problem that caused a run's failure. subject is that problem's key.
// For a change other than a backup, the alert must not be newer than the request, because the change itself may have caused it.
func (f failure) isCoveredBy(a problemstore.Alert, subject string) bool {
	if _, isOpen := a.Open[subject]; !isOpen || !a.HasThread() {
		return false
	}

	isHarmless := f.Run.Effect == model.Read || ops.TakesBackup(f.Run.Request)
	return isHarmless || !a.Since.After(f.Run.Asked)
}

// isMuted reports whether people have already muted a run's failure. The cluster's list of problems must name this run for each node on
// which it failed, or for the whole cluster, and all of these problems must be muted.
func (f failure) isMuted() bool {
	ofRun := f.List.Where(func(p problem.Problem) bool { return p.Run == f.Run.ID })
	// Known is the level of a muted problem.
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

// makeRetriesDue lets a cluster's failed scheduled runs be tried again once the problems that made them fail have ended, as when a host
// is back. It reports whether a backup is among the runs that are due. list contains the cluster's current problems.
func makeRetriesDue(tx store.Tx, cfg *config.Config, list problem.List) (isBackupDue bool, err error) {
	if lacksContact := list.Facts.Contact.Clause != ""; lacksContact {
		return false, nil
	}

	for _, schedule := range cfg.Schedules {
		if schedule.Cluster != list.Facts.Cluster {
			continue
		}

		isBackup, err := makeRetryDue(tx, schedule, list)
		if err != nil {
			return false, err
		}
		isBackupDue = isBackupDue || isBackup
	}
	return isBackupDue, nil
}

// makeRetryDue lets the failed run of one schedule be tried again if the problems that made it fail have ended. It reports whether a backup
// is due now. It drops the retry if the failed run is no longer stored, or if a backup would be later than the schedule's catch_up allows.
func makeRetryDue(tx store.Tx, schedule config.Schedule, list problem.List) (isBackupDue bool, err error) {
	again, _, err := problemstore.FurtherTries.Get(tx, schedule.Key())
	// Without causes, no retry is stored, or it waits only for its time.
	if err != nil || len(again.Causes) == 0 {
		return false, err
	}

	r, isKept, err := runs.Get(tx, again.Run)
	if err != nil {
		return false, err
	}

	now := list.Facts.Now.UTC().Round(0)
	// Only read-only commands and backups are tried again.
	isBackup := r.Effect != model.Read
	isTooLate := isBackup && now.Sub(again.Slot) > schedule.CatchUp
	if !isKept || isTooLate {
		return false, problemstore.FurtherTries.Delete(tx, schedule.Key())
	}

	// A muted host is no blocker, because the new run leaves it out.
	isBlocked := slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		// An IdleMute is only a reminder of a mute, and no real problem.
		isCause := slices.Contains(again.Causes, p.Subject) && p.Kind != problem.IdleMute
		return isCause && !isMutedOutage(list, p.Subject)
	})
	// Only a check after the failure shows that the cause ended.
	isCheckedSince := list.Facts.Roles != nil && list.Facts.Roles.At.After(r.Ended)
	if isBlocked || !isCheckedSince {
		return false, nil
	}

	// An earlier call already made the retry due.
	if !again.Due.IsZero() {
		return isBackup, nil
	}
	again.Due = now
	return isBackup, problemstore.FurtherTries.Put(tx, schedule.Key(), again)
}
