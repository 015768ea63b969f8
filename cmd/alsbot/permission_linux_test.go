package main

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"alsbot/internal/config"
)

// closedDirectory returns a directory with the file sub/config.yaml. The test's goroutine can't enter it, even as root.
func closedDirectory(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "closed")
	err := errors.Join(os.MkdirAll(filepath.Join(dir, "sub"), 0o700), os.WriteFile(filepath.Join(dir, "sub", "config.yaml"), nil, 0o600))
	if err = errors.Join(err, os.Chmod(dir, 0)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })

	runtime.LockOSThread() // Capabilities belong to a thread, and a locked thread ends with its goroutine.
	var none [2]unix.CapUserData
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestWhatCannotBeReadIsNotCalledMissing(t *testing.T) {
	local := filepath.Join(t.TempDir(), "config.yaml")
	closed := filepath.Join(closedDirectory(t), "sub", "config.yaml")
	_, loading := (&configFile{path: chooseConfig(local, closed)}).loadWithoutSecrets()
	for what, err := range map[string]error{
		"the config": loading,
		"the store":  checkStoreExists(closed),
		"a snapshot": takeSnapshot(t.Context(), &config.Config{}, closed, nil),
	} {
		if !errors.Is(err, os.ErrPermission) {
			t.Errorf("%s: %v", what, err)
		}
	}

	if err := os.WriteFile(local, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := chooseConfig(closed, local); got != local {
		t.Errorf("a closed working directory hides the system's config: %s", got)
	}
}
