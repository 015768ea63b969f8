package alspatch_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/impact"
)

func TestPatchInstall(t *testing.T) {
	for _, tt := range []struct {
		name, text    string
		before, after opstest.Kato
		outcome       model.Outcome
		summary, next string
	}{
		{"installed", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato(), model.Succeeded, "succeeded:", ""},
		{"one of two", "patch install dea-memory", opstest.UnpatchedKato(), opstest.PatchedKato(), model.Succeeded,
			"succeeded +patch/router-fix@:", ""},
		{"no restart", "patch install --no-restart", opstest.UnpatchedKato(), opstest.PatchedKato(), model.Succeeded, "succeeded:",
			"restart dea router @prod"},
		{"no restart, and kato restarts", "patch install --no-restart", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install --no-restart": {Output: "10.0.0.12: role dea restarting...          ok\n10.0.0.13: role dea restarting...          ok\n"}}), opstest.PatchedKato(), model.Succeeded, "succeeded:", "`restart router --node 10.0.0.10 @prod`"},
		{"no restart, and a restarted role is down", "patch install --no-restart", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install --no-restart": {Output: "10.0.0.12: role dea restarting...          ok\n"}}), opstest.PatchedKato().With(opstest.KatoWithRole("dea", "FATAL")), model.Succeeded, "succeeded +role/dea@10.0.0.12:", "`status @prod`"},
		{"kato lies", "patch install", opstest.UnpatchedKato(), opstest.UnpatchedKato(), model.Failed,
			"failed patch/dea-memory@ patch/router-fix@:", "patch install @prod"},
		{"one node left", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.PatchMissingOnOneDEA}}), model.Failed, "failed patch/dea-memory@:", "`patch install @prod` only once more"},
		{"kato fails behind the list", "patch install",
			opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install": {Output: "boom\n",
				Exit: 1}}), opstest.PatchedKato(), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"kato fails, no role to restart", "patch install --no-restart", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install --no-restart": {Output: "boom\n", Exit: 1}}), opstest.PatchedKato(), model.Succeeded, "succeeded:", ""},
		{"kato has lost its list", "patch install", opstest.UnpatchedKato().With(opstest.Kato{opstest.PatchesJSONCommand: {Output: opstest.PatchesMissingJSON}}), opstest.PatchedKato().With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "[]"}}), model.Unconfirmed, "unconfirmed patches on kato's list/@:", "patch status --all @prod"},
		{"kato never had that list", "patch install",
			opstest.UnpatchedKato().With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "[]"}}),
			opstest.PatchedKato().With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "[]"}}), model.Succeeded, "succeeded:", ""},
		{"kato fails and has lost its record", "patch install --no-restart", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install --no-restart": {Output: "boom\n", Exit: 1}}), opstest.PatchedKato().With(opstest.Kato{opstest.PatchesJSONCommand: {Output: "[]"}}), model.Unconfirmed, "unconfirmed patches on kato's list/@:", ""},
		{"a prompt behind the list", "patch install", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install": {Output: "[sudo] password for helion: "}}), opstest.PatchedKato(), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"the history says otherwise", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch install", "failed")}}), model.Failed, "failed restart/@:", "restart dea router @prod"},
		{"the history misses it", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryBefore}}), model.Succeeded, "succeeded:", ""},
		{"no history", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "Usage: kato", Exit: 1}}), model.Succeeded, "succeeded:", ""},
		{"a role is starting", "patch install", opstest.UnpatchedKato(),
			opstest.PatchedKato().With(opstest.KatoWithRole("dea", "STARTING")),
			model.Waiting, "dea is still STARTING on 10.0.0.12", ""},
		{"a role is down", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.KatoWithRole("dea", "FATAL")),
			model.Failed, "dea didn't come back on 10.0.0.12 (FATAL)", "start dea --node 10.0.0.12 @prod"},
		{"a role is stopped", "patch install", opstest.UnpatchedKato(),
			opstest.PatchedKato().With(opstest.KatoWithRole("router", "STOPPED")),
			model.Failed, "failed role/router@10.0.0.10:", "start router --node 10.0.0.10"},
		{"a role is unknown", "patch install", opstest.UnpatchedKato(),
			opstest.PatchedKato().With(opstest.KatoWithRole("router", "WOBBLY")),
			model.Unconfirmed, `alsbot can't read “router WOBBLY”`, ""},
		{"a prompt", "patch install", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install": {Output: "helion@10.0.0.12's password: ", Exit: 255}}), opstest.UnpatchedKato(), model.Failed, "failed patch/dea-memory@ patch/router-fix@:", "ssh setup"},
		{"no kato", "patch install", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch install": {Output: "-bash: kato: command not found", Exit: 127}}), opstest.UnpatchedKato(), model.Failed, "failed patch/dea-memory@ patch/router-fix@:", "clusters[].kato"},
		{"unreadable afterwards", "patch install", opstest.UnpatchedKato(), opstest.Kato{"core$ kato patch status": {Output: ""}, "core$ kato status": {Output: opstest.AllRunning}, opstest.PatchesJSONCommand: {Output: ""}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}}, model.Unconfirmed, "unconfirmed patch/dea-memory@ patch/router-fix@:", "patch status --all @prod"},
		{"status unreadable afterwards", "patch install", opstest.UnpatchedKato(), opstest.PatchedKato().With(opstest.Kato{"core$ kato status": {Output: "/s/x.rb:1:in `x'\n", Exit: 1}}), model.Unconfirmed, "unconfirmed role/dea@10.0.0.12 role/dea@10.0.0.13 role/router@10.0.0.10:", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			plan, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(opstest.Outcome(v)+": "+v.Summary, tt.summary) || !strings.Contains(v.Next.Text, tt.next) {
				t.Errorf("got %s: %s\nnext: %s\nreport:\n%s", opstest.Outcome(v), v.Summary, v.Next.Text, v.Report)
			}
			if plan.Patience != 2*time.Minute || len(plan.Verify) != 4 {
				t.Errorf("patience %s, verify %v", plan.Patience, plan.Verify)
			}
		})
	}
}

func TestPatchPlans(t *testing.T) {
	c10 := opstest.Cluster()
	c10.Generation, c10.Version = model.ALS10, "3.0"
	busy := opstest.Kato{"core" + opstest.ProcessesCommand: {Output: opstest.ExportProcess}}
	for _, tt := range []struct {
		name, text string
		c          model.Cluster
		before     opstest.Kato
		want       string // in the digest's facts, the steps, the findings or the refusal
	}{
		{"facts", "patch install", opstest.Cluster(), opstest.UnpatchedKato(),
			"roles that restart=dea on 10.0.0.12, 10.0.0.13; router on 10.0.0.10"},
		{"effect", "patch install --no-restart", opstest.Cluster(), opstest.UnpatchedKato(), "effect change"},
		{"one node", "patch install --node 10.0.0.13", opstest.Cluster(), opstest.UnpatchedKato(), "core$ kato patch install --node 10.0.0.13"},
		{"one node's roles", "patch install --node 10.0.0.13", opstest.Cluster(), opstest.UnpatchedKato(), "roles that restart=dea on 10.0.0.13"},
		{"local", "patch install --only-this-node", opstest.Cluster(), opstest.UnpatchedKato(), "core$ kato patch install --local"},
		{"local, als10", "patch install --only-this-node", c10, opstest.UnpatchedKato(), "core$ kato patch install --only-this-node"},
		{"on a node, als10", "patch install --only-this-node --node 10.0.0.12", c10, opstest.UnpatchedKato().With(opstest.Kato{"10.0.0.12$ kato patch status": {Output: opstest.TwoPatches}}), "10.0.0.12$ kato patch install --only-this-node"},
		{"node, als10", "patch install --node 10.0.0.12", c10, opstest.UnpatchedKato(),
			"kato 3.0 (als10) has no --node for patches. Add --only-this-node"},
		{"revert, als10", "patch revert dea-memory", c10, opstest.UnpatchedKato(), "kato 3.0 (als10) has no patch revert"},
		{"no such node", "patch install --node 10.9.9.9", opstest.Cluster(), opstest.UnpatchedKato(),
			"no node 10.9.9.9. Its nodes are 10.0.0.10"},
		{"nothing", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.PatchedKato()), "nothing: no patch is missing"},
		{"nothing on the node", "patch install --node 10.0.0.11", opstest.Cluster(), opstest.UnpatchedKato(),
			"nothing: no patch is missing on 10.0.0.11"},
		{"installed already", "patch install dea-memory", opstest.Cluster(), opstest.PatchedKato(), "nothing: dea-memory is installed already"},
		{"unknown", "patch install dea-memry", opstest.Cluster(), opstest.UnpatchedKato(),
			"stop: there is no patch dea-memry. Did you mean dea-memory? Choose from kato's list: dea-memory, router-fix."},
		{"count", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: strings.Replace(opstest.TwoPatches, "2 updates", "80 updates", 1)}}), "warn: kato counts 80 updates but lists 2"},
		{"unreadable", "patch install", opstest.Cluster(),
			opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: ""}}),
			"stop: the list of patches couldn't be read"},
		{"not found", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: "",
			Exit: 127}}), "stop: kato not found on the core"},
		{"status unreadable", "patch install", opstest.Cluster(),
			opstest.UnpatchedKato().With(opstest.Kato{"core$ kato status": {Output: ""}}),
			"warn: the status"},
		{"status unreadable, what follows", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.Kato{"core$ kato status": {Output: ""}}), "warn: alsbot can't check afterwards whether the roles run. To check them, type `processes @prod`."},
		{"roles matter to no record", "patch reset", opstest.Cluster(), opstest.Kato{"core$ kato patch status": {Output: opstest.NoPatches}, "core$ kato patch status --all": {Output: opstest.AllPatchesInstalled}, opstest.PatchesJSONCommand: {Output: "[]"}, opstest.HistoryCommand: {Output: opstest.HistoryBefore}}, "effect destroy"},
		{"down before", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.KatoWithRole("dea", "FATAL")), "warn: not all roles are running, dea on 10.0.0.12 is FATAL: kato may start such roles, skip them, or stop at them. Start the ones you need: type `start ROLE --node IP @prod`."},
		{"somebody else's job", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(busy),
			"stop: `kato data export` is already running on the core, as process 4712: kato has no lock"},
		{"it matters to no patch", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.PatchedKato()).With(busy),
			"nothing: no patch is missing"},
		{"somebody else's job, and no list of processes", "patch install", opstest.Cluster(), opstest.UnpatchedKato().With(opstest.Kato{"core" + opstest.ProcessesCommand: {Output: "sh: ps: not found", Exit: 127}}), "warn: alsbot couldn't check whether another kato job is running on the core"},
		{"somebody else's job, update", "patch update", opstest.Cluster(), opstest.UnpatchedKato().With(busy),
			"stop: `kato data export` is already running on the core"},
		{"somebody else's job, reset", "patch reset", opstest.Cluster(), opstest.PatchedKato().With(busy),
			"stop: `kato data export` is already running on the core"},
		{"somebody else's job, on the node that patches itself", "patch install --only-this-node --node 10.0.0.12", c10,
			opstest.UnpatchedKato().With(opstest.Kato{"10.0.0.12$ kato patch status": {Output: opstest.TwoPatches}, "10.0.0.12" + opstest.ProcessesCommand: {Output: opstest.ExportProcess}}), "stop: `kato data export` is already running on 10.0.0.12"},
		{"reinstall", "patch reinstall dea-memory", opstest.Cluster(), opstest.PatchedKato(), "core$ kato patch reinstall dea-memory"},
		{"reinstall, where it is", "patch reinstall dea-memory", opstest.Cluster(), opstest.PatchedKato(), "nodes=10.0.0.12, 10.0.0.13"},
		{"reinstall, not where it is missing", "patch reinstall dea-memory", opstest.Cluster(), opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.PatchMissingOnOneDEA}, "core$ kato patch status --all": {Output: opstest.PatchMissingOnOneDEA}, opstest.PatchesJSONCommand: {Output: opstest.PatchesJSON(opstest.MissingOnOneDEA)}}), "nodes=10.0.0.12\n"},
		{"reinstall what is not there", "patch reinstall router-fix", opstest.Cluster(), opstest.UnpatchedKato(),
			"stop: router-fix is not installed"},
		{"revert", "patch revert", opstest.Cluster(), opstest.PatchedKato(), "patches=dea-memory"},
		{"revert nothing", "patch revert", opstest.Cluster(), opstest.UnpatchedKato(), "nothing: no patch is installed"},
		{"reset", "patch reset", opstest.Cluster(), opstest.PatchedKato(), "effect destroy"},
		{"reset nothing", "patch reset", opstest.Cluster(), opstest.UnpatchedKato(), "nothing: kato has no patch on record"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := opstest.DescribePlan(t, tt.c, tt.text, tt.before); !strings.Contains(got, tt.want) {
				t.Errorf("want %q in:\n%s", tt.want, got)
			}
		})
	}
}

func TestPatchFamilyVerdicts(t *testing.T) {
	reinstall := func(said string, status int) opstest.Kato {
		return opstest.PatchedKato().With(opstest.Kato{"core$ kato patch reinstall dea-memory": {Output: said, Exit: status}})
	}
	again := func(status string) opstest.Kato {
		return opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: strings.TrimSuffix(opstest.HistoryAfter("kato patch install", "succeeded"), "]") +
			`,{"time":"2026-11-23T05:00:00Z","command":"kato patch reinstall dea-memory","status":"` + status + `"}]`}})
	}
	for _, tt := range []struct {
		name, text    string
		before, after opstest.Kato
		outcome       model.Outcome
		summary       string
	}{
		{"status", "patch status", opstest.UnpatchedKato(), nil, model.Succeeded, "2 patches can be installed."},
		{"status, none", "patch status", opstest.PatchedKato(), nil, model.Succeeded, "No patches are waiting."},
		{"status, unreadable", "patch status", opstest.Kato{"core$ kato patch status": {Output: "Usage: kato"}}, nil, model.Failed,
			"Usage: kato"},
		{"status, no kato", "patch status", opstest.Kato{"core$ kato patch status": {Output: "sh: 1: kato: not found", Exit: 127}}, nil,
			model.Failed, "kato not found on the core"},
		{"reverted", "patch revert dea-memory", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch revert dea-memory": {}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch revert dea-memory", "succeeded")}}), model.Succeeded, "succeeded +patch/router-fix@:"},
		{"revert, a lie", "patch revert dea-memory", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch revert dea-memory": {}}),
			opstest.PatchedKato(), model.Failed, "failed patch/dea-memory@:"},
		{"revert, no history", "patch revert dea-memory", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch revert dea-memory": {}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "", Exit: 1}}), model.Succeeded, "succeeded +patch/router-fix@:"},
		{"revert, the restart fails", "patch revert dea-memory", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch revert dea-memory": {Output: "10.0.0.12: role dea restarting...   failed\n", Exit: 1}}), opstest.UnpatchedKato(), model.Failed, "failed restart/@ +patch/router-fix@:"},
		{"update", "patch update", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch update": {}}), opstest.UnpatchedKato(),
			model.Succeeded, "2 patches are missing, 2 of them new"},
		{"update, nothing new", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch update", "succeeded")}}), model.Succeeded, "The list was fetched: 2 patches are missing, 0 of them new"},
		{"update, and nobody knows the list before", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: "", Exit: 1}, "core$ kato patch update": {}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch update", "succeeded")}}), model.Succeeded, "succeeded:"},
		{"update, and a new patch is missing nowhere", "patch update", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch update": {}}), opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.AllPatchesInstalled}}), model.Succeeded, "The list was fetched: 0 patches are missing, 0 of them new."},
		{"update, a lie", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {}}),
			opstest.UnpatchedKato(),
			model.Failed, "failed fetching the list of patches/@:"},
		{"update, denied", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {}}), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch update", "failed")}}), model.Failed, "failed fetching the list of patches/@:"},
		{"update, no history", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "", Exit: 1}}), model.Unconfirmed, "unconfirmed fetching the list of patches/@:"},
		{"update asks", "patch update", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch update": {Output: "[sudo] password for helion: "}}), opstest.UnpatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch update", "succeeded")}}), model.Failed, "failed fetching the list of patches/@:"},
		{"update fails", "patch update", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch update": {Output: "Error: connection timed out"}}), opstest.UnpatchedKato(), model.Failed, "failed fetching the list of patches/@:"},
		{"update fails, honestly", "patch update", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch update": {Output: "Error: connection timed out", Exit: 1}}), opstest.UnpatchedKato(), model.Failed, "connection timed out"},
		{"reset", "patch reset", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch reset": {}}), opstest.UnpatchedKato(),
			model.Succeeded, "kato offers 2 patches"},
		{"reset, and nobody knows the record before", "patch reset", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: "", Exit: 1}, "core$ kato patch reset": {}}), opstest.PatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: opstest.AllPatchesInstalled}}), model.Unconfirmed, "unconfirmed the record of installed patches/@:"},
		{"reset, a lie", "patch reset", opstest.PatchedKato().With(opstest.Kato{"core$ kato patch reset": {}}), opstest.PatchedKato(),
			model.Failed, "failed patch/dea-memory@:"},
		{"reinstall", "patch reinstall dea-memory", reinstall("", 0), again("succeeded"), model.Succeeded, "succeeded:"},
		{"reinstall, a lie", "patch reinstall dea-memory", reinstall("", 0), opstest.PatchedKato(), model.Failed, "failed patch reinstall/@:"},
		{"reinstall, denied", "patch reinstall dea-memory", reinstall("", 0), again("failed"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall fails", "patch reinstall dea-memory", reinstall("boom\n", 1), again("succeeded"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall asks", "patch reinstall dea-memory", reinstall("[sudo] password for helion: ", 0), again("succeeded"), model.Failed, "failed patch reinstall/@:"},
		{"reinstall, no history", "patch reinstall dea-memory", reinstall("", 0), opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: "", Exit: 1}}), model.Unconfirmed, "unconfirmed patch reinstall/@:"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, v, err := opstest.RunWithKato(t, opstest.Cluster(), tt.text, tt.before, tt.after)
			if err != nil {
				t.Fatal(err)
			}
			if v.Outcome != tt.outcome || !strings.Contains(opstest.Outcome(v)+": "+v.Summary, tt.summary) {
				t.Errorf("got %s: %s\nnext: %s\nreport:\n%s", opstest.Outcome(v), v.Summary, v.Next.Text, v.Report)
			}
		})
	}
}

// A role that somebody has stopped, and that kato starts along with others, is named.
func TestRolesThatARunHasStarted(t *testing.T) {
	t.Parallel()
	stopped := opstest.Kato{"core$ kato status": {Output: strings.Replace(opstest.AllRunning,
		"Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea STOPPED", 1)}}
	unlisted := opstest.Kato{"core$ kato status": {Output: strings.Replace(opstest.AllRunning, "  mysql RUNNING\n", "", 1)}}
	for _, tt := range []struct {
		before opstest.Kato
		want   string
	}{{nil, ""}, {unlisted, ""}, {stopped, "Started along, though stopped before: dea on 10.0.0.13."}} {
		d, err := opstest.Execute(t, opstest.Cluster(), "patch install dea-memory", opstest.UnpatchedKato().With(tt.before))
		opstest.Must(t, err)
		impact.AddRestart(&d.Plan, d.Cluster, d.Results)
		d.Operation.Judge = opstest.WholeVerdict(d.Operation)
		v := d.Judge(t, opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: {Output: opstest.HistoryAfter("kato patch install dea-memory", "succeeded")}}))
		if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, tt.want) {
			t.Errorf("%s: %s", v.Outcome, v.Summary)
		}
	}
}
