package rolls_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// The stores in testdata were written by release 1.1.0 (commit 756bf027), with the rig of these tests and the config of pooled.
// In both, `os reboot --all` has rebooted web1, and web2 has come back unhealthy.

// pooled gives the cluster a roll whose commands have no path of the test in them, so that a stored plan stays valid.
func pooled(c *config.Config) {
	c.Procedures = nil
	c.Clusters[0].Roll.Drain = []config.Step{{Name: "leave", Run: []string{"touch", "draining"}}}
	c.Clusters[0].Roll.Undrain = []config.Step{{Name: "join", Run: []string{"rm", "-f", "draining"}}}
	c.Clusters[0].Roll.Healthy[0].Patience = 3 * time.Minute
}

// upgradeFrom replaces the store with one of release 1.1.0, migrates it and starts alsbot. It returns the runs, the oldest first.
func (f fleet) upgradeFrom(file string) (all []runs.Run) {
	f.T.Helper()
	f.Pass(6 * time.Minute) // The stores were written within this time.
	f.Stop()
	zipped, err := os.ReadFile(file)
	f.must(err)
	reader, err := gzip.NewReader(bytes.NewReader(zipped))
	f.must(err)
	whole, err := io.ReadAll(reader)
	f.must(errors.Join(err, os.WriteFile(f.Config.Store.Path, whole, 0o600)))
	st, err := store.OpenBolt(f.Config.Store.Path, store.Ballast(0))
	f.must(err)
	const toSchema4 = 3
	for _, migration := range runs.Migrations()[toSchema4:] {
		f.must(st.Update(f.T.Context(), migration))
	}
	f.must(st.View(f.T.Context(), func(tx store.Tx) error {
		return runs.LatestSince(tx, "prod", time.Time{}, runs.Get, func(r runs.Run) bool {
			all = append(all, r)
			return true
		})
	}))
	f.must(st.Close())
	f.Open()
	slices.Reverse(all)
	return all
}

// The roll has stopped. Its retry and an `os patch` for later wait for approval.
func TestAStoppedRollOfSchema3IsContinued(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, pooled, func(t *testing.T, f fleet) {
		all := f.upgradeFrom("testdata/stopped-1.1.0.db.gz")
		stopped := all[slices.IndexFunc(all, func(r runs.Run) bool { return r.State == runs.Failed })]
		retry := all[slices.IndexFunc(all, func(r runs.Run) bool { return r.Retry })]
		later := all[slices.IndexFunc(all, func(r runs.Run) bool { return !r.At.IsZero() })]
		f.hasItems("web2", "drained by "+stopped.ID, "unfinished by "+stopped.ID, "updates")
		f.hasItems("web1", "updates")
		f.must(f.Store.View(t.Context(), func(tx store.Tx) error {
			ids, err := runs.OfNight(tx, "prod", later.At)
			if !slices.Equal(ids, []string{later.ID}) {
				t.Errorf("the night has the runs %q, want %s", ids, later.ID)
			}
			return err
		}))
		f.Press("U0BOB", retry.ID, true)
		f.ends(retry.ID, runs.Void, "the host key of web2") // Each test has nodes with new keys.
		again := f.start("retry " + retry.ID)
		plan := *f.load(again).Plan
		// The text of the scripts has changed since that release, so only the steps and their nodes are compared.
		sameStep := func(a, b model.Step) bool { return a.Key == b.Key && a.Node == b.Node && a.Turn == b.Turn }
		isNewer := func(s model.Step) bool { return s.Turn.Phase == turn.Baseline || s.Turn.Phase == turn.Compare }
		if !slices.EqualFunc(slices.DeleteFunc(slices.Clone(plan.Steps), isNewer), retry.Plan.Steps, sameStep) {
			t.Errorf("the plan has other steps:\n%s\nwas:\n%s", plan.Whole(), retry.Plan.Whole())
		}
		f.ends(again, runs.Succeeded, "Rebooted web3.", "web2 is back in service")
		f.hasItems("web2", "updates")
	})
}

// The roll is waiting for web2.
func TestARunningRollOfSchema3GoesOn(t *testing.T) {
	onHosts(t, pooled, func(_ *testing.T, f fleet) {
		f.Fault("unhealthy@web2", "yes")
		id := f.upgradeFrom("testdata/running-1.1.0.db.gz")[0].ID
		f.hasItems("web2", "drained by "+id, "unfinished by "+id)
		f.hasItems("web1")
		f.Fault("unhealthy@web2", "")
		f.ends(id, runs.Succeeded, "Rebooted web1, web2 and web3")
		f.hasItems("web2", "updates")
	})
}

// The plans of that release have only the new versions of their packages.
func TestARenewedPlanIsAsCompleteAsANewOne(t *testing.T) {
	sweep.Nightly(t)
	onHosts(t, pooled, func(t *testing.T, f fleet) {
		all := f.upgradeFrom("testdata/stopped-1.1.0.db.gz")
		later := all[slices.IndexFunc(all, func(r runs.Run) bool { return !r.At.IsZero() })]
		f.Offline(func(tx store.Tx) error {
			later.Plan.Version = "1.1.0" // The rig has no version of its own.
			return enginetest.Records.Put(tx, later.ID, later)
		})
		f.Pass(time.Minute)
		fresh := f.Until(f.Run("U0ANN", "plan os patch"), runs.Succeeded).Plan.Updates
		if renewed := f.load(later.ID).Plan.Updates; !renewed.NamesCVEs() || !reflect.DeepEqual(renewed, fresh) {
			t.Errorf("the renewed plan has\n%+v, and a new one\n%+v", renewed, fresh)
		}
	})
}
