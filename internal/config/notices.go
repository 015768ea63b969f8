package config

import (
	"slices"
	"time"
)

// Notice sets when a run's requester is mentioned in a channel. An edit of the
// run's message notifies no one.
type Notice struct {
	Channel string        `koanf:"channel"` // Channel is an ID, or "*" for every channel without its own entry.
	Mention []string      `koanf:"mention"` // Mention lists the final states at which the requester is mentioned.
	After   time.Duration `koanf:"after"`   // A run that takes longer than After always mentions the requester. 0 turns that off.
	// OwnersOf has the clusters whose outages are announced there, for the owners of their apps.
	OwnersOf []string `koanf:"owners_of" json:",omitempty"`
}

const everyChannel = "*"

var usualNotice = Notice{After: time.Minute, Mention: []string{"rejected", "expired", "void", "failed", "lost", "unconfirmed"}}

// ends are the states in which a run can end.
var ends = []string{"succeeded", "unconfirmed", "failed", "cancelled", "lost", "rejected", "expired", "void"}

// NoticeIn returns the rules for mentions in a channel: its own entry, or else the entry for every channel.
func (c *Config) NoticeIn(channel string) Notice {
	var found Notice
	if len(c.Notices) > 0 && !slices.ContainsFunc(c.Notices, func(n Notice) bool { return len(n.OwnersOf) == 0 }) {
		found = usualNotice // An entry that only adds a channel for owners must not turn mentions off.
	}

	for _, n := range c.Notices {
		if len(n.OwnersOf) > 0 && n.Mention == nil && n.After == 0 { // the entry says nothing about mentions
			continue
		}
		if n.Channel == channel {
			return n
		}
		if n.Channel == everyChannel {
			found = n
		}
	}

	return found
}

// OwnersOf returns the channels of those who own a cluster's apps.
func (c *Config) OwnersOf(cluster string) (channels []string) {
	for _, n := range c.Notices {
		if slices.Contains(n.OwnersOf, cluster) {
			channels = append(channels, n.Channel)
		}
	}
	return channels
}

// ChannelsOf returns the channels that get messages about a cluster, sorted and each once.
func (c *Config) ChannelsOf(cluster Cluster) []string {
	all := append(c.OwnersOf(cluster.Name), cluster.Channel, cluster.Approvals)
	for _, s := range c.Schedules {
		if c.ScheduleCovers(s, cluster.Name) {
			all = append(all, s.Channel)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(channel string) bool { return channel == "" })
}

func (r *report) checkNotices(c *Config) {
	for i, n := range c.Notices {
		p := at("notices", i)
		r.required(p+".channel", n.Channel)
		r.checkClusterList(c, p+".owners_of", n.OwnersOf)

		// The channel may be "*", unless it is for owners: their announcements need a real channel.
		if n.Channel != everyChannel || len(n.OwnersOf) > 0 {
			r.checkChannel(p+".channel", n.Channel)
		}

		r.unique(p+".channel", "notices", n.Channel)
		for k, state := range n.Mention {
			r.oneOf(at(p+".mention", k), state, ends...)
		}
	}
}
