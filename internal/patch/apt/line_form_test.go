package apt

import (
	"strings"
	"testing"
)

func TestALineWithAnOverlongNameOrVersionIsRefused(t *testing.T) {
	longest := strings.Repeat("a", maxWord)
	for line, want := range map[string]bool{
		longest + " " + longest + " 2 security": true,
		"libc6:i386 1 2 other " + longest + "a": true,
		longest + "a 1 2 security":              false,
		"nginx 1 " + longest + "a security":     false,
		"nginx 1 2;reboot security":             false,
	} {
		if got := updateLine.match(line) != nil; got != want {
			t.Errorf("%q: got %t", line, got)
		}
	}
}
