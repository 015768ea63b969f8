package releases

import (
	"encoding/json"
	"slices"
	"testing"

	"alsbot/internal/present/changes"
	"alsbot/internal/runs"
	"alsbot/store"
)

// withoutPatchesInTheLog lists the releases whose audit entries don't say what a run installed.
var withoutPatchesInTheLog = []string{"2026-11-24", "2026-12-23", "2026-12-24", "1.0.0"}

// The changes of a release come from what its audit log has, and from the records of its runs for as long as those exist.
func TestTheChangesOfAReleaseAreListed(t *testing.T) {
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			s := playAsRecorded(t, release)
			logged := !slices.Contains(withoutPatchesInTheLog, release)
			with := s.patchedRouter()
			if !slices.Equal(with.Software, []string{"router-fix"}) || with.FromRecord == logged || with.NotRecorded != nil {
				t.Errorf("with its record, the patch is %+v", with)
			}
			s.forgetRun(with.Run)
			want := "not recorded"
			if logged {
				want = "router-fix"
			}
			if without := s.patchedRouter(); without.Cells().Software != want {
				t.Errorf("without its record, the patch is %+v", without)
			}
		})
	}
}

// patchedRouter checks the list of changes against the records, and returns the change that installed router-fix.
func (s *stage) patchedRouter() (patch changes.Row) {
	s.t.Helper()
	out, status := s.cli("changes", "--json", "--all")
	var report struct {
		Header  changes.Header
		Changes []changes.Row
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil || status != 0 || !report.Header.Verified {
		s.t.Fatalf("exit status %d: %v\n%s", status, err, out)
	}
	for id, raw := range stored(s.t, s.path("alsbot.db"))["runs"] {
		var r runs.Run
		s.check(json.Unmarshal(raw, &r))
		i := slices.IndexFunc(report.Changes, func(row changes.Row) bool { return row.Run == id })
		if isChange := r.Effect != "read" && !r.Started.IsZero(); isChange != (i >= 0) {
			s.t.Errorf("run %s (%s, %s) is listed: %t", id, r.Text, r.State, i >= 0)
		} else if isChange && (report.Changes[i].Result != r.State || report.Changes[i].Cluster != r.Request.Cluster) {
			s.t.Errorf("run %s (%s, %s) is listed as %+v", id, r.Text, r.State, report.Changes[i])
		}
	}
	for _, row := range report.Changes {
		if row.Command == "patch install router-fix" {
			patch = row
		}
	}
	if patch.Cluster != "prod" || patch.Requester.Handle != "ann" || len(patch.Approvers) != 1 || patch.Reason != "release day" {
		s.t.Errorf("the patch is %+v", patch)
	}
	return patch
}

// forgetRun removes a run as retention does.
func (s *stage) forgetRun(id string) {
	st, err := store.OpenBolt(s.path("alsbot.db"), store.Migrations(runs.Migrations()...), store.Ballast(0))
	s.check(err)
	s.check(st.Update(s.t.Context(), func(tx store.Tx) error {
		r, _, err := runs.Get(tx, id)
		if err != nil {
			return err
		}
		return runs.Forget(tx, []runs.Run{r})
	}))
	s.check(st.Close())
}
