// Package groupread carries a read or a dry run on a group to its end. It asks all clusters at once, and stores each answer in the
// group's run as soon as it arrives. After a restart it asks only the clusters that didn't answer recently.
package groupread

import (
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

// Prepare sets up a new run of a read-only command on a group. It gives the run a step for each cluster, whose output will be the details
// of that cluster's answer. It refuses a command whose answer can't be a row in a table of clusters, such as one that sends a file.
func Prepare(r *runs.Run, op model.Operation) error {
	if why := WhySingle(r.Request, op); why != "" {
		example := r.Request
		example.Cluster, example.Group = r.Members[0].Cluster, ""
		return model.AndNothingStarted(model.Refusal{Text: fmt.Sprintf("`%s` %s, so it takes no group", op.Name, why),
			Next: model.Advise("Name one cluster, as in %s", model.Typed(example.Command()))})
	}

	for i, member := range r.Members {
		id := fmt.Sprintf("%s-%d", r.ID, i+1)
		step := model.Step{Key: "cluster", Name: op.Name, Node: "@" + member.Cluster, Repeatable: true}
		r.Steps = append(r.Steps, runs.StepRecord{Step: step, ID: id, Blob: id})
	}

	return nil
}

// WhySingle says why a read-only command takes only one cluster and no group, as the rest of a sentence about that command. It returns ""
// for most commands, and for every dry run.
func WhySingle(req model.Request, op model.Operation) string {
	if req.Dry {
		return ""
	}
	if op.Private {
		return "sends you a file"
	}
	if op.ListsFiles {
		return "reads all backups of a cluster"
	}

	namesBackup := func(param model.Param) bool { return param.Names == model.NamesBackup || param.Files != "" }
	if slices.ContainsFunc(op.Params, namesBackup) {
		return "reads one backup"
	}
	return ""
}

// arrival is the answer of the member with an index, as the run stores it. err is set if the store failed, or if the read was
// interrupted.
type arrival struct {
	index  int
	member runs.Member
	step   runs.StepRecord
	err    error
}

// Poll runs a group's read-only command on all clusters that haven't answered yet, at the same time. It ends the run with the last answer,
// and returns early if the run is cancelled.
func (p *Poller) Poll(ctx context.Context, d *driver.Driver, r runs.Run) error {
	r, err := p.forgetStale(ctx, r)
	if err != nil {
		return err
	}

	var asking sync.WaitGroup
	defer asking.Wait()

	readCtx, stop := d.CancelOnDecision(ctx, p.Ledger, r)
	defer stop()

	arrivals := make(chan arrival, len(r.Members))
	for i, member := range r.Members {
		if member.Verdict == nil {
			asking.Go(func() { arrivals <- p.ask(readCtx, r, i) })
		}
	}

	return p.collect(readCtx, r, arrivals)
}

// forgetStale removes the clusters' answers that a run on a group stored more than staleAfter ago, before alsbot restarted. Those clusters
// are then asked again, so that all answers describe the same moment. It returns the run without the old answers.
func (p *Poller) forgetStale(ctx context.Context, r runs.Run) (runs.Run, error) {
	isStale := func(s runs.StepRecord) bool { return !s.Ended.IsZero() && time.Since(s.Ended) > staleAfter }
	if !slices.ContainsFunc(r.Steps, isStale) {
		return r, nil
	}

	return p.Ledger.Transition(ctx, r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}

		for i, step := range r.Steps {
			if isStale(step) {
				r.Members[i].Verdict = nil
				r.Members[i].Installed = nil
				r.Steps[i] = runs.StepRecord{Step: step.Step, ID: step.ID, Blob: step.Blob}
			}
		}

		return nil
	})
}

// collect stores the answers of a group's clusters as they arrive, until the run ends. Answers that wait at the same time are stored in one
// transaction. A run that only its requester sees normally has no message until its end. If some clusters keep the person waiting, collect
// has a message posted early. The end of ctx is no error.
func (p *Poller) collect(ctx context.Context, r runs.Run, arrivals chan arrival) error {
	var overdue <-chan time.Time
	for !r.State.Final() && ctx.Err() == nil {
		isPartlyAnswered := groupresult.Answered(r) > 0
		if overdue == nil && r.Private && isPartlyAnswered {
			overdue = time.After(groupresult.ShowAfter)
		}

		var err error
		select {
		case <-ctx.Done():
		case <-overdue:
			err = p.Store.Update(ctx, func(tx store.Tx) error { return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}) })
		case first := <-arrivals:
			batch := []arrival{first}
			for len(arrivals) > 0 {
				batch = append(batch, <-arrivals)
			}
			r, err = p.storeAnswers(ctx, r.ID, batch)
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}

	return nil
}

// storeAnswers adds some clusters' answers to the run on their group, which has the given ID, and returns that run. The transaction that
// adds the last answer ends the run.
func (p *Poller) storeAnswers(ctx context.Context, id string, batch []arrival) (runs.Run, error) {
	r, err := p.Ledger.Transition(ctx, id, runs.System, func(_ store.Tx, r *runs.Run) error {
		if r.State.Final() {
			return runs.ErrUnchanged
		}

		for _, arrived := range batch {
			if arrived.err != nil {
				return arrived.err
			}
			if err := ctx.Err(); err != nil { // An interrupted read says nothing about its cluster.
				return err
			}
			r.Members[arrived.index] = arrived.member
			r.Steps[arrived.index] = arrived.step
		}

		if groupresult.Answered(*r) >= len(r.Members) {
			conclude(r)
		}
		return nil
	})
	if err != nil {
		return r, err
	}

	if !r.State.Final() {
		p.Signal(id)
	}
	return r, nil
}

// conclude gives a read-only run on a group its verdict and its final state, after all its clusters answered.
func conclude(r *runs.Run) {
	verdict := groupresult.Verdict(*r)
	r.State = runs.Succeeded
	r.Verdict = &verdict
	r.Next = verdict.Next
	if verdict.Outcome != model.Succeeded {
		r.State = runs.Failed
	}
	if !r.Request.Dry { // A dry run with a start would count as a change.
		r.Started = r.Asked
	}
}
