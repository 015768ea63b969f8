package baseline

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
)

// This file has the parts that are about disks: mounts, and encrypted disks.

// Mount is a mounted filesystem.
type Mount struct {
	Point  string `json:"point"`
	ByHand bool   `json:"by_hand,omitempty"` // No boot is known to mount it.
}

// MaxMounts limits the mounts of a baseline, which is stored with each turn.
const MaxMounts = 500

// readMounts reads the outputs of findmnt.
func (l *Observation) readMounts(all sections) {
	mounted := all["mounts"] // It is nil if the host has no findmnt.
	l.mounts = map[string]string{}
	for _, line := range mounted {
		switch point, kind := mountLine(line); {
		case kind == "autofs":
			l.automatic = append(l.automatic, point)
		case strings.HasPrefix(point, "/"):
			l.mounts[point] = kind
		}
	}

	for _, line := range all["fstab"] {
		if point, when := mountLine(line); when == "auto" {
			l.fstab = append(l.fstab, strings.TrimSuffix(point, "/"))
		}
	}

	if mounted == nil || len(l.lastingMounts()) > MaxMounts {
		l.Gaps = append(l.Gaps, NoMounts)
		l.mounts = nil
	}
}

// mountLine splits a line of findmnt.
func mountLine(line string) (point, rest string) {
	point, rest, _ = strings.Cut(line, " ")
	return unescaped(point), rest
}

// unescaped returns a path as it is shown. findmnt writes a blank as \x20, and the kernel as \040.
func unescaped(file string) string {
	if plain, err := strconv.Unquote(`"` + file + `"`); err == nil {
		file = plain
	}
	return printed.Printable(file, 250)
}

var (
	// passingMounts has the directories whose mounts belong to the kernel, to logins or to containers.
	passingMounts = Patterns{"/run", "/proc", "/sys", "/dev", "/tmp", "/snap", "/var/snap/*", "/var/lib/lxcfs", "/var/lib/docker/*",
		"/var/lib/containerd/*", "/var/lib/containers/*", "/var/lib/kubelet/*", "/var/lib/lx[cd]/*", "/var/lib/incus/*"}
	// passingTypes has the filesystems that containers and logins mount wherever they keep their files.
	passingTypes = []string{"overlay", "nsfs", "ecryptfs", "fuse.fuse-overlayfs", "fuse.portal", "fuse.gvfsd-fuse"}
	// mountedByServices has what Proxmox, Ceph and NFS mount when they start.
	mountedByServices = Patterns{"/etc/pve", "/var/lib/ceph/*", "/var/lib/nfs/rpc_pipefs"}
)

// lastingMounts returns the mounts that are meant to stay. The root is left out, because a host without it doesn't answer.
func (l Observation) lastingMounts() (mounts []Mount) {
	hasUnit := map[string]bool{}
	for _, u := range l.units {
		if u.Boots && u.file() != "" {
			hasUnit[u.properties["Where"]] = true
		}
	}

	for _, point := range slices.Sorted(maps.Keys(l.mounts)) {
		kind := l.mounts[point]
		onDemand := Patterns(l.automatic).hasPath(point) || strings.Contains(point, "/.zfs/")
		if point == "/" || passingMounts.hasPath(point) || slices.Contains(passingTypes, kind) || onDemand {
			continue
		}
		// ZFS keeps its own list of what to mount.
		boots := hasUnit[point] || slices.Contains(l.fstab, point) || kind == "zfs" || mountedByServices.hasPath(point)
		mounts = append(mounts, Mount{Point: point, ByHand: !boots})
	}

	return mounts
}

func (b *Baseline) takeMounts(l Observation, _ Rules) { b.Mounts = l.lastingMounts() }

func (b Baseline) compareMounts(l Observation, ignore Patterns) (losses []Loss) {
	for _, m := range b.Mounts {
		isComing := func(u *Unit) bool { return u.is("Where", m.Point) && u.isStarting() }
		switch {
		case l.mounts[m.Point] != "", ignore.hasPath(m.Point), slices.Contains(l.automatic, m.Point), slices.Contains(l.Gaps, NoMounts):
		case slices.ContainsFunc(l.units, isComing):
			losses = append(losses, Loss{Kind: Starting, Name: m.Point})
		default:
			losses = append(losses, Loss{Kind: Unmounted, Name: m.Point})
		}
	}

	return losses
}

func (l Observation) precheckMounts(rules Rules) (found []RestartRisk) {
	for _, m := range l.lastingMounts() {
		if m.ByHand && !rules.Ignore.hasPath(m.Point) {
			found = append(found, RestartRisk{Kind: HandMount, Name: m.Point})
		}
	}
	return found
}

// asksNobody matches the options of crypttab with which a boot needs no person.
var asksNobody = regexp.MustCompile(`(^|,)(noauto|keyscript|tpm2-device)\b`)

// readCrypttab reads lines with the name, the key and the options of each encrypted disk.
func (l *Observation) readCrypttab(all sections) {
	for _, line := range all["crypttab"] {
		name, rest, _ := strings.Cut(line, " ")
		key, options, _ := strings.Cut(rest, " ")
		if name != "" && slices.Contains([]string{"", "none", "-"}, key) && !asksNobody.MatchString(options) {
			l.prompts = append(l.prompts, printed.Printable(name, 80))
		}
	}
}

func (l Observation) precheckPrompts(rules Rules) (found []RestartRisk) {
	for _, disk := range l.prompts {
		if !rules.Ignore.match(disk) {
			found = append(found, RestartRisk{Kind: Passphrase, Name: disk})
		}
	}
	return found
}
