package gate

import (
	"fmt"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// glassAllowed ends a run with --break-glass, unless the config allows that flag for the run.
func (q question) glassAllowed() *Answer {
	if !q.run.Request.Has(model.FlagBreakGlass) || q.BreaksGlass {
		return nil
	}
	return q.end(runs.Void, "`approval.break_glass` in alsbot's config doesn't have "+string(q.run.Effect)+" for @"+q.run.Request.Cluster)
}

// notFrozen ends a change during a freeze, which is a period in which changes are forbidden. A backup may run if all freezes allow backups.
// A run that alsbot starts by itself after another run belongs to that run and is exempt, unless it restarts something, as an undo does.
func (q question) notFrozen() *Answer {
	isFollowUp := q.run.By == runs.System && !disrupts(q.run)
	if q.run.Effect == model.Read || q.run.Request.Dry || isFollowUp {
		return nil
	}

	for _, freeze := range q.Freezes {
		if freeze.AllowsBackups && q.Backup {
			continue
		}

		answer := q.end(runs.Void, freeze.Says)
		answer.Frozen = freeze.Cluster
		answer.Freeze = freeze.Terms
		answer.LeavesDown = q.Night.leavesDown(q.Cluster.Name)
		return answer
	}

	return nil
}

// rightsHold ends a run whose requester or approvers lost their access. If Slack doesn't answer, the run waits, unless
// its hooks have already run.
func (q question) rightsHold() *Answer {
	switch rights := q.Rights; {
	// The access hasn't been looked up yet, so the caller has to do that and ask again.
	case rights == nil:
		return wait(Lookup, q.now, "")
	case rights.Lost != "" && q.Moment == AfterHooks:
		return q.end(runs.Failed, "someone's access changed while the hooks ran: "+rights.Lost)
	case rights.Lost != "":
		return q.end(runs.Void, rights.Lost)
	case rights.Unknown != "" && q.Moment == AfterHooks:
		return q.end(runs.Failed, "alsbot couldn't look up people's access again after the hooks: "+rights.Unknown)
	case rights.Unknown != "":
		return wait(Slack, time.Time{}, rights.Unknown)
	}

	return nil
}

// lacksVotes reports whether a run has too few approvals. The quorum is the higher of today's quorum and that at the request.
func (q question) lacksVotes() bool {
	return len(q.Approval.Votes) < max(q.Approval.Quorum, q.Quorum, 1)
}

// hasApprovals makes a run wait for the approvals that it needs, and ends a run whose approval is for another plan.
func (q question) hasApprovals() *Answer {
	// A digest identifies a plan. An approval contains the digest of the plan that the approvers saw.
	isForThisPlan := q.run.Digest != "" && q.Approval.Digest == q.run.Digest
	switch {
	// The request for approval is still open.
	case q.Moment == Asking:
		return wait(Approval, q.Approval.Expires, "")
	case q.Moment == Queued && !q.NeedsApproval:
		return nil
	case q.lacksVotes():
		return wait(Approval, time.Time{}, "")
	case q.Moment == Approved && !isForThisPlan:
		return q.end(runs.Void, "the approval is for another plan")
	}

	return nil
}

// WatchesForDuplicates reports whether a run ends if another run of the same work begins first. An approval, or a use of --break-glass,
// must not repeat a restart that happened after people gave it.
func WatchesForDuplicates(r runs.Run, p Policy) bool {
	isGuarded := p.NeedsApproval || p.BreaksGlass
	return disrupts(r) && !r.Request.Dry && isGuarded
}

// noDuplicateRan ends a run if another run that does the same began since the request, or will begin first.
func (q question) noDuplicateRan() *Answer {
	switch {
	case q.Duplicate == nil:
		return nil
	case q.Duplicate.Started.IsZero():
		return q.end(runs.Void, "run "+q.Duplicate.ID+" will do the same before it")
	}
	return q.end(runs.Void, fmt.Sprintf("run %s (`%s`) by %s began at %s, after this was requested",
		q.Duplicate.ID, q.Duplicate.Brief(), q.Duplicate.By.Name(), clock(q.Duplicate.Started)))
}
