package smallteam

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

var idleWeeks = flag.Int("idle-weeks", 0, "play this many whole weeks in TestAnIdleDayIsSmall, and print the cost of a day in each")

// A day without any update adds little to the store, of which the file server keeps 14 snapshots.
func TestAnIdleDayIsSmall(t *testing.T) {
	sweep.Nightly(t)
	play(t, func(m team) {
		if *idleWeeks == 0 {
			m.growsLittle(monday, wednesday)
		}
		for week := range *idleWeeks {
			began := m.processorTime()
			daily := m.growsLittle(saturday+7*week, saturday+7*(week+1))
			fmt.Printf("a day of week %d: %d bytes, %f s\n", week+1, daily, (m.processorTime()-began).Seconds()/7)
		}
	})
}

// growsLittle plays from noon of one day to noon of another, and returns how many bytes a day has added to the store.
func (m team) growsLittle(first, last int) (daily int64) {
	const limit = 300 << 10
	before := m.snapshotSizeOn(first)
	daily = (m.snapshotSizeOn(last) - before) / int64(last-first)
	m.lastOf("backup", runs.Succeeded)
	if daily >= limit {
		m.t.Errorf("four idle hosts add %d KiB a day, and should add less than %d KiB", daily>>10, limit>>10)
	}
	return daily
}

// processorTime returns the time of this process, which has alsbot and the simulated Slack. The hosts' scripts are other processes.
func (m team) processorTime() time.Duration {
	var use syscall.Rusage
	m.must(syscall.Getrusage(syscall.RUSAGE_SELF, &use))
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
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
