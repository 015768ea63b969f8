package forms

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

const (
	maxCommon = 5   // A form begins with this many operations, which fit on a phone.
	maxRecent = 200 // They are counted among this many runs.
)

// usual has the operations that most people need, the most needed first. They stand in until a cluster has a history.
var usual = []string{"status", "patch status", "patch install", "backups", "backups take", "export cluster", "logs", "restart"}

// addCommon gives a form without an operation those that people have requested most on its cluster. near has the clusters of
// the form's channel.
func addCommon(f *reply.Form, tx store.Tx, near access.Clusters) (err error) {
	if f.Request.Operation != "" {
		return nil
	}

	fitting := f.Operations
	if f.Request.Cluster == "" && !slices.ContainsFunc(near, func(c config.Cluster) bool { return !c.IsHosts() }) {
		fitting = fitting.For(model.HostsCluster)
	}

	var names []string
	uses := map[string]int{}
	add := func(name string) {
		if op, offered := grammar.Meant(fitting, name); offered {
			if !slices.Contains(names, op.Name) {
				names = append(names, op.Name)
			}
			uses[op.Name]++
		}
	}

	for _, name := range usual {
		add(name)
	}

	if slices.Contains(f.Clusters, f.Request.Cluster) {
		read := 0
		err = runs.LatestHeads(tx, f.Request.Cluster, func(r runs.Run) bool {
			if r.By.Source == runs.FromSlack && !r.Retry && r.After == "" {
				add(r.Request.Operation)
			}
			read++
			return read < maxRecent
		})
	}

	slices.SortStableFunc(names, func(a, b string) int { return uses[b] - uses[a] })
	f.Common = names[:min(len(names), maxCommon)]
	return err
}
