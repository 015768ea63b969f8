package source

import (
	"slices"
	"time"
)

// This file follows the places of an archive from one backup to the next, and notices those that lost their files.

// Earlier contains the ID of a series' last verified backup, and those of its places that are watched for losses.
type Earlier struct {
	Backup string    `json:"backup"`
	Places []Subtree `json:"places"`
}

// Night is what a new backup found beside its places.
type Night struct {
	At time.Time
	// HasShrunk is true if the new archive is so small that any loss needs a person's attention.
	HasShrunk bool
	IsOfStack bool
	// Unmounted contains the mount points of earlier places at which nothing is mounted now.
	Unmounted []string
}

// settlingTime is how long a folder must have had files before its loss needs a person's attention. Any other loss is remembered
// for that long.
const settlingTime = 7 * 24 * time.Hour

// Change compares the places that an archive shares with the archive before it.
type Change struct {
	// HasDepartures is true if a place with files is gone since the earlier archive. Before and Now are the bytes of the other places,
	// then and now.
	HasDepartures bool
	Before, Now   int64
}

// hasKeptData reports whether a folder, file or volume still contains the data that it had in the earlier backup (old).
// A few new files prove nothing in a folder that was made anew, or where a disk is gone: an application writes those when it starts.
func (n Night) hasKeptData(old, now Subtree) bool {
	if !now.HasFiles {
		return false
	}

	if slices.Contains(n.Unmounted, old.Mount) { // If the data was moved off its disk, at least nine tenths of it are there.
		return 10*now.Files >= 9*old.Files && 10*now.Bytes >= 9*old.Bytes
	}

	hasNewInode := old.Inode != "" && old.Inode != now.Inode
	if hasNewInode && !old.IsFile { // For a file, a new inode means nothing, because an editor saves a file as a new one.
		return !old.IsMostlyMissingIn(now.Files, now.Bytes)
	}
	return true
}

// After finds the folders, files and volumes (places) that lost their files between the earlier backup and this new archive. It returns
// the new layout with each of them marked as Lost, including the earlier losses that still count. It also returns how the size of the other
// places changed. night contains the new backup's time and circumstances, such as the disks that are no longer mounted.
func (l Layout) After(earlier Earlier, night Night) (Layout, Change) {
	l.Places = slices.Clone(l.Places)
	indexByKey := map[string]int{}
	for i, place := range l.Places {
		indexByKey[place.Key()] = i
	}

	var change Change
	var lost, lostSingleFiles []Subtree
	for _, old := range earlier.Places {
		i, exists := indexByKey[old.Key()]
		if exists && night.hasKeptData(old, l.Places[i]) {
			if old.HasFiles && old.Lost == nil {
				l.Places[i].Since = old.Since
				change.Before += old.Bytes
				change.Now += l.Places[i].Bytes
			}
			continue
		}

		isUnmounted := slices.Contains(night.Unmounted, old.Mount)
		isSameDirectory := exists && old.Inode == l.Places[i].Inode && !isUnmounted
		isSingleFile := old.IsFile && !night.IsOfStack && !isUnmounted
		switch {
		case old.Lost != nil: // The place is still lost. A loss that needs nobody's attention is forgotten after a week.
			loss := *old.Lost
			loss.IsUnmounted = isUnmounted
			old.Lost = &loss
			if loss.NeedsYou || night.At.Sub(loss.At) < settlingTime {
				lost = append(lost, old)
			}
		case !old.HasFiles: // The place had nothing to lose.
		case night.IsOfStack && isSameDirectory: // The application emptied its folder, as it does with an inbox.
			change.Before += old.Bytes
		case isSingleFile:
			old.Lost = &Loss{At: night.At, Backup: earlier.Backup}
			lostSingleFiles = append(lostSingleFiles, old)
			change.HasDepartures = true
		default:
			// The loss of a folder that had files for less than a week is probably intended.
			wasSettled := night.At.Sub(old.Since) >= settlingTime
			needsAttention := isUnmounted || night.HasShrunk || wasSettled
			old.Lost = &Loss{At: night.At, Backup: earlier.Backup, NeedsYou: needsAttention, IsUnmounted: isUnmounted}
			lost = append(lost, old)
			change.HasDepartures = true
		}
	}

	// Outside of a stack, a single file that goes is an ordinary change, unless a folder goes with it or no files are left.
	hasNewLoss := slices.ContainsFunc(lost, func(p Subtree) bool { return p.Lost.Backup == earlier.Backup })
	hasAnyFiles := slices.ContainsFunc(l.Places, func(p Subtree) bool { return p.HasFiles })
	if hasNewLoss || !hasAnyFiles {
		lost = append(lost, lostSingleFiles...)
	}

	for _, place := range lost {
		if i, exists := indexByKey[place.Key()]; exists {
			l.Places[i] = place
		} else {
			l.Places = append(l.Places, place)
		}
	}
	return l, change
}
