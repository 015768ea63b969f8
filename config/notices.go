package config

import (
	"slices"
	"time"
)

// Notice sets when a run's requester is mentioned in a channel. An edit of the
// run's message notifies no one.
type Notice struct {
	Channel string        `koanf:"channel"` // an ID, or "*" for every channel without an entry of its own
	Mention []string      `koanf:"mention"` // the ends at which they are mentioned
	After   time.Duration `koanf:"after"`   // and any end that comes later than this; 0 is never
}

const everyChannel = "*"

// ends are the states in which a run can end.
var ends = []string{"succeeded", "unconfirmed", "failed", "cancelled", "lost", "rejected", "expired", "void"}

// NoticeIn returns what counts in a channel.
func (c *Config) NoticeIn(channel string) Notice {
	var found Notice
	for _, n := range c.Notices {
		if n.Channel == channel {
			return n
		}
		if n.Channel == everyChannel {
			found = n
		}
	}
	return found
}

// ChannelsOf returns the channels that hear of a cluster.
func (c *Config) ChannelsOf(cluster Cluster) []string {
	all := []string{cluster.Channel, cluster.Approvals}
	for _, s := range c.Schedules {
		if s.Cluster == "" || s.Cluster == cluster.Name {
			all = append(all, s.Channel)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(channel string) bool { return channel == "" })
}

func (r *report) checkNotices(notices []Notice) {
	for i, n := range notices {
		p := at("notices", i)
		r.required(p+".channel", n.Channel)
		if n.Channel != everyChannel {
			r.channel(p+".channel", n.Channel)
		}
		r.unique(p+".channel", "notices", n.Channel)
		for k, state := range n.Mention {
			r.oneOf(at(p+".mention", k), state, ends...)
		}
	}
}
