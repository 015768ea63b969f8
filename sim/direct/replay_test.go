package direct_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/executor"
	"alsbot/internal/machine/baseline"
	"alsbot/sim/direct"
	"alsbot/sim/node"
)

func TestAReplayedCheckSeesEachChangeOfItsHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := direct.Start(node.Options{Dir: t.TempDir(), Hosts: true})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.ReplayApt()
		check := func() (output string, calls int) {
			time.Sleep(time.Minute)
			var out strings.Builder
			_, err := c.Exec(t.Context(), executor.Target{Addr: c.Addr("web1"), User: c.User}, baseline.GlanceCommand(), &out)
			did, unread := c.Did()
			if err := errors.Join(err, unread); err != nil {
				t.Fatal(err)
			}
			return out.String(), len(did)
		}
		last, calls := check()
		if again, more := check(); again != last || more != calls {
			t.Errorf("the second check of an idle host has called %d commands, and prints:\n%s", more-calls, again)
		}
		sees := func(change string, err error) {
			t.Helper()
			now, _ := check()
			if err != nil || now == last {
				t.Errorf("the check has missed %s: %v", change, err)
			}
			last = now
		}
		sees("a stopped service", c.StopService("web1", "cron"))
		sees("a failed service", c.Fault("unhealthy@web1", "yes"))
		sees("a full disk", c.Update(func(s *node.State) { s.Nodes["web1"].DiskFree = 0 }))
		sees("a new disk", c.Mount("web1", "/mnt/data", &node.Mount{Device: "/dev/vdb"}))
		sees("a crash loop", c.SetPackages("web1", []node.Package{{Name: "dbus", Installed: "1", Bad: "1", Harm: "loops=dbus"}}))
		sees("the next crash", nil)
	})
}
