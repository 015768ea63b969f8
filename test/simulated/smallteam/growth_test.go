package smallteam

import (
	"os"
	"slices"
	"testing"

	"alsbot/runs"
)

// A day without any update adds little to the store, of which the file server keeps 14 snapshots.
func TestAnIdleDayIsSmall(t *testing.T) {
	play(t, func(m team) {
		const limit = 300 << 10
		before := m.snapshotSizeOn(monday)
		daily := (m.snapshotSizeOn(wednesday) - before) / (wednesday - monday)
		m.lastOf("backup", runs.Succeeded)
		if daily >= limit {
			m.t.Errorf("four idle hosts add %d KiB a day, and should add less than %d KiB", daily>>10, limit>>10)
		}
	})
}

// snapshotSizeOn waits for noon of a day, and returns the size of the store's newest snapshot.
func (m team) snapshotSizeOn(day int) int64 {
	m.t.Helper()
	m.SleepUntil(at(day, 12))
	all := m.files(m.nas, "alsbot-snapshot-*")
	if len(all) == 0 {
		m.t.Fatal("the file server has no snapshot")
	}
	info, err := os.Stat(slices.Max(all))
	m.must(err)
	return info.Size()
}
