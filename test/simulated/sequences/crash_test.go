package sequences

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// withPair runs a test with two clusters of one host each in the group @pair. The procedures `mark` and `bounce` leave one new file
// each time that they run, and marks counts those files. Only `bounce` needs approval.
func withPair(t *testing.T, test func(t *testing.T, h *enginetest.Rig, marks func() int)) {
	dir := t.TempDir()
	enginetest.HostsBubble(t, func(c *config.Config) {
		eu, us := c.Clusters[0], c.Clusters[0]
		eu.Name, eu.Hosts, us.Name, us.Hosts = "eu", eu.Hosts[:1], "us", us.Hosts[1:2]
		c.Clusters, c.Groups = []config.Cluster{eu, us}, map[string][]string{"pair": {"eu", "us"}}
		for name, effect := range map[string]string{"mark": "change", "bounce": "restart"} {
			c.Procedures = append(c.Procedures, config.Procedure{Name: name, Summary: "s", Effect: effect,
				Steps:  []config.Step{{Name: "a", On: "all", Run: []string{"mktemp", "-p", dir}}},
				Verify: []config.Verification{{Name: "v", On: "all", Run: []string{"true"}}}})
		}
	}, func(t *testing.T, h *enginetest.Rig) {
		test(t, h, func() int {
			files, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			return len(files)
		})
	})
}

func TestACrashAtAnyCommitNeitherDoublesNorLosesAMember(t *testing.T) {
	sweep.Nightly(t)
	withPair(t, func(t *testing.T, h *enginetest.Rig, marks func() int) {
		for fatal := 1; ; fatal++ {
			h.Pass(0)
			commits := 0
			h.DiesWhen("none", func(runs.Run, runs.Approval) bool { commits++; return commits == fatal })
			id := h.Run("U0ANN", "mark @pair")
			if h.Pass(10 * time.Second); !h.Dead() {
				if fatal < 10 {
					t.Fatalf("a sequence took only %d commits", commits)
				}
				return
			}
			h.Away(time.Second)
			h.Until(id, runs.Succeeded)
			if all, err := h.Ledger.Recent(t.Context(), "", 1000); err != nil || len(all) != 3*fatal || marks() != 2*fatal {
				t.Fatalf("after a crash at commit %d there are %d runs and %d marks (%v)", fatal, len(all), marks(), err)
			}
		}
	})
}

func TestACancelOutlastsACrash(t *testing.T) {
	withPair(t, func(t *testing.T, h *enginetest.Rig, _ func() int) {
		h.Pass(0)
		id := h.Run("U0ANN", "bounce @pair")
		h.Pass(time.Minute)
		h.Offline(func(tx store.Tx) error { // The first of the two transactions of `cancel` is all that was stored.
			r, _, _ := enginetest.Records.Get(tx, id)
			r.Cancel = &runs.Vote{By: enginetest.Slack("U0ANN"), At: time.Now()}
			return enginetest.Records.Put(tx, id, r)
		})
		h.Until(h.Until(id, runs.Cancelled).Members[0].Run, runs.Cancelled)
	})
}

func TestAnUnknownOutcomeStopsASequenceUntilItIsAcknowledged(t *testing.T) {
	withPair(t, func(t *testing.T, h *enginetest.Rig, _ func() int) {
		h.Pass(0)
		id := h.Run("U0ANN", "bounce @pair")
		h.Pass(time.Minute)
		lost := h.Until(id, runs.Running).Members[0].Run
		if _, err := h.Ledger.Transition(t.Context(), lost, runs.System, func(_ store.Tx, r *runs.Run) error {
			r.State = runs.Lost
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		h.Until(id, runs.Failed)
		if a := h.Ask("U0ANN", "retry "+id); !strings.Contains(a.Text, "`acknowledge "+lost+"`") {
			t.Errorf("the retry was answered with: %s", a.Text)
		}
		h.Ask("U0ANN", "acknowledge "+lost)
		h.Run("U0ANN", "retry "+id)
	})
}

func TestARestoredStoreStopsASequence(t *testing.T) {
	withPair(t, func(t *testing.T, h *enginetest.Rig, marks func() int) {
		h.Pass(0)
		h.DiesWhen("none", func(runs.Run, runs.Approval) bool { return true })
		id := h.Run("U0ANN", "mark @pair")
		h.Pass(time.Minute)
		h.Offline(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
		if r := h.Until(id, runs.Void); !strings.Contains(r.Next.Text, "alsbot reconcile") || marks() > 0 {
			t.Errorf("%d commands ran, and the advice is %q", marks(), r.Next)
		}
	})
}
