package ops_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/planning/impact"
)

func TestPatchInstall(t *testing.T) {
	for _, tt := range []struct {
		name, text    string
		before, after replies
		outcome       model.Outcome
		summary, next string
	}{
		{"installed", "patch install", fresh(), patched(), model.Succeeded, "succeeded:", ""},
		{"one of two", "patch install dea-memory", fresh(), patched(), model.Succeeded, "succeeded +patch/router-fix@:", ""},
		{"no restart", "patch install --no-restart", fresh(), patched(), model.Succeeded, "succeeded:", "restart dea router @prod"},
		{"no restart, and kato restarts", "patch install --no-restart", fresh().with(replies{"core$ kato patch install --no-restart": {"10.0.0.12: role dea restarting...          ok\n10.0.0.13: role dea restarting...          ok\n", 0}}), patched(), model.Succeeded, "succeeded:", "`restart router --node 10.0.0.10 @prod`"},
		{"no restart, and a restarted role is down", "patch install --no-restart", fresh().with(replies{"core$ kato patch install --no-restart": {"10.0.0.12: role dea restarting...          ok\n", 0}}), patched().with(status("dea", "FATAL")), model.Succeeded, "succeeded +role/dea@10.0.0.12:", "`status @prod`"},
		{"kato lies", "patch install", fresh(), fresh(), model.Failed, "failed patch/dea-memory@ patch/router-fix@:", "patch install @prod"},
		{"one node left", "patch install", fresh(), patched().with(replies{"core$ kato patch status": {deaLeft, 0}}), model.Failed, "failed patch/dea-memory@:", "`patch install @prod` only once more"},
		{"kato fails behind the list", "patch install", fresh().with(replies{"core$ kato patch install": {"boom\n", 1}}), patched(), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"kato fails, no role to restart", "patch install --no-restart", fresh().with(replies{"core$ kato patch install --no-restart": {"boom\n", 1}}), patched(), model.Succeeded, "succeeded:", ""},
		{"kato has lost its list", "patch install", fresh().with(replies{whereLine: {whereMissing, 0}}), patched().with(replies{whereLine: {"[]", 0}}), model.Unconfirmed, "unconfirmed patches on kato's list/@:", "patch status --all @prod"},
		{"kato never had that list", "patch install", fresh().with(replies{whereLine: {"[]", 0}}), patched().with(replies{whereLine: {"[]", 0}}), model.Succeeded, "succeeded:", ""},
		{"kato fails and has lost its record", "patch install --no-restart", fresh().with(replies{"core$ kato patch install --no-restart": {"boom\n", 1}}), patched().with(replies{whereLine: {"[]", 0}}), model.Unconfirmed, "unconfirmed patches on kato's list/@:", ""},
		{"a prompt behind the list", "patch install", fresh().with(replies{"core$ kato patch install": {"[sudo] password for helion: ", 0}}), patched(), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"the history says otherwise", "patch install", fresh(), patched().with(replies{historyLine: {history("kato patch install", "failed"), 0}}), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"the history misses it", "patch install", fresh(), patched().with(replies{historyLine: {started, 0}}), model.Succeeded, "succeeded:", ""},
		{"no history", "patch install", fresh(), patched().with(replies{historyLine: {"Usage: kato", 1}}), model.Succeeded, "succeeded:", ""},
		{"a role is starting", "patch install", fresh(), patched().with(status("dea", "STARTING")), model.Waiting, "dea is still STARTING on 10.0.0.12", ""},
		{"a role is down", "patch install", fresh(), patched().with(status("dea", "FATAL")), model.Failed, "dea didn't come back on 10.0.0.12 (FATAL)", "start dea --node 10.0.0.12 @prod"},
		{"a role is stopped", "patch install", fresh(), patched().with(status("router", "STOPPED")), model.Failed, "failed role/router@10.0.0.10:", "start router --node 10.0.0.10"},
		{"a role is unknown", "patch install", fresh(), patched().with(status("router", "WOBBLY")), model.Unconfirmed, `alsbot can't read “router WOBBLY”`, ""},
		{"a prompt", "patch install", fresh().with(replies{"core$ kato patch install": {"helion@10.0.0.12's password: ", 255}}), fresh(), model.Failed, "failed patch/dea-memory@ patch/router-fix@:", "ssh setup"},
		{"no kato", "patch install", fresh().with(replies{"core$ kato patch install": {"-bash: kato: command not found", 127}}), fresh(), model.Failed, "failed patch/dea-memory@ patch/router-fix@:", "clusters[].kato"},
		{"unreadable afterwards", "patch install", fresh(), replies{"core$ kato patch status": {"", 0}, "core$ kato status": {running, 0}, whereLine: {"", 0}, historyLine: {started, 0}}, model.Unconfirmed, "unconfirmed patch/dea-memory@ patch/router-fix@:", "patch status --all @prod"},
		{"status unreadable afterwards", "patch install", fresh(), patched().with(replies{"core$ kato status": {"/s/x.rb:1:in `x'\n", 1}}), model.Unconfirmed, "unconfirmed role/dea@10.0.0.12 role/dea@10.0.0.13 role/router@10.0.0.10:", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			plan, v, err := drive(t, testCluster(), tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(short(v)+": "+v.Summary, tt.summary) || !strings.Contains(v.Next.Text, tt.next) {
				t.Errorf("got %s: %s\nnext: %s\nreport:\n%s", short(v), v.Summary, v.Next.Text, v.Report)
			}
			if plan.Patience != 2*time.Minute || len(plan.Verify) != 4 {
				t.Errorf("patience %s, verify %v", plan.Patience, plan.Verify)
			}
		})
	}
}

func TestPatchPlans(t *testing.T) {
	c10 := testCluster()
	c10.Generation, c10.Version = model.ALS10, "3.0"
	busy := replies{"core" + psWords: {exporting, 0}}
	for _, tt := range []struct {
		name, text string
		c          model.Cluster
		before     replies
		want       string // in the digest's facts, the steps, the findings or the refusal
	}{
		{"facts", "patch install", testCluster(), fresh(), "roles that restart=dea on 10.0.0.12, 10.0.0.13; router on 10.0.0.10"},
		{"effect", "patch install --no-restart", testCluster(), fresh(), "effect change"},
		{"one node", "patch install --node 10.0.0.13", testCluster(), fresh(), "core$ kato patch install --node 10.0.0.13"},
		{"one node's roles", "patch install --node 10.0.0.13", testCluster(), fresh(), "roles that restart=dea on 10.0.0.13"},
		{"local", "patch install --only-this-node", testCluster(), fresh(), "core$ kato patch install --local"},
		{"local, als10", "patch install --only-this-node", c10, fresh(), "core$ kato patch install --only-this-node"},
		{"on a node, als10", "patch install --only-this-node --node 10.0.0.12", c10, fresh().with(replies{"10.0.0.12$ kato patch status": {clusterPatches, 0}}), "10.0.0.12$ kato patch install --only-this-node"},
		{"node, als10", "patch install --node 10.0.0.12", c10, fresh(), "kato 3.0 (als10) has no --node for patches. Add --only-this-node"},
		{"revert, als10", "patch revert dea-memory", c10, fresh(), "kato 3.0 (als10) has no patch revert"},
		{"no such node", "patch install --node 10.9.9.9", testCluster(), fresh(), "no node 10.9.9.9. Its nodes are 10.0.0.10"},
		{"nothing", "patch install", testCluster(), fresh().with(patched()), "nothing: no patch is missing"},
		{"nothing on the node", "patch install --node 10.0.0.11", testCluster(), fresh(), "nothing: no patch is missing on 10.0.0.11"},
		{"installed already", "patch install dea-memory", testCluster(), patched(), "nothing: dea-memory is installed already"},
		{"unknown", "patch install dea-memry", testCluster(), fresh(), "stop: there is no patch dea-memry. Did you mean dea-memory? Choose from kato's list: dea-memory, router-fix."},
		{"count", "patch install", testCluster(), fresh().with(replies{"core$ kato patch status": {strings.Replace(clusterPatches, "2 updates", "80 updates", 1), 0}}), "warn: kato counts 80 updates but lists 2"},
		{"unreadable", "patch install", testCluster(), fresh().with(replies{"core$ kato patch status": {"", 0}}), "stop: the list of patches couldn't be read"},
		{"not found", "patch install", testCluster(), fresh().with(replies{"core$ kato patch status": {"", 127}}), "stop: kato not found on the core"},
		{"status unreadable", "patch install", testCluster(), fresh().with(replies{"core$ kato status": {"", 0}}), "warn: the status"},
		{"status unreadable, what follows", "patch install", testCluster(), fresh().with(replies{"core$ kato status": {"", 0}}), "warn: alsbot can't check afterwards whether the roles run. To check them, type `processes @prod`."},
		{"roles matter to no record", "patch reset", testCluster(), replies{"core$ kato patch status": {noPatches, 0}, "core$ kato patch status --all": {allInstalled, 0}, whereLine: {"[]", 0}, historyLine: {started, 0}}, "effect destroy"},
		{"down before", "patch install", testCluster(), fresh().with(status("dea", "FATAL")), "warn: not all roles are running, dea on 10.0.0.12 is FATAL: kato may start such roles, skip them, or stop at them. Start the ones you need: type `start ROLE --node IP @prod`."},
		{"somebody else's job", "patch install", testCluster(), fresh().with(busy), "stop: `kato data export` is already running on the core, as process 4712: kato has no lock"},
		{"it matters to no patch", "patch install", testCluster(), fresh().with(patched()).with(busy), "nothing: no patch is missing"},
		{"somebody else's job, and no list of processes", "patch install", testCluster(), fresh().with(replies{"core" + psWords: {"sh: ps: not found", 127}}), "warn: alsbot couldn't check whether another kato job is running on the core"},
		{"somebody else's job, update", "patch update", testCluster(), fresh().with(busy), "stop: `kato data export` is already running on the core"},
		{"somebody else's job, reset", "patch reset", testCluster(), patched().with(busy), "stop: `kato data export` is already running on the core"},
		{"somebody else's job, on the node that patches itself", "patch install --only-this-node --node 10.0.0.12", c10,
			fresh().with(replies{"10.0.0.12$ kato patch status": {clusterPatches, 0}, "10.0.0.12" + psWords: {exporting, 0}}), "stop: `kato data export` is already running on 10.0.0.12"},
		{"reinstall", "patch reinstall dea-memory", testCluster(), patched(), "core$ kato patch reinstall dea-memory"},
		{"reinstall, where it is", "patch reinstall dea-memory", testCluster(), patched(), "nodes=10.0.0.12, 10.0.0.13"},
		{"reinstall, not where it is missing", "patch reinstall dea-memory", testCluster(), patched().with(replies{"core$ kato patch status": {deaLeft, 0}, "core$ kato patch status --all": {deaLeft, 0}, whereLine: {jsonOf(oneMissing), 0}}), "nodes=10.0.0.12\n"},
		{"reinstall what is not there", "patch reinstall router-fix", testCluster(), fresh(), "stop: router-fix is not installed"},
		{"revert", "patch revert", testCluster(), patched(), "patches=dea-memory"},
		{"revert nothing", "patch revert", testCluster(), fresh(), "nothing: no patch is installed"},
		{"reset", "patch reset", testCluster(), patched(), "effect destroy"},
		{"reset nothing", "patch reset", testCluster(), fresh(), "nothing: kato has no patch on record"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := planned(t, tt.c, tt.text, tt.before); !strings.Contains(got, tt.want) {
				t.Errorf("want %q in:\n%s", tt.want, got)
			}
		})
	}
}

// planned returns all that a plan says, as text.
func planned(t *testing.T, c model.Cluster, text string, before replies) string {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	if err != nil {
		t.Fatal(err)
	}
	op, _ := ops.Operations.Find(req.Operation)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return err.Error()
		}
		for _, s := range steps {
			rs = append(rs, before.run(t, s))
		}
	}
	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return err.Error()
	}
	again, err := op.Plan(req, c, rs)
	if err != nil || again.Digest() != plan.Digest() {
		t.Errorf("planned again, the digest is another one: %v", err)
	}
	impact.AddRestart(&plan, c, rs)
	var b strings.Builder
	b.WriteString("effect " + string(plan.Effect) + "\n")
	if plan.Effect != op.Effect(req) {
		t.Errorf("the plan's effect is %s, the operation's %s", plan.Effect, op.Effect(req))
	}
	for _, s := range plan.Steps {
		b.WriteString(s.Node + "$ " + strings.Join(s.Command(), " ") + "\n")
	}
	for _, f := range plan.Facts {
		b.WriteString(f.Name + "=" + f.Value + "\n")
	}
	for _, f := range plan.Findings {
		b.WriteString(string(f.Level) + ": " + f.Text + ". " + f.Fix.Text + "\n")
	}
	if plan.Nothing != "" {
		b.WriteString("nothing: " + plan.Nothing + "\n")
	}
	_, stopped := plan.Stopped()
	if (stopped || plan.Nothing != "") && len(plan.Steps) > 0 {
		t.Error("a plan that stops, or has nothing to do, has steps")
	}
	return b.String()
}

func TestPatchFamilyVerdicts(t *testing.T) {
	reinstall := func(said string, status int) replies {
		return patched().with(replies{"core$ kato patch reinstall dea-memory": {said, status}})
	}
	again := func(status string) replies {
		return patched().with(replies{historyLine: {strings.TrimSuffix(history("kato patch install", "succeeded"), "]") +
			`,{"time":"2026-11-23T05:00:00Z","command":"kato patch reinstall dea-memory","status":"` + status + `"}]`, 0}})
	}
	for _, tt := range []struct {
		name, text    string
		before, after replies
		outcome       model.Outcome
		summary       string
	}{
		{"status", "patch status", fresh(), nil, model.Succeeded, "2 patches can be installed."},
		{"status, none", "patch status", patched(), nil, model.Succeeded, "No patches are waiting."},
		{"status, unreadable", "patch status", replies{"core$ kato patch status": {"Usage: kato", 0}}, nil, model.Failed, "Usage: kato"},
		{"status, no kato", "patch status", replies{"core$ kato patch status": {"sh: 1: kato: not found", 127}}, nil, model.Failed, "kato not found on the core"},
		{"reverted", "patch revert dea-memory", patched().with(replies{"core$ kato patch revert dea-memory": {}}), fresh().with(replies{historyLine: {history("kato patch revert dea-memory", "succeeded"), 0}}), model.Succeeded, "succeeded +patch/router-fix@:"},
		{"revert, a lie", "patch revert dea-memory", patched().with(replies{"core$ kato patch revert dea-memory": {}}), patched(), model.Failed, "failed patch/dea-memory@:"},
		{"revert, no history", "patch revert dea-memory", patched().with(replies{"core$ kato patch revert dea-memory": {}}), fresh().with(replies{historyLine: {"", 1}}), model.Succeeded, "succeeded +patch/router-fix@:"},
		{"revert, the restart fails", "patch revert dea-memory", patched().with(replies{"core$ kato patch revert dea-memory": {"10.0.0.12: role dea restarting...   failed\n", 1}}), fresh(), model.Failed, "failed restart/@ +patch/router-fix@:"},
		{"update", "patch update", patched().with(replies{"core$ kato patch update": {}}), fresh(), model.Succeeded, "2 patches are missing, 2 of them new"},
		{"update, nothing new", "patch update", fresh().with(replies{"core$ kato patch update": {}}), fresh().with(replies{historyLine: {history("kato patch update", "succeeded"), 0}}), model.Succeeded, "The list was fetched: 2 patches are missing, 0 of them new"},
		{"update, and nobody knows the list before", "patch update", fresh().with(replies{"core$ kato patch status": {"", 1}, "core$ kato patch update": {}}), fresh().with(replies{historyLine: {history("kato patch update", "succeeded"), 0}}), model.Succeeded, "succeeded:"},
		{"update, and a new patch is missing nowhere", "patch update", patched().with(replies{"core$ kato patch update": {}}), patched().with(replies{"core$ kato patch status": {allInstalled, 0}}), model.Succeeded, "The list was fetched: 0 patches are missing, 0 of them new."},
		{"update, a lie", "patch update", fresh().with(replies{"core$ kato patch update": {}}), fresh(), model.Failed, "failed fetching the list of patches/@:"},
		{"update, denied", "patch update", fresh().with(replies{"core$ kato patch update": {}}), patched().with(replies{historyLine: {history("kato patch update", "failed"), 0}}), model.Failed, "failed fetching the list of patches/@:"},
		{"update, no history", "patch update", fresh().with(replies{"core$ kato patch update": {}}), fresh().with(replies{historyLine: {"", 1}}), model.Unconfirmed, "unconfirmed fetching the list of patches/@:"},
		{"update asks", "patch update", fresh().with(replies{"core$ kato patch update": {"[sudo] password for helion: ", 0}}), fresh().with(replies{historyLine: {history("kato patch update", "succeeded"), 0}}), model.Failed, "failed fetching the list of patches/@:"},
		{"update fails", "patch update", patched().with(replies{"core$ kato patch update": {"Error: connection timed out", 0}}), fresh(), model.Failed, "failed fetching the list of patches/@:"},
		{"update fails, honestly", "patch update", patched().with(replies{"core$ kato patch update": {"Error: connection timed out", 1}}), fresh(), model.Failed, "connection timed out"},
		{"reset", "patch reset", patched().with(replies{"core$ kato patch reset": {}}), fresh(), model.Succeeded, "kato offers 2 patches"},
		{"reset, and nobody knows the record before", "patch reset", patched().with(replies{"core$ kato patch status": {"", 1}, "core$ kato patch reset": {}}), patched().with(replies{"core$ kato patch status": {allInstalled, 0}}), model.Unconfirmed, "unconfirmed the record of installed patches/@:"},
		{"reset, a lie", "patch reset", patched().with(replies{"core$ kato patch reset": {}}), patched(), model.Failed, "failed patch/dea-memory@:"},
		{"reinstall", "patch reinstall dea-memory", reinstall("", 0), again("succeeded"), model.Succeeded, "succeeded:"},
		{"reinstall, a lie", "patch reinstall dea-memory", reinstall("", 0), patched(), model.Failed, "failed patch reinstall/@:"},
		{"reinstall, denied", "patch reinstall dea-memory", reinstall("", 0), again("failed"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall fails", "patch reinstall dea-memory", reinstall("boom\n", 1), again("succeeded"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall asks", "patch reinstall dea-memory", reinstall("[sudo] password for helion: ", 0), again("succeeded"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall, no history", "patch reinstall dea-memory", reinstall("", 0), patched().with(replies{historyLine: {"", 1}}), model.Unconfirmed, "unconfirmed patch reinstall/@:"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, v, err := drive(t, testCluster(), tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(short(v)+": "+v.Summary, tt.summary) {
				t.Errorf("got %s: %s\nnext: %s\nreport:\n%s", short(v), v.Summary, v.Next.Text, v.Report)
			}
		})
	}
}

func TestReads(t *testing.T) {
	k := replies{"core$ kato status": {running, 0}, "core$ kato version": {"3.4.2\n", 0},
		"core$ kato config get cloud_controller_ng maintenance_mode": {"true\n", 0}}
	for text, want := range map[string]string{
		"status": "All 13 roles on 4 nodes are running.", "nodes": "4 nodes.", "version": "kato 3.4.2, which behaves as als11.", "maintenance status": "Maintenance mode is on.",
	} {
		_, v, err := drive(t, testCluster(), text, k, nil)
		if err != nil || v.Outcome != model.Succeeded || v.Summary != want {
			t.Errorf("%s: got %s %q, %v", text, v.Outcome, v.Summary, err)
		}
	}
	_, v, _ := drive(t, testCluster(), "status", status("dea", "FATAL"), nil)
	if v.Summary != "1 of 13 roles isn't running. 10.0.0.12: dea is FATAL." || !v.Concern || v.Data.Roles.Down != 1 {
		t.Errorf("got %q", v.Summary)
	}
}

func TestMaintenance(t *testing.T) {
	get, set := "core$ kato config get cloud_controller_ng maintenance_mode", "core$ kato config set cloud_controller_ng maintenance_mode "
	off, on := replies{get: {"false\n", 0}, set + "true": {}}, replies{get: {"true\n", 0}, set + "false": {}}
	for _, tt := range []struct {
		text          string
		before, after replies
		outcome       model.Outcome
		summary       string
	}{
		{"maintenance on", off, on, model.Succeeded, "is on."},
		{"maintenance off", on, off, model.Succeeded, "is off."},
		{"maintenance on", off, off, model.Failed, "maintenance mode is still off"},
		{"maintenance off", on, replies{get: {"", 0}}, model.Unconfirmed, "Not confirmed"},
	} {
		_, v, err := drive(t, testCluster(), tt.text, tt.before, tt.after)
		if err != nil || v.Outcome != tt.outcome || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: got %s %q, %v", tt.text, v.Outcome, v.Summary, err)
		}
	}
	if got := planned(t, testCluster(), "maintenance on", on); !strings.Contains(got, "nothing: maintenance mode is on already") {
		t.Error(got)
	}
	if got := planned(t, testCluster(), "maintenance on", replies{get: {"what\n", 0}}); !strings.Contains(got, "stop: the configuration couldn't be read: it begins with “what”") {
		t.Error(got)
	}
}

func TestExportMaintenance(t *testing.T) {
	dir := t.TempDir()
	const get = "config get cloud_controller_ng maintenance_mode"
	for _, was := range []string{"true", "false"} {
		req, err := grammar.Parse("export cluster "+dir+"/b.tgz --maintenance", ops.Operations)
		must(t, err)
		op, _ := ops.Operations.Find(req.Operation)
		c := testCluster()
		checks, err := op.Checks(req, c)
		must(t, err)
		rs := model.Results{run(t, []string{"/bin/sh"}, checks[0])}
		if strings.Join(checks[1].Argv[1:], " ") != get {
			t.Fatalf("checks: %v", checks[1])
		}
		rs = append(rs, model.Result{Key: checks[1].Key, Node: model.Core, Output: []byte(was + "\n")})
		plan, err := op.Plan(req, c, rs)
		must(t, err)
		last := plan.Steps[len(plan.Steps)-1]
		off := last.Always && strings.Join(last.Argv, " ") == "kato config set cloud_controller_ng maintenance_mode false"
		if off != (was == "false") || (len(plan.Steps) == 5) != (was == "true") {
			t.Errorf("it was %s: %d steps, the last is %v", was, len(plan.Steps), last.Argv)
		}
		if was == "true" {
			continue
		}
		v := op.Judge(req, c, plan, append(rs, last.Result(), model.Result{Key: "maintenance-after", Node: model.Core, Output: []byte("true\n")}))
		if v.Outcome != model.Failed || !strings.Contains(v.Summary, "Maintenance mode is still on") || !strings.Contains(v.Next.Text, "maintenance off @prod") {
			t.Errorf("left on: %s %s, %s", v.Outcome, v.Summary, v.Next.Text)
		}
	}
}
