package baseline

import (
	"path"
	"slices"
	"strings"
)

// This file has the part that is about what containers mount from their host. A bind mount keeps the directory or the socket that it
// got at the container's start, also after the host has replaced that, or has mounted a filesystem over it.

// BindMount is something of the host's that a container sees.
type BindMount struct {
	Source string `json:"source"` // Source is the path on the host.
	Target string `json:"target"` // Target is the path in the container.
}

// mountEntry is a line of the kernel's table of mounts.
type mountEntry struct {
	device string
	// root is the path within the device's filesystem that is mounted at point.
	root, point string
	// isDeleted is true for a directory or a socket that was deleted. A replaced file still works, with its old content.
	isDeleted bool
}

// hostTable is the owner of the host's own lines in the answer of bind_mounts.sh.
const hostTable = "host"

// maxBindMounts limits the bind mounts of one container.
const maxBindMounts = 20

// ofTheKernel has the directories whose content no update replaces, and in which Docker keeps its own mounts.
var ofTheKernel = Patterns{"/proc", "/sys", "/dev", "/var/lib/docker/*", "/var/snap/docker/common/var-lib-docker/*"}

// readBindMounts reads lines "OWNER DEVICE STATE ROOT POINT". The owner is the process ID of a container, or hostTable.
func (l *Observation) readBindMounts(all sections) {
	l.mountTables = map[string][]mountEntry{}
	for _, line := range all["bind-mounts"] {
		if f := strings.Fields(line); len(f) == 5 {
			entry := mountEntry{device: f[1], isDeleted: f[2] == "deleted", root: unescaped(f[3]), point: unescaped(f[4])}
			l.mountTables[f[0]] = append(l.mountTables[f[0]], entry)
		}
	}
}

// below returns the rest of a path that is a directory, or lies below it.
func below(dir, file string) (rest string, isBelow bool) {
	return strings.CutPrefix(strings.TrimSuffix(file, "/")+"/", strings.TrimSuffix(dir, "/")+"/")
}

// sourceOf returns the path at which the host sees what a container has mounted, or "" if it doesn't see that.
func (l Observation) sourceOf(mounted mountEntry) string {
	host := l.mountTables[hostTable]
	for _, own := range host {
		rest, contains := below(own.root, mounted.root)
		if mounted.isDeleted || own.device != mounted.device || !contains || ofTheKernel.hasPath(own.point) {
			continue
		}

		source := path.Join(own.point, rest)
		isCovered := slices.ContainsFunc(host, func(other mountEntry) bool { return other.covers(own, source) })
		if !isCovered {
			return source
		}
	}

	return ""
}

// covers reports whether a mount hides a path of another mount.
func (m mountEntry) covers(other mountEntry, file string) bool {
	_, isOnTheWay := below(m.point, file)
	return isOnTheWay && len(m.point) > len(other.point)
}

// bindMountsOf returns what a container shares with the host now. isRead is false if the look lacks one of their tables.
func (l Observation) bindMountsOf(u Unit) (shared []BindMount, isRead bool) {
	table := l.mountTables[u.container.PID.String()]
	for _, mounted := range table {
		if source := l.sourceOf(mounted); source != "" && mounted.point != "/" {
			shared = append(shared, BindMount{Source: source, Target: mounted.point})
		}
	}

	return shared, len(table) > 0 && len(l.mountTables[hostTable]) > 0
}

// takeBindMounts leaves out the host's mounts that come and go, which a container gets with a directory above them.
func (b *Baseline) takeBindMounts(l Observation, _ Rules) {
	for i, s := range b.Services {
		shared, _ := l.bindMountsOf(l.Unit(s.Name))
		for _, m := range shared {
			isLasting := slices.ContainsFunc(b.Mounts, func(own Mount) bool { return own.Point == m.Source })
			isPassingMount := l.mounts[m.Source] != "" && !isLasting
			isPassing := isPassingMount || ofTheKernel.hasPath(m.Source)
			if !isPassing && len(b.Services[i].BindMounts) < maxBindMounts {
				b.Services[i].BindMounts = append(b.Services[i].BindMounts, m)
				b.Services[i].ContainerID = l.Unit(s.Name).container.shortID()
			}
		}
	}
}

// compareBindMounts skips a container that somebody has created anew, because it may have other mounts on purpose.
func (b Baseline) compareBindMounts(l Observation, ignore Patterns) (losses []Loss) {
	for s, u := range b.back(l, ignore) {
		shared, isRead := l.bindMountsOf(u)
		if !isRead || u.container.shortID() != s.ContainerID {
			continue
		}

		for _, m := range s.BindMounts {
			isShared := slices.ContainsFunc(shared, func(now BindMount) bool { return now.Target == m.Target })
			if !isShared && !ignore.hasPath(m.Source) {
				losses = append(losses, Loss{Kind: StaleMount, Name: s.Name, Detail: m.Source})
			}
		}
	}

	return losses
}
