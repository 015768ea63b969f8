package source

import (
	"cmp"
	"slices"
	"time"
)

// This file describes what an archive contains.

// Layout describes one archive of files. It is the zero value for a dump, and for an archive of version 1.5.0 or before.
type Layout struct {
	Places []Subtree `json:"places,omitempty"`
	// Apart names what is below the archive's paths, and is left out because another series saves it.
	Apart   []string `json:"apart,omitempty"`
	Project Project  `json:"project,omitzero"`
	// Excluded contains the patterns of all that the archive leaves out. Version 1.6.0 didn't record them.
	Excluded []string `json:"excluded,omitempty"`
	// Parents contains the folders above the places.
	Parents []Folder `json:"parents,omitempty"`
	// Users contains the owners of the files, up to MaxUsers. It is empty for a stack, because a container knows its users by number.
	Users []User `json:"users,omitempty"`
	// Accepted is the size of the series' last small backup that somebody accepted.
	Accepted *Accepted `json:"accepted,omitempty"`
	// BeginsAnew is true if the archive shrank because whole places are gone. Earlier sizes then no longer count.
	BeginsAnew bool `json:"begins_anew,omitempty"`
}

// Folder is a directory that an archive doesn't contain, and that a restore may have to create.
type Folder struct {
	Path string `json:"path"`
	// Owner contains the numbers of the user and the group, and Names their names, each with a colon between the two. Mode is in octal.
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

// Accepted is a small size that somebody accepted, and that stays normal for a series.
type Accepted struct {
	Size    int64 `json:"size"`
	IsEmpty bool  `json:"is_empty,omitempty"`
}

// Subtree is a place: a part of an archive that can be missing by itself. That is a configured path, a direct child of a root such as
// /var/www, a mounted disk, or a folder, file or volume of a stack. Its figures leave out the places below it.
type Subtree struct {
	// Path contains no links. Link is the path in the config, if that was a link to Path.
	Path string `json:"path"`
	Link string `json:"link,omitempty"`
	// Mount is the mount point of the place's filesystem, unless that is the root.
	Mount    string `json:"mount,omitempty"`
	IsFile   bool   `json:"is_file,omitempty"`
	HasFiles bool   `json:"has_files,omitempty"`
	Bytes    int64  `json:"bytes,omitempty"`
	// Files is 0 in the records of version 1.6.0. Others counts the children of a root that are no places of their own, because of their
	// names or their number.
	Files  int64 `json:"files,omitempty"`
	Others int64 `json:"others,omitempty"`
	// Inode distinguishes a directory that was emptied from one that was made anew. Version 1.6.0 recorded it only for stacks.
	Inode string `json:"inode,omitempty"`
	// Since is when the place began to have files without a break. It is set only where alsbot watches for losses.
	Since time.Time `json:"since,omitzero"`
	// Lost is set if only earlier archives contain the place's files.
	Lost *Loss `json:"lost,omitempty"`

	// Only the places of a stack have the remaining fields.
	Container string  `json:"container,omitempty"`
	Service   string  `json:"service,omitempty"`
	Volume    *Volume `json:"volume,omitempty"`
}

// Loss says when a place lost its files, and which backup is the last that contains them.
type Loss struct {
	At     time.Time `json:"at"`
	Backup string    `json:"backup"`
	// NeedsYou is false for a loss that is probably intended. Such a loss is forgotten after a week.
	NeedsYou bool `json:"needs_you,omitempty"`
	// IsUnmounted is true if the place's disk is no longer mounted.
	IsUnmounted bool `json:"is_unmounted,omitempty"`
}

// IsAnonymous reports whether the place is a volume that gets a new path with each new container.
func (p Subtree) IsAnonymous() bool { return p.Volume != nil && p.Volume.Name == "" }

// Key identifies the place from one backup to the next. That is its path, except for an anonymous volume, whose path changes.
func (p Subtree) Key() string {
	if p.IsAnonymous() {
		return p.Container + ":" + p.Volume.Target
	}
	return p.Path
}

// IsMostlyMissingIn reports whether a folder with some numbers of files and bytes lacks more than half of the place's files or bytes.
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

// Lost returns the places whose files only earlier archives contain.
func (l Layout) Lost() (lost []Subtree) {
	for _, place := range l.Places {
		if place.Lost != nil {
			lost = append(lost, place)
		}
	}
	return lost
}

// HasOnlyLosses reports whether the archive lost all files that its series had, as the first archive of a rebuilt host does.
func (l Layout) HasOnlyLosses() bool {
	hasOwnFiles := slices.ContainsFunc(l.Places, func(p Subtree) bool { return p.HasFiles && p.Lost == nil })
	return len(l.Lost()) > 0 && !hasOwnFiles
}

// Accepting returns the layout without the losses that somebody accepted. backup is the ID of the last backup that contains their files.
func (l Layout) Accepting(backup string) Layout {
	isAccepted := func(p Subtree) bool { return p.Lost != nil && p.Lost.Backup == backup }
	l.Places = slices.DeleteFunc(slices.Clone(l.Places), isAccepted)
	return l
}
