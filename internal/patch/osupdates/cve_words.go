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
	source := a.sources[0]
	switch a.Cause {
	case ReplacedFile:
		return "an older " + source + " still runs in " + prose.Series(a.users())
	case Interpreter:
		return prose.Series(a.users()) + " started before " + source + " was installed"
	case AnyProgram:
		return "running programs may have read the old files of " + source
	case NeedsBoot:
		return source + " takes effect at the next boot"
	case OtherKernel:
		return "only a kernel that doesn't run names the ID"
	case Guest:
		return "the microcode comes from the machine that hosts it"
	case UnreadProcesses:
		return "not all processes could be read"
	default:
		return ""
	}
}

// users returns the names of the services and processes that run or may run older code, sorted and each once.
func (a fixAnswer) users() (names []string) {
	for _, p := range a.In {
		hasUnit := p.Unit != "-" && slices.Contains([]apt.ProcessOwner{apt.InService, apt.InSession, apt.InMachine}, p.Owner)
		switch {
		case isService(p), isUserManager(p):
			names = append(names, baseline.Short(p.Unit))
		case hasUnit:
			names = append(names, p.Command+" ("+p.Unit+")")
		default:
			names = append(names, p.Command)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// isUserManager reports whether a process is a user's own systemd, or its helper. The units of that user's services have the same
// prefix, followed by a slash and their own name.
func isUserManager(p apt.Process) bool {
	return strings.HasPrefix(p.Unit, "user@") && !strings.Contains(p.Unit, "/")
}

// isService reports whether a restart of its unit ends a process. A process that cron or a login started outlives such a restart.
func isService(p apt.Process) bool {
	unit := baseline.Short(p.Unit)
	startsOthers := slices.Contains([]string{"ssh", "sshd", "cron", "atd"}, unit)
	mayOutliveRestart := startsOthers && !strings.HasPrefix(p.Command, unit)
	return p.Owner == apt.InService && !mayOutliveRestart
}

// restartableUnits returns the systemd units that run, or may run, code from before a fix, and for which alsbot can offer its `restart`
// command. It leaves out jobs, and units that are unsafe or forbidden to restart. It returns none on an ALS cluster.
func (a fixAnswer) restartableUnits(c model.Cluster) (units []string) {
	if !c.IsHosts() {
		return nil
	}

	for _, p := range a.In {
		isExcluded := p.Job || baseline.Unsafe.HasUnit(p.Unit) || roll.NeverRestarted(c, a.node.listedName).HasUnit(p.Unit)
		if !isService(p) || isExcluded {
			continue
		}

		// The offer must be a command that a person can type.
		if model.CheckForm("UNIT", model.KindUnit, p.Unit) == nil {
			units = append(units, p.Unit)
		}
	}
	return units
}

// isInstallableFix reports whether an update is a security update that isn't held back.
func isInstallableFix(u apt.Update) bool { return u.Security && u.Held == "" }

// unnamedClauses returns further sentences for the nodes on which no changelog names a CVE: which security updates may contain the fix
// all the same, and which releases no longer get fixes.
func unnamedClauses(c model.Cluster, nodes []node) (clauses []string) {
	if waiting, nodeNames := updateNames(nodes, func(u apt.Update) bool { return u.Security }); len(waiting) > 0 {
		clauses = append(clauses, prose.CountIs(len(waiting), "security update")+" waiting on "+prose.NameOrCount(nodeNames, "node")+
			", and may have the fix")
	}

	var sourcesWithoutIDs []string
	for _, n := range nodes {
		for _, u := range n.Updates {
			fixes := n.fixesOf(c, u.Package)
			lacksIDs := fixes.LacksIDs || len(fixes.CVEs) == 0
			if u.Security && lacksIDs {
				sourcesWithoutIDs = append(sourcesWithoutIDs, n.sourceOf(u.Package))
			}
		}
	}

	if len(sourcesWithoutIDs) > 0 {
		clauses = append(clauses, "There are fixes without an ID for "+series(sourcesWithoutIDs))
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

// cveAdvice says what to do about the CVE id. answers contains the nodes by the state of the fix, and the worst state decides.
func cveAdvice(r model.Request, c model.Cluster, id string, answers map[model.FixState][]fixAnswer) model.Advice {
	waiting := answers[model.FixWaiting]
	canInstallFix := slices.ContainsFunc(waiting, func(a fixAnswer) bool { return !a.held })
	notRunning := installedButNotRunning(answers)
	installable, _ := updateNames(nodesOf(answers[model.FixUnnamed]), isInstallableFix)

	switch {
	case canInstallFix:
		fixesCVE := func(n node, u apt.Update) bool { return n.fixesAny([]string{id}, u) }
		return offerInstall(r, c, nodesOf(waiting), fixesCVE, id)
	case len(waiting) > 0:
		return model.OfferTo("see what the fix waits for", command(r, c, "os", "status"))
	case len(notRunning) > 0:
		return adviceToRun(r, c, notRunning)
	case len(answers[model.FixUnknown]) > 0:
		return model.OfferTo("ask again", command(r, c, "os", "status", id))
	case len(installable) > 0:
		tracker := checkTheID
		tracker.Buttons = &model.Buttons{Text: tracker.Text}
		return offerInstall(r, c, nodesOf(answers[model.FixUnnamed]), isSecurity).And(tracker)
	case len(answers[model.FixUnnamed]) > 0:
		return model.Advise("The fix may not be released yet, or a changelog may leave the ID out.").And(checkTheID)
	}

	return model.Advice{}
}

// adviceToRun says how to get an installed fix running. notRunning contains the answers of the nodes on which the fix doesn't run yet,
// and must not be empty. The advice is for the first of these nodes, and for the others that need the same restart.
func adviceToRun(r model.Request, c model.Cluster, notRunning []fixAnswer) model.Advice {
	first := notRunning[0]
	n := first.node
	units := first.restartableUnits(c)
	// first.In contains the processes that may run the code from before the fix, and first.users() their names.
	hasNoProcess := len(first.In) == 0
	rebootWouldHelp := hasNoProcess || containsAny(first.users(), n.OldCode.Names(apt.NeedsReboot))
	hasMoreThanJobs := slices.ContainsFunc(first.In, func(p apt.Process) bool { return !p.Job })

	switch {
	case first.Cause == OtherKernel:
		return askTheTracker
	case first.Cause == Guest:
		return model.Advise("Update the microcode of that machine.")
	// `os patch` would restart one of these services.
	case containsAny(first.users(), n.restartable()):
		return oldCodeAdvice(r, c, []node{n})
	case needsReboot(n) && rebootWouldHelp:
		return rebootAdvice(r, c, []node{n})
	case hasNoProcess:
		return rebootAnyway(c, n)
	case !hasMoreThanJobs:
		return model.Advise("Let the job end, and ask again.")
	// An interpreter may still have the old modules loaded.
	case first.Cause == Interpreter && len(units) > 0:
		unit := slices.Min(units)
		var hosts []string
		for _, a := range notRunning {
			if slices.Contains(a.restartableUnits(c), unit) && len(hosts) < model.FewHosts {
				hosts = append(hosts, a.node.listedName)
			}
		}
		return model.OfferTo("be sure", c.Command("restart", unit, "--"+model.FlagNode, strings.Join(hosts, ",")))
	}

	return model.Advise("Restart %s on %s by hand.", prose.Series(first.users()), n.name())
}
