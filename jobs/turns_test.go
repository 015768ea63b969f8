package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/window"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// closedNow is a window that opens in three days.
func closedNow(t *testing.T) []config.Window {
	t.Helper()
	day := time.Now().UTC().AddDate(0, 0, 3).Weekday().String()[:3]
	w, err := window.Parse(day + " 00:00-01:00")
	if err != nil {
		t.Fatal(err)
	}
	return []config.Window{w}
}

func TestARestartWaitsForItsWindowAndSaysSo(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Windows = closedNow(t) })
	id := h.Run("U0ANN", "restart router")
	if text := h.Until(id, runs.Awaiting).Plan.Text(); !strings.Contains(text, closedNow(t)[0].String()) {
		t.Errorf("whoever is to approve it reads %q", text)
	}
	if ans := h.Press("U0BOB", id, true); !strings.Contains(ans.Text, "when its window opens, at ") {
		t.Errorf("the approver is told %q", ans.Text)
	}
	h.Until(id, runs.Queued)
	says, err := h.Engine.Waiting(t.Context(), id)
	if err != nil || !strings.Contains(says, "waiting for its window") {
		t.Errorf("it says %q, %v", says, err)
	}
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded) // what has no window is not held up
	h.Called(0, "restart")
	h.Restart()
	h.Stop()
	h.Config.Clusters[0].Windows = nil
	h.Open()
	r := h.Until(id, runs.Void, runs.Succeeded) // the approver has read when it starts
	if !strings.Contains(r.Trouble, "maintenance window was "+closedNow(t)[0].String()+", is now none") || len(r.Next.Commands) == 0 {
		t.Fatalf("%s: %s", r.State, r.Why())
	}
	h.Called(0, "restart")
	again := h.Run("U0ANN", r.Next.Commands[0])
	h.Until(again, runs.Awaiting)
	h.Press("U0BOB", again, true)
	h.Until(again, runs.Succeeded)
	h.Called(1, "restart")
}

// A window that closes while a run stands in line takes it out of the line:
// what is behind it, a backup for one, does not wait for days.
func TestAClosedWindowHoldsUpNobody(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	if err := h.Cluster.Fault("silent", "yes:patch install"); err != nil {
		t.Fatal(err)
	}
	first := h.Run("U0ANN", "patch install")
	h.Until(first, runs.Awaiting)
	h.Press("U0BOB", first, true)
	h.Until(first, runs.Running)
	second := h.Run("U0ANN", "restart router")
	h.Until(second, runs.Awaiting)
	h.Press("U0BOB", second, true)
	h.Until(second, runs.Queued)
	if says, err := h.Engine.Waiting(t.Context(), second); err != nil || !strings.Contains(says, "behind run "+first) {
		t.Errorf("it says %q, %v", says, err)
	}
	h.Stop()
	h.Config.Clusters[0].Windows = closedNow(t)
	h.Open()
	h.Ask("U0ANN", "cancel "+first)
	h.Until(first, runs.Cancelled)
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
	h.Until(second, runs.Queued)
	h.Called(0, "restart")
}

// What needs no approval goes on with a new plan when the cluster has changed
// before its turn, and not behind those who came later.
func TestANewPlanKeepsItsPlaceInLine(t *testing.T) {
	enginetest.Long(t)
	h, first := enginetest.Installing(t)
	h.Kato("patch", "install")
	h.Fault("silent", "") // for the next
	second := h.Run("U0ANN", "patch install --no-restart")
	h.Until(second, runs.Queued)
	third := h.Run("U0ANN", "maintenance on")
	h.Until(third, runs.Queued)
	if err := h.Cluster.Publish(node.Patch{Name: "late-fix", Severity: "required", Roles: []string{"router"}}); err != nil {
		t.Fatal(err)
	}
	h.Ask("U0ANN", "cancel "+first)
	a, b := h.Until(second, runs.Succeeded), h.Until(third, runs.Succeeded)
	if !strings.Contains(a.Changed, "late-fix") || !a.Started.Before(b.Started) {
		t.Errorf("%q changed; it started at %s, what came later at %s", a.Changed, a.Started, b.Started)
	}
}

// A clock that was set back puts what is new before what is lost. It still waits for that.
func TestWhatWaitsForALostRunSaysSoAfterTheClockWasSetBack(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	dir, lost := t.TempDir(), ""
	enginetest.BubbleAt(t, enginetest.Monday.Add(time.Hour), dir, nil, func(_ *testing.T, h *enginetest.Rig) { lost = h.Lose() })
	enginetest.BubbleAt(t, enginetest.Monday, dir, nil, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "maintenance on")
		h.Pass(time.Second)
		h.Until(id, runs.Queued)
		if says, err := h.Engine.Waiting(t.Context(), id); err != nil || !strings.Contains(says, "acknowledge "+lost) {
			t.Errorf("it says %q, %v", says, err)
		}
	})
}

// Everyone sees in a run's message what it waits for: that is another run once the first has
// ended.
func TestAMessageSaysWhatARunWaitsForNow(t *testing.T) {
	enginetest.Long(t)
	h, first := enginetest.Installing(t)
	second := h.Run("U0ANN", "patch install --no-restart")
	h.Until(second, runs.Queued)
	third := h.Run("U0ANN", "maintenance on")
	h.Until(third, runs.Queued)
	h.Ask("U0ANN", "cancel "+first)
	h.Begun(second)
	for limit := time.After(enginetest.Safety); ; {
		select {
		case id := <-h.Engine.Progress():
			if says, err := h.Engine.Waiting(t.Context(), third); id == third && err == nil && strings.Contains(says, "behind run "+second) {
				return
			}
		case <-limit:
			t.Fatal("its message still names the run before")
		}
	}
}

// Who stops everything without an approval hears when that will be.
func TestAStopThatWaitsForItsWindowIsNotNow(t *testing.T) {
	t.Parallel()
	for _, effects := range [][]string{nil, {"restart"}} { // the second needs an approval, too
		h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Windows, c.Approval.Effects = closedNow(t), effects })
		if ans := h.Ask("U0ANN", "stop"); strings.Contains(ans.Text, "in a moment") || !strings.Contains(ans.Text, "its window opens, at ") {
			t.Error(ans.Text)
		}
	}
}

// Two changes never run on one core at once, whatever names the config has for it.
func TestTheNamesOfACoreShareItsQueue(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		other := c.Clusters[0]
		other.Name = "live"
		c.Clusters = append(c.Clusters, other)
	})
	h.Fault("silent", "yes:data export")
	first := h.Run("U0ANN", "export cluster @prod")
	h.Begun(first)
	next := h.Run("U0ANN", "maintenance on @live")
	h.Until(next, runs.Queued)
	if says, err := h.Engine.Waiting(t.Context(), next); err != nil || !strings.Contains(says, "behind run "+first) {
		t.Errorf("it says %q, %v", says, err)
	}
	h.Ask("U0ANN", "cancel "+first)
	h.Until(next, runs.Succeeded)
}
