package backups

import "strings"

// Mount is the filesystem of a directory on a node, as the node's /proc/mounts lists it, with blanks escaped. It includes no device
// numbers, because those change when a node boots.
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

// Above reports whether the mount point is a directory above the other mount's point.
func (m Mount) Above(other Mount) bool {
	return m.Point != other.Point && strings.HasPrefix(other.Point, strings.TrimSuffix(m.Point, "/")+"/")
}

// Hidden reports whether an archive that wasn't found may still exist, because its filesystem isn't mounted now. point is the mount
// point that the archive's path belongs to at present, or "" if that is unknown.
func (a Archive) Hidden(point string) bool {
	if a.Mount == nil || point == "" {
		return false
	}
	// If the path now belongs to a mount further up, the archive's own filesystem is missing.
	return Mount{Point: point}.Above(*a.Mount)
}
