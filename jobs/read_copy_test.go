package jobs_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// Whatever becomes of a copy on this host is found, and is on record for that
// copy alone.
func TestVerifyReadsCopies(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Succeeded)
	v.Fetching() // or housekeeping could forget a copy that is missing for a moment
	b = v.Archive(b.Run)
	file, good := b.Copies[0].Place, v.Read(b.Copies[0].Place)
	flipped := bytes.Clone(good)
	flipped[len(flipped)/2] ^= 0x10
	write := func(data []byte) {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	check := func(state runs.State, seen, says string) {
		t.Helper()
		r := v.Until(v.Run("U0DAN", "backups verify "+b.Run+" --copy host"), state)
		now := v.Archive(b.Run)
		if now.Seen != "" || len(now.Copies) != 1 || now.Copies[0].Seen != seen || !strings.Contains(r.Verdict.Summary, says) {
			t.Errorf("on record %+v: %s", now, r.Verdict.Summary)
		}
	}
	check(runs.Succeeded, backups.Sound, "Intact: alsbot read "+file+" in full")
	for _, data := range [][]byte{nil, good[:len(good)/2], flipped, append(bytes.Clone(good), 'x')} {
		write(data)
		check(runs.Failed, backups.Altered, "has changed since run")
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	check(runs.Failed, backups.Missing, "Gone: ")
	write(good)
	check(runs.Succeeded, backups.Sound, "Intact again: ")
	if err := os.Rename(v.Dir, v.Dir+".away"); err != nil {
		t.Fatal(err)
	}
	check(runs.Failed, backups.Sound, "Unreachable: ")
	if b = v.Archive(b.Run); b.Copies[0].Away.IsZero() || !b.Good() {
		t.Errorf("a place that is away: %+v", b)
	}
	if err := os.Rename(v.Dir+".away", v.Dir); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(b.Path); err != nil {
		t.Fatal(err)
	}
	v.Until(v.Run("U0DAN", "backups verify latest"), runs.Failed)
	r := v.Until(v.Run("U0DAN", "backups verify latest"), runs.Succeeded) // the copy takes its place
	if !strings.Contains(r.Verdict.Summary, "Intact again: alsbot read "+file+" in full") {
		t.Errorf("the latest: %s", r.Verdict.Summary)
	}
}
