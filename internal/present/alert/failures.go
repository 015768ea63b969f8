package alert

import (
	"errors"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
	"alsbot/internal/timetable"
	"alsbot/runs"
	"alsbot/store"
)

// This file decides whether the failure of an unattended run is news, and when alsbot makes the run up. It never repeats a change.

const (
	// A scheduled read is tried every tryEvery, for tryFor, before people hear of its failure.
	tryEvery = 5 * time.Minute
	tryFor   = 25 * time.Minute
)

// HushOf returns why people hear little or nothing of a run. The run that ends a schedule's failures is as quiet as the first of them.
func HushOf(tx store.Tx, r runs.Run) (h problemstore.Hush, isHushed bool, err error) {
	if r.ID == "" || r.By.Source != runs.FromSchedule && r.By != runs.System {
		return h, false, nil
	}
	h, isHushed, err = problemstore.Hushes.Get(tx, r.ID)
	if isHushed || err != nil || r.Series == "" || r.State.Final() && r.State != runs.Succeeded {
		return h, isHushed, err
	}
	return problemstore.Hushes.Get(tx, r.Series)
}

// IsMadeUp reports whether a run is a further try of a scheduled time.
func IsMadeUp(tx store.Tx, cfg *config.Config, r runs.Run) (bool, error) {
	if r.By.Source != runs.FromSchedule || r.Slot.IsZero() || r.Series == "" {
		return false, nil
	}
	key := cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	slot, _, err := runs.LastSlot(tx, key)
	return slot.Run != "" && slot.Run != r.ID && slot.At.Equal(r.Slot), err
}

// IsBackup reports whether a request only takes backups.
func IsBackup(req model.Request) bool {
	return req.Definition == "" && slices.Contains([]string{archives.TakeSources, "export cluster", "export node"}, req.Operation)
}

// Failure is a scheduled run that has just failed.
type Failure struct {
	Run  runs.Run
	List problem.List
	// Nodes has the nodes on which it has failed, and Unreached those that it couldn't reach. "" stands for a failure without a node.
	Nodes, Unreached []string
	// LacksLists is true if it has failed only because hosts couldn't refresh their package lists.
	LacksLists bool
}

// NoteFailure decides how people hear of a failure, and whether the run is made up.
func NoteFailure(tx store.Tx, cfg *config.Config, f Failure) error {
	r := f.Run
	i := cfg.ScheduleOn(r.By.ID, r.Request.Cluster)
	if i < 0 {
		return nil
	}
	s := cfg.Schedules[i]
	before, wasTried, err := problemstore.FurtherTries.Get(tx, s.Key())
	isMadeUp, unread := IsMadeUp(tx, cfg, r)
	causes := f.causes()
	hush, isHushed, unknown := f.hush(tx, causes)
	if err = errors.Join(err, unread, unknown); err != nil {
		return err
	}
	isRead := r.Effect == model.Read && !s.Daily()
	isTrying := wasTried && len(before.Causes) == 0
	again := problemstore.Again{Run: r.ID, Since: r.Asked, Slot: r.Slot, Causes: causes}
	if isTrying {
		again.Since = before.Since
	}
	switch {
	case isRead && !isHushed && (r.Series == "" || isTrying) && r.Asked.Sub(again.Since) < tryFor-time.Minute && mayWait(s, r):
		again.Causes, again.Due = nil, r.Asked.Add(tryEvery)
		hush, isHushed = problemstore.Hush{}, true
		err = problemstore.FurtherTries.Put(tx, s.Key(), again)
	case len(causes) > 0 && (isRead || IsBackup(r.Request) && s.Ask == 0) && (!isMadeUp || isTrying):
		err = problemstore.FurtherTries.Put(tx, s.Key(), again)
	default:
		err = problemstore.FurtherTries.Delete(tx, s.Key())
	}
	if !isHushed && f.LacksLists && err == nil {
		hush, isHushed, err = shareMirror(tx, cfg, s, r)
	}
	if !isHushed {
		return err
	}
	return errors.Join(err, problemstore.Hushes.Put(tx, r.ID, hush))
}

// shareMirror puts a read that lacks its package lists into the thread of another schedule that has the same trouble, in the same
// channel. Without such a schedule, this run's message opens that thread.
func shareMirror(tx store.Tx, cfg *config.Config, s config.Schedule, r runs.Run) (h problemstore.Hush, isHushed bool, err error) {
	c, _ := cfg.Cluster(r.Request.Cluster)
	key := "channel/" + c.Channel
	first, _, err := problemstore.Mirrors.Get(tx, key)
	if slices.ContainsFunc(cfg.Schedules, func(one config.Schedule) bool { return one.Key() == first.Schedule }) {
		state, _, unread := runs.Schedules.Get(tx, first.Schedule)
		err = errors.Join(err, unread)
		if state.Failing == first.Thread {
			return first.Hush, first.Schedule != s.Key() && r.Effect == model.Read, err
		}
	}
	mailed := slices.DeleteFunc(cfg.Notified(string(runs.Failed), c.Name), func(target string) bool { return !IsMail(cfg, target) })
	first = problemstore.Mirror{Thread: r.ID, Mailed: mailed, Schedule: s.Key()}
	return h, false, errors.Join(err, problemstore.Mirrors.Put(tx, key, first))
}

// mayWait reports whether the failure of a read can wait for further tries. A schedule that runs as often tries by itself.
func mayWait(s config.Schedule, r runs.Run) bool {
	times, err := timetable.Parse(s.Cron, s.Timezone)
	hasFoundSomething := r.Verdict != nil && r.Verdict.News
	return err == nil && times.Next(r.Slot).Sub(r.Slot) > tryEvery && !hasFoundSomething && !r.Next.Reword
}

// causes returns the subjects of the problems that explain the whole failure, or nil. A host that the run couldn't reach counts
// before any check has missed it.
func (f Failure) causes() (subjects []string) {
	for _, node := range f.Nodes {
		cause := f.List.CauseOfFailure(node, IsBackup(f.Run.Request))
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

// hush returns the thread of a failure whose causes people knew before the run began. One whose causes are all muted gets no message.
func (f Failure) hush(tx store.Tx, causes []string) (h problemstore.Hush, isHushed bool, err error) {
	alerts, err := problemstore.Alerts(tx, f.Run.Request.Cluster)
	for _, subject := range causes {
		i := slices.IndexFunc(alerts, func(a problemstore.Alert) bool {
			_, isOpen := a.Open[subject]
			return isOpen && a.HasThread() && (f.Run.Effect == model.Read || IsBackup(f.Run.Request) || !a.Since.After(f.Run.Asked))
		})
		switch {
		case i >= 0 && h.Thread == "":
			h = problemstore.Hush{Thread: alerts[i].Thread, Mailed: alerts[i].Mailed}
		case i < 0 && !isKnownAbsence(f.List, subject):
			return h, false, err
		}
	}
	return h, len(causes) > 0, err
}

func isKnownAbsence(list problem.List, subject string) bool {
	return slices.ContainsFunc(list.All, func(p problem.Problem) bool {
		return p.Subject == subject && p.Level == problem.Known && (p.Kind == problem.HostDown || p.Kind == problem.Unreachable)
	})
}

// releaseTries makes the runs due whose causes have ended, and reports whether a backup is among them. A muted host is no obstacle,
// because the new run leaves it out.
func (f *follower) releaseTries() (isMakingUp bool, err error) {
	for _, s := range f.Config.Schedules {
		if s.Cluster != f.cluster || f.List.Facts.Contact.Clause != "" {
			continue
		}
		again, _, unread := problemstore.FurtherTries.Get(f.tx, s.Key())
		err = errors.Join(err, unread)
		if len(again.Causes) == 0 {
			continue
		}
		r, _, unread := runs.Get(f.tx, again.Run)
		err = errors.Join(err, unread)
		lasts := slices.ContainsFunc(f.List.All, func(p problem.Problem) bool {
			return slices.Contains(again.Causes, p.Subject) && !isKnownAbsence(f.List, p.Subject)
		})
		switch roles := f.List.Facts.Roles; {
		case r.ID == "" || r.Effect != model.Read && f.now.Sub(again.Slot) > s.CatchUp:
			err = errors.Join(err, problemstore.FurtherTries.Delete(f.tx, s.Key()))
		case lasts, roles == nil || !roles.At.After(r.Ended): // Only a check after the failure shows that the cause has ended.
		default:
			isMakingUp = isMakingUp || r.Effect != model.Read
			if again.Due.IsZero() {
				again.Due = f.now
				err = errors.Join(err, problemstore.FurtherTries.Put(f.tx, s.Key(), again))
			}
		}
	}
	return isMakingUp, err
}
