package roll

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file makes the hosts and the budget of a run's first plan an upper bound for its later plans.

// Bind keeps a later change of the config from widening a requested roll. It limits the cluster c to the hosts that the run was planned
// for, and to the planned number of hosts that may be out of service at once. It records the differences in c.HostChanges.
// before is the cluster for which the previous plan, c.Planned, was made. replaced contains the hosts whose address or host key changed
// since then. Bind refuses if none of the hosts that the plan works on is left.
func Bind(c *model.Cluster, before model.Cluster, replaced []string) error {
	earlier, present := before.HostChanges, c.NodeNames()
	approved := without(before.NodeNames(), earlier.Added)
	c.HostChanges = turn.HostChanges{
		Retired:  without(slices.Concat(earlier.Retired, approved), present),
		Added:    without(present, approved),
		Replaced: only(present, slices.Concat(earlier.Replaced, replaced)),
	}
	c.Roll.MaxUnavailable = min(c.Roll.MaxUnavailable, c.Planned.Roll.Budget)

	unchanged := without(hostsWithTurns(*c.Planned), c.HostChanges.All())
	if len(unchanged) == 0 {
		return model.Refuse(model.Advice{}, "no host of this request is left: %s", strings.Join(changeSentences(c.HostChanges), ". "))
	}
	return nil
}

// RequirePlannedHosts refuses if a host that has a turn in c.Planned is no longer in the config.
func RequirePlannedHosts(c model.Cluster) error {
	if gone := without(hostsWithTurns(*c.Planned), c.NodeNames()); len(gone) > 0 {
		return model.Refuse(model.Advice{}, "%s", changeSentences(turn.HostChanges{Retired: gone})[0])
	}
	return nil
}

// hostsWithTurns returns the hosts that a plan's roll works on, in their order.
func hostsWithTurns(p model.Plan) (hosts []string) {
	for _, steps := range turnsOf(p) {
		hosts = append(hosts, steps[0].Turn.Node)
	}
	return hosts
}

// changeSentences says which hosts get no turn because the config changed.
func changeSentences(changes turn.HostChanges) (sentences []string) {
	add := func(hosts []string, singular, plural string) {
		if len(hosts) == 1 {
			sentences = append(sentences, hosts[0]+" "+singular)
		} else if len(hosts) > 1 {
			sentences = append(sentences, prose.NameOrCount(hosts, "host")+" "+plural)
		}
	}

	add(changes.Retired, "has left the config", "have left the config")
	add(changes.Replaced, "has another address or host key, and waits for the next request",
		"have other addresses or host keys, and wait for the next request")
	add(changes.Added, "is new, and waits for the next request", "are new, and wait for the next request")
	return sentences
}
