package alspatch_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

const deaListed = "1 update available to be installed.\n\nKnown updates:\n  dea-memory: Fix the memory report\n    severity: required\n    roles affected: dea\n"

func TestPatchOneNode(t *testing.T) {
	c13, c10 := opstest.Cluster(), opstest.Cluster()
	c13.Generation, c13.Version = model.ALS13, "1.3"
	c10.Generation, c10.Version = model.ALS10, "1.0"
	const here = "10.0.0.12$ kato patch install --only-this-node"
	before13 := opstest.Kato{"core$ kato patch status": {Output: opstest.TwoPatchesWithoutNodes}, "core$ kato status": {Output: opstest.AllRunning}, opstest.PatchesJSONCommand: {Output: opstest.PatchesJSON(opstest.MissingOnBothDEAs)}, opstest.HistoryCommand: {Output: opstest.HistoryBefore},
		"core$ kato patch install --node 10.0.0.12": {Output: ""}, "core$ kato patch install": {Output: ""},
		"core$ kato patch install --node 10.0.0.12 --no-restart": {Output: ""},
		"core$ kato patch install --no-restart --node 10.0.0.12": {Output: ""}}
	after13 := opstest.Kato{"core$ kato patch status": {Output: opstest.TwoPatchesWithoutNodes}, "core$ kato status": {Output: opstest.AllRunning}, opstest.PatchesJSONCommand: {Output: opstest.PatchesJSON(opstest.MissingOnOneDEA)}, opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch install", "succeeded")}}
	before10 := opstest.Kato{"10.0.0.12$ kato patch status": {Output: opstest.TwoPatchesWithoutNodes}, "core$ kato patch status": {Output: opstest.TwoPatchesWithoutNodes}, "core$ kato patch status --all": {Output: opstest.TwoPatchesWithoutNodes}, "core$ kato status": {Output: opstest.AllRunning}, "core$ kato history --json": {Output: opstest.HistoryBefore},
		here: {Output: ""}, "core$ kato patch install --only-this-node": {Output: ""}}
	after10 := func(list, history string) opstest.Kato {
		return opstest.Kato{"10.0.0.12$ kato patch status": {Output: list}, "core$ kato patch status": {Output: list},
			"core$ kato status": {Output: opstest.AllRunning}, "core$ kato history --json": {Output: history}}
	}
	of := func(node string) string {
		return strings.Replace(opstest.HistoryAfter("kato patch install --only-this-node", "succeeded"), `"command":"kato patch`,
			`"node":"`+node+`","command":"kato patch`, 1)
	}
	for _, tt := range []struct {
		name, text    string
		c             model.Cluster
		before, after opstest.Kato
		outcome       model.Outcome
		patches       string // the fact
		summary, next string
	}{
		{"by the JSON", "patch install --node 10.0.0.12", c13, before13, after13, model.Succeeded, "dea-memory", "succeeded:", ""},
		{"by the JSON, a lie", "patch install --node 10.0.0.12", c13, before13, before13, model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12:", ""},
		{"all nodes, one left", "patch install", c13, before13, after13, model.Failed, "dea-memory, router-fix", "failed patch/dea-memory@ patch/router-fix@:", ""},
		{"the JSON is broken", "patch install --node 10.0.0.12", c13, before13.With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "/s/x.rb:1:in `status'\n", Exit: 1}}), after13.With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "[{", Exit: 1}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}}), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12:", "patch install --node 10.0.0.12"},
		{"the JSON is broken, the history tells", "patch install --node 10.0.0.12", c13, before13.With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "", Exit: 1}}), after13.With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "", Exit: 1}}), model.Succeeded, "dea-memory", "succeeded:", ""},
		{"no restart on one of two", "patch install --node 10.0.0.12 --no-restart", c13, before13, after13, model.Succeeded, "dea-memory", "succeeded:", "`restart dea --node 10.0.0.12 @prod`"},
		{"als10, by the history", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, opstest.HistoryAfter("kato patch install --only-this-node", "succeeded")), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, a lie", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, opstest.HistoryBefore),
			model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, by the history of the node", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.12")), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, by the history of another node", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.13")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, by the history of the core", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.10")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, it failed", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, opstest.HistoryAfter("kato patch install --only-this-node", "failed")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, no history", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, "none\n"), model.Unconfirmed, "dea-memory", "unconfirmed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, the last node that lacked it", "patch install --only-this-node --node 10.0.0.12", c10, before10,
			after10(opstest.NoPatches, opstest.HistoryBefore), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, a role that one node has", "patch install --only-this-node", c10, before10, after10(deaListed, opstest.HistoryBefore),
			model.Succeeded, "router-fix", "succeeded:", ""},
		{"als10, a role that one node has, a lie", "patch install --only-this-node", c10, before10, after10(opstest.TwoPatchesWithoutNodes,
			opstest.HistoryBefore), model.Failed, "router-fix", "failed patch/router-fix@10.0.0.10:", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			plan, v, err := opstest.RunWithKato(t, tt.c, tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(opstest.Outcome(v)+": "+v.Summary, tt.summary) || !strings.Contains(v.Next.Text, tt.next) || len(plan.Facts) == 0 || plan.Facts[0].Value != tt.patches {
				t.Errorf("got %s: %s\nnext: %s\nfacts: %v\n%s", opstest.Outcome(v), v.Summary, v.Next.Text, plan.Facts, v.Report)
			}
		})
	}
}
