package osupdates

import (
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/expedite"
)

// This file makes the button with which a read offers the updates that it has found.

// offerInstall offers some updates of the nodes. args has the packages or the CVE ID that choose them, or nothing for all fixes.
func offerInstall(r model.Request, c model.Cluster, nodes []node, isWanted func(node, apt.Update) bool, args ...string) model.Advice {
	var updates []expedite.Update
	seen := map[expedite.Update]bool{}
	for _, n := range nodes {
		for _, u := range n.Updates {
			one := expedite.Update{Software: softwareOf(u.Package), Source: n.sourceOf(u.Package), Release: n.Release.String()}
			if u.Held == "" && !seen[one] && isWanted(n, u) && !isUnknown(n) {
				seen[one] = true
				updates = append(updates, one)
			}
		}
	}

	direct := command(r, c, append([]string{patchName}, args...)...)
	if len(args) == 0 {
		direct = c.ScheduleOr(direct)
	}

	stage := c.Stage
	if stage == nil || len(updates) == 0 {
		return model.Offer("To install, type %s.", direct)
	}

	install := model.Request{Operation: patchName, Args: args, Cluster: c.Name, Flags: r.FlagsAmong(model.FlagNode, model.FlagSkip)}
	return expedite.Next(install, *stage, updates).Advice()
}

func isSecurity(_ node, u apt.Update) bool { return u.Security }

// NeedsStage reports whether the answer to a request may offer updates.
func NeedsStage(r model.Request) bool {
	return r.Definition == "" && r.Operation == Status.Name || IsPatch(r) && len(cvesOf(r)) > 0
}
