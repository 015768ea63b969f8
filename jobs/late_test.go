package jobs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/store"
)

// halfway is an approved installation of patches during which alsbot has died, before its first command came to a node: at says
// when. Since then the cluster has moved.
func halfway(h *enginetest.Rig, at func(runs.Run) bool) (id string) {
	h.T.Helper()
	id = h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	h.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return at(r) })
	h.Press("U0BOB", id, true)
	h.Pass(0)
	must(h.T, h.Cluster.Publish(node.Patch{Name: "late-fix", Severity: "required", Roles: []string{"router"}}))
	return id
}

// What was queued, and was to start at once, is looked at again if alsbot was
// away meanwhile.
func TestALongStopInTheLineIsAWait(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := halfway(h, func(r runs.Run) bool { return r.State == runs.Queued })
		h.Away(3 * time.Hour)
		if r := h.Until(id, runs.Void); !strings.Contains(r.Trouble, "late-fix") {
			t.Errorf("trouble: %s", r.Trouble)
		}
		h.Called(0, "patch", "install")
	})
}

func commenced(r runs.Run) bool { return r.State == runs.Running }

// What had begun on record, and on no node, begins there hours later no more.
func TestALongStopBeforeTheFirstCommand(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := halfway(h, commenced)
		h.Away(3 * time.Hour)
		if r := h.Until(id, runs.Expired); !strings.Contains(r.Next.Text, "retry "+id) {
			t.Errorf("%s; next: %s", r.Trouble, r.Next.Text)
		}
		h.Called(0, "patch", "install")
		h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // the line is open
	})
}

// Nor does what may have been sent, and never came to its node: alsbot sees to
// that before it says so.
func TestALongStopDuringTheFirstCommand(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := halfway(h, func(r runs.Run) bool { return len(r.Steps) > 0 && r.Steps[0].Sent })
		h.Away(3 * time.Hour)
		r := h.Until(id, runs.Failed)
		if !strings.Contains(r.Why(), "the latest time to start") || !strings.Contains(r.Next.Text, "`patch install @prod`") {
			t.Errorf("%s; next: %s", r.Why(), r.Next.Text)
		}
		h.Called(0, "patch", "install")
		h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // the line is open
	})
}

// People see until when a node that is down may come back.
func TestUntilWhenARunBegins(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := halfway(h, commenced)
		h.Fault("down@10.0.0.10", "yes")
		h.Away(time.Second)
		h.Remarked(id, ". It will start by ")
		h.Fault("down@10.0.0.10", "")
		if r := h.Until(id, runs.Succeeded); r.Remark != "" {
			t.Errorf("it still says %q", r.Remark)
		}
		h.Called(1, "patch", "install")
	})
}

// What somebody requested just before alsbot stopped, and needs no approval, begins hours later
// no more: nobody expects it.
func TestALongStopBeforeThePlan(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Minute) // Every command does, so nothing is planned yet when alsbot stops.
		ids := []string{h.Run("U0ANN", "maintenance on"), h.Run("U0ANN", "restart router"), h.Run("U0DAN", "version")}
		h.Pass(0)
		h.Direct.Takes(0)
		h.Away(3 * time.Hour)
		if r := h.Until(ids[0], runs.Expired, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Next.Text, "retry "+r.ID) {
			t.Errorf("%s: %s; next: %s", r.State, r.Why(), r.Next.Text)
		}
		h.Called(0, "config", "set")
		h.Until(ids[1], runs.Awaiting) // an approver decides
		h.Until(ids[2], runs.Succeeded)
	})
}

// Nor does it begin when its turn comes days later.
func TestAnOldRequestStartsNothing(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Fault("silent", "yes:data export")
		busy := h.Run("U0ANN", "export cluster")
		h.Begun(busy)
		id := h.Run("U0ANN", "maintenance on")
		h.Until(id, runs.Queued)
		h.Away(25 * time.Hour)
		h.Ask("U0ANN", "cancel "+busy)
		if r := h.Until(id, runs.Expired, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Trouble, "within 24 hours after it was requested") {
			t.Errorf("%s: %s", r.State, r.Why())
		}
		h.Called(0, "config", "set")
	})
}

// A schedule's restart that alsbot could begin only hours later comes at a time that nobody has
// chosen. A backup is welcome then, too.
func TestAScheduledRestartIsNotHoursLate(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		for name, command := range map[string]string{"restarts": "restart router", "patient": "restart dea", "backups": "export cluster"} {
			c.Schedules = append(c.Schedules, config.Schedule{Name: name, Cluster: "prod", Cron: "0 13 3 1 *", Timezone: "UTC", Command: command})
		}
		for i := range c.Schedules {
			if c.Schedules[i].Name == "patient" {
				c.Schedules[i].CatchUp = 6 * time.Hour
			}
		}
	}, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Minute) // Every command does, so nothing is planned yet when alsbot stops.
		h.Pass(time.Hour + time.Second)
		ids := map[string]string{}
		for _, s := range h.Config.Schedules {
			ids[s.Name] = settled(h, s.Name, enginetest.Monday)[0].Run
		}
		h.Direct.Takes(0)
		h.Away(3 * time.Hour)
		if r := h.Until(ids["restarts"], runs.Expired, runs.Succeeded); r.State != runs.Expired {
			t.Errorf("%s: %s", r.State, r.Why())
		}
		h.Until(ids["patient"], runs.Succeeded)
		h.Until(ids["backups"], runs.Succeeded)
		h.Called(0, "restart", "router")
	})
}

// A restart of several nodes that alsbot left halfway doesn't go on hours later, outside its
// window. Roles that a person wants started do start.
func TestALongStopBetweenTwoNodes(t *testing.T) {
	t.Parallel()
	for command, goesOn := range map[string]bool{"restart dea": false, "start dea": true} {
		enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
			for _, ip := range []string{"10.0.0.12", "10.0.0.13"} {
				if err := h.Cluster.SetRole(ip, "dea", "STOPPED"); err != nil {
					t.Fatal(err)
				}
			}
			id := h.Run("U0ANN", command)
			h.Until(id, runs.Awaiting)
			h.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return len(r.Steps) > 0 && r.Steps[0].Exit != nil })
			h.Press("U0BOB", id, true)
			h.Away(3 * time.Hour)
			r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
			if sent := r.Steps[1].Sent; sent != goesOn || !goesOn && !strings.Contains(r.Steps[1].Trouble, "it wasn't sent") {
				t.Errorf("%s: sent %t: %s, %s", command, sent, r.State, r.Why())
			}
			t.Log(r.State, r.Why(), r.Steps[1].Trouble, r.Next.Text)
		})
	}
}

// Nor does it go on if the first node's command ended while alsbot was away. The node knows when.
// What was behind it in the queue was due then, and doesn't begin either.
func TestALongStopDuringTheFirstNode(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Minute, "restart")
		id := h.Run("U0ANN", "restart dea")
		h.Until(id, runs.Awaiting)
		h.Press("U0BOB", id, true)
		h.Begun(id)
		next := h.Run("U0ANN", "restart router")
		h.Until(next, runs.Awaiting)
		h.Press("U0BOB", next, true)
		h.Until(next, runs.Queued)
		ended := time.Now().UTC().Add(time.Minute)
		h.Away(3 * time.Hour)
		r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
		if s := r.Steps[0]; r.Steps[1].Sent || s.Ended.Sub(ended).Abs() > time.Second {
			t.Errorf("%s: %s; the first ended at %s, not %s", r.State, r.Why(), s.Ended, ended)
		}
		h.Called(1, "restart", "dea")
		if r := h.Until(next, runs.Expired, runs.Void, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Trouble, "it was due to start at "+ended.Format("2006-01-02 15:04")) {
			t.Errorf("%s: %s", r.State, r.Why())
		}
		h.Called(0, "restart", "router")
	})
}

// Hours after an upgrade that ended while alsbot was away, somebody else may need maintenance
// mode: alsbot leaves it on and says so.
func TestALongStopBeforeMaintenanceModeEnds(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Minute, "node", "upgrade", "--cluster")
		id := h.Run("U0ANN", "upgrade cluster")
		at := slices.IndexFunc(h.Until(id, runs.Awaiting).Plan.Steps, func(s model.Step) bool { return s.Key == "upgrade" })
		h.Press("U0BOB", id, true)
		h.Eventually("runs", "the upgrade", func(tx store.Tx) (bool, error) {
			r, _, err := enginetest.Records.Get(tx, id)
			return at < len(r.Steps) && r.Steps[at].Begun, err
		})
		h.Away(3 * time.Hour)
		r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
		if r.Steps[len(r.Steps)-1].Sent || !strings.Contains(r.Why(), "Maintenance mode is still on") || !strings.Contains(r.Next.Text, "`maintenance off @prod`") {
			t.Errorf("%s: %s\nNext: %s", r.State, r.Why(), r.Next.Text)
		}
		t.Log(r.State, r.Why(), r.Next.Text)
		h.Called(0, "config", "set", "cloud_controller_ng", "maintenance_mode", "false")
	})
}
