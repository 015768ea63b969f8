//go:build full

package systemd

import (
	"os"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// What `make check` installs stays off, also after its next update.
func TestAPackageForTheTestsStaysDormant(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	script, err := os.ReadFile("../../../scripts/install-dormant")
	if err != nil {
		t.Fatal(err)
	}
	bed := hostbed.NewServers(t, suite, "laptop")
	host := bed.Nodes[0]
	bed.Publish(hostbed.Security, host.Repack("nginx", ""), host.Repack("nginx-common", ""))
	host.Write("/root/install-dormant", string(script))
	const purge = "apt-get purge -y nginx nginx-common; "
	for _, step := range []struct{ command, want string }{
		{purge + "sh /root/install-dormant nginx", "inactive disabled"},
		{"apt-get install -y --reinstall nginx nginx-common", "inactive disabled"},
		{purge + "apt-get install -y nginx", "active enabled"},
	} {
		host.Run("export DEBIAN_FRONTEND=noninteractive; " + step.command)
		if got := host.Run("echo $(systemctl is-active nginx) $(systemctl is-enabled nginx)"); got != step.want {
			t.Errorf("after %q, nginx is %s, and should be %s", step.command, got, step.want)
		}
	}
}
