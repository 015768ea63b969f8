package roll

import (
	"slices"

	"alsbot/internal/model"
)

// This file has what a plan does about the alsbot host, which only os.reboot_self lets it reboot.

// isOwnHost reports whether a boot ID is that of the alsbot host. An unknown ID isn't.
func isOwnHost(c model.Cluster, id string) bool {
	return id != "" && (id == c.OwnBootID || id == c.SystemdBootID)
}

func rebootsSelf(c model.Cluster, node string) bool {
	return c.SelfReboot.HoldsOn(c.StepNode(node))
}

// withOwnHostLast moves the turn that may reboot the alsbot host to the end, and lets it go alone.
func withOwnHostLast(p *model.Plan, c model.Cluster, byNode map[string]model.Results, turns []Turn) []Turn {
	i := slices.IndexFunc(turns, func(t Turn) bool {
		return slices.ContainsFunc(t.Steps, func(s model.Step) bool { return s.Reboots }) &&
			isOwnHost(c, bootID(c, byNode[c.StepNode(t.Node)], t.Node))
	})

	if i < 0 {
		return turns
	}

	p.Roll.OwnHost = turns[i].Node
	if !slices.Contains(p.Roll.Alone, p.Roll.OwnHost) {
		p.Roll.Alone = append(p.Roll.Alone, p.Roll.OwnHost)
	}
	return slices.Concat(turns[:i], turns[i+1:], turns[i:i+1])
}

// noteOwnHost tells approvers that alsbot may reboot its own host. Like any host, that one goes first if it has to be brought back,
// or has to try a version again.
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

// AllowSelf says how to let alsbot reboot a node that it has spared as its own host. It is empty if that isn't why.
func AllowSelf(c model.Cluster, node string) model.Advice {
	switch {
	case neverReboots(c, node), rebootsSelf(c, node):
		return model.Advice{}
	case c.SelfReboot.IsSet:
		return model.Advise("To let alsbot reboot it, set os.reboot_self: true in every cluster that lists it.")
	}
	return model.Advise("To let alsbot reboot it, set os.reboot_self: true.")
}
