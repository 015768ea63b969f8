package archives

import (
	_ "embed" // The directive go:embed needs this import.
	"path"
	"strings"
	"unicode"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// ReadMount parses the output of mount_of.sh. It returns the zero Mount if the output is incomplete or has characters that are
// unsafe to show.
func ReadMount(seen map[string]string) backups.Mount {
	m := backups.Mount{Point: seen["point"], Source: seen["source"], Type: seen["type"]}
	odd := func(s string) bool {
		return s == "" || len(s) > 512 ||
			strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || unicode.IsSpace(r) || r == unicode.ReplacementChar })
	}
	if !strings.HasPrefix(m.Point, "/") || odd(m.Point) || odd(m.Source) || odd(m.Type) {
		return backups.Mount{}
	}
	return m
}

// MountLines returns what mount_of.sh prints of the mount.
func MountLines(m backups.Mount) string {
	if m == (backups.Mount{}) {
		return ""
	}
	return "point=" + m.Point + "\nsource=" + m.Source + "\ntype=" + m.Type
}

// lastMount returns the newest archive of a directory on a node whose mount is
// on record.
func lastMount(h model.History, node, dir string) (backups.Archive, bool) {
	for _, a := range h.Earlier {
		if a.Mount != nil && a.Node == node && path.Dir(a.Path) == dir {
			return a, true
		}
	}
	return backups.Archive{}, false
}

// MountFindings checks the filesystem of an export's directory. It stops the export if the filesystem that received the last
// archive is no longer mounted, and warns of filesystems that are unfit for backups.
func MountFindings(c model.Cluster, node, dir string, now backups.Mount) (findings []model.Finding) {
	who := model.NodeName(node)
	last, known := lastMount(c.History, node, dir)
	switch {
	case now.InMemory():
		findings = append(findings, model.Finding{Level: model.Warn, Key: "in-memory", Subjects: []string{node},
			Text: dir + " on " + who + " is in memory, and empty after a reboot", Fix: model.Advise("Name a FILE on a disk.")})
	case known && now == (backups.Mount{}):
		findings = append(findings, model.Finding{Level: model.Warn, Key: "unseen-mount", Subjects: []string{node},
			Text: "alsbot couldn't read which filesystem " + dir + " on " + who + " is on; it was " + last.Mount.String() + " when run " +
				last.Run + " exported to it", Fix: model.Advise("Check with %s there.", model.Typed("df"))})
	// The directory now belongs to a mount point further up, so the filesystem of the last archive isn't mounted.
	case known && now.Above(*last.Mount):
		findings = append(findings, model.Finding{Level: model.Stop, Key: "mount-gone", Subjects: []string{node},
			Text: dir + " on " + who + " was on " + last.Mount.String() + " when run " + last.Run +
				" exported to it. Nothing is mounted there now: it is on " + now.String(),
			Fix: model.Advise("Mount it again, then try again; or name a FILE in another directory.")})
	case now.Point == "/" && (strings.HasPrefix(dir, "/mnt/") || strings.HasPrefix(dir, "/media/")):
		findings = append(findings, model.Finding{Level: model.Warn, Text: dir + " on " + who + " is on the node's root filesystem",
			Fix: model.Advise("Check whether something should be mounted there.")})
	}

	return findings
}

// OtherMount says that an archive is on another filesystem than the last one
// of its directory; "" if it is not.
func OtherMount(c model.Cluster, node, dir string, now backups.Mount) string {
	last, known := lastMount(c.History, node, dir)
	if !known || now == (backups.Mount{}) || *last.Mount == now {
		return ""
	}
	return "The filesystem has changed since the last archive there (run " + last.Run + "): it was " + last.Mount.String() +
		", now it is " + now.String() + "."
}
