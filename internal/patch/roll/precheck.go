package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/prose"
)

// This file finds the restarts and reboots that would fail, for a plan and again for each guarded step.

// PrecheckProbes returns the probes that inspect the services of some hosts before a roll. ReadPrecheck reads their results.
func PrecheckProbes(c model.Cluster, hosts []string) (probes []model.Step) {
	if !Compares(c) {
		return nil
	}
	for _, host := range hosts {
		probes = append(probes, InspectProbe(host, PrecheckCommand(c, host)))
	}
	return probes
}

// Precheck contains, for each host that was inspected, its restart risks and what can't be compared there.
type Precheck map[string]baseline.Check

// ReadPrecheck reads the results of PrecheckProbes, which inspect hosts before a roll. For each host it returns what wouldn't survive a
// restart, what can't be checked, and which services the roll may restart as a repair.
func ReadPrecheck(c model.Cluster, rs model.Results) Precheck {
	checks := Precheck{}
	for _, result := range rs {
		if result.Key != probeInspect.Key {
			continue
		}

		observation := ObservationIn(result)
		rules := RulesOf(c)
		neverRestarted := NeverRestarted(c, result.Node)
		check := observation.Precheck(rules)
		check.Restartable = observation.Restartable(rules, neverRestarted)
		check.MayLoseRaces = observation.MayLoseRaces(rules, neverRestarted)
		checks[result.Node] = check
	}

	return checks
}

// ServicesIn returns, by host, the services that the checks of a plan observed. A site that failed is returned as unknown: only
// `status` reports that a site failed, because it knows what alsbot's own work explains.
func ServicesIn(rs model.Results) map[string]baseline.Services {
	servicesByHost := map[string]baseline.Services{}
	for _, result := range rs {
		if result.Key != probeInspect.Key && result.Key != probeHeld.Key {
			continue
		}

		observation := ObservationIn(result)
		if !observation.HasUnits() {
			continue
		}

		services := observation.Services().Excusing(func(baseline.Site) bool { return true })
		if result.Key == probeHeld.Key { // That probe asks only the sites of a baseline, and not all sites of the host.
			services.HasSites = false
		}
		servicesByHost[result.Node] = services
	}

	return servicesByHost
}

// RisksMet returns, for each host, the restart risks that held back a restart or a reboot, such as a service with a broken config.
// Only the first step that ran into any counts. That is enough, because a reboot comes before the restarts, and has their risks too.
func RisksMet(rs model.Results) Precheck {
	met := Precheck{}
	for _, result := range rs {
		// The step that notes the services before the work lists the risks too, but it restarts nothing.
		ranIntoRisks := result.Key != stepBaseline.Key && len(result.Services.RestartRisks) > 0
		isFirst := len(met[result.Node].RestartRisks) == 0
		if ranIntoRisks && isFirst {
			met[result.Node] = result.Services
		}
	}
	return met
}

// ForbidsReboot reports whether a host has a restart risk, so that a reboot would lose something.
func (checks Precheck) ForbidsReboot(host string) bool { return len(checks[host].RestartRisks) > 0 }

// Findings returns a warning, with its fix, for each restart risk of some hosts, such as a service with a broken config.
// consequence says what alsbot does about a risk, as in "The reboot was left out there". If it returns "", the risk doesn't matter on
// that host. Hosts with the same risk and the same consequence share a warning.
func (checks Precheck) Findings(hosts []string, consequence func(host string, risk baseline.RestartRisk) string) (found []model.Finding) {
	type riskGroup struct{ key, consequence string }
	var groups []riskGroup
	firstRisk := map[riskGroup]baseline.RestartRisk{}
	hostsIn := map[riskGroup][]string{}
	for _, host := range hosts {
		for _, risk := range checks[host].RestartRisks {
			group := riskGroup{key: riskPrefix + string(risk.Kind) + ":" + risk.Name, consequence: consequence(host, risk)}
			if group.consequence == "" {
				continue
			}
			if risk.Port != 0 {
				group.key += fmt.Sprint(":", risk.Port)
			}

			if hostsIn[group] == nil {
				groups = append(groups, group)
				firstRisk[group] = risk
			}
			hostsIn[group] = append(hostsIn[group], host)
		}
	}

	for _, group := range groups {
		risk, affected := firstRisk[group], hostsIn[group]
		found = append(found, model.Finding{Level: model.Warn, Key: group.key, Subjects: affected, Volatile: true,
			Text: riskClause(risk, nodeList(affected)) + ". " + group.consequence, Fix: fixOfRisk(risk, affected...)})
	}
	return found
}

// riskPrefix begins the key of a finding about a restart risk.
const riskPrefix = "hazard:"

// IfRebooted says what a reboot does to a host with a restart risk.
func IfRebooted(risk baseline.RestartRisk) string { return risk.Words("").IfRebooted }

// riskClause describes a restart risk. hosts is the text that names the hosts which have it.
func riskClause(risk baseline.RestartRisk, hosts string) string {
	if risk.Kind == baseline.BadRestart {
		return prose.Capitalized(failedhost.RestartRiskClause(risk, hosts))
	}
	return risk.Words("on " + hosts).Clause
}

// fixOfRisk says how to remove something that makes a restart unsafe, such as a broken config. It offers roll.ignore too, because the
// usual fix is wrong for a service that a cluster manager controls.
func fixOfRisk(risk baseline.RestartRisk, hosts ...string) model.Advice {
	// A restart would load a version with which another host failed.
	if risk.Kind == baseline.BadRestart {
		return failedhost.Fix(risk, hosts)
	}
	words := risk.Words("")
	return model.Advise("%s, or add %s to roll.ignore.", fixOf(words), words.Entry)
}

// fixOf returns the fix for a loss or a restart risk as advice, with its command if it has one.
func fixOf(words baseline.Words) model.Advice {
	if words.Command == "" {
		return model.Advice{Text: words.Fix}
	}
	return model.Advise(words.Fix, model.Typed(words.Command))
}

// BlockingRisks returns those of a host's restart risks, such as a service with a broken config, that the step s would run into.
// A risk doesn't block if approvers accepted it, or if the step replaces all package versions that cause it.
func BlockingRisks(r turn.Roll, s model.Step, risks []baseline.RestartRisk) (blocking []baseline.RestartRisk) {
	replaces := func(cause baseline.FailedRestart) bool { return installsOtherVersion(s, cause) }
	for _, risk := range risks {
		isAccepted := slices.ContainsFunc(r.Accepted[s.Node], risk.Is)
		if isAccepted || risk.EndsWith(replaces) {
			continue
		}

		// The step's guard says what matters. A reboot (SkipsReboot) runs into every risk. A restart of services (ExemptsUnits) runs into
		// those that forbid a restart. A step that names units or packages (StopsTurn) runs into the risks of those.
		switch {
		case s.Guard == turn.SkipsReboot,
			s.Guard == turn.ExemptsUnits && risk.ForbidsRestart(),
			s.Guard == turn.StopsTurn && namesUnitOrPackage(s, risk):
			blocking = append(blocking, risk)
		}
	}

	return blocking
}

// installsOtherVersion reports whether a step has an argument NAME=VERSION that replaces the version with which a restart failed.
func installsOtherVersion(s model.Step, failed baseline.FailedRestart) bool {
	for _, arg := range s.Argv {
		parts := strings.Split(arg, "=")
		if len(parts) < 2 {
			continue
		}

		name, version := parts[0], parts[1]
		if name == failed.Package() && name+" "+version != failed.Version {
			return true
		}
	}
	return false
}

// namesUnitOrPackage reports whether the arguments of a step contain one of the units of a risk, or one of its packages in the
// form NAME=VERSION.
func namesUnitOrPackage(s model.Step, risk baseline.RestartRisk) bool {
	for _, arg := range s.Argv {
		if slices.Contains(risk.Units, arg) {
			return true
		}
		if name, _, isPackage := strings.Cut(arg, "="); isPackage && slices.Contains(risk.Packages, name) {
			return true
		}
	}
	return false
}

// StopIfBlocked stops a plan if one of its steps would restart a service that wouldn't start again, for example with a broken config.
// Only steps with the guard StopsTurn count, because the others just leave the restart or the reboot out.
func (checks Precheck) StopIfBlocked(p *model.Plan) {
	for _, step := range p.Steps {
		risks := BlockingRisks(*p.Roll, step, checks[step.Node].RestartRisks)
		if step.Guard == turn.StopsTurn && len(risks) > 0 {
			p.Findings.Stop(riskClause(risks[0], step.Node)+". It wouldn't start again", fixOfRisk(risks[0], step.Node))
			return
		}
	}
}

// CheckLine tells approvers in one line what alsbot checks after its work on each host, as in "Checks services, ports and mounts."
// It adds what alsbot may restart as a repair, and what it can't check. It returns "" on ALS, whose requests speak of roles.
func (checks Precheck) CheckLine(c model.Cluster, p model.Plan) string {
	if !c.IsHosts() {
		return ""
	}

	hosts := p.FactByKey(FactOrder).Items()
	checked := append(checks.comparedParts(c, p, hosts), healthCheckNames(c, hosts)...)
	what := cmp.Or(english.WordSeries(checked, "and"), "only that each host answers")

	clauses := []string{"Checks " + what + askedClause(p.Roll, hosts)}
	clauses = append(clauses, checks.restartClauses(p, hosts)...)
	clauses = append(clauses, checks.raceClauses(p, hosts)...)
	clauses = append(clauses, checks.gapClauses(hosts)...)
	clauses = append(clauses, checks.unseenClauses(hosts)...)
	return strings.Join(clauses, ". ") + "."
}

// comparedParts names the kinds of things that a roll compares on some hosts before and after its work, for a sentence to approvers.
// If the comparison is off, or no host has systemd, that is at most the service that the roll restarts.
func (checks Precheck) comparedParts(c model.Cluster, p model.Plan, hosts []string) []string {
	hasSystemd := func(host string) bool { return !slices.Contains(checks[host].Gaps, baseline.NoSystemd) }
	hasContainers := func(noted turn.Noted) bool { return slices.ContainsFunc(noted.Services, baseline.IsContainer) }
	hasBaselines := Compares(c) && slices.ContainsFunc(hosts, hasSystemd)
	switch {
	case hasBaselines && slices.ContainsFunc(p.Roll.Noted, hasContainers):
		return []string{"services", "containers", "ports", "mounts"}
	case hasBaselines:
		return []string{"services", "ports", "mounts"}
	case p.Roll.Unit != "":
		return []string{baseline.Short(p.Roll.Unit)}
	}
	return nil
}

// healthCheckNames returns the quoted name of the config's health check for some hosts. If there are several, it returns one entry
// that counts them.
func healthCheckNames(c model.Cluster, hosts []string) (names []string) {
	for _, task := range c.Roll.Healthy {
		isForAnyHost := slices.ContainsFunc(hosts, func(host string) bool { return isFor(c, task, host) })
		if checksItsOwnHost(task) || isForAnyHost {
			names = append(names, "“"+task.Name+"”")
		}
	}

	if len(names) > 1 {
		return []string{prose.Count(len(names), "health check")}
	}
	return names
}

// gapClauses says what a roll can't check on some hosts, with one clause for each reason, such as a Docker that doesn't answer.
// A last clause names the services whose config can't be tested.
func (checks Precheck) gapClauses(hosts []string) []string {
	// The callback says where a reason applies, as in "on web1", or returns "" if it applies nowhere.
	clauses := baseline.GapClauses(func(gap baseline.Gap) string {
		var withGap []string
		for _, host := range hosts {
			if slices.Contains(checks[host].Gaps, gap) {
				withGap = append(withGap, host)
			}
		}
		if len(withGap) == 0 {
			return ""
		}
		return "on " + nodeList(withGap)
	})

	var untested, untestedOn []string
	for _, host := range hosts {
		if len(checks[host].Untested) > 0 {
			untested = append(untested, shortNames(checks[host].Untested)...)
			untestedOn = append(untestedOn, host)
		}
	}

	if len(untestedOn) > 0 {
		clauses = append(clauses, "The config of "+prose.Series(prose.Unique(untested))+" can't be tested on "+nodeList(untestedOn))
	}
	return clauses
}
