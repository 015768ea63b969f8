package baseline

import (
	"path"
	"slices"
	"strings"
)

// This file has the part that is about what containers mount from their host. A bind mount keeps the directory or the socket that it
// got at the container's start, even after the host replaced that path, or mounted a filesystem over it.

// BindMount is a path of the host that a container sees.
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

// hostTable stands in place of a process ID in the lines of bind_mounts.sh that are about the host itself.
const hostTable = "host"

// maxBindMounts limits the bind mounts of one container.
const maxBindMounts = 20

// kernelAndDockerDirs lists the directories whose content no update replaces, and those in which Docker keeps its own mounts.
var kernelAndDockerDirs = Patterns{"/proc", "/sys", "/dev", "/var/lib/docker/*", "/var/snap/docker/common/var-lib-docker/*"}

// readBindMounts reads lines "OWNER DEVICE STATE ROOT POINT". The owner is the process ID of a container, or hostTable.
func (obs *Observation) readBindMounts(output sections) {
	obs.mountTables = map[string][]mountEntry{}
	for _, line := range output["bind-mounts"] {
		fields := strings.Fields(line)
		if len(fields) != 5 {
			continue
		}

		owner := fields[0]
		entry := mountEntry{device: fields[1], isDeleted: fields[2] == "deleted", root: unescaped(fields[3]), point: unescaped(fields[4])}
		obs.mountTables[owner] = append(obs.mountTables[owner], entry)
	}
}

// cutDir reports whether file is dir or lies below it. If so, rest is the path of file within dir.
func cutDir(dir, file string) (rest string, isBelow bool) {
	return strings.CutPrefix(strings.TrimSuffix(file, "/")+"/", strings.TrimSuffix(dir, "/")+"/")
}

// hostPathOfMount returns the path at which the host sees what a container mounted, such as /srv/shop for the container's /data.
// It returns "" if the host no longer sees that content, because it was deleted or another mount hides it.
func (obs Observation) hostPathOfMount(mounted mountEntry) string {
	if mounted.isDeleted {
		return ""
	}

	hostMounts := obs.mountTables[hostTable]
	for _, hostMount := range hostMounts {
		rest, isBelow := cutDir(hostMount.root, mounted.root)
		containsSource := hostMount.device == mounted.device && isBelow
		if !containsSource || kernelAndDockerDirs.hasPath(hostMount.point) {
			continue
		}

		source := path.Join(hostMount.point, rest)
		isCovered := slices.ContainsFunc(hostMounts, func(other mountEntry) bool { return other.covers(hostMount, source) })
		if !isCovered {
			return source
		}
	}

	return ""
}

// covers reports whether m hides file, which is a path within the other mount.
func (m mountEntry) covers(other mountEntry, file string) bool {
	_, containsFile := cutDir(m.point, file)
	return containsFile && len(m.point) > len(other.point)
}

// bindMountsOf returns the paths that a container shares with the host now. isRead is false if the observation lacks the mount table
// of the container or of the host.
func (obs Observation) bindMountsOf(u Unit) (shared []BindMount, isRead bool) {
	table := obs.mountTables[u.container.PID.String()]
	for _, mounted := range table {
		if source := obs.hostPathOfMount(mounted); source != "" && mounted.point != "/" {
			shared = append(shared, BindMount{Source: source, Target: mounted.point})
		}
	}

	return shared, len(table) > 0 && len(obs.mountTables[hostTable]) > 0
}

// takeBindMounts records which paths of the host each container has mounted, so that a check after a change can find stale mounts.
// It leaves out the host's mounts that come and go, which a container gets when it mounts a directory above them.
func (b *Baseline) takeBindMounts(obs Observation, _ Rules) {
	for i, s := range b.Services {
		u := obs.Unit(s.Name)
		shared, _ := obs.bindMountsOf(u)
		for _, bind := range shared {
			isLasting := slices.ContainsFunc(b.Mounts, func(m Mount) bool { return m.Point == bind.Source })
			// obs.mounts has an entry only for a path that is a mount point on the host.
			isTransientMount := obs.mounts[bind.Source] != "" && !isLasting
			if isTransientMount || kernelAndDockerDirs.hasPath(bind.Source) {
				continue
			}

			if len(b.Services[i].BindMounts) < maxBindMounts {
				b.Services[i].BindMounts = append(b.Services[i].BindMounts, bind)
				b.Services[i].ContainerID = u.container.shortID()
			}
		}
	}
}

// compareBindMounts returns a loss for each path that a running container no longer shares with the host.
// It skips a container that somebody created anew, because that container may have other mounts on purpose.
func (b Baseline) compareBindMounts(obs Observation, ignore Patterns) (losses []Loss) {
	for s, u := range b.upAgain(obs, ignore) {
		shared, isRead := obs.bindMountsOf(u)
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
