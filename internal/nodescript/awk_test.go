package nodescript

import (
	"errors"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// Each awk program has a test script beside it. That script finds all programs in its own directory, with the text that nodes get.
func TestAwk(t *testing.T) {
	programs := filesEndingWith(t, ".awk")
	var tests []string
	for _, program := range programs {
		tests = append(tests, strings.TrimSuffix(program, ".awk")+".txtar")
	}
	testscript.Run(t, testscript.Params{Files: tests, Setup: func(env *testscript.Env) (err error) {
		env.Setenv("LC_ALL", "C")
		for _, program := range programs {
			err = errors.Join(err, os.WriteFile(path.Join(env.WorkDir, path.Base(program)), []byte(assemble(files, program)), 0o600))
		}
		return err
	}})
}

func TestLongAwkProgramsAreFiles(t *testing.T) {
	const mostLines = 7
	inline := regexp.MustCompile(`\bawk (?:-F ?\S+ |-v \w+="[^"\n]*" )*'\n?([^']*)'`)
	for _, file := range filesEndingWith(t, ".sh") {
		for _, m := range inline.FindAllStringSubmatch(mustRead(files, file), -1) {
			if lines := strings.Count(m[1], "\n") + 1; lines > mostLines {
				t.Errorf("%s has an awk program of %d lines: move it to a file with a test", file, lines)
			}
		}
	}
}
