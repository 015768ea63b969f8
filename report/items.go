package report

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/internal/alsroles/oldcode"
	"alsbot/internal/machine"
	"alsbot/internal/machine/machinestore"
	"alsbot/internal/machine/openitem"
	"alsbot/internal/model"
	"alsbot/runs"
	"alsbot/store"
)

// This file reads the records of a cluster's machines, and turns their open items into concerns.

// OpenItems returns the open items of a cluster's machines, the most urgent first.
func OpenItems(tx store.Tx, cfg *config.Config, in config.Cluster) ([]machine.Shown, error) {
	records, err := machinestore.Of(tx, in.Name)
	nodes := slices.Sorted(maps.Keys(records))
	if in.IsHosts() {
		nodes = in.HostNames()
	}
	list := openitem.List{Cluster: in.Name, Hosts: in.IsHosts()}
	heads := map[string]runs.Run{"": {}}
	for _, node := range nodes {
		for _, item := range records[node].Items {
			if item.ALS != nil && len(item.Subjects) == 0 { // All roles of the item are away from the cluster at present.
				continue
			}
			run, known := heads[item.Run]
			if !known {
				var unread error
				run, _, unread = runs.Head(tx, item.Run)
				err = errors.Join(err, unread)
				heads[item.Run] = run
			}
			list.Items = append(list.Items, machine.Shown{
				Node:         node,
				Item:         item,
				Oldest:       records[node].OldestFix(item),
				RunText:      run.Brief(),
				RunState:     string(run.State),
				AtWork:       run.ID != "" && !run.State.Final(),
				Acknowledged: run.Settled != nil && records[node].Baseline == nil,
				ByHand:       byHand(cfg, in, node, item),
			})
		}
	}
	err = errors.Join(err, countUpdates(tx, in.Name, list.Items))
	return list.WithNext(), err
}

// countUpdates adds to the items about security updates how many of them `os patch` can install, according to the last reading.
func countUpdates(tx store.Tx, cluster string, items []machine.Shown) error {
	if !slices.ContainsFunc(items, func(item machine.Shown) bool { return item.Kind == machine.Updates }) {
		return nil
	}
	last, err := lastOS(tx, cluster)
	if last == nil {
		return err
	}
	read := map[string]model.OSNode{}
	for _, n := range last.Data.OS.Nodes {
		read[n.Node] = n
	}
	for i, item := range items {
		if n := read[item.Node]; item.Kind == machine.Updates {
			items[i].Count = n.Security
			items[i].ByHand = n.Security == 0 && n.HeldSecurity > 0
		}
	}
	return err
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
	names := []machine.Name{node}
	for _, own := range cfg.Machines().Of(node.Cluster) {
		if own.Node == node.Node {
			names = cfg.Machines().Names(own.ID)
		}
	}
	return slices.ContainsFunc(names, func(name machine.Name) bool {
		in, _ := cfg.Cluster(name.Cluster)
		return slices.Contains(in.OS.NeverReboot, name.Node)
	})
}

// items returns the open items of the cluster's machines.
func (c Cluster) items() openitem.List {
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.Items}
}

// outOfService returns the items of the machines that are drained or have an unfinished change.
func (c Cluster) outOfService() openitem.List { return c.items().Where(machine.Shown.OutOfService) }

// RolesSummary returns the last reading of the roles or hosts as a sentence. It returns "" in place of "All hosts are healthy" while
// a host is out of service.
func (c Cluster) RolesSummary() string {
	count := c.Roles.roles()
	if c.Roles == nil || c.IsHosts() && count != nil && count.Down == 0 && len(c.outOfService().Items) > 0 {
		return ""
	}
	return c.Roles.Summary
}

// itemConcerns returns a concern for each statement about a kind of item. It leaves out work in progress.
func itemConcerns(items openitem.List, kind machine.Kind, as string) (list concerns) {
	for _, s := range items.Statements() {
		// The operating system of ALS nodes is no problem of the cluster. Only Updates reports it.
		if s.Kind == kind && !s.AtWork && (s.Problem || as == Patches) {
			list = append(list, Concern{Kind: as, Text: s.Text, Do: s.Do})
		}
	}
	return list
}

// asOne joins concerns of one kind, because the hourly watch follows one concern of each kind. It keeps the first next step.
func asOne(list concerns) concerns {
	if len(list) == 0 {
		return nil
	}
	var clauses []string
	for _, about := range list {
		clauses = append(clauses, about.Text)
	}
	return concerns{{Kind: list[0].Kind, Text: some(clauses), Do: list[0].Do}}
}

// hasItemOf reports whether a run has left an item of a kind.
func (c Cluster) hasItemOf(run string, kind machine.Kind) bool {
	return slices.ContainsFunc(c.Items, func(item machine.Shown) bool { return item.Run == run && item.Kind == kind })
}

// unfinishedConcerns returns the changes that haven't finished: those on machines, and those of the whole cluster, such as a restore.
func (c Cluster) unfinishedConcerns() concerns {
	list := itemConcerns(c.items(), machine.Unfinished, Change)
	others := slices.DeleteFunc(slices.Clone(c.Unfinished), func(r Run) bool { return c.hasItemOf(r.ID, machine.Unfinished) })
	if len(others) > 0 {
		list = append(list, halfChanged(others))
	}
	return asOne(list)
}

// oldCodeConcerns returns the services and roles that run old code. The answer of an earlier alsbot has those roles only in OldCode.
func (c Cluster) oldCodeConcerns() concerns {
	list := itemConcerns(c.items(), machine.OldCode, oldCode)
	others := slices.DeleteFunc(slices.Clone(c.OldCode), func(old model.OldCode) bool { return c.hasItemOf(old.Run, machine.OldCode) })
	if text, run := oldcode.Summary(others); text != "" {
		list.add(oldCode, "run "+run, "%s", text)
	}
	return asOne(list)
}

// atWork returns a clause about the runs that are at work on the cluster's machines; "" if there is none.
func (c Cluster) atWork() string {
	var clauses []string
	for _, s := range c.items().Statements() {
		if s.AtWork {
			clauses = append(clauses, s.Text)
		}
	}
	return some(clauses)
}

// outdatedByWork reports whether a run that atWork names is the reason why a reading is out of date.
func (c Cluster) outdatedByWork(l *Reading) bool {
	return l != nil && slices.ContainsFunc(c.Items, func(item machine.Shown) bool { return item.AtWork && item.Run == l.Since })
}
