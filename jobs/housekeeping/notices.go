package housekeeping

import (
	"context"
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

// mentionPeople returns the hook for a run's end that gets people's attention, because an edit of the run's Slack message notifies nobody.
// A failure that needs a person gets a new message, which mentions those on call. Otherwise the hook mentions the requester, and first
// raises an alarm if a planned run didn't do its work. It stays silent if people already know the failure's cause.
func mentionPeople(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		escalated, err := escalation.After(tx, r)
		if err != nil {
			return err
		}
		_, isSuppressed, err := problemstore.Suppressions.Get(tx, r.ID)
		if err != nil {
			return err
		}

		alarm := alarmAbout(*r)
		switch {
		// People are notified later, because alsbot is still undoing a bad update or is going to try a copy again.
		case escalated.Waits:
			return nil
		case escalated.About.Repair.Over: // An automatic undo ended, and people now get the result of the patch.
			return runs.Post(tx, runs.Outgoing{Kind: runs.PostFailure, Run: escalated.About.ID})
		case isSuppressed && alarm == "": // The run's own message is in the thread of its cause.
			return nil
		// alsbot started this run by itself after another, for example to copy a backup.
		case r.After != "":
			return reportFailedFollower(tx, r, escalated.Due && cfg.HasSlack())
		case alarm != "":
			if err := runs.Alarm(tx, r, alarm, cfg.Notified(string(runs.Failed), r.Request.Cluster)); err != nil {
				return err
			}
		// The run failed while nobody was watching it. Its message takes the place of the requester's mention.
		case escalated.Due:
			return runs.Post(tx, runs.Outgoing{Kind: runs.PostFailure, Run: r.ID})
		}

		return mentionRequester(tx, cfg, r)
	}
}

// mentionRequester mentions the requester in Slack when a run ends, as the config's notices say. A requester who got the answer at once,
// or who cancelled the run, isn't mentioned. A sequence is a run on a group of clusters, and its members are the runs on each of them.
func mentionRequester(tx store.Tx, cfg *config.Config, r *runs.Run) error {
	isCancelledByRequester := r.Cancel != nil && r.Cancel.By.ID == r.By.ID
	if r.By.Source != runs.FromSlack || r.Request.Dry || isCancelledByRequester {
		return nil
	}
	if r.Sequence != nil && r.Origin.Channel != "" { // The sequence has a message there, and mentions the requester at its own end.
		return nil
	}
	// The member at which a sequence stopped may call people about its failure itself.
	if memberEscalates, err := escalation.IsLeftToMember(tx, *r); memberEscalates || err != nil {
		return err
	}

	notice := cfg.NoticeIn(r.Origin.Channel)
	mentions := func(state runs.State) bool { return slices.Contains(notice.Mention, string(state)) }
	tookLong := notice.After > 0 && r.Ended.Sub(r.Asked) > notice.After

	endedWhileWaiting := slices.Contains([]runs.State{runs.Rejected, runs.Expired, runs.Void}, r.State)
	wasAccepted := !r.Started.IsZero() || endedWhileWaiting || r.IsSequence()
	isNotableChange := r.Effect != model.Read && wasAccepted && mentions(r.State)

	// A sequence that stopped is also judged by the state of the member at which it stopped.
	isStoppedSequence := r.IsSequence() && r.Turn() < len(r.Members)
	hasNotableMember := isStoppedSequence && mentions(r.Members[r.Turn()].State)

	if tookLong || isNotableChange || hasNotableMember {
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostNotice, Run: r.ID})
	}
	return nil
}

// alarmAbout returns the alarm about a run that was planned for later, and that didn't start or installed nothing. People rely on such a
// run and aren't watching it. For any other run, alarmAbout returns "".
func alarmAbout(r runs.Run) string {
	if r.MayHaveRun { // After a restore of the store, the run may have started after all.
		return ""
	}

	// Offers contains the commands that the run already suggests, which then replace the advice to retry.
	hasOwnAdvice := r.MissedItsTime() && r.State != runs.Failed && len(r.Next.Offers) > 0
	if r.Cause.Code == cause.LeftDown || hasOwnAdvice {
		return fmt.Sprintf("⛔ `%s` didn't start: %s. %s", r.Brief(), r.Trouble, r.Next.Text)
	}
	if r.MissedItsTime() {
		return fmt.Sprintf("⛔ `%s` didn't start: %s. To request it again, type `retry %s`.", r.Brief(), r.Trouble, r.ID)
	}

	wasQueuedForLater := !gate.TimeOf(r).IsZero() && !r.Queued.IsZero()
	// A schedule may request a run ahead of its time, for approval. If the request stayed open for at least half of that period, it was
	// waiting for its updates to pass their test on the staging cluster.
	waitedForStaging := gate.IsAskedAhead(r) && r.Ended.Sub(r.Asked) >= r.At.Sub(r.Asked)/2
	wasReliedOn := wasQueuedForLater || waitedForStaging
	if wasReliedOn && hasInstalledNothing(r) {
		return fmt.Sprintf("⚠️ `%s`: %s %s", r.BriefWithoutTime(), r.Verdict.Summary, r.Verdict.Next.Text)
	}

	return ""
}

// hasInstalledNothing reports whether a patch counts as successful only because it skipped all of its updates, or all of its hosts.
// That happens, for example, if every update is held back.
func hasInstalledNothing(r runs.Run) bool {
	hasResult := r.State == runs.Succeeded && r.Plan != nil && r.Verdict != nil
	if !hasResult || !ops.InstallsSoftware(r.Request) {
		return false
	}

	leftOutAllUpdates := r.Started.IsZero() && skipped.Waits(*r.Plan)
	ranInTurn := func(s runs.StepRecord) bool { return s.Step.Turn.Node != "" && s.Sent && !s.LeftOut }
	leftOutAllHosts := len(r.LeftOut()) > 0 && !slices.ContainsFunc(r.Steps, ranInTurn)
	return leftOutAllUpdates || leftOutAllHosts
}

// reportDropped returns the hook for a run's end that raises an alarm if a waiting change was dropped because alsbot's store was restored.
// People have to know, because the change may be the one that brings service back. There is no alarm if a new request takes its place.
func reportDropped(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		isDroppedChange := r.MayHaveRun && r.Effect != model.Read && r.Cancel == nil
		// It is neither an automatic run after another run, nor a run on a group of clusters.
		isStandalone := r.After == "" && !r.IsSequence()
		isReplaced := len(r.Next.Offers) > 0
		if !isDroppedChange || !isStandalone || isReplaced {
			return nil
		}

		text := fmt.Sprintf("⛔ `%s` won't start, because alsbot's store was restored. It may have run before. "+
			"If it is still needed, type `retry %s`.", r.Brief(), r.ID)
		return runs.Alarm(tx, r, text, cfg.Notified(string(runs.Failed), r.Request.Cluster))
	}
}

// reportStoppedSequence returns a hook for the end of a sequence, which runs a command on a group of clusters in order. The hook raises
// an alarm when a sequence with --at stops at a later cluster whose run never started. Nobody is watching the sequence, and no failed run
// reports it. The alarm goes to the people of that cluster, so it names no other cluster.
func reportStoppedSequence(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		isFailedTimedSequence := r.IsSequence() && !r.At.IsZero() && r.State == runs.Failed
		// With MayHaveRun, the store was restored, so nobody knows which runs started.
		if !isFailedTimedSequence || r.MayHaveRun {
			return nil
		}

		// This is the cluster at which the sequence stopped.
		member := r.Members[r.Turn()]
		if member.Began || member.State == runs.Rejected {
			return nil
		}

		if member.Run != "" {
			memberRun, _, err := runs.Get(tx, member.Run)
			if err != nil {
				return err
			}
			if !memberRun.At.IsZero() { // Only the first run has the time, and that run raises its own alarm.
				return nil
			}
		}

		about := *r
		about.Request.Cluster = member.Cluster
		text := fmt.Sprintf("⛔ `%s` %s. To go on there, type `retry %s`.", r.BriefWithoutTime(), r.Trouble, r.ID)
		return runs.Alarm(tx, &about, text, cfg.Notified(string(runs.Failed), member.Cluster))
	}
}

// countFailures is the EndHook that counts the consecutive failures of a schedule, announces its recovery, and records its last
// success.
func countFailures(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		// A cancellation isn't a failure. If the schedule asked for approval and got none, that counts as a missed time, not as a failure.
		wasNeverQueued := gate.IsAskedAhead(*r) && r.Queued.IsZero()
		endedUnapproved := r.State == runs.Expired || r.State == runs.Rejected
		isMissedTime := wasNeverQueued && endedUnapproved
		if r.By.Source != runs.FromSchedule || r.State == runs.Cancelled || isMissedTime {
			return nil
		}

		state, ok, err := runs.Schedules.Get(tx, cfg.ScheduleKey(r.By.ID, r.Request.Cluster))
		if err != nil || !ok {
			return err
		}

		// A run doesn't count if the schedule's command changed while it was open.
		commandChanged := r.Asked.Before(state.From) && r.Ended.After(state.From)
		if commandChanged {
			return nil
		}

		if r.State == runs.Succeeded {
			err = countSuccess(tx, *r, &state)
		} else {
			err = countFailure(tx, cfg, *r, &state)
		}
		if err != nil {
			return err
		}

		return runs.Schedules.Put(tx, state.Name, state)
	}
}

// countSuccess notes a successful run in the state of its schedule. If the run ends a series of failures, it announces the recovery.
func countSuccess(tx store.Tx, r runs.Run, state *runs.Schedule) error {
	if state.Failing != "" {
		if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostNotice, Run: r.ID}); err != nil {
			return err
		}
	}

	state.Failing = ""
	state.Failures = 0
	state.Good = r.Ended.UTC().Round(0)
	return nil
}

// countFailure counts a failed run in the state of its schedule, unless it only repeats a failed run for the same scheduled time.
// state.Failing is the run whose Slack thread collects the schedule's failures, normally the first. If that run was suppressed because
// people knew its cause, it has no thread of its own, and this run takes its place.
func countFailure(tx store.Tx, cfg *config.Config, r runs.Run, state *runs.Schedule) error {
	isCatchUp, err := alert.IsCatchUp(tx, cfg, r)
	if err != nil {
		return err
	}
	if !isCatchUp {
		state.Failures++
	}

	_, isSuppressed, err := problemstore.Suppressions.Get(tx, r.ID)
	if err != nil {
		return err
	}
	if state.Failing == "" {
		state.Failing = r.ID
		return nil
	}

	firstSuppression, firstWasSuppressed, err := problemstore.Suppressions.Get(tx, state.Failing)
	if err != nil || !firstWasSuppressed {
		return err
	}

	// If this run is suppressed too, it only replaces a first failure that got no message at all.
	if !isSuppressed || firstSuppression.Thread == "" {
		state.Failing = r.ID
	}
	return nil
}

// reminded holds when the approvers of a request were reminded.
var reminded = store.Bucket[time.Time]{Name: "reminded"} // The key is the run's ID.

const (
	remindEvery = time.Minute
	// remindLeast is how long a request must be open for a reminder to make sense.
	remindLeast = 10 * time.Minute
)

// remindApprovers mentions the approvers once more when half of a request's time is over. It reports whether any request is open.
func (hk *Housekeeper) remindApprovers(ctx context.Context) (pending bool, err error) {
	now := time.Now()
	err = hk.st.Update(ctx, func(tx store.Tx) error {
		awaiting, err := awaitingApproval(tx)
		if err != nil {
			return err
		}
		pending = pending || len(awaiting) > 0

		const noLimit = 0
		isClosed := func(id string, _ time.Time) bool { return !slices.Contains(awaiting, id) }
		if err := reminded.DeleteFunc(tx, store.Range{}, noLimit, isClosed); err != nil {
			return err
		}

		for _, id := range awaiting {
			if err := remindIfDue(tx, id, now); err != nil {
				return err
			}
		}
		return nil
	})

	return pending, err
}

// awaitingApproval returns the IDs of the runs that wait for approval. A request may be open for days, so only its state is read each
// minute, and not its whole run.
func awaitingApproval(tx store.Tx) (awaiting []string, err error) {
	active, err := runs.Active(tx)
	if err != nil {
		return nil, err
	}

	for _, id := range active {
		state, _, err := runs.ActiveState(tx, id)
		if err != nil {
			return nil, err
		}
		if state == runs.Awaiting {
			awaiting = append(awaiting, id)
		}
	}
	return awaiting, nil
}

// remindIfDue reminds the approvers of a run, once, if its request is in the second half of its time and that time isn't too short.
func remindIfDue(tx store.Tx, id string, now time.Time) error {
	approval, hasApproval, err := runs.GetApproval(tx, id)
	if err != nil {
		return err
	}
	_, wasReminded, err := reminded.Get(tx, id)
	if err != nil {
		return err
	}
	if !hasApproval || wasReminded {
		return nil
	}

	lifetime := approval.Expires.Sub(approval.Posted)
	isInSecondHalf := now.After(approval.Posted.Add(lifetime/2)) && now.Before(approval.Expires)
	if lifetime < remindLeast || !isInSecondHalf {
		return nil
	}

	if err := reminded.Put(tx, id, now); err != nil {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostReminder, Run: id})
}

// reportReading returns the hook for a run's end that posts in the cluster's channel if the run found a backup in a new state, such as
// damaged. It stays silent if the run's own message is already public in that channel, as a scheduled run's is.
func reportReading(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		c, _ := cfg.Cluster(r.Request.Cluster)
		shouldNotify := r.Verdict != nil && r.Verdict.ShouldNotify
		isInClusterChannel := r.Origin.Channel == "" || r.Origin.Channel == c.Channel
		isAlreadyPublic := isInClusterChannel && !r.Private
		if !shouldNotify || isAlreadyPublic {
			return nil
		}

		return runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: c.Name,
			Text: fmt.Sprintf("Backup of @%s: %s To see more, type `run %s`.", c.Name, r.Verdict.Summary, r.ID)})
	}
}

// postAll adds rows to the outbox, in order.
func postAll(tx store.Tx, rows ...runs.Outgoing) error {
	for _, row := range rows {
		if err := runs.Post(tx, row); err != nil {
			return err
		}
	}
	return nil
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
