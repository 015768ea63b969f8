package jobs

import (
	"context"
	"io"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/builtin"
	"alsbot/jobs/output"
	"alsbot/jobs/reach"
	"alsbot/jobs/reply"
)

// The methods in this file pass a call on to the part of the engine that does the work.

// Decide records an approval or a rejection of a run. why is an optional comment or reason. The answer is for the person who
// decided. The same decision again has no second effect.
func (e *Engine) Decide(ctx context.Context, id string, approve bool, why string, by runs.Principal) (reply.Answer, error) {
	return e.approver.Decide(ctx, id, approve, why, by)
}

// MayDecide returns the run that a person is about to approve or reject. The answer is a refusal if the person may not do that.
func (e *Engine) MayDecide(ctx context.Context, id string, approve bool, by runs.Principal) (runs.Run, reply.Answer, error) {
	return e.approver.MayDecide(ctx, id, approve, by)
}

// Form returns the choices of a Slack form in which a person fills in a command, from the store alone. req is what the person entered so
// far. With --like, the command repeats the updates of an earlier run on another cluster.
func (e *Engine) Form(ctx context.Context, by runs.Principal, req model.Request, channel string) (reply.Form, error) {
	if req.Has(model.FlagLike) { // The channel's cluster is usually the one that already has the patches.
		channel = ""
	}
	form, err := e.narrowedForm(ctx, by, req, channel)
	if err != nil {
		return form, err
	}

	// --like may have changed the form's cluster, on which its inputs depend.
	if req.Has(model.FlagLike) && form.Request.Cluster != req.Cluster {
		return e.narrowedForm(ctx, by, form.Request, channel)
	}
	return form, nil
}

// Preview plans a command without creating a run. A person who may not request the command gets a refusal.
func (e *Engine) Preview(ctx context.Context, by runs.Principal, text, channel string) (reply.Preview, error) {
	group, isGroup, err := e.rights.ResolveGroup(ctx, by, grammar.NamedCluster(text))
	if err != nil {
		return reply.Preview{}, err
	}
	if isGroup {
		return e.previewGroup(ctx, by, text, group)
	}
	return e.forms.Preview(ctx, by, text, channel)
}

// Home returns the overview for a person, from the store alone.
func (e *Engine) Home(ctx context.Context, by runs.Principal) (reply.Home, error) {
	return e.forms.Home(ctx, by)
}

// Coming returns the runs that wait and the next time of each schedule, on the clusters that a person may see.
func (e *Engine) Coming(ctx context.Context, by runs.Principal) ([]report.Event, error) {
	return e.forms.Coming(ctx, by)
}

// Watched returns what the store knows of a cluster. The error is a *NotClusterError if the config has no such cluster.
func (e *Engine) Watched(ctx context.Context, cluster string) (report.Cluster, error) {
	return e.forms.Watched(ctx, cluster)
}

// CheckRoles reads the roles of a cluster as `status` does, and records them for the cluster's health. It creates no run.
func (e *Engine) CheckRoles(ctx context.Context, cluster string) (model.Verdict, error) {
	return e.planner.CheckRoles(ctx, cluster)
}

// Waiting says what a queued run waits for. For a run that awaits approval, it says in which freeze the run would start. Otherwise it
// returns "".
func (e *Engine) Waiting(ctx context.Context, id string) (string, error) {
	return e.queues.Waiting(ctx, id)
}

// StartsOnTime reports whether a queued run waits only for its requested start time (--at), and nothing such as a freeze will stop it.
func (e *Engine) StartsOnTime(ctx context.Context, r runs.Run) (bool, error) {
	if !time.Now().Before(r.At) {
		return false, nil
	}
	ans, err := e.queues.ConsultGate(ctx, r, gate.Forecast, gate.Found{})
	if err != nil {
		return false, err
	}
	return !ans.Ends() && ans.For == gate.Time, nil
}

// FindRuns returns up to n runs that match a request for `runs`. It checks no access, because it serves the alsbot host.
func (e *Engine) FindRuns(ctx context.Context, by runs.Principal, req model.Request, n int) (builtin.RunList, error) {
	return e.builtins.FindRuns(ctx, by, req, n)
}

// Output returns about the last maxBytes bytes that the steps of a run printed, and the size of the whole output.
func (e *Engine) Output(ctx context.Context, id string, maxBytes int) (tail []byte, size int64, err error) {
	return e.outputs.Output(ctx, id, maxBytes)
}

// WriteOutput copies the whole output of a run to w. Unless raw is set, the output of several steps is labeled by step and node.
func (e *Engine) WriteOutput(ctx context.Context, id string, w io.Writer, raw bool) error {
	if raw {
		return e.outputs.WriteOutput(ctx, id, w, output.Unchanged)
	}
	return e.outputs.WriteOutput(ctx, id, w, output.Labelled)
}

// WritePlainOutput is WriteOutput without labels, and without the lines that scripts print for alsbot.
func (e *Engine) WritePlainOutput(ctx context.Context, id string, w io.Writer) error {
	return e.outputs.WriteOutput(ctx, id, w, output.Plain)
}

// WriteFailedOutput is WriteOutput with labels, for only the steps that failed.
func (e *Engine) WriteFailedOutput(ctx context.Context, id string, w io.Writer) error {
	return e.outputs.WriteOutput(ctx, id, w, output.Failures)
}

// WriteFile copies the file that a run made from its node to w. The error is a *NotThereError if the file is gone or changed.
func (e *Engine) WriteFile(ctx context.Context, id string, w io.Writer) error {
	return e.courier.WriteFile(ctx, id, w)
}

// Delivered removes the file that a run made from its node, after the requester received it.
func (e *Engine) Delivered(ctx context.Context, id string) {
	e.courier.Delivered(ctx, id)
}

// Written returns how many bytes of its archive a running export has written. It returns 0 for other runs.
func (e *Engine) Written(ctx context.Context, id string) (int64, error) {
	return e.worker.Written(ctx, id)
}

// Collect fetches the remaining output and the exit status of step i of a lost run. It updates r and the stored output, but not
// the ledger.
func (e *Engine) Collect(ctx context.Context, r *runs.Run, i int, t executor.Target) (executor.Exit, error) {
	return e.worker.Collect(ctx, r, i, t)
}

// Prober returns the engine's prober, which records contact with the cores.
func (e *Engine) Prober() *reach.Prober { return e.prober }
