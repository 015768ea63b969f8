package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// "Nothing to do" gives the true reason: every path to it has its sentence
// here. The paths of quotas, upgrades and retention are in the tests of these.
func TestNothingSaysWhy(t *testing.T) {
	t.Parallel()
	c10 := opstest.Cluster()
	c10.Generation, c10.Version = model.ALS10, "3.0"
	const get = "core$ kato config get cloud_controller_ng maintenance_mode"
	mode := func(on string) opstest.Kato { return opstest.Kato{get: {Output: on + "\n"}} }
	stopped := opstest.Kato{"core$ kato status": {Output: strings.ReplaceAll(opstest.AllRunning, "dea RUNNING", "dea STOPPED")}}
	partly := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.PatchMissingOnOneDEA},
		"core$ kato patch status --all": {Output: opstest.PatchMissingOnOneDEA}})
	byRole := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.TwoPatchesWithoutNodes},
		"core$ kato patch status --all": {Output: opstest.TwoPatchesWithoutNodes}})
	none := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.NoPatches},
		"core$ kato patch status --all": {Output: opstest.NoPatches}})
	forNone := strings.Replace(opstest.AllPatchesInstalled, "10.0.0.12, 10.0.0.13", "none", 1)
	nowhere := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: forNone},
		"core$ kato patch status --all": {Output: forNone}})
	for _, tt := range []struct {
		text   string
		c      model.Cluster
		before opstest.Kato
		want   string // the whole line
	}{
		{"start dea", opstest.Cluster(), opstest.UnpatchedKato(), "nothing: these roles run already: dea on 10.0.0.12, 10.0.0.13"},
		{"stop dea", opstest.Cluster(), stopped, "nothing: these roles are stopped already: dea on 10.0.0.12, 10.0.0.13"},
		{"maintenance on", opstest.Cluster(), mode("true"), "nothing: maintenance mode is on already"},
		{"maintenance off", opstest.Cluster(), mode("false"), "nothing: maintenance mode is off already"},
		{"patch install", opstest.Cluster(), opstest.PatchedKato(), "nothing: no patch is missing"},
		{"patch install --node 10.0.0.11", opstest.Cluster(), opstest.UnpatchedKato(),
			"nothing: no patch is missing on 10.0.0.11; on other nodes 2 patches are: dea-memory, router-fix"},
		{"patch install dea-memory", opstest.Cluster(), opstest.PatchedKato(), "nothing: dea-memory is installed already"},
		{"patch install dea-memory", opstest.Cluster(), nowhere,
			"nothing: kato lists dea-memory for no node, although some have its roles (dea)"},
		{"patch install dea-memory --only-this-node", opstest.Cluster(), opstest.UnpatchedKato(),
			"nothing: dea-memory is not meant for 10.0.0.10, which has none of its roles (dea); it is missing on 10.0.0.12, 10.0.0.13"},
		{"patch install dea-memory --node 10.0.0.12", opstest.Cluster(), partly,
			"nothing: dea-memory is installed on 10.0.0.12 already; it is missing on 10.0.0.13"},
		{"patch install dea-memory --node 10.0.0.12", opstest.Cluster(), opstest.PatchedKato(),
			"nothing: dea-memory is installed on 10.0.0.12 already"},
		{"patch install dea-memory --node 10.0.0.11", opstest.Cluster(), opstest.PatchedKato(),
			"nothing: dea-memory is not meant for 10.0.0.11, which has none of its roles (dea); it is missing nowhere"},
		{"patch install dea-memory --only-this-node", c10, byRole, "nothing: dea-memory is not meant for 10.0.0.10, which has none of its roles (dea); kato does not tell on which nodes it is missing"},
		{"patch revert", opstest.Cluster(), none, "nothing: no patch is installed"},
		{"patch revert --node 10.0.0.13", opstest.Cluster(), partly,
			"nothing: no patch is installed on 10.0.0.13; on other nodes 1 patch is: dea-memory"},
		{"patch revert router-fix", opstest.Cluster(), opstest.UnpatchedKato(), "nothing: router-fix is not installed"},
		{"patch revert dea-memory --node 10.0.0.13", opstest.Cluster(), partly,
			"nothing: dea-memory is not installed on 10.0.0.13; it is installed on 10.0.0.12"},
		{"patch reset", opstest.Cluster(), none, "nothing: kato has no patch on record as installed"},
		{"patch reset --node 10.0.0.13", opstest.Cluster(), partly, "nothing: kato has no patch on record as installed on 10.0.0.13"},

		// These are no reasons for nothing.
		{"patch install dea-memory", opstest.Cluster(), none.With(opstest.Kato{"core$ kato patch status --all": {Output: "", Exit: 1}, opstest.PatchesJSONCommand: {Output: "[]"}}), "stop: the list of patches couldn't be read: kato didn't print it; kato ended with status 1. "},
		{"patch install", opstest.Cluster(), none.With(opstest.Kato{opstest.PatchesJSONCommand: {Output: opstest.PatchesJSON(opstest.MissingOnOneDEA)}}), "nodes=10.0.0.10, 10.0.0.13"}, // one list lacks it
		{"patch reinstall dea-memory --node 10.0.0.13", opstest.Cluster(), partly, "stop: dea-memory is not installed on 10.0.0.13; it is installed on 10.0.0.12, so it can't be installed again. Type `patch install dea-memory --node 10.0.0.13 @prod`."},
	} {
		got := opstest.DescribePlan(t, tt.c, tt.text, tt.before)
		if !strings.Contains(got, "\n"+tt.want+"\n") {
			t.Errorf("%s: want %q in:\n%s", tt.text, tt.want, got)
		}
	}
}

// Every operation that changes something states what proves that it worked.
func TestEveryChangeStatesItsProof(t *testing.T) {
	t.Parallel()
	for _, op := range ops.Operations {
		if op.Builtin {
			continue
		}
		reads := op.Effect(model.Request{Operation: op.Name}) == model.Read
		if reads != (op.Proof == "") || !reads && !strings.HasSuffix(op.Proof, ".") {
			t.Errorf("%s: %q", op.Name, op.Proof)
		}
	}
}
