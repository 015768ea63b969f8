//go:build full

package hostbed

import "testing"

func TestANodeInTheMachinesNetworkAndCgroupsMayNotRunSystemd(t *testing.T) {
	t.Parallel()
	if err := New(t, "web1").Nodes[0].current().checkOwnSystemd(); err == nil {
		t.Error("the check has found nothing wrong")
	}
}
