package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file says what the fix of a CVE waits for, and what to do next.

// causeClause says why an installed fix doesn't run, or may not.
func (a fixAnswer) causeClause() string {
	source, users := a.sources[0], a.users()
	return map[Cause]string{
		ReplacedFile:    "an older " + source + " still runs in " + prose.Series(users),
		Interpreter:     prose.Series(users) + " started before " + source + " was installed",
		AnyProgram:      "running programs may have read the old files of " + source,
		NeedsBoot:       source + " takes effect at the next boot",
		OtherKernel:     "only a kernel that doesn't run names the ID",
		Guest:           "the microcode comes from the machine that hosts it",
		UnreadProcesses: "not all processes could be read",
	}[a.Cause]
}

// users names the services and processes that run older code, or may.
func (a fixAnswer) users() (names []string) {
	for _, p := range a.In {
		switch {
		case isService(p), isUserManager(p):
			names = append(names, baseline.Short(p.Unit))
		case p.Unit != "-" && slices.Contains([]apt.ProcessOwner{apt.InService, apt.InSession, apt.InMachine}, p.Place):
			names = append(names, p.Command+" ("+p.Unit+")")
		default:
			names = append(names, p.Command)
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// isUserManager reports whether a process is a user's own systemd, or its helper. The user's services have a longer unit.
func isUserManager(p apt.Process) bool {
	return strings.HasPrefix(p.Unit, "user@") && !strings.Contains(p.Unit, "/")
}

// isService reports whether a process ends with a restart of its unit. What cron or a login has started outlives that.
func isService(p apt.Process) bool {
	unit := baseline.Short(p.Unit)
	startsOthers := slices.Contains([]string{"ssh", "sshd", "cron", "atd"}, unit)
	return p.Place == apt.InService && (!startsOthers || strings.HasPrefix(p.Command, unit))
}

// restartableUnits returns the units among the users of older code for which `restart` can be offered.
func (a fixAnswer) restartableUnits(c model.Cluster) (units []string) {
	for _, p := range a.In {
		isExcluded := p.Job || baseline.Unsafe.HasUnit(p.Unit) || roll.NeverRestarted(c, a.node.listedName).HasUnit(p.Unit)
		if c.IsHosts() && isService(p) && !isExcluded && model.CheckForm("UNIT", model.KindUnit, p.Unit) == nil {
			units = append(units, p.Unit)
		}
	}
	return units
}

func isInstallableFix(u apt.Update) bool { return u.Security && u.Held == "" }

// unnamedClauses says what else is known of the nodes on which no changelog names an ID.
func unnamedClauses(c model.Cluster, nodes []node) (clauses []string) {
	if waiting, on := updateNames(nodes, func(u apt.Update) bool { return u.Security }); len(waiting) > 0 {
		clauses = append(clauses, prose.CountIs(len(waiting), "security update")+" waiting on "+prose.NameOrCount(on, "node")+
			", and may have the fix")
	}

	var silent []string
	for _, n := range nodes {
		for _, u := range n.Updates {
			if fixes := n.fixesOf(c, u.Package); u.Security && (fixes.LacksIDs || len(fixes.CVEs) == 0) {
				silent = append(silent, n.sourceOf(u.Package))
			}
		}
	}

	if len(silent) > 0 {
		clauses = append(clauses, "There are fixes without an ID for "+series(silent))
	}

	// A release without support may never get the fix.
	if ended := endedClause(c, nodes); ended != "" {
		clauses = append(clauses, ended)
	}
	return clauses
}

var (
	askTheTracker = model.Advise("Check your distribution's security tracker.")
	checkTheID    = model.Advise("Check the ID in your distribution's security tracker.")
)

// cveAdvice says what to do about the worst answer.
func cveAdvice(r model.Request, c model.Cluster, id string, answers map[model.FixState][]fixAnswer) model.Advice {
	behind := slices.Concat(answers[model.FixInstalled], answers[model.FixUnsure])
	installable, _ := updateNames(nodesOf(answers[model.FixUnnamed]), isInstallableFix)
	switch {
	case slices.ContainsFunc(answers[model.FixWaiting], func(a fixAnswer) bool { return !a.held }):
		fixesIt := func(n node, u apt.Update) bool { return n.fixesAny([]string{id}, u) }
		return offerInstall(r, c, nodesOf(answers[model.FixWaiting]), fixesIt, id)
	case len(answers[model.FixWaiting]) > 0:
		return model.Offer("To see what the fix waits for, type %s.", command(r, c, "os", "status"))
	case len(behind) > 0:
		return adviceToRun(r, c, behind)
	case len(answers[model.FixUnknown]) > 0:
		return model.Offer("To ask again, type %s.", command(r, c, "os", "status", id))
	case len(installable) > 0:
		tracker := checkTheID
		tracker.Buttons = &model.Buttons{Text: tracker.Text}
		return offerInstall(r, c, nodesOf(answers[model.FixUnnamed]), isSecurity).And(tracker)
	case len(answers[model.FixUnnamed]) > 0:
		return model.Advise("The fix may not be released yet, or a changelog may leave the ID out.").And(checkTheID)
	}

	return model.Advice{}
}

// adviceToRun says how to get an installed fix running on the first of some nodes, and on those that need the same.
func adviceToRun(r model.Request, c model.Cluster, behind []fixAnswer) model.Advice {
	first := behind[0]
	n := first.node
	usedBy := func(services []string) bool {
		return slices.ContainsFunc(first.users(), func(user string) bool { return slices.Contains(services, user) })
	}

	switch units := first.restartableUnits(c); {
	case first.Cause == OtherKernel:
		return askTheTracker
	case first.Cause == Guest:
		return model.Advise("Update the microcode of that machine.")
	case usedBy(n.restartable()):
		return oldCodeAdvice(r, c, []node{n})
	case needsReboot(n) && (len(first.In) == 0 || usedBy(n.OldCode.Names(apt.NeedsReboot))):
		return rebootAdvice(r, c, []node{n})
	case len(first.In) == 0:
		return rebootAnyway(c, n)
	case !slices.ContainsFunc(first.In, func(p apt.Process) bool { return !p.Job }):
		return model.Advise("Let the job end, and ask again.")
	case first.Cause == Interpreter && len(units) > 0:
		unit := slices.Min(units)
		var hosts []string
		for _, a := range behind {
			if slices.Contains(a.restartableUnits(c), unit) && len(hosts) < model.FewHosts {
				hosts = append(hosts, a.node.listedName)
			}
		}
		return model.Offer("To be sure, type %s.", c.Command("restart", unit, "--"+model.FlagNode, strings.Join(hosts, ",")))
	}

	return model.Advise("Restart %s on %s by hand.", prose.Series(first.users()), n.name())
}
