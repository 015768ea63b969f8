package judge

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// undoAdvice offers the command that undoes a request, if there is one.
func undoAdvice(r model.Request, c model.Cluster, words []string) model.Advice {
	if words == nil {
		return model.Advice{}
	}
	next := model.Offer("To undo this, type %s.", c.Command(r.WithNode(words...)...))
	next.Undo = true
	return next
}

// nextStep returns the one thing to do after a failure. A role that is down, or a mode that is left on, comes before another try.
func nextStep(c model.Cluster, p model.Plan, misses []state.Miss, end Wording) model.Advice {
	// The operation has said why its change didn't begin or continue, and has its own advice for that.
	if end.Halted != "" {
		return end.Again
	}

	var silent []string
	var mode model.Advice
	roles := map[string][]model.RoleOnNode{}
	for _, m := range misses {
		switch subject := m.Desired.Subject; {
		case m.Found.Value == katoGone:
			return fixKatoGone
		case (missGroup{Miss: m}).silent():
			silent = append(silent, subject.Node)
		// A role that wasn't added or removed needs no advice to start or stop it.
		case (missGroup{Miss: m}).followsRoleList() && slices.ContainsFunc(groupMisses(misses), missGroup.isRoleList):
		case subject.Kind == model.SubjectRole:
			wanted := "" // Roles whose state is unknown are collected under "".
			if m.Found.Value != "" {
				wanted = m.Desired.Value
			}
			roles[wanted] = append(roles[wanted], model.RoleOnNode{Role: subject.Name, Node: subject.Node})
		case subject.Kind == subjectMode && m.Found.Value != "":
			mode = model.Offer("To turn maintenance mode "+m.Desired.Value+", type %s.", c.Command("maintenance", m.Desired.Value))
		case subject.Kind == subjectMode:
			mode = model.Offer("To check, type %s.", c.Command("maintenance", "status"))
		}
	}

	switch down := roles["running"]; {
	case len(silent) > 0:
		return model.Offer("Check the connection to "+prose.UpToThree(prose.Unique(silent))+", then type %s.", c.Command("status")).And(mode)
	case len(down) > 0 && p.Action().Roles == model.StartsRoles:
		return model.Offer("To try again, type %s.", c.RoleCommands("start", down)...).And(mode)
	case len(down) > 0:
		start := c.RoleCommands("start", down)
		logs := probe.LogsCommand(c, down[0])
		return model.Advise("Type %s, or first %s to see why.", start, logs).WithOffers(append(start, logs)...).And(mode)
	case len(roles["stopped"]) > 0:
		return model.Offer("To try again, type %s.", c.RoleCommands("stop", roles["stopped"])...)
	case len(roles[""]) > 0 && onlyRoles(misses):
		return model.Offer("To check, type %s.", c.Command("status"))
	}

	return mode.Or(end.Again).Or(model.ReadOutput)
}

// causeFirst puts the search for the cause before an advice that only repeats the failed command, which would fail in the same way.
// A cancelled command needs no such search.
func causeFirst(next model.Advice, c model.Cluster, p model.Plan, rs model.Results, misses []state.Miss) model.Advice {
	repeats := len(next.Offers) > 0 && next.Offers[0] == next.Commands[0] && strings.HasPrefix(next.Offers[0], p.Operation+" ")
	if !repeats || slices.ContainsFunc(rs, wasCancelled) {
		return next
	}

	logs := c.Command("logs", "kato")
	if len(p.Steps) > 0 && kato.IsIP(p.Steps[0].Node) {
		logs = c.Command("logs", "kato", "--node", p.Steps[0].Node)
	}
	if role, down := firstRoleDown(misses); down {
		logs = probe.LogsCommand(c, role)
	}

	return model.Offer("Find the cause first: type %s.", logs).And(next)
}

func wasCancelled(r model.Result) bool { return r.CauseCode() == cause.Cancelled }

// fixKatoGone is the handbook's advice if an upgrade removed kato and did not
// install the new one.
var fixKatoGone = model.Advise("On the core, in /s/code/sentinel/cli, run the last %s line of /s/logs/sentinel-cli.log again; "+
	"on Stackato 3.2 run /var/stackato/upgrade/fix-kato.sh.", model.Typed("bin/sentinel upgrade …"))
