package capacity

import (
	"math"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file measures a host before its first backup, and chooses where its backups go.

var (
	scaleScript = nodescript.Load("archive/scale.sh")
	probeScale  = model.StepID{Key: "scale", Label: "measure the data and the disks"}
)

// Scale contains the local disks of a host, and the sizes of some paths in bytes. No byte is counted twice.
type Scale struct {
	Disks []Filesystem
	Sizes map[string]int64
}

// Filesystem is a local disk.
type Filesystem struct {
	Mount string
	// UsableSpace is what backups may take.
	UsableSpace, Used int64
	// IsOpen is true if the disk is writable, and the login user can enter it.
	IsOpen bool
}

// DiskOf returns the disk that contains a path: the one with the longest matching mount point.
func (s Scale) DiskOf(path string) (found Filesystem) {
	for _, disk := range s.Disks {
		if source.IsWithin(path, disk.Mount) && len(disk.Mount) >= len(found.Mount) {
			found = disk
		}
	}
	return found
}

// ScaleProbe returns the probe whose output ReadScale reads. It measures inner paths first, so that the size of an outer path doesn't
// include them.
func ScaleProbe(host string, paths []string) model.Step {
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	slices.Reverse(paths)
	return probeScale.Probe(host, scaleScript.Command(paths...))
}

// ReadScale returns a host's disks and the sizes of some paths there, from the output of ScaleProbe for the same paths.
// If the probe ran out of time, it estimates the missing sizes.
func ReadScale(output []byte, paths []string) Scale {
	scale := Scale{Sizes: map[string]int64{}}
	isComplete := false
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch key {
		case "disk":
			if disk, ok := parseDisk(value); ok {
				scale.Disks = append(scale.Disks, disk)
			}
		case "size":
			size, path, _ := strings.Cut(value, " ")
			scale.Sizes[path] = prose.ParseBytes(size)
		case "complete":
			isComplete = true
		}
	}

	if !isComplete {
		scale.estimateUnmeasured(paths)
	}
	return scale
}

// parseDisk parses what the probe prints of a disk: "TOTAL USED FREE open|closed MOUNT".
func parseDisk(text string) (Filesystem, bool) {
	fields := strings.SplitN(text, " ", 5)
	if len(fields) != 5 {
		return Filesystem{}, false
	}

	total, free := prose.ParseBytes(fields[0]), prose.ParseBytes(fields[2])
	return Filesystem{
		Mount:       fields[4],
		UsableSpace: max(0, free-reservedSpaceOf(total)),
		Used:        prose.ParseBytes(fields[1]),
		IsOpen:      fields[3] == "open",
	}, true
}

// estimateUnmeasured adds sizes for the paths that the probe had no time to measure. On each disk, the first such path in the order of
// the probe gets all used bytes that no measured path accounts for. The others get 0.
func (s Scale) estimateUnmeasured(paths []string) {
	accounted := map[Filesystem]int64{}
	for path, size := range s.Sizes {
		accounted[s.DiskOf(path)] += size
	}

	sorted := slices.Sorted(slices.Values(paths))
	for _, path := range slices.Backward(sorted) {
		if _, isMeasured := s.Sizes[path]; isMeasured {
			continue
		}
		disk := s.DiskOf(path)
		s.Sizes[path] = max(0, disk.Used-accounted[disk])
		accounted[disk] = disk.Used
	}
}

// reservedSpaceOf returns how many bytes the scripts of backups leave free on a disk.
func reservedSpaceOf(total int64) int64 { return min(total/10, 5<<30) }

// Choose returns the index of the best backup directory among some options, each with a disk for every host. It also returns how many
// backups may stay on each host with this option (keep_on_host), or 0 for all that retention keeps.
// The first option on which all of retention or at least two backups fit wins, and after those the first on which one backup fits.
// If the backups have no copies elsewhere, all of retention has to fit. If nothing fits anywhere, the option with the most free space wins.
func Choose(keep backups.Keep, hasCopies bool, options [][]Disk) (chosen, onHost int) {
	if keep.Off() {
		return 0, 0
	}

	keepAll := policy{keep: keep}
	keepTwo := policy{keep: keep, onHost: 2}
	keepOne := policy{keep: keep, onHost: 1}
	for i, disks := range options {
		if keepAll.fits(disks) {
			return i, 0
		}
		if hasCopies && keepTwo.fits(disks) {
			return i, keepTwo.onHost
		}
	}
	for i, disks := range options {
		if hasCopies && keepOne.fits(disks) {
			return i, keepOne.onHost
		}
	}

	for i, disks := range options {
		if keepOne.leastSpaceLeft(disks) > keepOne.leastSpaceLeft(options[chosen]) {
			chosen = i
		}
	}
	return chosen, keepOne.onHost
}

// leastSpaceLeft returns how many bytes the policy leaves unused on the fullest of the disks. It is negative if a disk is too small.
func (p policy) leastSpaceLeft(disks []Disk) int64 {
	least := int64(math.MaxInt64)
	for _, disk := range disks {
		least = min(least, disk.UsableSpace-p.need(disk))
	}
	return least
}

// CanFit reports whether a disk has enough space for its series with the lowest keep_on_host.
func CanFit(keep backups.Keep, disk Disk) bool {
	return policy{keep: keep, onHost: 1}.fits([]Disk{disk})
}
