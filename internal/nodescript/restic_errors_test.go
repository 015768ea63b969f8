//go:build full

package nodescript

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWhichErrorsOfResticAreHarmless(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"there", "caf\xe9 [1]", `é "a" & \b`} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	// The files above are older than the first backup, and were created during the second.
	afterTheFiles, beforeTheFiles := time.Now().Add(time.Hour), time.Now().Add(-time.Hour)
	for _, tt := range []struct {
		started             time.Time
		cause, during, item string
		want                string
	}{
		{afterTheFiles, `{}`, "archival", "gone", "note=changed gone"},
		{afterTheFiles, `{}`, "archival", "there/below", "note=changed there/below"},
		{afterTheFiles, `{}`, "archival", "there", "note=unread there"},
		{beforeTheFiles, `{}`, "archival", "there", "note=changed there"},
		{afterTheFiles, `{}`, "scan", "there", ""},
		{afterTheFiles, `{}`, "archival", `caf\ufffd [1]`, "note=unread caf? [1]"},
		{afterTheFiles, `{}`, "archival", `caf\ufffd [2]`, "note=changed caf? [2]"},
		{afterTheFiles, `{}`, "archival", `é \"a\" \u0026 \\b`, `note=unread é "a" & \b`},
		{afterTheFiles, `{}`, "archival", `gone\nproblem=none`, "note=changed gone?problem=none"},
		{afterTheFiles, `{"Op":"open","Err":2}`, "archival", "there", "note=changed there"},
		{afterTheFiles, `{"Op":"read","Err":5}`, "archival", "there", "note=unread there"},
		{afterTheFiles, `{"message":"open there: no such file or directory"}`, "archival", "there", "note=changed there"},
		{afterTheFiles, `{"message":"read there: input/output error"}`, "archival", "there", "note=unread there"},
	} {
		line := fmt.Sprintf(`{"message_type":"error","error":%s,"during":"%s","item":"%s"}`, tt.cause, tt.during, tt.item)
		cmd := exec.CommandContext(t.Context(), "perl", "-e", Text("backup/restic/perl/errors.pl"), fmt.Sprint(tt.started.Unix()))
		cmd.Dir, cmd.Stdin = dir, strings.NewReader(line+"\n")

		printed, err := cmd.CombinedOutput()
		if got := strings.TrimSpace(string(printed)); err != nil || got != tt.want {
			t.Errorf("%s gives %q with the error %v, want %q", line, got, err, tt.want)
		}
	}
}
