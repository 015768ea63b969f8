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

// readMounts reads the outputs of findmnt: what is mounted, what is mounted on demand, and what /etc/fstab mounts at boot.
// If the host has no findmnt, or too many mounts, it notes in Gaps that the mounts can't be compared.
func (obs *Observation) readMounts(output sections) {
	mounted := output["mounts"] // It is nil if the host has no findmnt.
	obs.mounts = map[string]string{}
	for _, line := range mounted {
		switch point, kind := mountLine(line); {
		case kind == "autofs":
			obs.automounts = append(obs.automounts, point)
		case strings.HasPrefix(point, "/"):
			obs.mounts[point] = kind
		}
	}

	for _, line := range output["fstab"] {
		if point, when := mountLine(line); when == "auto" {
			obs.fstab = append(obs.fstab, strings.TrimSuffix(point, "/"))
		}
	}

	if mounted == nil || len(obs.lastingMounts()) > MaxMounts {
		obs.Gaps = append(obs.Gaps, NoMounts)
		obs.mounts = nil
	}
}

// mountLine splits a line of findmnt into the mount point and the rest.
func mountLine(line string) (point, rest string) {
	point, rest, _ = strings.Cut(line, " ")
	return unescaped(point), rest
}

// unescaped returns a path without its escapes, and safe to show. findmnt writes a blank as \x20, and the kernel as \040.
func unescaped(file string) string {
	if plain, err := strconv.Unquote(`"` + file + `"`); err == nil {
		file = plain
	}
	return printed.Printable(file, 250)
}

var (
	// transientMounts lists the directories whose mounts belong to the kernel, to logins or to containers.
	transientMounts = Patterns{"/run", "/proc", "/sys", "/dev", "/tmp", "/snap", "/var/snap/*", "/var/lib/lxcfs", "/var/lib/docker/*",
		"/var/lib/containerd/*", "/var/lib/containers/*", "/var/lib/kubelet/*", "/var/lib/lx[cd]/*", "/var/lib/incus/*"}
	// transientTypes lists the filesystems that containers and logins mount wherever they keep their files.
	transientTypes = []string{"overlay", "nsfs", "ecryptfs", "fuse.fuse-overlayfs", "fuse.portal", "fuse.gvfsd-fuse"}
	// mountedByServices lists what Proxmox, Ceph and NFS mount when they start.
	mountedByServices = Patterns{"/etc/pve", "/var/lib/ceph/*", "/var/lib/nfs/rpc_pipefs"}
)

// lastingMounts returns the mounts that are meant to stay, and marks those that no boot is known to mount as ByHand.
// The root is left out, because a host without it doesn't answer.
func (obs Observation) lastingMounts() (mounts []Mount) {
	hasUnit := map[string]bool{}
	for _, u := range obs.units {
		// A unit without a file only mirrors an existing mount. Where is the mount point of a mount unit.
		if u.Boots && u.file() != "" {
			hasUnit[u.properties["Where"]] = true
		}
	}

	for _, point := range slices.Sorted(maps.Keys(obs.mounts)) {
		kind := obs.mounts[point]
		isTransient := transientMounts.hasPath(point) || slices.Contains(transientTypes, kind)
		isOnDemand := Patterns(obs.automounts).hasPath(point) || strings.Contains(point, "/.zfs/")
		if point == "/" || isTransient || isOnDemand {
			continue
		}

		isConfigured := hasUnit[point] || slices.Contains(obs.fstab, point)
		isMountedByService := kind == "zfs" || mountedByServices.hasPath(point) // ZFS keeps its own list of what to mount.
		mounts = append(mounts, Mount{Point: point, ByHand: !isConfigured && !isMountedByService})
	}

	return mounts
}

func (b *Baseline) takeMounts(obs Observation, _ Rules) { b.Mounts = obs.lastingMounts() }

// compareMounts returns a loss for each mount of the baseline that is missing. Its kind is Starting while systemd is mounting it.
func (b Baseline) compareMounts(obs Observation, ignore Patterns) (losses []Loss) {
	if slices.Contains(obs.Gaps, NoMounts) {
		return nil
	}

	for _, m := range b.Mounts {
		isAvailable := obs.mounts[m.Point] != "" || slices.Contains(obs.automounts, m.Point)
		if isAvailable || ignore.hasPath(m.Point) {
			continue
		}

		isBeingMounted := slices.ContainsFunc(obs.units, func(u *Unit) bool { return u.is("Where", m.Point) && u.isStarting() })
		if isBeingMounted {
			losses = append(losses, Loss{Kind: Starting, Name: m.Point})
		} else {
			losses = append(losses, Loss{Kind: Unmounted, Name: m.Point})
		}
	}

	return losses
}

// precheckMounts returns a risk for each filesystem that was mounted by hand, and so would be missing after a reboot.
func (obs Observation) precheckMounts(rules Rules) (risks []RestartRisk) {
	for _, m := range obs.lastingMounts() {
		if m.ByHand && !rules.Ignore.hasPath(m.Point) {
			risks = append(risks, RestartRisk{Kind: HandMount, Name: m.Point})
		}
	}
	return risks
}

// unattendedOption matches the options of crypttab with which a boot asks for no passphrase.
var unattendedOption = regexp.MustCompile(`(^|,)(noauto|keyscript|tpm2-device)\b`)

// readCrypttab finds the encrypted disks that may ask for a passphrase at boot. Each line has the name, the key and the options of a disk.
func (obs *Observation) readCrypttab(output sections) {
	for _, line := range output["crypttab"] {
		name, rest, _ := strings.Cut(line, " ")
		key, options, _ := strings.Cut(rest, " ")
		hasKeyFile := key != "" && key != "none" && key != "-"
		if name != "" && !hasKeyFile && !unattendedOption.MatchString(options) {
			obs.passphraseDisks = append(obs.passphraseDisks, printed.Printable(name, 80))
		}
	}
}

// precheckPassphrases returns a risk for each encrypted disk that may stop a reboot to ask for its passphrase.
func (obs Observation) precheckPassphrases(rules Rules) (risks []RestartRisk) {
	for _, disk := range obs.passphraseDisks {
		if !rules.Ignore.match(disk) {
			risks = append(risks, RestartRisk{Kind: Passphrase, Name: disk})
		}
	}
	return risks
}
