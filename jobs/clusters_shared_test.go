package jobs_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
)

// Requests for `clusters` that arrive together share one read of the store, but only among people who see the same clusters.
func TestASharedListOfClustersKeepsToEachPersonsAccess(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		vault := c.Clusters[0]
		vault.Name = "vault"
		vault.Access = config.Access{Viewer: []string{"U0ANN"}, Operator: []string{"U0ANN"}, Approver: []string{"U0BOB"}}
		c.Clusters = append([]config.Cluster{vault}, c.Clusters...)
	})
	var all sync.WaitGroup
	for i := range 100 {
		all.Go(func() {
			person := []string{"U0ANN", "U0DAN"}[i%2]
			by := runs.Principal{Source: runs.FromSlack, ID: person}
			ans, err := h.Engine.Ask(t.Context(), reply.Ask{Key: fmt.Sprint("clusters", i), By: by, Text: "clusters"})
			if said := fmt.Sprintf("%+v", ans); err != nil || strings.Contains(said, "vault") != (person == "U0ANN") {
				t.Errorf("%s gets %s (%v)", person, said, err)
			}
		})
	}
	all.Wait()
}
