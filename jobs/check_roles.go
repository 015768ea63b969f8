package jobs

import (
	"context"
	"time"

	"alsbot/als"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// CheckRoles reads a cluster's roles as `status` does, and records contact and roles for the cluster's health. It makes no run
// and no audit entry. A cluster that can't be read is a failed verdict, and an error is of the store or of ctx.
func (p *planner) CheckRoles(ctx context.Context, cluster string) (als.Verdict, error) {
	began := time.Now().UTC().Round(0)
	r := runs.Run{Asked: began, Request: als.Request{Operation: "status", Cluster: cluster}, Effect: als.Read}
	op, err := operation(p.all, r)
	if err != nil {
		return als.Verdict{}, err
	}
	c, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return als.Verdict{}, err
	}
	plan, err := op.Plan(r.Request, c, nil)
	if err != nil {
		return als.Verdict{}, err
	}
	seen, err := p.prober.Probe(ctx, c, plan.Steps)
	if ctx.Err() != nil {
		return als.Verdict{}, ctx.Err()
	}
	v := als.Verdict{Outcome: als.Failed}
	if err != nil {
		v.Summary, v.Next = inWords(err)
	} else {
		v = op.Judge(r.Request, c, plan, seen) // Conclude would drop the table of a large cluster.
	}
	if v.Data.Roles == nil {
		return v, p.st.Update(ctx, func(tx store.Tx) error { return report.RecordFailure(tx, "", cluster, op.Name, began) })
	}
	v.Data.Roles.At = began
	return v, p.recordReading(ctx, "", c, v.Data, seen)
}
