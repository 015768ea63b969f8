package source

import (
	"cmp"
	"slices"
	"time"
)

// This file describes what an archive has, and follows that from one night to the next.

// Layout describes one archive of files. It is the zero value for a dump, and for an archive of 1.5.0 or before.
type Layout struct {
	Places []Place `json:"places,omitempty"`
	// Apart names what is below the archive's paths, and is left out because another series has it.
	Apart   []string `json:"apart,omitempty"`
	Project Project  `json:"project,omitzero"`
	// Accepted is the backup of the series whose small size somebody has last accepted.
	Accepted *Accepted `json:"accepted,omitempty"`
	// BeginsAnew is true if the archive has shrunk because whole places have gone. Earlier sizes then no longer count.
	BeginsAnew bool `json:"begins_anew,omitempty"`
}

// Accepted is a size that stays normal for a series.
type Accepted struct {
	Size    int64 `json:"size"`
	IsEmpty bool  `json:"is_empty,omitempty"`
}

// Place is a part of an archive that can be missing by itself: a listed path, a direct child of a root such as /var/www, a mounted
// disk, or a folder, file or volume of a stack. Its figures leave out the places below it.
type Place struct {
	// Path has no links. Link is the path of the config, if that was a link to this one.
	Path string `json:"path"`
	Link string `json:"link,omitempty"`
	// Mount is the mount point of its filesystem, unless that is the root.
	Mount    string `json:"mount,omitempty"`
	IsFile   bool   `json:"is_file,omitempty"`
	HasFiles bool   `json:"has_files,omitempty"`
	Bytes    int64  `json:"bytes,omitempty"`
	// Since is when the place began to have files without a break. It is set only where alsbot watches for losses.
	Since time.Time `json:"since,omitzero"`
	// Lost is set if only earlier archives have the place's files.
	Lost *Loss `json:"lost,omitempty"`

	// Only the places of a stack have the remaining fields. Inode tells a directory that has drained from one that was made anew.
	Inode     string  `json:"inode,omitempty"`
	Container string  `json:"container,omitempty"`
	Service   string  `json:"service,omitempty"`
	Volume    *Volume `json:"volume,omitempty"`
}

// Loss says when a place has lost its files, and which backup is the last with them.
type Loss struct {
	At     time.Time `json:"at"`
	Backup string    `json:"backup"`
	// NeedsYou is false for a loss that is probably meant. Such a loss is forgotten after a week.
	NeedsYou bool `json:"needs_you,omitempty"`
}

// IsAnonymous reports whether the place is a volume that gets a new path with each new container.
func (p Place) IsAnonymous() bool { return p.Volume != nil && p.Volume.Name == "" }

// Key identifies the place from one night to the next.
func (p Place) Key() string {
	if p.IsAnonymous() {
		return p.Container + ":" + p.Volume.Target
	}
	return p.Path
}

// Name returns the place's name for people.
func (p Place) Name() string {
	switch {
	case p.IsAnonymous():
		return "the volume at " + Quoted(p.Volume.Target) + " in " + p.Container
	case p.Volume != nil:
		return "the volume " + Quoted(p.Volume.Name)
	}
	return Quoted(cmp.Or(p.Link, p.Path))
}

// Find returns the place with a key.
func (l Layout) Find(key string) (Place, bool) {
	i := slices.IndexFunc(l.Places, func(p Place) bool { return p.Key() == key })
	if i < 0 {
		return Place{}, false
	}
	return l.Places[i], true
}

// Lost returns the places that only earlier archives have.
func (l Layout) Lost() []Place {
	return slices.DeleteFunc(slices.Clone(l.Places), func(p Place) bool { return p.Lost == nil })
}

// HasOnlyLosses reports whether the archive has lost all that it had, as the first one of a rebuilt host has.
func (l Layout) HasOnlyLosses() bool {
	return len(l.Lost()) > 0 && !slices.ContainsFunc(l.Places, func(p Place) bool { return p.HasFiles && p.Lost == nil })
}

// Accepting returns the layout after somebody has accepted the losses whose last backup has an ID.
func (l Layout) Accepting(backup string) Layout {
	l.Places = slices.DeleteFunc(slices.Clone(l.Places), func(p Place) bool { return p.Lost != nil && p.Lost.Backup == backup })
	return l
}

// Earlier is what the last verified backup of a series has of the places that are watched for losses.
type Earlier struct {
	Backup string  `json:"backup"`
	Places []Place `json:"places"`
}

// settled is how long a folder must have had files before its loss needs a person.
const settled = 7 * 24 * time.Hour

// Change compares the places that an archive shares with the one before it.
type Change struct {
	// HasDepartures is true if a place with files has gone tonight. The bytes are those of the other places, then and now.
	HasDepartures bool
	Before, Now   int64
}

// After returns a new archive's layout with what follows from the earlier one. hasShrunk is true if the new archive is so small that
// any loss needs a person. A single file that goes is an ordinary change, unless it is a stack's or a folder goes with it.
func (l Layout) After(earlier Earlier, now time.Time, hasShrunk bool) (Layout, Change) {
	l.Places = slices.Clone(l.Places)
	index := map[string]int{}
	for i, p := range l.Places {
		index[p.Key()] = i
	}
	var change Change
	var lost, files []Place
	for _, old := range earlier.Places {
		i, exists := index[old.Key()]
		switch {
		case exists && l.Places[i].HasFiles:
			if old.HasFiles && old.Lost == nil {
				l.Places[i].Since = old.Since
				change.Before, change.Now = change.Before+old.Bytes, change.Now+l.Places[i].Bytes
			}
		case old.Lost != nil:
			if old.Lost.NeedsYou || now.Sub(old.Lost.At) < settled {
				lost = append(lost, old)
			}
		case !old.HasFiles:
		case exists && old.Inode != "" && old.Inode == l.Places[i].Inode: // An inbox has drained.
			change.Before += old.Bytes
		case old.IsFile && old.Inode == "":
			old.Lost = &Loss{At: now, Backup: earlier.Backup}
			files, change.HasDepartures = append(files, old), true
		default:
			old.Lost = &Loss{At: now, Backup: earlier.Backup, NeedsYou: hasShrunk || now.Sub(old.Since) >= settled}
			lost, change.HasDepartures = append(lost, old), true
		}
	}
	isNew := func(p Place) bool { return p.Lost.Backup == earlier.Backup }
	if slices.ContainsFunc(lost, isNew) || !slices.ContainsFunc(l.Places, func(p Place) bool { return p.HasFiles }) {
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
