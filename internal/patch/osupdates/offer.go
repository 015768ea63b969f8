package osupdates

import (
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/expedite"
)

// This file makes the button with which a read offers to install the updates that it found.

// offerInstall offers to install the updates of the nodes that match isWanted. args contains the packages or the CVE ID that choose
// these updates, and is empty for all security updates. If the cluster has a stage, package expedite chooses the next step.
func offerInstall(r model.Request, c model.Cluster, nodes []node, isWanted func(node, apt.Update) bool, args ...string) model.Advice {
	var updates []expedite.Update
	seen := map[expedite.Update]bool{}
	for _, n := range nodes {
		for _, u := range n.Updates {
			update := expedite.Update{Software: softwareOf(u.Package), Source: n.sourceOf(u.Package), Release: n.Release.String()}
			if u.Held != "" || seen[update] {
				continue
			}
			if isWanted(n, u) && !isUnknown(n) {
				seen[update] = true
				updates = append(updates, update)
			}
		}
	}

	direct := command(r, c, append([]string{patchName}, args...)...)
	if len(args) == 0 {
		direct = c.ScheduleOr(direct)
	}

	stage := c.Stage
	if stage == nil || len(updates) == 0 {
		return model.OfferTo("install", direct)
	}

	install := model.Request{Operation: patchName, Args: args, Cluster: c.Name, Flags: r.FlagsAmong(model.FlagNode, model.FlagSkip)}
	return expedite.Next(install, *stage, updates).Advice()
}

// isSecurity is the condition for offerInstall that chooses all security updates.
func isSecurity(_ node, u apt.Update) bool { return u.Security }

// NeedsStage reports whether the answer to a request may offer updates, and so needs Cluster.Stage.
func NeedsStage(r model.Request) bool {
	isStatus := r.Definition == "" && r.Operation == Status.Name
	isPatchForCVE := IsPatch(r) && len(cvesOf(r)) > 0
	return isStatus || isPatchForCVE
}
