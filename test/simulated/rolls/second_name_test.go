package rolls_test

import (
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
)

// addCanary adds a cluster that has web2 under the name first.
func addCanary(c *config.Config) *config.Cluster {
	canary := c.Clusters[0]
	canary.Name = "canary"
	canary.Hosts = []config.Host{{Name: "first", Address: canary.Hosts[1].Address}}
	c.Clusters = append(c.Clusters, canary)
	return &c.Clusters[len(c.Clusters)-1]
}

func TestNeverRebootUnderASecondNameHoldsInARunningRoll(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(clearsWeb2)
		addCanary(f.Config).OS.NeverReboot = []string{"first"}
		f.Open()
		f.ends(id, runs.Succeeded, "web2 needs a reboot by hand, because os.never_reboot lists it")
		f.did(on("web1"), on("web2", "drain", "work", "undrain"), on("web3"))
	})
}
