package aptpins

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file contains the passes that come before a result, so that the hosts are protected when people read it.

var errRehearsed = errors.New("the end of the run was only rehearsed")

// End ends a run with the transition function end. Before that, it pins the versions that the end will hold back, and it adds a warning
// to the result for pins that don't work. v is the run's verdict, if it has one, and silent contains the hosts that it couldn't reach.
func (k *Keeper) End(ctx context.Context, r runs.Run, v model.Verdict, silent []string, end func(store.Tx, *runs.Run) error) error {
	p := pass{ending: r, silent: setOf(r.Request.Cluster, silent)}
	if k.mayChangeList(r, v) {
		p.predicted = k.predictHeldCases(ctx, r, end)
	}

	if p.predicted != nil {
		p.stale = k.staleHosts(ctx, r.Request.Cluster, v.Data, p.predicted)
		k.makeBriefPass(ctx, p)
		defer k.wakeUp()
	}

	_, err := k.planner.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, current *runs.Run) error {
		if err := end(tx, current); err != nil {
			return err
		}
		if len(p.predicted) == 0 || current.Verdict == nil {
			return nil
		}
		return warnOfLeaks(tx, current)
	})

	return err
}

// predictHeldCases returns the list of held versions as the transition function end will leave it, or nil if that can't be found out.
// Only the end itself knows what it holds back, so it is tried once in a transaction that is rolled back.
func (k *Keeper) predictHeldCases(ctx context.Context, r runs.Run, end func(store.Tx, *runs.Run) error) (predicted cases) {
	readAndRollBack := func(tx store.Tx, _ *runs.Run) error {
		if held, err := machinestore.Suspects(tx); err == nil {
			predicted = held
		}
		return errRehearsed
	}

	// If the trial fails for another reason, the real end fails too, and reports the error.
	_, _ = runs.NewLedger(k.st, readAndRollBack).Transition(ctx, r.ID, runs.System, end)
	return predicted
}

// wakeUp makes Run start a pass soon. It doesn't block.
func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// mayChangeList reports whether the end of a run may hold a version back or release one.
func (k *Keeper) mayChangeList(r runs.Run, v model.Verdict) bool {
	hasPlainHosts := len(k.busy) > 0
	isRoll := r.Plan != nil && r.Plan.Roll != nil
	if !hasPlainHosts || !isRoll || r.Effect == model.Read {
		return false
	}

	mayHoldBack := v.Outcome != model.Succeeded || r.Cancel != nil
	suspects := r.Cluster.Suspects
	involvesSuspects := len(suspects.Held) > 0 || len(suspects.Allowed) > 0
	return mayHoldBack || involvesSuspects || osupdates.IsUndo(r.Request)
}

// warnOfLeaks adds warnings to a run's verdict for the hosts on which apt would install a held version in spite of the pins. It covers
// the leaks that were found since the run started, and after an undo also the older leaks.
func warnOfLeaks(tx store.Tx, r *runs.Run) error {
	machines, err := machinestore.States(tx, r.Request.Cluster)
	if err != nil {
		return err
	}

	list := openitem.List{Cluster: r.Request.Cluster, Hosts: true}
	for _, host := range r.Cluster.NodeNames() {
		leak := machines[host].Pinning.Leak
		concernsRun := osupdates.IsUndo(r.Request) || !leak.Since.Before(r.Started)
		if leak.Lasts() && concernsRun {
			list.Items = append(list.Items, leak.Shown(host))
		}
	}

	verdict := r.Verdict
	statements := list.Statements()
	for _, statement := range statements[:min(len(statements), model.MaxProblems)] {
		warning := statement.Sentence() + " " + statement.ByHand
		verdict.Concern = true
		verdict.Summary += " " + warning
		verdict.Warnings = append(slices.Clip(verdict.Warnings), warning)
	}

	return nil
}

// AfterReading makes a pass after the hosts or the updates of a cluster were read, and reports whether open items may have changed.
// reading is what was read, and silent contains the hosts that the reading couldn't reach.
func (k *Keeper) AfterReading(ctx context.Context, cluster string, reading model.Data, silent []string) bool {
	isPlainHosts := k.busy[cluster] != nil
	hasReadHosts := reading.Roles != nil || reading.OS != nil
	if !isPlainHosts || !hasReadHosts {
		return false
	}

	held, err := k.readHeldCases(ctx)
	if err != nil {
		return false
	}

	p := pass{only: []string{cluster}, silent: setOf(cluster, silent)}
	if len(held) > 0 {
		p.only = append(p.only, k.cfg.Machines().Sharing(cluster)...)
	}
	if len(held) > 0 || reading.OS != nil {
		p.stale = k.staleHosts(ctx, cluster, reading, held)
	}

	return k.makeBriefPass(ctx, p)
}

// staleHosts returns the hosts whose records of pins may be stale after a reading: their pins or packages changed, they may be back, a
// person may have fixed their leak, or they are unhealthy and may have got a held version.
func (k *Keeper) staleHosts(ctx context.Context, cluster string, reading model.Data, held cases) map[machine.Name]bool {
	var machines machine.Cluster
	_ = k.st.View(ctx, func(tx store.Tx) (err error) { // The pass reads the same records, and reports an error.
		machines, err = machinestore.States(tx, cluster)
		return err
	})

	var hosts []string
	if reading.OS != nil {
		for _, node := range reading.OS.Nodes {
			if node.Pins != nil && node.PinStamp != machines[node.Node].Pinning.Stamp {
				hosts = append(hosts, node.Node)
			}
		}
	}
	if reading.Roles == nil {
		return setOf(cluster, hosts)
	}

	for host, state := range machines {
		lastCallWasFaulty := state.Pinning.Silent || state.Pinning.Leak.Lasts()

		// An installed version has no pin, and needs one as soon as a person follows the advice to downgrade it.
		mayHaveDowngraded := len(state.Pinning.Has) > 0 && len(state.Processes.Old) > 0 && state.PinStamp != ""

		keepsOldPackages := func(item machine.ClusterItem) bool { return state.Keeps(item.InstalledBy()) }
		canBeUndone := !state.Left.IsOut() && slices.ContainsFunc(held[cluster], keepsOldPackages)
		mayNeedUndo := canBeUndone && isUnhealthy(reading, host)

		if lastCallWasFaulty || mayHaveDowngraded || mayNeedUndo {
			hosts = append(hosts, host)
		}
	}

	return setOf(cluster, hosts)
}

// isUnhealthy reports whether a reading of the roles found a host unhealthy, or found a failed service on it.
func isUnhealthy(reading model.Data, host string) bool {
	if healthy := reading.Roles.Healthy; healthy != nil && !slices.Contains(*healthy, host) {
		return true
	}

	isFailedServiceOfHost := func(item machine.ShownItem) bool { return item.Kind == machine.FailedService && item.Node == host }
	return slices.ContainsFunc(reading.OpenItems, isFailedServiceOfHost)
}

// setOf returns some hosts of a cluster as a set of full names.
func setOf(cluster string, hosts []string) map[machine.Name]bool {
	set := map[machine.Name]bool{}
	for _, host := range hosts {
		set[machine.Name{Cluster: cluster, Node: host}] = true
	}
	return set
}
