package planner

import (
	"cmp"
	"context"
	"net"
	"slices"

	"alsbot/executor"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
)

// rollOf converts the roll of a cluster in the config to the type that operations use.
func rollOf(cfg *config.Config, c config.Cluster) model.Roll {
	tasks := func(steps []config.Step) (out []model.Task) {
		for _, s := range steps {
			t := configured.Task(s, c.SecretOf(s))
			t.On = delegateOf(cfg, c, s)
			t.For = s.For
			out = append(out, t)
		}
		return out
	}

	out := model.Roll{Drain: tasks(c.Roll.Drain), Healthy: tasks(c.Roll.Healthy), Undrain: tasks(c.Roll.Undrain), Pause: c.Roll.Pause}
	if c.Budget() > 1 {
		out.MaxUnavailable = c.Budget()
	}

	if c.IsHosts() {
		out.Ignore = c.Roll.Ignore
		out.Observe = c.Roll.Observe
		out.Addresses = make(map[string]string, len(c.Hosts))
	}

	for _, h := range c.Hosts {
		out.Addresses[h.Name], _, _ = net.SplitHostPort(h.Address) // The config has checked the address.
	}

	return out
}

// delegateOf returns the host on which a step of a cluster's roll runs, as steps name it. It returns "" for a step without `on`.
func delegateOf(cfg *config.Config, c config.Cluster, s config.Step) string {
	if s.On == "" {
		return ""
	}

	found := cfg.Machines().Find(c.Name, s.On)
	switch {
	case len(found) != 1: // Loading the config refuses this. Otherwise nothing is reached under this name, and the plan stops.
		return s.On
	case found[0].Cluster == c.Name:
		return found[0].Node
	}

	return model.OfCluster(found[0].Node, found[0].Cluster)
}

// bindHosts keeps a roll to the plain hosts that people have approved, or have planned a time for. Only a run for later goes on without
// a retired host, because the people of any other run are there to request it again. A run whose hooks have run has fixed steps.
func (p *Planner) bindHosts(r runs.Run, c *model.Cluster) error {
	if !c.IsHosts() || !roll.IsBound(*c) || !p.Rules.NeedsApproval(r) && gate.TimeOf(r).IsZero() {
		return nil
	}

	switch {
	case !c.Later:
		return roll.RequirePlannedHosts(*c)
	case r.State == runs.Running:
		return cmp.Or(roll.RequirePlannedHosts(*c), roll.Bind(c, r.Cluster, nil))
	case c.Renewed: // Approvers see the request anew, with each address and host key that has changed.
		return roll.Bind(c, r.Cluster, nil)
	}

	var replaced []string
	for _, planned := range r.Plan.Targets {
		t, err := p.Prober.Target(*c, planned.Node) // A retired host has no target.
		if err == nil && (reach.TargetOf(planned.Node, t).Addr != planned.Addr || !slices.Equal(executor.KnownKeys(t), planned.HostKeys)) {
			replaced = append(replaced, planned.Node)
		}
	}

	return roll.Bind(c, r.Cluster, replaced)
}

// offerOtherHosts lets a plan that unreachable hosts have stopped offer the command that goes on without them.
func offerOtherHosts(op model.Operation, req model.Request, c model.Cluster, seen model.Results, plan *model.Plan) {
	if !c.IsHosts() || len(plan.Findings) == 0 || plan.Findings[0].Key != probe.FindingUnreachable {
		return
	}

	takesSkip := slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == model.FlagSkip })
	var offer model.Advice
	switch {
	case takesSkip && plan.Effect != model.Read && !op.Archives && !osupdates.IsUndo(req): // The operation is a roll, and no repair.
		offer = roll.OfferSkipOfDead(req, c, seen, plan.Findings[0].Subjects)
	case takesSkip:
		offer = roll.OfferSkip(req, c, plan.Findings[0].Subjects)
	case op.Name == hostbackup.Restore.Name:
		offer = hostbackup.OfferCopy(req, c)
	}

	if !offer.Empty() {
		plan.Findings[0].Fix = offer.And(model.Advise("Otherwise check that sshd is running there, and type %s.", model.Typed("retry "+c.Run)))
	}
}

// RequireOperation refuses an operation that a cluster doesn't have. The config may have changed since the request was parsed.
func RequireOperation(op model.Operation, c config.Cluster) error {
	lacksSources := op.NeedsSources && c.IsHosts() && !configured.HaveSources(c)
	if op.AvailableOn(configured.Kind(c)) && !lacksSources && (len(op.Clusters) == 0 || slices.Contains(op.Clusters, c.Name)) {
		return nil
	}
	return &model.Refusal{Text: "@" + c.Name + " has no command `" + op.Name + "`",
		Next: model.Advise("To see the commands that it has, type %s.", model.Typed("help"))}
}

// checkContact stops a procedure that would change plain hosts if one of them doesn't answer. Its own checks may not reach every
// host, and the gate can wait only for a host that planning has missed. A roll checks the hosts itself.
// It returns seen with the new results.
func (p *Planner) checkContact(ctx context.Context, op model.Operation, c model.Cluster, plan *model.Plan,
	seen model.Results) (model.Results, error) {
	isProcedure := op.Definition != ""
	checksHealthItself := len(plan.Health) > 0
	if !c.IsHosts() || !isProcedure || plan.Effect == model.Read || IsStopped(*plan) || checksHealthItself {
		return seen, nil
	}

	var probes []model.Step
	for _, host := range c.NodeNames() {
		if slices.ContainsFunc(plan.Steps, func(s model.Step) bool { return s.Node == host && !s.Tolerate }) {
			probes = append(probes, probe.Contact(host))
		}
	}

	answers, err := p.Prober.Probe(ctx, c, probes)
	for _, a := range answers {
		if a.Trouble != "" {
			plan.Findings = append(plan.Findings, model.Finding{Level: model.Stop, Key: "no-contact", Subjects: []string{a.Node},
				Text: a.Node + ": " + a.Trouble, Fix: a.Fix.AsSentence()})
		}
	}

	return slices.Concat(seen, answers), err
}
