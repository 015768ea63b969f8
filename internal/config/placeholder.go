package config

import (
	"slices"
	"strings"
)

// shortestID is how many characters Slack's IDs have at least.
const shortestID = 9

// Placeholders finds values that are still those of config.example.yaml. It returns the keys of such tokens, and the Slack IDs that
// are too short to be real.
func (c *Config) Placeholders() (tokens, ids []string) {
	c.eachSecret(func(key string, s Secret) {
		if strings.HasSuffix(s.Reveal(), "-example") {
			tokens = append(tokens, key)
		}
	})

	var all []string
	for _, cl := range c.Clusters {
		all = append(all, cl.Channel, cl.Approvals)
	}

	for _, s := range c.Schedules {
		all = append(all, s.Channel)
	}

	for _, id := range append(all, c.members()...) {
		if id != "" && id != "*" && len(id) < shortestID && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}

	return tokens, ids
}
