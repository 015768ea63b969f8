package jobs_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/sim/node"
	"alsbot/store"
	"alsbot/upkeep/enginetest"
)

// halfway is an approved installation of patches during which alsbot was
// stopped hours ago, just before its first command was sent: change puts the
// record where it stood. Meanwhile the cluster has moved.
func halfway(h *enginetest.Rig, change func(tx store.Tx, r *runs.Run) error) (id string) {
	h.T.Helper()
	id = h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	if err := h.Cluster.Publish(node.Patch{Name: "late-fix", Severity: "required", Roles: []string{"router"}}); err != nil {
		h.T.Fatal(err)
	}
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		approvals := store.Bucket[runs.Approval]{Name: "approvals"}
		a, _, bad := approvals.Get(tx, id)
		if err := errors.Join(err, bad); err != nil {
			return err
		}
		long := time.Now().UTC().Add(-3 * time.Hour)
		a.State, a.Votes = runs.ApprovalGiven, []runs.Decision{{By: enginetest.Slack("U0BOB"), At: long}}
		r.Queued = long
		if err := change(tx, &r); err != nil {
			return err
		}
		key := "prod/" + long.Format("20060102T150405.000000000Z") + "/" + id
		return errors.Join(
			approvals.Put(tx, id, a), enginetest.Records.Put(tx, id, r),
			store.Bucket[string]{Name: "line"}.Put(tx, key, id),
			store.Bucket[runs.State]{Name: "runs.active"}.Put(tx, id, r.State))
	})
	return id
}

// What was queued, and was to start at once, is looked at again if alsbot was
// away meanwhile.
func TestALongStopInTheLineIsAWait(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := halfway(h, func(_ store.Tx, r *runs.Run) error {
		r.State = runs.Queued
		return nil
	})
	if r := h.Until(id, runs.Void); !strings.Contains(r.Trouble, "late-fix") {
		t.Errorf("trouble: %s", r.Trouble)
	}
	h.Called(0, "patch", "install")
}

// commenced puts a run on record as one that has begun.
func commenced(_ store.Tx, r *runs.Run) error {
	r.State, r.Started = runs.Running, r.Queued
	for i, s := range r.Plan.Steps {
		step := fmt.Sprintf("%s-%d", r.ID, i+1)
		r.Steps = append(r.Steps, runs.StepRecord{Step: s, ID: step, Blob: step})
	}
	return nil
}

// What had begun on record, and on no node, begins there hours later no more.
func TestALongStopBeforeTheFirstCommand(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	id := halfway(h, commenced)
	if r := h.Until(id, runs.Expired); !strings.Contains(r.Next.Text, "retry "+id) {
		t.Errorf("%s; next: %s", r.Trouble, r.Next.Text)
	}
	h.Called(0, "patch", "install")
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // the line is open
}

// Nor does what may have been sent, and never came to its node: alsbot sees to
// that before it says so.
func TestALongStopDuringTheFirstCommand(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	id := halfway(h, func(tx store.Tx, r *runs.Run) error {
		err := commenced(tx, r)
		r.Steps[0].Sent, r.Steps[0].Started = true, r.Started
		return err
	})
	r := h.Until(id, runs.Failed)
	if !strings.Contains(r.Why(), "the latest time to start") || !strings.Contains(r.Next.Text, "`patch install @prod`") {
		t.Errorf("%s; next: %s", r.Why(), r.Next.Text)
	}
	h.Called(0, "patch", "install")
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // the line is open
}

// People see until when a node that is down may come back.
func TestUntilWhenARunBegins(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := halfway(h, func(tx store.Tx, r *runs.Run) error {
		err := commenced(tx, r)
		r.Started = time.Now()
		return errors.Join(err, h.Cluster.Fault("down@10.0.0.10", "yes"))
	})
	h.Remarked(id, ". It will start by ")
	h.Fault("down@10.0.0.10", "")
	if r := h.Until(id, runs.Succeeded); r.Remark != "" {
		t.Errorf("it still says %q", r.Remark)
	}
	h.Called(1, "patch", "install")
}

// What somebody requested just before alsbot stopped, and needs no approval, begins hours later
// no more: nobody expects it.
func TestALongStopBeforeThePlan(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("hang", "session")
	ids := []string{h.Run("U0ANN", "maintenance on"), h.Run("U0ANN", "restart router"), h.Run("U0DAN", "version")}
	h.Offline(func(tx store.Tx) error {
		for _, id := range ids {
			r, _, err := enginetest.Records.Get(tx, id)
			r.Asked = r.Asked.Add(-3 * time.Hour)
			if err := errors.Join(err, enginetest.Records.Put(tx, id, r)); err != nil {
				return err
			}
		}
		return nil
	})
	h.Fault("hang", "")
	if r := h.Until(ids[0], runs.Expired, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Next.Text, "retry "+r.ID) {
		t.Errorf("%s: %s; next: %s", r.State, r.Why(), r.Next.Text)
	}
	h.Called(0, "config", "set")
	h.Until(ids[1], runs.Awaiting) // an approver decides
	h.Until(ids[2], runs.Succeeded)
}

// Nor does it begin when its turn comes days later.
func TestAnOldRequestStartsNothing(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("silent", "yes:data export")
	busy := h.Run("U0ANN", "export cluster")
	h.Begun(busy)
	id := h.Run("U0ANN", "maintenance on")
	h.Until(id, runs.Queued)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.Asked = r.Asked.Add(-25 * time.Hour)
		return errors.Join(err, enginetest.Records.Put(tx, id, r))
	})
	h.Ask("U0ANN", "cancel "+busy)
	if r := h.Until(id, runs.Expired, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Trouble, "within 24 hours after it was requested") {
		t.Errorf("%s: %s", r.State, r.Why())
	}
	h.Called(0, "config", "set")
}

// A schedule's restart that alsbot could begin only hours later comes at a time that nobody has
// chosen. A backup is welcome then, too.
func TestAScheduledRestartIsNotHoursLate(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		for name, command := range map[string]string{"restarts": "restart router", "patient": "restart dea", "backups": "export cluster"} {
			c.Schedules = append(c.Schedules, config.Schedule{Name: name, Cluster: "prod", Cron: "0 0 1 1 *", Timezone: "UTC", Command: command})
		}
		for i := range c.Schedules {
			if c.Schedules[i].Name == "patient" {
				c.Schedules[i].CatchUp = 6 * time.Hour
			}
		}
	})
	h.Fault("hang", "session")
	ids := map[string]string{"restarts": h.Run("U0ANN", "restart router"), "patient": h.Run("U0ANN", "restart dea"), "backups": h.Run("U0ANN", "export cluster")}
	h.Offline(func(tx store.Tx) error {
		for name, id := range ids {
			r, _, err := enginetest.Records.Get(tx, id)
			r.By, r.Asked = runs.Principal{Source: runs.FromSchedule, ID: name}, r.Asked.Add(-3*time.Hour)
			if err := errors.Join(err, enginetest.Records.Put(tx, id, r)); err != nil {
				return err
			}
		}
		return nil
	})
	h.Fault("hang", "")
	if r := h.Until(ids["restarts"], runs.Expired, runs.Succeeded); r.State != runs.Expired {
		t.Errorf("%s: %s", r.State, r.Why())
	}
	h.Until(ids["patient"], runs.Succeeded)
	h.Until(ids["backups"], runs.Succeeded)
	h.Called(0, "restart", "router")
}

// A restart of several nodes that alsbot left halfway doesn't go on hours later, outside its
// window. Roles that a person wants started do start.
func TestALongStopBetweenTwoNodes(t *testing.T) {
	t.Parallel()
	for command, goesOn := range map[string]bool{"restart dea": false, "start dea": true} {
		h := enginetest.New(t, nil)
		for _, ip := range []string{"10.0.0.12", "10.0.0.13"} {
			if err := h.Cluster.SetRole(ip, "dea", "STOPPED"); err != nil {
				t.Fatal(err)
			}
		}
		id := h.Run("U0ANN", command)
		h.Until(id, runs.Awaiting)
		h.Offline(func(tx store.Tx) error {
			r, _, err := enginetest.Records.Get(tx, id)
			a, _, bad := runs.GetApproval(tx, id)
			long, done := time.Now().UTC().Add(-3*time.Hour), 0
			a.State, a.Votes = runs.ApprovalGiven, []runs.Decision{{By: enginetest.Slack("U0BOB"), At: long}}
			r.Queued = long
			if err := errors.Join(err, bad, commenced(tx, &r), runs.PutApproval(tx, a)); err != nil {
				return err
			}
			s := &r.Steps[0]
			s.Sent, s.Begun, s.Exit, s.Started, s.Ended = true, true, &done, long, long
			return errors.Join(enginetest.Records.Put(tx, id, r), store.Bucket[runs.State]{Name: "runs.active"}.Put(tx, id, r.State))
		})
		r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
		if sent := r.Steps[1].Sent; sent != goesOn || !goesOn && !strings.Contains(r.Steps[1].Trouble, "it wasn't sent") {
			t.Errorf("%s: sent %t: %s, %s", command, sent, r.State, r.Why())
		}
		t.Log(r.State, r.Why(), r.Steps[1].Trouble, r.Next.Text)
	}
}

// Nor does it go on if the first node's command ended while alsbot was away. The node knows when.
// What was behind it in the queue was due then, and doesn't begin either.
func TestALongStopDuringTheFirstNode(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Fault("slow", "200ms:restart")
	id := h.Run("U0ANN", "restart dea")
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	pid := h.Kato("restart", "dea")
	if err := h.Cluster.Hold(pid); err != nil {
		t.Fatal(err)
	}
	h.Begun(id)
	next := h.Run("U0ANN", "restart router")
	h.Until(next, runs.Awaiting)
	h.Press("U0BOB", next, true)
	h.Until(next, runs.Queued)
	ended := time.Now().UTC().Add(-3 * time.Hour)
	endedAway(h, id, 0, pid, ended, func(tx store.Tx) error {
		behind, _, err := enginetest.Records.Get(tx, next)
		return errors.Join(err, runs.Dequeue(tx, &behind), runs.EnqueueAt(tx, &behind, ended.Add(-time.Second)), enginetest.Records.Put(tx, next, behind))
	})
	r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
	if s := r.Steps[0]; r.Steps[1].Sent || s.Ended.Sub(ended).Abs() > time.Second {
		t.Errorf("%s: %s; the first ended at %s, not %s", r.State, r.Why(), s.Ended, ended)
	}
	h.Called(1, "restart", "dea")
	if r := h.Until(next, runs.Expired, runs.Void, runs.Succeeded); r.State != runs.Expired || !strings.Contains(r.Trouble, "it was due to start at "+ended.Format("2006-01-02 15:04")) {
		t.Errorf("%s: %s", r.State, r.Why())
	}
	h.Called(0, "restart", "router")
}

// endedAway has the command of step i, which a test holds on the core, end at a time long ago,
// while alsbot is away.
func endedAway(h *enginetest.Rig, id string, i, pid int, ended time.Time, change func(store.Tx) error) {
	h.T.Helper()
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.Started, r.Steps[i].Started = ended.Add(-time.Minute), ended.Add(-time.Minute)
		for j := range i {
			r.Steps[j].Started, r.Steps[j].Ended = r.Started, r.Started
		}
		exit := filepath.Join(h.Cluster.Home(h.Cluster.Core), ".alsbot", "runs", r.Steps[i].ID, "exit")
		if err := errors.Join(err, change(tx), h.Cluster.Free(pid)); err != nil {
			return err
		}
		for said := ""; !strings.Contains(said, "size"); time.Sleep(time.Millisecond) {
			text, err := os.ReadFile(exit)
			if err != nil {
				return err
			}
			said = string(text)
		}
		return errors.Join(os.Chtimes(exit, ended, ended), enginetest.Records.Put(tx, id, r))
	})
}

// Hours after an upgrade that ended while alsbot was away, somebody else may need maintenance
// mode: alsbot leaves it on and says so.
func TestALongStopBeforeMaintenanceModeEnds(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("slow", "20ms:node upgrade --cluster")
	id := h.Run("U0ANN", "upgrade cluster")
	at := slices.IndexFunc(h.Until(id, runs.Awaiting).Plan.Steps, func(s als.Step) bool { return s.Key == "upgrade" })
	h.Press("U0BOB", id, true)
	pid := h.Kato("node", "upgrade", "--cluster")
	if err := h.Cluster.Hold(pid); err != nil {
		t.Fatal(err)
	}
	h.Eventually("runs", "the upgrade", func(tx store.Tx) (bool, error) {
		r, _, err := enginetest.Records.Get(tx, id)
		return r.Steps[at].Begun, err
	})
	endedAway(h, id, at, pid, time.Now().UTC().Add(-3*time.Hour), func(store.Tx) error { return nil })
	r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
	if r.Steps[len(r.Steps)-1].Sent || !strings.Contains(r.Why(), "Maintenance mode is still on") || !strings.Contains(r.Next.Text, "`maintenance off @prod`") {
		t.Errorf("%s: %s\nNext: %s", r.State, r.Why(), r.Next.Text)
	}
	t.Log(r.State, r.Why(), r.Next.Text)
	h.Called(0, "config", "set", "cloud_controller_ng", "maintenance_mode", "false")
}
