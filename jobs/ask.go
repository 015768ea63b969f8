package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/jobs/internal/planner"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// shownFor is how long a form's plan may be sent. The run then has the time of the plan,
// which names files by it.
const shownFor = 10 * time.Minute

// Ask takes a command. It parses it, finds its cluster and checks its author's
// rights; then it either answers from the store or makes a run that is on disk
// when Ask returns. It never waits for a cluster. An error means that alsbot
// itself is in trouble; what is wrong with the command is in the answer.
func (e *Engine) Ask(ctx context.Context, a reply.Ask) (ans reply.Answer, err error) {
	a.By = e.rights.WithName(ctx, a.By)
	req, op, err := planner.Parse(e.all, a.Text)
	defer func() { e.builtins.RecordRefused(ctx, a, req, ans) }()
	if err != nil {
		return e.notUnderstood(ctx, a, &req, err)
	}
	if op.Builtin && !req.Dry {
		ans, instead, err := e.builtins.Answer(ctx, a, req)
		if err != nil || instead == "" {
			return ans, err
		}
		if req, op, err = planner.Parse(e.all, instead); err != nil {
			return reply.Refused(err)
		}
	}
	if ans, meant := e.stopsRun(ctx, a.By, req); meant {
		return ans, nil
	}
	id, asked := runs.NewID(a.Key), time.Now().UTC().Round(0)
	if a.Shown != (reply.Shown{}) {
		id, asked = planner.PreviewID(a.By, a.Shown.At), a.Shown.At.UTC()
	}
	if r, _, err := e.ledger.Load(ctx, id); err == nil {
		return e.accepted(ctx, r), nil // whatever keeps alsbot from taking new work now
	}
	if time.Since(asked) > shownFor {
		return reply.Answer{Bad: true, Text: "Nothing started: the form showed this plan more than " + shownFor.String() +
			" ago. Open the form again to see the current plan.", Forms: []reply.Filled{{Label: "Open the form", Command: als.Command(req)}}}, nil
	}
	if reply.ForAllClusters(req) {
		_, err = e.rights.Visible(ctx, a.By, "")
	} else if req.Cluster, err = e.rights.ResolveCluster(ctx, a.By, req.Cluster, a.Origin.Channel); err == nil {
		err = e.rights.Authorize(ctx, a.By, op, req)
	}
	if err != nil {
		return reply.Refused(err)
	}
	ans, err = e.accept(ctx, runs.Run{
		ID:      id,
		Text:    als.Command(req),
		Request: req,
		Effect:  op.Effect(req),
		By:      a.By,
		Origin:  a.Origin,
		State:   runs.Planned,
		Asked:   asked,
		Shown:   a.Shown.Digest,
		Private: e.rules.AnswersPrivately(a, req, op.Effect(req)),
	})
	if note := als.ReasonNote(a.Text, e.all); note != "" && ans.Run != "" && a.By.Source != runs.FromLocal {
		ans.Text += " " + note // the answer on the command line repeats the command as alsbot has read it
	}
	return ans, err
}

// notUnderstood answers what isn't a command: with what may be meant or, for a command that lacks
// something, with its form.
func (e *Engine) notUnderstood(ctx context.Context, a reply.Ask, req *als.Request, why error) (reply.Answer, error) {
	if ans, decides, err := e.builtins.TypedDecision(ctx, a.By, a.Text); decides {
		return ans, err
	}
	if times, line := als.Crontab(a.Text); line != "" {
		return e.crontab(ctx, a, times, line)
	}
	seen, err := e.rights.Visible(ctx, a.By, "")
	if err != nil {
		return reply.Refused(err)
	}
	if own, _, bad := planner.Parse(seen.Catalogue(e.all), a.Text); bad != nil {
		*req, why = own, bad // which name nothing that is hidden from them
	}
	ans, err := reply.Refused(why)
	if req.Operation != "" {
		ans.Form = req
	}
	return ans, err
}

// accept records a new run and has it driven. The same ID again gets the same
// answer and nothing else.
func (e *Engine) accept(ctx context.Context, r runs.Run) (reply.Answer, error) {
	if e.drivers.Closed() {
		return reply.Answer{Bad: true, Text: "Nothing started: alsbot is shutting down. Try again in a minute."}, nil
	}
	if err := e.st.Ready(); err != nil {
		return reply.Answer{Bad: true, Text: "Nothing started: alsbot's store accepts no new runs: " + err.Error() +
			". Runs in progress continue. Fix the store, then try again."}, nil
	}
	if err := e.queues.Admit(ctx, &r); err != nil {
		return reply.Refused(err)
	}
	if err := e.ledger.BeginWith(ctx, r, e.queues.Create); err != nil {
		return reply.Answer{}, fmt.Errorf("storing the command: %w", err)
	}
	if ok, late := e.reads.acquire(r); ok || late != nil { // else its turn kicks it
		e.Kick(r.ID)
	}
	return e.accepted(ctx, r), nil
}

// accepted returns the answer to a command that has become a run.
func (e *Engine) accepted(ctx context.Context, r runs.Run) reply.Answer {
	var forms []reply.Filled
	run, where := fmt.Sprintf("Run `%s`: ", r.ID), cmp.Or(r.Request.Cluster, "all clusters")
	if r.Request.Cluster != "" {
		where = "@" + where
	}
	text := run + "checking " + where + "."
	if r.By.Source == runs.FromLocal { // a shell may have changed what was typed
		text = run + r.Text
	}
	approved := e.rules.NeedsApproval(r) && !r.Request.Dry
	switch {
	case r.Private && r.By.Source == runs.FromSlack: // the answer comes in a moment, with the run's ID
		text = "Checking " + where + "…"
	case als.OperationOf(r.Request).RoleAction == als.StopsRoles && len(r.Request.Args) == 0 && !r.Request.Has("node") && !r.Request.Dry:
		text = run + r.Text + ". This will stop all roles on " + where
		forms = e.cancelForms(ctx, r.Request.Cluster)
		if approved {
			text += " once someone approves it"
		}
		text += e.rules.StartClause(r)
		text += ". To stop a run instead, type `cancel ID`; to withdraw this, `cancel " + r.ID + "`."
	case approved:
		text = strings.TrimSuffix(text, ".") + ". It then needs approval."
	}
	if !r.At.IsZero() && !r.Request.Dry {
		text += " Start: " + r.Request.Flag(als.FlagAt) + "."
	}
	return reply.Answer{Text: text, Run: r.ID, Forms: forms}
}
