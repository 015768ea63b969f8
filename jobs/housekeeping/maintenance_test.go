package housekeeping_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/store"
)

// Maintenance mode that was left on is said once, with the run that turned it
// on, also after a restart; not while a run holds it, and not in its first hour.
func TestMaintenanceModeLeftOnIsSaid(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Pass(time.Second)
		id := h.Run("U0ANN", "maintenance on")
		h.Until(id, runs.Succeeded)
		h.Restart()
		h.Pass(59 * time.Minute)
		if says := h.Posted(); len(says) > 0 {
			t.Errorf("it is said in the first hour: %q", says)
		}
		h.Pass(2 * time.Hour)
		h.Restart()
		h.Pass(0)
		says := h.Posted()
		if len(says) != 1 || !strings.Contains(says[0], "run "+id+" (`maintenance on") || !strings.Contains(says[0], "maintenance off @prod") {
			t.Errorf("the channel hears %q", says)
		}
	})
}

// Who is named as having turned maintenance mode on is the one who did: not a run that was
// requested last and did it before, nor one after which the mode was seen off.
func TestWhoTurnedMaintenanceModeOn(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	if err := h.Cluster.Update(func(s *node.State) { s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = true }); err != nil {
		t.Fatal(err)
	}
	now := time.Now().UTC()
	// turned is a run that kato has told of success, and after which the mode was seen.
	turned := func(id, to, seen string, asked, ended int) runs.Run {
		at, well := now.Add(-time.Duration(ended)*time.Hour), 0
		return runs.Run{ID: id, Text: "maintenance " + to, Request: model.Request{Operation: "maintenance " + to, Cluster: "prod"}, Effect: model.Change, By: enginetest.Slack("U0ANN"),
			State: runs.Succeeded, Asked: now.Add(-time.Duration(asked) * time.Hour), Started: at, Ended: at, Verdict: &model.Verdict{Data: model.Data{Maintenance: seen}},
			Steps: []runs.StepRecord{{Step: model.Step{Key: "maintenance-" + to}, Exit: &well, Ended: at}}}
	}
	for _, tt := range []struct {
		name, want string
		all        []runs.Run
	}{
		{"requested earlier, begun later", ": run later1 (", []runs.Run{turned("later1", "on", "on", 40, 20), turned("sooner1", "off", "off", 39, 38)}},
		{"turned off later", ": no alsbot run ", []runs.Run{turned("later2", "off", "off", 19, 10), turned("sooner2", "on", "on", 18, 17)}},
		{"kato only said that it was off", ": run on3 (", []runs.Run{turned("on3", "on", "on", 9, 9), turned("off3", "off", "on", 8, 8)}},
		{"seen off since", ": no alsbot run ", []runs.Run{{ID: "look4", Text: "maintenance status", Request: model.Request{Operation: "maintenance status", Cluster: "prod"}, Effect: model.Read,
			State: runs.Succeeded, Asked: now.Add(-7 * time.Hour), Ended: now.Add(-7 * time.Hour), Verdict: &model.Verdict{Data: model.Data{Maintenance: "off"}}}}},
	} {
		h.Offline(func(tx store.Tx) error {
			err := store.Bucket[problemstore.Finding]{Name: clusterkeys.Watches}.Delete(tx, "prod/maintenance")
			for _, r := range tt.all {
				err = errors.Join(err, runs.Create(tx, &r), store.Bucket[runs.State]{Name: "runs.active"}.Delete(tx, r.ID))
			}
			return err
		})
		h.Eventually(clusterkeys.Watches, "the word about maintenance mode", func(tx store.Tx) (bool, error) {
			w, there, err := store.Bucket[problemstore.Finding]{Name: clusterkeys.Watches}.Get(tx, "prod/maintenance")
			if there && !strings.Contains(w.Text, tt.want) {
				t.Errorf("%s: %s", tt.name, w.Text)
			}
			return there, err
		})
	}
}

// An export on which somebody gave up may still need the maintenance mode that it turned on.
func TestAGivenUpRunMayNeedMaintenanceMode(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		givenUp(h, "export cluster --maintenance")
		h.Away(2 * time.Hour)
		h.Eventually(clusterkeys.Watches, "the word about maintenance mode", func(tx store.Tx) (bool, error) {
			v, err := tx.Get(clusterkeys.Watches, "prod/maintenance")
			return v != nil, err
		})
		if says := strings.Join(h.Posted(), "\n"); strings.Contains(says, "no run needs it") || strings.Contains(says, "type `maintenance off") {
			t.Errorf("the channel hears %s", says)
		}
	})
}

// Monitoring sees it also of a cluster that has no channel.
func TestMaintenanceModeIsWatchedWithoutAChannel(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Channel = "" })
	if err := h.Cluster.Update(func(s *node.State) { s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = true }); err != nil {
		t.Fatal(err)
	}
	h.Restart()
	h.Eventually(clusterkeys.Watches, "the watch", func(tx store.Tx) (bool, error) {
		v, err := tx.Get(clusterkeys.Watches, "prod/maintenance")
		return v != nil, err
	})
}

// Somebody's upgrade by hand needs maintenance mode: alsbot doesn't say that it was left on, and
// warns who turns it off.
func TestWorkByHandNeedsMaintenanceMode(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("busy", "upgrade")
	if err := h.Cluster.Update(func(s *node.State) { s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = true }); err != nil {
		t.Fatal(err)
	}
	h.Restart()
	time.Sleep(time.Second) // for the look at the start
	h.Offline(func(tx store.Tx) error {
		if v, err := tx.Get(clusterkeys.Watches, "prod/maintenance"); v != nil || err != nil {
			t.Errorf("it is said to be left on: %s %v", v, err)
		}
		return nil
	})
	r := h.Until(h.Run("U0ANN", "maintenance off"), runs.Succeeded)
	if len(r.Plan.Findings) != 1 || !strings.Contains(r.Plan.Findings[0].Text, "`kato node upgrade` is already running on the core") {
		t.Errorf("findings: %+v", r.Plan.Findings)
	}
}
