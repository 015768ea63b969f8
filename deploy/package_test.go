//go:build full

// Package deploy_test builds the packages, installs one in a system of its own,
// and holds the examples for systemd and containers to what alsbot accepts.
package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

var dist string

func TestMain(m *testing.M) {
	node.Main() // this program is the simulated nodes' shell too
	var err error
	if dist, err = os.MkdirTemp("", "alsbot-dist-"); err != nil {
		panic(err)
	}
	status := m.Run()
	_ = os.RemoveAll(dist)
	os.Exit(status)
}

// build makes the packages for this machine, once, and returns what was said.
var build = sync.OnceValues(func() (string, error) {
	cmd := exec.Command("../scripts/package")
	cmd.Env = append(os.Environ(), "DIST="+dist, "SOURCE_DATE_EPOCH=1800000000")
	said, err := cmd.CombinedOutput()
	return string(said), err
})

// built returns the one file among the packages whose name matches.
func built(t *testing.T, pattern string) string {
	t.Helper()
	if said, err := build(); err != nil {
		t.Fatalf("scripts/package: %v\n%s", err, said)
	}
	found, err := filepath.Glob(filepath.Join(dist, pattern))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s matches %v, %v", pattern, found, err)
	}
	return found[0]
}

// need fails a test where a program is missing.
func need(t *testing.T, programs ...string) {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Fatalf("%s is not installed: scripts/setup installs what the tests need on Debian", p)
		}
	}
}

func TestThePackagesFollowTheRulesOfTheDistributions(t *testing.T) {
	sweep.Nightly(t)
	for _, linter := range []*exec.Cmd{
		exec.Command("lintian", "--fail-on", "error,warning", built(t, "*.deb")),
		exec.Command("rpmlint", "--config", "package/rpmlint.toml", built(t, "*.rpm")),
	} {
		if said, err := linter.CombinedOutput(); err != nil {
			t.Errorf("%s, which `scripts/setup nightly` installs: %v\n%s", linter.Args[0], err, said)
		}
	}
}

// Packages of one commit are equal only if nothing in them has the time at which
// they were built.
func TestPackagesHaveTheTimeOfTheCommit(t *testing.T) {
	sweep.Nightly(t)
	need(t, "dpkg-deb")
	for _, list := range []string{"tar -tvzf " + built(t, "*.tar.gz"), "dpkg-deb --contents " + built(t, "*.deb")} {
		out, err := exec.Command("sh", "-c", "TZ=UTC "+list).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", list, err, out)
		}
		for line := range strings.Lines(string(out)) {
			if !strings.Contains(line, " 2027-01-15 08:00 ") {
				t.Errorf("%s: %s", list, line)
			}
		}
	}
}

// program returns the alsbot of the archive.
func program(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("tar", "-xzf", built(t, "*.tar.gz"), "-C", dir, "--strip-components=1").CombinedOutput(); err != nil {
		t.Fatalf("unpacking the archive: %v\n%s", err, out)
	}
	return filepath.Join(dir, "bin", "alsbot")
}
