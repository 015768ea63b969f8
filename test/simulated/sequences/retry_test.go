package sequences

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A sequence for the night has stopped at a cluster whose step failed. Its retry starts at once in the morning, and
// continues the run that failed.
func TestTheRetryOfANightsSequenceWorksNextMorning(t *testing.T) {
	sweep.Nightly(t)
	for stoppedAt, cluster := range []string{"eu", "us"} {
		withTrio(t, func(t *testing.T, b *bubble.Bubble) {
			config := trio(b, nil, "eu", "us", "ap")
			config.More = strings.Replace(config.More, "procedures:\n", `procedures:
  - {name: careful, summary: s, effect: change, steps: [{name: a, on: all, run: [test, "!", -e, busy]}],
     verify: [{name: v, on: all, run: ["true"]}]}
  - {name: occupy, summary: s, effect: change, steps: [{name: a, on: all, run: [touch, busy]}],
     verify: [{name: v, on: all, run: ["true"]}]}
  - {name: vacate, summary: s, effect: change, steps: [{name: a, on: all, run: [rm, busy]}],
     verify: [{name: v, on: all, run: ["true"]}]}
`, 1)
			b.Reload(config)
			id := b.Say(scene.Ann, `careful --at "in 1h" @trio`).Run
			b.Sleep(time.Minute)
			b.Ended(b.Say(scene.Ann, "occupy @"+cluster).Run, runs.Succeeded)
			b.Sleep(3 * time.Hour)
			failed := b.Ended(id, runs.Failed).Members[stoppedAt].Run
			b.Ended(b.Say(scene.Ann, "vacate @"+cluster).Run, runs.Succeeded)

			retry := b.Ended(newest(t, b.Say(scene.Ann, "retry "+id)), runs.Succeeded)
			for i, m := range retry.Members {
				want := ""
				if i == stoppedAt {
					want = failed
				}
				if got := b.Run(m.Run).RetryOf; got != want {
					t.Errorf("the run on @%s continues %q, want %q", m.Cluster, got, want)
				}
			}
		})
	}
}
