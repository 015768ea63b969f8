package archives

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// timestampSuffix matches what follows the cluster's name in a file name that alsbot chose. The prefix alone is not enough,
// because one cluster's name may begin with another's.
var timestampSuffix = regexp.MustCompile(`^\d{8}T\d{6}Z(\.suspect)?\.tgz$`)

// LocalName returns the name of an archive's copy on the alsbot host. alsbot
// names every copy itself: two archives to which people gave one name cannot
// collide there, and retention may remove any copy.
func LocalName(a backups.Archive) string {
	name := path.Base(a.Path)
	if rest, own := strings.CutPrefix(name, "helion-export-"+a.Cluster+"-"); own && timestampSuffix.MatchString(rest) {
		return name
	}
	return OwnCopyName(a)
}

// fileExtension matches the extensions that a copy keeps, so that people can tell the file's format.
var fileExtension = regexp.MustCompile(`^\.[A-Za-z0-9]{1,16}$`)

// CopyName returns the name of a new copy in a location. That of a host's file also has the host, and the database or path.
func CopyName(a backups.Archive) string {
	if a.File == "" || !model.IsHostName(a.Node) {
		return OwnCopyName(a)
	}
	return nameWith(a, fmt.Sprintf("%s-%.*s-%s", a.Cluster, MaxInCopyName, a.Node, Slug(a.File, MaxInCopyName)))
}

// MaxInCopyName is how many bytes the name of a copy has of its host, and of its series.
const MaxInCopyName = 60

var unfitForFileName = regexp.MustCompile(`[^A-Za-z0-9_]+`)

// Slug returns the name of a series as a part of a file's name, with at most so many bytes.
func Slug(name string, most int) string {
	return fmt.Sprintf("%.*s", most, strings.ToLower(strings.Trim(unfitForFileName.ReplaceAllString(name, "-"), "-")))
}

// OwnCopyName returns a name that is unique to the archive: it has the cluster, the run ID and the time.
func OwnCopyName(a backups.Archive) string { return nameWith(a, a.Cluster) }

func nameWith(a backups.Archive, about string) string {
	suspect := ""
	// An accepted archive keeps the suffix, because its earlier copies already have it.
	if a.Verdict == backups.Suspect || a.AcceptedBy != "" {
		suspect = ".suspect"
	}

	end := ".tgz"
	if a.File != "" {
		end = path.Ext(a.Path)
		if !fileExtension.MatchString(end) {
			end = ".file"
		}
	}

	prefix := "helion-export"
	if a.File != "" && model.IsHostName(a.Node) {
		prefix = "alsbot-backup"
	}
	return fmt.Sprintf("%s-%s-%s-%s%s%s", prefix, about, a.Run, a.Taken().UTC().Format(ExportTime), suspect, end)
}

// ExportTime is the layout of the time in the file names of archives.
const ExportTime = "20060102T150405Z"
