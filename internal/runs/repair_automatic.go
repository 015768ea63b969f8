package runs

import (
	"errors"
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
// It is created in the transaction that ends the patch or the step before, so a crash neither loses nor repeats one.
// The patch keeps the list of the steps, and gets their outcome.

// continueRepair requests the next automatic step after a run that has ended, or records that none follows.
func continueRepair(tx store.Tx, ended *Run) (err error) {
	patch := *ended
	if isStep := ended.After != "" && (osupdates.IsUndo(ended.Request) || osupdates.IsPatch(ended.Request)); isStep {
		if patch, _, err = Get(tx, ended.After); err != nil || !patch.Repair.InProgress() {
			return err
		}
	} else if ended.Repair.Host == "" || ended.Verdict == nil || !osupdates.UndoesFailures(*ended.Plan) {
		return nil
	}

	ways, err := machinestore.RollbackPlans(tx, patch.Request.Cluster)
	taken, unread := stepsTaken(tx, patch)
	if err = errors.Join(err, unread); err != nil {
		return err
	}

	switch next, found := failedhost.Automatic(ways, patch.ID, patch.brokenHosts(), taken); {
	case found && ended.mayBeFollowed():
		err = requestStep(tx, &patch, ended, next)
	case len(taken) == 0:
		return nil
	default:
		err = concludeRepair(tx, &patch, ended, ways, taken)
	}

	if patch.ID == ended.ID {
		*ended = patch
	}

	return errors.Join(err, Post(tx, Outgoing{Kind: PostRun, Run: patch.ID}), amend(tx, patch.ID, func(r *Run) {
		r.Repair, r.Rechecked = patch.Repair, patch.Rechecked
		r.advise(patch.Next)
	}))
}

// mayBeFollowed reports whether alsbot knows how a run has ended, and whether nothing and nobody has stopped it.
func (r *Run) mayBeFollowed() bool {
	isKnown := (r.State == Failed || r.State == Succeeded) && !slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Unknown })
	if !isKnown || r.Cancel != nil {
		return false
	}
	for _, a := range r.attempts() {
		if a.Result == failedhost.NeedsMore || a.Result == failedhost.Needless || a.Result == failedhost.AllExcluded {
			return true
		}
	}
	return !r.Started.IsZero()
}

// brokenHosts returns the hosts that were healthy before a patch, and have failed with its packages. A site that was lost during
// the turn of another host may depend on that one.
func (r *Run) brokenHosts() (hosts []string) {
	for host, got := range r.packagesOfFailedHosts() {
		isShared := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Step.Turn.Node == host && len(s.Services.Beside) > 0 })
		if len(got) > 0 && !r.wasUnhealthy(host) && !isShared {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// requestStep creates the run of a step. It takes the place in the queue that the run before it had, so no other change comes between.
func requestStep(tx store.Tx, patch, before *Run, a failedhost.Action) (err error) {
	req := model.Request{
		Operation: osupdates.Undo.Name, Cluster: a.Cluster, Args: append([]string{a.Run}, a.Packages...),
		Flags: map[string][]string{model.FlagNode: {strings.Join(a.Hosts, ",")}},
	}
	if a.Verb == failedhost.Install {
		req = osupdates.PutBackRequest(a.Cluster, a.Packages, a.Hosts)
	}

	req.Reason = "run " + patch.ID + " has failed"
	step := Run{
		ID: NewID(fmt.Sprint(patch.ID, "/undo/", len(patch.Repair.Steps))), Text: req.Command(), Request: req, Effect: model.Restart,
		By: System, State: Planned, Asked: time.Now().UTC().Round(0), After: patch.ID,
		Origin: Origin{Channel: patch.Origin.Channel, Thread: patch.Origin.Thread},
	}
	patch.Repair.Steps = append(slices.Clip(patch.Repair.Steps), step.ID)
	patch.Next = failedhost.WhileInProgress(step.ID)
	if before.ID != patch.ID {
		err = amend(tx, before.ID, func(r *Run) {
			r.Repair.Host = ""
			r.advise(failedhost.AfterStep(step.ID))
		})
	}

	return errors.Join(err, EnqueueAt(tx, &step, before.Queued), Create(tx, &step))
}

// stepsTaken returns what the automatic steps after a patch have done.
func stepsTaken(tx store.Tx, patch Run) (all []failedhost.Taken, _ error) {
	lost := patch.lostNames()
	for _, id := range patch.Repair.Steps {
		step, isKept, err := Get(tx, id)
		if err != nil {
			return nil, err
		}

		if !isKept { // Retention has removed it while a later step was waiting.
			continue
		}

		t := failedhost.Taken{Packages: step.Request.Args[1:], Hosts: strings.Split(step.Request.Flag(model.FlagNode), ",")}
		if osupdates.IsPatch(step.Request) {
			t.Packages, t.PutsBack = step.Request.Args, true
			t.Lost = step.lostNames()
			t.HasPutBack = !slices.ContainsFunc(t.Hosts, func(host string) bool { return !step.wasFailing(host) })
		}

		attempts, traces := step.attempts(), step.traces()
		for _, host := range t.Hosts {
			if traces[host].Drained || traces[host].Changed {
				t.Reached = append(t.Reached, host)
			}
			if a := attempts[host]; a.Result == failedhost.Helped || t.PutsBack && traces[host].Healthy {
				t.Passed = append(t.Passed, host)
				t.Helped = prose.Unique(append(t.Helped, a.Gone...))
			} else if a.Result == failedhost.DidNotHelp {
				t.InVain = prose.Unique(append(t.InVain, a.Gone...))
				t.Cost = prose.Unique(append(t.Cost, slices.DeleteFunc(a.Cost, func(name string) bool { return slices.Contains(lost, name) })...))
			}
		}

		all = append(all, t)
	}

	return all, nil
}

// lostNames returns all that the comparisons of a run have found missing.
func (r *Run) lostNames() (names []string) {
	for _, s := range r.Steps {
		for _, loss := range s.Services.Lost {
			names = append(names, loss.Name)
		}
	}
	return names
}

// concludeRepair gives a patch the outcome of its automatic steps, the last of which has just ended.
func concludeRepair(tx store.Tx, patch, last *Run, ways map[string]machine.RollbackPlan, taken []failedhost.Taken) error {
	machines, err := machinestore.Of(tx, patch.Request.Cluster)
	cases, unread := machinestore.SuspectsOf(tx, patch.Request.Cluster)
	o := failedhost.Outcome{Taken: taken, Lost: cases.LostIn(patch.ID), Sources: cases.SourcesIn(patch.ID), Down: downtime(patch, last)}
	attempts, isAnyOut := last.attempts(), false

	for _, host := range patch.leftHosts(machines) {
		isOut := machines[host].IsOut()
		// A host that has left the config has no record, which says nothing about its health.
		isBack := !isOut && slices.ContainsFunc(taken, func(t failedhost.Taken) bool { return slices.Contains(t.Passed, host) })
		if !isBack && !ways[host].Works && attempts[host].Result != failedhost.Needless {
			o.Broken = append(o.Broken, host)
		} else {
			o.Repaired = append(o.Repaired, host)
		}
		isAnyOut = isAnyOut || isOut
	}

	o.Held = cases.HeldBy(patch.ID, !isAnyOut)
	o.Lacking, o.Missing = patch.missing(o)
	o.Keeping = patch.passedWith(o.Held)
	patch.Repair = failedhost.Progress{Steps: patch.Repair.Steps, Over: true, Works: len(o.Broken) == 0}

	switch place := patch.Sequence; {
	case len(o.Broken) > 0:
		patch.handOver(&o, last, ways, machines[o.Broken[0]])
	case place != nil && place.Nth < place.Of: // The later clusters wait too.
		patch.Next = o.Advice(patch.Request.Cluster, patch.ID, place.Run)
	case o.Missing > 0 || isAnyOut:
		patch.Next = o.Advice(patch.Request.Cluster, patch.ID, patch.ID)
	default:
		patch.Next = o.Advice(patch.Request.Cluster, patch.ID, "")
	}

	patch.Rechecked = &Later{At: last.Ended, Text: o.String()}
	return errors.Join(err, unread)
}

// handOver gives a patch the step that a person has to take for the first host that is still broken. record is that host's.
func (r *Run) handOver(o *failedhost.Outcome, last *Run, ways map[string]machine.RollbackPlan, record machine.Record) {
	host := o.Broken[0]
	hasPutBack := osupdates.IsPatch(last.Request) && last.wasFailing(host)
	if result := last.attempts()[host].Result; result != failedhost.DidNotHelp && result != failedhost.AllExcluded && !hasPutBack {
		o.Blocker = last.Why()
	}

	switch w, found := ways[host]; {
	case last.State != Lost && found:
		r.Repair.Host = host
		o.Rollback, r.Next = w, failedhost.Advice(w, model.Advice{})
	case last.State != Lost && record.Has(machine.Drained) && !record.Has(machine.Unfinished):
		o.OnlyDrained = true
		r.Next = model.Offer("To put "+host+" back in service, type %s.", r.Cluster.Command("undrain", host))
	default:
		r.Next = model.Offer("To see what the last undo did, type %s.", model.Typed("run "+last.ID))
	}
}

// passedWith returns the hosts that have passed a patch with one of some versions.
func (r *Run) passedWith(versions []string) (hosts []string) {
	failed := r.packagesOfFailedHosts()
	isAmong := func(one model.Software) bool { return slices.Contains(versions, one.String()) }
	for _, s := range r.Steps {
		_, hasFailed := failed[s.Step.Node]
		if !hasFailed && osupdates.IsInstallation(s.Step) && s.Begun && slices.ContainsFunc(osupdates.InstalledBy(s.Step), isAmong) {
			hosts = append(hosts, s.Step.Node)
		}
	}
	return hosts
}

// leftHosts returns the hosts that a patch has broken, and the others that it has left out of service.
func (r *Run) leftHosts(machines map[string]machine.Record) []string {
	isLeft := func(item machine.Item) bool {
		return item.Run == r.ID && (item.Kind == machine.Unfinished || item.Kind == machine.Drained)
	}
	others := slices.DeleteFunc(r.Cluster.NodeNames(), func(host string) bool { return !slices.ContainsFunc(machines[host].Items, isLeft) })
	return prose.Unique(append(r.brokenHosts(), others...))
}

// downtime returns the time from the first installation on a broken host to the end of the last undo.
func downtime(patch, last *Run) (longest time.Duration) {
	broken := patch.brokenHosts()
	for _, s := range patch.Steps {
		if osupdates.IsInstallation(s.Step) && slices.Contains(broken, s.Step.Node) && !s.Started.IsZero() {
			longest = max(longest, last.Ended.Sub(s.Started))
		}
	}
	return longest
}

// missing returns the hosts that lack updates of a patch after its repair, and how many of those a new run may install.
func (r *Run) missing(o failedhost.Outcome) (hosts []string, count int) {
	var undone, versions []string
	for _, t := range o.Taken {
		undone = append(undone, t.InVain...)
	}

	for _, s := range r.Steps {
		if !osupdates.IsInstallation(s.Step) {
			continue
		}
		for _, one := range osupdates.InstalledBy(s.Step) {
			lacks := !s.Sent || slices.Contains(o.Repaired, s.Step.Node) && slices.Contains(undone, one.String())
			if lacks && !slices.Contains(o.Held, one.String()) {
				hosts, versions = append(hosts, s.Step.Node), append(versions, one.String())
			}
		}
	}

	return prose.Unique(hosts), len(prose.Unique(versions))
}
