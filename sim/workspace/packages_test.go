//go:build full

package workspace_test

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// packages installs the npm packages of testdata/NAME into the user's cache,
// once for each package-lock.json, and returns the directory that holds
// node_modules.
func packages(t *testing.T, name string) string {
	t.Helper()
	npm, err := exec.LookPath("npm")
	if err != nil {
		lacks(t, "npm", "this test runs programs from npm's registry")
	}
	source := filepath.Join("testdata", name)
	lock, err := os.ReadFile(filepath.Join(source, "package-lock.json"))
	if err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	sum := sha256.Sum256(lock)
	dir := filepath.Join(cache, "alsbot-tests", name+"-"+hex.EncodeToString(sum[:8]))
	if _, err = os.Stat(filepath.Join(dir, "node_modules")); err == nil {
		return dir
	}
	// Install into a temporary directory and rename it, so an interrupted or
	// concurrent run leaves nothing half done.
	if err = os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	fresh, err := os.MkdirTemp(filepath.Dir(dir), "installing-")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(fresh) }()
	if err = os.CopyFS(fresh, os.DirFS(source)); err != nil {
		t.Fatal(err)
	}
	var out []byte
	for range 3 { // the registry may fail for a moment
		install := exec.CommandContext(t.Context(), npm, "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--prefer-offline")
		install.Dir = fresh
		if out, err = install.CombinedOutput(); err == nil {
			break
		}
	}
	if err != nil {
		t.Fatalf("installing the npm packages of %s with npm ci: %v\n%s", source, err, out)
	}
	if err = os.Rename(fresh, dir); err != nil {
		if _, stat := os.Stat(filepath.Join(dir, "node_modules")); stat != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// lacks ends a test for which the machine lacks a program.
func lacks(t *testing.T, program, why string) {
	t.Helper()
	t.Fatalf("%s: %s is not installed; scripts/setup installs it", why, program)
}
