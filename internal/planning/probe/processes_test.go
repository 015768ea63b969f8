package probe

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
	"alsbot/internal/model"
)

// The script that lists processes, against a real supervisord and a real ps.
func TestRealSupervisordShowsARestart(t *testing.T) {
	t.Parallel()
	control := startSupervisord(t, "dea_ng", "fence", "router2g")
	c := model.Cluster{Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary", "dea", "router"}}}}
	dea, router := model.RoleOnNode{Role: "dea", Node: "10.0.0.10"}, model.RoleOnNode{Role: "router", Node: "10.0.0.10"}
	list := func(id model.StepID) model.Results {
		step := supervisedProbe(c, id, "10.0.0.10")
		out, err := exec.Command(step.Argv[0], step.Argv[1:]...).CombinedOutput()
		if err != nil || strings.Contains(string(out), "hunter2") {
			t.Fatalf("%v: %s", err, out)
		}
		r := step.Result()
		r.Output = out
		return model.Results{r}
	}
	p := model.Plan{Roles: model.RolePairs{dea, router}, Before: state.State{}}
	NoteProcesses(&p, c, list(probeSupervised))
	for _, tt := range []struct {
		restart string
		want    Restarts
	}{
		{"", Restarts{Same: []model.RoleOnNode{dea, router}}},
		{"fence", Restarts{Partly: []model.RoleOnNode{dea}, Same: []model.RoleOnNode{router}}},
		{"dea_ng", Restarts{Renewed: []model.RoleOnNode{dea}, Same: []model.RoleOnNode{router}}},
		{"router2g", Restarts{Renewed: []model.RoleOnNode{dea, router}}},
	} {
		if tt.restart != "" {
			control("restart", tt.restart)
		}
		if got := RestartsOf(c, p, list(probeSupervisedAfter), p.Roles); fmt.Sprint(got) != fmt.Sprint(tt.want) {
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
	one := []model.RoleOnNode{{Role: "dea", Node: "10.0.0.12"}}
	for _, tt := range []struct {
		seen       Restarts
		said, want string
	}{
		{Restarts{Renewed: one}, CommandFailed, CommandDone},
		{Restarts{Renewed: one}, "", CommandDone},
		{Restarts{Renewed: one}, NotBegun, NotBegun},
		{Restarts{Partly: one}, NotInHistory, CommandDone},
		{Restarts{Partly: one}, CommandFailed, CommandFailed},
		{Restarts{Renewed: one, Same: one}, CommandDone, NotRestarted},
		{Restarts{Renewed: one, Unseen: one}, "", ""},
		{Restarts{Renewed: one, Unseen: one}, CommandFailed, CommandFailed},
		{Restarts{Unseen: one}, CommandDone, CommandDone},
		{Restarts{}, "", ""},
	} {
		if got := tt.seen.Fact(state.Fact{Value: tt.said}).Value; got != tt.want {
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
	run := func(s model.Step) model.Results {
		cmd := exec.Command(s.Argv[0], s.Argv[1:]...)
		cmd.Env = append(os.Environ(), "HOME="+home)
		r := s.Result()
		r.Output, _ = cmd.CombinedOutput()
		r.Exit = cmd.ProcessState.ExitCode()
		return model.Results{r}
	}
	if after := logAfter(run(logProbe(model.Core)), "data import"); after != nil {
		t.Fatalf("there is no directory of logs, and alsbot asks %v", after)
	}
	old := line("data import", "succeeded") + line("node setup firstuser -p hunter2", "succeeded")
	for text, want := range map[string]evidence{
		old:                                         EvidenceMissing,
		old + line("status", "succeeded"):           EvidenceMissing,
		old + line("data import", "failed"):         EvidenceFailure,
		old + line("data import", "started"):        evidenceNone,
		old + "x\n" + old:                           EvidenceSuccess,
		line("data import", "succeeded"):            EvidenceSuccess,
		old + line("data import", "succeeded")[:70]: evidenceNone,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(log), 0o700), os.WriteFile(log, []byte(old), 0o600)); err != nil {
			t.Fatal(err)
		}
		after := logAfter(run(logProbe(model.Core)), "data import")
		if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		rs := run(after[0])
		got := loggedOf(model.Cluster{}, rs, []model.Step{model.StepID{Key: "import"}.Step(model.Core, []string{"kato", "data", "import", "x.tgz"})}, 0, "data import")
		decides := func(e evidence) bool { return e == EvidenceSuccess || e == EvidenceFailure }
		if got != want && (decides(got) || decides(want)) || strings.Contains(string(rs[0].Output), "hunter2") {
			t.Errorf("%q: %d, want %d\n%s", text, got, want, rs[0].Output)
		}
	}
}
