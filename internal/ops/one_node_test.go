package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

// A single node. Some versions list patches only for the whole cluster.

// listB is clusterPatches in the form that names no nodes.
const listB = "2 updates available to be installed.\n\nKnown updates:\n  dea-memory: Fix the memory report\n    severity: required\n    roles affected: dea\n\n" +
	"  router-fix: Fix the router\n    severity: required\n    roles affected: router\n"

const deaListed = "1 update available to be installed.\n\nKnown updates:\n  dea-memory: Fix the memory report\n    severity: required\n    roles affected: dea\n"

func jsonOf(dea string) string {
	return `-----> Updating patch manifest
[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],` + dea + `},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]
`
}

const (
	bothMissing = `"installed_on":[],"to_be_installed_on":["10.0.0.12","10.0.0.13"]`
	oneMissing  = `"installed_on":["10.0.0.12"],"to_be_installed_on":["10.0.0.13"]`
)

func history(command, status string) string {
	return strings.TrimSuffix(started, "]") + `,{"time":"2026-11-23T04:00:00Z","command":"` + command + `","status":"` + status + `"}]`
}

func TestPatchOneNode(t *testing.T) {
	c13, c10 := testCluster(), testCluster()
	c13.Generation, c13.Version = model.ALS13, "1.3"
	c10.Generation, c10.Version = model.ALS10, "1.0"
	const here = "10.0.0.12$ kato patch install --only-this-node"
	before13 := replies{"core$ kato patch status": {listB, 0}, "core$ kato status": {running, 0}, whereLine: {jsonOf(bothMissing), 0}, historyLine: {started, 0},
		"core$ kato patch install --node 10.0.0.12": {"", 0}, "core$ kato patch install": {"", 0}, "core$ kato patch install --node 10.0.0.12 --no-restart": {"", 0},
		"core$ kato patch install --no-restart --node 10.0.0.12": {"", 0}}
	after13 := replies{"core$ kato patch status": {listB, 0}, "core$ kato status": {running, 0}, whereLine: {jsonOf(oneMissing), 0}, historyLine: {history("kato patch install", "succeeded"), 0}}
	before10 := replies{"10.0.0.12$ kato patch status": {listB, 0}, "core$ kato patch status": {listB, 0}, "core$ kato patch status --all": {listB, 0}, "core$ kato status": {running, 0}, "core$ kato history --json": {started, 0},
		here: {"", 0}, "core$ kato patch install --only-this-node": {"", 0}}
	after10 := func(list, history string) replies {
		return replies{"10.0.0.12$ kato patch status": {list, 0}, "core$ kato patch status": {list, 0}, "core$ kato status": {running, 0}, "core$ kato history --json": {history, 0}}
	}
	of := func(node string) string {
		return strings.Replace(history("kato patch install --only-this-node", "succeeded"), `"command":"kato patch`, `"node":"`+node+`","command":"kato patch`, 1)
	}
	for _, tt := range []struct {
		name, text    string
		c             model.Cluster
		before, after replies
		outcome       model.Outcome
		patches       string // the fact
		summary, next string
	}{
		{"by the JSON", "patch install --node 10.0.0.12", c13, before13, after13, model.Succeeded, "dea-memory", "succeeded:", ""},
		{"by the JSON, a lie", "patch install --node 10.0.0.12", c13, before13, before13, model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12:", ""},
		{"all nodes, one left", "patch install", c13, before13, after13, model.Failed, "dea-memory, router-fix", "failed patch/dea-memory@ patch/router-fix@:", ""},
		{"the JSON is broken", "patch install --node 10.0.0.12", c13, before13.with(replies{whereLine: {"/s/x.rb:1:in `status'\n", 1}}), after13.with(replies{whereLine: {"[{", 1}, historyLine: {started, 0}}), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12:", "patch install --node 10.0.0.12"},
		{"the JSON is broken, the history tells", "patch install --node 10.0.0.12", c13, before13.with(replies{whereLine: {"", 1}}), after13.with(replies{whereLine: {"", 1}}), model.Succeeded, "dea-memory", "succeeded:", ""},
		{"no restart on one of two", "patch install --node 10.0.0.12 --no-restart", c13, before13, after13, model.Succeeded, "dea-memory", "succeeded:", "`restart dea --node 10.0.0.12 @prod`"},
		{"als10, by the history", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, history("kato patch install --only-this-node", "succeeded")), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, a lie", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, started), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, by the history of the node", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.12")), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, by the history of another node", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.13")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, by the history of the core", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, of("10.0.0.10")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, it failed", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, history("kato patch install --only-this-node", "failed")), model.Failed, "dea-memory", "failed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, no history", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(deaListed, "none\n"), model.Unconfirmed, "dea-memory", "unconfirmed patch/dea-memory@10.0.0.12 +patch/router-fix@:", ""},
		{"als10, the last node that lacked it", "patch install --only-this-node --node 10.0.0.12", c10, before10, after10(noPatches, started), model.Succeeded, "dea-memory", "succeeded +patch/router-fix@:", ""},
		{"als10, a role that one node has", "patch install --only-this-node", c10, before10, after10(deaListed, started), model.Succeeded, "router-fix", "succeeded:", ""},
		{"als10, a role that one node has, a lie", "patch install --only-this-node", c10, before10, after10(listB, started), model.Failed, "router-fix", "failed patch/router-fix@10.0.0.10:", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			plan, v, err := drive(t, tt.c, tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(short(v)+": "+v.Summary, tt.summary) || !strings.Contains(v.Next.Text, tt.next) || len(plan.Facts) == 0 || plan.Facts[0].Value != tt.patches {
				t.Errorf("got %s: %s\nnext: %s\nfacts: %v\n%s", short(v), v.Summary, v.Next.Text, plan.Facts, v.Report)
			}
		})
	}
}
