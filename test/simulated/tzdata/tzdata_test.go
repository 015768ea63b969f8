// Package tzdata changes the rules of a time zone under a running alsbot. Go reads the place of the zones only once, so this test has
// a process of its own.
package tzdata

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// writeZone writes the file of a zone that is always some hours ahead of UTC (RFC 8536).
func writeZone(t *testing.T, file string, hours uint32) {
	t.Helper()
	text := append([]byte("TZif"), make([]byte, 32)...)
	for _, number := range []uint32{1, 4, hours * 3600} { // The zone has one type and four bytes of names.
		text = binary.BigEndian.AppendUint32(text, number)
	}
	if err := os.WriteFile(file, append(text, "\x00\x00MOV\x00"...), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSchedulesAndWindowsFollowAnUpdateOfTzdata(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("ZONEINFO", dir)
	// The update comes just after Monday's run. By the rule of the zone Later, that run is yet to come.
	for zone, c := range map[string]struct {
		hours uint32
		want  string
	}{"Earlier": {2, "Tue 01:00"}, "Later": {0, "Tue 03:00"}} {
		writeZone(t, filepath.Join(dir, zone), 1)
		config := bubble.Config{Cluster: "zone: " + zone + "\nwindows: [\"Mon-Sun 03:00-03:45\"]",
			More: `schedules: [{name: night, cluster: prod, cron: "0 3 * * *", command: restart router}]`}
		bubble.Test(t, bubble.Options{Now: time.Date(2027, time.January, 11, 0, 0, 0, 0, time.UTC), Config: config},
			func(t *testing.T, b *bubble.Bubble) {
				b.Sleep(2*time.Hour + 10*time.Minute)
				writeZone(t, filepath.Join(dir, zone), c.hours)
				b.Sleep(36 * time.Hour)
				var started []string
				for _, r := range b.Runs() {
					if r.By.ID == "night" && r.State == runs.Succeeded {
						started = append(started, r.Started.UTC().Format("Mon 15:04"))
					}
				}
				if slices.Sort(started); !slices.Equal(started, []string{"Mon 02:00", c.want}) {
					t.Errorf("in %s, the runs have started at %q:\n%s", zone, started, b.Transcript())
				}
			})
	}
}
