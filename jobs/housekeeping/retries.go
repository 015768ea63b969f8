package housekeeping

import (
	"errors"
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

// This file decides whether the failure of an unattended run is news, and when alsbot makes the run up. It never repeats a change.

const (
	// A scheduled read is tried every tryEvery, for tryFor, before people hear of its failure.
	tryEvery = 5 * time.Minute
	tryFor   = 25 * time.Minute
)

// failure is a scheduled run that has just failed.
type failure struct {
	Run  runs.Run
	List problem.List
	// Nodes has the nodes on which it has failed, and Unreached those that it couldn't reach. "" stands for a failure without a node.
	Nodes, Unreached []string
	// LacksLists is true if it has failed only because hosts couldn't refresh their package lists.
	LacksLists bool
}

// noteFailure decides how people hear of a failure, and whether the run is made up.
func noteFailure(tx store.Tx, cfg *config.Config, f failure) error {
	r := f.Run
	i := cfg.ScheduleOn(r.By.ID, r.Request.Cluster)
	if i < 0 {
		return nil
	}
	s := cfg.Schedules[i]

	before, wasTried, err := problemstore.FurtherTries.Get(tx, s.Key())
	isCaughtUp, unread := alert.IsCatchUp(tx, cfg, r)
	causes := f.causes()
	suppression, isSuppressed, unknown := f.suppression(tx, causes)
	if err = errors.Join(err, unread, unknown); err != nil {
		return err
	}

	isRead := r.Effect == model.Read && !s.Daily()
	isTrying := wasTried && len(before.Causes) == 0
	again := problemstore.Again{Run: r.ID, Since: r.Asked, Slot: r.Slot, Causes: causes}
	if isTrying {
		again.Since = before.Since
	}

	hasTriesLeft := (r.Series == "" || isTrying) && r.Asked.Sub(again.Since) < tryFor-time.Minute
	isUnguardedBackup := ops.TakesBackup(r.Request) && s.Ask == 0
	mayBeCaughtUp := (isRead || isUnguardedBackup) && (!isCaughtUp || isTrying)
	switch {
	case isRead && !isSuppressed && hasTriesLeft && mayWait(s, r):
		again.Causes, again.Due = nil, r.Asked.Add(tryEvery)
		suppression, isSuppressed = problemstore.Suppression{}, true
		err = problemstore.FurtherTries.Put(tx, s.Key(), again)
	case len(causes) > 0 && mayBeCaughtUp:
		err = problemstore.FurtherTries.Put(tx, s.Key(), again)
	default:
		err = problemstore.FurtherTries.Delete(tx, s.Key())
	}

	if !isSuppressed && f.LacksLists && err == nil {
		suppression, isSuppressed, err = shareMirror(tx, cfg, s, r)
	}
	if !isSuppressed {
		return err
	}
	return errors.Join(err, problemstore.Suppressions.Put(tx, r.ID, suppression))
}

// shareMirror puts a read that lacks its package lists into the thread of another schedule that has the same trouble, in the same
// channel. Without such a schedule, this run's message opens that thread.
func shareMirror(tx store.Tx, cfg *config.Config, s config.Schedule, r runs.Run) (h problemstore.Suppression, isSuppressed bool, err error) {
	c, _ := cfg.Cluster(r.Request.Cluster)
	key := "channel/" + c.Channel
	first, _, err := problemstore.Mirrors.Get(tx, key)
	if slices.ContainsFunc(cfg.Schedules, func(one config.Schedule) bool { return one.Key() == first.Schedule }) {
		state, _, unread := runs.Schedules.Get(tx, first.Schedule)
		err = errors.Join(err, unread)
		if state.Failing == first.Thread {
			return first.Suppression, first.Schedule != s.Key() && r.Effect == model.Read, err
		}
	}

	first = problemstore.Mirror{Thread: r.ID, Informed: cfg.Notified(string(runs.Failed), c.Name), Schedule: s.Key()}
	return h, false, errors.Join(err, problemstore.Mirrors.Put(tx, key, first))
}

// mayWait reports whether the failure of a read can wait for further tries. A schedule that runs as often tries by itself.
func mayWait(s config.Schedule, r runs.Run) bool {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	hasFoundSomething := r.Verdict != nil && r.Verdict.ShouldNotify
	return err == nil && times.Next(r.Slot).Sub(r.Slot) > tryEvery && !hasFoundSomething && !r.Next.Reword
}

// causes returns the subjects of the problems that explain the whole failure, or nil. A host that the run couldn't reach counts
// before any check has missed it.
func (f failure) causes() (subjects []string) {
	for _, node := range f.Nodes {
		cause := f.List.CauseOfFailure(node, ops.TakesBackup(f.Run.Request))
		if cause == "" && node != "" && f.List.Facts.IsHosts() && slices.Contains(f.Unreached, node) {
			cause = problem.SubjectOf(problem.HostDown, node, "")
		}
		if cause == "" {
			return nil
		}
		subjects = append(subjects, cause)
	}

	return prose.Unique(subjects)
}

// suppression returns the thread of a failure whose causes people knew before the run began. One whose causes are all muted gets no message.
func (f failure) suppression(tx store.Tx, causes []string) (h problemstore.Suppression, isSuppressed bool, err error) {
	if f.isKnown() {
		return h, true, nil
	}

	alerts, err := problemstore.Alerts(tx, f.Run.Request.Cluster)
	for _, subject := range causes {
		i := slices.IndexFunc(alerts, func(a problemstore.Alert) bool {
			_, isOpen := a.Open[subject]
			return isOpen && a.HasThread() && (f.Run.Effect == model.Read || ops.TakesBackup(f.Run.Request) || !a.Since.After(f.Run.Asked))
		})
		switch {
		case i >= 0 && h.Thread == "":
			h = problemstore.Suppression{Thread: alerts[i].Thread, Informed: alerts[i].Informed}
		case i < 0 && !isKnownAbsence(f.List, subject):
			return h, false, err
		}
	}
	return h, len(causes) > 0, err
}

// isKnown reports whether the failure is a problem of its own on each of its nodes, and somebody has muted all of those.
func (f failure) isKnown() bool {
	own := f.List.Where(func(p problem.Problem) bool { return p.Run == f.Run.ID })
	isUnexplained := func(node string) bool {
		return !slices.ContainsFunc(own.All, func(p problem.Problem) bool { return p.Host == node || p.Host == "" })
	}
	return len(own.All) > 0 && len(own.At(problem.Known).All) == len(own.All) && !slices.ContainsFunc(f.Nodes, isUnexplained)
}

func isKnownAbsence(list problem.List, subject string) bool {
	return slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		return p.Subject == subject && p.Level == problem.Known && (p.Kind == problem.HostDown || p.Kind == problem.Unreachable)
	})
}

// releaseTries makes the runs due whose causes have ended, and reports whether a backup is among them.
func releaseTries(tx store.Tx, cfg *config.Config, list problem.List) (isMakingUp bool, err error) {
	for _, s := range cfg.Schedules {
		if s.Cluster != list.Facts.Cluster || list.Facts.Contact.Clause != "" {
			continue
		}

		isBackup, err := releaseTry(tx, s, list)
		if err != nil {
			return false, err
		}
		isMakingUp = isMakingUp || isBackup
	}
	return isMakingUp, nil
}

// releaseTry does that for one schedule. A muted host is no obstacle, because the new run leaves it out.
func releaseTry(tx store.Tx, s config.Schedule, list problem.List) (isBackup bool, err error) {
	again, _, err := problemstore.FurtherTries.Get(tx, s.Key())
	if err != nil || len(again.Causes) == 0 {
		return false, err
	}

	r, isKept, err := runs.Get(tx, again.Run)
	if err != nil {
		return false, err
	}

	now := list.Facts.Now.UTC().Round(0)
	isBackup = r.Effect != model.Read
	isTooLate := isBackup && now.Sub(again.Slot) > s.CatchUp
	if !isKept || isTooLate {
		return false, problemstore.FurtherTries.Delete(tx, s.Key())
	}

	lasts := slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		return slices.Contains(again.Causes, p.Subject) && p.Kind != problem.IdleMute && !isKnownAbsence(list, p.Subject)
	})
	// Only a check after the failure shows that the cause has ended.
	isCheckedSince := list.Facts.Roles != nil && list.Facts.Roles.At.After(r.Ended)
	if lasts || !isCheckedSince {
		return false, nil
	}

	if !again.Due.IsZero() {
		return isBackup, nil
	}
	again.Due = now
	return isBackup, problemstore.FurtherTries.Put(tx, s.Key(), again)
}
