package housekeeping

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/notify/alert"
	"alsbot/internal/notify/escalation"
	"alsbot/internal/ops"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// mentionPeople is the EndHook that tells the people of a run how it has ended, where an edit of its message isn't enough.
func mentionPeople(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		call, err := escalation.After(tx, r)
		_, isSuppressed, unread := problemstore.Suppressions.Get(tx, r.ID)
		err = errors.Join(err, unread)
		switch alarm := alarmAbout(*r); {
		case err != nil || call.Waits:
			return err
		case call.About.Repair.Over:
			return runs.Post(tx, runs.Outgoing{Kind: runs.PostFailure, Run: call.About.ID})
		case isSuppressed && alarm == "": // The run's own message is in the thread of its cause.
			return nil
		case r.After != "":
			return reportFailedFollower(tx, r, call.Due && cfg.HasSlack())
		case alarm != "":
			err = runs.Alarm(tx, r, alarm, cfg.Notified(string(runs.Failed), r.Request.Cluster))
		case call.Due:
			return runs.Post(tx, runs.Outgoing{Kind: runs.PostFailure, Run: r.ID})
		}

		return errors.Join(err, mentionRequester(tx, cfg, r))
	}
}

// mentionRequester mentions the requester when a run ends, as the config's notices say. A requester who got the answer at once, or who
// cancelled the run, isn't mentioned.
func mentionRequester(tx store.Tx, cfg *config.Config, r *runs.Run) error {
	if r.By.Source != runs.FromSlack || r.Request.Dry || r.Cancel != nil && r.Cancel.By.ID == r.By.ID {
		return nil
	}
	if r.Sequence != nil && r.Origin.Channel != "" { // The sequence has a message there, and mentions the requester at its own end.
		return nil
	}
	if isMade, err := escalation.IsMadeByMember(tx, *r); isMade || err != nil {
		return err
	}

	n := cfg.NoticeIn(r.Origin.Channel)
	late := n.After > 0 && r.Ended.Sub(r.Asked) > n.After
	waited := slices.Contains([]runs.State{runs.Rejected, runs.Expired, runs.Void}, r.State) // The run ended while it waited.
	began := r.Effect != model.Read && (!r.Started.IsZero() || waited || r.IsSequence())
	mentions := func(s runs.State) bool { return slices.Contains(n.Mention, string(s)) }

	// A sequence that stopped is also judged by the state of the member at which it stopped.
	if r.IsSequence() && r.Turn() < len(r.Members) && mentions(r.Members[r.Turn()].State) {
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostNotice, Run: r.ID})
	}
	if !late && (!began || !mentions(r.State)) {
		return nil
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostNotice, Run: r.ID})
}

// alarmAbout returns the alarm about a run that people rely on and aren't watching, if it hasn't done its work; otherwise "".
func alarmAbout(r runs.Run) string {
	switch {
	case r.MayHaveRun: // After a restore of the store, the run may have started after all.
	case r.Cause.Code == cause.LeftDown, r.MissedItsTime() && r.State != runs.Failed && len(r.Next.Offers) > 0:
		return fmt.Sprintf("⛔ `%s` didn't start: %s. %s", r.Brief(), r.Trouble, r.Next.Text)
	case r.MissedItsTime():
		return fmt.Sprintf("⛔ `%s` didn't start: %s. To request it again, type `retry %s`.", r.Brief(), r.Trouble, r.ID)
	case !gate.TimeOf(r).IsZero() && !r.Queued.IsZero() && hasInstalledNothing(r),
		gate.IsAskedAhead(r) && r.Ended.Sub(r.Asked) >= r.At.Sub(r.Asked)/2 && hasInstalledNothing(r): // It has waited for staging in vain.
		return fmt.Sprintf("⚠️ `%s`: %s %s", r.BriefWithoutTime(), r.Verdict.Summary, r.Verdict.Next.Text)
	}

	return ""
}

// hasInstalledNothing reports whether a run has succeeded by leaving out all of its updates, or all of its hosts.
func hasInstalledNothing(r runs.Run) bool {
	if r.State != runs.Succeeded || r.Plan == nil || r.Verdict == nil || !ops.InstallsSoftware(r.Request) {
		return false
	}
	hadTurn := func(s runs.StepRecord) bool { return s.Step.Turn.Node != "" && s.Sent && !s.LeftOut }
	return r.Started.IsZero() && skipped.Waits(*r.Plan) || len(r.LeftOut()) > 0 && !slices.ContainsFunc(r.Steps, hadTurn)
}

// reportDropped is the EndHook that raises an alarm for a waiting change that a restore of the store has ended, if no new request
// takes its place. It may be one that brings service back.
func reportDropped(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		isReplaced := len(r.Next.Offers) > 0
		if !r.MayHaveRun || isReplaced || r.Effect == model.Read || r.After != "" || r.Cancel != nil || r.IsSequence() {
			return nil
		}
		text := fmt.Sprintf("⛔ `%s` won't start, because alsbot's store was restored. It may have run before. "+
			"If it is still needed, type `retry %s`.", r.Brief(), r.ID)
		return runs.Alarm(tx, r, text, cfg.Notified(string(runs.Failed), r.Request.Cluster))
	}
}

// reportStoppedSequence is the EndHook that raises an alarm when a sequence with --at stops at a later cluster whose run never
// started. Nobody is watching it, and no failed run reports it. The alarm goes to the people of that cluster, so it names no other.
func reportStoppedSequence(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		// With MayHaveRun, the store was restored, so nobody knows which runs have started.
		if !r.IsSequence() || r.At.IsZero() || r.State != runs.Failed || r.MayHaveRun {
			return nil
		}

		m := r.Members[r.Turn()]
		if m.Began || m.State == runs.Rejected {
			return nil
		}

		if m.Run != "" {
			if own, _, err := runs.Get(tx, m.Run); err != nil || !own.At.IsZero() { // The first run raises its own alarm.
				return err
			}
		}

		about := *r
		about.Request.Cluster = m.Cluster
		text := fmt.Sprintf("⛔ `%s` %s. To go on there, type `retry %s`.", r.BriefWithoutTime(), r.Trouble, r.ID)
		return runs.Alarm(tx, &about, text, cfg.Notified(string(runs.Failed), m.Cluster))
	}
}

// countFailures is the EndHook that counts the consecutive failures of a schedule, announces its recovery, and records its last
// success.
func countFailures(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		// A cancellation isn't a failure, and a request that wasn't approved counts as a missed time.
		unapproved := gate.IsAskedAhead(*r) && r.Queued.IsZero() && (r.State == runs.Expired || r.State == runs.Rejected)
		if r.By.Source != runs.FromSchedule || r.State == runs.Cancelled || unapproved {
			return nil
		}

		s, ok, err := runs.Schedules.Get(tx, cfg.ScheduleKey(r.By.ID, r.Request.Cluster))
		// A run doesn't count if the schedule's command changed while it was open.
		commandChanged := r.Asked.Before(s.From) && r.Ended.After(s.From)
		if err != nil || !ok || commandChanged {
			return err
		}

		if r.State == runs.Succeeded {
			if s.Failing != "" { // This success ends a series of failures.
				err = runs.Post(tx, runs.Outgoing{Kind: runs.PostNotice, Run: r.ID})
			}
			s.Failing = ""
			s.Failures = 0
			s.Good = r.Ended.UTC().Round(0)
		} else {
			err = countFailure(tx, cfg, *r, &s)
		}

		return errors.Join(err, runs.Schedules.Put(tx, s.Name, s))
	}
}

// countFailure counts a failure, unless it is a further try of the same time. A failure that people hear of begins a new thread, if they
// haven't heard of those before it.
func countFailure(tx store.Tx, cfg *config.Config, r runs.Run, s *runs.Schedule) error {
	isCaughtUp, err := alert.IsCatchUp(tx, cfg, r)
	if !isCaughtUp {
		s.Failures++
	}

	_, isSuppressed, unread := problemstore.Suppressions.Get(tx, r.ID)
	if s.Failing == "" {
		s.Failing = r.ID
		return errors.Join(err, unread)
	}

	first, wasSuppressed, unknown := problemstore.Suppressions.Get(tx, s.Failing)
	if wasSuppressed && (!isSuppressed || first.Thread == "") {
		s.Failing = r.ID
	}
	return errors.Join(err, unread, unknown)
}

// reminded holds when the approvers of a request were reminded.
var reminded = store.Bucket[time.Time]{Name: "reminded"} // The key is the run's ID.

const (
	remindEvery = time.Minute
	// remindLeast is how long a request must be open for a reminder to make sense.
	remindLeast = 10 * time.Minute
)

// remindApprovers mentions the approvers once more when half of a request's time
// is over. It reports whether any request is open.
func (hk *Housekeeper) remindApprovers(ctx context.Context) (pending bool, err error) {
	now := time.Now()
	err = hk.st.Update(ctx, func(tx store.Tx) error {
		var due []string
		open := map[string]bool{}
		ids, err := runs.Active(tx) // A request may be open for days, so its whole run isn't read each minute.
		for _, id := range ids {
			state, _, unread := runs.ActiveState(tx, id)
			if state != runs.Awaiting {
				err = errors.Join(err, unread)
				continue
			}

			open[id] = true
			pending = true
			a, ok, unread := runs.GetApproval(tx, id)
			_, done, bad := reminded.Get(tx, id)
			span := a.Expires.Sub(a.Posted)
			inSecondHalf := now.After(a.Posted.Add(span/2)) && now.Before(a.Expires)
			if ok && !done && span >= remindLeast && inSecondHalf {
				due = append(due, id)
			}

			err = errors.Join(err, unread, bad)
		}

		const noLimit = 0
		err = errors.Join(err, reminded.DeleteFunc(tx, store.Range{}, noLimit, func(id string, _ time.Time) bool { return !open[id] }))
		for _, id := range due {
			err = errors.Join(err, reminded.Put(tx, id, now), runs.Post(tx, runs.Outgoing{Kind: runs.PostReminder, Run: id}))
		}

		return err
	})

	return pending, err
}

// reportReading is the EndHook that posts news about a backup in the cluster's channel. It stays silent if the run's own message is
// already public in that channel, as a scheduled run's is.
func reportReading(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		c, _ := cfg.Cluster(r.Request.Cluster)
		said := !r.Private && (r.Origin.Channel == "" || r.Origin.Channel == c.Channel)
		if r.Verdict == nil || !r.Verdict.ShouldNotify || said {
			return nil
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: c.Name,
			Text: fmt.Sprintf("Backup of @%s: %s To see more, type `run %s`.", c.Name, r.Verdict.Summary, r.ID)})
	}
}

// postInChannel posts a message in a cluster's channel, if the cluster has one. Without Slack, the message goes into the log.
func postInChannel(tx store.Tx, cfg *config.Config, c config.Cluster, row runs.Outgoing) error {
	if c.Channel == "" && cfg.HasSlack() {
		return nil
	}
	row.Kind = runs.PostChannel
	row.Cluster = c.Name
	return runs.Post(tx, row)
}
