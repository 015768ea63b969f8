//go:build full

package store_test

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// checkedBy opens a file in another process that has a second of processor time for the check, and returns what that process says.
// strace injects a fault into the reads of the file.
func checkedBy(t *testing.T, content []byte, stall time.Duration, fault string) string {
	t.Helper()
	t.Parallel()
	path := filepath.Join(t.TempDir(), "alsbot.db")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("strace", "-fqq", "-o", "/dev/null", "-P", path, "-e", "inject=read:"+fault, os.Args[0])
	if fault == "" {
		cmd = exec.Command(os.Args[0])
	}
	cmd.Env = append(os.Environ(), checkEnv+"="+stall.String()+" "+path)
	said, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	return string(said)
}

func TestASlowDiskIsReadToItsEnd(t *testing.T) {
	said := checkedBy(t, append(sound(t), make([]byte, 12<<20)...), 10*time.Second, "delay_enter=1000000")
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
			said := checkedBy(t, sound(t), stall, fault)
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
	if said := checkedBy(t, raw, time.Hour, ""); !strings.Contains(said, "the file is damaged (reading it goes round in a circle)") {
		t.Error(said)
	}
}
