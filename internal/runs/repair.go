package runs

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file gives failed runs the next step of a repair, and keeps that advice up to date.

// adviseRepair tells people how to repair a host that an update broke. It sets the failed run's advice to the next step of that host's
// rollback plan, such as an undo, and adds the consequences to the run's summary. A lost run, whose outcome is unknown, keeps its own
// advice, because no repair can start while it blocks the queue.
func adviseRepair(tx store.Tx, r *Run) error {
	if r.State == Succeeded || r.State == Lost {
		return nil
	}

	rollbacks, err := machinestore.RollbackPlans(tx, r.Request.Cluster)
	if err != nil {
		return err
	}

	hosts := r.failedHosts()
	// A host without a rollback plan has the zero value, which names no run.
	first := slices.IndexFunc(hosts, func(host string) bool { return rollbacks[host].Run != "" })
	if first < 0 {
		return nil
	}

	host := hosts[first]
	rollback := rollbacks[host]
	r.Repair.Host = host
	if r.Next.Buttons == nil { // Otherwise the plan stopped at the host, and gave this advice already.
		r.advise(failedhost.AfterRoll(rollback, r.Next, roll.GoOn(r.ID)))
	}

	// The cases say which package versions are now suspect, and so held back from other hosts.
	cases, err := machinestore.SuspectsOf(tx, r.Request.Cluster)
	if err != nil {
		return err
	}
	if r.Verdict != nil && !osupdates.IsUndo(r.Request) {
		consequences := failedhost.Consequences(rollback, cases.HeldBy(r.ID, rollback.Works))
		r.Verdict.Summary = strings.Join(append([]string{r.Verdict.Summary}, consequences...), " ")
	}
	return nil
}

// advise sets the advice of a run, and of its verdict if it has one.
func (r *Run) advise(next model.Advice) {
	r.Next = next
	if r.Verdict != nil {
		r.Verdict.Next = next
	}
}

// failedHosts returns the hosts on which this run's steps failed. If a problem stopped the run already in its plan, the result also
// contains the names that the problem is about, which may include other things than hosts.
func (r *Run) failedHosts() (hosts []string) {
	for _, s := range r.Steps {
		// A step of the phase Others checks the other hosts, so its failure says nothing about the host whose turn it is.
		isAboutOwnHost := s.Step.Turn.Node != "" && s.Step.Turn.Phase != turn.Others
		if s.HasFailed() && isAboutOwnHost {
			hosts = append(hosts, s.Step.Turn.Node)
		}
	}

	finding, _ := r.Plan.Stopped()
	return prose.Unique(slices.Concat(hosts, finding.Subjects, finding.Nodes))
}

// recentRuns is how many of a cluster's runs are searched for advice that is out of date.
const recentRuns = 200

// renewAdvice is called when a run ends. An undo or a patch may be a step in repairing a host that an update broke. The cluster's earlier
// failed runs then get the next step of that repair as their advice. Their messages would otherwise offer a step that was taken already.
func renewAdvice(tx store.Tx, ended *Run) error {
	isStartedPatch := osupdates.IsPatch(ended.Request) && !ended.Started.IsZero()
	mayBeRepairStep := osupdates.IsUndo(ended.Request) || isStartedPatch
	if ended.Request.Dry || !mayBeRepairStep {
		return nil
	}
	// Without suspect package versions, no repair is going on.
	if suspects := ended.Cluster.Suspects; len(suspects.Held) == 0 && len(suspects.Allowed) == 0 {
		return nil
	}

	var failedIDs []string
	searched := 0
	if err := LatestHeads(tx, ended.Request.Cluster, func(r Run) bool {
		if r.State == Failed && r.ID != ended.ID {
			failedIDs = append(failedIDs, r.ID)
		}
		searched++
		return searched < recentRuns
	}); err != nil {
		return err
	}

	rollbacks, err := machinestore.RollbackPlans(tx, ended.Request.Cluster)
	if err != nil {
		return err
	}

	for _, id := range failedIDs {
		if err := renewAdviceOf(tx, id, rollbacks); err != nil {
			return err
		}
	}
	return nil
}

// renewAdviceOf updates the advice of a run whose update broke a host, so that it offers the next step of the repair. rollbacks contains
// those steps for each host that is still broken. The run's message is updated only if the offered commands differ.
// It leaves alone a run that names no broken host, or whose automatic repair is still in progress.
func renewAdviceOf(tx store.Tx, id string, rollbacks map[string]machine.RollbackPlan) error {
	outline, err := getExistingOutline(tx, id)
	if err != nil {
		return err
	}

	failed := outline.run()
	if failed.Repair.Host == "" || failed.Repair.InProgress() || stacks.ChangesImages(failed.Request) {
		return nil
	}

	brokenHost := ""
	next := failedhost.AfterRepair(failed.Request.Cluster, failed.Repair.Host)
	if rollback, isBroken := rollbacks[failed.Repair.Host]; isBroken {
		brokenHost = failed.Repair.Host
		next = failedhost.Advice(rollback, model.Advice{})
	}
	if slices.Equal(next.Offers, failed.Next.Offers) {
		return nil
	}

	if err := Post(tx, Outgoing{Kind: PostRun, Run: id}); err != nil {
		return err
	}
	return amend(tx, id, func(r *Run) {
		r.Repair.Host = brokenHost
		r.advise(next)
	})
}
