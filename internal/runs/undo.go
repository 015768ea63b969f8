package runs

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what a run of `os undo` took back, and what it tried in vain.

// recordUndo records what a run of `os undo` achieved on each host, so that the cases about suspect versions are updated. A case is
// a cluster's record that a host failed with some versions. A machine may belong to several clusters, so the attempt goes to each
// cluster that has a case about the machine. If no cluster has one, the attempt goes to the undo's own cluster.
func recordUndo(tx store.Tx, r *Run) error {
	attempts := r.attempts()
	event := func(hosts map[string]failedhost.Attempt) failedhost.Undone {
		return failedhost.Undone{By: r.suspectItem(), Of: r.Request.Arg(0), Packages: r.Request.Args[1:], Hosts: hosts}
	}

	nameInRun, err := r.nodeNamer(tx)
	if err != nil {
		return err
	}
	casesOf, err := machinestore.Suspects(tx)
	if err != nil {
		return err
	}

	ownCases := failedhost.State(casesOf[r.Request.Cluster])
	ownAttempts := maps.Clone(attempts)
	for cluster, list := range casesOf {
		cases := failedhost.State(list)
		foreignAttempts := map[string]failedhost.Attempt{} // The keys are the names that the hosts have in that cluster.
		for _, failedHost := range cases.Hosts() {
			host := nameInRun(machine.Name{Cluster: cluster, Node: failedHost})
			attempt, wasAttempted := attempts[host]
			hasForeignCase := cluster != r.Request.Cluster && len(cases.Of(failedHost)) > 0
			if !wasAttempted || !hasForeignCase {
				continue
			}

			foreignAttempts[failedHost] = attempt
			if len(ownCases.Of(host)) == 0 {
				delete(ownAttempts, host)
			}
		}

		if err := machinestore.Apply(tx, cluster, event(foreignAttempts)); err != nil {
			return err
		}
	}

	return machinestore.Apply(tx, r.Request.Cluster, event(ownAttempts))
}

// attempts returns, by host, what a run of `os undo` achieved on each host that it reached, or what kept it from beginning there.
// Each attempt also lists what the undo's plan left out on that host.
func (r *Run) attempts() map[string]failedhost.Attempt {
	if r.Plan == nil {
		return nil
	}

	attempts := osupdates.Refusals(*r.Plan)
	traces := r.traces()
	inspected := r.readNodes()
	results := r.resultsOf(r.Steps)

	for _, step := range r.Steps {
		host := step.Step.Node
		isSentUndo := osupdates.IsUndoing(step.Step) && step.Sent
		if isSentUndo && traces[host].Changed {
			attempts[host] = r.undoAttemptOf(step, traces[host], inspected[host], results)
		}
	}

	for host, attempt := range attempts {
		attempt.Excluded = osupdates.ExcludedOn(*r.Plan, host)
		attempts[host] = attempt
	}

	return attempts
}

// undoAttemptOf returns what `os undo` achieved on one host: which versions it took off, and whether that brought the host back. step is
// the step that downgrades the packages, and trace is what the run did to the host. inspected is what the inspection after the run
// found there, and results are those of all steps of the run.
func (r *Run) undoAttemptOf(step StepRecord, trace roll.Trace, inspected model.OSNode, results model.Results) failedhost.Attempt {
	var attempt failedhost.Attempt
	for _, pkg := range osupdates.UndoneBy(step.Step) {
		if !slices.Contains(inspected.Untouched, pkg.Name) {
			attempt.Gone = append(attempt.Gone, pkg.String())
		}
	}

	switch {
	case trace.Healthy && !trace.Relapsed:
		attempt.Result = failedhost.Helped
	case r.State != Failed: // The run neither saw the host healthy nor saw it fail.
		attempt.Result = failedhost.Unknown
	case step.HasFailed():
		attempt.Result = failedhost.AptFailed
	default:
		host := step.Step.Node
		blame := r.blameOf(inspected, host)
		// The comparison is the step that checks whether the services from before run again.
		comparison, wasCompared := roll.Compared(results, host)

		attempt.Result = failedhost.DidNotHelp
		attempt.Lost = blame.Lost
		attempt.Silent = blame.Silent
		if wasCompared { // A comparison that failed without naming a lost service didn't check them all.
			attempt.Compared = comparison.OK() || len(comparison.Services.LostServices()) > 0
		}
		// The cost is what worked before the undo, and no longer does.
		attempt.Cost = roll.CostOf(r.Plan.Roll, host, blame.Lost, comparison.Services.Lost)
		attempt.WasHealthy = !r.wasUnhealthy(host)
	}

	return attempt
}

// nodeNamer returns a function that translates the name of a machine in any cluster to its name in this run's cluster. That
// function returns "" for a machine that isn't one of the run's nodes.
func (r *Run) nodeNamer(tx store.Tx) (nameOf func(machine.Name) string, err error) {
	hostByID := map[machine.ID]string{}
	for _, host := range r.Cluster.NodeNames() {
		id, err := machinestore.IDOf(tx, r.machineName(host))
		if err != nil {
			return nil, err
		}
		hostByID[id] = host
	}

	return func(name machine.Name) string {
		id, _ := machinestore.IDOf(tx, name) // A name that can't be read is none of the run's.
		return hostByID[id]
	}, nil
}

// closeRepaired removes from the cluster's list of half-done changes those that a successful undo or patch repaired, such as a failed
// patch. It does so only when no machine of the cluster is drained or half changed any more.
func closeRepaired(tx store.Tx, r *Run) error {
	isUndoOrPatch := osupdates.IsUndo(r.Request) || osupdates.IsPatch(r.Request)
	succeededWithWork := r.State == Succeeded && !r.Started.IsZero()
	if !isUndoOrPatch || !succeededWithWork {
		return nil
	}

	machines, err := machinestore.Of(tx, r.Request.Cluster)
	if err != nil {
		return err
	}
	for _, record := range machines {
		if record.IsOut() {
			return nil
		}
	}

	isRepaired := func(item machine.ClusterItem) bool { return r.repairs(item.Item) }
	return machinestore.UpdateCluster(tx, r.Request.Cluster, isRepaired)
}

// repairs reports whether this run, if it leaves a host healthy, repairs a half-done change that an earlier run left there. item
// describes that change. An undo repairs a patch, and the earlier attempts to fix that patch, such as a reboot. A patch repairs an undo,
// and the automatic step that put an undo's versions back (OfRepair). Nothing repairs a procedure from the config.
func (r *Run) repairs(item machine.Item) bool {
	if item.Procedure != "" {
		return false
	}

	var repairable []string
	switch {
	case stacks.ChangesImages(r.Request):
		repairable = []string{stacks.Update.Name, stacks.Undo.Name}
	case osupdates.IsUndo(r.Request):
		repairable = []string{osupdates.Patch.Name, osupdates.Undo.Name, osupdates.Reboot.Name, "restart"}
	case osupdates.IsPatch(r.Request):
		if item.OfRepair {
			return true
		}
		repairable = []string{osupdates.Undo.Name}
	default:
		return false
	}

	req, _ := grammar.ParseForAnyKind(item.Command, ops.Operations) // A command that can't be read has no operation.
	return slices.Contains(repairable, req.Operation)
}
