package test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

// sh runs a script that has to succeed, and returns what it printed.
func sh(t *testing.T, script string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return string(out)
}

func contains(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("there is no %q in:\n%s", want, text)
	}
}

func TestAnOlderGoIsToldWhatToInstall(t *testing.T) {
	needed := "Go " + regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "go.mod"))[1]
	contains(t, read(t, "README.md"), needed)
	const older = `cp Makefile go.mod "$1"; cd "$1"; printf '#!/bin/sh\necho go1.19.8' >go; chmod +x go; ! PATH=$1:$PATH make $2`
	for _, target := range []string{"demo", "test", "install", "package"} {
		contains(t, sh(t, older, t.TempDir(), target), "alsbot needs "+needed)
	}
}

// The program and the scripts read the same release in the changelog, and it needs its fixture.
func TestTheChangelogNamesTheRelease(t *testing.T) {
	const changelog = "## Unreleased\n## 1.10.0 (2027-03-01)\n## 1.9.0\n## 2026-12-24\n"
	const program = `package main; import ("fmt"; "example"); func main() { fmt.Print(alsbot.Release()) }`
	got := sh(t, `cp release.go "$1"; cd "$1"; echo "$2" >CHANGELOG.md; mkdir print; echo "$3" >print/main.go
		go mod init example 2>/dev/null; go run ./print`, t.TempDir(), changelog, program)
	if got != "1.10.0" {
		t.Errorf("the release is %s", got)
	}
	said := sh(t, `cp -r scripts "$1"; cd "$1"; echo "$2" >CHANGELOG.md; ! scripts/release-check`, t.TempDir(), changelog)
	contains(t, said, "test/releases/1.10.0 has no store.tgz")
}

// What is installed fits its prefix, and has no page for builders and no dead link.
func TestInstalledDocuments(t *testing.T) {
	dir := t.TempDir()
	sh(t, `(cd "$1"; mkdir man; touch alsbot alsdemo man/alsbot.1 man/alsbot.bash man/alsbot.fish man/alsbot.zsh)
		scripts/install "$1" /opt "$1"`, dir)
	contains(t, read(t, dir+"/opt/lib/systemd/system/alsbot.service"), "ExecStart=/opt/bin/alsbot serve")
	t.Chdir(dir + "/opt/share/doc/alsbot")
	followLinks(t)
	chapter := read(t, "docs/guide/als-and-stackato.md")
	contains(t, read(t, "config.yaml"), regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(chapter)[1])
	if _, err := os.Stat("CONTRIBUTING.md"); err == nil {
		t.Error("CONTRIBUTING.md is installed")
	}
}

// The tree builds after the line of ARCHITECTURE.md that gives the module a home.
func TestTheModuleCanMove(t *testing.T) {
	sweep.Nightly(t)
	built := "./internal/config" // All imports are resolved in any case. Compiling all packages once more takes long.
	if sweep.Whole() {
		built = "./..."
	}
	line := regexp.MustCompile(`go mod edit -module .*`).FindString(read(t, "ARCHITECTURE.md"))
	said := sh(t, `tar -c --exclude=./bin --exclude=./dist --exclude=.git --exclude=node_modules . | tar -x -C "$1"; cd "$1"
		new=example.org/team/bot sh -c "$2"
		go list -deps -test ./... >/dev/null
		go build -gcflags='-N -l -dwarf=false' "$3"
		make -n build`, t.TempDir(), line, built)
	contains(t, said, "-X example.org/team/bot/app.version=")
}
