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
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what runs leave open on machines. It does so in the transaction that records the step.

// itemCommand returns a request's command in the form in which a machine's record names the command that left work open there.
// It drops the cluster, the time, the reason and the skipped hosts, so that a repetition of the command gives the same text.
func itemCommand(req model.Request) string {
	req = req.Plain()
	req.Cluster = ""
	req.Reason = ""
	req.Dry = false
	delete(req.Flags, model.FlagSkip)
	return req.Command()
}

// rollsLeft returns what a plan needs to judge the open items of a cluster's machines, such as a drained host. Command is the request's
// command as items store it, to recognize what the same command left earlier. AtWork lists the runs that opened an item and are
// still active, so that their work in progress isn't mistaken for a failure.
func rollsLeft(tx store.Tx, req model.Request, machines map[string]machine.Record) (turn.Left, error) {
	left := turn.Left{Command: itemCommand(req)}
	for _, record := range machines {
		for _, item := range record.Items {
			// An item without a run was found by a check.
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

// pendingItem returns a new open item for a machine's record, which says that this run left something to do, such as a reboot.
// The item is marked as pending: the run's plan promised to leave no such work, so a retry can't succeed while the item is open.
func (r *Run) pendingItem(kind machine.Kind) machine.Item {
	return machine.Item{
		Kind:      kind,
		Since:     time.Now().UTC().Round(0),
		Run:       r.ID,
		Command:   itemCommand(r.Request),
		Procedure: r.procedure(),
		Pending:   true,
		// alsbot patches by itself only to put back what an automatic undo removed.
		OfRepair: r.By == System && osupdates.IsPatch(r.Request),
	}
}

// procedure returns the name of the run's procedure, or "" for one of alsbot's own commands.
func (r *Run) procedure() string {
	// Only a procedure from the config has a definition.
	if r.Request.Definition == "" {
		return ""
	}
	return r.Request.Operation
}

// traces returns, by node, what a host-by-host change (a roll) did to each machine so far: whether it drained it, changed it, and saw
// it healthy again. A turn is the steps for one node. Nodes whose turns haven't begun are left out, and any other run has no traces.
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

// recordTurns updates the record of each machine with what a host-by-host change just did there, such as draining it or finding it
// healthy. tracesBefore is what r.traces returned before the run's record changed. Only the difference counts, so a late update of
// an old run doesn't reopen work that another run finished.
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

// applyTurn updates a machine's state with the latest progress of a host-by-host change on it. before and after say what the run had
// done to the machine at two moments. For example, a drain opens the item "drained" in the machine's record, and the undrain closes it.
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
	// The machine failed while other hosts were being changed.
	followFlag(machine.Unfinished, before.Relapsed, after.Relapsed)

	// The baseline is what ran on the machine before the change. It is kept until the machine is healthy again.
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

// withdrawItem takes back what this run noted in a machine's record, such as a drain, when it turns out that the step never began.
// An item of this kind that was open before the run started stays open.
func (r *Run) withdrawItem(record *machine.Record, kind machine.Kind) {
	record.CloseIf(func(item machine.Item) bool {
		isOpenedByRun := item.Run == r.ID && !item.Since.Before(r.Started)
		return item.Kind == kind && isOpenedByRun
	})
}

// applyReboot updates what a machine's state says about reboots: that one is in progress, is done, or is still needed.
// before and after say what this run had done to the machine at two moments.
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

// noteHealthy records that a machine passed its checks after this run worked on it. It closes the open items that this settles, such as
// an unfinished patch. It also records which services are now known to work there. trace is what the run did to the machine.
func (r *Run) noteHealthy(state *machine.State, node string, trace roll.Trace) {
	now := time.Now().UTC().Round(0)
	if osupdates.IsUndo(r.Request) {
		state.NoteUndo(now)
	}

	record := &state.Left
	// The machine no longer has to get back to what ran on it before the change.
	record.Baseline = nil

	// A retry may only have to wait for the health of a machine that the run before it changed. That counts as work too.
	didWork := trace.Changed || slices.ContainsFunc(record.Items, r.continuesProcedure)
	record.CloseIf(func(item machine.Item) bool { return r.completes(item, didWork) })

	if r.Cluster.IsHosts() {
		const isUnhealthy = false
		state.Unhealthy = state.Unhealthy.After(isUnhealthy, now)
	}

	// The baseline lists what ran before the change. All of that works again, except for the losses that were only reported.
	if passed := r.baselineOf(node); passed != nil {
		required := passed.Without(r.reportedLossesOf(node)).Required(r.Cluster.Roll.Ignore)
		state.Services = state.Services.AfterTurn(required, now)
	}
}

// continuesProcedure reports whether an open item of a machine is a half-done procedure with the same command as this run. An item with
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

// noteDrain records that the run took a node out of service, and whether the node was already unhealthy then. In that case somebody
// else may have taken it out. If the node was drained already, the new item replaces the old one, and keeps its age and what is known
// of the node's health at that time.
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

// baselineOf returns what the run found running on a host before it changed the host, such as services and containers, or nil.
func (r *Run) baselineOf(host string) *baseline.Baseline {
	for i := range r.Steps {
		if s := &r.Steps[i]; s.Step.Turn.Node == host && s.Services.Baseline != nil {
			return s.Services.Baseline
		}
	}
	return nil
}

// reportedLossesOf returns what ran on a host before the change and no longer does, without that failing the host.
// An example is a service that moved to another host. The step that compares the host before and after only reports such losses.
func (r *Run) reportedLossesOf(host string) []baseline.Loss {
	for i := range r.Steps {
		if r.Steps[i].Step.Turn == (turn.Part{Node: host, Phase: turn.Compare}) {
			return r.Steps[i].Services.Reported
		}
	}
	return nil
}

// noteRebootDue records that a machine needs a reboot which this run didn't give it. trace is what the run did to the machine.
// If the run was to reboot it, the item is pending, which keeps a retry from succeeding without the reboot.
func (r *Run) noteRebootDue(state *machine.State, trace roll.Trace) {
	item := r.pendingItem(machine.NeedsReboot)
	item.Pending = trace.RebootPromised
	item.BootID = trace.BootID
	state.LeaveReboot(item)
}

// completes is called when this run found a machine healthy after working on it. It reports whether that closes an open item of the
// machine, which says that an earlier run skipped the machine or left it half changed. didWork is true if this run changed the machine.
// It then closes all such items of its operation, whatever their arguments. A half-done change is also closed by the same command,
// and by an operation that repairs it, as an undo repairs a patch.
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
	canRepair := didWork || osupdates.IsPatch(r.Request) || stacks.IsUpdate(r.Request)
	isRepaired := canRepair && r.repairs(item)
	return isRedone || isRepaired || item.Command == itemCommand(r.Request)
}

// recordReboots notes in the machines' states the reboots that an ended procedure made, unless it worked host by host (as a roll).
// recordTurns records the reboots of a roll.
func recordReboots(tx store.Tx, r *Run) error {
	for _, step := range r.Steps {
		isInRoll := step.Step.Turn.Node != ""
		if step.Reboot.State != turn.Rebooted || isInRoll {
			continue
		}

		if err := machinestore.Update(tx, r.machineName(step.Step.Node), func(state *machine.State) {
			state.Worked = step.Ended
			if !state.Reboot.At.After(step.Ended) { // A check after the reboot knows better whether the machine needs another.
				state.Rebooted()
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// reviseBaselines adjusts what the failed hosts of a run have to run again before they count as healthy. That list, the baseline, was
// taken before the change. The run's comparison with it may have shown, for example, that somebody switched a service off.
// Such a service needn't come back.
func reviseBaselines(tx store.Tx, r *Run) error {
	if r.State == Succeeded {
		return nil
	}

	for _, step := range r.Steps {
		// Reported losses didn't fail the host. Revivals are restarts with which alsbot tried to bring something back.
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
