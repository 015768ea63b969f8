package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

// short returns the outcome of a run with what is not as wanted, and after a + what else has changed.
func short(v model.Verdict) string {
	words := []string{string(v.Outcome)}
	for _, m := range v.Found.Misses {
		words = append(words, m.Want.Subject.ID())
	}
	for _, c := range v.Found.Besides {
		words = append(words, "+"+c.Subject.ID())
	}
	return strings.Join(words, " ")
}

const (
	installDEA = "core$ kato patch install --node 10.0.0.12 dea-memory"
	revertDEA  = "core$ kato patch revert dea-memory"
	onlyRouter = "  1 update is available for 3.4.2.\n\n      router-fix: Fix the router\n          patch id: 2\n          roles affected: router\n          installed on: none\n          to be installed on: 10.0.0.10\n"
)

// What becomes of patches is decided by where kato's lists have them, also where one list says less than another.
func TestPatchesAreWhereTheListsHaveThem(t *testing.T) {
	t.Parallel()
	const missing = `[{"id":1,"name":"dea-memory","roles":["dea"],"installed_on":[],"to_be_installed_on":["10.0.0.12"]},{"id":2,"name":"router-fix","roles":["router"],"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]` + "\n"
	list := func(text string) replies { return replies{"core$ kato patch status": {text, 0}} }
	ended := func(command string) replies {
		return replies{historyLine: {history("kato "+command, "succeeded") + "\n", 0}}
	}
	before := fresh().with(replies{installDEA: {}})
	in := patched().with(replies{"core$ kato patch revert --node 10.0.0.12 dea-memory": {}, "core$ kato patch reset --node 10.0.0.12": {}, "core$ kato patch reset": {}, revertDEA: {}})
	on13 := strings.NewReplacer("installed on: 10.0.0.12\n", "installed on: 10.0.0.13\n", "to be installed on: 10.0.0.13", "to be installed on: 10.0.0.12").Replace(deaLeft)
	for _, tt := range []struct {
		name, text    string
		before, after replies
		want          string
	}{
		{"installed", "patch install dea-memory", before, patched().with(ended("patch install dea-memory")), "succeeded +patch/router-fix@"},
		{"only the list by node has it", "patch install dea-memory", before, patched().with(ended("patch install dea-memory")).with(replies{whereLine: {missing, 0}}), "failed patch/dea-memory@"},
		{"the list by node has it elsewhere", "patch install dea-memory --node 10.0.0.12", before, patched().with(ended("patch install --node 10.0.0.12 dea-memory")).with(replies{whereLine: {strings.Replace(strings.Replace(missing, "0.12", "0.13", 1), "[]", `["10.0.0.12"]`, 1), 0}}), "succeeded"},
		{"the list counts more than it has", "patch install dea-memory", before, patched().with(ended("patch install dea-memory")).with(list(strings.Replace(onlyRouter, "1 update is", "80 updates are", 1))), "unconfirmed patches that kato counts otherwise/@"},
		{"it always counted more", "patch install dea-memory", before.with(list(strings.Replace(clusterPatches, "2 updates", "80 updates", 1))), patched().with(ended("patch install dea-memory")).with(list(strings.Replace(onlyRouter, "1 update is", "80 updates are", 1))), "succeeded"},
		{"kato fails, and the list can't be read", "patch install dea-memory", before.with(replies{"core$ kato patch install dea-memory": {"boom\n", 1}}), list(""), "failed patch/dea-memory@"},
		{"missing on one node", "patch install dea-memory", before, list(deaLeft).with(ended("patch install dea-memory")), "failed patch/dea-memory@"},
		{"missing on the other node", "patch install dea-memory --node 10.0.0.12", before, patched().with(ended("patch install --node 10.0.0.12 dea-memory")).with(list(deaLeft)), "succeeded +patch/router-fix@"},
		{"missing on the node", "patch install dea-memory --node 10.0.0.12", before, list(on13).with(ended("patch install --node 10.0.0.12 dea-memory")), "failed patch/dea-memory@10.0.0.12"},
		{"missing, and a role is down", "patch install dea-memory", before, list(deaLeft).with(status("dea", "FATAL")).with(ended("patch install dea-memory")), "failed patch/dea-memory@ role/dea@10.0.0.12"},
		{"the history has no restart", "patch install dea-memory", before, patched().with(replies{historyLine: {started, 0}}), "succeeded +patch/router-fix@"},
		{"taken out on the node", "patch revert dea-memory --node 10.0.0.12", in, list(on13).with(ended("patch revert --node 10.0.0.12 dea-memory")), "succeeded"},
		{"taken out on one of two", "patch revert dea-memory", in, list(deaLeft).with(ended("patch revert dea-memory")), "failed patch/dea-memory@"},
		{"forgotten on the node", "patch reset --node 10.0.0.12", in, list(on13), "succeeded"},
		{"forgotten on the other node", "patch reset --node 10.0.0.12", in, list(deaLeft), "failed patch/dea-memory@10.0.0.12"},
		{"forgotten on one of two", "patch reset", in, list(deaLeft), "failed patch/dea-memory@"},
	} {
		_, v, err := drive(t, testCluster(), tt.text, tt.before, tt.before.with(tt.after))
		if got := short(v); err != nil || got != tt.want {
			t.Errorf("%s: %s, not %s\n%s %v", tt.name, got, tt.want, v.Summary, err)
		}
	}
}

// kato fetches and installs what was published after the last look: nobody was shown that.
func TestPatchesThatNobodyWasShown(t *testing.T) {
	t.Parallel()
	const did = "-----> Installing patch dea-memory\n10.0.0.10: installing...   ok\n-----> Installing patch late-fix\n"
	onlyDEA := strings.NewReplacer("installed on: 10.0.0.12\n", "installed on: none\n", "to be installed on: 10.0.0.13", "to be installed on: 10.0.0.12, 10.0.0.13").Replace(deaLeft)
	out := patched().with(replies{"core$ kato patch status": {noPatches, 0}, revertDEA: {}})
	for _, tt := range []struct {
		text          string
		before, after replies
		want          string
	}{
		{"patch install dea-memory", fresh().with(replies{"core$ kato patch install dea-memory": {did, 0}}), patched(), "succeeded +patch/late-fix@ +patch/router-fix@"},
		{"patch revert dea-memory", out, fresh().with(replies{"core$ kato patch status": {clusterPatches, 0}}), "succeeded +patch/router-fix@"},
		{"patch revert dea-memory", out, fresh().with(replies{"core$ kato patch status": {onlyDEA, 0}, whereLine: {strings.Replace(whereInstalled, `"10.0.0.12","10.0.0.13"`, "", 1), 0}}), "succeeded"},
		{"patch update", fresh().with(replies{"core$ kato patch update": {"-----> Updating patch manifest\n" + did, 0}}), patched(), "succeeded +patch/dea-memory@ +patch/late-fix@"},
	} {
		_, v, err := drive(t, testCluster(), tt.text, tt.before, tt.before.with(tt.after).with(replies{historyLine: {history("kato "+tt.text, "succeeded"), 0}}))
		if got := short(v); err != nil || got != tt.want || v.Concern != strings.Contains(tt.want, "+") {
			t.Errorf("%s: %s, not %s\n%s %v", tt.text, got, tt.want, v.Summary, err)
		}
	}
}

// Bugs of kato's that people meet are told from other failures, with what helps.
func TestKnownBugsOfPatches(t *testing.T) {
	t.Parallel()
	old, newer := testCluster(), testCluster()
	old.Generation, newer.Generation = model.ALS11, model.ALS13
	done := replies{historyLine: {history("kato patch install dea-memory", "succeeded"), 0}}
	left := replies{"core$ kato patch status": {strings.Replace(deaLeft, "installed on: 10.0.0.12\n", "installed on: none\n", 1), 0}}
	for _, tt := range []struct {
		c     model.Cluster
		after replies
		next  string
	}{
		{newer, left.with(done), "`kato patch mark --installed dea-memory`"},
		{newer, left, "type `patch install dea-memory @prod`"},
		{old, left, "`patch install --only-this-node --node IP @prod`"},
	} {
		_, v, err := drive(t, tt.c, "patch install dea-memory", fresh(), fresh().with(tt.after))
		if err != nil || v.Outcome != model.Failed || !strings.Contains(v.Next.Text, tt.next) {
			t.Errorf("%s: %s: %s %v", tt.next, v.Summary, v.Next.Text, err)
		}
	}
}
