package archives

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// timestampSuffix matches what follows the cluster's name in a file name that alsbot chose. The prefix alone is not enough,
// because one cluster's name may begin with another's.
var timestampSuffix = regexp.MustCompile(`^\d{8}T\d{6}Z(\.suspect)?\.tgz$`)

// LocalName returns the name of an archive's copy on the alsbot host. The copy keeps the archive's name only if alsbot chose that name.
// So two archives to which people gave the same name cannot collide there, and retention may remove any copy.
func LocalName(a backups.Archive) string {
	name := path.Base(a.Path)
	if rest, hasPrefix := strings.CutPrefix(name, "helion-export-"+a.Cluster+"-"); hasPrefix && timestampSuffix.MatchString(rest) {
		return name
	}
	return OwnCopyName(a)
}

// fileExtension matches the extensions that a copy keeps, so that people can recognize the file's format.
var fileExtension = regexp.MustCompile(`^\.[A-Za-z0-9]{1,16}$`)

// CopyName returns the file name of a backup's new copy in a directory or bucket. For the backup of a plain host, the name also contains
// the host, and the database or path.
func CopyName(a backups.Archive) string {
	// The backup is an export of ALS, or comes from one of its nodes.
	if a.File == "" || !model.IsHostName(a.Node) {
		return OwnCopyName(a)
	}
	label := fmt.Sprintf("%s-%.*s-%s", a.Cluster, MaxInCopyName, a.Node, Slug(a.File, MaxInCopyName))
	return copyNameWith(a, label)
}

// MaxInCopyName limits the bytes that the host takes in the name of a copy, and likewise those that the series takes.
const MaxInCopyName = 60

var unfitForFileName = regexp.MustCompile(`[^A-Za-z0-9_]+`)

// Slug turns the name of a series into a part of a file name: at most maxBytes of lower-case letters, digits, underscores and hyphens.
func Slug(name string, maxBytes int) string {
	slug := unfitForFileName.ReplaceAllString(name, "-")
	slug = strings.ToLower(strings.Trim(slug, "-"))
	return fmt.Sprintf("%.*s", maxBytes, slug)
}

// OwnCopyName returns a name that is unique to the archive: it contains the cluster, the run ID and the time.
func OwnCopyName(a backups.Archive) string { return copyNameWith(a, a.Cluster) }

// copyNameWith returns the file name of a copy: a prefix, the label, the backup's ID and time, and an extension.
func copyNameWith(a backups.Archive, label string) string {
	suspect := ""
	// A suspect archive that an approver accepted keeps the suffix, because its earlier copies already have it.
	if a.Verdict == backups.Suspect || a.AcceptedBy != "" {
		suspect = ".suspect"
	}

	prefix := "helion-export"
	if a.File != "" && model.IsHostName(a.Node) {
		prefix = "alsbot-backup"
	}
	return fmt.Sprintf("%s-%s-%s-%s%s%s", prefix, label, a.Run, a.Taken().UTC().Format(ExportTime), suspect, CopyEnding(a))
}

// CopyEnding returns the end of the name of a backup's copies, which shows the file's format.
func CopyEnding(a backups.Archive) string {
	switch {
	case a.File == "": // The backup is an export of ALS.
		return ".tgz"
	case a.Source != nil && source.CompressionOf(a.Path) == source.Zstd: // The last extension alone wouldn't show what is compressed.
		return a.Source.Ending(source.Zstd)
	case fileExtension.MatchString(path.Ext(a.Path)):
		return path.Ext(a.Path)
	default:
		return ".file"
	}
}

// ExportTime is the layout of the time in the file names of archives.
const ExportTime = "20060102T150405Z"
