package archives

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"alsbot/backups"
	"alsbot/internal/model"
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

// OwnCopyName returns a name for a copy that is unique to the archive: it has the cluster, the run ID and the time.
func OwnCopyName(a backups.Archive) string {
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
	return fmt.Sprintf("%s-%s-%s-%s%s%s", prefix, a.Cluster, a.Run, a.Taken().UTC().Format(ExportTime), suspect, end)
}

// ExportTime is the layout of the time in the file names of archives.
const ExportTime = "20060102T150405Z"
