package policy

import (
	"fmt"
	"slices"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// breaksGlass reports whether a run uses --break-glass to start without the approval that it would need, and outside the cluster's
// maintenance windows. The flag no longer counts for a run that once had to ask for approval.
func (p Rules) breaksGlass(r runs.Run) bool {
	neverNeededApproval := r.Quorum == 0
	return r.Request.Has(model.FlagBreakGlass) && neverNeededApproval && p.allowsBreakGlass(r)
}

// allowsBreakGlass reports whether the config allows --break-glass for the effect of a run on its cluster.
func (p Rules) allowsBreakGlass(r runs.Run) bool {
	return slices.Contains(p.ApprovalFor(r).BreakGlass, string(r.Effect))
}

// CheckGlassNeeded refuses --break-glass, the flag for emergencies, if the run needs neither approval nor a maintenance window anyway.
func (p Rules) CheckGlassNeeded(r runs.Run) error {
	if !r.Request.Has(model.FlagBreakGlass) {
		return nil
	}

	withoutFlag := r
	withoutFlag.Request = r.Request.Plain()
	if p.Guards(r.Request, r.Effect) || p.GatePolicy(withoutFlag).Windowed(withoutFlag) {
		return nil
	}
	return &model.Refusal{Text: "This needs no approval, so there is no glass to break", Next: requestAsUsual(r)}
}

// requestAsUsual offers a run's command without --break-glass and the other flags that say how it starts.
func requestAsUsual(r runs.Run) model.Advice {
	return model.OfferTo("request it as usual", model.Typed(r.Request.Plain().Command()))
}

// CheckGlassRequest refuses --break-glass together with --at, or without a reason.
func CheckGlassRequest(r runs.Run) error {
	if !r.Request.Has(model.FlagBreakGlass) {
		return nil
	}

	switch {
	case r.Request.Has(model.FlagAt):
		return &model.Refusal{Text: "What starts later can wait for an approver", Next: model.Advise("Leave out --break-glass or --at.")}
	case r.Request.Reason == "":
		return &model.Refusal{Text: "Starting alone needs a reason, which everybody will read", Next: model.Advise(`Add --reason "…".`)}
	}
	return nil
}

// AnnounceBreakGlass announces that a run starts without approval because of --break-glass, and marks the run for a later review by an
// approver. It does nothing for other runs.
func (p Rules) AnnounceBreakGlass(tx store.Tx, r *runs.Run) error {
	if !p.breaksGlass(*r) {
		return nil
	}

	review := "Approvers: read `run %s`, then type `acknowledge %[1]s`."
	if !p.Config.HasSlack() {
		review = "When it has ended, read `alsbot do run %s`, then run `alsbot do acknowledge %[1]s`."
	}

	text := fmt.Sprintf("⚠️ %s started `%s` without approval: %s. ", r.By.Name(), r.Brief(), model.Code(r.Request.Reason)) +
		fmt.Sprintf(review, r.ID)

	if err := runs.Record(tx, r.By, "broke_glass", r.ID, r.Request.Reason); err != nil {
		return err
	}
	if err := report.Unreviewed.Put(tx, r.Request.Cluster+"/"+r.ID, report.RunOf(*r)); err != nil {
		return err
	}
	const anyEvent = ""
	return runs.Alarm(tx, r, text, p.Config.Notified(anyEvent, r.Request.Cluster))
}
