package config

import (
	"slices"
	"strings"
)

// shortestID is the least number of characters in a real Slack ID.
const shortestID = 9

// Placeholders finds values that are still those of config.example.yaml. It returns the keys of such tokens, and the Slack IDs that
// are too short to be real.
func (c *Config) Placeholders() (tokens, ids []string) {
	c.eachSecret(func(key string, s Secret) {
		if strings.HasSuffix(s.Reveal(), "-example") {
			tokens = append(tokens, key)
		}
	})

	var configured []string
	for _, cl := range c.Clusters {
		configured = append(configured, cl.Channel, cl.Approvals)
	}

	for _, s := range c.Schedules {
		configured = append(configured, s.Channel)
	}

	configured = append(configured, c.members()...)
	for _, id := range configured {
		isTooShort := id != "" && id != "*" && len(id) < shortestID
		if isTooShort && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}

	return tokens, ids
}
