//go:build full

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// project is a small repository, whose jobs do what a test says.
type project struct {
	*testing.T
	does map[string]func() error
}

func newProject(t *testing.T) project {
	t.Chdir(t.TempDir())
	p := project{t, map[string]func() error{}}
	for file, text := range map[string]string{
		"go.mod":                 "module example",
		".gitignore":             "bin",
		"app/app.go":             "package app",
		"app/app_test.go":        "package app",
		"test/bed/bed.go":        "package bed",
		"test/bot/bot.go":        `package bot; import _ "example/test/bed"`,
		"test/real/real_test.go": `package real; import _ "example/test/bot"`,
		recordFile:               "a damaged line",
	} {
		p.add(file, text)
	}
	p.git("init", "--quiet")
	return p
}

func (p project) git(args ...string) {
	_, err := output(p.Context(), "git", args...)
	must(p.T, err)
}

func (p project) add(file, line string) {
	must(p.T, os.MkdirAll(filepath.Dir(file), 0o700))
	text, _ := os.ReadFile(file)
	must(p.T, os.WriteFile(file, append(text, line+"\n"...), 0o600))
}

// check runs the release check. It expects the jobs that run, the error, and a part of the output.
func (p project) check(jobs string, want error, says string) {
	p.Helper()
	packages, err := listPackages(p.Context())
	must(p.T, err)
	all := []suite{
		{name: "quick", lane: first, jobs: []job{{name: "quick", reads: []string{"*"}}}},
		{name: "slow", lane: foreground, jobs: []job{{name: "app", dirs: []string{"app"}}, {name: "real", dirs: []string{"test/real"}}}},
	}
	var ran []string
	var out strings.Builder
	r := &runner{record: &record{packages}, out: &out, install: func(context.Context, lane) error { return nil }}
	r.test = func(_ context.Context, j job, _ lane) error {
		ran = append(ran, j.name)
		if do := p.does[j.name]; do != nil {
			return do()
		}
		return nil
	}
	err = r.finish(p.Context(), all, all)
	if !slices.Equal(ran, strings.Fields(jobs)) || !errors.Is(err, want) || !strings.Contains(out.String(), says) {
		p.Fatalf("%q ran and ended with %v; want %q, %v and %q in:\n%s", ran, err, jobs, want, says, &out)
	}
	clear(p.does)
}

func fails() error { return errors.New("exit status 1") }

func TestAChangeRepeatsOnlyTheJobsThatReadIt(t *testing.T) {
	p := newProject(t)
	p.check("quick app real", nil, "2 of 2")
	p.git("add", ".")
	p.check("", nil, "2 of 2")
	for file, jobs := range map[string]string{
		"bin/alsbot":                "",
		"docs/other.md":             "quick",
		"docs/reference/metrics.md": "quick app",
		"app/app_test.go":           "quick app",
		"test/real/testdata/new":    "quick real",
		"test/bed/boot.sh":          "quick real",
		"app/embedded.md":           "quick app real",
		"app/app.go":                "quick app real",
		"go.mod":                    "quick app real",
	} {
		t.Log(file)
		p.add(file, "// changed")
		p.check(jobs, nil, "2 of 2")
	}
	must(t, os.Chmod("test/bed/boot.sh", 0o700))
	p.check("quick real", nil, "2 of 2")
	must(t, os.Remove("app/app.go"))
	p.check("quick app real", nil, "2 of 2")
	if text, _ := os.ReadFile(recordFile); strings.Count(string(text), "\n") != 3 {
		t.Errorf("a finished check has kept the results of other code:\n%s", text)
	}
}

func TestAKilledCheckGoesOnWithItsJobAtWork(t *testing.T) {
	p := newProject(t)
	atTheKill := t.TempDir()
	p.does["real"] = func() error { return os.CopyFS(atTheKill, os.DirFS(".")) }
	p.check("quick app real", nil, "")
	t.Chdir(atTheKill)
	p.check("real", nil, "2 of 2")
}

func TestAFailureStaysInTheTableUntilTheCodeChanges(t *testing.T) {
	p := newProject(t)
	p.does["quick"] = fails
	p.check("quick", errNotPassed, "still to run")
	p.add("app/app.go", "// fixed")
	p.does["app"] = fails
	p.check("quick app real", errNotPassed, "FAILED: app\n")
	p.check("app", nil, "passed; failed before with the same code: app\n")
	p.check("", nil, "passed; failed before with the same code: app\n")
}

func TestAResultCountsOnlyForTheCodeThatWasTested(t *testing.T) {
	p := newProject(t)
	p.does["real"] = func() error { return os.WriteFile("app/new.sh", nil, 0o600) }
	p.check("quick app real", errNotPassed, "0 of 2")
	must(t, os.Remove("app/new.sh"))
	p.check("real", nil, "2 of 2")
}
