package archives

import (
	_ "embed" // The directive go:embed needs this import.
	"path"
	"strings"
	"unicode"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// ReadMount parses the output of mount_of.sh. It returns the zero Mount if the output is incomplete or contains characters that are
// unsafe to show.
func ReadMount(seen map[string]string) backups.Mount {
	mount := backups.Mount{Point: seen["point"], Source: seen["source"], Type: seen["type"]}
	isValid := isMountField(mount.Point) && isMountField(mount.Source) && isMountField(mount.Type)
	if !isValid || !strings.HasPrefix(mount.Point, "/") {
		return backups.Mount{}
	}
	return mount
}

// isMountField reports whether a text that a node printed can be a field of a Mount: one word of limited length that is safe to show.
func isMountField(text string) bool {
	const maxLength = 512
	if text == "" || len(text) > maxLength {
		return false
	}

	isUnsafe := func(r rune) bool { return r < ' ' || unicode.IsSpace(r) || r == unicode.ReplacementChar }
	return !strings.ContainsFunc(text, isUnsafe)
}

// MountLines returns what mount_of.sh prints of the mount.
func MountLines(m backups.Mount) string {
	if m == (backups.Mount{}) {
		return ""
	}
	return "point=" + m.Point + "\nsource=" + m.Source + "\ntype=" + m.Type
}

// lastMount returns the newest archive in a directory on a node, among those whose Mount is on record.
func lastMount(history model.History, node, dir string) (backups.Archive, bool) {
	for _, archive := range history.Earlier {
		isInDir := archive.Node == node && path.Dir(archive.Path) == dir
		if isInDir && archive.Mount != nil {
			return archive, true
		}
	}
	return backups.Archive{}, false
}

// MountFindings checks the filesystem of an export's directory, which is on the current mount. It stops the export if the filesystem
// that received the last archive is no longer mounted, and warns of filesystems that are unfit for backups.
func MountFindings(c model.Cluster, node, dir string, current backups.Mount) []model.Finding {
	where := dir + " on " + model.NodeName(node)
	last, hasLast := lastMount(c.History, node, dir)
	isUsualMountPoint := strings.HasPrefix(dir, "/mnt/") || strings.HasPrefix(dir, "/media/")
	switch {
	case current.InMemory():
		return []model.Finding{{Level: model.Warn, Key: "in-memory", Subjects: []string{node},
			Text: where + " is in memory, and empty after a reboot",
			Fix:  model.Advise("Name a FILE on a disk.")}}
	case hasLast && current == (backups.Mount{}):
		return []model.Finding{{Level: model.Warn, Key: "unseen-mount", Subjects: []string{node},
			Text: "alsbot couldn't read which filesystem " + where + " is on; it was " + last.Mount.String() + " when run " +
				last.Run + " exported to it",
			Fix: model.Advise("Check with %s there.", model.Typed("df"))}}
	// The directory now belongs to a mount point further up, so the filesystem of the last archive isn't mounted.
	case hasLast && current.Above(*last.Mount):
		return []model.Finding{{Level: model.Stop, Key: "mount-gone", Subjects: []string{node},
			Text: where + " was on " + last.Mount.String() + " when run " + last.Run +
				" exported to it. Nothing is mounted there now: it is on " + current.String(),
			Fix: model.Advise("Mount it again, then try again; or name a FILE in another directory.")}}
	case isUsualMountPoint && current.Point == "/":
		return []model.Finding{{Level: model.Warn,
			Text: where + " is on the node's root filesystem",
			Fix:  model.Advise("Check whether something should be mounted there.")}}
	}

	return nil
}

// OtherMount returns a sentence that says that a directory's current filesystem differs from that of the last archive there.
// It returns "" if the two are the same, or if one of them is unknown.
func OtherMount(c model.Cluster, node, dir string, current backups.Mount) string {
	last, hasLast := lastMount(c.History, node, dir)
	areBothKnown := hasLast && current != (backups.Mount{})
	if !areBothKnown || *last.Mount == current {
		return ""
	}
	return "The filesystem has changed since the last archive there (run " + last.Run + "): it was " + last.Mount.String() +
		", now it is " + current.String() + "."
}
