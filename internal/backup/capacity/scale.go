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

// Scale has the local disks of a host, and the bytes of some paths. No byte is counted twice.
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

// DiskOf returns the disk that has a path.
func (s Scale) DiskOf(path string) (found Filesystem) {
	for _, d := range s.Disks {
		if source.IsWithin(path, d.Mount) && len(d.Mount) >= len(found.Mount) {
			found = d
		}
	}
	return found
}

// ScaleProbe returns the probe whose output ReadScale reads. Inner paths go first, so that the outer ones are measured without them.
func ScaleProbe(host string, paths []string) model.Step {
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	slices.Reverse(paths)
	return probeScale.Probe(host, scaleScript.Command(paths...))
}

// ReadScale reads what that probe has printed. The first path that took too long gets all that is left of its disk's used bytes.
func ReadScale(output []byte, paths []string) Scale {
	s := Scale{Sizes: map[string]int64{}}
	isWhole := false
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := strings.SplitN(value, " ", 5); {
		case key == "disk" && len(words) == 5:
			total, free := prose.ParseBytes(words[0]), prose.ParseBytes(words[2])
			s.Disks = append(s.Disks, Filesystem{Mount: words[4], UsableSpace: max(0, free-reservedSpaceOf(total)), Used: prose.ParseBytes(words[1]),
				IsOpen: words[3] == "open"})
		case key == "size":
			size, path, _ := strings.Cut(value, " ")
			s.Sizes[path] = prose.ParseBytes(size)
		case key == "complete":
			isWhole = true
		}
	}

	left := map[Filesystem]int64{}
	for path, size := range s.Sizes {
		left[s.DiskOf(path)] -= size
	}

	for _, path := range slices.Backward(slices.Sorted(slices.Values(paths))) {
		if _, isMeasured := s.Sizes[path]; !isMeasured && !isWhole {
			d := s.DiskOf(path)
			s.Sizes[path] = max(0, d.Used+left[d])
			left[d] = -d.Used
		}
	}

	return s
}

// reservedSpaceOf returns how many bytes the scripts of backups leave free on a disk.
func reservedSpaceOf(total int64) int64 { return min(total/10, 5<<30) }

// Choose returns the best of some options, each with a disk for every host, and the keep_on_host that it needs, or 0.
// The first option wins if two backups fit there. If nothing fits anywhere, the one with the most room wins.
// Without copies, all of retention has to fit.
func Choose(keep backups.Keep, hasCopies bool, options [][]Disk) (chosen, onHost int) {
	if keep.Off() {
		return 0, 0
	}

	for _, policies := range [][]policy{{{keep: keep}, {keep: keep, onHost: 2}}, {{keep: keep, onHost: 1}}} {
		for i, disks := range options {
			for _, p := range policies {
				if len(p.overflows(disks)) == 0 && (hasCopies || p.onHost == 0) {
					return i, p.onHost
				}
			}
		}
	}

	spare := func(disks []Disk) int64 {
		least := int64(math.MaxInt64)
		for _, d := range disks {
			least = min(least, d.UsableSpace-policy{keep: keep, onHost: 1}.need(d))
		}
		return least
	}

	for i, disks := range options {
		if spare(disks) > spare(options[chosen]) {
			chosen = i
		}
	}

	return chosen, 1
}

// CanFit reports whether a disk has room for its series with the lowest keep_on_host.
func CanFit(keep backups.Keep, d Disk) bool {
	return len(policy{keep: keep, onHost: 1}.overflows([]Disk{d})) == 0
}
