//go:build full

package store_test

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// checkedWith opens a file in another process, and returns what that process says. Zeros bring the file up to a size, and strace injects
// a fault into its reads.
func checkedWith(t *testing.T, content []byte, size int64, work, stall time.Duration, fault string) string {
	t.Helper()
	t.Parallel()
	path := filepath.Join(t.TempDir(), "alsbot.db")
	if err := errors.Join(os.WriteFile(path, content, 0o600), os.Truncate(path, max(size, int64(len(content))))); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("strace", "-fqq", "-o", "/dev/null", "-P", path, "-e", "inject=read:"+fault, os.Args[0])
	if fault == "" {
		cmd = exec.Command(os.Args[0])
	}
	cmd.Env = append(os.Environ(), checkEnv+"="+work.String()+","+stall.String()+" "+path)
	said, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	return string(said)
}

func TestASlowDiskIsReadToItsEnd(t *testing.T) {
	said := checkedWith(t, sound(t), 16<<20, 10*time.Second, 10*time.Second, "delay_enter=1000000")
	if !strings.Contains(said, "the check of the store goes on") || !strings.HasSuffix(said, "<nil>\n") {
		t.Error(said)
	}
}

func TestACheckWithoutAResultAdvisesNoRestore(t *testing.T) {
	for fault, want := range map[string]string{
		"delay_enter=5000000": "its disk has delivered nothing",
		"error=EIO":           "the disk can't read it",
		"signal=KILL":         "was ended from outside",
	} {
		t.Run(fault, func(t *testing.T) {
			stall := map[bool]time.Duration{true: time.Second, false: time.Hour}[strings.HasPrefix(fault, "delay")]
			said := checkedWith(t, sound(t), 0, time.Minute, stall, fault)
			if !strings.Contains(said, want) || strings.Contains(said, "damaged") || strings.Contains(said, "restore") {
				t.Error(said)
			}
		})
	}
}

func TestAFileThatMakesTheReaderLoopIsDamaged(t *testing.T) {
	raw := sound(t)
	// Each leaf page claims to go on for four billion pages.
	const flags, overflow, leaf = 8, 12, 2
	for page := raw[2*os.Getpagesize():]; len(page) > 0; page = page[os.Getpagesize():] {
		if binary.LittleEndian.Uint16(page[flags:]) == leaf {
			binary.LittleEndian.PutUint32(page[overflow:], 0xfffffff0)
		}
	}
	for name, work := range map[string]time.Duration{"by its memory": time.Hour, "by its time": time.Second} {
		t.Run(name, func(t *testing.T) {
			if said := checkedWith(t, raw, 0, work, time.Hour, ""); !strings.Contains(said, "damaged (reading it goes round in a circle)") {
				t.Error(said)
			}
		})
	}
}
