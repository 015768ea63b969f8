package roll

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// This file plans the comparison of a plain host with its baseline. Package baseline has the rules, and the worker takes the looks.

var (
	stepBaseline = model.StepID{Key: "roll-baseline", Label: "note the services, ports and mounts"}
	stepCompare  = model.StepID{Key: "roll-compare", Label: "wait until the services, ports and mounts are back"}
	probeInspect = model.StepID{Key: "roll-look", Label: "read the services"}
	probeHeld    = model.StepID{Key: "roll-held", Label: "read the services that a run has left"}
)

// Compares reports whether a cluster's nodes are compared with their baselines.
func Compares(c model.Cluster) bool { return c.IsHosts() && !RulesOf(c).Ignore.HasAll() }

// RulesOf returns a cluster's settings for the comparison.
func RulesOf(c model.Cluster) baseline.Rules {
	return baseline.Rules{Ignore: c.Roll.Ignore, Observe: cmp.Or(c.Roll.Observe, baseline.UsualObservation),
		FailedRestarts: c.Suspects.Restarts}
}

// NeverRestarted returns the patterns of the units that alsbot neither starts nor restarts on a node. On ALS, kato owns the processes.
func NeverRestarted(c model.Cluster, node string) baseline.Patterns {
	if !c.IsHosts() {
		return baseline.Patterns{"*"}
	}
	return slices.Concat(c.OS.NeverRestart, c.OS.NeverRestartOn[c.StepNode(node)])
}

func baselineStep(host string) model.Step {
	s := stepBaseline.Probe(host, []string{"baseline"})
	s.Patience = othersPatience
	return s
}

// startsServices is the last word of a comparison that starts a stopped service once, and restarts the service behind a lost site once.
const startsServices = "start"

// compareStep returns the step that waits for a host's baseline. A crash loop needs two observations to show.
func compareStep(c model.Cluster, host string, starts bool) model.Step {
	s := stepCompare.Probe(host, []string{"compare"})
	s.Patience = max(2*RulesOf(c).Observe, longestPatience(c))
	if starts {
		s.Name += ", and start a stopped service once"
		s.Argv = append(s.Argv, startsServices)
	}
	return s
}

// WatchOf returns the watch that carries out a step of the phase Compare. The caller sets its IsTrial.
func WatchOf(c model.Cluster, s model.Step, b baseline.Baseline) *baseline.Watch {
	starts := slices.Contains(s.Argv, startsServices)
	return &baseline.Watch{Rules: RulesOf(c), Baseline: b.While(baseline.Drained), Patience: s.Patience,
		NeverStart: NeverRestarted(c, s.Node), OnlyTries: !starts, MayRestart: starts}
}

// InspectProbe returns the probe that runs a command of package baseline on a host.
func InspectProbe(host string, argv []string) model.Step {
	return probeInspect.Probe(host, argv).Tolerated()
}

// ObservationIn reads the result of a InspectProbe.
func ObservationIn(r model.Result) baseline.Observation {
	if f, failed := failure.Why(r, failure.ExpectationOf(model.Step{})); failed {
		return baseline.Observation{Unread: f.Reason}
	}
	if r.Cut {
		return baseline.Observation{Gaps: []baseline.Gap{baseline.TooMany}}
	}
	return baseline.Read(r.Output)
}

// ObservationOf returns what the InspectProbe of a host has seen.
func ObservationOf(rs model.Results, host string) baseline.Observation {
	r, _ := rs.Of(probeInspect, host)
	return ObservationIn(r)
}

// TakeBaseline returns the result of a step of the phase Baseline. held is the baseline in the host's record, or nil.
func TakeBaseline(c model.Cluster, r turn.Roll, host string, l baseline.Observation, held *baseline.Baseline) baseline.Check {
	check := l.Precheck(RulesOf(c))
	check.Inherited = held != nil
	check.OldCode = l.OldCode()
	if !l.HasUnits() {
		return check
	}

	due := l.CrashingAmong(r.NotedOn(host), RulesOf(c))
	if len(c.Roll.Drain) == 0 { // A service that a drain step has stopped may count as failed.
		due = append(due, l.FailedAmong(r.NotedOn(host))...)
	}

	b := baseline.Take(l, RulesOf(c), due...)
	b.AddNoted(slices.Concat(r.SitesOn(host), r.RevivesSites[host]), l, len(c.Roll.Drain) > 0)
	if held != nil {
		b.Keep(*held, l)
	}

	b.Request(r.Unit, l)
	for _, unit := range r.Revives[host] {
		b.Request(unit, l)
	}

	check.Baseline = &b
	return check
}

// heldBaseline returns the baseline that a host had before a run that has ended there, and that run. It returns nil if there is none.
func heldBaseline(c model.Cluster, host string) (held *baseline.Baseline, run string) {
	item, isLeft := machine.Record{Items: leftItems(c, host)}.Find(machine.Unfinished)
	if !isLeft || !Compares(c) {
		return nil, ""
	}
	if held = c.History.Machines[host].Baseline; held != nil {
		held = new(held.While(stageOf(c, host)))
	}
	return held, item.Run
}

// heldProbes returns a look at each of some hosts that has a held baseline.
func heldProbes(c model.Cluster, hosts ...string) (probes []model.Step) {
	for _, host := range hosts {
		if held, _ := heldBaseline(c, host); held != nil {
			probes = append(probes, probeHeld.Probe(host, baseline.PrecheckCommand(append(held.Subjects(), held.Sites.Repeats()...)...)).Tolerated())
		}
	}
	return probes
}

// failedHostsAmong returns those of some hosts that aren't back at their held baselines. rs has the results of heldProbes.
func failedHostsAmong(c model.Cluster, rs model.Results, hosts []string) (failedHosts []failedHost) {
	for _, host := range hosts {
		held, _ := heldBaseline(c, host)
		if held == nil {
			continue
		}

		r, _ := rs.Of(probeHeld, host)
		if r.Trouble != "" { // A host that doesn't answer has a finding of its own.
			continue
		}
		if lost, _ := held.Compare(ObservationIn(r), c.Roll.Ignore); len(lost) > 0 {
			failedHosts = append(failedHosts, failedHost{host, lost})
		}
	}

	return failedHosts
}

// noteLacking lets a roll count the hosts that aren't back at their baselines as out of service.
func noteLacking(p *model.Plan, c model.Cluster, rs model.Results) {
	p.Roll.Lacking = slices.Clone(c.History.Rolls.FailedHosts)
	if !p.Roll.Compares {
		return
	}
	for _, v := range failedHostsAmong(c, rs, without(c.NodeNames(), p.Roll.Lacking)) {
		p.Roll.Lacking = append(p.Roll.Lacking, v.host)
	}
}

// mayRepair reports whether a host's turn may heal what the same command has left there: it restarts a service after a repair by
// hand, or brings new packages to a host that has lost one.
func mayRepair(p model.Plan, host string) bool {
	installs := func(s model.Step) bool { return s.Finishes && s.Node == host }
	return p.Roll.Unit != "" || (slices.Contains(p.Roll.Lacking, host) && slices.ContainsFunc(p.Steps, installs))
}

// stillLacking returns the finding that stops a plan if one of some hosts isn't back at its held baseline.
func stillLacking(c model.Cluster, rs model.Results, hosts ...string) (f model.Finding, lacks bool) {
	failedHosts := failedHostsAmong(c, rs, hosts)
	if len(failedHosts) == 0 {
		return f, false
	}

	host := failedHosts[0].host
	_, run := heldBaseline(c, host)
	accept := "To accept " + host + " as it is"
	for _, item := range c.History.Open {
		if item.Kind == machine.Suspect && item.Node == host && !item.OfOldCode {
			accept = "To accept " + host + " as it is, and to let other hosts get " + prose.UpToThree(item.Subjects)
		}
	}

	return model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{host},
		Text: "Run " + run + " stopped at " + host + ", and " + LostClause("there", failedHosts[0].lost),
		Fix: fixOfLoss(c, failedHosts, "").And(model.Advise("%s, type %s.", accept, model.Typed("acknowledge "+run))).
			And(model.Advise("%s.", configHint(failedHosts[0].lost)))}, true
}

// stopIfStillLacking stops a plan that has no work for a host which isn't back at its baseline. Work may be the host's repair.
func stopIfStillLacking(p *model.Plan, c model.Cluster, rs model.Results, turns []Turn) {
	var idle []string
	for _, t := range turns {
		if len(t.Steps) == 0 {
			idle = append(idle, t.Node)
		}
	}

	f, lacks := stillLacking(c, rs, idle...)
	if !lacks {
		return
	}

	if p.Roll.Unit != "" { // The restart of a service on another host may be the repair.
		f.Fix = f.Fix.And(model.Advise("To go on without it, add --skip %s.", f.Subjects[0]))
	}

	p.Findings.Add(f)
}

// noteIgnored makes an approval depend on what the comparison leaves out.
func noteIgnored(p *model.Plan, c model.Cluster) {
	if p.Roll.Compares && len(c.Roll.Ignore) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "roll-ignore", Name: "not compared", Value: prose.JoinAll(c.Roll.Ignore)})
	}
}

// Restarted returns, by host, the short names of the lasting services that have new processes without a reboot.
func Restarted(rs model.Results) map[string][]string {
	restarted := map[string][]string{}
	rebooted := map[string]bool{}
	for _, r := range rs {
		rebooted[r.Node] = rebooted[r.Node] || r.Reboot.State == turn.Rebooted
		if r.Key == stepCompare.Key && !rebooted[r.Node] {
			restarted[r.Node] = shortNames(r.Services.RestartedServices())
		}
	}
	return restarted
}

func shortNames(units []string) (names []string) {
	for _, unit := range units {
		names = append(names, baseline.Plain(unit))
	}
	return names
}
