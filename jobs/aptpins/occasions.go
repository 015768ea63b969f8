package aptpins

import (
	"cmp"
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

// This file has the passes that come before a result, so that the hosts are protected when people read it.

var errRehearsed = errors.New("the end of the run was only rehearsed")

// End ends a run by the transition end, after it has pinned what that will hold back. The result names the pins that don't hold.
// v is the run's verdict, if it has one, and silent has the hosts that it couldn't reach.
func (k *Keeper) End(ctx context.Context, r runs.Run, v model.Verdict, silent []string, end func(store.Tx, *runs.Run) error) error {
	p := pass{ending: r, silent: setOf(r.Request.Cluster, silent)}
	if k.mayChangeList(r, v) {
		// Only the end itself knows what it holds back, so it runs once in a transaction that is rolled back.
		// If that fails, so does the real one.
		_, _ = runs.NewLedger(k.st, func(tx store.Tx, _ *runs.Run) error {
			all, err := machinestore.Suspects(tx)
			if err == nil {
				p.predicted = all
			}
			return errRehearsed
		}).Transition(ctx, r.ID, runs.System, end)
	}

	if p.predicted != nil {
		p.stale = k.staleHosts(ctx, r.Request.Cluster, v.Data, p.predicted)
		k.followBriefly(ctx, p)
		defer k.wakeUp()
	}

	_, err := k.planner.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, now *runs.Run) error {
		if err := end(tx, now); err != nil || len(p.predicted) == 0 || now.Verdict == nil {
			return err
		}
		return remark(tx, now)
	})

	return err
}

func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// mayChangeList reports whether the end of a run may hold a version back or release one.
func (k *Keeper) mayChangeList(r runs.Run, v model.Verdict) bool {
	if len(k.busy) == 0 || r.Effect == model.Read || r.Plan == nil || r.Plan.Roll == nil {
		return false
	}
	held := r.Cluster.Suspects
	return v.Outcome != model.Succeeded || r.Cancel != nil || osupdates.IsUndo(r.Request) || len(held.Held)+len(held.Allowed) > 0
}

// remark adds to a run's result the leaks of its cluster that its end has found.
func remark(tx store.Tx, r *runs.Run) error {
	machines, err := machinestore.States(tx, r.Request.Cluster)
	list := openitem.List{Cluster: r.Request.Cluster, Hosts: true}
	for _, host := range r.Cluster.NodeNames() {
		if leak := machines[host].Pinning.Leak; leak.Lasts() && (osupdates.IsUndo(r.Request) || !leak.Since.Before(r.Started)) {
			list.Items = append(list.Items, leak.Shown(host))
		}
	}

	statements := list.Statements()
	for _, s := range statements[:min(len(statements), model.MaxProblems)] {
		v, text := r.Verdict, s.Sentence()+" "+s.ByHand
		v.Concern = true
		v.Summary += " " + text
		v.Warnings = append(slices.Clip(v.Warnings), text)
	}

	return err
}

// AfterReading makes a pass after the hosts or the updates of a cluster were read, and reports whether open items may have changed.
// silent has the hosts that the reading couldn't reach.
func (k *Keeper) AfterReading(ctx context.Context, cluster string, d model.Data, silent []string) bool {
	if k.busy[cluster] == nil || d.Roles == nil && d.OS == nil {
		return false
	}

	all, err := k.held(ctx)
	p := pass{only: []string{cluster}, silent: setOf(cluster, silent)}
	if len(all) > 0 {
		p.only = append(p.only, k.cfg.Machines().Sharing(cluster)...)
	}
	if len(all) > 0 || d.OS != nil {
		p.stale = k.staleHosts(ctx, cluster, d, all)
	}

	return err == nil && k.followBriefly(ctx, p)
}

// staleHosts returns the hosts whose records a reading puts in doubt: their pins or packages have changed, they are back, a person may have
// closed their leak, or they fail and may have got a held version.
func (k *Keeper) staleHosts(ctx context.Context, cluster string, d model.Data, all cases) map[machine.Name]bool {
	var machines machine.Cluster
	_ = k.st.View(ctx, func(tx store.Tx) (err error) { // The pass reads the same records, and reports an error.
		machines, err = machinestore.States(tx, cluster)
		return err
	})

	var hosts []string
	for _, n := range cmp.Or(d.OS, &model.OSReading{}).Nodes {
		if n.Pins != nil && n.PinStamp != machines[n.Node].Pinning.Stamp {
			hosts = append(hosts, n.Node)
		}
	}

	for host, s := range machines {
		canGoBack := !s.Left.IsOut() && slices.ContainsFunc(all[cluster], func(c machine.ClusterItem) bool { return s.Keeps(c.InstalledBy()) })
		// An installed version has no pin, and needs one as soon as a person follows the advice to take it back.
		mayHaveGoneBack := len(s.Pinning.Has) > 0 && len(s.Processes.Old) > 0 && s.PinStamp != ""
		if d.Roles != nil && (s.Pinning.Silent || mayHaveGoneBack || s.Pinning.Leak.Lasts() || canGoBack && fails(d, host)) {
			hosts = append(hosts, host)
		}
	}

	return setOf(cluster, hosts)
}

func fails(d model.Data, host string) bool {
	return d.Roles.Healthy != nil && !slices.Contains(*d.Roles.Healthy, host) ||
		slices.ContainsFunc(d.OpenItems, func(item machine.ShownItem) bool { return item.Kind == machine.FailedService && item.Node == host })
}

func setOf(cluster string, hosts []string) map[machine.Name]bool {
	set := map[machine.Name]bool{}
	for _, host := range hosts {
		set[machine.Name{Cluster: cluster, Node: host}] = true
	}
	return set
}
