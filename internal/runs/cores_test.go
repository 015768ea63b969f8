package runs_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/store"
)

func TestTheMarksOfAClusterComeBackWholeAtEverySize(t *testing.T) {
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
	const hostKey = "ssh-ed25519 AAAA"
	for _, hosts := range []int{1, 10, 11, 1000, 211, 9} { // Each cluster replaces the one before it.
		var marks []string
		for n := range hosts {
			marks = append(marks, runs.HostMark(fmt.Sprintf("web%d:22", n), ""))
		}
		marks = append(marks, hostKey)
		err := st.Update(t.Context(), func(tx store.Tx) error {
			unwritten := runs.SetCore(tx, "web", marks)
			core, noCore := runs.Core(tx, "web")
			if len(core) > 11 || !slices.Contains(core, marks[0]) || !slices.Contains(core, hostKey) {
				t.Errorf("%d hosts: the record that runs copy has %q", hosts, core)
			}
			all, noCores := runs.Cores(tx)
			offline, noRecords := runs.CoresFrom(func(bucket string) (map[string]json.RawMessage, error) {
				records := map[string]json.RawMessage{}
				return records, tx.Scan(bucket, "", "", false, func(key string, value []byte) bool {
					records[key] = slices.Clone(value)
					return true
				})
			})
			if !slices.Equal(all["web"], marks) || !slices.Equal(offline["web"], marks) {
				t.Errorf("%d hosts: Cores has %d marks and CoresFrom %d, or their order differs", hosts, len(all["web"]), len(offline["web"]))
			}
			return errors.Join(unwritten, noCore, noCores, noRecords)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
