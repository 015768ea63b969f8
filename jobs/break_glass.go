package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// breaksGlass reports whether a run starts without the approval that it would need, and outside the cluster's windows.
func (p policy) breaksGlass(r runs.Run) bool {
	return r.Request.Has(als.FlagBreakGlass) && slices.Contains(p.cfg.Approval.BreakGlass, string(r.Effect))
}

// needsGlass refuses a --break-glass for a run that waits for no approval and no window anyway.
func (p policy) needsGlass(r runs.Run) error {
	usual := r
	usual.Request = r.Request.Plain()
	if !r.Request.Has(als.FlagBreakGlass) || p.guarded(r.Request, r.Effect) || p.of(usual).Windowed(usual) {
		return nil
	}
	return &als.Refusal{Text: "This needs no approval, so there is no glass to break", Next: requestAsUsual(r)}
}

func requestAsUsual(r runs.Run) als.Advice {
	return als.Offer("To request it as usual, type %s.", als.Typed(als.Command(r.Request.Plain())))
}

// checkGlassRequest refuses a --break-glass that is no emergency, or has no reason.
func checkGlassRequest(r runs.Run) error {
	switch {
	case !r.Request.Has(als.FlagBreakGlass):
	case r.Request.Has(als.FlagAt):
		return &als.Refusal{Text: "What starts later can wait for an approver", Next: als.Advise("Leave out --break-glass or --at.")}
	case r.Request.Reason == "":
		return &als.Refusal{Text: "Starting alone needs a reason, which everybody will read", Next: als.Advise(`Add --reason "…".`)}
	}
	return nil
}

// tellOfBrokenGlass tells everybody of a run that starts so, and leaves it for an approver to review.
func (p policy) tellOfBrokenGlass(tx store.Tx, r *runs.Run) error {
	if !p.breaksGlass(*r) {
		return nil
	}
	text := fmt.Sprintf("⚠️ %s started `%s` without approval: %s. Approvers: read `run %s`, then type `acknowledge %[4]s`.",
		r.By.Name(), r.Brief(), als.Code(r.Request.Reason), r.ID)
	return errors.Join(runs.Record(tx, r.By, "broke_glass", r.ID, r.Request.Reason),
		report.Unreviewed.Put(tx, r.Request.Cluster+"/"+r.ID, report.RunOf(*r)), runs.Alarm(tx, r, text, p.cfg.Notified("", r.Request.Cluster)))
}

// review records that an approver has looked at a run that somebody else started alone. ok is false if the call means
// something else: the run waits for no review, or it has an outcome that can be acknowledged.
func (c call) review(ctx context.Context) (ans reply.Answer, ok bool, err error) {
	r, _, err := c.namedRun(ctx)
	if err != nil || !r.Request.Has(als.FlagBreakGlass) || !r.State.Final() || r.State == runs.Lost && r.Settled == nil {
		return ans, false, err
	}
	no := c.rights.requireRole(ctx, c.By, reply.Approver, r.Request.Cluster)
	if c.rights.samePerson(c.By, r.By) {
		no = &als.Refusal{Text: "You started this alone, so another approver has to review it"}
	}
	if no != nil && r.Unfinished() {
		return ans, false, nil
	}
	key := r.Request.Cluster + "/" + r.ID
	_, err = c.ledger.Transition(ctx, r.ID, c.By, func(tx store.Tx, _ *runs.Run) (err error) {
		if _, ok, err = report.Unreviewed.Get(tx, key); !ok || err != nil {
			return cmp.Or(err, runs.ErrUnchanged)
		}
		if no != nil {
			return no
		}
		return errors.Join(report.Unreviewed.Delete(tx, key), runs.Record(tx, c.By, "reviewed", r.ID, c.req.Reason))
	})
	return reply.Answer{Text: fmt.Sprintf("%s has reviewed run %s, which %s started alone.", c.By.Name(), r.ID, r.By.Name()), Public: true}, ok, err
}
