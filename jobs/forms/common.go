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
	maxRecent = 200 // The uses of operations are counted among this many recent runs.
)

// usualOperations are the operations that most people need, the most needed first. They stand in until a cluster has a history.
var usualOperations = []string{"status", "patch status", "patch install", "backups", "backups take", "export cluster", "logs", "restart"}

// addCommon gives a Slack form in which no operation is chosen yet a short list of those that people requested most on its cluster. near
// contains the clusters of the form's channel. If the runs can't be read, the form still gets a list along with the error.
func addCommon(form *reply.Form, tx store.Tx, near access.Clusters) (err error) {
	if form.Request.Operation != "" {
		return nil
	}

	fitting := form.Operations
	anyNearIsALS := slices.ContainsFunc(near, func(c config.Cluster) bool { return !c.IsHosts() })
	if form.Request.Cluster == "" && !anyNearIsALS {
		fitting = fitting.For(model.HostsCluster)
	}

	var names []string
	uses := map[string]int{}
	countUse := func(name string) {
		op, isOffered := grammar.Meant(fitting, name)
		if !isOffered {
			return
		}
		if uses[op.Name] == 0 {
			names = append(names, op.Name)
		}
		uses[op.Name]++
	}
	for _, name := range usualOperations {
		countUse(name)
	}

	if slices.Contains(form.Clusters, form.Request.Cluster) {
		searched := 0
		err = runs.LatestHeads(tx, form.Request.Cluster, func(r runs.Run) bool {
			// After is set if alsbot itself started the run after another, as for a copy.
			isRetryOrFollowUp := r.Retry || r.After != ""
			if r.By.Source == runs.FromSlack && !isRetryOrFollowUp {
				countUse(r.Request.Operation)
			}
			searched++
			return searched < maxRecent
		})
	}

	slices.SortStableFunc(names, func(a, b string) int { return uses[b] - uses[a] })
	form.Common = names[:min(len(names), maxCommon)]
	return err
}
