package roll

import (
	"slices"

	"alsbot/internal/model"
)

// This file contains what a plan does about the host on which alsbot runs. alsbot reboots that host only with os.reboot_self.

// isOwnHost reports whether a boot ID is that of the alsbot host. An unknown ID isn't.
func isOwnHost(c model.Cluster, id string) bool {
	return id != "" && (id == c.OwnBootID || id == c.SystemdBootID)
}

// rebootsSelf reports whether os.reboot_self lets alsbot reboot a node even if it runs on that node.
func rebootsSelf(c model.Cluster, node string) bool {
	return c.SelfReboot.HoldsOn(c.StepNode(node))
}

// withOwnHostLast reorders the work of a roll, so that the host on which alsbot itself runs goes last if it may be rebooted.
// No other host is worked on at the same time. byNode contains the results of Checks by node, whose boot IDs identify that host.
func withOwnHostLast(p *model.Plan, c model.Cluster, byNode map[string]model.Results, turns []Turn) []Turn {
	rebootsOwnHost := func(t Turn) bool {
		mayReboot := slices.ContainsFunc(t.Steps, func(s model.Step) bool { return s.Reboots })
		return mayReboot && isOwnHost(c, bootID(c, byNode[c.StepNode(t.Node)], t.Node))
	}
	i := slices.IndexFunc(turns, rebootsOwnHost)
	if i < 0 {
		return turns
	}

	p.Roll.OwnHost = turns[i].Node
	if !slices.Contains(p.Roll.Alone, p.Roll.OwnHost) {
		p.Roll.Alone = append(p.Roll.Alone, p.Roll.OwnHost)
	}
	return slices.Concat(turns[:i], turns[i+1:], turns[i:i+1])
}

// noteOwnHost warns approvers that alsbot may reboot its own host. That host doesn't always go last: like any host, it goes first if
// it has to be brought back, or has to try a version again.
func noteOwnHost(p *model.Plan, turns []Turn) {
	i := slices.IndexFunc(turns, func(t Turn) bool { return t.Node == p.Roll.OwnHost })
	if i < 0 {
		return
	}

	text := model.NodeName(p.Roll.OwnHost) + " is alsbot's own host"
	if i > 0 && i == len(turns)-1 {
		text += ", and goes last"
	}

	p.Findings.Add(model.Finding{Level: model.Warn, Key: "roll-own-host", Subjects: []string{p.Roll.OwnHost},
		Text: text + ". alsbot is away while it reboots, and checks it afterwards"})
}

// AllowSelf says how to let alsbot reboot a node that it doesn't reboot because it runs there. The advice is empty if the node is
// excluded from reboots for another reason, or if os.reboot_self already allows the reboot.
func AllowSelf(c model.Cluster, node string) model.Advice {
	switch {
	case neverReboots(c, node), rebootsSelf(c, node):
		return model.Advice{}
	case c.SelfReboot.IsSet:
		return model.Advise("To let alsbot reboot it, set os.reboot_self: true in every cluster that lists it.")
	}
	return model.Advise("To let alsbot reboot it, set os.reboot_self: true.")
}
