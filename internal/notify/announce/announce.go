// Package announce posts what concerns alsbot itself, and no single cluster.
package announce

import (
	"errors"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Everywhere posts a text once in every channel that belongs to a cluster. Without Slack, the text goes into the log.
func Everywhere(tx store.Tx, cfg *config.Config, row runs.Outgoing) (err error) {
	row.Kind = runs.PostChannel
	var told []string
	for _, c := range cfg.Clusters {
		if (c.Channel != "" || !cfg.HasSlack()) && !slices.Contains(told, c.Channel) {
			told = append(told, c.Channel)
			row.Cluster = c.Name
			err = errors.Join(err, runs.Post(tx, row))
		}
	}
	return err
}
