package standing

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/sim/bubble"
	"alsbot/sim/sweep"
)

// The simulated journal doesn't say how a service has ended.
func TestBusyPeriodsAreAnnouncedOnceAndAnEndlessLoopAgain(t *testing.T) {
	sweep.Slow(t)
	watched := bubble.Config{Clusters: func(b *bubble.Bubble) string {
		return strings.Replace(site(1, "", "").Clusters(b), "every: 0", "every: 1h", 1)
	}}
	play(t, watched, func(m team) {
		defect := m.Web.Path("web1", "/proc/731/defect")
		m.must(m.Web.Fault("update@web1", "loops=nginx"))
		m.Sleep(90 * time.Minute)
		for _, hours := range []int{4, 4, 4, 27} {
			m.must(os.WriteFile(defect, []byte("loops"), 0o644))
			m.Sleep(time.Duration(hours) * time.Hour)
			m.must(os.Remove(defect))
			m.Sleep(2 * time.Hour)
			m.told(1+hours/24, "nginx keeps restarting")
			m.told(1+hours/24, "has recovered")
		}
	})
}
