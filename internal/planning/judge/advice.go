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

// undoAdvice offers the command that undoes a request. words are the words of that command, or nil if there is none.
func undoAdvice(r model.Request, c model.Cluster, words []string) model.Advice {
	if words == nil {
		return model.Advice{}
	}

	next := model.OfferTo("undo this", c.Command(r.WithNode(words...)...))
	next.Undo = true
	return next
}

// nextStep returns the one thing that a person should do after a failed run. misses lists where the cluster differs from the desired state.
// An unreachable node, a role in the wrong state, or a maintenance mode that was left on comes before another try.
// wording.Again is the operation's own advice for that try.
func nextStep(c model.Cluster, p model.Plan, misses []state.Miss, wording Wording) model.Advice {
	// The operation said why its change didn't begin or continue, and has its own advice for that.
	if wording.Halted != "" {
		return wording.Again
	}
	if slices.ContainsFunc(misses, func(miss state.Miss) bool { return miss.Found.Value == katoGone }) {
		return fixKatoGone
	}

	roles := sortMissedRoles(misses)
	modeFix := maintenanceAdvice(c, misses)
	switch {
	case len(roles.silentNodes) > 0:
		nodes := prose.UpToThree(prose.Unique(roles.silentNodes))
		return model.Offer("Check the connection to "+nodes+", then type %s.", c.Command("status")).And(modeFix)
	case len(roles.toStart) > 0 && p.Action().Roles == model.StartsRoles:
		return model.OfferTo("try again", c.RoleCommands("start", roles.toStart)...).And(modeFix)
	case len(roles.toStart) > 0:
		start := c.RoleCommands("start", roles.toStart)
		logs := probe.LogsCommand(c, roles.toStart[0])
		return model.Advise("Type %s, or first %s to see why.", start, logs).WithOffers(append(start, logs)...).And(modeFix)
	case len(roles.toStop) > 0:
		return model.OfferTo("try again", c.RoleCommands("stop", roles.toStop)...)
	case roles.hasUnknown && onlyRoles(misses):
		return model.OfferTo("check", c.Command("status"))
	}

	return modeFix.Or(wording.Again).Or(model.ReadOutput)
}

// missedRoles contains the roles that aren't in their desired state, by what a person has to do about them.
type missedRoles struct {
	silentNodes     []string // silentNodes contains the node of each role whose node doesn't answer.
	toStart, toStop []model.RoleOnNode
	hasUnknown      bool // hasUnknown is true if the state of some other role is unknown.
}

// sortMissedRoles sorts the roles that aren't in their desired state after a run by what a person has to do about them:
// check their node, start them, or stop them. misses lists all differences from the desired state.
func sortMissedRoles(misses []state.Miss) (roles missedRoles) {
	hasWrongRoleList := slices.ContainsFunc(groupMisses(misses), missGroup.isRoleList)
	for _, miss := range misses {
		subject := miss.Desired.Subject
		if subject.Kind != model.SubjectRole {
			continue
		}

		group := missGroup{Miss: miss}
		role := model.RoleOnNode{Role: subject.Name, Node: subject.Node}
		switch {
		case group.silent():
			roles.silentNodes = append(roles.silentNodes, subject.Node)
		case group.followsRoleList() && hasWrongRoleList:
			// A role that wasn't added or removed needs no advice to start or stop it.
		case miss.Found.Value == "", miss.Desired.Value == "":
			// An empty value couldn't be read.
			roles.hasUnknown = true
		case miss.Desired.Value == "running":
			roles.toStart = append(roles.toStart, role)
		case miss.Desired.Value == "stopped":
			roles.toStop = append(roles.toStop, role)
		}
	}

	return roles
}

// maintenanceAdvice says how to correct maintenance mode if a run left it in the wrong state, or how to check it if it is unknown.
// misses lists where the cluster differs from the desired state. The advice is empty if none of them is about the mode.
func maintenanceAdvice(c model.Cluster, misses []state.Miss) (advice model.Advice) {
	for _, miss := range misses {
		if miss.Desired.Subject.Kind != subjectMode {
			continue
		}

		if miss.Found.Value == "" {
			// The mode couldn't be read.
			advice = model.OfferTo("check", c.Command("maintenance", "status"))
		} else {
			advice = model.OfferTo("turn maintenance mode "+miss.Desired.Value, c.Command("maintenance", miss.Desired.Value))
		}
	}
	return advice
}

// causeFirst puts "Find the cause first" before an advice that only repeats the failed command, because that command would fail again.
// It returns any other advice unchanged, and also the advice after a cancelled step.
func causeFirst(next model.Advice, c model.Cluster, p model.Plan, rs model.Results, misses []state.Miss) model.Advice {
	// Commands are the commands that the advice mentions, and Offers are those that it offers to run.
	if len(next.Offers) == 0 {
		return next
	}
	firstOffer := next.Offers[0]
	repeatsCommand := firstOffer == next.Commands[0] && strings.HasPrefix(firstOffer, p.Operation+" ")
	if !repeatsCommand || slices.ContainsFunc(rs, wasCancelled) {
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
