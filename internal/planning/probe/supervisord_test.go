//go:build full

package probe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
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
		t.Fatal("supervisord isn't installed: run scripts/setup")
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
