package precheck

import (
	"strings"

	"alsbot/internal/model"
)

// systemDirs lists the directories of a node's operating system.
var systemDirs = []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin",
	"/selinux", "/sys", "/usr", "/var/cache", "/var/lib", "/var/log", "/var/run", "/var/spool"}

// SystemDir reports whether a directory is part of the node's operating system, and returns the system directory that contains it.
// No archive and no data may go there.
func SystemDir(dir string) (systemDir string, isSystem bool) {
	for _, candidate := range systemDirs {
		if dir == candidate || strings.HasPrefix(dir, candidate+"/") {
			return candidate, true
		}
	}
	return "/", dir == "/"
}

// ChooseBackupDir is the advice for a directory that can't hold backups.
var ChooseBackupDir = model.Advise("Choose a directory for backups, e.g. /mnt/nas.")

// RefuseSystemDir refuses dir as the target of an archive, because it is in systemDir, a directory of the operating system.
func RefuseSystemDir(dir, systemDir string) error {
	return model.Refuse(ChooseBackupDir, "%s is part of the node's operating system (%s), so archives can't go there", dir, systemDir)
}

// DataDirs returns the directories in which ALS and Stackato keep a kind of data, unless it was relocated before.
// what is the name of its subdirectory.
func DataDirs(what string) []string { return []string{"/var/helion/" + what, "/var/stackato/" + what} }
