package report

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/machine"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/present/audience"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file reads the records of a cluster's machines, with their open items.

// OpenItems returns the open items of a cluster's machines, the most urgent first.
func OpenItems(tx store.Tx, cfg *config.Config, in config.Cluster) ([]machine.ShownItem, error) {
	machines, err := machinestore.States(tx, in.Name)
	list := openitem.List{Cluster: in.Name, Hosts: in.IsHosts()}
	heads := map[string]runs.Run{"": {}}
	items := machines.Items(in.HostNames(), in.Roll.Ignore)
	suspects, unread := machinestore.SuspectsOf(tx, in.Name)
	err = errors.Join(err, unread)
	suspects, unread = machinestore.Current(tx, in.Name, suspects)
	err = errors.Join(err, unread)
	for _, item := range suspects {
		for _, shown := range failedhost.Shown(item, machines[item.FailedHost].Left.IsOut()) {
			shown.Spread = machines.SpreadOf(in.Name, in.HostNames(), item)
			items = append(items, shown)
		}
	}

	patchedBy := sync.OnceValue(func() string { return configured.PatchSchedule(cfg, in).Name })
	for _, item := range items {
		run, known := heads[item.Run]
		if !known {
			run, _, unread = runs.Head(tx, item.Run)
			err = errors.Join(err, unread)
			heads[item.Run] = run
		}

		isConfigured := func(p config.Procedure) bool {
			return p.Name == item.Procedure && (len(p.Clusters) == 0 || slices.Contains(p.Clusters, in.Name))
		}
		if item.Kind == machine.LeftOut && run.ID == "" && !slices.ContainsFunc(cfg.Procedures, isConfigured) {
			continue // Nobody could run the procedure here, or acknowledge its run.
		}

		item.RunText = run.Brief()
		item.RunState = string(run.State)
		item.OfUndo = osupdates.IsUndo(run.Request)
		item.AtWork = run.ID != "" && !run.State.Final()
		item.Rebooting = item.AtWork && machines[item.Node].RebootingIn == item.Run
		item.Acknowledged = run.Settled != nil && machines[item.Node].Left.Baseline == nil
		awaitsReboot := item.Kind == machine.NeedsReboot || item.Remedy == machine.ByReboot
		item.RunsAlsbot = awaitsReboot && ownhost.Has(machines[item.Node].Reboot.BootID) &&
			!configured.SelfReboot(cfg, in).HoldsOn(item.Node) && !byHand(cfg, in, item.Node, item.Item)
		item.ByHand = item.ByHand || item.RunsAlsbot || byHand(cfg, in, item.Node, item.Item)
		if run.ID != "" && run.Request.Cluster != in.Name { // The procedure may not exist on this cluster.
			item.CatchUp = ""
		}
		if item.Kind == machine.Drained && run.ID != "" {
			noteDrainer(cfg, in, run.Request.Cluster, &item)
		}

		if item.Run != "" && !mayQuote(cfg, in, run) {
			item.RunText = ""
			item.Command = ""
			item.Procedure = ""
			item.CatchUp = ""
		}

		if in.IsHosts() && slices.Contains([]machine.Kind{machine.Updates, machine.OldCode, machine.NeedsReboot}, item.Kind) {
			item.Schedule = patchedBy()
		}

		list.Items = append(list.Items, item)
	}

	unread = errors.Join(addRollbackPlans(tx, cfg, in, list.Items), addRestartRisks(tx, cfg, in, machines, list.Items))
	return list.WithSpread().WithNext(), errors.Join(err, unread)
}

// ItemsFor returns the open items with which a request is judged. Those of `status` and `nodes` also say what is on plan or muted.
// Without that, their screens would warn of each item.
func ItemsFor(tx store.Tx, cfg *config.Config, in config.Cluster, req model.Request) ([]machine.ShownItem, error) {
	op := ops.OperationOf(req)
	showsStatus := op.Family == status.Status.Family && op.Effect(req) == model.Read

	items, err := OpenItems(tx, cfg, in)
	if err != nil || len(items) == 0 || !showsStatus {
		return items, err
	}

	known, err := ReadWhole(tx, cfg, in, time.Now())
	if err != nil {
		return items, nil //nolint:nilerr // A damaged record of a backup mustn't keep anybody from seeing the hosts.
	}
	return known.Health(in.Now()).List.WithMutes(known.Items), nil
}

// addRollbackPlans gives the items of each victim its way back, also if the victim has failed under another name that the cluster's viewers
// may read. While a run is at work on a victim, or is lost there and blocks the queue, that run comes first.
func addRollbackPlans(tx store.Tx, cfg *config.Config, in config.Cluster, items []machine.ShownItem) (err error) {
	if !slices.ContainsFunc(items, machine.ShownItem.OutOfService) {
		return nil
	}

	lost, err := runs.LostRuns(tx, in.Name)
	for _, cluster := range prose.Unique(append([]string{in.Name}, cfg.Machines().Sharing(in.Name)...)) {
		ways, unread := machinestore.RollbackPlans(tx, cluster)
		err = errors.Join(err, unread)
		if len(lost) > 0 || cluster != in.Name && !audience.OfCluster(cfg, in.Name).MaySee(cluster) {
			continue
		}

		for failedHost, w := range ways {
			names := namesOf(cfg, machine.Name{Cluster: cluster, Node: failedHost})
			isOfFailedHost := func(item machine.ShownItem) bool {
				return slices.Contains(names, machine.Name{Cluster: in.Name, Node: item.Node})
			}
			if slices.ContainsFunc(items, func(item machine.ShownItem) bool { return item.AtWork && isOfFailedHost(item) }) {
				continue
			}

			for i, item := range items {
				if isOfFailedHost(item) && item.Rollback == nil && (item.IsUnhealthy() && item.Kind != machine.LeftOut || item.IsAboutPackages()) {
					items[i].Rollback = &w
				}
			}
		}
	}

	return err
}

// mayQuote reports whether the viewers of a cluster may read a run's command. A run that retention has removed may have belonged to
// any cluster that shares a machine.
func mayQuote(cfg *config.Config, in config.Cluster, r runs.Run) bool {
	if r.ID == "" {
		return audience.OfCluster(cfg, in.Name).MaySee(cfg.Machines().Sharing(in.Name)...)
	}
	return r.Request.Cluster == in.Name || audience.OfCluster(cfg, in.Name).MaySee(r.Request.Cluster)
}

// byHand reports whether alsbot's command for an item doesn't apply to a node.
func byHand(cfg *config.Config, in config.Cluster, node string, item machine.Item) bool {
	switch {
	case item.Kind == machine.NeedsReboot, item.Remedy == machine.ByReboot:
		return neverReboots(cfg, machine.Name{Cluster: in.Name, Node: node})
	case item.Kind == machine.Drained: // A procedure named undrain replaces alsbot's command, and no button may lead to it.
		return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return strings.HasPrefix(p.Name+" ", "undrain ") })
	}
	return false
}

// neverReboots reports whether os.never_reboot lists a node under any of its names.
func neverReboots(cfg *config.Config, node machine.Name) bool {
	return slices.ContainsFunc(namesOf(cfg, node), func(name machine.Name) bool {
		in, _ := cfg.Cluster(name.Cluster)
		return slices.Contains(in.OS.NeverReboot, name.Node)
	})
}

// OpenItems returns all open items: those of the machines, and those of the cluster as a whole.
func (c Cluster) OpenItems() openitem.List {
	all := slices.Clip(c.Items)
	for _, r := range c.Unfinished {
		all = append(all, machine.ShownItem{Kind: machine.Unfinished, Run: r.ID, RunText: r.Text, RunState: r.State})
	}
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: all}
}

// Unhealthy returns the machines that an open item keeps from counting as healthy.
func (c Cluster) Unhealthy() []string {
	return c.OpenItems().Where(machine.ShownItem.IsUnhealthy).Nodes()
}

// RolesSummary returns the last reading of the roles or hosts as a sentence. It returns "" in place of "All hosts are healthy" while
// an open item says otherwise.
func (c Cluster) RolesSummary() string {
	count := c.Roles.roles()
	if c.Roles == nil || c.IsHosts() && count != nil && count.Down == 0 && len(c.Unhealthy()) > 0 {
		return ""
	}
	return c.Roles.Summary
}

// HasItemOf reports whether a run has left an item of a kind.
func (c Cluster) HasItemOf(run string, kind machine.Kind) bool {
	return slices.ContainsFunc(c.OpenItems().Items, func(item machine.ShownItem) bool { return item.Run == run && item.Kind == kind })
}

// atWork returns a clause about the runs that are at work on the cluster's machines; "" if there is none.
func (c Cluster) atWork() string {
	var clauses []string
	for _, s := range c.OpenItems().Statements() {
		if s.AtWork {
			clauses = append(clauses, s.Text)
		}
	}
	return problem.Some(clauses)
}

// isRebooting reports whether a run is rebooting the core, or the only plain host. It is no outage that the cluster doesn't answer then.
func (c Cluster) isRebooting() bool {
	rebooting := c.OpenItems().Rebooting()
	return slices.Contains(rebooting, model.Core) || len(rebooting) > 0 && len(rebooting) == len(c.Hosts)
}

// outdatedByWork reports whether a run that atWork names is the reason why a reading is out of date.
func (c Cluster) outdatedByWork(l *LastRead) bool {
	return l != nil && slices.ContainsFunc(c.Items, func(item machine.ShownItem) bool { return item.AtWork && item.Run == l.Since })
}
