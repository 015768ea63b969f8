package runs

import (
	"cmp"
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

// This file records what runs leave open on machines. It does so in the transaction that records the step.

// itemCommand returns a request's command in the form that the open items of machines store in Item.Command: without its cluster,
// time and reason, and without the hosts that it skips.
func itemCommand(req model.Request) string {
	req = req.Plain()
	req.Cluster = ""
	req.Reason = ""
	req.Dry = false
	delete(req.Flags, model.FlagSkip)
	return req.Command()
}

// rollsLeft returns what a plan needs to classify the open items of a cluster's machines: the request's command in the form that
// items store, and the IDs of the runs that opened an item and are still active.
func rollsLeft(tx store.Tx, req model.Request, machines map[string]machine.Record) (turn.Left, error) {
	left := turn.Left{Command: itemCommand(req)}
	for _, record := range machines {
		for _, item := range record.Items {
			if item.Run == "" || slices.Contains(left.AtWork, item.Run) {
				continue
			}

			_, isActive, err := active.Get(tx, item.Run)
			if err != nil {
				return left, err
			}
			if isActive {
				left.AtWork = append(left.AtWork, item.Run)
			}
		}
	}

	return left, nil
}

// LeftUnfinished reports whether a run left a partial change on a machine that no run completed since.
func LeftUnfinished(tx store.Tx, r Run) (bool, error) {
	machines, err := machinestore.Of(tx, r.Request.Cluster)
	if err != nil {
		return false, err
	}

	for _, record := range machines {
		for _, item := range record.Items {
			if isUnfinishedTurn(item) && item.Run == r.ID {
				return true, nil
			}
		}
	}
	return false, nil
}

// isUnfinishedTurn reports whether an item is an unfinished change that a roll left. Items about ALS roles have their own rules.
func isUnfinishedTurn(item machine.Item) bool {
	return item.Kind == machine.Unfinished && item.ALS == nil
}

// machineName returns the name by which the store knows the machine of a step's node in the run's cluster.
func (r *Run) machineName(node string) machine.Name {
	return machine.Name{Cluster: r.Request.Cluster, Node: r.Cluster.StepNode(node)}
}

// pendingItem returns a new item of a machine, opened now by this run. The item is marked as pending, which means that the run's
// plan promised a machine without it.
func (r *Run) pendingItem(kind machine.Kind) machine.Item {
	return machine.Item{
		Kind:      kind,
		Since:     time.Now().UTC().Round(0),
		Run:       r.ID,
		Command:   itemCommand(r.Request),
		Procedure: r.procedure(),
		Pending:   true,
		OfRepair:  r.By == System && osupdates.IsPatch(r.Request),
	}
}

// procedure returns the name of the run's procedure, or "" for one of alsbot's own commands.
func (r *Run) procedure() string {
	if r.Request.Definition == "" {
		return ""
	}
	return r.Request.Operation
}

// traces returns, by node, what each turn of the run's roll did to its machine so far. Turns that haven't begun are left out.
func (r *Run) traces() map[string]roll.Trace {
	if r.Plan == nil || r.Plan.Roll == nil {
		return nil
	}

	stepsByNode := map[string][]StepRecord{}
	for i := range r.Steps {
		node := r.Steps[i].Step.Turn.Node
		if node == "" {
			continue
		}

		// The steps of a turn follow each other, so a subslice of r.Steps contains them all, and they needn't be copied.
		first := i - len(stepsByNode[node])
		stepsByNode[node] = r.Steps[first : i+1]
	}

	traces := map[string]roll.Trace{}
	for node, turnSteps := range stepsByNode {
		results := r.resultsOf(turnSteps)
		if len(results) == 0 {
			continue
		}

		steps := make([]model.Step, len(turnSteps))
		for i, s := range turnSteps {
			steps[i] = s.Step
		}
		traces[node] = roll.TraceOf(steps, results)
	}

	return traces
}

// recordTurns updates the records of machines with what a run's turns did since tracesBefore was taken. Only the difference counts,
// so a late change of an old run reopens nothing that another run closed.
func recordTurns(tx store.Tx, r *Run, tracesBefore map[string]roll.Trace) error {
	for node, after := range r.traces() {
		before := tracesBefore[node]
		if before == after {
			continue
		}

		apply := func(state *machine.State) { r.applyTurn(state, node, before, after) }
		if err := machinestore.Update(tx, r.machineName(node), apply); err != nil {
			return err
		}
	}
	return nil
}

// applyTurn changes a machine's state by the difference between two traces of its turn.
func (r *Run) applyTurn(state *machine.State, node string, before, after roll.Trace) {
	record := &state.Left
	if after.Drained || after.Changed {
		state.Worked = time.Now().UTC().Round(0)
	}

	// followFlag opens an item when a flag of the trace becomes true, and closes the item when the flag becomes false.
	followFlag := func(kind machine.Kind, wasSet, isSet bool) {
		switch {
		case wasSet == isSet:
			// Nothing changed.
		case !isSet: // It turned out that the step never began.
			r.withdrawItem(record, kind)
		case kind == machine.Drained:
			r.noteDrain(record, node)
		default:
			record.Open(r.pendingItem(kind))
		}
	}
	followFlag(machine.Drained, before.Drained, after.Drained)
	followFlag(machine.Unfinished, before.Changed, after.Changed)
	followFlag(machine.Unfinished, before.Relapsed, after.Relapsed)

	// Until it is healthy again, a machine keeps the baseline that it has to get back.
	justChanged := after.Changed && !before.Changed
	justRelapsed := after.Relapsed && !before.Relapsed
	if justChanged || justRelapsed {
		record.Baseline = cmp.Or(r.baselineOf(node), record.Baseline)
	}

	r.applyReboot(state, before, after)

	if after.Healthy && !before.Healthy {
		r.noteHealthy(state, node, after)
	}
	if after.InService && !before.InService {
		record.CloseIf(r.undrains)
	}
}

// withdrawItem closes the item of a kind that this run opened on a machine. An item that was open before the run started stays open.
func (r *Run) withdrawItem(record *machine.Record, kind machine.Kind) {
	record.CloseIf(func(item machine.Item) bool {
		isOpenedByRun := item.Run == r.ID && !item.Since.Before(r.Started)
		return item.Kind == kind && isOpenedByRun
	})
}

// applyReboot changes what a machine's state says about reboots by the difference between two traces of its turn.
func (r *Run) applyReboot(state *machine.State, before, after roll.Trace) {
	if after.Rebooting {
		state.RebootingIn = r.ID
	} else if state.RebootingIn == r.ID {
		state.RebootingIn = ""
	}

	if after.Rebooted && !before.Rebooted {
		state.Rebooted()
	}
	if after.RebootDue && !before.RebootDue {
		r.noteRebootDue(state, after)
	}
}

// noteHealthy records that a machine passed its checks after the work of its turn. It closes the items that the turn completes,
// and records the services with which the machine passed.
func (r *Run) noteHealthy(state *machine.State, node string, trace roll.Trace) {
	now := time.Now().UTC().Round(0)
	if osupdates.IsUndo(r.Request) {
		state.NoteUndo(now)
	}

	record := &state.Left
	record.Baseline = nil

	// A retry may only have to wait for the health of a machine that the run before it changed. That counts as work too.
	didWork := trace.Changed || slices.ContainsFunc(record.Items, r.continuesProcedure)
	record.CloseIf(func(item machine.Item) bool { return r.completes(item, didWork) })

	if r.Cluster.IsHosts() {
		const isUnhealthy = false
		state.Unhealthy = state.Unhealthy.After(isUnhealthy, now)
	}

	if passed := r.baselineOf(node); passed != nil {
		required := passed.Without(r.reportedOf(node)).Required(r.Cluster.Roll.Ignore)
		state.Services = state.Services.AfterTurn(required, now)
	}
}

// continuesProcedure reports whether an item is an unfinished turn of a procedure with the same command as this run. An item with
// a CatchUp doesn't count, because the procedure ran on other hosts with newer arguments since.
func (r *Run) continuesProcedure(item machine.Item) bool {
	isUnfinishedProcedure := isUnfinishedTurn(item) && item.Procedure != ""
	return isUnfinishedProcedure && item.CatchUp == "" && item.Command == itemCommand(r.Request)
}

// undrains reports whether the run's undrain steps close an item. They close every drain, except one that another run made in a
// way that these steps don't undo.
func (r *Run) undrains(item machine.Item) bool {
	return item.Kind == machine.Drained && !slices.Contains(r.Cluster.ForeignDrains, item.Run)
}

// noteDrain records that the run drained a node. If the node was drained already, the new item replaces the old one, and keeps its
// age and what is known of the node's health at that time.
func (r *Run) noteDrain(record *machine.Record, node string) {
	item := r.pendingItem(machine.Drained)
	item.WasUnhealthy = slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unhealthy && s.Step.Turn.Node == node })

	if i := slices.IndexFunc(record.Items, r.undrains); i >= 0 {
		old := record.Items[i]
		item.Since = old.Since

		// If the same command drained the node before, only the node's health at that first drain counts.
		isUnhealthyAtOtherCommand := item.WasUnhealthy && old.Command != item.Command
		item.WasUnhealthy = old.WasUnhealthy || isUnhealthyAtOtherCommand

		if r.By == System { // An automatic undo belongs to its patch, whose next run may put the node back.
			item.Command = old.Command
			item.WasUnhealthy = old.WasUnhealthy
		}
	}

	record.CloseIf(r.undrains)
	record.Open(item)
}

// baselineOf returns the baseline that the run took of a host, or nil.
func (r *Run) baselineOf(host string) *baseline.Baseline {
	for i := range r.Steps {
		if s := &r.Steps[i]; s.Step.Turn.Node == host && s.Services.Baseline != nil {
			return s.Services.Baseline
		}
	}
	return nil
}

// reportedOf returns the losses that the comparison with a host's baseline only reported, without failing the host.
func (r *Run) reportedOf(host string) []baseline.Loss {
	for i := range r.Steps {
		if r.Steps[i].Step.Turn == (turn.Part{Node: host, Phase: turn.Compare}) {
			return r.Steps[i].Services.Reported
		}
	}
	return nil
}

// noteRebootDue records that a machine needs a reboot which it didn't get in its turn.
func (r *Run) noteRebootDue(state *machine.State, trace roll.Trace) {
	item := r.pendingItem(machine.NeedsReboot)
	item.Pending = trace.RebootPromised
	item.BootID = trace.BootID
	state.LeaveReboot(item)
}

// completes reports whether a turn of this run that ended healthy closes an item about an unfinished or a missed turn. didWork is
// true if the turn changed the machine. Such a turn closes all items of its operation, whatever their arguments. An unfinished
// change is also closed by the same command, and by an operation that repairs it.
func (r *Run) completes(item machine.Item, didWork bool) bool {
	isOfSameOperation := item.Procedure == r.procedure() && strings.HasPrefix(item.Command+" ", r.Request.Operation+" ")
	isRedone := isOfSameOperation && didWork
	if item.Kind == machine.LeftOut {
		return isRedone
	}
	if !isUnfinishedTurn(item) {
		return false
	}

	// A patch closes a failed undo even without work, because a repaired host may have nothing left to install.
	canRepair := didWork || osupdates.IsPatch(r.Request)
	isRepaired := canRepair && r.repairs(item)
	return isRedone || isRepaired || item.Command == itemCommand(r.Request)
}

// recordReboots records the reboots that an ended procedure made without a roll. recordTurns records those of a roll.
func recordReboots(tx store.Tx, r *Run) error {
	for _, step := range r.Steps {
		isInRoll := step.Step.Turn.Node != ""
		if step.Reboot.State != turn.Rebooted || isInRoll {
			continue
		}

		if err := machinestore.Update(tx, r.machineName(step.Step.Node), func(state *machine.State) {
			state.Worked = step.Ended
			if !state.Reboot.At.After(step.Ended) { // A later reading knows better whether the machine needs a reboot.
				state.Rebooted()
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// reviseBaselines adjusts the baselines that the failed hosts of a run have to get back, by what the run's comparisons found.
// For example, a service that somebody switched off needn't come back.
func reviseBaselines(tx store.Tx, r *Run) error {
	if r.State == Succeeded {
		return nil
	}

	for _, step := range r.Steps {
		hasFindings := len(step.Services.Reported) > 0 || len(step.Services.Revivals) > 0
		if step.Step.Turn.Phase != turn.Compare || !hasFindings {
			continue
		}

		if err := machinestore.Update(tx, r.machineName(step.Step.Turn.Node), func(state *machine.State) {
			if held := state.Left.Baseline; held != nil {
				state.Left.Baseline = new(held.AfterFailure(step.Services))
			}
		}); err != nil {
			return err
		}
	}
	return nil
}
