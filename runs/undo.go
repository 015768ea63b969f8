package runs

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file records what a run of `os undo` has taken back, and what it has tried in vain.

// recordUndo makes the undone versions suspect for good. If the undo hasn't brought a victim back, it notes what not to offer again.
func recordUndo(tx store.Tx, r *Run) error {
	undone := map[string][]string{}
	var hosts, stuck, tried []string
	traces, read := r.traces(), r.readNodes()
	for _, s := range r.Steps {
		host := s.Step.Node
		if !ospatch.IsUndoing(s.Step) || !s.Sent || !traces[host].Changed {
			continue
		}
		hosts = append(hosts, host)
		for _, one := range ospatch.UndoneBy(s.Step) {
			if !slices.Contains(read[host].Untouched, one.Name) {
				undone[host] = append(undone[host], one.String())
			}
		}
		switch {
		case r.State != Failed || traces[host].Healthy && !traces[host].Relapsed:
		case s.Bad():
			stuck = append(stuck, host)
		default:
			tried = append(tried, host)
		}
	}
	switch f, _ := r.Plan.Stopped(); f.Key {
	case ospatch.FindingStuck:
		stuck = f.Subjects
	case ospatch.FindingStays:
		tried = f.Subjects
	}

	now := time.Now().UTC().Round(0)
	known := map[string]bool{}
	ownNames, err := r.ownNames(tx)
	err = errors.Join(err, machinestore.ReviseSuspects(tx, func(cluster string, item *machine.ClusterItem) {
		host := ownNames(machine.Name{Cluster: cluster, Node: item.Victim})
		for _, version := range undone[host] {
			item.Withdraw(version, now)
			known[version] = known[version] || slices.Contains(item.Subjects, version)
		}
		b := &item.Blame
		b.Tried = prose.Unique(slices.Concat(b.Tried, machine.PackagesOf(undone[host])))
		if slices.Contains(stuck, host) || slices.Contains(tried, host) {
			b.FailedUndo = r.ID
			b.Tried = prose.Unique(slices.Concat(b.Tried, r.Request.Args[1:]))
			isOfAll := len(r.Request.Args) == 1 && (len(b.Later) == 0 || b.Later[len(b.Later)-1] == r.Request.Arg(0))
			b.TriedAll = b.TriedAll || slices.Contains(stuck, host) || isOfAll
			b.WellSince = time.Time{}
		}
	}))

	var items []machine.ClusterItem
	for _, host := range hosts {
		item := machine.ClusterItem{Item: r.owedItem(machine.Suspect), Victim: host, Blame: machine.Blame{Passed: true}}
		item.Owed = false
		for _, version := range undone[host] {
			if !known[version] {
				known[version] = true
				item.Subjects = append(item.Subjects, version)
				item.Withdraw(version, now)
			}
		}
		if len(item.Subjects) > 0 {
			item.Blame.Tried = machine.PackagesOf(item.Subjects)
			items = append(items, item)
		}
	}
	return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(machine.ClusterItem) bool { return false }, items...),
		closeUndone(tx, r))
}

// ownNames returns a function that gives the name which a machine has in the run's cluster, or "".
func (r *Run) ownNames(tx store.Tx) (nameOf func(machine.Name) string, err error) {
	byID := map[machine.ID]string{}
	for _, host := range r.Cluster.NodeNames() {
		id, unread := machinestore.IDOf(tx, r.machineName(host))
		byID[id] = host
		err = errors.Join(err, unread)
	}
	return func(name machine.Name) string {
		id, _ := machinestore.IDOf(tx, name) // A name that can't be read is none of the run's.
		return byID[id]
	}, err
}

// closeUndone ends the cluster's unfinished changes of the operating system, once an undo has left no machine unfinished.
func closeUndone(tx store.Tx, r *Run) error {
	if r.State != Succeeded || r.Started.IsZero() {
		return nil
	}
	machines, err := machinestore.Of(tx, r.Request.Cluster)
	for _, record := range machines {
		if record.IsOut() {
			return err
		}
	}
	return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool { return undoes(item.Item) }))
}

// undoes reports whether an undo that ends with a healthy host makes up for an unfinished change: an update, or a try to repair it.
func undoes(item machine.Item) bool {
	isOf := func(operation string) bool { return strings.HasPrefix(item.Command+" ", operation+" ") }
	return item.Procedure == "" && slices.ContainsFunc([]string{ospatch.Patch.Name, ospatch.Undo.Name, ospatch.Reboot.Name, "restart"}, isOf)
}
