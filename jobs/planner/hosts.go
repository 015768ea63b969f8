package planner

import (
	"context"
	"net"
	"slices"

	"alsbot/executor"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
)

// rollOf converts a cluster's settings for changing its hosts in turns (drain, health checks, undrain) to the type that operations use.
func rollOf(cfg *config.Config, c config.Cluster) model.Roll {
	tasks := func(steps []config.Step) (converted []model.Task) {
		for _, s := range steps {
			t := configured.Task(s, c.SecretOf(s))
			t.On = delegateOf(cfg, c, s)
			t.For = s.For
			converted = append(converted, t)
		}
		return converted
	}

	converted := model.Roll{Drain: tasks(c.Roll.Drain), Healthy: tasks(c.Roll.Healthy), Undrain: tasks(c.Roll.Undrain), Pause: c.Roll.Pause}
	// The budget is how many hosts may be out of service at once.
	if c.Budget() > 1 {
		converted.MaxUnavailable = c.Budget()
	}

	if c.IsHosts() {
		converted.Ignore = c.Roll.Ignore
		converted.Observe = c.Roll.Observe
		converted.Addresses = make(map[string]string, len(c.Hosts))
	}

	for _, h := range c.Hosts {
		converted.Addresses[h.Name], _, _ = net.SplitHostPort(h.Address) // The config has checked the address.
	}

	return converted
}

// delegateOf returns the host that the `on` of a drain, health or undrain step names, such as a load balancer. The result is the name
// that a plan's steps use for that host. It is "" for a step without `on`.
func delegateOf(cfg *config.Config, c config.Cluster, s config.Step) string {
	if s.On == "" {
		return ""
	}

	matches := cfg.Machines().Find(c.Name, s.On)
	switch {
	case len(matches) != 1: // Loading the config refuses this. If it still happens, no host is reached under this name, and the plan stops.
		return s.On
	case matches[0].Cluster == c.Name:
		return matches[0].Node
	}

	return model.OfCluster(matches[0].Node, matches[0].Cluster)
}

// bindHosts keeps a new plan for a host-by-host change (a roll) to the hosts for which people approved it or chose a time.
// If one of those hosts has left the config, only a run that was planned for later goes on without it.
// Any other run is refused, because its people are there to request it again.
func (p *Planner) bindHosts(r runs.Run, c *model.Cluster) error {
	// IsBound is true if the run already has the plan of a roll with something to do.
	if !c.IsHosts() || !roll.IsBound(*c) {
		return nil
	}
	isApprovedOrTimed := p.Rules.NeedsApproval(r) || !gate.TimeOf(r).IsZero()
	if !isApprovedOrTimed {
		return nil
	}

	switch {
	case !c.Later:
		return roll.RequirePlannedHosts(*c)
	case r.State == runs.Running: // The run's hooks have run, so its steps are fixed.
		if err := roll.RequirePlannedHosts(*c); err != nil {
			return err
		}
		return roll.Bind(c, r.Cluster, nil)
	case c.Renewed: // Another alsbot version planned it. Approvers see it anew, with each changed address and host key.
		return roll.Bind(c, r.Cluster, nil)
	}

	return roll.Bind(c, r.Cluster, p.replacedHosts(*c, *r.Plan))
}

// replacedHosts returns the hosts whose address or host keys have changed since a plan was made.
func (p *Planner) replacedHosts(c model.Cluster, plan model.Plan) (replaced []string) {
	for _, planned := range plan.Targets {
		target, err := p.Prober.Target(c, planned.Node)
		if err != nil { // A retired host has no target.
			continue
		}

		hasMoved := reach.TargetOf(planned.Node, target).Addr != planned.Addr
		if hasMoved || !slices.Equal(executor.KnownKeys(target), planned.HostKeys) {
			replaced = append(replaced, planned.Node)
		}
	}
	return replaced
}

// offerOtherHosts improves the advice of a plan that was stopped by unreachable hosts. After their repair, it offers the command
// that goes on without them.
func offerOtherHosts(op model.Operation, req model.Request, c model.Cluster, seen model.Results, plan *model.Plan) {
	startsWithUnreachable := len(plan.Findings) > 0 && plan.Findings[0].Key == probe.FindingUnreachable
	if !c.IsHosts() || !startsWithUnreachable {
		return
	}

	unreachable := plan.Findings[0].Subjects
	takesSkip := takesFlag(op, model.FlagSkip)
	isRoll := takesSkip && plan.Effect != model.Read && (!op.Archives || op.Images)

	var offer model.Advice
	switch {
	case isRoll && !ops.IsUndo(req):
		offer = roll.OfferSkipOfDead(req, c, seen, unreachable)
	case takesSkip:
		offer = roll.OfferSkip(req, c, unreachable)
	case op.Name == hostbackup.Restore.Name:
		offer = hostbackup.OfferCopy(req, c)
	}

	if !offer.Empty() {
		repair := model.Advise("Start or repair %s, and type %s.", prose.UpToThree(unreachable), model.Typed("retry "+c.Run))
		plan.Findings[0].Fix = repair.And(offer)
	}
}

func takesFlag(op model.Operation, name string) bool {
	return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == name })
}

// RequireOperation refuses an operation that a cluster doesn't have. The config may have changed since the request was parsed.
func RequireOperation(op model.Operation, c config.Cluster) error {
	// Some operations need backup.sources, which lists what to back up on plain hosts.
	lacksSources := op.NeedsOwnSources() && c.IsHosts() && !configured.HaveSources(c)
	allowsCluster := len(op.Clusters) == 0 || slices.Contains(op.Clusters, c.Name)
	if op.AvailableOn(configured.Kind(c)) && !lacksSources && allowsCluster {
		return nil
	}
	return &model.Refusal{Text: "@" + c.Name + " has no command `" + op.Name + "`",
		Next: model.Advise("To see the commands that it has, type %s.", model.Typed("help"))}
}

// checkContact stops a procedure from the config that would change plain hosts, if one of them doesn't answer. The procedure's own checks
// may not reach every host, and a run can wait for a host only if planning found it unreachable.
// A procedure that takes its hosts in turns checks their health itself. It returns seen with the new results appended.
func (p *Planner) checkContact(ctx context.Context, op model.Operation, c model.Cluster, plan *model.Plan,
	seen model.Results) (model.Results, error) {
	isProcedure := op.Definition != ""
	changesHosts := c.IsHosts() && plan.Effect != model.Read
	checksHealthItself := len(plan.Health) > 0
	needsCheck := isProcedure && changesHosts && !checksHealthItself
	if !needsCheck || IsStopped(*plan) {
		return seen, nil
	}

	var probes []model.Step
	for _, host := range c.NodeNames() {
		requiresHost := func(s model.Step) bool { return s.Node == host && !s.Tolerate }
		if slices.ContainsFunc(plan.Steps, requiresHost) {
			probes = append(probes, probe.Contact(host))
		}
	}

	answers, err := p.Prober.Probe(ctx, c, probes)
	if err != nil {
		return nil, err
	}

	for _, a := range answers {
		// Trouble says why a command has no exit status, such as a timeout.
		if a.Trouble != "" {
			plan.Findings = append(plan.Findings, model.Finding{Level: model.Stop, Key: "no-contact", Subjects: []string{a.Node},
				Text: a.Node + ": " + a.Trouble, Fix: a.Fix.AsSentence()})
		}
	}

	return slices.Concat(seen, answers), nil
}
