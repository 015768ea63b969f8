package source

import (
	"cmp"
	"slices"
	"time"
)

// This file describes what an archive has.

// Layout describes one archive of files. It is the zero value for a dump, and for an archive of 1.5.0 or before.
type Layout struct {
	Places []Subtree `json:"places,omitempty"`
	// Apart names what is below the archive's paths, and is left out because another series has it.
	Apart   []string `json:"apart,omitempty"`
	Project Project  `json:"project,omitzero"`
	// Excluded has the patterns of all that the archive leaves out. 1.6.0 hasn't recorded them.
	Excluded []string `json:"excluded,omitempty"`
	// Parents has the folders above the places.
	Parents []Folder `json:"parents,omitempty"`
	// Users has the owners of the files, up to MaxUsers. It is empty for a stack, because a container knows its users by number.
	Users []User `json:"users,omitempty"`
	// Accepted is the backup of the series whose small size somebody has last accepted.
	Accepted *Accepted `json:"accepted,omitempty"`
	// BeginsAnew is true if the archive has shrunk because whole places have gone. Earlier sizes then no longer count.
	BeginsAnew bool `json:"begins_anew,omitempty"`
}

// Folder is a directory that an archive doesn't have, and that a restore may have to create.
type Folder struct {
	Path string `json:"path"`
	// Owner has the numbers of the user and the group, and Names their names, each with a colon between the two. Mode is in octal.
	Owner string `json:"owner"`
	Names string `json:"names,omitempty"`
	Mode  string `json:"mode"`
}

// User is an account of a host.
type User struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// MaxUsers limits the users of a layout. Those with the lowest numbers count, which include the accounts of services.
const MaxUsers = 50

// Accepted is a size that stays normal for a series.
type Accepted struct {
	Size    int64 `json:"size"`
	IsEmpty bool  `json:"is_empty,omitempty"`
}

// Subtree is a part of an archive that can be missing by itself: a listed path, a direct child of a root such as /var/www, a mounted
// disk, or a folder, file or volume of a stack. Its figures leave out the places below it.
type Subtree struct {
	// Path has no links. Link is the path of the config, if that was a link to this one.
	Path string `json:"path"`
	Link string `json:"link,omitempty"`
	// Mount is the mount point of its filesystem, unless that is the root.
	Mount    string `json:"mount,omitempty"`
	IsFile   bool   `json:"is_file,omitempty"`
	HasFiles bool   `json:"has_files,omitempty"`
	Bytes    int64  `json:"bytes,omitempty"`
	// Files is 0 in the records of 1.6.0. Others counts the children of a root that are no places, for their names or their number.
	Files  int64 `json:"files,omitempty"`
	Others int64 `json:"others,omitempty"`
	// Inode tells a directory that has drained from one that was made anew. 1.6.0 has recorded it only for stacks.
	Inode string `json:"inode,omitempty"`
	// Since is when the place began to have files without a break. It is set only where alsbot watches for losses.
	Since time.Time `json:"since,omitzero"`
	// Lost is set if only earlier archives have the place's files.
	Lost *Loss `json:"lost,omitempty"`

	// Only the places of a stack have the remaining fields.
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
	// IsUnmounted is true if the place's disk is no longer mounted.
	IsUnmounted bool `json:"is_unmounted,omitempty"`
}

// IsAnonymous reports whether the place is a volume that gets a new path with each new container.
func (p Subtree) IsAnonymous() bool { return p.Volume != nil && p.Volume.Name == "" }

// Key identifies the place from one night to the next.
func (p Subtree) Key() string {
	if p.IsAnonymous() {
		return p.Container + ":" + p.Volume.Target
	}
	return p.Path
}

// IsMostlyMissingIn reports whether a folder with some files and bytes lacks more than half of what the place had.
func (p Subtree) IsMostlyMissingIn(files, bytes int64) bool {
	return 2*files < p.Files || 2*bytes < p.Bytes
}

// Name returns the place's name for people.
func (p Subtree) Name() string {
	switch {
	case p.IsAnonymous():
		return "the volume at " + Quoted(p.Volume.Target) + " in " + p.Container
	case p.Volume != nil:
		return "the volume " + Quoted(p.Volume.Name)
	}
	return Quoted(cmp.Or(p.Link, p.Path))
}

// Find returns the place with a key.
func (l Layout) Find(key string) (Subtree, bool) {
	i := slices.IndexFunc(l.Places, func(p Subtree) bool { return p.Key() == key })
	if i < 0 {
		return Subtree{}, false
	}
	return l.Places[i], true
}

// Lost returns the places that only earlier archives have.
func (l Layout) Lost() []Subtree {
	return slices.DeleteFunc(slices.Clone(l.Places), func(p Subtree) bool { return p.Lost == nil })
}

// HasOnlyLosses reports whether the archive has lost all that it had, as the first one of a rebuilt host has.
func (l Layout) HasOnlyLosses() bool {
	return len(l.Lost()) > 0 && !slices.ContainsFunc(l.Places, func(p Subtree) bool { return p.HasFiles && p.Lost == nil })
}

// Accepting returns the layout after somebody has accepted the losses whose last backup has an ID.
func (l Layout) Accepting(backup string) Layout {
	l.Places = slices.DeleteFunc(slices.Clone(l.Places), func(p Subtree) bool { return p.Lost != nil && p.Lost.Backup == backup })
	return l
}
