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

// This file plans the comparison of a plain host with its baseline. Package baseline has the rules, and the worker inspects the host.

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

// baselineStep returns the step that records the baseline of a host before the work of its turn.
func baselineStep(host string) model.Step {
	s := stepBaseline.Probe(host, []string{"baseline"})
	s.Patience = othersPatience
	return s
}

// startsServices is the last argument of a comparison step that may start a stopped service once, and restart the service behind a
// lost site once.
const startsServices = "start"

// compareStep returns the step that waits until a host has the services, ports and mounts again that it had before the work.
// With mayStart, the step also starts a stopped service once. It waits for at least twice roll.observe, because a crash loop needs that
// long to show.
func compareStep(c model.Cluster, host string, mayStart bool) model.Step {
	s := stepCompare.Probe(host, []string{"compare"})
	s.Patience = max(2*RulesOf(c).Observe, longestPatience(c))
	if mayStart {
		s.Name += ", and start a stopped service once"
		s.Argv = append(s.Argv, startsServices)
	}
	return s
}

// WatchOf returns the watch for the step s, which waits until a host has the services, ports and mounts of its baseline b again.
// The host is still drained then, so only the sites that answer during a drain count. The caller sets the watch's IsTrial.
func WatchOf(c model.Cluster, s model.Step, b baseline.Baseline) *baseline.Watch {
	mayStart := slices.Contains(s.Argv, startsServices)
	return &baseline.Watch{Rules: RulesOf(c), Baseline: b.While(baseline.Drained), Patience: s.Patience,
		NeverStart: NeverRestarted(c, s.Node), OnlyTries: !mayStart, MayRestart: mayStart}
}

// InspectProbe returns the probe that runs a command of package baseline on a host.
func InspectProbe(host string, argv []string) model.Step {
	return probeInspect.Probe(host, argv).Tolerated()
}

// ObservationIn reads the result of an InspectProbe. If the probe failed, or its output was cut, the observation only says so.
func ObservationIn(r model.Result) baseline.Observation {
	if why, failed := failure.Why(r, failure.ExpectationOf(model.Step{})); failed {
		return baseline.Observation{Unread: why.Reason}
	}
	if r.Cut {
		return baseline.Observation{Gaps: []baseline.Gap{baseline.TooMany}}
	}
	return baseline.Read(r.Output)
}

// ObservationOf returns what the InspectProbe of a host observed.
func ObservationOf(rs model.Results, host string) baseline.Observation {
	r, _ := rs.Of(probeInspect, host)
	return ObservationIn(r)
}

// TakeBaseline records what works on a host just before a roll's work there: its services, ports, mounts and sites. The host has to get
// this baseline back afterwards. held is the baseline that is stored from an earlier run which failed on the host, or nil.
func TakeBaseline(c model.Cluster, r turn.Roll, host string, observation baseline.Observation, held *baseline.Baseline) baseline.Check {
	check := observation.Precheck(RulesOf(c))
	check.Inherited = held != nil
	check.OldCode = observation.OldCode()
	// systemd didn't answer, so the host gets no baseline.
	if !observation.HasUnits() {
		return check
	}

	// A service that ran when the roll started belongs to the baseline, even if it is crashing or has failed by now.
	hasDrainSteps := len(c.Roll.Drain) > 0
	due := observation.CrashingAmong(r.NotedOn(host), RulesOf(c))
	if !hasDrainSteps { // A service that a drain step stopped may count as failed.
		due = append(due, observation.FailedAmong(r.NotedOn(host))...)
	}

	taken := baseline.Take(observation, RulesOf(c), due...)
	// Add the sites that answered when the roll started, and those that the roll has to bring back.
	taken.AddNoted(slices.Concat(r.SitesOn(host), r.RevivesSites[host]), observation, hasDrainSteps)
	if held != nil {
		taken.Keep(*held, observation)
	}

	// The services that the roll exists to restart or to bring back have to run afterwards.
	taken.Request(r.Unit, observation)
	for _, unit := range r.Revives[host] {
		taken.Request(unit, observation)
	}

	check.Baseline = &taken
	return check
}

// heldBaseline returns the services, ports, mounts and sites that a host had before an earlier run left it unfinished, and the ID of that
// run. The host's record holds this baseline until the host is back at it. held is nil if there is none.
func heldBaseline(c model.Cluster, host string) (held *baseline.Baseline, run string) {
	item, isUnfinished := machine.Record{Items: leftItems(c, host)}.Find(machine.Unfinished)
	if !isUnfinished || !Compares(c) {
		return nil, ""
	}

	if held = c.History.Machines[host].Baseline; held != nil {
		// Keep only the sites that have to answer in the host's present state, drained or in service.
		held = new(held.While(stageOf(c, host)))
	}
	return held, item.Run
}

// heldProbes returns a probe for each of some hosts that an earlier run left unfinished. The probe inspects the services and sites that
// the host had before that run, to see whether they are back.
func heldProbes(c model.Cluster, hosts ...string) (probes []model.Step) {
	for _, host := range hosts {
		if held, _ := heldBaseline(c, host); held != nil {
			subjects := append(held.Subjects(), held.Sites.Repeats()...)
			probes = append(probes, probeHeld.Probe(host, baseline.PrecheckCommand(subjects...)).Tolerated())
		}
	}
	return probes
}

// hostsNotBackAtBaseline returns those of some hosts that still lack something, such as a service, that they had before an earlier run
// failed there. rs contains the results of heldProbes, which inspect those hosts.
func hostsNotBackAtBaseline(c model.Cluster, rs model.Results, hosts []string) (failedHosts []failedHost) {
	for _, host := range hosts {
		held, _ := heldBaseline(c, host)
		if held == nil {
			continue
		}

		result, _ := rs.Of(probeHeld, host)
		if result.Trouble != "" { // A host that doesn't answer has a finding of its own.
			continue
		}
		if lost, _ := held.Compare(ObservationIn(result), c.Roll.Ignore); len(lost) > 0 {
			failedHosts = append(failedHosts, failedHost{host, lost})
		}
	}

	return failedHosts
}

// noteLacking lists in a plan the hosts that an earlier run broke, and that still lack something, such as a service.
// The roll counts them as out of service.
func noteLacking(p *model.Plan, c model.Cluster, rs model.Results) {
	p.Roll.Lacking = slices.Clone(c.History.Rolls.FailedHosts)
	if !p.Roll.Compares {
		return
	}
	for _, failed := range hostsNotBackAtBaseline(c, rs, without(c.NodeNames(), p.Roll.Lacking)) {
		p.Roll.Lacking = append(p.Roll.Lacking, failed.host)
	}
}

// mayRepair reports whether a host's turn may repair what an earlier run of the same command broke there. That is so if the roll
// restarts a service, which may follow a repair by hand, or brings new packages to a host that lost a service.
func mayRepair(p model.Plan, host string) bool {
	// Unit is the service that the roll restarts.
	if p.Roll.Unit != "" {
		return true
	}

	// A step that a cancel must wait for (Finishes) is taken for an installation.
	installs := func(s model.Step) bool { return s.Finishes && s.Node == host }
	return slices.Contains(p.Roll.Lacking, host) && slices.ContainsFunc(p.Steps, installs)
}

// stillLacking returns the finding that stops a plan if one of some hosts still lacks something, such as a service, that it had before an
// earlier run failed there. The finding is about the first such host. It offers a repair, an acknowledgement, or a change of the config.
func stillLacking(c model.Cluster, rs model.Results, hosts ...string) (f model.Finding, lacks bool) {
	failedHosts := hostsNotBackAtBaseline(c, rs, hosts)
	if len(failedHosts) == 0 {
		return f, false
	}

	host, lost := failedHosts[0].host, failedHosts[0].lost
	_, run := heldBaseline(c, host)

	// Acknowledging the run also releases the versions that are held back because of the host.
	accept := "To accept " + host + " as it is"
	for _, item := range c.History.Open {
		isSuspectUpdate := item.Kind == machine.Suspect && !item.OfOldCode
		if isSuspectUpdate && item.Node == host {
			accept = "To accept " + host + " as it is, and to let other hosts get " + prose.UpToThree(item.Subjects)
		}
	}

	repair := fixOfLoss(c, failedHosts, "")
	if item, _ := c.History.Machines[host].Find(machine.Unfinished); item.Repair != "" {
		repair = model.OfferTo("repair "+host, model.Typed(item.Repair))
	}

	fix := repair.
		And(model.Advise("%s, type %s.", accept, model.Typed("acknowledge "+run))).
		And(model.Advise("%s.", configHint(lost)))
	return model.Finding{Level: model.Stop, Key: FindingUnhealthy, Subjects: []string{host},
		Text: "Run " + run + " stopped at " + host + ", and " + LostClause("there", lost), Fix: fix}, true
}

// stopIfStillLacking stops a plan that would only put a host back in service, while the host still lacks something that an earlier run
// broke, such as a service. A host with work to do doesn't stop the plan, because the work may repair the host.
func stopIfStillLacking(p *model.Plan, c model.Cluster, rs model.Results, turns []Turn) {
	var withoutWork []string
	for _, t := range turns {
		if len(t.Steps) == 0 {
			withoutWork = append(withoutWork, t.Node)
		}
	}

	finding, lacks := stillLacking(c, rs, withoutWork...)
	if !lacks {
		return
	}

	if p.Roll.Unit != "" { // The restart of a service on another host may be the repair.
		finding.Fix = finding.Fix.And(model.Advise("To go on without it, add --skip %s.", finding.Subjects[0]))
	}

	p.Findings.Add(finding)
}

// noteIgnored adds roll.ignore to the facts of a plan, so that an approval depends on what the comparison leaves out.
func noteIgnored(p *model.Plan, c model.Cluster) {
	if p.Roll.Compares && len(c.Roll.Ignore) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "roll-ignore", Name: "not compared", Value: prose.JoinAll(c.Roll.Ignore)})
	}
}

// Restarted returns, by host, the short names of the long-running services that got new processes without a reboot.
func Restarted(rs model.Results) map[string][]string {
	restarted := map[string][]string{}
	rebooted := map[string]bool{}
	for _, result := range rs {
		if result.Reboot.State == turn.Rebooted {
			rebooted[result.Node] = true
		}
		if result.Key == stepCompare.Key && !rebooted[result.Node] {
			restarted[result.Node] = shortNames(result.Services.RestartedServices())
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
