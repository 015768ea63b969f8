package housekeeping_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// A given-up run was sent to another place than the config names now. Nothing there can
// tell that it never started: it still runs where it was sent.
func TestAnotherPlaceSaysNothingOfAGivenUpRun(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*config.Cluster){
		"addresses": func(c *config.Cluster) { c.Addresses[enginetest.Filesystem] = c.Addresses["10.0.0.12"] },
	} {
		enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
			id := givenUp(h, "export cluster")
			h.Stop()
			change(&h.Config.Clusters[0])
			h.Fault("down@10.0.0.11", "")
			h.Open()
			var says string
			h.Eventually("outbox", "a word of the run", func(store.Tx) (bool, error) {
				says = strings.Join(h.Posted(), "\n")
				return strings.Contains(says, "run "+id+" (export cluster @prod)"), nil
			})
			if r := h.Until(id, runs.Lost); strings.Contains(says+r.Trouble, "no record") || !strings.Contains(says, "It may still be running at the old place") {
				t.Errorf("%s: the channel hears %s\nthe record: %s", name, says, r.Trouble)
			}
		})
	}
}
