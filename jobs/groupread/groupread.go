// Package groupread carries a read or a dry run on a group to its end. It asks all clusters at once, and stores each answer in the
// group's run as soon as it arrives. After a restart it asks only the clusters that haven't just answered.
package groupread

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reader"
	"alsbot/store"
)

// staleAfter is the age from which a cluster is asked again after a restart, so that all rows of an answer describe the same moment.
const staleAfter = 5 * time.Minute

// Poller asks the clusters of a group.
type Poller struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands model.Catalogue
	Rules    policy.Rules
	Queues   *queue.Manager
	Planner  *planner.Planner
	Reader   *reader.Reader
	Signal   func(run string) // reports that a run's message is out of date
}

// Prepare refuses a read whose answer can't be a row. Otherwise it gives the new run a step for each cluster, whose output will be
// the details of that cluster's answer.
func Prepare(r *runs.Run, op model.Operation) error {
	single := r.Request
	single.Cluster, single.Group = r.Members[0].Cluster, ""
	if why := WhySingle(r.Request, op); why != "" {
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("`%s` %s, so it takes no group", op.Name, why),
			Next: model.Advise("Name one cluster, as in %s", model.Typed(single.Command()))})
	}

	for i, m := range r.Members {
		id := fmt.Sprintf("%s-%d", r.ID, i+1)
		step := model.Step{Key: "cluster", Name: op.Name, Node: "@" + m.Cluster, Repeatable: true}
		r.Steps = append(r.Steps, runs.StepRecord{Step: step, ID: id, Blob: id})
	}

	return nil
}

// WhySingle says why a read is for one cluster only, as the rest of a sentence about its command. It returns "" for most reads.
func WhySingle(req model.Request, op model.Operation) string {
	switch {
	case req.Dry:
	case op.Private:
		return "sends you a file"
	case slices.ContainsFunc(op.Params, func(p model.Param) bool { return p.Names == model.NamesBackup || p.Files != "" }):
		return "reads one backup"
	}
	return ""
}

// arrival is the answer of the member with an index, as the run stores it. err is an error of the store.
type arrival struct {
	index  int
	member runs.Member
	step   runs.StepRecord
	err    error
}

// Poll asks the clusters that haven't answered, and ends the run with the last answer. It returns early if the run is cancelled.
func (p *Poller) Poll(ctx context.Context, d *driver.Driver, r runs.Run) error {
	r, err := p.forgetStale(ctx, r)
	if err != nil {
		return err
	}

	var asking sync.WaitGroup
	defer asking.Wait()

	reading, stop := d.CancelOnDecision(ctx, p.Ledger, r)
	defer stop()

	arrivals := make(chan arrival, len(r.Members))
	for i, m := range r.Members {
		if m.Verdict == nil {
			asking.Go(func() { arrivals <- p.ask(reading, r, i) })
		}
	}

	return p.collect(reading, r, arrivals)
}

// forgetStale removes the answers that an earlier alsbot has stored too long ago.
func (p *Poller) forgetStale(ctx context.Context, r runs.Run) (runs.Run, error) {
	stale := func(s runs.StepRecord) bool { return !s.Ended.IsZero() && time.Since(s.Ended) > staleAfter }
	if !slices.ContainsFunc(r.Steps, stale) {
		return r, nil
	}

	return p.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}

		for i, s := range r.Steps {
			if stale(s) {
				r.Members[i].Verdict = nil
				r.Members[i].Installed = nil
				r.Steps[i] = runs.StepRecord{Step: s.Step, ID: s.ID, Blob: s.Blob}
			}
		}

		return nil
	})
}

// collect stores the answers as they arrive, and all that are waiting in one transaction. A private answer has no message until its
// end, so collect requests one if some clusters keep the person waiting.
func (p *Poller) collect(ctx context.Context, r runs.Run, arrivals chan arrival) (err error) {
	var overdue <-chan time.Time
	for !r.State.Final() && err == nil && ctx.Err() == nil {
		if overdue == nil && r.Private && groupresult.Answered(r) > 0 {
			overdue = time.After(groupresult.ShowAfter)
		}

		select {
		case <-ctx.Done():
		case <-overdue:
			err = p.Store.Update(ctx, func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}) })
		case first := <-arrivals:
			some := []arrival{first}
			for len(arrivals) > 0 {
				some = append(some, <-arrivals)
			}
			r, err = p.store(ctx, r.ID, some)
		}
	}

	if ctx.Err() != nil {
		return nil
	}
	return err
}

// store adds answers to a run. The transaction that adds the last one ends the run.
func (p *Poller) store(ctx context.Context, id string, some []arrival) (runs.Run, error) {
	r, err := p.Ledger.Transition(ctx, id, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}

		for _, a := range some {
			if err := cmp.Or(a.err, ctx.Err()); err != nil { // An interrupted read says nothing about its cluster.
				return err
			}
			r.Members[a.index] = a.member
			r.Steps[a.index] = a.step
		}

		if groupresult.Answered(*r) < len(r.Members) {
			return nil
		}

		v := groupresult.Verdict(*r)
		r.State = runs.Succeeded
		r.Verdict = &v
		r.Next = v.Next
		if v.Outcome != model.Succeeded {
			r.State = runs.Failed
		}
		if !r.Request.Dry { // A dry run with a start would count as a change.
			r.Started = r.Asked
		}

		return nil
	})
	if err == nil && !r.State.Final() {
		p.Signal(id)
	}

	return r, err
}
