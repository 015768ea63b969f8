package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"

	"alsbot"
)

var documents = []string{"*.md", "docs"}

// readers says which documents, and which tests of other packages, the tests of a package read.
// TestEachFileThatATestNamesCounts finds what is missing here.
var readers = map[string][]string{
	"internal/ops":             {"internal/backup", "internal/ops", "internal/patch"},
	"app":                      {"docs/reference/metrics.md", "docs/troubleshooting.md"},
	"cmd/alsbot":               {"docs/guide", "docs/reference", "CONTRIBUTING.md", "test/testdata", "test/releases/1.0.0"},
	"cmd/alsdemo":              {"docs/tutorial.md", "docs/reference/commands.md"},
	"deploy":                   documents,
	"app/setup/change":         {"README.md", "test/releases"},
	"app/setup/firstconfig":    {"README.md"},
	"app/setup/yamledit":       {"README.md", "docs", "test/releases"},
	"test":                     {"*"},
	"test/bench":               {"docs/reference/performance.md"},
	"test/releases":            {"docs/reference/command-line.md", "docs/reference/json.md", "docs/reference/operating.md"},
	"test/simulated/promotion": {"README.md"},
	"test/simulated/smallteam": {"README.md"},
	"test/suites":              {"*"},
	"test/system/databases": {"docs/reference/large-trees.md", "docs/reference/containers.md", "docs/reference/host-backups.md",
		"docs/reference/restores.md"},
	"test/system/faults": {"bot/inbox", "executor", "internal/config", "internal/ops/grammar"}, // F32 runs their fuzz tests.
	"test/system/guide":  {"README.md", "docs/guide", "docs/reference/by-hand.md"},
	"test/system/vm":     {"docs/guide/als-and-stackato.md"}, // The package's config comes from that page.
}

// inputsOf returns a function that reports whether a file can change the result of a job.
// The program and the simulators count for every job, so that all passes are for the same program.
func inputsOf(j job, packages packages) func(file string) bool {
	reads := slices.Clone(j.reads)
	for _, dir := range j.dirs {
		reads = append(reads, readers[dir]...)
	}
	used := packages.usedBy(j.dirs)
	return func(file string) bool {
		switch {
		case file == recordFile:
			return false
		case matches(file, reads):
			return true
		case matches(file, documents) || strings.HasPrefix(file, "."):
			return false
		case strings.HasSuffix(file, "_test.go"):
			return slices.Contains(j.dirs, path.Dir(file))
		case strings.HasPrefix(file, "test/"):
			return used[packages.owner(file)]
		}
		return true
	}
}

// tree has the state of each file that git doesn't ignore, whether it is committed or not.
type tree []file

type file struct {
	name         string
	isExecutable bool
	sum          [sha256.Size]byte
}

func readTree(ctx context.Context) (files tree, err error) {
	printed, err := output(ctx, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(strings.FieldsFuncSeq(string(printed), func(r rune) bool { return r == 0 })) {
		info, err := os.Stat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		content, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name: name, isExecutable: info.Mode()&0o100 != 0, sum: sha256.Sum256(content)})
	}
	return files, nil
}

// digest identifies a job together with the code that it tests. Of the changelog, the program uses only the number of the release.
func (files tree) digest(j job, packages packages) string {
	text := fmt.Appendln(nil, runtime.Version(), runtime.GOARCH, alsbot.Release(), j.dirs, j.tags, j.flags, j.target)
	counts := inputsOf(j, packages)
	for _, f := range files {
		if counts(f.name) {
			text = fmt.Appendf(text, "%q %t %x\n", f.name, f.isExecutable, f.sum)
		}
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}
