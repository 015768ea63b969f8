//go:build full

package hostbed

import "testing"

func TestANodeInTheMachinesNetworkAndCgroupsMayNotRunSystemd(t *testing.T) {
	t.Parallel()
	if err := New(t, "web1").Nodes[0].current().checkOwnSystemd(); err == nil {
		t.Error("the check has found nothing wrong")
	}
}

// systemd stops every process of a node that goes down.
func TestAScriptThatIsStoppedStillEnds(t *testing.T) {
	t.Parallel()
	if got := New(t, "web1").Nodes[0].Run("kill -STOP $$; echo ended"); got != "ended" {
		t.Errorf("the script has printed %q", got)
	}
}
