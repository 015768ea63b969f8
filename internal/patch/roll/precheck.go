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

// PrecheckProbes returns the probes that ReadPrecheck needs.
func PrecheckProbes(c model.Cluster, hosts []string) (probes []model.Step) {
	if !Compares(c) {
		return nil
	}
	for _, host := range hosts {
		probes = append(probes, InspectProbe(host, PrecheckCommand(c, host)))
	}
	return probes
}

// Precheck has the hazards and the gaps of each host that was looked at.
type Precheck map[string]baseline.Check

// ReadPrecheck reads the results of PrecheckProbes.
func ReadPrecheck(c model.Cluster, rs model.Results) Precheck {
	f := Precheck{}
	for _, r := range rs {
		if r.Key == probeInspect.Key {
			look := ObservationIn(r)
			check := look.Precheck(RulesOf(c))
			check.Restartable = look.Restartable(RulesOf(c), NeverRestarted(c, r.Node))
			check.MayLoseRaces = look.MayLoseRaces(RulesOf(c), NeverRestarted(c, r.Node))
			f[r.Node] = check
		}
	}

	return f
}

// ServicesIn returns, by host, the services that the looks among a plan's checks have seen. Only `status` finds that a site has
// failed, because it knows what alsbot's own work explains.
func ServicesIn(rs model.Results) map[string]baseline.Services {
	seen := map[string]baseline.Services{}
	for _, r := range rs {
		if r.Key != probeInspect.Key && r.Key != probeHeld.Key {
			continue
		}
		if l := ObservationIn(r); l.HasUnits() {
			services := l.Services().Excusing(func(baseline.Site) bool { return true })
			services.HasSites = services.HasSites && r.Key == probeInspect.Key // The other look has asked only a baseline's sites.
			seen[r.Node] = services
		}
	}

	return seen
}

// RisksMet returns, for each host, the hazards that the first of its guarded steps has run into. A reboot comes before the
// restarts, and has their hazards too.
func RisksMet(rs model.Results) Precheck {
	met := Precheck{}
	for _, r := range rs {
		if r.Key != stepBaseline.Key && len(met[r.Node].RestartRisks) == 0 && len(r.Services.RestartRisks) > 0 {
			met[r.Node] = r.Services
		}
	}
	return met
}

// ForbidsReboot reports whether a host has a hazard.
func (f Precheck) ForbidsReboot(host string) bool { return len(f[host].RestartRisks) > 0 }

// Findings returns a warning for each hazard of some hosts, with its cure. Hosts with the same hazard share one.
// consequence says what alsbot does about a hazard. If it returns "", the hazard doesn't matter on that host.
func (f Precheck) Findings(hosts []string, consequence func(host string, h baseline.RestartRisk) string) (found []model.Finding) {
	type sameness struct{ key, consequence string }
	var order []sameness
	first := map[sameness]baseline.RestartRisk{}
	on := map[sameness][]string{}
	for _, host := range hosts {
		for _, h := range f[host].RestartRisks {
			same := sameness{riskPrefix + string(h.Kind) + ":" + h.Name, consequence(host, h)}
			if h.Port != 0 {
				same.key += fmt.Sprint(":", h.Port)
			}
			if same.consequence == "" {
				continue
			}

			if on[same] == nil {
				order = append(order, same)
				first[same] = h
			}
			on[same] = append(on[same], host)
		}
	}

	for _, same := range order {
		h := first[same]
		found = append(found, model.Finding{Level: model.Warn, Key: same.key, Subjects: on[same], Volatile: true,
			Text: riskClause(h, nodeList(on[same])) + ". " + same.consequence, Fix: fixOfRisk(h, on[same]...)})
	}
	return found
}

// riskPrefix begins the key of a finding about a hazard.
const riskPrefix = "hazard:"

// IfRebooted says what a reboot does to a host with a hazard.
func IfRebooted(h baseline.RestartRisk) string { return h.Words("").IfRebooted }

func riskClause(h baseline.RestartRisk, hosts string) string {
	if h.Kind == baseline.BadRestart {
		return prose.Capitalized(failedhost.RestartRiskClause(h, hosts))
	}
	return h.Words("on " + hosts).Clause
}

// fixOfRisk offers roll.ignore too, because the usual cure is wrong for what a cluster manager owns.
func fixOfRisk(h baseline.RestartRisk, hosts ...string) model.Advice {
	if h.Kind == baseline.BadRestart {
		return failedhost.Fix(h, hosts)
	}
	words := h.Words("")
	return model.Advise("%s, or add %s to roll.ignore.", fixOf(words), words.Entry)
}

func fixOf(words baseline.Words) model.Advice {
	if words.Command == "" {
		return model.Advice{Text: words.Fix}
	}
	return model.Advise(words.Fix, model.Typed(words.Command))
}

// BlockingRisks returns those of a host's hazards that a guarded step would run into.
func BlockingRisks(r turn.Roll, s model.Step, risks []baseline.RestartRisk) (found []baseline.RestartRisk) {
	for _, h := range risks {
		isTouched := func(arg string) bool {
			name, _, _ := strings.Cut(arg, "=")
			return slices.Contains(h.Units, arg) || (name != arg && slices.Contains(h.Packages, name))
		}

		replaces := func(cause baseline.FailedRestart) bool {
			return slices.ContainsFunc(s.Argv, func(arg string) bool {
				words := strings.Split(arg, "=")
				return len(words) > 1 && words[0] == cause.Package() && words[0]+" "+words[1] != cause.Version
			})
		}

		switch {
		case slices.ContainsFunc(r.Accepted[s.Node], h.Is), h.EndsWith(replaces):
		case s.Guard == turn.SkipsReboot,
			s.Guard == turn.ExemptsUnits && h.ForbidsRestart(),
			s.Guard == turn.StopsTurn && slices.ContainsFunc(s.Argv, isTouched):
			found = append(found, h)
		}
	}

	return found
}

// StopIfBlocked stops a plan that has a step at which its turn would stop.
func (f Precheck) StopIfBlocked(p *model.Plan) {
	for _, s := range p.Steps {
		if found := BlockingRisks(*p.Roll, s, f[s.Node].RestartRisks); s.Guard == turn.StopsTurn && len(found) > 0 {
			p.Findings.Stop(riskClause(found[0], s.Node)+". It wouldn't start again", fixOfRisk(found[0], s.Node))
			return
		}
	}
}

// CheckLine says in one line what alsbot checks after each turn of a plan. It returns "" on ALS, whose requests speak of roles.
func (f Precheck) CheckLine(c model.Cluster, p model.Plan) string {
	if !c.IsHosts() {
		return ""
	}

	hosts := p.FactByKey(FactOrder).Items()
	isCompared := func(host string) bool { return !slices.Contains(f[host].Gaps, baseline.NoSystemd) }
	var checked []string
	switch {
	case Compares(c) && slices.ContainsFunc(hosts, isCompared):
		checked = []string{"services", "ports", "mounts"}
		if slices.ContainsFunc(p.Roll.Noted, func(n turn.Noted) bool { return slices.ContainsFunc(n.Services, baseline.IsContainer) }) {
			checked = slices.Insert(checked, 1, "containers")
		}
	case p.Roll.Unit != "":
		checked = []string{baseline.Short(p.Roll.Unit)}
	}

	var own []string
	for _, t := range c.Roll.Healthy {
		if checksItsOwnHost(t) || slices.ContainsFunc(hosts, func(host string) bool { return isFor(c, t, host) }) {
			own = append(own, "“"+t.Name+"”")
		}
	}

	if len(own) > 1 {
		own = []string{prose.Count(len(own), "health check")}
	}

	line := "Checks " + cmp.Or(english.WordSeries(append(checked, own...), "and"), "only that each host answers") + askedClause(p.Roll, hosts)
	clauses := slices.Concat([]string{line}, f.restartClauses(p, hosts), f.raceClauses(p, hosts), f.gapClauses(hosts), f.unseenClauses(hosts))
	return strings.Join(clauses, ". ") + "."
}

// gapClauses says what can't be compared or tested on some hosts.
func (f Precheck) gapClauses(hosts []string) []string {
	clauses := baseline.GapClauses(func(gap baseline.Gap) string {
		on := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !slices.Contains(f[host].Gaps, gap) })
		if len(on) == 0 {
			return ""
		}
		return "on " + nodeList(on)
	})

	var services, on []string
	for _, host := range hosts {
		if len(f[host].Untested) > 0 {
			services = append(services, shortNames(f[host].Untested)...)
			on = append(on, host)
		}
	}

	if len(on) > 0 {
		clauses = append(clauses, "The config of "+prose.Series(prose.Unique(services))+" can't be tested on "+nodeList(on))
	}
	return clauses
}
