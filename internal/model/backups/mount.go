package backups

import "strings"

// Mount is the filesystem of a directory on a node, as the node's /proc/mounts
// has it, with blanks escaped. Device numbers are no part of it: they change
// when a node boots.
type Mount struct {
	Point  string `json:"point"`  // Point is the mount point.
	Source string `json:"source"` // Source is a device, or a server's directory.
	Type   string `json:"type"`
}

func (m Mount) String() string {
	if m == (Mount{}) {
		return "unknown"
	}
	return m.Source + " (" + m.Type + ") at " + m.Point
}

// InMemory reports whether a reboot empties the filesystem.
func (m Mount) InMemory() bool { return m.Type == "tmpfs" || m.Type == "ramfs" }

// Remote reports whether the filesystem is a server's, which other nodes may have mounted too.
func (m Mount) Remote() bool {
	return strings.Contains(m.Source, ":") || strings.HasPrefix(m.Source, "//")
}

// Above reports whether the mount point is a directory above another one's.
func (m Mount) Above(other Mount) bool {
	return m.Point != other.Point && strings.HasPrefix(other.Point, strings.TrimSuffix(m.Point, "/")+"/")
}

// Hidden reports whether a missing archive may still exist, because its filesystem was mounted at a deeper path than the present
// filesystem.
func (a Archive) Hidden(point string) bool {
	return a.Mount != nil && point != "" && Mount{Point: point}.Above(*a.Mount)
}
