package runs

import (
	"errors"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records what a run of `os undo` has taken back, and what it has tried in vain.

// recordUndo gives what an undo has done on each host to the cluster in which that machine has failed, or else to the undo's own.
func recordUndo(tx store.Tx, r *Run) error {
	attempts := r.attempts()
	event := func(hosts map[string]failedhost.Attempt) failedhost.Undone {
		return failedhost.Undone{By: r.suspectItem(), Of: r.Request.Arg(0), Packages: r.Request.Args[1:], Hosts: hosts}
	}
	own := maps.Clone(attempts)
	ownName, err := r.ownNames(tx)
	all, unread := machinestore.Suspects(tx)

	for cluster, cases := range all {
		there := map[string]failedhost.Attempt{}
		for _, failedHost := range failedhost.State(cases).Hosts() {
			host := ownName(machine.Name{Cluster: cluster, Node: failedHost})
			if a, found := attempts[host]; found && cluster != r.Request.Cluster && len(failedhost.State(cases).Of(failedHost)) > 0 {
				there[failedHost] = a
				if len(failedhost.State(all[r.Request.Cluster]).Of(host)) == 0 {
					delete(own, host)
				}
			}
		}

		err = errors.Join(err, machinestore.Apply(tx, cluster, event(there)))
	}

	return errors.Join(err, unread, machinestore.Apply(tx, r.Request.Cluster, event(own)))
}

// attempts returns what an undo has done on each host that it has reached, or what has kept it from beginning there.
func (r *Run) attempts() map[string]failedhost.Attempt {
	if r.Plan == nil {
		return nil
	}

	attempts := osupdates.Refusals(*r.Plan)
	traces := r.traces()
	read := r.readNodes()
	results := r.resultsOf(r.Steps)

	for _, s := range r.Steps {
		host := s.Step.Node
		if !osupdates.IsUndoing(s.Step) || !s.Sent || !traces[host].Changed {
			continue
		}

		a := failedhost.Attempt{Result: failedhost.Unknown}
		for _, one := range osupdates.UndoneBy(s.Step) {
			if !slices.Contains(read[host].Untouched, one.Name) {
				a.Gone = append(a.Gone, one.String())
			}
		}

		switch {
		case traces[host].Healthy && !traces[host].Relapsed:
			a.Result = failedhost.Helped
		case r.State != Failed:
		case s.Bad():
			a.Result = failedhost.AptFailed
		default:
			blame := r.blameOf(read[host], host)
			compared, ran := roll.Compared(results, host)
			a.Result = failedhost.DidNotHelp
			a.Lost = blame.Lost
			a.Silent = blame.Silent
			a.Compared = ran && (compared.OK() || len(compared.Services.LostServices()) > 0)
			a.Cost = roll.CostOf(r.Plan.Roll, host, blame.Lost, compared.Services.Lost)
			a.WasHealthy = !r.wasUnhealthy(host)
		}

		attempts[host] = a
	}

	for host, a := range attempts {
		a.Excluded = osupdates.ExcludedOn(*r.Plan, host)
		attempts[host] = a
	}

	return attempts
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

// closeRepaired ends the cluster's unfinished changes that a run makes up for, once no machine is unfinished.
func closeRepaired(tx store.Tx, r *Run) error {
	if r.State != Succeeded || r.Started.IsZero() || !osupdates.IsUndo(r.Request) && !osupdates.IsPatch(r.Request) {
		return nil
	}
	machines, err := machinestore.Of(tx, r.Request.Cluster)
	for _, record := range machines {
		if record.IsOut() {
			return err
		}
	}
	return errors.Join(err, machinestore.UpdateCluster(tx, r.Request.Cluster, func(item machine.ClusterItem) bool { return r.repairs(item.Item) }))
}

// repairs reports whether a turn of the run that ends with a healthy host makes up for an unfinished change of another operation.
// An undo makes up for an update and for the tries to repair it. An update makes up for an undo, and for the step that
// has put an undo's versions back.
func (r *Run) repairs(item machine.Item) bool {
	var operations []string
	switch {
	case item.Procedure != "":
	case osupdates.IsUndo(r.Request):
		operations = []string{osupdates.Patch.Name, osupdates.Undo.Name, osupdates.Reboot.Name, "restart"}
	case osupdates.IsPatch(r.Request):
		operations = []string{osupdates.Undo.Name}
		if item.OfRepair {
			return true
		}
	}

	req, _ := grammar.ParseForAnyKind(item.Command, ops.Operations) // A command that can't be read has no operation.
	return slices.Contains(operations, req.Operation)
}
