package housekeeping_test

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/runs"
	"alsbot/jobs/housekeeping"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// checker makes the checks of a rig one at a time.
type checker struct{ *enginetest.Rig }

func newChecker(t *testing.T) checker {
	t.Helper()
	t.Parallel()
	return checker{enginetest.New(t, nil)}
}

func (c checker) alerts() []string {
	return slices.DeleteFunc(c.Posted(), func(text string) bool { return strings.Contains(text, "backup") })
}

// says makes a check for each argument. The channel must get one message that contains the argument, or none for "".
func (c checker) says(want ...string) {
	c.T.Helper()
	for i, text := range want {
		before := len(c.alerts())
		if err := c.Housekeeper.CheckNow(c.T.Context()); err != nil {
			c.T.Fatal(err)
		}
		got := c.alerts()[before:]
		if len(got) != min(len(text), 1) || !strings.Contains(strings.Join(got, ""), text) {
			c.T.Fatalf("check %d says %q, not %q", i+1, got, text)
		}
	}
}

func (c checker) role(ip, role, state string) {
	c.T.Helper()
	if err := c.Cluster.SetRole(ip, role, state); err != nil {
		c.T.Fatal(err)
	}
}

func (c checker) approved(command string) string {
	c.T.Helper()
	id := c.Run("U0ANN", command)
	c.Until(id, runs.Awaiting)
	c.Press("U0BOB", id, true)
	return id
}

// Checks are minutes apart. With real SSH and no pause, a check could share a connection attempt of the check before it.
func TestAnOutageIsToldOnceAndSoIsItsEnd(t *testing.T) {
	enginetest.Bubble(t, nil, func(_ *testing.T, h *enginetest.Rig) {
		c := checker{h}
		const down = "down@10.0.0.10"
		for range 2 { // single misses don't add up
			c.Fault(down, "yes")
			c.says("")
			c.Fault(down, "")
			c.says("")
		}
		c.Fault(down, "yes")
		c.says("", "@prod is unreachable since", "")
		c.Restart()
		c.says("", "")
		c.Fault(down, "")
		c.says("@prod is reachable again", "")
	})
}

func TestEachRoleThatFallsIsToldOnce(t *testing.T) {
	c := newChecker(t)
	c.role("10.0.0.11", "mysql", "STARTING")
	c.says("")
	c.role("10.0.0.11", "mysql", "RUNNING")
	c.says("")
	c.role("10.0.0.11", "mysql", "FATAL")
	c.says("", "mysql on 10.0.0.11 is FATAL", "")
	c.role("10.0.0.12", "dea", "STOPPED")
	c.says("", "dea on 10.0.0.12 is STOPPED", "")
	c.role("10.0.0.11", "mysql", "RUNNING")
	c.Restart()
	c.says("Solved on @prod: mysql on 10.0.0.11 came back", "")
	c.role("10.0.0.12", "dea", "RUNNING")
	c.says("@prod has recovered", "")
}

// Roles that can't be read are an alert, and never the end of one.
func TestUnreadableRolesAreNoRecovery(t *testing.T) {
	c := newChecker(t)
	c.role("10.0.0.11", "mysql", "FATAL")
	c.says("", "is FATAL")
	c.Fault("missing", "yes")
	c.says("", "its roles can't be read", "")
	c.Fault("missing", "")
	c.says("Solved on @prod: its status can be read again.", "")
	c.role("10.0.0.11", "mysql", "RUNNING")
	c.says("has recovered")
}

func TestARoleThatARunHasStoppedIsNoAlert(t *testing.T) {
	c := newChecker(t)
	c.Until(c.approved("stop mysql"), runs.Succeeded)
	c.says("", "", "")
	c.role("10.0.0.12", "dea", "FATAL")
	c.says("", "dea on 10.0.0.12 is FATAL")
	c.role("10.0.0.12", "dea", "RUNNING")
	c.says("dea on 10.0.0.12 came back")
	c.role("10.0.0.11", "mysql", "RUNNING") // somebody starts it by hand, which ends the run's claim
	c.says("")
	c.role("10.0.0.11", "mysql", "STOPPED")
	c.says("", "mysql on 10.0.0.11 is STOPPED")
}

func TestARoleThatARunIsRestartingIsNoAlert(t *testing.T) {
	c := newChecker(t)
	c.Fault("silent", "yes:restart")
	c.Begun(c.approved("restart dea"))
	c.role("10.0.0.13", "dea", "FATAL")
	c.says("", "", "")
	c.role("10.0.0.11", "mysql", "FATAL")
	c.says("", "mysql on 10.0.0.11 is FATAL")
}

func TestWhichCommandsStopARole(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]bool{
		"kato stop": true, "sudo -n /usr/bin/kato stop router dea": true, "kato stop --node 10.0.0.12": true,
		"kato stop mysql": false, "kato restart dea": false, "service stop dea": false, "kato": false,
	} {
		if got := housekeeping.StopsRole(strings.Fields(command), "dea on 10.0.0.12"); got != want {
			t.Errorf("%s: %t", command, got)
		}
	}
}

// A cluster whose core accepts a connection and says nothing keeps no other cluster from its alert, and the checks leave no runs.
func TestASilentClusterDelaysNoOther(t *testing.T) {
	t.Parallel()
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	c := checker{enginetest.New(t, func(c *config.Config) {
		dead := c.Clusters[0]
		dead.Name, dead.Core = "dead", silent.Addr().String()
		c.Clusters, c.Watch.Every = []config.Cluster{dead, c.Clusters[0]}, 50*time.Millisecond
	})}
	c.role("10.0.0.11", "mysql", "FATAL")
	awaitAlert(c.Rig, problem.RoleDown, true)
	if first := c.alerts()[0]; !strings.Contains(first, "@prod") {
		t.Errorf("the first alert is %q", first)
	}
	if err := c.Store.View(t.Context(), func(tx store.Tx) error {
		return runs.Latest(tx, "", func(r runs.Run) bool { t.Errorf("a check made the run %s", r.Text); return false })
	}); err != nil {
		t.Fatal(err)
	}
}
