package archives

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"alsbot/backups"
)

// timeAlone matches what follows the cluster's name in a name that alsbot gave. Another
// cluster's name may begin with this one's.
var timeAlone = regexp.MustCompile(`^\d{8}T\d{6}Z(\.suspect)?\.tgz$`)

// LocalName returns the name of an archive's copy on the alsbot host. alsbot
// names every copy itself: two archives to which people gave one name cannot
// collide there, and retention may remove any copy.
func LocalName(a backups.Archive) string {
	name := path.Base(a.Path)
	if rest, own := strings.CutPrefix(name, "helion-export-"+a.Cluster+"-"); own && timeAlone.MatchString(rest) {
		return name
	}
	return OwnCopyName(a)
}

// fileEnd matches the endings that a copy of a file keeps: they say what opens it.
var fileEnd = regexp.MustCompile(`^\.[A-Za-z0-9]{1,16}$`)

func OwnCopyName(a backups.Archive) string {
	suspect := ""
	if a.Verdict == backups.Suspect || a.AcceptedBy != "" { // a copy from before the acceptance has this name
		suspect = ".suspect"
	}
	end := ".tgz"
	if a.File != "" {
		if end = path.Ext(a.Path); !fileEnd.MatchString(end) {
			end = ".file"
		}
	}
	return fmt.Sprintf("helion-export-%s-%s-%s%s%s", a.Cluster, a.Run, a.Taken().UTC().Format(ExportTime), suspect, end)
}

const ExportTime = "20060102T150405Z"
