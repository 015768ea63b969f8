package jobs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// If the list of nodes can't be read, "all" would mean the core alone, and an address
// whatever the requester types.
func TestAnUnreadListOfNodesIsNoClusterOfOne(t *testing.T) {
	t.Parallel()
	kato := filepath.Join(t.TempDir(), "kato")
	must(t, os.WriteFile(kato, []byte("#!/bin/sh\n[ \"$1 $2\" = \"node list\" -o \"$3\" = node ] && { echo 'Error: connection refused'; exit 1; }\nexec kato \"$@\"\n"), 0o755))
	h := enginetest.New(t, func(c *config.Config) {
		c.Clusters[0].Kato = kato
		c.Procedures = []config.Procedure{
			{Name: "disk", Summary: "x", Effect: "read", Params: []config.Param{{Name: "NODE", Kind: "ip"}}, Steps: []config.Step{{Name: "look", On: "{NODE}", Run: []string{"df"}}}},
			{Name: "cert", Summary: "x", Effect: "change", Steps: []config.Step{{Name: "put", On: "all", Run: []string{"true"}}},
				Verify: []config.Verification{{Name: "see", On: "all", Run: []string{"true"}}}},
		}
	})
	for _, text := range []string{"cert", "disk 10.9.9.9", "quota status /mnt --node 10.9.9.9", "ssh setup"} {
		if r := h.Until(h.Run("U0ANN", text), runs.Succeeded, runs.Failed, runs.Unconfirmed); r.State != runs.Failed || !strings.Contains(r.Why(), "couldn't read which nodes") || len(r.Steps) > 0 {
			t.Errorf("%s: %s, %d steps: %s", text, r.State, len(r.Steps), r.Why())
		}
	}
}
