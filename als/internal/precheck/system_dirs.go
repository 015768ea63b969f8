package precheck

import (
	"strings"

	"alsbot/als/internal/kernel"
)

// The directories of a node's own system. No archive and no data goes there.

// SystemDir reports whether a directory belongs to the node's own system, and
// to which part.
func SystemDir(dir string) (string, bool) {
	for _, s := range []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin",
		"/selinux", "/sys", "/usr",
		"/var/cache", "/var/lib", "/var/log", "/var/run", "/var/spool"} {
		if dir == s || strings.HasPrefix(dir, s+"/") {
			return s, true
		}
	}
	return "/", dir == "/"
}

var ChooseBackupDir = kernel.Advise("Choose a directory for backups, e.g. /mnt/nas.")

func RefuseSystemDir(dir, s string) error {
	return kernel.Refuse(ChooseBackupDir, "%s is part of the node's operating system (%s), so archives can't go there", dir, s)
}

// OldPlaces returns the directories where the data is, unless it was relocated
// before: that of ALS, and that of Stackato.
func OldPlaces(what string) []string { return []string{"/var/helion/" + what, "/var/stackato/" + what} }
