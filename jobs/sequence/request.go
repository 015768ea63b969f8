package sequence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/access"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

const (
	// requestBy is how long after its turn has come a member may be requested. After a longer outage, nobody expects a change.
	requestBy = time.Hour
	// lookupLimit is how long Slack may take to say who has access.
	lookupLimit = 10 * time.Second
	// lookupPause is the pause after a failed lookup.
	lookupPause = 15 * time.Second
)

// request creates the run for cluster i of seq, a run on a group, or stops seq if that run would be refused. If Slack doesn't say who has
// access, it returns the pause before the next try.
func (c *Conductor) request(ctx context.Context, seq runs.Run, i int) (pause time.Duration, err error) {
	r, err := c.admittedRun(ctx, seq, i)
	if errors.Is(err, errNoLookup) {
		waiting := seq.Members[i]
		waiting.Note = "waiting: " + err.Error()
		return lookupPause, c.updateMember(ctx, seq, i, waiting)
	}
	if refusal, isRefused := errors.AsType[*model.Refusal](err); isRefused {
		return 0, c.refuse(ctx, seq, i, clause(cmp.Or(refusal.Cause.Clause, refusal.Text)))
	}
	if err != nil {
		return 0, err
	}

	return 0, c.create(ctx, seq, i, r)
}

// create stores r, the run for cluster i of a group, together with its entry in seq, the run on the group. It then lets r begin.
func (c *Conductor) create(ctx context.Context, seq runs.Run, i int, r runs.Run) error {
	err := c.change(ctx, seq, func(tx store.Tx, seq *runs.Run) error {
		seq.Members[i] = withRunState(seq.Members[i], r, nil, "")
		if err := runs.Record(tx, runs.System, "continued", seq.ID, fmt.Sprintf("run %s on @%s", r.ID, r.Request.Cluster)); err != nil {
			return err
		}

		fresh := r // Create changes the run, and the store may call this function again.
		return c.Queues.Create(tx, &fresh)
	})
	if err != nil {
		return err
	}

	c.Kick(r.ID)
	return nil
}

var errNoLookup = errors.New("alsbot can't look up the requester's access in Slack")

// admittedRun returns the run for cluster i of seq, a run on a group, after the same checks that a typed command passes, such as access.
// The error is a refusal if the run fails a check, or errNoLookup if Slack doesn't say who has access.
func (c *Conductor) admittedRun(ctx context.Context, seq runs.Run, i int) (runs.Run, error) {
	if err := c.Store.View(ctx, func(tx store.Tx) error { return checkUnbroken(tx, seq, i) }); err != nil {
		return runs.Run{}, err
	}

	r, op, err := c.runOf(seq, i)
	if err != nil {
		return r, err
	}

	lookupCtx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	isOperator, roleErr := c.Rights.May(lookupCtx, seq.By, reply.Operator, r.Request.Cluster, access.Fresh)
	_, requestErr := c.Rights.MayRequest(ctx, seq.By, op, access.Fresh) // AuthorizeMember then finds a fresh answer in the cache.
	if roleErr != nil || requestErr != nil {
		return r, errNoLookup
	}
	if !isOperator {
		return r, &model.Refusal{Text: fmt.Sprintf("%s no longer has operator access on @%s", seq.By.Name(), r.Request.Cluster)}
	}

	if err := c.Rights.AuthorizeMember(ctx, seq.By, op, r.Request); err != nil {
		return r, err
	}

	r.Sequence.After = c.visiblePredecessor(ctx, seq, i)
	err = c.Queues.Admit(ctx, &r)
	return r, err
}

// checkUnbroken refuses to go on to cluster i of seq, a run on a group, after an interruption. That is so if alsbot's store was restored
// since seq began, or if the cluster's turn came long ago. Nobody expects the change any more then.
func checkUnbroken(tx store.Tx, seq runs.Run, i int) error {
	isRestored, err := auditlog.RestoredSince(tx, seq.Asked)
	if err != nil {
		return err
	}
	if isRestored {
		return &model.Refusal{Text: "alsbot's store was restored since this was requested"}
	}

	isBeforeItsTurn := i > seq.Turn()
	isBeforeItsTime := isFirst(seq, i) && time.Now().Before(seq.At)
	if isBeforeItsTurn || isBeforeItsTime {
		return nil
	}

	turnCame, err := whenTurnCame(tx, seq, i)
	if err != nil {
		return err
	}
	if time.Since(turnCame) > requestBy {
		return &model.Refusal{Text: "its turn came more than an hour ago, while alsbot was stopped or couldn't reach Slack"}
	}
	return nil
}

// whenTurnCame returns when seq, a run on a group, reached its cluster i. For the first cluster that is the time of the request, and for
// the others the end of the run on the cluster before.
func whenTurnCame(tx store.Tx, seq runs.Run, i int) (time.Time, error) {
	if isFirst(seq, i) {
		return seq.Asked, nil
	}

	previous, _, err := runs.Get(tx, lastRequested(seq, i).Run)
	if err != nil {
		return time.Time{}, err
	}
	if n := len(previous.Steps); n > 0 && previous.Steps[n-1].Late { // The command ended on its node while alsbot was away.
		return previous.Steps[n-1].Ended, nil
	}
	return previous.Ended, nil
}

// memberID returns the ID of the run that a sequence requests for member i.
func memberID(seq runs.Run, i int) string { return runs.NewID(fmt.Sprintf("%s/member/%d", seq.ID, i)) }

// lastRequested returns the last cluster before i for which seq, a run on a group, itself created a run, or the zero Member.
// If `retry` made seq, some clusters were already done by earlier runs, and don't count.
func lastRequested(seq runs.Run, i int) runs.Member {
	for k, m := range slices.Backward(seq.Members[:i]) {
		if m.Run == memberID(seq, k) {
			return m
		}
	}
	return runs.Member{}
}

// isFirst reports whether member i is the first that a sequence requests. Only that member waits for the time of --at.
func isFirst(seq runs.Run, i int) bool { return i == seq.Turn() && lastRequested(seq, i).Run == "" }

// runOf returns the new run for cluster i of seq, a run on a group, with its operation. It stores nothing.
// The error is a refusal if the config no longer allows that run.
func (c *Conductor) runOf(seq runs.Run, i int) (runs.Run, model.Operation, error) {
	member := seq.Members[i]
	cluster, known := clusteridentity.Listed(c.Config, member.Cluster)
	if !known {
		return runs.Run{}, model.Operation{}, &model.Refusal{Text: "@" + member.Cluster + " is no longer in the config"}
	}

	req, op, err := planner.Parse(policy.CommandsOn(c.Config, c.Commands, cluster.Name), member.Command)
	if err != nil {
		return runs.Run{}, op, &model.Refusal{Text: fmt.Sprintf("@%s no longer accepts `%s`", cluster.Name, seq.Request.Operation)}
	}

	// No command on a group may destroy data, so a command that does must have been redefined too.
	isRedefined := req.Operation == seq.Request.Operation && req.Definition != seq.Request.Definition
	if isRedefined || op.Effect(req) == model.Destroy {
		return runs.Run{}, op, &model.Refusal{Text: fmt.Sprintf("the config has changed `%s` since this was requested", op.Name)}
	}

	req = req.Plain()
	req.Cluster = cluster.Name
	req.Reason = seq.Request.Reason
	if seq.Request.Has(model.FlagAt) && isFirst(seq, i) {
		req = withStart(req, seq.Request.Flag(model.FlagAt))
	}

	origin := seq.Origin
	if member.Hidden { // Not all readers of the request's channel may see this cluster, so the run's messages go to its own channel.
		origin = runs.Origin{}
	}

	r := runs.Run{
		ID: memberID(seq, i), Text: req.Command(), Request: req, Effect: op.Effect(req), By: seq.By, Origin: origin,
		State: runs.Planned, Asked: time.Now().UTC().Round(0), Retry: member.Retry, RetryOf: member.RetryOf, Sequence: positionOf(seq, i),
	}
	return r, op, nil
}

// positionOf returns what the run for cluster i knows of seq, the run on the whole group, if it is created now. Early means that earlier
// clusters aren't done yet. Unattended means that it follows an earlier cluster's success. FollowsGap means that the cluster before it
// made an incomplete backup.
func positionOf(seq runs.Run, i int) *runs.Position {
	return &runs.Position{
		Run:        seq.ID,
		Group:      seq.Request.Group,
		Nth:        i + 1,
		Of:         len(seq.Members),
		At:         seq.At,
		Asked:      seq.Asked,
		Early:      i > seq.Turn(),
		Unattended: i == seq.Turn() && !isFirst(seq, i),
		FollowsGap: i > 0 && seq.Members[i-1].IsIncomplete,
	}
}

// withStart returns a request with the flag --at. It doesn't change the flags of the original request.
func withStart(req model.Request, at string) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, req.Flags)
	flags[model.FlagAt] = []string{at}
	req.Flags = flags
	return req
}

// visiblePredecessor returns the name of the cluster that comes before cluster i in seq, a run on a group. It returns "" if there is none,
// or if somebody who may see cluster i may not see it.
func (c *Conductor) visiblePredecessor(ctx context.Context, seq runs.Run, i int) string {
	if i == 0 {
		return ""
	}

	previous, known := c.Config.Cluster(seq.Members[i-1].Cluster)
	if !known {
		return ""
	}

	// If Slack doesn't say who may see the cluster, the request does without its name.
	visible, err := c.Rights.SeenByViewersOf(ctx, seq.Members[i].Cluster, access.Clusters{previous})
	if err != nil || len(visible) == 0 {
		return ""
	}
	return previous.Name
}
