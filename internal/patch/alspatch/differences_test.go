package alspatch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
)

// The words for a difference depend on the operation, so these tests need the catalogue.

// What has changed in a long list can be read, however long it is.
func TestDifferencesOfLongLists(t *testing.T) {
	plan := func(names ...string) model.Plan {
		return model.Plan{Operation: "patch install", Format: 1, Facts: []model.Fact{{Key: "patches", Name: "patches", Value: strings.Join(names, ", ")}}}
	}
	var many, others []string
	for i := range 5000 {
		many, others = append(many, fmt.Sprintf("patch-with-a-long-name-%04d", i)), append(others, fmt.Sprintf("other-%04d", i))
	}
	reversed := slices.Clone(many)
	slices.Reverse(reversed)
	for name, c := range map[string]struct {
		now  model.Plan
		want string
	}{
		"one more":      {plan(append(slices.Clone(many[:2500]), append([]string{"evil"}, many[2500:]...)...)...), "a new patch has appeared: evil"},
		"one less":      {plan(many[1:]...), "it no longer installs patch-with-a-long-name-0000"},
		"another order": {plan(reversed...), "the order of patches has changed"},
		"all others":    {plan(others...), "new patches have appeared: other-0000, other-0001,"},
		"none":          {model.Plan{Operation: "patch install", Format: 1}, "it no longer installs patch-with-a-long-name-0000,"},
		"one long word": {plan(strings.Repeat("x", 1<<20)), "a new patch has appeared: xxx"},
	} {
		diff := strings.Join(model.Operation{}.Differences(plan(many...), c.now), "; ")
		if !strings.HasPrefix(diff, c.want) || len(diff) > 1500 {
			t.Errorf("%s: %d bytes: %.200s", name, len(diff), diff)
		}
	}
}

// A difference names what is new, and nothing that the approver has already seen.
func TestDifferencesSayWhatIsNew(t *testing.T) {
	plan := func(patches, roles string) model.Plan {
		return model.Plan{Operation: "patch install", Format: 1, Facts: []model.Fact{
			{Key: "patches", Name: "patches", Value: patches}, {Key: "restarting-roles", Name: "roles that restart", Value: roles}}}
	}
	got := model.Operation{}.Differences(plan("a, b", "dea on 10.0.0.12"),
		plan("a, b, c", "dea on 10.0.0.12, 10.0.0.13; router on 10.0.0.10, 10.0.0.11"))
	want := []string{"a new patch has appeared: c", "it also restarts dea on 10.0.0.13, router on 10.0.0.10, 10.0.0.11"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, not %q", got, want)
	}
}
