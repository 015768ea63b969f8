package runs

import (
	"maps"

	"alsbot/als"
)

// BriefWithoutTime is Brief without --at, for a place that shows the time beside the command.
func (r Run) BriefWithoutTime() string {
	r.Request.Flags = maps.Clone(r.Request.Flags)
	delete(r.Request.Flags, als.FlagAt)
	return r.Brief()
}
