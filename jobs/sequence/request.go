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
	// lookUpAgain is the pause after a failed lookup.
	lookUpAgain = 15 * time.Second
)

// request creates the run of member i, or stops the sequence if that run would be refused.
func (c *Conductor) request(ctx context.Context, seq runs.Run, i int) (pause time.Duration, err error) {
	r, err := c.admitted(ctx, seq, i)
	if errors.Is(err, errNoLookup) {
		waiting := seq.Members[i]
		waiting.Note = "waiting: " + err.Error()
		return lookUpAgain, c.show(ctx, seq, i, waiting)
	} else if no, refused := errors.AsType[*model.Refusal](err); refused {
		return 0, c.refuse(ctx, seq, i, clause(cmp.Or(no.Cause.Clause, no.Text)))
	} else if err != nil {
		return 0, err
	}

	return 0, c.create(ctx, seq, i, r)
}

// create stores the run of member i together with its entry in the sequence.
func (c *Conductor) create(ctx context.Context, seq runs.Run, i int, r runs.Run) error {
	err := c.change(ctx, seq, func(tx store.Tx, seq *runs.Run) error {
		fresh := r // The store may call this function again.
		seq.Members[i] = standing(seq.Members[i], r, nil, "")
		return errors.Join(runs.Record(tx, runs.System, "continued", seq.ID, fmt.Sprintf("run %s on @%s", r.ID, r.Request.Cluster)),
			c.Queues.Create(tx, &fresh))
	})
	if err == nil {
		c.Kick(r.ID)
	}
	return err
}

var errNoLookup = errors.New("alsbot can't look up the requester's access in Slack")

// admitted returns the run of member i after the checks that a typed command passes. The error is a refusal if it fails one.
func (c *Conductor) admitted(ctx context.Context, seq runs.Run, i int) (runs.Run, error) {
	if err := c.Store.View(ctx, func(tx store.Tx) error { return checkUnbroken(tx, seq, i) }); err != nil {
		return runs.Run{}, err
	}

	r, op, err := c.runOf(seq, i)
	if err != nil {
		return r, err
	}

	lookup, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	operator, err := c.Rights.May(lookup, seq.By, reply.Operator, r.Request.Cluster, access.Fresh)
	_, unknown := c.Rights.MayRequest(ctx, seq.By, op, access.Fresh) // Authorize then finds a fresh answer in the cache.
	switch {
	case err != nil || unknown != nil:
		return r, errNoLookup
	case !operator:
		return r, &model.Refusal{Text: fmt.Sprintf("%s no longer has operator access on @%s", seq.By.Name(), r.Request.Cluster)}
	}

	if err := c.Rights.AuthorizeMember(ctx, seq.By, op, r.Request); err != nil {
		return r, err
	}

	r.Sequence.After = c.nameable(ctx, seq, i)
	err = c.Queues.Admit(ctx, &r)
	return r, err
}

// checkUnbroken refuses to request member i if the store was restored since the sequence began, or if the member's turn came long ago.
func checkUnbroken(tx store.Tx, seq runs.Run, i int) error {
	if restored, err := auditlog.RestoredSince(tx, seq.Asked); err != nil {
		return err
	} else if restored {
		return &model.Refusal{Text: "alsbot's store was restored since this was requested"}
	}

	if i > seq.Turn() {
		return nil
	}

	came := seq.Asked
	if !isFirst(seq, i) {
		before, _, err := runs.Get(tx, lastRequested(seq, i).Run)
		if err != nil {
			return err
		}
		came = before.Ended
		if n := len(before.Steps); n > 0 && before.Steps[n-1].Late { // The command ended on its node while alsbot was away.
			came = before.Steps[n-1].Ended
		}
	} else if time.Now().Before(seq.At) {
		return nil
	}

	if time.Since(came) > requestBy {
		return &model.Refusal{Text: "its turn came more than an hour ago, while alsbot was stopped or couldn't reach Slack"}
	}
	return nil
}

// memberID returns the ID of the run that a sequence requests for member i.
func memberID(seq runs.Run, i int) string { return runs.NewID(fmt.Sprintf("%s/member/%d", seq.ID, i)) }

// lastRequested returns the last member before i whose run the sequence has requested itself, or the zero Member. The other
// members before i were done when `retry` made the sequence.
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

// runOf returns the new run of member i, with its operation. The error is a refusal if the config no longer allows that run.
func (c *Conductor) runOf(seq runs.Run, i int) (runs.Run, model.Operation, error) {
	m := seq.Members[i]
	in, known := clusteridentity.Listed(c.Config, m.Cluster)
	if !known {
		return runs.Run{}, model.Operation{}, &model.Refusal{Text: "@" + m.Cluster + " is no longer in the config"}
	}

	req, op, err := planner.Parse(policy.CommandsOn(c.Config, c.Commands, in.Name), m.Command)
	switch {
	case err != nil:
		return runs.Run{}, op, &model.Refusal{Text: fmt.Sprintf("@%s no longer accepts `%s`", in.Name, seq.Request.Operation)}
	// A procedure's definition has changed, or the command now destroys data, which no command on a group may do.
	case req.Operation == seq.Request.Operation && req.Definition != seq.Request.Definition, op.Effect(req) == model.Destroy:
		return runs.Run{}, op, &model.Refusal{Text: fmt.Sprintf("the config has changed `%s` since this was requested", op.Name)}
	}

	req = req.Plain()
	req.Cluster = in.Name
	req.Reason = seq.Request.Reason
	if seq.Request.Has(model.FlagAt) && isFirst(seq, i) {
		req = withStart(req, seq.Request.Flag(model.FlagAt))
	}

	place := &runs.Position{Run: seq.ID, Group: seq.Request.Group, Nth: i + 1, Of: len(seq.Members), At: seq.At, Asked: seq.Asked,
		Early: i > seq.Turn(), Unattended: i == seq.Turn() && !isFirst(seq, i), FollowsGap: i > 0 && seq.Members[i-1].IsIncomplete}
	origin := seq.Origin
	if m.Hidden { // The run's messages go to the cluster's own channel.
		origin = runs.Origin{}
	}

	return runs.Run{
		ID: memberID(seq, i), Text: req.Command(), Request: req, Effect: op.Effect(req), By: seq.By, Origin: origin,
		State: runs.Planned, Asked: time.Now().UTC().Round(0), Retry: m.Retry, RetryOf: m.RetryOf, Sequence: place,
	}, op, nil
}

// withStart returns a request with the flag --at.
func withStart(req model.Request, at string) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, req.Flags)
	flags[model.FlagAt] = []string{at}
	req.Flags = flags
	return req
}

// nameable returns the member before i if the messages of member i may name it, and "" otherwise.
func (c *Conductor) nameable(ctx context.Context, seq runs.Run, i int) string {
	if i == 0 {
		return ""
	}

	before, known := c.Config.Cluster(seq.Members[i-1].Cluster)
	if !known {
		return ""
	}

	// If Slack doesn't say who may see the cluster, the request does without its name.
	if seen, err := c.Rights.SeenByViewersOf(ctx, seq.Members[i].Cluster, access.Clusters{before}); err != nil || len(seen) == 0 {
		return ""
	}
	return before.Name
}
