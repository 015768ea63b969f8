package probe

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
)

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
		{Restarts{Renewed: one, Unknown: one}, "", ""},
		{Restarts{Renewed: one, Unknown: one}, CommandFailed, CommandFailed},
		{Restarts{Unknown: one}, CommandDone, CommandDone},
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
		got := logEvidence(model.Cluster{}, rs, []model.Step{model.StepID{Key: "import"}.Step(model.Core,
			[]string{"kato", "data", "import", "x.tgz"})}, 0, "data import")
		decides := func(e evidence) bool { return e == EvidenceSuccess || e == EvidenceFailure }
		if got != want && (decides(got) || decides(want)) || strings.Contains(string(rs[0].Output), "hunter2") {
			t.Errorf("%q: %d, want %d\n%s", text, got, want, rs[0].Output)
		}
	}
}
