package direct_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/sim/enginetest"
)

func TestMain(m *testing.M) { enginetest.Main(m) }

// carryOut requests a command, approves it if need be, and returns its ID.
func carryOut(h *enginetest.Rig, command string) string {
	h.T.Helper()
	id := h.Run("U0ANN", command)
	if h.Until(id, runs.Awaiting, runs.Running, runs.Succeeded).State == runs.Awaiting {
		h.Press("U0BOB", id, true)
	}
	return id
}

var everyday = []string{"status", "restart router", "restart dea", "stop router", "start router", "maintenance on", "maintenance off",
	"patch status", "patch install", "export cluster", "backups"}

// Success is judged by kato's history, its log and the processes, so their clock must be alsbot's.
func TestEverydayCommandsSucceedInSimulatedTime(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		for _, command := range everyday {
			h.Pass(time.Hour)
			h.Until(carryOut(h, command), runs.Succeeded)
		}
	})
}

func TestACommandOutlivesAlsbotAndAnOutage(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Direct.Takes(time.Hour, "patch", "install")
		began := time.Now()
		id := carryOut(h, "patch install")
		h.Pass(0)
		h.Stop()
		h.Pass(20 * time.Minute)
		h.Direct.SetDown(h.Cluster.Core, true) // An outage that begins after alsbot has attached again gets other words.
		h.Open()
		h.Pass(20 * time.Minute)
		if r := h.Until(id, runs.Running); !strings.Contains(r.Remark, "10.0.0.10") {
			t.Errorf("it says %q", r.Remark)
		}
		h.Direct.SetDown(h.Cluster.Core, false)
		h.Pass(20 * time.Minute)
		if r := h.Until(id, runs.Succeeded); r.Ended.Sub(began) != time.Hour {
			t.Errorf("it took %s", r.Ended.Sub(began))
		}
		h.Called(1, "patch", "install")
	})
}

// What is remembered of a script's output saves its processes, and never hides a change.
func TestRememberedOutputFollowsTheCluster(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		core, err := reach.Target(h.Config.Clusters[0], nil, model.Core)
		must(t, err)
		processes := func() string {
			var out strings.Builder
			_, err := h.Direct.Exec(t.Context(), core, []string{"sh", "-c", "ps axeww", "alsbot-processes"}, &out)
			must(t, err)
			return out.String()
		}
		before := processes()
		calls, err := h.Cluster.Did("ps", "axeww")
		must(t, err)
		again := processes()
		if now, _ := h.Cluster.Did("ps", "axeww"); again != before || len(now) != len(calls) {
			t.Errorf("ps ran %d more times, and says:\n%s", len(now)-len(calls), again)
		}
		h.Until(carryOut(h, "restart router"), runs.Succeeded)
		if processes() == before {
			t.Errorf("after a restart, the processes are the same:\n%s", before)
		}
	})
}
