package als

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// The script that lists processes, against a real supervisord and a real ps.
func TestRealSupervisordShowsARestart(t *testing.T) {
	t.Parallel()
	control := startSupervisord(t, "dea_ng", "fence", "router2g")
	c := Cluster{Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary", "dea", "router"}}}}
	dea, router := roleOn{"dea", "10.0.0.10"}, roleOn{"router", "10.0.0.10"}
	list := func(id stepID) Results {
		step := c.supervisedProbe(id, "10.0.0.10")
		out, err := exec.Command(step.Argv[0], step.Argv[1:]...).CombinedOutput()
		if err != nil || strings.Contains(string(out), "hunter2") {
			t.Fatalf("%v: %s", err, out)
		}
		r := step.Result()
		r.Output = out
		return Results{r}
	}
	p := Plan{Roles: rolePairs{dea, router}, Before: state.State{}}
	noteProcesses(&p, c, list(probeSupervised))
	for _, tt := range []struct {
		restart string
		want    restarted
	}{
		{"", restarted{same: []roleOn{dea, router}}},
		{"fence", restarted{partly: []roleOn{dea}, same: []roleOn{router}}},
		{"dea_ng", restarted{renewed: []roleOn{dea}, same: []roleOn{router}}},
		{"router2g", restarted{renewed: []roleOn{dea, router}}},
	} {
		if tt.restart != "" {
			control("restart", tt.restart)
		}
		if got := restartsOf(c, p, list(probeSupervisedAfter), p.Roles); fmt.Sprint(got) != fmt.Sprint(tt.want) {
			t.Errorf("after a restart of %q: %+v, want %+v", tt.restart, got, tt.want)
		}
	}
}

// startSupervisord runs programs that keep starting children, which inherit their names and must not count. It returns
// supervisorctl.
func startSupervisord(t *testing.T, programs ...string) (control func(args ...string)) {
	t.Helper()
	if _, err := exec.LookPath("supervisord"); err != nil {
		t.Skip("supervisord isn't installed: run scripts/setup")
	}
	dir := t.TempDir()
	config := fmt.Sprintf("[supervisord]\nnodaemon=true\nlogfile=%[1]s/log\npidfile=%[1]s/pid\nchildlogdir=%[1]s\n"+
		"[unix_http_server]\nfile=%[1]s/s\n[supervisorctl]\nserverurl=unix://%[1]s/s\n"+
		"[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n", dir)
	for _, name := range programs {
		config += "[program:" + name + "]\ncommand=sh -c 'while sleep 0.2; do :; done'\nautostart=false\nstartsecs=0\n" +
			"stopasgroup=true\nenvironment=PASSWORD=hunter2\n"
	}
	file := filepath.Join(dir, "conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	server := exec.Command("supervisord", "-c", file)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Process.Signal(syscall.SIGTERM); server.Wait() })
	ctl := func(args ...string) ([]byte, error) {
		return exec.Command("supervisorctl", slices.Concat([]string{"-c", file}, args)...).CombinedOutput()
	}
	for until := time.Now().Add(2 * time.Minute); time.Now().Before(until); time.Sleep(100 * time.Millisecond) {
		if _, err := ctl("pid"); err == nil {
			break
		}
	}
	control = func(args ...string) {
		if out, err := ctl(args...); err != nil {
			t.Fatalf("supervisorctl %s: %v: %s", args, err, out)
		}
	}
	control("start", "all")
	return control
}

// The processes decide where they can, and kato's word where they can't.
func TestProcessesRankAboveKatosWord(t *testing.T) {
	t.Parallel()
	one := []roleOn{{"dea", "10.0.0.12"}}
	for _, tt := range []struct {
		seen       restarted
		said, want string
	}{
		{restarted{renewed: one}, commandFailed, commandDone},
		{restarted{renewed: one}, "", commandDone},
		{restarted{renewed: one}, notBegun, notBegun},
		{restarted{partly: one}, notInHistory, commandDone},
		{restarted{partly: one}, commandFailed, commandFailed},
		{restarted{renewed: one, same: one}, commandDone, notRestarted},
		{restarted{renewed: one, unseen: one}, "", ""},
		{restarted{renewed: one, unseen: one}, commandFailed, commandFailed},
		{restarted{unseen: one}, commandDone, commandDone},
		{restarted{}, "", ""},
	} {
		if got := tt.seen.fact(state.Fact{Value: tt.said}).Value; got != tt.want {
			t.Errorf("%+v, and kato says %q: %q", tt.seen, tt.said, got)
		}
	}
}

// Only what kato logs after the mark counts, also across a rotation of the log.
func TestOnlyNewLinesOfKatosLogCount(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	log := filepath.Join(home, "stackato/logs/kato.log")
	line := func(command, status string) string {
		return `[info] (12339) INVOKE-ADMIN-ACTION {"command": "kato ` + command + `","status": "` + status + `"}` + "\n"
	}
	run := func(s Step) Results {
		cmd := exec.Command(s.Argv[0], s.Argv[1:]...)
		cmd.Env = append(os.Environ(), "HOME="+home)
		r := s.Result()
		r.Output, _ = cmd.CombinedOutput()
		r.Exit = cmd.ProcessState.ExitCode()
		return Results{r}
	}
	if after := logAfter(run(logProbe(Core)), dataImport); after != nil {
		t.Fatalf("there is no directory of logs, and alsbot asks %v", after)
	}
	old := line(dataImport, "succeeded") + line("node setup firstuser -p hunter2", "succeeded")
	for text, want := range map[string]evidence{
		old:                                      evidenceMissing,
		old + line("status", "succeeded"):        evidenceMissing,
		old + line(dataImport, "failed"):         evidenceFailure,
		old + line(dataImport, "started"):        evidenceNone,
		old + "x\n" + old:                        evidenceSuccess,
		line(dataImport, "succeeded"):            evidenceSuccess,
		old + line(dataImport, "succeeded")[:70]: evidenceNone,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(log), 0o700), os.WriteFile(log, []byte(old), 0o600)); err != nil {
			t.Fatal(err)
		}
		after := logAfter(run(logProbe(Core)), dataImport)
		if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		rs := run(after[0])
		got := loggedOf(Cluster{}, rs, []Step{stepImport.on(Core, []string{"kato", "data", "import", "x.tgz"})}, 0, dataImport)
		decides := func(e evidence) bool { return e == evidenceSuccess || e == evidenceFailure }
		if got != want && (decides(got) || decides(want)) || strings.Contains(string(rs[0].Output), "hunter2") {
			t.Errorf("%q: %d, want %d\n%s", text, got, want, rs[0].Output)
		}
	}
}
