package archives

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// IsConfigured reports whether the config still contains a backup's host. For the backup of a database or folder in backup.sources, the
// config must also still back up that data on that host.
func IsConfigured(c model.Cluster, a backups.Archive) bool {
	if a.Source == nil {
		return !HasLeft(c, a)
	}

	host, isListed := c.Node(a.Node)
	if !isListed {
		return false
	}
	return slices.ContainsFunc(c.Sources, func(configured source.Source) bool {
		return configured.IsOn(a.Node, host.Roles) && configured.Covers(*a.Source)
	})
}
