package report

import (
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
	"alsbot/internal/present/audience"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file reads the records of a cluster's machines, with their open items.

// OpenItems returns what a cluster's machines still need, such as a reboot or an undrain, the most urgent first. Each of these items
// is completed with what screens need: the run that left it, who can end it, and the schedule that patches the host.
func OpenItems(tx store.Tx, cfg *config.Config, in config.Cluster) ([]machine.ShownItem, error) {
	machines, err := machinestore.States(tx, in.Name)
	if err != nil {
		return nil, err
	}
	return openItemsOf(tx, cfg, in, machines)
}

// openItemsOf is OpenItems for a caller that has read the states of the machines.
func openItemsOf(tx store.Tx, cfg *config.Config, in config.Cluster, machines machine.Cluster) ([]machine.ShownItem, error) {
	items := machines.Items(in.HostNames(), in.Roll.Ignore)
	suspects, err := suspectItems(tx, in, machines)
	if err != nil {
		return nil, err
	}
	items = append(items, suspects...)

	list := openitem.List{Cluster: in.Name, Hosts: in.IsHosts()}
	headByID := map[string]runs.Run{"": {}} // An item without a run needs no read.
	patchSchedule := sync.OnceValue(func() string { return configured.PatchSchedule(cfg, in).Name })
	for _, item := range items {
		run, isRead := headByID[item.Run]
		if !isRead {
			if run, _, err = runs.Head(tx, item.Run); err != nil {
				return nil, err
			}
			headByID[item.Run] = run
		}

		// A rolling procedure skipped the host, and retention has removed that run since.
		isLeftOutByRemovedRun := item.Kind == machine.LeftOut && run.ID == ""
		if isLeftOutByRemovedRun && !hasProcedure(cfg, in, item.Procedure) {
			continue // Nobody could run the procedure here, or acknowledge its run.
		}

		noteRun(cfg, in, run, machines[item.Node], &item)
		noteByHand(cfg, in, machines[item.Node], &item)
		isEndedByPatching := slices.Contains([]machine.Kind{machine.Updates, machine.OldCode, machine.NeedsReboot}, item.Kind)
		if in.IsHosts() && isEndedByPatching {
			item.Schedule = patchSchedule()
		}
		list.Items = append(list.Items, item)
	}

	if err := addRollbackPlans(tx, cfg, in, list.Items); err != nil {
		return nil, err
	}
	if err := addRestartRisks(tx, cfg, in, machines, list.Items); err != nil {
		return nil, err
	}
	return list.WithSpread().WithNext(), nil
}

// suspectItems returns the open items about the versions that are suspect because a host of the cluster failed with them.
// Each item also names the other hosts that have those versions.
func suspectItems(tx store.Tx, in config.Cluster, machines machine.Cluster) (items []machine.ShownItem, err error) {
	suspects, err := machinestore.SuspectsOf(tx, in.Name)
	if err != nil {
		return nil, err
	}

	suspects, err = machinestore.Current(tx, in.Name, suspects)
	if err != nil {
		return nil, err
	}

	for _, suspect := range suspects {
		isOutOfService := machines[suspect.FailedHost].Left.IsOut()
		for _, item := range failedhost.Shown(suspect, isOutOfService) {
			item.Spread = machines.SpreadOf(in.Name, in.HostNames(), suspect)
			items = append(items, item)
		}
	}
	return items, nil
}

// hasProcedure reports whether the config has a procedure of that name for a cluster.
func hasProcedure(cfg *config.Config, in config.Cluster, name string) bool {
	return slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool {
		appliesToCluster := len(p.Clusters) == 0 || slices.Contains(p.Clusters, in.Name)
		return p.Name == name && appliesToCluster
	})
}

// noteRun adds to an open item, such as a drained host, what screens show of the run that left it. state is the record of its machine.
// run is the zero value if the item has no run, or if retention removed the run. It may belong to another cluster that shares the machine.
// The run's command is removed if the viewers of this cluster may not read it.
func noteRun(cfg *config.Config, in config.Cluster, run runs.Run, state machine.State, item *machine.ShownItem) {
	runExists := run.ID != ""
	item.RunText = run.Brief()
	item.RunState = string(run.State)
	item.OfUndo = ops.IsUndo(run.Request)
	item.AtWork = runExists && !run.State.Final()
	item.Rebooting = item.AtWork && state.RebootingIn == item.Run
	// Settled is set once a person acknowledged the run. A Baseline remains until the machine is checked or accepted.
	item.Acknowledged = run.Settled != nil && state.Left.Baseline == nil

	// A run with an unknown outcome blocks the repair, and a person who has accepted the host wants none.
	blocksQueue := run.State == runs.Lost && run.Settled == nil
	if blocksQueue || item.Acknowledged {
		item.Repair = ""
	}

	if runExists && run.Request.Cluster != in.Name { // The procedure may not exist on this cluster.
		item.CatchUp = ""
	}
	if runExists && item.Kind == machine.Drained {
		noteDrainer(cfg, in, run.Request.Cluster, item)
	}

	if item.Run != "" && !mayQuote(cfg, in, run) {
		item.RunText = ""
		item.Command = ""
		item.Procedure = ""
		item.CatchUp = ""
		item.Repair = ""
	}
}

// noteByHand records whether a person has to do what a machine needs (item) without alsbot. That is so if alsbot's command doesn't apply,
// as for a host in os.never_reboot, or if alsbot's own host needs a reboot that the config doesn't allow. state is the machine's record.
func noteByHand(cfg *config.Config, in config.Cluster, state machine.State, item *machine.ShownItem) {
	hasNoCommand := lacksCommand(cfg, in, item.Node, item.Item)
	awaitsReboot := item.Kind == machine.NeedsReboot || item.Remedy == machine.ByReboot
	rebootsOwnHost := awaitsReboot && ownhost.Has(state.Reboot.BootID)
	mayNotRebootItself := rebootsOwnHost && !configured.SelfReboot(cfg, in).HoldsOn(item.Node)

	item.RunsAlsbot = mayNotRebootItself && !hasNoCommand
	if item.RunsAlsbot || hasNoCommand {
		item.ByHand = true
	}
}

// ItemsFor returns what a cluster's machines still need, such as reboots, for the answer to a request. For `status` and `nodes`,
// these items also say whether a schedule will take care of them, or whether they are muted. Otherwise those screens would warn of each.
func ItemsFor(tx store.Tx, cfg *config.Config, in config.Cluster, req model.Request) ([]machine.ShownItem, error) {
	items, err := OpenItems(tx, cfg, in)
	if err != nil {
		return nil, err
	}

	op := ops.OperationOf(req)
	showsStatus := op.Family == status.Status.Family && op.Effect(req) == model.Read
	if len(items) == 0 || !showsStatus {
		return items, nil
	}

	c, err := ReadWhole(tx, cfg, in, time.Now())
	if err != nil {
		return items, nil //nolint:nilerr // A damaged record of a backup mustn't keep anybody from seeing the hosts.
	}
	return c.Health(in.Now()).List.WithMutes(c.Items), nil
}

// addRollbackPlans attaches the plan for repairing a host that an update broke to that host's open items, such as its failed services.
// That includes hosts that failed under another cluster's name, if the viewers of this cluster may see that cluster.
// While a run with an unknown outcome blocks the queue, that run comes first, and no item gets a plan.
func addRollbackPlans(tx store.Tx, cfg *config.Config, in config.Cluster, items []machine.ShownItem) error {
	if !slices.ContainsFunc(items, machine.ShownItem.OutOfService) {
		return nil
	}

	lost, err := runs.LostRuns(tx, in.Name)
	if err != nil {
		return err
	}

	clusters := prose.Unique(append([]string{in.Name}, cfg.Machines().Sharing(in.Name)...))
	for _, cluster := range clusters {
		plans, err := machinestore.RollbackPlans(tx, cluster)
		if err != nil {
			return err
		}

		isVisible := cluster == in.Name || audience.OfCluster(cfg, in.Name).MaySee(cluster)
		if len(lost) > 0 || !isVisible {
			continue
		}

		for failedHost, plan := range plans {
			names := namesOf(cfg, machine.Name{Cluster: cluster, Node: failedHost})
			attachRollbackPlan(in.Name, items, names, plan)
		}
	}

	return nil
}

// attachRollbackPlan attaches the plan for repairing a host that an update broke to the open items which that repair would end,
// such as a failed service. names contains the host's names in all clusters.
// While a run is in progress on the host, that run comes first, and no item gets the plan.
func attachRollbackPlan(cluster string, items []machine.ShownItem, names []machine.Name, plan machine.RollbackPlan) {
	isOfFailedHost := func(item machine.ShownItem) bool {
		return slices.Contains(names, machine.Name{Cluster: cluster, Node: item.Node})
	}
	for _, item := range items {
		if item.AtWork && isOfFailedHost(item) {
			return
		}
	}

	for i, item := range items {
		if !isOfFailedHost(item) || item.Rollback != nil {
			continue
		}

		isFault := item.IsUnhealthy() && item.Kind != machine.LeftOut
		if isFault || item.IsAboutPackages() {
			items[i].Rollback = &plan
		}
	}
}

// mayQuote reports whether the viewers of a cluster may read a run's command. r is the zero value for a run that retention removed.
// Such a run may have belonged to any cluster that shares a machine.
func mayQuote(cfg *config.Config, in config.Cluster, r runs.Run) bool {
	if r.ID == "" {
		return audience.OfCluster(cfg, in.Name).MaySee(cfg.Machines().Sharing(in.Name)...)
	}
	return r.Request.Cluster == in.Name || audience.OfCluster(cfg, in.Name).MaySee(r.Request.Cluster)
}

// lacksCommand reports whether alsbot has no command for what a node needs (item), so that a person has to act by hand.
// An example is the reboot of a host in os.never_reboot.
func lacksCommand(cfg *config.Config, in config.Cluster, node string, item machine.Item) bool {
	switch {
	case item.Kind == machine.NeedsReboot, item.Remedy == machine.ByReboot:
		return neverReboots(cfg, machine.Name{Cluster: in.Name, Node: node})
	case item.Kind == machine.Drained: // A procedure named undrain replaces alsbot's command, and no button may lead to it.
		isUndrain := func(p config.Procedure) bool { return strings.HasPrefix(p.Name+" ", "undrain ") }
		return slices.ContainsFunc(cfg.Procedures, isUndrain)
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
	items := slices.Clip(c.Items)
	for _, r := range c.Unfinished {
		items = append(items, machine.ShownItem{Kind: machine.Unfinished, Run: r.ID, RunText: r.Text, RunState: r.State})
	}
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: items}
}

// Unhealthy returns the machines that an open item keeps from counting as healthy.
func (c Cluster) Unhealthy() []string {
	return c.OpenItems().Where(machine.ShownItem.IsUnhealthy).Nodes()
}

// RolesSummary returns the sentence with which the last check summed up the roles or hosts, or "" if there is none.
// It also returns "" in place of "All hosts are healthy" while a host's record says otherwise, for example because it is drained.
func (c Cluster) RolesSummary() string {
	if c.Roles == nil {
		return ""
	}

	count := c.Roles.roles()
	saysAllAreHealthy := c.IsHosts() && count != nil && count.Down == 0
	if saysAllAreHealthy && len(c.Unhealthy()) > 0 {
		return ""
	}
	return c.Roles.Summary
}

// HasItemOf reports whether a run left an open item of a kind.
func (c Cluster) HasItemOf(run string, kind machine.Kind) bool {
	return slices.ContainsFunc(c.OpenItems().Items, func(item machine.ShownItem) bool { return item.Run == run && item.Kind == kind })
}

// atWork returns a clause about the runs that are in progress on the cluster's machines; "" if there is none.
func (c Cluster) atWork() string {
	var clauses []string
	for _, statement := range c.OpenItems().Statements() {
		if statement.AtWork {
			clauses = append(clauses, statement.Text)
		}
	}
	return problem.Some(clauses)
}

// isRebooting reports whether a run is rebooting the core, or all plain hosts. It is then no outage that the cluster doesn't answer.
func (c Cluster) isRebooting() bool {
	rebooting := c.OpenItems().Rebooting()
	areAllHosts := len(rebooting) > 0 && len(rebooting) == len(c.Hosts)
	return slices.Contains(rebooting, model.Core) || areAllHosts
}

// outdatedByWork reports whether stored data about the cluster, such as its roles, is out of date because of a run that is still
// in progress. reading may be nil. Its field Since names the run that changed the cluster after the data was read.
func (c Cluster) outdatedByWork(reading *LastRead) bool {
	if reading == nil {
		return false
	}
	return slices.ContainsFunc(c.Items, func(item machine.ShownItem) bool { return item.AtWork && item.Run == reading.Since })
}
