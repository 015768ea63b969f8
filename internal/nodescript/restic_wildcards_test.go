//go:build full

package nodescript

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhichLinesResticGetsForAPattern(t *testing.T) {
	for _, tt := range []struct {
		pattern, lines string
		isExact        bool // find needn't list any file for such a pattern.
	}{
		{"*.log", "*.log/", true},
		{"*/cache", "cache/", true},
		{"/srv/db/*", "/srv/db/*/", true},
		{"/srv/photos/*.thumb", "/srv/photos/*.thumb/ /srv/photos/*/*.thumb/ /srv/photos/*/**/*.thumb/", true},
		{"a/**/b", "a/*/b/ a/*/*/b/ a/*/**/*/b/", true},
		{`/srv/\[1]/$HOME\*`, `/srv/\[1\]/$$HOME\*/`, true},
		{"#draft", `\#draft/`, true},
		{"!draft", `\!draft/`, true},
		{"*.py[co]", "*.py[co]/", true},
		{"v[1-3]", "v[123]/", false},
		{"v[!0-9A-Zb-z]", "v[a_.]/", false},
		{"[[:digit:]]", "", false},
		{"a*b*c*d*e", "", false},
		// These match no file for tar, and would match some for restic.
		{"./cache", "", false},
		{"a/../b", "", false},
		{"a//b", "", false},
	} {
		file := filepath.Join(t.TempDir(), "translated")
		cmd := exec.CommandContext(t.Context(), "perl", "-e", Text("backup/restic/perl/wildcards.pl"), file)
		cmd.Stdin = strings.NewReader(tt.pattern + "\n")
		printed, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", tt.pattern, err, printed)
		}
		translated, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		lines, isExact := strings.Join(strings.Fields(string(printed)), " "), string(translated) == tt.pattern+"\n"
		if lines != tt.lines || isExact != tt.isExact {
			t.Errorf("%s gives %q, exact: %v; want %q, exact: %v", tt.pattern, lines, isExact, tt.lines, tt.isExact)
		}
	}
}
