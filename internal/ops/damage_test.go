package ops_test

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/katotest"
	"alsbot/sim/sweep"
)

// A damaged output is never good news. kato may be killed at any time, and its versions
// may print lines that nobody knows: the texts that it is known to print are cut off, and
// get another line between theirs. A look at a damaged text has failed or found
// something, or says exactly what the whole text says. A change that has not
// happened never succeeds, whatever of its proof is damaged.

// damage is one damaged text, and the line that the damage is about.
type damage struct{ how, line, text string }

// damaged returns the text with every damage. JSON is damaged on one line and
// with a line for each value.
func damaged(text string) []damage {
	var out []damage
	at := 0
	for l := range strings.Lines(text) {
		out = append(out, damage{"another line before", l, text[:at] + "  and something else\n" + text[at:]}, damage{"drop the rest", l, text[:at]})
		for n := 1; n < len(l); n++ {
			out = append(out, damage{"cut", l, text[:at+n]})
		}
		at += len(l)
	}
	var wide bytes.Buffer
	if json.Indent(&wide, []byte(text), "", " ") == nil && wide.String() != text && strings.Count(text, "\n") < 2 {
		out = append(out, damaged(wide.String()+"\n")...)
	}
	return out
}

// look is a read and a text that it is about.
type look struct {
	command, key, text string
	others             opstest.Outputs
	// blind are the damages that no one can see in the text, as expressions on
	// "how: line".
	blind string
}

func looksToDamage() []look {
	nodes := opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base controller router\n10.0.0.11 base filesystem\n")}
	well := strings.NewReplacer("STARTING\n    router2g: FATAL", "RUNNING", "STOPPED", "RUNNING").Replace(katotest.StatusText)
	table := "10.0.0.10  base  RUNNING\n10.0.0.10  controller  RUNNING\n10.0.0.10  router  STARTING\n10.0.0.11  base  RUNNING\n10.0.0.11  filesystem  STOPPED\n"
	processes := "10.0.0.10\ncloud_controller_ng   RUNNING\nrouter2g : STARTING\n10.0.0.11\ndea_ng   STOPPED\n"
	const progress = "10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  in progress (retire)\n10.0.0.10  pending\n"
	const actions = `[{"time":"2026-11-23T03:00:00Z","node":"10.0.0.10","command":"kato start","status":"succeeded"},{"time":"2026-11-23T04:00:00Z","node":"10.0.0.10","command":"kato stop","status":"failed"}]` + "\n"
	logged := "[info] (12339) INVOKE-ADMIN-ACTION {\"command\": \"kato start\",\"status\": \"succeeded\"}\n[info] (12340) INVOKE-ADMIN-ACTION {\"command\": \"kato stop\",\"status\": \"failed\"}\n"
	// The last lines of a list without a count leave no trace.
	const list = "^(drop the rest|cut): "
	return []look{
		{"status", "roles", katotest.StatusText, nodes, ""}, {"status", "roles", well, nodes, ""}, {"status", "roles", table, nodes, ""},
		{"status", "roles", strings.NewReplacer("STARTING", "RUNNING", "STOPPED", "RUNNING").Replace(table), nodes, ""},
		{"status", "nodes", string(nodes["nodes"].Output), opstest.Outputs{"roles": opstest.Success(well)}, ""},
		{"nodes", "nodes", opstest.NodeList, nil, list + "10.0.0.1[123]"},
		{"processes", "kato:processes", processes, nodes, "^$"},
		{"processes", "kato:processes", strings.NewReplacer("STARTING", "RUNNING", "STOPPED", "RUNNING").Replace(processes), nodes, list + "[a-z]"},
		{"patch status", "patches", katotest.PatchesA, nil, ""}, {"patch status", "patches", katotest.PatchesB, nil, ""},
		{"patch status", "patches", opstest.TwoPatches, nil, ""}, {"patch status", "patches", katotest.PatchesJ, nil, ""},
		{"patch status", "patches", opstest.NoPatches, nil, ""}, {"patch status", "patches", opstest.AllPatchesInstalled, nil, ""},
		{"maintenance status", "maintenance", "true\n", nil, ""}, {"maintenance status", "maintenance", "false\n", nil, ""},
		{"maintenance status", "maintenance", "--- ! 'false'\n...\n", nil, ""},
		{"upgrade status", "upgrade-progress", progress,
			opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base\n10.0.0.11 base\n10.0.0.12 base\n")}, ""},
		{"upgrade status", "upgrade-progress", "10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  complete\n",
			opstest.Outputs{"nodes": opstest.Success("10.0.0.11 base\n10.0.0.12 base\n")}, ""},
		{"upgrade status", "upgrade-progress", "No upgrade is in progress.\n", nil, ""},
		{"inspect", "kato:inspect", "system/disk_space      FAILED\n    only 3 MB free\nroles/processes        ok\n2 tests run, 1 failed\n", nil, ""},
		{"inspect", "kato:inspect", "system/disk_space      ok\nroles/processes        ok\n2 tests run, 0 failed\n", nil, ""},
		{"version", "version", "3.4.2\n", nil, ""}, {"version", "version", "Application Lifecycle Service 1.3\n", nil, ""},
		{"history", "kato:history", actions, nil, ""},
		{"history", "kato:history", logged, nil, list},
	}
}

func TestDamagedTextIsNoGoodNews(t *testing.T) {
	t.Parallel()
	n := 0
	for _, l := range looksToDamage() {
		c := opstest.Cluster()
		judge := func(text string) model.Verdict {
			_, v := opstest.RunWithOutputs(t, c, l.command, l.others.With(opstest.Outputs{l.key: {Output: []byte(text)}}))
			return v
		}
		whole := judge(l.text)
		if whole.Outcome != model.Succeeded {
			t.Errorf("%s %q: %s", l.command, l.text, whole.Summary)
		}
		blind := regexp.MustCompile(l.blind)
		for _, d := range damaged(l.text) {
			n++
			v := judge(d.text)
			same := v.Summary == whole.Summary && v.Report == whole.Report
			if v.Outcome == model.Succeeded && !v.Concern && !same && (l.blind == "" || !blind.MatchString(d.how+": "+d.line)) {
				t.Errorf("%s, %s: %q: %s\n%s", l.command, d.how, d.line, v.Summary, d.text)
			}
			if v.Outcome == model.Failed && (v.Summary == "" || v.Next.Empty()) {
				t.Errorf("%s, %s: %q: nothing says what is wrong", l.command, d.how, d.line)
			}
		}
	}
	t.Logf("%d damaged texts", n)
}

// Every read has another status than 0 in its summary, says that it was cut,
// and is not whole then.
func TestReadWithAnotherStatusIsNoGoodNews(t *testing.T) {
	t.Parallel()
	for _, l := range looksToDamage() {
		_, whole := opstest.RunWithOutputs(t, opstest.Cluster(), l.command, l.others.With(opstest.Outputs{l.key: {Output: []byte(l.text)}}))
		for _, r := range []model.Result{{Output: []byte(l.text), Exit: 70}, {Output: []byte(l.text), Cut: true}, {Output: []byte(l.text), Trouble: "the wire is cut"}} {
			_, v := opstest.RunWithOutputs(t, opstest.Cluster(), l.command, l.others.With(opstest.Outputs{l.key: r}))
			want := map[bool]string{true: "70", false: "1 MiB"}[r.Exit == 70]
			if r.Trouble != "" {
				want = r.Trouble
			}
			if v.Outcome != model.Failed || !strings.Contains(v.Summary, want) {
				t.Errorf("%s, %q: %s: %s", l.command, want, v.Outcome, v.Summary)
			}
			if l.command != "version" && whole.Report == "" {
				continue
			}
			if !strings.HasPrefix(v.Report, "Incomplete: ") {
				t.Errorf("%s: what was read is not shown:\n%s", l.command, v.Report)
			}
		}
	}
}

// A change that has not happened does not succeed because a part of what
// would show it is damaged.
func TestDamagedProofProvesNothing(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	const where = `[{"id":1,"name":"dea-memory","roles":["dea"],"installed_on":[],"to_be_installed_on":["10.0.0.12","10.0.0.13"]}]` + "\n"
	before := opstest.UnpatchedKato().With(opstest.Kato{"core$ kato restart dea": {Output: ""}, "core$ kato restart dea --node 10.0.0.12": {Output: ""}, "core$ kato stop dea --node 10.0.0.12": {Output: ""}, "core$ kato patch revert dea-memory": {Output: ""}, "core$ kato patch reset": {Output: ""}})
	ended := func(command string) opstest.Reply {
		return opstest.Reply{Output: opstest.HistoryAfter(command, "succeeded") + "\n"}
	}
	down := strings.Replace(opstest.AllRunning, "10.0.0.12\n  base RUNNING\n  dea RUNNING", "10.0.0.12\n  base RUNNING\n  dea FATAL", 1)
	n := 0
	for _, tt := range []struct {
		command, line, text string
		before, after       opstest.Kato
		blind               string
	}{
		{"patch install dea-memory", "core$ kato patch status", opstest.TwoPatches, nil, opstest.Kato{opstest.PatchesJSONCommand: {Output: where}, opstest.HistoryCommand: ended("kato patch install dea-memory")}, ""},
		{"patch install dea-memory", "core$ kato status", down, nil,
			opstest.PatchedKato().With(opstest.Kato{opstest.HistoryCommand: ended("kato patch install dea-memory")}), ""},
		{"patch revert dea-memory", "core$ kato patch status", opstest.AllPatchesInstalled, opstest.PatchedKato(),
			opstest.Kato{opstest.HistoryCommand: ended("kato patch revert dea-memory")}, ""},
		{"patch reset", "core$ kato patch status", opstest.AllPatchesInstalled, opstest.PatchedKato(), nil, ""},
		{"restart dea --node 10.0.0.12", "core$ kato status", down, nil,
			opstest.Kato{opstest.HistoryCommand: ended("kato restart dea --node 10.0.0.12")}, ""},
		{"restart dea --node 10.0.0.12", opstest.HistoryCommand, opstest.HistoryBefore + "\n", nil, nil, ""},
		{"restart dea --node 10.0.0.12", opstest.HistoryCommand, opstest.HistoryAfter("kato restart dea --node 10.0.0.12", "failed") + "\n",
			nil, nil, ""},
		{"stop dea --node 10.0.0.12", "core$ kato status", opstest.AllRunning, nil, nil, ""},
	} {
		b := before.With(tt.before)
		begun, err := opstest.Execute(t, opstest.Cluster(), tt.command, b)
		opstest.Must(t, err)
		if !begun.Ran {
			t.Fatalf("%s: there is nothing to do", tt.command)
		}
		a := b.With(tt.after)
		blind := regexp.MustCompile(tt.blind)
		for _, d := range append(damaged(tt.text), damage{"whole", "", tt.text}) {
			n++
			a[tt.line] = opstest.Reply{Output: d.text}
			v := begun.Judge(t, a)
			if v.Outcome == model.Succeeded && (tt.blind == "" || !blind.MatchString(d.how+": "+d.line)) {
				t.Errorf("%s, %s of %s: %q: %s\n%s", tt.command, d.how, tt.line, d.line, v.Summary, d.text)
			}
		}
	}
	t.Logf("%d damaged proofs", n)
}
