package alspatch_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

const (
	installDEA = "core$ kato patch install --node 10.0.0.12 dea-memory"
	revertDEA  = "core$ kato patch revert dea-memory"
	onlyRouter = "  1 update is available for 3.4.2.\n\n      router-fix: Fix the router\n          patch id: 2\n          roles affected: router\n          installed on: none\n          to be installed on: 10.0.0.10\n"
)

// What becomes of patches is decided by where kato's lists have them, also where one list says less than another.
func TestPatchesAreWhereTheListsHaveThem(t *testing.T) {
	t.Parallel()
	const missing = `[{"id":1,"name":"dea-memory","roles":["dea"],"installed_on":[],"to_be_installed_on":["10.0.0.12"]},{"id":2,"name":"router-fix","roles":["router"],"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]` + "\n"
	list := func(text string) opstest.Kato { return opstest.Kato{"core$ kato patch status": {Output: text}} }
	ended := func(command string) opstest.Kato {
		return opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato "+command, "succeeded") + "\n"}}
	}
	before := opstest.UnpatchedKato().With(opstest.Kato{installDEA: {}})
	in := opstest.PatchedKato().With(opstest.Kato{"core$ kato patch revert --node 10.0.0.12 dea-memory": {},
		"core$ kato patch reset --node 10.0.0.12": {}, "core$ kato patch reset": {}, revertDEA: {}})
	on13 := strings.NewReplacer("installed on: 10.0.0.12\n", "installed on: 10.0.0.13\n", "to be installed on: 10.0.0.13",
		"to be installed on: 10.0.0.12").Replace(opstest.PatchMissingOnOneDEA)
	for _, tt := range []struct {
		name, text    string
		before, after opstest.Kato
		want          string
	}{
		{"installed", "patch install dea-memory", before, opstest.PatchedKato().With(ended("patch install dea-memory")),
			"succeeded +patch/router-fix@"},
		{"only the list by node has it", "patch install dea-memory", before, opstest.PatchedKato().With(ended("patch install dea-memory")).With(opstest.Kato{opstest.PatchesJSONCommand: {Output: missing}}), "failed patch/dea-memory@"},
		{"the list by node has it elsewhere", "patch install dea-memory --node 10.0.0.12", before, opstest.PatchedKato().With(ended("patch install --node 10.0.0.12 dea-memory")).With(opstest.Kato{opstest.PatchesJSONCommand: {Output: strings.Replace(strings.Replace(missing, "0.12", "0.13", 1), "[]", `["10.0.0.12"]`, 1)}}), "succeeded"},
		{"the list counts more than it has", "patch install dea-memory", before, opstest.PatchedKato().With(ended("patch install dea-memory")).With(list(strings.Replace(onlyRouter, "1 update is", "80 updates are", 1))), "unconfirmed patches that kato counts otherwise/@"},
		{"it always counted more", "patch install dea-memory", before.With(list(strings.Replace(opstest.TwoPatches, "2 updates", "80 updates", 1))), opstest.PatchedKato().With(ended("patch install dea-memory")).With(list(strings.Replace(onlyRouter, "1 update is", "80 updates are", 1))), "succeeded"},
		{"kato fails, and the list can't be read", "patch install dea-memory", before.With(opstest.Kato{"core$ kato patch install dea-memory": {Output: "boom\n", Exit: 1}}), list(""), "failed patch/dea-memory@"},
		{"missing on one node", "patch install dea-memory", before,
			list(opstest.PatchMissingOnOneDEA).With(ended("patch install dea-memory")),
			"failed patch/dea-memory@"},
		{"missing on the other node", "patch install dea-memory --node 10.0.0.12", before, opstest.PatchedKato().With(ended("patch install --node 10.0.0.12 dea-memory")).With(list(opstest.PatchMissingOnOneDEA)), "succeeded +patch/router-fix@"},
		{"missing on the node", "patch install dea-memory --node 10.0.0.12", before,
			list(on13).With(ended("patch install --node 10.0.0.12 dea-memory")), "failed patch/dea-memory@10.0.0.12"},
		{"missing, and a role is down", "patch install dea-memory", before,
			list(opstest.PatchMissingOnOneDEA).With(opstest.KatoWithRole("dea",
				"FATAL")).With(ended("patch install dea-memory")), "failed patch/dea-memory@ role/dea@10.0.0.12"},
		{"the history has no restart", "patch install dea-memory", before, opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryBefore}}), "succeeded +patch/router-fix@"},
		{"taken out on the node", "patch revert dea-memory --node 10.0.0.12", in,
			list(on13).With(ended("patch revert --node 10.0.0.12 dea-memory")), "succeeded"},
		{"taken out on one of two", "patch revert dea-memory", in,
			list(opstest.PatchMissingOnOneDEA).With(ended("patch revert dea-memory")),
			"failed patch/dea-memory@"},
		{"forgotten on the node", "patch reset --node 10.0.0.12", in, list(on13), "succeeded"},
		{"forgotten on the other node", "patch reset --node 10.0.0.12", in, list(opstest.PatchMissingOnOneDEA),
			"failed patch/dea-memory@10.0.0.12"},
		{"forgotten on one of two", "patch reset", in, list(opstest.PatchMissingOnOneDEA), "failed patch/dea-memory@"},
	} {
		_, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.before.With(tt.after))
		if got := opstest.Outcome(v); err != nil || got != tt.want {
			t.Errorf("%s: %s, not %s\n%s %v", tt.name, got, tt.want, v.Summary, err)
		}
	}
}

// kato fetches and installs what was published after the last look: nobody was shown that.
func TestPatchesThatNobodyWasShown(t *testing.T) {
	t.Parallel()
	const did = "-----> Installing patch dea-memory\n10.0.0.10: installing...   ok\n-----> Installing patch late-fix\n"
	onlyDEA := strings.NewReplacer("installed on: 10.0.0.12\n", "installed on: none\n", "to be installed on: 10.0.0.13",
		"to be installed on: 10.0.0.12, 10.0.0.13").Replace(opstest.PatchMissingOnOneDEA)
	out := opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.NoPatches}, revertDEA: {}})
	for _, tt := range []struct {
		text          string
		before, after opstest.Kato
		want          string
	}{
		{"patch install dea-memory", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install dea-memory": {Output: did}}),
			opstest.PatchedKato(), "succeeded +patch/late-fix@ +patch/router-fix@"},
		{"patch revert dea-memory", out, opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.TwoPatches}}),
			"succeeded +patch/router-fix@"},
		{"patch revert dea-memory", out, opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: onlyDEA}, opstest.PatchesJSONCommand: {Output: strings.Replace(opstest.PatchesInstalledJSON, `"10.0.0.12","10.0.0.13"`, "", 1)}}), "succeeded"},
		{"patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {Output: "-----> Updating patch manifest\n" + did}}), opstest.PatchedKato(), "succeeded +patch/dea-memory@ +patch/late-fix@"},
	} {
		_, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.before.With(tt.after).With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato "+tt.text, "succeeded")}}))
		if got := opstest.Outcome(v); err != nil || got != tt.want || v.Concern != strings.Contains(tt.want, "+") {
			t.Errorf("%s: %s, not %s\n%s %v", tt.text, got, tt.want, v.Summary, err)
		}
	}
}

// Bugs of kato's that people meet are told from other failures, with what helps.
func TestKnownBugsOfPatches(t *testing.T) {
	t.Parallel()
	old, newer := opstest.Cluster(), opstest.Cluster()
	old.Generation, newer.Generation = model.ALS11, model.ALS13
	done := opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch install dea-memory", "succeeded")}}
	left := opstest.Kato{"core$ kato patch status": {Output: strings.Replace(opstest.PatchMissingOnOneDEA, "installed on: 10.0.0.12\n",
		"installed on: none\n", 1)}}
	for _, tt := range []struct {
		c     model.Cluster
		after opstest.Kato
		next  string
	}{
		{newer, left.With(done), "`kato patch mark --installed dea-memory`"},
		{newer, left, "type `patch install dea-memory @prod`"},
		{old, left, "`patch install --only-this-node --node IP @prod`"},
	} {
		_, v, err := opstest.RunWithKato(t, tt.c, "patch install dea-memory", opstest.UnpatchedKato(), opstest.UnpatchedKato().With(tt.after))
		if err != nil || v.Outcome != model.Failed || !strings.Contains(v.Next.Text, tt.next) {
			t.Errorf("%s: %s: %s %v", tt.next, v.Summary, v.Next.Text, err)
		}
	}
}
