package precheck

import (
	"strings"

	"alsbot/internal/model"
)

// SystemDir reports whether a directory is part of the node's operating system, and returns the system directory that contains it.
// No archive and no data may go there.
func SystemDir(dir string) (string, bool) {
	for _, s := range []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin",
		"/selinux", "/sys", "/usr", "/var/cache", "/var/lib", "/var/log", "/var/run", "/var/spool"} {
		if dir == s || strings.HasPrefix(dir, s+"/") {
			return s, true
		}
	}
	return "/", dir == "/"
}

// ChooseBackupDir is the advice for a directory that can't hold backups.
var ChooseBackupDir = model.Advise("Choose a directory for backups, e.g. /mnt/nas.")

// RefuseSystemDir refuses dir as the target of an archive, because it is in the system directory s.
func RefuseSystemDir(dir, s string) error {
	return model.Refuse(ChooseBackupDir, "%s is part of the node's operating system (%s), so archives can't go there", dir, s)
}

// DataDirs returns the directories where the data is, unless it was relocated
// before: that of ALS, and that of Stackato.
func DataDirs(what string) []string { return []string{"/var/helion/" + what, "/var/stackato/" + what} }
