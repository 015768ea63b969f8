package rolls_test

import (
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// `alsbot init` writes os.remove_old_kernels, also for hosts that have no kernel of their own, such as containers.
func TestHostsWithoutKernelsArePatchedWithRemoveOldKernels(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, func(c *config.Config) { c.Clusters[0].OS.RemoveOldKernels = true }, func(t *testing.T, f fleet) {
		id := f.start("os patch --node web1")
		f.ends(id, runs.Succeeded, "Installed")
		if found := f.load(id).Plan.Findings; len(found) > 0 {
			t.Errorf("the request warns: %v", found)
		}
	})
}
