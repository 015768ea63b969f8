package judge

import (
	"slices"

	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/prose"
	"alsbot/als/state"
)

// undoAdvice offers the command that undoes a request, if there is one.
func undoAdvice(r kernel.Request, c kernel.Cluster, p kernel.Plan) kernel.Advice {
	var words []string
	if undo := kernel.Lookup(r.Operation).Undo; undo != nil {
		words = undo(r, c, p)
	}
	if words == nil {
		return kernel.Advice{}
	}
	next := kernel.Offer("To undo this, type %s.", c.Command(kernel.WithNode(r, words...)...))
	next.Undo = true
	return next
}

// nextStep returns the one thing to do after a failure. A role that is down, or a mode that is left on, comes before another try.
func nextStep(c kernel.Cluster, misses []state.Miss, end Wording) kernel.Advice {
	if end.Halted != "" {
		return end.Again
	}
	var silent []string
	var mode kernel.Advice
	roles := map[string][]kernel.RoleOnNode{}
	for _, m := range misses {
		switch subject := m.Want.Subject; {
		case m.Found.Value == katoGone:
			return fixKatoGone
		case (missGroup{Miss: m}).silent():
			silent = append(silent, subject.Node)
		case (missGroup{Miss: m}).followsRoleList() && slices.ContainsFunc(groupMisses(misses), missGroup.isRoleList):
		case subject.Kind == kernel.SubjectRole:
			wanted := map[bool]string{true: m.Want.Value}[m.Found.Value != ""]
			roles[wanted] = append(roles[wanted], kernel.RoleOnNode{Role: subject.Name, Node: subject.Node})
		case subject.Kind == subjectMode && m.Found.Value != "":
			mode = kernel.Offer("To turn maintenance mode "+m.Want.Value+", type %s.", c.Command("maintenance", m.Want.Value))
		case subject.Kind == subjectMode:
			mode = kernel.Offer("To check, type %s.", c.Command("maintenance", "status"))
		}
	}
	switch down := roles["running"]; {
	case len(silent) > 0:
		return kernel.Offer("Check the connection to "+prose.UpToThree(prose.Unique(silent))+", then type %s.", c.Command("status")).And(mode)
	case len(down) > 0:
		start, logs := kernel.RoleCommands(c, "start", down), probe.LogsCommand(c, down[0])
		return kernel.Advise("Type %s, or first %s to see why.", start, logs).WithOffers(append(start, logs)...).And(mode)
	case len(roles["stopped"]) > 0:
		return kernel.Offer("To try again, type %s.", kernel.RoleCommands(c, "stop", roles["stopped"])...)
	case len(roles[""]) > 0 && onlyRoles(misses):
		return kernel.Offer("To check, type %s.", c.Command("status"))
	}
	return mode.Or(end.Again).Or(kernel.ReadOutput)
}

// fixKatoGone is the handbook's advice if an upgrade removed kato and did not
// install the new one.
var fixKatoGone = kernel.Advise("On the core, in /s/code/sentinel/cli, run the last %s line of /s/logs/sentinel-cli.log again; "+
	"on Stackato 3.2 run /var/stackato/upgrade/fix-kato.sh.", kernel.Typed("bin/sentinel upgrade …"))
