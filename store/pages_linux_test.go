package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
)

func TestTheSparingCheckDoesNotHoldTheFile(t *testing.T) {
	const mib = 1 << 20
	path := filepath.Join(t.TempDir(), "large.db")
	s, err := OpenBolt(path, Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	err = s.Update(t.Context(), func(tx Tx) (err error) {
		for i := 0; i < 64*mib/8000 && err == nil; i++ {
			err = tx.Put("large", fmt.Sprintf("%08d", i), make([]byte, 8000))
		}
		return err
	})
	if err = errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600); err != nil {
		t.Skip("the peak of this process's memory can't be reset:", err)
	}
	before := peakMemory(t)
	if r := readFile(path, recordsCheck); r.Damage != "" {
		t.Fatal(r.Damage)
	}
	if grown := peakMemory(t) - before; grown > 32*mib {
		t.Errorf("the check has taken %d MiB", grown/mib)
	}
}

func peakMemory(t *testing.T) (bytes int) {
	t.Helper()
	status, err := os.ReadFile("/proc/self/status")
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	if _, bad := fmt.Sscan(line, &bytes); err != nil || bad != nil {
		t.Fatal(err, bad)
	}
	return bytes << 10
}
