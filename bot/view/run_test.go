package view_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/bottest"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/workspace"
)

func TestRunGolden(t *testing.T) {
	t.Parallel()
	for name, v := range map[string]view.RunStatus{
		"planned": {Run: run(runs.Planned, func(r *runs.Run) { r.Plan = nil })},
		"stopped": {Run: run(runs.Failed, func(r *runs.Run) {
			stop := model.Finding{Level: model.Stop, Text: "the disk is full", Fix: model.Advise("Make room.")}
			r.Plan.Findings, r.Trouble, r.Next = append(r.Plan.Findings, stop), stop.Text, stop.Fix
		})},
		"awaiting": {Run: run(runs.Awaiting, nil), Request: view.RequestLocation{Channel: approve},
			Approval: &runs.Approval{State: runs.ApprovalWaiting, Expires: at(61)}},
		"unsure": {Run: run(runs.Awaiting, func(r *runs.Run) { r.Unsure, r.Remark = at(2), "alsbot couldn't look up the access of @ann in Slack" }),
			Approval: &runs.Approval{State: runs.ApprovalChecking, Expires: at(61)}},
		"queued": {Run: run(runs.Queued, nil), WaitsFor: "number 1 in line on @prod, behind run abc (export cluster @prod)"},
		"later":  {Run: run(runs.Queued, forLater), OnTime: true, WaitsFor: "starts on Tue 2026-11-24 02:00 CET, if the cluster is still as planned"},
		"later-nothing": {Run: run(runs.Queued, startBehindAStop), Approval: &runs.Approval{State: runs.ApprovalGiven},
			OnTime: true, WaitsFor: "starts on Tue 2026-11-24 02:00 CET, if the cluster is still as planned"},
		"running": {Run: run(runs.Running, func(r *runs.Run) {
			r.Started, r.Remark = at(1), "10.0.0.11 cannot be reached; trying again"
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(0)}, {Step: r.Plan.Steps[1], Started: at(2)}}
		}), Tail: []byte("Restarting router\n\x1b[32mOK\x1b[0m <!channel>\n")},
		"verifying": {Run: run(runs.Running, func(r *runs.Run) {
			r.Started = at(1)
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Ended: at(2), Exit: exit(0)}, {Step: r.Plan.Steps[1], Started: at(2), Ended: at(4), Exit: exit(0)}}
		})},
		"cancelling": {Run: run(runs.Running, func(r *runs.Run) {
			r.Started, r.Cancel = at(1), &runs.Vote{By: runs.Principal{Source: runs.FromSlack, ID: ben}, At: at(2)}
		})},
		"succeeded": {Run: run(runs.Succeeded, func(r *runs.Run) {
			r.Started, r.Ended = at(1), at(4)
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(0)}, {Step: r.Plan.Steps[1], Started: at(2), Exit: exit(0)}}
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "1 patch installed, and router runs", Report: "it's-one  installed\nrouter    RUNNING"}
		})},
		"unconfirmed": {Run: run(runs.Unconfirmed, func(r *runs.Run) {
			r.Started, r.Ended, r.Trouble = at(1), at(4), "kato's history couldn't be read"
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(0)}}
		})},
		"look": {Run: run(runs.Succeeded, func(r *runs.Run) {
			r.Effect, r.Text, r.Request.Operation, r.Request.Reason, r.Started, r.Ended = model.Read, "status @prod", "status", "", at(1), at(2)
			r.Plan = &model.Plan{Operation: "status", Effect: model.Read, Steps: r.Plan.Steps[:1]}
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(0)}}
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "all 15 roles on 4 nodes run", Report: "router  RUNNING"}
		})},
		"look-amiss": {Run: run(runs.Succeeded, func(r *runs.Run) {
			r.Effect, r.Text, r.Request.Operation, r.Started, r.Ended = model.Read, "status @prod", "status", at(1), at(2)
			r.Plan = &model.Plan{Operation: "status", Effect: model.Read, Steps: r.Plan.Steps[:1]}
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(70)}}
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Concern: true, Summary: "1 of 4 nodes cannot be reached, 13 of 15 roles run", Report: "router  RUNNING"}
		})},
		"offers": {Run: run(runs.Succeeded, func(r *runs.Run) {
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "1 patch installed; no role was restarted",
				Next: model.OfferTo("load the patches", "restart router @prod")}
			r.Next = r.Verdict.Next
		})},
		"failed": {Run: run(runs.Failed, func(r *runs.Run) {
			r.Started, r.Ended = at(1), at(4)
			r.Steps = []runs.StepRecord{{Step: r.Plan.Steps[0], Started: at(1), Exit: exit(3)}}
			r.Trouble, r.Next = "kato ended with exit status 3", model.Advise("look at %s", model.Typed("output 7q4k2m9xw1"))
		})},
		"lost": {Run: run(runs.Lost, func(r *runs.Run) {
			r.Started, r.Ended, r.Trouble, r.Next = at(1), at(4), "10.0.0.10 was rebooted", model.Advise("check the cluster, then type %s", model.Typed("acknowledge 7q4k2m9xw1"))
		})},
		"void":      {Run: run(runs.Void, func(r *runs.Run) { r.Trouble = "patches: it's-one, now none" })},
		"renewed":   {Run: run(runs.Awaiting, func(r *runs.Run) { r.Replaces, r.Changed = "old1", "patches: it's-one, now it's-two" })},
		"replanned": {Run: run(runs.Queued, func(r *runs.Run) { r.Changed = "patches: it's-one, now it's-two" }), WaitsFor: "next in the queue"},
		"dry": {Run: run(runs.Succeeded, func(r *runs.Run) {
			r.Request.Dry, r.Text = true, "plan patch install @prod"
			r.Verdict = &model.Verdict{Summary: "This is what would happen. Nothing ran.", Report: r.Plan.Text()}
		})},
		"schedule": {Run: run(runs.Failed, func(r *runs.Run) {
			r.By, r.Trouble = runs.Principal{Source: runs.FromSchedule, ID: "nightly"}, "no space left on /mnt/nas"
		})},
	} {
		text, blocks, plain := parts(render.Run(v))
		golden(t, "run-"+name, text, blocks, plain)
	}
}

func TestApprovalGolden(t *testing.T) {
	t.Parallel()
	byBen := runs.Principal{Source: runs.FromSlack, ID: ben}
	for name, change := range map[string]func(*runs.Run, *runs.Approval){
		"waiting":  func(*runs.Run, *runs.Approval) {},
		"one-of-2": func(_ *runs.Run, a *runs.Approval) { a.Quorum, a.Votes = 2, []runs.Vote{{By: byBen, At: at(3)}} },
		"checking": func(_ *runs.Run, a *runs.Approval) {
			a.State, a.Votes = runs.ApprovalChecking, []runs.Vote{{By: byBen, At: at(3)}}
		},
		"approved": func(r *runs.Run, a *runs.Approval) {
			r.State, a.State, a.Votes = runs.Running, runs.ApprovalGiven, []runs.Vote{{By: byBen, At: at(3)}}
		},
		"rejected": func(r *runs.Run, a *runs.Approval) {
			r.State, a.State, a.Closed = runs.Rejected, runs.ApprovalRejected, &runs.Vote{By: byBen, At: at(3)}
		},
		"expired": func(r *runs.Run, a *runs.Approval) {
			r.State, a.State, a.Closed = runs.Expired, runs.ApprovalExpired, &runs.Vote{At: at(60)}
		},
		"void": func(r *runs.Run, a *runs.Approval) {
			r.State, a.State, a.Closed, a.Why = runs.Void, runs.ApprovalVoid, &runs.Vote{At: at(6)}, "the patch list has changed"
		},
		"unshown": func(_ *runs.Run, a *runs.Approval) { a.Unshown = "the file is not there yet" },
		"restart": func(r *runs.Run, _ *runs.Approval) {
			r.Plan.Facts[1].Key, r.Plan.Notes = "restarting-roles", []string{"It took 4 min last time.", "it's-one: mends one (critical)"}
			if err := json.Unmarshal([]byte(`"router@10.0.0.11 dea@10.0.0.12 dea@10.0.0.13"`), &r.Plan.Roles); err != nil {
				t.Error(err)
			}
		},
		"later":         func(r *runs.Run, _ *runs.Approval) { forLater(r) },
		"later-nothing": func(r *runs.Run, _ *runs.Approval) { startBehindAStop(r) },
		"cancelled":     func(r *runs.Run, _ *runs.Approval) { r.State = runs.Cancelled },
	} {
		r := run(runs.Awaiting, nil)
		a := runs.Approval{Run: r.ID, Cluster: "prod", Digest: r.Digest, State: runs.ApprovalWaiting, Quorum: 1, Posted: at(1), Expires: at(61)}
		change(&r, &a)
		text, blocks, plain := parts(render.Approval(r, a))
		golden(t, "approval-"+name, text, blocks, plain)
		raw, err := json.Marshal(blocks)
		if err != nil {
			t.Fatal(err)
		}
		open := r.State == runs.Awaiting && a.State == runs.ApprovalWaiting
		if approve := strings.Contains(string(raw), `"approve"`); approve != (open && a.Unshown == "") {
			t.Errorf("%s: Approve: %v", name, approve)
		}
		if reject := strings.Contains(string(raw), `"reject"`); reject != open {
			t.Errorf("%s: Reject: %v", name, reject)
		}
	}
}

// Long texts are cut so that the message stays within Slack's limits.
func TestHugeRunStaysWithinSlackLimits(t *testing.T) {
	t.Parallel()
	for _, huge := range []string{strings.Repeat("x", 1<<20), strings.Repeat("äöü <&>\n", 1<<16), strings.Repeat("<@", 1<<16)} {
		r := run(runs.Running, nil)
		r.Text, r.Request.Reason, r.Trouble, r.Next.Text, r.Changed, r.Remark = huge, huge, huge, huge, huge, huge
		r.Verdict = &model.Verdict{Summary: huge, Report: huge}
		for range 200 {
			r.Plan.Steps = append(r.Plan.Steps, model.Step{Name: huge[:1000], Argv: []string{huge[:1000]}})
			r.Plan.Findings = append(r.Plan.Findings, model.Finding{Level: model.Stop, Text: huge[:1000]})
		}
		r.Request.Dry = true
		for _, m := range []func() (string, any, string){
			func() (string, any, string) {
				a, b, c := parts(render.Run(view.RunStatus{Run: r, Tail: []byte(huge)}))
				return a, b, c
			},
			func() (string, any, string) {
				a, b, c := parts(render.Approval(r, runs.Approval{Run: r.ID, Cluster: "prod", Digest: r.Digest, State: runs.ApprovalWaiting}))
				return a, b, c
			},
			func() (string, any, string) {
				a, b, c := parts(answer(reply.Answer{Text: huge, Pre: huge}))
				return a, b, c
			},
		} {
			text, blocks, plain := m()
			for _, err := range workspace.Validate(blocks) {
				t.Error("Slack would refuse it:", err)
			}
			if utf8.RuneCountInString(text) > 4000 || utf8.RuneCountInString(plain) > 4000 {
				t.Errorf("fallbacks of %d and %d code points", utf8.RuneCountInString(text), utf8.RuneCountInString(plain))
			}
		}
	}
}

// What people write is quoted exactly. Their back-ticks are kept, and don't start code.
func TestReasonsAreQuotedAsTheyAre(t *testing.T) {
	t.Parallel()
	const reason = "it`s down, `approved` by *boss* ``"
	r := bottest.NewRun("r1", runs.Awaiting, prod)
	r.Request.Reason = reason
	a := runs.Approval{Run: "r1", Cluster: "prod", Digest: r.Digest, State: runs.ApprovalRejected, Why: reason, Quorum: 1,
		Closed: &runs.Vote{By: r.By, At: asked}}
	for name, m := range map[string]func() (string, []slack.Block, string){
		"the request": func() (string, []slack.Block, string) { return parts(render.Approval(r, a)) },
		"the run": func() (string, []slack.Block, string) {
			return parts(render.Run(view.RunStatus{Run: r}))
		},
	} {
		_, _, plain := m()
		want := map[string]int{"the request": 2, "the run": 1}[name]
		if n := strings.Count(strings.ToLower(plain), reason); n != want {
			t.Errorf("%s quotes it %d times:\n%s", name, n, plain)
		}
	}
}

// A warning that alsbot found only after the approval is marked as such, because the approver hasn't seen it.
func TestAnApproverWasNotShownLaterWarnings(t *testing.T) {
	t.Parallel()
	r := run(runs.Running, func(r *runs.Run) {
		r.Plan.Findings = []model.Finding{{Level: model.Warn, Volatile: true, Text: "kato is already running"}}
	})
	for state, want := range map[runs.ApprovalState]bool{runs.ApprovalGiven: true, runs.ApprovalWaiting: false} {
		_, _, plain := parts(render.Approval(r, runs.Approval{Run: r.ID, State: state, Quorum: 1}))
		if strings.Contains(plain, "after the approval") != want {
			t.Errorf("%s:\n%s", state, plain)
		}
	}
}

// While alsbot checks the cluster again, nobody has to approve a run any more.
func TestAnApprovedRunWaitsForNoApproval(t *testing.T) {
	t.Parallel()
	r := run(runs.Awaiting, nil)
	_, _, plain := parts(render.Run(view.RunStatus{Run: r, Approval: &runs.Approval{Run: r.ID, State: runs.ApprovalChecking, Expires: at(61)}}))
	if strings.Contains(plain, "Waiting for approval") || !strings.Contains(plain, "Approved, checking the cluster again") {
		t.Error(plain)
	}
}

// A series of unconfirmed runs isn't called failed, because each may have worked.
func TestASeriesThatIsNotConfirmedHasNotFailed(t *testing.T) {
	t.Parallel()
	r := bottest.NewRun("r3", runs.Unconfirmed, prod)
	r.By, r.Series, r.Nth = runs.Principal{Source: runs.FromSchedule, ID: "nightly"}, "r1", 3
	_, blocks, _ := parts(render.Run(view.RunStatus{Run: r}))
	if raw, err := json.Marshal(blocks); err != nil || strings.Contains(string(raw), "has failed") || !strings.Contains(string(raw), "3 runs") || !strings.Contains(string(raw), `"r1"`) {
		t.Errorf("%v %s", err, raw)
	}
}
