package releases

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// oldCodeOfReleases is an entry of runs.interrupted as the releases wrote it. No fixture has roles with old code of its own.
const oldCodeOfReleases = `[{"run":"","since":"2026-12-01T00:00:00Z","roles":"mysql@10.0.0.11"},
{"run":"first","since":"2026-12-02T03:00:00Z","roles":"router@10.0.0.10 dea@10.0.0.12","away":"dea@10.0.0.13","core":"10.0.0.10",
 "what":"patch install one"},
{"run":"second","since":"2026-12-03T03:00:00Z","roles":"router@10.0.0.12"}]`

// beforeMachines are the releases whose stores have no records of machines.
var beforeMachines = []string{"2026-11-24", "2026-12-23", "2026-12-24", "1.0.0", "1.1.0"}

// The roles with old code move into the records of their machines, and are reported as before.
func TestOldCodeMovesToItsMachines(t *testing.T) {
	for _, release := range sweep.Sample(t, oneRelease, beforeMachines) {
		t.Run(release, func(t *testing.T) {
			takePlace(t)
			unpack(t, filepath.Join(release, "store.tgz"))
			s := set(t, release)
			file := s.path("alsbot.db")
			db, err := bolt.Open(file, 0o600, &bolt.Options{Timeout: time.Second})
			s.check(err)
			s.check(errors.Join(db.Update(func(tx *bolt.Tx) error {
				bucket, err := tx.CreateBucketIfNotExists([]byte("runs.interrupted"))
				if err != nil {
					return err
				}
				return bucket.Put([]byte("prod"), []byte(oldCodeOfReleases))
			}), db.Close()))

			st, err := store.OpenBolt(file, store.Ballast(0), store.Migrations(runs.Migrations()...))
			s.check(err)
			var list []model.OldCode
			var machines map[string]machine.Record
			s.check(errors.Join(st.Update(t.Context(), func(tx store.Tx) (err error) {
				s.check(machinestore.Register(tx, map[machine.Name]machine.ID{{Cluster: "prod", Node: model.Core}: "the core"}))
				machines, err = machinestore.Of(tx, "prod")
				list = leftroles.OldCode(machines)
				return err
			}), st.Close()))

			var got string
			for _, old := range list {
				got += old.Run + " " + old.Since.Format(time.DateOnly) + " " + old.What + ": " + model.AllRoleWords(old.Roles) +
					" / " + model.AllRoleWords(old.Away) + "\n"
			}
			want := "first 2026-12-02 patch install one: dea on 10.0.0.12; router on 10.0.0.10 / dea on 10.0.0.13\n" +
				"second 2026-12-03 : router on 10.0.0.12 / \n"
			if got != want {
				t.Errorf("old code is\n%s\nwant\n%s", got, want)
			}
			if !machines[model.Core].Has(machine.OldCode) || len(machines["10.0.0.12"].Items) != 2 {
				t.Errorf("the records are %+v", machines)
			}
			if left := stored(t, file)["runs.interrupted"]; len(left) > 0 {
				t.Errorf("the old bucket still has %s", left)
			}
		})
	}
}
