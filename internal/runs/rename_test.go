package runs_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/sim/faraway"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// Whatever a bot has on record of a cluster has its present name after a renaming, but for the audit log and
// answers that were given.
func TestNothingKeepsAFormerName(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC", Command: "export cluster"}}
		c.Notify = []config.Notify{{Name: "oncall", On: []string{"failed"}}}
	})
	var ids []string
	for _, command := range []string{"export cluster", "patch status", "patch install", "daily", "status"} {
		ids = append(ids, h.Run("U0ANN", command))
		h.Until(ids[len(ids)-1], runs.Succeeded, runs.Awaiting)
	}
	h.Eventually("maintenance.off", "a look at maintenance mode", func(tx store.Tx) (bool, error) {
		off, err := tx.Get("maintenance.off", "prod")
		return off != nil, err
	})
	h.Stop()
	st, err := store.OpenBolt(h.Config.Store.Path, store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	rename := func(want bool) {
		t.Helper()
		if err := st.Update(t.Context(), func(tx store.Tx) error {
			moved, err := runs.RenameAll(tx, map[string]string{"prod": "prod-eu"})
			if found := len(moved) > 0; found != want {
				t.Errorf("it found something: %v", found)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	rename(true)
	rename(false)
	if v, err := runs.VerifyAudit(t.Context(), st, auditlog.AuditHead{}); err != nil || v.Runs < len(ids) {
		t.Errorf("the audit log: %+v, %v", v, err)
	}
	patches, _, err := runs.NewLedger(st).Load(t.Context(), ids[1])
	if offers := patches.Offers(); err != nil || len(offers) == 0 || !strings.HasSuffix(offers[0], " @prod-eu") {
		t.Errorf("its buttons ask for %q, %v", offers, err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	names := 0
	db, err := bolt.Open(h.Config.Store.Path, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.View(func(tx *bolt.Tx) error {
		return tx.ForEach(func(bucket []byte, b *bolt.Bucket) error {
			return b.ForEach(func(k, v []byte) error {
				rest, of := strings.CutPrefix(string(k), "prod")
				former := of && !strings.HasPrefix(rest, "-eu") || bytes.Contains(v, []byte(`"cluster":"prod"`)) || bytes.Contains(v, []byte(`"cluster":{"name":"prod"`))
				if strings.HasPrefix(string(k), "prod-eu") {
					names++
				}
				if former && string(bucket) != "audit" && string(bucket) != "deliveries" {
					t.Errorf("%s/%s: %s", bucket, k, v)
				}
				return nil
			})
		})
	}); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if names == 0 {
		t.Error("nothing has the present name")
	}
	h.Config.Clusters[0].Name, h.Config.Schedules[0].Cluster = "prod-eu", "prod-eu"
	h.Open()
	h.Press("U0BOB", ids[2], true)
	h.Until(ids[2], runs.Succeeded)
}

// A bot that ran under the present name before it was told the former one has records under both.
func TestRecordsOfBothNames(t *testing.T) {
	t.Parallel()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	var (
		changed = store.Bucket[string]{Name: "runs.changed"}
		backups = store.Bucket[runs.Backup]{Name: "backups"}
	)
	if err := st.Update(t.Context(), func(tx store.Tx) error {
		for _, name := range []string{"prod", "prod-eu", "prod-2"} {
			if err := errors.Join(changed.Put(tx, name, name),
				backups.Put(tx, name+"/20260101T000000.00000000"+strconv.Itoa(len(name))+"Z", runs.Backup{Run: name, Cluster: name, Path: "/b/helion-export-" + name + "-20260101T000000Z.tgz"})); err != nil {
				return err
			}
		}
		if err := leftroles.UpdateOldCode(tx, "prod", func([]model.OldCode) []model.OldCode {
			return []model.OldCode{{Run: "patch", Roles: model.RolePairs{{Role: "dea", Node: "10.0.0.12"}}}}
		}); err != nil {
			return err
		}
		if err := runs.Schedules.Put(tx, "nightly", runs.Schedule{Name: "nightly", Command: "export cluster @prod", Failures: 2}); err != nil {
			return err
		}
		_, err := runs.RenameAll(tx, map[string]string{"prod": "prod-eu"})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if err := st.View(t.Context(), func(tx store.Tx) error {
		last, err := runs.LastChange(tx, "prod-eu")
		machines, bad := machinestore.Of(tx, "prod-eu")
		old := leftroles.OldCode(machines)
		list, worse := runs.Backups(tx, "prod-eu")
		other, worst := runs.Backups(tx, "prod-2")
		nightly, _, wrong := runs.Schedules.Get(tx, "nightly")
		if last != "prod-eu" || len(old) != 1 || len(list) != 2 || len(other) != 1 {
			t.Errorf("the last change is %s; old code %v, backups %v, those of another cluster %v", last, old, list, other)
		}
		for _, b := range list {
			if b.Cluster != "prod-eu" || b.NamedByPerson() {
				t.Errorf("a backup became %+v", b)
			}
		}
		if nightly.Command != "export cluster @prod-eu" || nightly.Failures != 2 {
			t.Errorf("the schedule became %+v", nightly)
		}
		return errors.Join(err, bad, worse, worst, wrong)
	}); err != nil {
		t.Fatal(err)
	}
}
