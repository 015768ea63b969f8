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

// End ends a run with the transition function end. If the end will hold package versions back, as after a bad update, End first pins
// them in apt. So the hosts are protected when people read the result, which gets a warning for each pin that doesn't work.
// v is the run's verdict, if it has one, and silent contains the hosts that the run couldn't reach.
func (k *Keeper) End(ctx context.Context, r runs.Run, v model.Verdict, silent []string, end func(store.Tx, *runs.Run) error) error {
	p := pass{ending: r, silent: setOf(r.Request.Cluster, silent)}
	if k.mayChangeList(r, v) {
		p.predicted = k.predictHeldVersions(ctx, r, end)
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

// predictHeldVersions returns which package versions will be held back once the transition function end has ended a run, or nil if that
// can't be found out. Only end itself knows what it holds back, so it is tried once in a transaction that is rolled back.
func (k *Keeper) predictHeldVersions(ctx context.Context, r runs.Run, end func(store.Tx, *runs.Run) error) (predicted cases) {
	readAndRollBack := func(tx store.Tx, _ *runs.Run) error {
		if held, err := machinestore.Suspects(tx); err == nil {
			predicted = held
		}
		return errRehearsed
	}

	// If this attempt fails for another reason, the real end fails too, and reports the error.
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

// mayChangeList reports whether the end of a run may change the list of bad package versions that alsbot holds back. Only a roll can do
// that, which is a change that goes from host to host. A failed patch may add a version, and a successful retry may release one.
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

// warnOfLeaks adds warnings to a run's verdict for the hosts with a leak: apt would install a bad version there in spite of the pins.
// It covers the leaks that were found since the run started, and after an undo also the older leaks.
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

// AfterReading updates a cluster's apt pins after a command such as `status` or `os status` read its hosts. It reports whether any host
// needed that, in which case the cluster's open items may have changed. silent contains the hosts that the command couldn't reach.
func (k *Keeper) AfterReading(ctx context.Context, cluster string, reading model.Data, silent []string) bool {
	isPlainHosts := k.busy[cluster] != nil
	// Roles contains the health of the hosts, and OS their updates.
	hasReadHosts := reading.Roles != nil || reading.OS != nil
	if !isPlainHosts || !hasReadHosts {
		return false
	}

	held, err := k.readHeldVersions(ctx)
	if err != nil {
		return false
	}

	p := pass{only: []string{cluster}, silent: setOf(cluster, silent)}
	// Another cluster may manage the pins of a machine that both list.
	if len(held) > 0 {
		p.only = append(p.only, k.cfg.Machines().Sharing(cluster)...)
	}
	if len(held) > 0 || reading.OS != nil {
		p.stale = k.staleHosts(ctx, cluster, reading, held)
	}

	return k.makeBriefPass(ctx, p)
}

// staleHosts returns the hosts whose apt pins must be written again after a check of the cluster, even if the same versions are held back.
// A host qualifies if its pins or packages changed, or if its last attempt got no answer or left a pin that doesn't work.
// It also qualifies if a person may have downgraded a bad version there, or if it is unhealthy and may have got one.
func (k *Keeper) staleHosts(ctx context.Context, cluster string, reading model.Data, held cases) map[machine.Name]bool {
	var machines machine.Cluster
	_ = k.st.View(ctx, func(tx store.Tx) (err error) { // The caller reads the same records later, and reports an error.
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
	// The remaining cases need a check of the hosts' health.
	if reading.Roles == nil {
		return setOf(cluster, hosts)
	}

	for host, state := range machines {
		lastCallWasFaulty := state.Pinning.Silent || state.Pinning.Leak.Lasts()

		// An installed version has no pin, and needs one as soon as a person follows the advice to downgrade it.
		// Has lists the bad versions that are installed. Processes.Old lists the processes whose files have been replaced.
		mayHaveDowngraded := len(state.Pinning.Has) > 0 && len(state.Processes.Old) > 0 && state.PinStamp != ""

		// An undo needs the old packages that the patch kept on the host.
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
