package archives

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// IsConfigured reports whether the config still has a backup's host, and for the file of a source also that source on that host.
func IsConfigured(c model.Cluster, a backups.Archive) bool {
	if a.Source == nil {
		return !HasLeft(c, a)
	}
	n, isListed := c.Node(a.Node)
	return isListed && slices.ContainsFunc(c.Sources, func(s source.Source) bool { return s.IsOn(a.Node, n.Roles) && s.Covers(*a.Source) })
}
