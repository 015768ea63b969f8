package als

import "strings"

// The directories of a node's own system. No archive and no data goes there.

// systemDir reports whether a directory belongs to the node's own system, and
// to which part.
func systemDir(dir string) (string, bool) {
	for _, s := range []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin",
		"/selinux", "/sys", "/usr",
		"/var/cache", "/var/lib", "/var/log", "/var/run", "/var/spool"} {
		if dir == s || strings.HasPrefix(dir, s+"/") {
			return s, true
		}
	}
	return "/", dir == "/"
}

var chooseBackupDir = Advise("Choose a directory for backups, e.g. /mnt/nas.")

func refuseSystemDir(dir, s string) error {
	return refuse(chooseBackupDir, "%s is part of the node's operating system (%s), so archives can't go there", dir, s)
}
