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
	// OwnersOf lists the clusters whose outages are announced in the channel, for the owners of their apps.
	OwnersOf []string `koanf:"owners_of" json:",omitempty"`
}

const everyChannel = "*"

var usualNotice = Notice{After: time.Minute, Mention: []string{"rejected", "expired", "void", "failed", "lost", "unconfirmed"}}

// finalStates are the states in which a run can end.
var finalStates = []string{"succeeded", "unconfirmed", "failed", "cancelled", "lost", "rejected", "expired", "void"}

// NoticeIn returns the rules that say when a run's requester is mentioned in a Slack channel: the channel's own entry of `notices`, or
// else the entry for every channel. An entry that only announces outages to the owners of apps (OwnersOf) doesn't count.
func (c *Config) NoticeIn(channel string) Notice {
	var fallback Notice
	isGeneral := func(n Notice) bool { return len(n.OwnersOf) == 0 }
	allAreForOwners := len(c.Notices) > 0 && !slices.ContainsFunc(c.Notices, isGeneral)
	if allAreForOwners {
		fallback = usualNotice // An entry that only adds a channel for owners must not turn mentions off.
	}

	for _, n := range c.Notices {
		setsMentions := n.Mention != nil || n.After != 0
		if !isGeneral(n) && !setsMentions {
			continue
		}
		if n.Channel == channel {
			return n
		}
		if n.Channel == everyChannel {
			fallback = n
		}
	}

	return fallback
}

// OwnersOf returns the channels in which a cluster's outages are announced to the owners of its apps.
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
	channels := append(c.OwnersOf(cluster.Name), cluster.Channel, cluster.Approvals)
	for _, s := range c.Schedules {
		if c.ScheduleCovers(s, cluster.Name) {
			channels = append(channels, s.Channel)
		}
	}

	slices.Sort(channels)
	channels = slices.Compact(channels)
	return slices.DeleteFunc(channels, func(channel string) bool { return channel == "" })
}

// checkNotices checks the list `notices`, which says for each Slack channel when requesters are mentioned, and which outages it announces.
func (r *report) checkNotices(c *Config) {
	for i, n := range c.Notices {
		key := at("notices", i)
		r.required(key+".channel", n.Channel)
		r.checkClusterList(c, key+".owners_of", n.OwnersOf)

		// The channel may be "*", unless it is for owners: their announcements need a real channel.
		if n.Channel != everyChannel || len(n.OwnersOf) > 0 {
			r.checkChannel(key+".channel", n.Channel)
		}

		r.unique(key+".channel", "notices", n.Channel)
		for k, state := range n.Mention {
			r.oneOf(at(key+".mention", k), state, finalStates...)
		}
	}
}
