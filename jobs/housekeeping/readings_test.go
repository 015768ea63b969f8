package housekeeping_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// The cluster's channel hears once that a backup is gone, and once that it is
// there again, also from a run that was requested elsewhere.
func TestAReadingIsToldOnce(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	verify := func(key, channel string, state runs.State) {
		t.Helper()
		ans, err := v.Engine.Ask(t.Context(), reply.Ask{Key: key, By: enginetest.Slack("U0DAN"), Text: "backups verify " + b.Run + " @prod",
			Origin: runs.Origin{Channel: channel}})
		if err != nil {
			t.Fatal(err)
		}
		v.Until(ans.Run, state)
	}
	told := func(want ...string) {
		t.Helper()
		said := v.Posted()
		for i, w := range want {
			if len(said) != len(want) || !strings.HasPrefix(said[i], "Backup of @prod: "+w) {
				t.Fatalf("the channel hears %q, not %q", said, want)
			}
		}
	}
	verify("sound", "C0ELSE", runs.Succeeded)
	if err := os.Rename(b.Path, b.Path+".away"); err != nil {
		t.Fatal(err)
	}
	verify("gone", "C0ELSE", runs.Failed)
	verify("still gone", "C0ELSE", runs.Failed)
	told("Gone: ")
	if err := os.Rename(b.Path+".away", b.Path); err != nil {
		t.Fatal(err)
	}
	verify("back", "C0ELSE", runs.Succeeded)
	verify("still there", "C0ELSE", runs.Succeeded)
	told("Gone: ", "Intact again: ")
}
