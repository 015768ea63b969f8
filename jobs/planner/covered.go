package planner

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/machine"
	"alsbot/internal/runs"
	"alsbot/store"
)

// coveredNodes returns the nodes that a run can leave out, because the same command has already handled them in another cluster.
// That happens in a sequence, which runs a command on the clusters of a group one by one, if two of the clusters list the same machine.
func (p *Planner) coveredNodes(ctx context.Context, r runs.Run, c config.Cluster) (nodes []string, err error) {
	machines := p.Config.Machines()
	if len(machines.Sharing(c.Name)) == 0 {
		return nil, nil
	}

	var position *runs.Position
	var sequence runs.Run
	var leftOut map[machine.Name]bool
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		if position, err = positionOf(tx, r); err != nil || position == nil {
			return err
		}
		if sequence, _, err = runs.Get(tx, position.Run); err != nil {
			return err
		}
		leftOut, err = hostsLeftOut(tx, sequence)
		return err
	})
	if err != nil {
		return nil, err
	}
	if position == nil || len(sequence.Members) < position.Nth {
		return nil, nil
	}

	ownIndex := position.Nth - 1
	isDone := map[string]bool{}
	for i, m := range sequence.Members {
		// A run that is requested before its turn starts only if the clusters before it succeed.
		willBeDone := gate.IsEarly(r) && i < ownIndex
		succeeds := m.State == runs.Succeeded || willBeDone
		isDone[m.Cluster] = succeeds && m.Command == sequence.Members[ownIndex].Command
	}

	for _, host := range machines.Of(c.Name) {
		hadWork := func(alias machine.Name) bool {
			wasIncluded := isDone[alias.Cluster] && !leftOut[alias]
			return wasIncluded && p.isSameWork(r.Request.Operation, host.Name, alias)
		}
		if slices.ContainsFunc(machines.Names(host.ID), hadWork) {
			nodes = append(nodes, host.Node)
		}
	}

	return nodes, nil
}

// hostsLeftOut returns the hosts that were skipped by the successful runs of a sequence, which runs a command on clusters one by one.
func hostsLeftOut(tx store.Tx, sequence runs.Run) (map[machine.Name]bool, error) {
	leftOut := map[machine.Name]bool{}
	for _, m := range sequence.Members {
		if m.State != runs.Succeeded {
			continue
		}

		member, _, err := runs.Get(tx, m.Run)
		if err != nil {
			return nil, err
		}
		for _, host := range member.LeftOut() {
			leftOut[machine.Name{Cluster: m.Cluster, Node: host}] = true
		}
	}

	return leftOut, nil
}

// positionOf returns a run's position in a sequence, which runs a command on the clusters of a group one by one. It returns nil for
// a run outside of any sequence. The retry of a run that didn't succeed has that run's position.
func positionOf(tx store.Tx, r runs.Run) (*runs.Position, error) {
	for r.Sequence == nil && r.RetryOf != "" {
		earlier, exists, err := runs.Get(tx, r.RetryOf)
		if err != nil {
			return nil, err
		}
		if !exists || earlier.State == runs.Succeeded {
			return nil, nil
		}
		r = earlier
	}
	return r.Sequence, nil
}

// isSameWork reports whether an operation does the same to a machine under the names a and b, so that the second run can leave the
// machine out. That is true of alsbot's own operations. It is false of a procedure whose steps on one node may serve its steps on
// another node, and of a procedure that takes each cluster's own backup.
func (p *Planner) isSameWork(operation string, a, b machine.Name) bool {
	i := slices.IndexFunc(p.Config.Procedures, func(procedure config.Procedure) bool { return procedure.Name == operation })
	// An operation that isn't a procedure from the config is one of alsbot's own.
	if i < 0 {
		return true
	}

	procedure := p.Config.Procedures[i]
	for _, s := range procedure.Steps {
		rollsOverRole := procedure.Roll && strings.HasPrefix(s.On, "role:")
		matchesBothByRole := rollsOverRole && p.haveSameRoles(a, b)
		treatsBothAlike := s.On == "all" || matchesBothByRole
		if s.Produces != "" || !treatsBothAlike {
			return false
		}
	}
	return true
}

// haveSameRoles reports whether two names are plain hosts with the same roles.
func (p *Planner) haveSameRoles(a, b machine.Name) bool {
	rolesOf := func(name machine.Name) []string {
		c, _ := p.Config.Cluster(name.Cluster)
		host, _ := c.Host(name.Node)
		return slices.Sorted(slices.Values(host.Roles))
	}
	return len(rolesOf(a)) > 0 && slices.Equal(rolesOf(a), rolesOf(b))
}
