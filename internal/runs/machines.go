package runs

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what runs leave on machines, in the transaction of the step that does so.

// itemCommand returns a request as the items of machines name it: without its cluster, time and reason, and without the hosts
// that it skips.
func itemCommand(req model.Request) string {
	req = req.Plain()
	req.Cluster = ""
	req.Reason = ""
	req.Dry = false
	delete(req.Flags, model.FlagSkip)
	return req.Command()
}

// rollsLeft returns what a plan needs to tell its own items in the records of a cluster's machines from those of others.
func rollsLeft(tx store.Tx, req model.Request, machines map[string]machine.Record) (turn.Left, error) {
	left := turn.Left{Command: itemCommand(req)}
	for _, record := range machines {
		for _, item := range record.Items {
			if item.Run == "" || slices.Contains(left.AtWork, item.Run) {
				continue
			}
			_, open, err := active.Get(tx, item.Run)
			if err != nil {
				return left, err
			}
			if open {
				left.AtWork = append(left.AtWork, item.Run)
			}
		}
	}

	return left, nil
}

// LeftUnfinished reports whether a run has left a change on a machine that no run has completed since.
func LeftUnfinished(tx store.Tx, r Run) (bool, error) {
	machines, err := machinestore.Of(tx, r.Request.Cluster)
	for _, record := range machines {
		if slices.ContainsFunc(record.Items, func(item machine.Item) bool { return isUnfinishedTurn(item) && item.Run == r.ID }) {
			return true, err
		}
	}
	return false, err
}

// isUnfinishedTurn reports whether an item is an unfinished change that a roll has left. Items about ALS roles have their own rules.
func isUnfinishedTurn(item machine.Item) bool {
	return item.Kind == machine.Unfinished && item.ALS == nil
}

func (r *Run) machineName(node string) machine.Name {
	return machine.Name{Cluster: r.Request.Cluster, Node: r.Cluster.StepNode(node)}
}

// pendingItem returns an item that the run opens now.
func (r *Run) pendingItem(kind machine.Kind) machine.Item {
	return machine.Item{Kind: kind, Since: time.Now().UTC().Round(0), Run: r.ID, Command: itemCommand(r.Request),
		Procedure: r.procedure(), Pending: true, OfRepair: r.By == System && osupdates.IsPatch(r.Request)}
}

// procedure returns the name of the run's procedure, or "" for one of alsbot's own commands.
func (r *Run) procedure() string {
	if r.Request.Definition == "" {
		return ""
	}
	return r.Request.Operation
}

// tracesBefore returns what each turn of the run's roll has done so far, by node. Turns that haven't begun are left out.
func (r *Run) tracesBefore() map[string]roll.Trace {
	if r.Plan == nil || r.Plan.Roll == nil {
		return nil
	}

	turns := map[string][]StepRecord{}
	for i := range r.Steps {
		// The steps of a turn follow each other, so they needn't be copied.
		if node := r.Steps[i].Step.Turn.Node; node != "" {
			turns[node] = r.Steps[i-len(turns[node]) : i+1]
		}
	}

	traces := map[string]roll.Trace{}
	for node, ofTurn := range turns {
		results := r.resultsOf(ofTurn)
		if len(results) == 0 {
			continue
		}
		steps := make([]model.Step, len(ofTurn))
		for i, s := range ofTurn {
			steps[i] = s.Step
		}
		traces[node] = roll.TraceOf(steps, results)
	}

	return traces
}

// recordTurns changes the records of machines by what a run's turns have done since they had the traces in before. Only the
// difference counts, so a late change of an old run opens nothing that another run has closed.
func recordTurns(tx store.Tx, r *Run, before map[string]roll.Trace) (err error) {
	for node, now := range r.tracesBefore() {
		if was := before[node]; was != now {
			err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(s *machine.State) { r.applyTurn(s, node, was, now) }))
		}
	}
	return err
}

// applyTurn changes a machine's state by the difference between two traces of its turn.
func (r *Run) applyTurn(s *machine.State, node string, was, now roll.Trace) {
	record := &s.Left
	if now.Drained || now.Changed {
		s.Worked = time.Now().UTC().Round(0)
	}

	follow := func(kind machine.Kind, before, after bool) {
		switch {
		case after && !before && kind == machine.Drained:
			r.noteDrain(record, node)
		case after && !before:
			record.Open(r.pendingItem(kind))
		case before && !after: // The step has turned out never to have begun. What was open before the run stays open.
			record.CloseIf(func(item machine.Item) bool {
				return item.Kind == kind && item.Run == r.ID && !item.Since.Before(r.Started)
			})
		}
	}

	follow(machine.Drained, was.Drained, now.Drained)
	follow(machine.Unfinished, was.Changed, now.Changed)
	follow(machine.Unfinished, was.Relapsed, now.Relapsed)
	if (now.Changed && !was.Changed) || (now.Relapsed && !was.Relapsed) {
		record.Baseline = cmp.Or(r.baselineOf(node), record.Baseline)
	}

	if now.Rebooting {
		s.RebootingIn = r.ID
	} else if s.RebootingIn == r.ID {
		s.RebootingIn = ""
	}

	if now.Rebooted && !was.Rebooted {
		s.Rebooted()
	}
	if now.RebootDue && !was.RebootDue {
		r.noteRebootDue(s, now)
	}

	if now.Healthy && !was.Healthy {
		at := time.Now().UTC().Round(0)
		if osupdates.IsUndo(r.Request) {
			s.NoteUndo(at)
		}

		record.Baseline = nil
		// A retry may only have to wait for the health of a machine that the run before it has changed.
		hasWorked := now.Changed || slices.ContainsFunc(record.Items, func(item machine.Item) bool {
			return isUnfinishedTurn(item) && item.Procedure != "" && item.CatchUp == "" && item.Command == itemCommand(r.Request)
		})
		record.CloseIf(func(item machine.Item) bool { return r.completes(item, hasWorked) })
		if r.Cluster.IsHosts() {
			s.Unhealthy = s.Unhealthy.After(false, at)
		}
		if passed := r.baselineOf(node); passed != nil {
			s.Services = s.Services.AfterTurn(passed.Without(r.reportedOf(node)).Required(r.Cluster.Roll.Ignore), at)
		}
	}

	if now.InService && !was.InService {
		record.CloseIf(r.undrains)
	}
}

// undrains reports whether the run's undrain steps end an item.
func (r *Run) undrains(item machine.Item) bool {
	return item.Kind == machine.Drained && !slices.Contains(r.Cluster.ForeignDrains, item.Run)
}

// noteDrain records that the run has drained a node. If the node was drained already, the item keeps its age, and what is known of
// the node's health at that time.
func (r *Run) noteDrain(record *machine.Record, node string) {
	item := r.pendingItem(machine.Drained)
	item.WasUnhealthy = slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unhealthy && s.Step.Turn.Node == node })
	if i := slices.IndexFunc(record.Items, r.undrains); i >= 0 {
		old := record.Items[i]
		item.Since = old.Since
		item.WasUnhealthy = old.WasUnhealthy || (item.WasUnhealthy && old.Command != item.Command)
		if r.By == System { // An automatic undo belongs to its patch, whose next run may put the node back.
			item.Command, item.WasUnhealthy = old.Command, old.WasUnhealthy
		}
	}

	record.CloseIf(r.undrains)
	record.Open(item)
}

// baselineOf returns the baseline that the run has taken of a host, or nil.
func (r *Run) baselineOf(host string) *baseline.Baseline {
	for i := range r.Steps {
		if s := &r.Steps[i]; s.Step.Turn.Node == host && s.Services.Baseline != nil {
			return s.Services.Baseline
		}
	}
	return nil
}

// reportedOf returns the losses with which a host has passed its comparison.
func (r *Run) reportedOf(host string) []baseline.Loss {
	for i := range r.Steps {
		if r.Steps[i].Step.Turn == (turn.Part{Node: host, Phase: turn.Compare}) {
			return r.Steps[i].Services.Reported
		}
	}
	return nil
}

// noteRebootDue records that a machine needs a reboot which its turn hasn't given it.
func (r *Run) noteRebootDue(s *machine.State, t roll.Trace) {
	item := r.pendingItem(machine.NeedsReboot)
	item.Pending = t.RebootPromised
	item.BootID = t.BootID
	s.LeaveReboot(item)
}

// completes reports whether a turn that has ended healthy makes up for an unfinished or a missed one. The same command completes
// an unfinished change. A turn that has changed the machine ends all items of its operation, whatever their arguments.
func (r *Run) completes(item machine.Item, hasWorked bool) bool {
	sameOperation := item.Procedure == r.procedure() && strings.HasPrefix(item.Command+" ", r.Request.Operation+" ")
	redone := sameOperation && hasWorked
	if item.Kind == machine.LeftOut {
		return redone
	}
	// A patch ends a failed undo even without work, because a repaired host may have nothing left to install.
	redone = redone || (hasWorked || osupdates.IsPatch(r.Request)) && r.repairs(item)
	return isUnfinishedTurn(item) && (redone || item.Command == itemCommand(r.Request))
}

// recordReboots records the reboots that an ended procedure has made without a roll.
func recordReboots(tx store.Tx, r *Run) (err error) {
	for _, step := range r.Steps {
		if step.Reboot.State != turn.Rebooted || step.Step.Turn.Node != "" {
			continue
		}
		err = errors.Join(err, machinestore.Update(tx, r.machineName(step.Step.Node), func(s *machine.State) {
			s.Worked = step.Ended
			if !s.Reboot.At.After(step.Ended) {
				s.Rebooted()
			}
		}))
	}

	return err
}

// reviseBaselines lets what a run's comparisons have found out change the baselines that its failed hosts have to get back.
func reviseBaselines(tx store.Tx, r *Run) (err error) {
	for _, s := range r.Steps {
		if s.Step.Turn.Phase == turn.Compare && r.State != Succeeded && len(s.Services.Reported)+len(s.Services.Revivals) > 0 {
			err = errors.Join(err, machinestore.Update(tx, r.machineName(s.Step.Turn.Node), func(state *machine.State) {
				if held := state.Left.Baseline; held != nil {
					state.Left.Baseline = new(held.AfterFailure(s.Services))
				}
			}))
		}
	}
	return err
}
