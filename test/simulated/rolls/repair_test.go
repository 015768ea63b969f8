package rolls_test

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// alsbot dies at a commit of the patch or of one of its two automatic steps. The journal has a drain for each run.
func TestACrashNeitherLosesNorRepeatsAnAutomaticUndo(t *testing.T) {
	sweep.Slow(t)
	hasEnded := func(r runs.Run) bool { return r.State.Final() }
	isSent := func(r runs.Run) bool {
		return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return osupdates.IsUndoing(s.Step) && s.Sent })
	}
	for name, crash := range map[string]struct {
		step string // step is "" for the patch itself.
		when func(runs.Run) bool
		away time.Duration
	}{
		"before the steps": {"", hasEnded, time.Minute}, "in a step": {"0", isSent, time.Minute}, "between the steps": {"0", hasEnded, time.Minute},
		"after the steps": {"1", hasEnded, time.Minute}, "for hours": {"0", hasEnded, 3 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			undoing := func(c *config.Config) { c.Clusters[0].OS.OnFailure, c.Clusters[0].OS.UndoWithin = "undo", 24*time.Hour }
			onHosts(t, undoing, func(t *testing.T, f fleet) {
				f.must(f.Cluster.SetPackages("web1", []node.Package{
					{Name: "nginx", Installed: "1", Candidate: "2", Security: true},
					{Name: "openssl", Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"},
				}))
				id := f.request("os patch --node web1")
				fatal := id
				if crash.step != "" {
					fatal = runs.NewID(id + "/undo/" + crash.step)
				}
				f.DiesWhen(fatal, func(r runs.Run, _ runs.Approval) bool { return r.ID != "" && crash.when(r) })
				f.Press("U0BOB", id, true)
				for i := 0; !f.Dead(); i++ {
					if f.Pass(time.Second); i > 900 {
						t.Fatal("alsbot hasn't died")
					}
				}
				f.Away(crash.away)
				f.Pass(15 * time.Minute)

				want := on("web1", "drain", "drain", "drain", "undrain")
				if crash.away > time.Hour { // Nothing restarts long after its time.
					want = want[:2]
				}
				f.did(want)
				rows, err := f.Ledger.Outbox(t.Context(), 1000)
				f.must(err)
				rows = slices.DeleteFunc(rows, func(row runs.Outgoing) bool { return row.Kind != runs.PostFailure })
				if repair, lost := f.load(id).Repair, f.Cluster.LostServices("web1"); len(rows) != 1 || repair.Works != (len(lost) == 0) {
					t.Errorf("people are called %d times with %+v, and web1 lacks %v", len(rows), repair, lost)
				}
			})
		})
	}
}
