package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// runnable matches a fenced block after a comment that says what a test does with
// it; see test/README.md.
var runnable = regexp.MustCompile("(?ms)^ *<!-- (run|file \\S+) -->\n( *)```[a-z]*\n(.*?)^ *```$")

// The first script of whoever contributes runs as CONTRIBUTING.md prints it.
func TestTheScriptOfContributing(t *testing.T) {
	raw, err := os.ReadFile("../../CONTRIBUTING.md")
	if err != nil {
		t.Fatal(err)
	}
	sample := regexp.MustCompile(`(?m)^    # test/testdata/(\w+\.txtar)(.*\n(?:    .*\n)+)`).FindSubmatch(raw)
	if sample == nil {
		t.Fatal("CONTRIBUTING.md has no script")
	}
	file := filepath.Join(t.TempDir(), string(sample[1]))
	if err := os.WriteFile(file, []byte("#"+strings.ReplaceAll(string(sample[2]), "\n    ", "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{Files: []string{file}, Setup: setUp, Cmds: scriptWords()})
}
