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

// covered returns the nodes of a run's cluster on which its sequence has already done the same work, through an earlier cluster.
func (p *Planner) covered(ctx context.Context, r runs.Run, c config.Cluster) (nodes []string, err error) {
	machines := p.Config.Machines()
	if len(machines.Sharing(c.Name)) == 0 {
		return nil, nil
	}

	var place *runs.Position
	var seq runs.Run
	leftOut := map[machine.Name]bool{}
	err = p.Store.View(ctx, func(tx store.Tx) (err error) {
		if place, err = placeOf(tx, r); place != nil {
			seq, _, err = runs.Get(tx, place.Run)
		}

		for _, m := range seq.Members {
			if m.State != runs.Succeeded || err != nil {
				continue
			}
			var member runs.Run
			member, _, err = runs.Get(tx, m.Run)
			for _, host := range member.LeftOut() {
				leftOut[machine.Name{Cluster: m.Cluster, Node: host}] = true
			}
		}

		return err
	})
	if err != nil || place == nil || len(seq.Members) < place.Nth {
		return nil, err
	}

	done := map[string]bool{}
	for i, m := range seq.Members {
		willBeDone := gate.IsEarly(r) && i < place.Nth-1 // An early run starts only if the clusters before it succeed.
		done[m.Cluster] = (m.State == runs.Succeeded || willBeDone) && m.Command == seq.Members[place.Nth-1].Command
	}

	for _, own := range machines.Of(c.Name) {
		hadWork := func(other machine.Name) bool {
			return done[other.Cluster] && !leftOut[other] && p.isSameWork(r.Request.Operation, own.Name, other)
		}
		if slices.ContainsFunc(machines.Names(own.ID), hadWork) {
			nodes = append(nodes, own.Node)
		}
	}

	return nodes, nil
}

// placeOf returns a run's place in a sequence, or nil. The retry of a member's unfinished run has that run's place.
func placeOf(tx store.Tx, r runs.Run) (*runs.Position, error) {
	for r.Sequence == nil && r.RetryOf != "" {
		earlier, kept, err := runs.Get(tx, r.RetryOf)
		if err != nil || !kept || earlier.State == runs.Succeeded {
			return nil, err
		}
		r = earlier
	}
	return r.Sequence, nil
}

// isSameWork reports whether an operation does the same to a machine under two names, and can leave the machine out. A procedure
// can't if its steps on one node may serve those on another, or if it takes each cluster's own backup.
func (p *Planner) isSameWork(operation string, own, other machine.Name) bool {
	i := slices.IndexFunc(p.Config.Procedures, func(one config.Procedure) bool { return one.Name == operation })
	if i < 0 {
		return true
	}
	procedure := p.Config.Procedures[i]
	differs := func(s config.Step) bool {
		byRole := strings.HasPrefix(s.On, "role:") && procedure.Roll && p.haveSameRoles(own, other)
		return s.Produces != "" || s.On != "all" && !byRole
	}
	return !slices.ContainsFunc(procedure.Steps, differs)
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
