package osupdates

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

func TestOnlyWhatStagingSurelyLacksGoesWithoutATest(t *testing.T) {
	has := map[string]bool{"curl": true, "linux-image-6.1.0-27-amd64": true, "linux-image-6.12.38+deb13-amd64": true}
	for name, row := range map[string]struct{ silent, partial, passes bool }{
		"redis":                             {passes: true},
		"linux-image-6.1.0-28-cloud-amd64":  {passes: true},
		"linux-image-6.1.0-28-amd64":        {},
		"linux-image-6.12.41+deb13+1-amd64": {},
		"curl":                              {},
		"on-a-silent-host":                  {silent: true},
		"on-an-unread-host":                 {partial: true},
	} {
		n := node{Plan: []apt.Package{{Name: name, Version: "2", New: true}}}
		for _, release := range []string{n.Release.String(), "another release"} {
			tested := &model.Tested{WithUntestable: true, Known: true, Silent: row.silent, Partial: row.partial,
				Releases: map[string]model.Trials{release: {Has: has}}}
			if got := len(n.testedVersions(tested)) > 0; got != row.passes {
				t.Errorf("with staging on %q, %s passes: %v", release, name, got)
			}
		}
	}
}
