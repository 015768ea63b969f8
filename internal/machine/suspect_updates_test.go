package machine

import (
	"slices"
	"testing"

	"alsbot/internal/machine/changelog"
)

func TestALateChangelogMakesASuspectUpdateAMissingFix(t *testing.T) {
	var s State
	s.Updates.UpdateList = UpdateList{Other: 1, Held: 2, Pending: []Pending{
		{Packages: []string{"suspect"}, Held: true, Suspect: true},
		{Packages: []string{"excluded"}, Held: true},
		{Packages: []string{"free"}},
	}}
	got := s.WithChangelogs(map[changelog.Span]changelog.Fixes{{}: {CVEs: []string{"CVE-2026-1234"}}}).Updates
	if got.Security != 2 || got.SuspectSecurity != 1 || got.Held != 1 || got.HeldSecurity != 1 || got.Other != 0 {
		t.Errorf("the counts are %+v", got.UpdateList)
	}
	if want := []string{"free", "suspect"}; !slices.Equal(got.Names, want) {
		t.Errorf("the names are %q, want %q", got.Names, want)
	}
}
