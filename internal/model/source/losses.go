package source

import (
	"slices"
	"time"
)

// This file follows the places of an archive from one night to the next.

// Earlier is what the last verified backup of a series has of the places that are watched for losses.
type Earlier struct {
	Backup string    `json:"backup"`
	Places []Subtree `json:"places"`
}

// Night is what a new backup has found beside its places.
type Night struct {
	At time.Time
	// HasShrunk is true if the new archive is so small that any loss needs a person.
	HasShrunk bool
	IsOfStack bool
	// Unmounted has the mount points of earlier places at which nothing is mounted now.
	Unmounted []string
}

// settled is how long a folder must have had files before its loss needs a person.
const settled = 7 * 24 * time.Hour

// Change compares the places that an archive shares with the one before it.
type Change struct {
	// HasDepartures is true if a place with files has gone tonight. The bytes are those of the other places, then and now.
	HasDepartures bool
	Before, Now   int64
}

// hasOutlasted reports whether a place still has its data. A few new files prove nothing in a folder that was made anew, or where
// a disk has gone: an application writes those when it starts. Data that has moved off its disk is nearly all there.
func (n Night) hasOutlasted(old, now Subtree) bool {
	switch {
	case !now.HasFiles:
		return false
	case slices.Contains(n.Unmounted, old.Mount):
		return 10*now.Files >= 9*old.Files && 10*now.Bytes >= 9*old.Bytes
	case old.Inode != "" && old.Inode != now.Inode && !old.IsFile: // An editor saves a file as a new one.
		return !old.IsMostlyMissingIn(now.Files, now.Bytes)
	}
	return true
}

// After returns a new archive's layout with what follows from the earlier one.
// A single file that goes is an ordinary change, unless it is a stack's or a folder goes with it.
func (l Layout) After(earlier Earlier, night Night) (Layout, Change) {
	l.Places = slices.Clone(l.Places)
	index := map[string]int{}
	for i, p := range l.Places {
		index[p.Key()] = i
	}

	var change Change
	var lost, files []Subtree
	for _, old := range earlier.Places {
		i, exists := index[old.Key()]
		isUnmounted := slices.Contains(night.Unmounted, old.Mount)
		loss := Loss{At: night.At, Backup: earlier.Backup, IsUnmounted: isUnmounted}

		switch {
		case exists && night.hasOutlasted(old, l.Places[i]):
			if old.HasFiles && old.Lost == nil {
				l.Places[i].Since = old.Since
				change.Before, change.Now = change.Before+old.Bytes, change.Now+l.Places[i].Bytes
			}
		case old.Lost != nil:
			loss = *old.Lost
			loss.IsUnmounted = isUnmounted
			old.Lost = &loss
			if loss.NeedsYou || night.At.Sub(loss.At) < settled {
				lost = append(lost, old)
			}
		case !old.HasFiles:
		case night.IsOfStack && exists && old.Inode == l.Places[i].Inode && !isUnmounted: // An inbox has drained.
			change.Before += old.Bytes
		case old.IsFile && !night.IsOfStack && !isUnmounted:
			old.Lost = &loss
			files, change.HasDepartures = append(files, old), true
		default:
			loss.NeedsYou = isUnmounted || night.HasShrunk || night.At.Sub(old.Since) >= settled
			old.Lost = &loss
			lost, change.HasDepartures = append(lost, old), true
		}
	}

	isNew := func(p Subtree) bool { return p.Lost.Backup == earlier.Backup }
	if slices.ContainsFunc(lost, isNew) || !slices.ContainsFunc(l.Places, func(p Subtree) bool { return p.HasFiles }) {
		lost = append(lost, files...)
	}
	for _, p := range lost {
		if i, exists := index[p.Key()]; exists {
			l.Places[i] = p
		} else {
			l.Places = append(l.Places, p)
		}
	}
	return l, change
}
