package backup

import (
	"strconv"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
)

// SpaceAfter returns how many bytes are left for further backups after a backup run, for each node that reported the number.
func SpaceAfter(r model.Request, rs model.Results) map[string]int64 {
	space := map[string]int64{}
	for _, result := range rs {
		reported := ""
		// Plain hosts report the space during their backup, and ALS nodes in a probe after the export.
		if r.Operation == archives.TakeSources {
			reported = model.KeyValues(result.Output)["roomleft"]
		} else if result.Key == probeTargetAfter.Key && len(r.Args) == 0 { // An export to a FILE replaces that file.
			reported = model.KeyValues(result.Output)["free"]
		}
		if bytes, err := strconv.ParseInt(reported, 10, 64); err == nil {
			space[result.Node] = bytes
		}
	}

	return space
}
