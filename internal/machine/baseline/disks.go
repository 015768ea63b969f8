package baseline

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
)

// Disk is a filesystem, with how much of it is used.
type Disk struct {
	Point   string
	Percent int
	// Size and Free are in bytes.
	Size, Free int64
}

// NearlyFull is the percentage from which a filesystem counts as full.
const NearlyFull = 95

// SpaceForBackups returns how many bytes backups may take on the disk. Their scripts leave a tenth of it free, up to 5 GiB.
func (d Disk) SpaceForBackups() int64 { return d.Free - min(d.Size/10, 5<<30) }

// diskLine matches a line of `df -Pk`. Its groups are the size, the free space, the percentage and the mount point.
var diskLine = regexp.MustCompile(` (\d{1,15}) +\d+ +(-?\d{1,15}) +(\d{1,3})% +(/.*)$`)

// readDisks reads the output of df. It leaves out read-only filesystems, and transient mounts other than /tmp: the mounts of
// containers and snaps only repeat another filesystem, or are always full.
func readDisks(output sections) (disks []Disk) {
	for _, line := range output["disks"] {
		m := diskLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		point := m[4]
		isTransient := point != "/tmp" && transientMounts.hasPath(point)
		isReadOnly := slices.Contains(output["read-only"], strings.ReplaceAll(point, " ", `\040`))
		if isTransient || isReadOnly {
			continue
		}

		// The pattern matched only digits.
		size, _ := strconv.ParseInt(m[1], 10, 64)
		free, _ := strconv.ParseInt(m[2], 10, 64)
		percent, _ := strconv.Atoi(m[3])
		disks = append(disks, Disk{Point: printed.Printable(point, 80), Percent: percent, Size: size << 10, Free: free << 10})
	}

	return disks
}
