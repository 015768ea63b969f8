package crowd

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// DumpTime is how long a host takes to write one backup.
const DumpTime = time.Minute

// backupWork returns what a script about backups does. Each host has a PostgreSQL with the databases a, b, c and d.
func (h *Host) backupWork(script, name string, args []string) (w work, found bool) {
	const size = "4096"
	const databases = "server=postgresql 15/main online 1000000000\n" +
		"database=61 true\ndatabase=62 true\ndatabase=63 true\ndatabase=64 true\ncomplete=yes\n"
	switch {
	case name == "alsbot-source" && strings.Contains(script, "say complete yes"):
		return prints("real=" + args[0] + "\n" + databases), true
	case name == "alsbot-source" && strings.Contains(script, "say sha256"):
		return work{takes: DumpTime, end: func() (string, int) {
			h.Backups = append(h.Backups, args[6])
			return fmt.Sprintf("count=1\nsize=%s\nsha256=%x\n", size, sha256.Sum256([]byte(args[6]))), 0
		}}, true
	case name == "alsbot-source":
		return prints(""), true
	case name == "alsbot-survey":
		return prints(databases), true
	case name == "alsbot-backups":
		output := "dir=" + args[0] + "\n"
		for i, file := range args[1:] {
			output += fmt.Sprintf("f%d=%s\n", i, map[bool]string{true: size, false: "missing"}[slices.Contains(h.Backups, file)])
		}
		return prints(output), true
	case name == "alsbot-prune":
		staying, _ := strconv.Atoi(args[1]) // Each file has three arguments.
		return work{end: func() (string, int) {
			h.Backups = slices.DeleteFunc(h.Backups, func(file string) bool { return slices.Contains(args[2+3*staying:], file) })
			return "", 0
		}}, true
	}
	return work{}, false
}
