package config

import (
	"slices"
)

// This file decides whether alsbot runs with Slack. A config that sets any key for Slack needs the tokens too. Otherwise an
// installation whose tokens got lost would start, and would notify nobody.

// HasSlack reports whether alsbot connects to Slack. Without Slack, only the command line and the schedules can run a command.
func (c *Config) HasSlack() bool { return !c.withoutSlack }

// slackKey returns the first key that only makes sense with Slack, or "" if the config has none. tree contains the keys that the file
// and the environment set, without the defaults.
func (c *Config) slackKey(tree map[string]any) string {
	for _, section := range []string{"slack", "http", "access", "notices"} {
		if tree[section] != nil {
			return section
		}
	}

	if len(c.Admin.Users) > 0 {
		return "admin.users"
	}

	for i, cl := range c.Clusters {
		switch key := at("clusters", i); {
		case cl.Channel != "":
			return key + ".channel"
		case cl.Approvals != "":
			return key + ".approvals"
		case len(cl.Access.Viewer)+len(cl.Access.Operator)+len(cl.Access.Approver) > 0:
			return key + ".access"
		}
	}

	if i := slices.IndexFunc(c.Schedules, func(s Schedule) bool { return s.Channel != "" }); i >= 0 {
		return at("schedules", i) + ".channel"
	}
	return ""
}
