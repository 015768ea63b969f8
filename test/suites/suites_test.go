package main

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func ourPackages(t *testing.T) packages {
	t.Helper()
	all, err := listPackages(t.Context())
	must(t, err)
	return all
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

func TestEachPackageRunsAtNight(t *testing.T) {
	packages := ourPackages(t)
	left := packages.tested()
	names := map[string]bool{}
	for _, s := range suites(packages, true) {
		for _, j := range s.jobs {
			if names[j.name] {
				t.Errorf("two jobs are named %s, so they would share their results", j.name)
			}
			names[j.name] = true
			if s.name != "race" {
				left = slices.DeleteFunc(left, func(dir string) bool { return slices.Contains(j.dirs, dir) })
			}
		}
	}
	if len(left) > 0 {
		t.Errorf("no suite has %q", left)
	}
}

func TestTheWorkflowAndTheManualHaveEachSuite(t *testing.T) {
	var names []string
	for _, s := range suites(ourPackages(t), true) {
		names = append(names, s.name)
		if !strings.Contains(read(t, "test/README.md"), "\n| `"+s.name+"` |") {
			t.Errorf("test/README.md has no row for the suite %s", s.name)
		}
	}
	if want := "suite: [" + strings.Join(names, ", ") + "]"; !strings.Contains(read(t, ".github/workflows/nightly.yml"), want) {
		t.Errorf("the nightly workflow lacks %s", want)
	}
}

func TestAnUnknownSuiteIsRefused(t *testing.T) {
	_, err := choose([]suite{{name: "quick"}, {name: "hosts"}}, []string{"quick", "host"})
	if err == nil || !strings.Contains(err.Error(), `"host"`) || !strings.Contains(err.Error(), "quick, hosts") {
		t.Errorf("the error is %v", err)
	}
}

func TestGOFLAGSMayLeaveNoTestOut(t *testing.T) {
	for flags, isRefused := range map[string]bool{"-trimpath -modfile=a-run.mod": false, "-trimpath -run=X": true, "--test.short": true} {
		if err := checkFlags(flags); (err != nil) != isRefused {
			t.Errorf("%s: %v", flags, err)
		}
	}
}

// A pass would outlast a change to a file that a test reads, if readers lacked that file.
func TestEachFileThatATestNamesCounts(t *testing.T) {
	relative := regexp.MustCompile(`"(\.\./[\w./*-]+)"`)
	packages := ourPackages(t)
	for _, dir := range packages.tested() {
		counts := inputsOf(job{dirs: []string{dir}}, packages)
		for _, source := range slices.Concat(packages[dir].TestGoFiles, packages[dir].XTestGoFiles) {
			for _, named := range relative.FindAllStringSubmatch(read(t, path.Join(dir, source)), -1) {
				files, err := filepath.Glob(path.Join(dir, named[1]))
				must(t, err)
				for _, file := range files {
					if filepath.IsLocal(file) && packages[file].ImportPath == "" && !counts(file) {
						t.Errorf("%s/%s names %s: add that to readers, or name the single files that the test reads", dir, source, file)
					}
				}
			}
		}
	}
}

func TestNoMainStoryIsLeftForTheNight(t *testing.T) {
	var sources strings.Builder
	for dir, p := range ourPackages(t) {
		for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			sources.WriteString(read(t, path.Join(dir, file)))
		}
	}
	table := regexp.MustCompile(`(?s)its main story in CI.*?\n\n`).FindString(read(t, "test/README.md"))
	stories := regexp.MustCompile(`Test\w+|\w+\.txtar`).FindAllString(table, -1)
	if len(stories) == 0 {
		t.Fatal("test/README.md names no main story")
	}
	for _, story := range stories {
		_, text, _ := strings.Cut(sources.String(), "\nfunc "+story+"(")
		text, _, _ = strings.Cut(text, "\n}\n")
		if path.Ext(story) == ".txtar" {
			text = read(t, "test/testdata/"+story)
		}
		if text == "" || strings.Contains(text, "\n\tsweep.Nightly(") || strings.Contains(text, "# level: nightly") {
			t.Errorf("CI doesn't run %s", story)
		}
	}
}
