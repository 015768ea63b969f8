package archives

import (
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// A search tries to find one file in several backups, with a step for each backup. Such a step reads its archive as a stream, on the
// host or from a copy. Its command gets two more arguments, which internal/nodescript/backup/paths/file.sh describes.

// FlagFile makes a restore unpack only one file or folder.
const FlagFile = "file"

// NamesDump identifies the list of choices in a Slack form that contains only the backups of databases.
const NamesDump model.Named = "backup of a database"

// SearchGoesOn is the exit status of a step whose backup lacks the file, or can't be read. Any other end skips the further backups.
const SearchGoesOn = 3

// These are the states that a step of a search prints after it read its archive.
const (
	SearchListed    = "listed"    // The archive contains the file, which isn't unpacked yet.
	SearchFound     = "found"     // The file is unpacked.
	SearchLink      = "link"      // The path, or a folder above it, is a link.
	SearchAmbiguous = "ambiguous" // Several names resemble the typed one.
	SearchAbsent    = "absent"    // The archive lacks the path.
	SearchEmpty     = "empty"     // The path is a folder without files.
	SearchElsewhere = "elsewhere" // The source's path was a link, and nothing shows where it led.
)

const searchKey = "search:"

// SearchID returns the ID of the step that searches a backup.
func SearchID(backup, label string) model.StepID {
	return model.StepID{Key: searchKey + backup, Label: label}
}

// SearchStep returns the step of a search that streams a backup to the command argv on a node.
func SearchStep(a backups.Archive, label, node string, argv []string) model.Step {
	step := SearchID(a.Run, label).Probe(node, argv).Tolerated().WithLimit(FetchLimit)
	step.Load = Delivery{Archive: a}.LoadStep().Load
	return step
}

// IsSearch reports whether a step is one of a search.
func IsSearch(s model.Step) bool { return strings.HasPrefix(s.Key, searchKey) }

const unpackKey = "unpack:"

// UnpackID returns the ID of the nth of a plan's steps that unpack a backup.
func UnpackID(nth int, label string) model.StepID {
	return model.StepID{Key: unpackKey + strconv.Itoa(nth), Label: label}
}

// UnpackStep returns a step that streams a backup to the command argv on a node. That command mostly unpacks what it needs in its first
// pass. Unlike a step that searches several backups for a file, this step never causes other steps to be skipped.
func UnpackStep(nth int, a backups.Archive, label, node string, argv []string) model.Step {
	step := SearchStep(a, label, node, argv)
	step.Key = UnpackID(nth, label).Key
	return step
}

// FindFiles is the name of the operation that searches the backups for the names of files.
const FindFiles = "backups find"

// FindCommand returns the command that searches a cluster's backups for the files whose names contain a text.
func FindCommand(cluster, text string) model.Typed {
	return model.Typed(model.Request{Operation: FindFiles, Args: []string{text}, Cluster: cluster}.Command())
}

const listingKey = "listing:"

// ListingID returns the ID of the step that lists the files in a copy of a backup.
func ListingID(a backups.Archive, label string) model.StepID {
	return model.StepID{Key: listingKey + a.Run, Label: label}
}

// ListingStep returns a step that streams a backup to the command argv on the backup's host, which only lists its files.
func ListingStep(a backups.Archive, label string, argv []string) model.Step {
	step := SearchStep(a, label, a.Node, argv)
	step.Key = ListingID(a, label).Key
	return step
}

// IsListing reports whether a step only lists the files in a copy. Its run reports a copy that it can't read, and goes on.
func IsListing(s model.Step) bool { return strings.HasPrefix(s.Key, listingKey) }

// IsStream reports whether a step reads its archive as a stream.
func IsStream(s model.Step) bool {
	return IsSearch(s) || IsListing(s) || strings.HasPrefix(s.Key, unpackKey)
}
