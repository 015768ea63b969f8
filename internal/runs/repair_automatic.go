package runs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file carries out `os.on_failure: undo`. Each step is a run of `os undo`, or of `os patch` if it puts an undo's versions back.
// Each step is created in the transaction that ends the patch or the step before, so a crash neither loses nor repeats a step.
// The failed run of `os patch` keeps the list of the steps, and gets their outcome.

// continueRepair drives the automatic undo of a patch that broke a host (`os.on_failure: undo`). It is called when any run ends. If that
// run is such a failed patch, or a step of its repair, continueRepair requests the next step, which is a run of its own.
// If no step follows, it records the outcome of the repair in the patch's run.
func continueRepair(tx store.Tx, ended *Run) error {
	patch, isUnderRepair, err := patchUnderRepair(tx, ended)
	if err != nil || !isUnderRepair {
		return err
	}

	rollbacks, err := machinestore.RollbackPlans(tx, patch.Request.Cluster)
	if err != nil {
		return err
	}
	taken, err := stepsTaken(tx, patch)
	if err != nil {
		return err
	}

	next, hasNext := failedhost.Automatic(rollbacks, patch.ID, patch.brokenHosts(), taken)
	switch {
	case hasNext && ended.mayBeFollowed():
		err = requestStep(tx, &patch, ended, requestFor(next))
	case len(taken) == 0: // No repair began, so there is no outcome to record.
		return nil
	default:
		err = concludeRepair(tx, &patch, ended, rollbacks, taken)
	}
	if err != nil {
		return err
	}

	if patch.ID == ended.ID { // The caller continues to work with ended.
		*ended = patch
	}

	return storeRepair(tx, patch)
}

// storeRepair stores how far the automatic undo of a failed update has come, and has the update's message renewed.
func storeRepair(tx store.Tx, patch Run) error {
	if err := Post(tx, Outgoing{Kind: PostRun, Run: patch.ID}); err != nil {
		return err
	}
	return amend(tx, patch.ID, func(r *Run) {
		r.Repair = patch.Repair
		r.Rechecked = patch.Rechecked
		r.advise(patch.Next)
	})
}

// patchUnderRepair returns the failed run of `os patch` that alsbot undoes automatically, if an ended run begins or continues that
// repair. The ended run is either that patch itself, or an undo or patch that alsbot requested as a step of the repair.
// isUnderRepair is false if there is no such patch.
func patchUnderRepair(tx store.Tx, ended *Run) (patch Run, isUnderRepair bool, err error) {
	isUndoOrPatch := osupdates.IsUndo(ended.Request) || osupdates.IsPatch(ended.Request)
	// After is set only in a run that alsbot requested by itself, and names the run that triggered it.
	isStep := ended.After != "" && isUndoOrPatch
	if !isStep {
		brokeHost := ended.Repair.Host != "" && ended.Verdict != nil
		return *ended, brokeHost && osupdates.UndoesFailures(*ended.Plan), nil
	}

	patch, _, err = Get(tx, ended.After)
	if err != nil {
		return Run{}, false, err
	}
	return patch, patch.Repair.InProgress(), nil
}

// mayBeFollowed reports whether the automatic undo of a failed patch may take another step after this run. The run's outcome must be
// known, and nobody may have cancelled it. A run that never started may be followed only if its plan found that the undo needs more
// packages, is needless, or has only excluded packages.
func (r *Run) mayBeFollowed() bool {
	hasOutcome := r.State == Failed || r.State == Succeeded
	hasUnknownStep := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unknown })
	if !hasOutcome || hasUnknownStep || r.Cancel != nil {
		return false
	}

	for _, attempt := range r.attempts() {
		switch attempt.Result {
		case failedhost.NeedsMore, failedhost.Needless, failedhost.AllExcluded:
			return true
		default: // Any other result counts only if the run started.
		}
	}
	return !r.Started.IsZero()
}

// brokenHosts returns the sorted hosts that were healthy before a patch, and failed with its packages. It leaves out a host on which
// a website stopped working while another host was being patched too, because the site may depend on that other host.
func (r *Run) brokenHosts() (hosts []string) {
	for host, packages := range r.packagesOfFailedHosts() {
		lostSiteBesideOthers := slices.ContainsFunc(r.Steps, func(s StepRecord) bool {
			return s.Step.Turn.Node == host && len(s.Services.Beside) > 0
		})
		if len(packages) > 0 && !r.wasUnhealthy(host) && !lostSiteBesideOthers {
			hosts = append(hosts, host)
		}
	}

	slices.Sort(hosts)
	return hosts
}

// requestStep creates the run for the next step in automatically undoing a failed patch, and lists it in patch. previous is the run that
// just ended: the patch itself, or the step before. The new run takes that run's place in the queue, so no other change comes between.
func requestStep(tx store.Tx, patch, previous *Run, req model.Request) error {
	req.Reason = "run " + patch.ID + " has failed"
	step := Run{
		ID:      NewID(fmt.Sprint(patch.ID, "/undo/", len(patch.Repair.Steps))),
		Text:    req.Command(),
		Request: req,
		Effect:  model.Restart,
		By:      System,
		State:   Planned,
		Asked:   time.Now().UTC().Round(0),
		After:   patch.ID,
		Origin:  Origin{Channel: patch.Origin.Channel, Thread: patch.Origin.Thread},
	}

	patch.Repair.Steps = append(slices.Clip(patch.Repair.Steps), step.ID)
	patch.Next = failedhost.WhileInProgress(step.ID)

	if previous.ID != patch.ID { // The message of the step before now points to the new step.
		if err := amend(tx, previous.ID, func(r *Run) {
			r.Repair.Host = ""
			r.advise(failedhost.AfterStep(step.ID))
		}); err != nil {
			return err
		}
	}

	if err := EnqueueAt(tx, &step, previous.Queued); err != nil {
		return err
	}
	return Create(tx, &step)
}

// requestFor returns the request for a step of an automatic repair: `os undo`, or `os patch` if the step puts undone versions back.
func requestFor(action failedhost.Action) model.Request {
	if action.Verb == failedhost.Install {
		return osupdates.PutBackRequest(action.Cluster, action.Packages, action.Hosts)
	}

	return model.Request{
		Operation: osupdates.Undo.Name,
		Cluster:   action.Cluster,
		Args:      append([]string{action.Run}, action.Packages...),
		Flags:     map[string][]string{model.FlagNode: {strings.Join(action.Hosts, ",")}},
	}
}

// stepsTaken returns what each run did that alsbot requested by itself to repair a failed patch, in order. Such a step is an undo,
// or a patch that puts undone versions back.
func stepsTaken(tx store.Tx, patch Run) ([]failedhost.Taken, error) {
	var taken []failedhost.Taken
	lostByPatch := patch.lostNames()
	for _, id := range patch.Repair.Steps {
		step, exists, err := Get(tx, id)
		if err != nil {
			return nil, err
		}
		if !exists { // Retention removed the step while a later step was waiting.
			continue
		}

		taken = append(taken, step.asRepairStep(lostByPatch))
	}

	return taken, nil
}

// asRepairStep sums up a run that alsbot requested to repair a failed patch: which hosts it reached, on which it helped, and what else
// it broke. The run is an undo, or a patch that puts undone versions back. lostByPatch contains the services and websites that the
// failed patch had already broken, which don't count as a cost of the step.
func (r *Run) asRepairStep(lostByPatch []string) failedhost.Taken {
	taken := failedhost.Taken{
		Packages: r.Request.Args[1:], // The first argument of an undo is the ID of the patch.
		Hosts:    strings.Split(r.Request.Flag(model.FlagNode), ","),
	}
	if osupdates.IsPatch(r.Request) {
		taken.Packages = r.Request.Args
		taken.PutsBack = true
		taken.Lost = r.lostNames()

		// Putting back worked if the installation went well on each host, all of which were failing before.
		wasNotPutBack := func(host string) bool { return !r.wasFailing(host) }
		taken.HasPutBack = !slices.ContainsFunc(taken.Hosts, wasNotPutBack)
	}

	attempts := r.attempts()
	traces := r.traces()
	for _, host := range taken.Hosts {
		attempt := attempts[host]
		trace := traces[host]
		if trace.Drained || trace.Changed {
			taken.Reached = append(taken.Reached, host)
		}

		isHealthyAfterPutBack := taken.PutsBack && trace.Healthy
		switch {
		// attempt.Gone contains the versions that the undo took off the host.
		case attempt.Result == failedhost.Helped || isHealthyAfterPutBack:
			taken.Passed = append(taken.Passed, host)
			taken.Helped = prose.Unique(append(taken.Helped, attempt.Gone...))
		case attempt.Result == failedhost.DidNotHelp:
			newlyLost := slices.DeleteFunc(attempt.Cost, func(name string) bool { return slices.Contains(lostByPatch, name) })
			taken.InVain = prose.Unique(append(taken.InVain, attempt.Gone...))
			taken.Cost = prose.Unique(append(taken.Cost, newlyLost...))
		}
	}

	return taken
}

// lostNames returns the names of the services, websites and other things that worked before this run changed a host, and not after.
func (r *Run) lostNames() (names []string) {
	for _, s := range r.Steps {
		for _, loss := range s.Services.Lost {
			names = append(names, loss.Name)
		}
	}
	return names
}

// concludeRepair ends the automatic undo of a failed patch. It finds out which hosts are repaired and which are still broken, and writes
// that outcome and the advice for people into patch, which the caller stores. last is the last automatic run, which just ended, and
// taken says what all those runs did. rollbacks contains the next steps for each host that is still out of service.
func concludeRepair(tx store.Tx, patch, last *Run, rollbacks map[string]machine.RollbackPlan, taken []failedhost.Taken) error {
	machines, err := machinestore.Of(tx, patch.Request.Cluster)
	if err != nil {
		return err
	}
	cases, err := machinestore.SuspectsOf(tx, patch.Request.Cluster)
	if err != nil {
		return err
	}

	outcome := failedhost.Outcome{
		Taken:   taken,
		Lost:    cases.LostIn(patch.ID),
		Sources: cases.SourcesIn(patch.ID),
		Down:    downtime(patch, last),
	}

	attempts := last.attempts()
	isAnyOut := false
	for _, host := range patch.affectedHosts(machines) {
		isOut := machines[host].IsOut()
		isAnyOut = isAnyOut || isOut

		// A host that was removed from the config has no record, which says nothing about its health. So it must have passed a step too.
		passedStep := slices.ContainsFunc(taken, func(t failedhost.Taken) bool { return slices.Contains(t.Passed, host) })
		isBack := passedStep && !isOut
		needsNoUndo := rollbacks[host].Works || attempts[host].Result == failedhost.Needless
		if isBack || needsNoUndo {
			outcome.Repaired = append(outcome.Repaired, host)
		} else {
			outcome.Broken = append(outcome.Broken, host)
		}
	}

	// Held lists the versions that stay held back as suspect, and Keeping the healthy hosts that still have them.
	outcome.Held = cases.HeldBy(patch.ID, !isAnyOut)
	outcome.Lacking, outcome.Missing = patch.missingUpdates(outcome)
	outcome.Keeping = patch.healthyHostsWithVersions(outcome.Held)
	patch.Repair = failedhost.Progress{Steps: patch.Repair.Steps, Over: true, Works: len(outcome.Broken) == 0}

	if len(outcome.Broken) > 0 {
		patch.handOver(&outcome, last, rollbacks, machines[outcome.Broken[0]])
	} else {
		hasWorkLeft := outcome.Missing > 0 || isAnyOut
		patch.Next = outcome.Advice(patch.Request.Cluster, patch.ID, patch.runToRetry(hasWorkLeft))
	}

	patch.Rechecked = &Later{At: last.Ended, Text: outcome.String()}
	return nil
}

// runToRetry returns the ID of the run whose retry does what is left after this patch was repaired, or "" if nothing is left.
// hasWorkLeft is true if the patch's own cluster still lacks updates, or has a host that is out of service.
func (r *Run) runToRetry(hasWorkLeft bool) string {
	switch {
	// The patch is part of a change on a group of clusters, and wasn't its last cluster.
	case r.Sequence != nil && r.Sequence.Nth < r.Sequence.Of: // The later clusters of the sequence wait too.
		return r.Sequence.Run
	case hasWorkLeft:
		return r.ID
	default:
		return ""
	}
}

// handOver hands an automatic undo that didn't repair all hosts over to people. It sets the failed patch's advice to the next step for
// the first host that is still broken. If something kept the last automatic run, last, from finishing, it adds that reason to outcome.
// record says what that host still needs.
func (r *Run) handOver(outcome *failedhost.Outcome, last *Run, rollbacks map[string]machine.RollbackPlan, record machine.Record) {
	host := outcome.Broken[0]
	result := last.attempts()[host].Result
	undoRanToEnd := result == failedhost.DidNotHelp || result == failedhost.AllExcluded
	hasPutBack := osupdates.IsPatch(last.Request) && last.wasFailing(host)
	if !undoRanToEnd && !hasPutBack {
		outcome.Blocker = last.Why()
	}

	rollback, hasRollback := rollbacks[host]
	isOnlyDrained := record.Has(machine.Drained) && !record.Has(machine.Unfinished)
	// A lost run, whose outcome is unknown, blocks the queue, so no repair could start.
	isQueueFree := last.State != Lost
	switch {
	case isQueueFree && hasRollback:
		outcome.Rollback = rollback
		r.Repair.Host = host
		r.Next = failedhost.Advice(rollback, model.Advice{})
	case isQueueFree && isOnlyDrained:
		outcome.OnlyDrained = true
		r.Next = model.OfferTo("put "+host+" back in service", r.Cluster.Command("undrain", host))
	default:
		r.Next = model.OfferTo("see what the last undo did", model.Typed("run "+last.ID))
	}
}

// healthyHostsWithVersions returns the hosts on which a patch installed at least one of the package versions, and which didn't fail.
func (r *Run) healthyHostsWithVersions(versions []string) (hosts []string) {
	failed := r.packagesOfFailedHosts()
	isListed := func(software model.Software) bool { return slices.Contains(versions, software.String()) }
	for _, s := range r.Steps {
		_, hasFailed := failed[s.Step.Node]
		isBegunInstallation := osupdates.IsInstallation(s.Step) && s.Begun
		if hasFailed || !isBegunInstallation {
			continue
		}

		if slices.ContainsFunc(osupdates.InstalledBy(s.Step), isListed) {
			hosts = append(hosts, s.Step.Node)
		}
	}
	return hosts
}

// affectedHosts returns the hosts that a patch broke, followed by the other hosts that it left drained or half changed.
func (r *Run) affectedHosts(machines map[string]machine.Record) []string {
	keepsOutOfService := func(item machine.Item) bool {
		isUnfinishedOrDrained := item.Kind == machine.Unfinished || item.Kind == machine.Drained
		return item.Run == r.ID && isUnfinishedOrDrained
	}

	hosts := r.brokenHosts()
	for _, host := range r.Cluster.NodeNames() {
		if slices.ContainsFunc(machines[host].Items, keepsOutOfService) {
			hosts = append(hosts, host)
		}
	}
	return prose.Unique(hosts)
}

// downtime returns the time from the patch's first installation on a broken host to the end of the last step of the repair.
func downtime(patch, last *Run) (longest time.Duration) {
	broken := patch.brokenHosts()
	for _, s := range patch.Steps {
		isStartedInstallation := osupdates.IsInstallation(s.Step) && !s.Started.IsZero()
		if isStartedInstallation && slices.Contains(broken, s.Step.Node) {
			longest = max(longest, last.Ended.Sub(s.Started))
		}
	}
	return longest
}

// missingUpdates returns the hosts that lack updates of a failed patch after its automatic undo, and the number of those updates.
// An update is missing if it was never sent to a host, or if undoing it didn't help and something else repaired the host.
// Versions that stay held back as suspect don't count, because no run may install them.
func (r *Run) missingUpdates(outcome failedhost.Outcome) (hosts []string, count int) {
	var undoneInVain []string
	for _, taken := range outcome.Taken {
		undoneInVain = append(undoneInVain, taken.InVain...)
	}

	var versions []string
	for _, s := range r.Steps {
		if !osupdates.IsInstallation(s.Step) {
			continue
		}

		for _, software := range osupdates.InstalledBy(s.Step) {
			version := software.String()
			wasUndone := slices.Contains(outcome.Repaired, s.Step.Node) && slices.Contains(undoneInVain, version)
			isMissing := !s.Sent || wasUndone
			if isMissing && !slices.Contains(outcome.Held, version) {
				hosts = append(hosts, s.Step.Node)
				versions = append(versions, version)
			}
		}
	}

	return prose.Unique(hosts), len(prose.Unique(versions))
}
