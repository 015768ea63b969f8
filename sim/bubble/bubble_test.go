package bubble_test

import (
	"os"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

func TestARunStartsSixDaysLaterAndAfterAReload(t *testing.T) {
	const day = 24 * time.Hour
	config := bubble.Config{More: "watch: {every: 1h}"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, `restart router --at "in 6 days"`).Run
		b.Press(scene.Bob, "Approve", id)
		b.Sleep(3 * day)
		b.Reload(config)
		b.SleepUntil(bubble.Monday.Add(6*day + time.Hour))
		if r := b.Ended(id, runs.Succeeded); !r.Started.Equal(bubble.Monday.Add(6 * day)) {
			t.Errorf("the run started at %s", r.Started)
		}
		b.See("restart router.*succeeded")
	})
}
