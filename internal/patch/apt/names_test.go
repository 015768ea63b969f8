//go:build full

package apt_test

import (
	"runtime"
	"slices"
	"testing"

	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// The script on the node and Excludes have to agree on each pattern.
func TestANameMayHaveTheNodesOwnArchitecture(t *testing.T) {
	hostbed.OnEachSystem(t, aNameMayHaveTheNodesOwnArchitecture)
}

func aNameMayHaveTheNodesOwnArchitecture(t *testing.T, bed *hostbed.Bed, n *hostbed.Node) {
	bed.Install(inVersion("1", "app", "tool")...)
	bed.Publish(hostbed.Security, inVersion("2", "app", "tool")...)
	const own = runtime.GOARCH
	matching := []string{"app", "app:" + own, "a*:" + own, "app:*", "app:all"}
	others := []string{"app:s390x", "app.*", "ap:" + own, "app*" + own}
	reading := run(t, n, apt.ReadCommand(apt.State, slices.Concat(matching, others)))
	if !slices.Equal(reading.Unmatched, others) {
		t.Errorf("the patterns without a match are %v", reading.Unmatched)
	}
	for _, pattern := range slices.Concat(matching, others) {
		if got := reading.Excludes([]string{pattern}, "app"); got != slices.Contains(matching, pattern) {
			t.Errorf("%s excludes app: %v", pattern, got)
		}
	}
	if reading.Excludes([]string{"app:" + own}, "app:s390x") || !reading.Excludes([]string{"app"}, "app:s390x") {
		t.Error("only a pattern without an architecture should exclude the foreign package too")
	}

	reading = run(t, n, apt.ReadCommand(apt.PlanNamed, []string{"app:" + own}, "app:"+own, "tool:"+own))
	if len(reading.Plan) != 1 || reading.Plan[0].Name != "tool" || !reading.Has("tool:"+own) || reading.Has("tool:s390x") {
		t.Errorf("got %+v", reading)
	}
}
