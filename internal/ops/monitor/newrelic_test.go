package monitor_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

const licence = "0123456789abcdefABCDEF0123456789abcdef01"

func TestNewRelic(t *testing.T) {
	const name, look, left = "agent-install", "agent", "agent-key-copy"
	well, none := "agent=yes\nmode=640\nkey=yes\n", "agent=no\nmode=640\nkey=yes\n"
	good := func() opstest.Outputs {
		return opstest.Outputs{"sudo": opstest.Success(""), look: opstest.Success("agent=no\nmode=\nkey=no\n"),
			name: opstest.Success("done=key\ndone=start\n"), left: opstest.Success(""), look + "-after": opstest.Success(well)}
	}
	with := func(step string, r model.Result) opstest.Outputs {
		return good().With(opstest.Outputs{step: r})
	}
	c, keyless := opstest.ClusterWithAgent("/etc/newrelic/nrsysmond.cfg"), opstest.ClusterWithAgent("/etc/newrelic/nrsysmond.cfg")
	keyless.Agent.Key = false
	const text = "monitor newrelic install"
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: text, Cluster: c, Outputs: good(), Plan: "", Outcome: model.Succeeded, Summary: "the agent runs"},
		{Name: "no key", Command: text, Cluster: keyless, Outputs: good(), Plan: "there is no licence key for New Relic", Outcome: "",
			Summary: ""},
		{Name: "sudo asks", Command: text, Cluster: c, Outputs: with("sudo", model.Result{Exit: 1}),
			Plan: "stop: sudo on the core asks for a password", Outcome: "", Summary: ""},
		{Name: "lies", Command: text, Cluster: c, Outputs: with(look+"-after", opstest.Success(none)), Plan: "", Outcome: model.Waiting,
			Summary: "no agent runs on the core"},
		{Name: "stopped", Command: text, Cluster: c,
			Outputs: good().With(opstest.Outputs{look: opstest.Success(none),
				name: {Exit: 1, Output: []byte("why=running get newrelic-sysmond\n")}, look + "-after": opstest.Success(none)}),
			Plan: "", Outcome: model.Failed,
			Summary: "Install the agent on the core: it ended with status 1: “running get newrelic-sysmond”"},
		{Name: "runs, and yet", Command: text, Cluster: c, Outputs: with(name, model.Result{Exit: 1, Output: []byte("why=starting\n")}),
			Plan: "", Outcome: model.Failed, Summary: "starting"},
		{Name: "everybody reads it", Command: text, Cluster: c,
			Outputs: with(look+"-after", opstest.Success("agent=yes\nmode=644\nkey=yes\n")), Plan: "", Outcome: model.Waiting,
			Summary: "everyone on the core can read the agent's config"},
		{Name: "no key in it", Command: text, Cluster: c,
			Outputs: with(look+"-after", opstest.Success("agent=yes\nmode=640\nkey=missing\n")), Plan: "", Outcome: model.Waiting,
			Summary: "its licence key is missing"},
		{Name: "cannot be seen", Command: text, Cluster: c, Outputs: with(look+"-after", model.Result{Trouble: "refused"}), Plan: "",
			Outcome: model.Waiting, Summary: "refused"},
		{Name: "says nothing", Command: text, Cluster: c, Outputs: with(look+"-after", opstest.Success("")), Plan: "",
			Outcome: model.Waiting, Summary: "its answer couldn't be read"},
	})
}

// The script installs the agent, writes the key to its config and starts it.
// The key is in no output and in no argument.
func TestNewRelicScript(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "nrsysmond.cfg")
			for cmd, status := range map[string]string{"get": "0", "agent": "0", "pgrep": "1"} {
				opstest.FakeCommand(t, dir, cmd, status)
			}
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "sudo"),
				[]byte("#!/bin/sh\necho sudo \"$@\" >>"+dir+"/notes\nshift\nexec \"$@\"\n"),
				0o700))
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			opstest.Must(t, os.WriteFile(file, []byte("a=b\n license_key = old\nlicense_key=older\nc=d\n"), 0o644))
			install := func(key string) model.Result { return runWith(t, shell, installStep(t, file), key) }
			if r := install(licence + "\n"); r.Exit != 0 || bytes.Contains(r.Output, []byte(licence)) || !strings.Contains(string(r.Output), "done=start") {
				t.Fatalf("status %d:\n%s", r.Exit, r.Output)
			}
			want(t, file, "a=b\nc=d\nlicense_key="+licence+"\n", 0o640)
			notes := read(t, dir+"/notes")
			if strings.Contains(notes, licence) || !strings.Contains(notes, "get newrelic-sysmond\n") || !strings.Contains(notes, "agent restart\n") {
				t.Errorf("it called:\n%s", notes)
			}
			opstest.FakeCommand(t, dir, "pgrep", "0") // From here on, pgrep finds the agent.
			if r := install(licence + "\n"); r.Exit != 0 || string(r.Output) != "done=had-it\n" {
				t.Errorf("again: status %d:\n%s", r.Exit, r.Output)
			}
			opstest.FakeCommand(t, dir, "get", "1")
			if r := install(strings.Repeat("x", 40) + "\n"); r.Exit != 1 || !strings.Contains(string(r.Output), "why=running get newrelic-sysmond") {
				t.Errorf("a step fails: status %d:\n%s", r.Exit, r.Output)
			}
			want(t, file, "a=b\nc=d\nlicense_key="+licence+"\n", 0o640)
			if r := install(""); r.Exit != 1 || !strings.Contains(string(r.Output), "why=no licence key") {
				t.Errorf("no key: status %d:\n%s", r.Exit, r.Output)
			}
			opstest.FakeCommand(t, dir, "get", "0")
			opstest.Must(t, os.Remove(file)) // a package that brings none
			if r := install(licence + "\n"); r.Exit != 0 {
				t.Errorf("no config: status %d:\n%s", r.Exit, r.Output)
			}
			want(t, file, "license_key="+licence+"\n", 0o600)
			if left, _ := filepath.Glob(file + ".*"); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

func installStep(t *testing.T, file string) model.Step {
	t.Helper()
	req, op := opstest.Parse(t, "monitor newrelic install")
	var rs model.Results
	for _, node := range []string{model.Core, "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		rs = append(rs, model.Result{Key: "sudo", Node: node})
	}
	plan, err := op.Plan(req, opstest.ClusterWithAgent(file), rs)
	opstest.Must(t, err)
	for _, s := range append(plan.Steps, plan.Verify...) {
		if s.Secret != "" {
			if s.Repeatable {
				t.Errorf("%s is read over a plain exec, which has no stdin", s.Name)
			}
			return s
		}
	}
	t.Fatal("no step gets the key")
	return model.Step{}
}

// runWith is like run, with text on stdin.
func runWith(t *testing.T, shell []string, s model.Step, stdin string) model.Result {
	t.Helper()
	argv := append(append([]string{}, shell...), s.Argv[1:]...)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: cmd.ProcessState.ExitCode(), Output: out}
}

func read(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	opstest.Must(t, err)
	return string(b)
}

func want(t *testing.T, file, text string, mode os.FileMode) {
	t.Helper()
	info, err := os.Stat(file)
	opstest.Must(t, err)
	if got := read(t, file); got != text || info.Mode().Perm() != mode {
		t.Errorf("%s has mode %o:\n%s", file, info.Mode().Perm(), got)
	}
}
