// Package announce posts what concerns alsbot itself, and no single cluster.
package announce

import (
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Everywhere posts a message once in every Slack channel that belongs to a cluster. Without Slack, its text goes into the log.
func Everywhere(tx store.Tx, cfg *config.Config, row runs.Outgoing) error {
	row.Kind = runs.PostChannel
	isPosted := map[string]bool{}
	for _, c := range cfg.Clusters {
		lacksChannel := c.Channel == "" && cfg.HasSlack()
		if lacksChannel || isPosted[c.Channel] {
			continue
		}

		isPosted[c.Channel] = true
		row.Cluster = c.Name
		if err := runs.Post(tx, row); err != nil {
			return err
		}
	}
	return nil
}
