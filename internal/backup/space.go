package backup

import (
	"strconv"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
)

// SpaceAfter returns how many bytes a backup has left for further ones in the backup directory of each node that has said so.
func SpaceAfter(r model.Request, rs model.Results) map[string]int64 {
	space := map[string]int64{}
	for _, res := range rs {
		said := ""
		if r.Operation == archives.TakeSources {
			said = model.KeyValues(res.Output)["roomleft"]
		} else if res.Key == probeTargetAfter.Key && len(r.Args) == 0 { // An export to a FILE replaces that file.
			said = model.KeyValues(res.Output)["free"]
		}
		if bytes, err := strconv.ParseInt(said, 10, 64); err == nil {
			space[res.Node] = bytes
		}
	}

	return space
}
