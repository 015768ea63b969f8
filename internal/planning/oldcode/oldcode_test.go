package oldcode_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/oldcode"
)

// Who approves a restart decides about the patches that it loads.
func TestARestartThatLoadsOtherCode(t *testing.T) {
	t.Parallel()
	c := opstest.Cluster()
	left := model.OldCode{Run: "k3v9t2", Since: c.Asked, What: "patch revert router-fix"}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("router@10.0.0.10")))
	c.History.OldCode = []model.OldCode{left}
	seen := opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: {Output: "[]"}}
	for command, want := range map[string]bool{"restart router": true, "restart": true, "restart dea": false, "stop router": true} {
		if got := opstest.DescribePlan(t, c, command, seen); strings.Contains(got, "router on 10.0.0.10 will load other code when started again: run k3v9t2 changed their patches (“patch revert router-fix”) and didn't restart them") != want {
			t.Errorf("%s:\n%s", command, got)
		}
	}
}

// Whatever restarts roles loads what others have patched there. What the command itself patches is
// in its plan.
func TestAnyPlanThatLoadsOtherCode(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		command, on, left string
		want              int
	}{
		{"patch install dea-memory", "dea@10.0.0.12", "patch install router-fix", 1},
		{"patch install dea-memory", "dea@10.0.0.12", "patch install router-fix dea-memory", 1},
		{"patch install dea-memory", "dea@10.0.0.12", "patch install dea-memory", 0},
		{"patch install dea-memory", "router@10.0.0.10", "patch install router-fix", 0},
		{"patch install dea-memory --no-restart", "dea@10.0.0.12", "patch install router-fix", 0},
		{"restart dea", "dea@10.0.0.12", "patch install router-fix", 1},
		{"role remove dea --node 10.0.0.12", "dea@10.0.0.12", "patch install router-fix", 1},
	} {
		c := opstest.Cluster()
		left := model.OldCode{Run: "k3v9t2", Since: c.Asked, What: tt.left}
		opstest.Must(t, left.Roles.UnmarshalText([]byte(tt.on)))
		c.History.OldCode = []model.OldCode{left}
		if got := opstest.DescribePlan(t, c, tt.command, opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "[]"}})); strings.Count(got, "will load other code when started again") != tt.want {
			t.Errorf("%s after %s:\n%s", tt.command, tt.left, got)
		}
	}
}

// A role that the cluster's map lacks for a while hasn't restarted. One that was removed stops.
func TestARoleThatIsAwayForAWhileStillRunsTheOldCode(t *testing.T) {
	t.Parallel()
	c := opstest.Cluster()
	c.Now = time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC)
	left := model.OldCode{Run: "k3v9t2", Since: time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("router@10.0.0.10")))
	look := func(known []model.OldCode, status, history string) []model.OldCode {
		return oldcode.Remaining(c, known, model.Results{{Key: "roles", Output: []byte(status)}, {Key: "history", Output: []byte(history)}})
	}
	away := strings.ReplaceAll(opstest.AllRunning, "router", "other")
	for command, want := range map[string]int{"kato status": 1, "kato role remove router": 0, "kato role remove dea": 1} {
		known := look([]model.OldCode{left}, away, opstest.HistoryAfter(command, "succeeded"))
		if said, _ := oldcode.Summary(known); strings.Contains(said, "router on") {
			t.Errorf("%s: of a role that isn't there: %v", command, said)
		}
		known = look(known, opstest.AllRunning, "[]")
		if len(known) != want || want > 0 && len(known[0].Roles) != 1 {
			t.Errorf("%s: once it is back: %+v", command, known)
		}
	}
}

// Others restart roles, too: kato's history tells, in whichever order it lists what happened.
func TestWhatRestartsRolesInTheHistory(t *testing.T) {
	t.Parallel()
	left := model.OldCode{Run: "k3v9t2"}
	opstest.Must(t, left.Roles.UnmarshalText([]byte("dea@10.0.0.12 dea@10.0.0.13")))
	for command, want := range map[string]int{"data export --cluster /mnt/nas/b.tgz": 2, "node upgrade --status": 2, "node upgrade --download-only": 2, "node upgrade --node 10.0.0.12": 1, "node upgrade --cluster": 0,
		"data import --cluster /mnt/nas/b.tgz": 0, "restart dea --node 10.0.0.12": 1, "restart dea --node=10.0.0.12": 1, "restart --all": 0} {
		c := opstest.Cluster()
		c.Now = time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC)
		got := oldcode.Remaining(c, []model.OldCode{left}, model.Results{{Key: "roles", Output: []byte(opstest.AllRunning)},
			{Key: "history", Output: []byte(opstest.HistoryAfter("kato "+command, "succeeded"))}})
		if n := 0; len(got) > 0 && len(got[0].Roles) != want || len(got) == 0 && want != n {
			t.Errorf("%s: %v, not %d", command, got, want)
		}
	}
}
