package stacks

import (
	"slices"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file is `stacks undo`. It takes the stacks' commands and digests from the plan of the update, because a stack that is down no
// longer shows how it ran.

// toUndo returns the update's changes that a request is about, and the others. It refuses a stack that the update didn't change.
func toUndo(r model.Request, c model.Cluster, hosts []string) (chosen, others []model.StackChange, err error) {
	named := r.Args[1:]

	var updated []string
	for _, change := range c.Images.Updated {
		updated = append(updated, change.Stack)

		isNamed := len(named) == 0 || slices.Contains(named, change.Stack)
		if isNamed && slices.Contains(hosts, change.Host) {
			chosen = append(chosen, change)
		} else {
			others = append(others, change)
		}
	}

	for _, name := range named {
		if !slices.Contains(updated, name) {
			next := model.Advise("It updated %s.", prose.List(prose.Unique(updated)))
			return nil, nil, model.Refuse(next.NeedingOtherWords(), "run %s didn't update the stack %q", r.Arg(0), name)
		}
	}
	if len(chosen) == 0 {
		return nil, nil, model.Refuse(model.AdviseTo("see where it ran", model.Typed("run "+r.Arg(0))).NeedingOtherWords(),
			"run %s updated no such stack on these hosts", r.Arg(0))
	}

	return chosen, others, nil
}

func hostsOf(changes []model.StackChange) (hosts []string) {
	for _, change := range changes {
		hosts = append(hosts, change.Host)
	}
	return prose.Unique(hosts)
}

func undoChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return nil, err
	}
	chosen, _, err := toUndo(r, c, choice.Nodes)
	if err != nil {
		return nil, err
	}

	checks := slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, hostsOf(chosen)), ListProbes(hostsOf(chosen)))
	for _, change := range chosen {
		checks = append(checks, compareProbe(change.Host, change.Stack, change.Compose))
	}
	return checks, nil
}

func planUndo(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return p, err
	}
	chosen, others, err := toUndo(r, c, choice.Nodes)
	if err != nil {
		return p, err
	}

	if c.Images.IsAutomatic && !c.OS.UndoesFailures {
		p.Findings.Stop("The config no longer has os.on_failure: undo", model.Advice{})
		return p, nil
	}

	choice = choice.Fit(c, rs)
	p.Images = &model.ImagePlan{}
	byNode := rs.ByNode()

	for _, name := range hostsOf(chosen) {
		if !slices.Contains(choice.Nodes, name) {
			continue
		}

		h := readHost(c, name, byNode[name])
		p.Images.Hosts = append(p.Images.Hosts, h.reading(c))
		if h.unknown != "" {
			p.Findings.StopAt(name, "The stacks on "+name+" are unknown: "+h.unknown, model.Advise("Repair that first."))
			continue
		}

		for _, change := range chosen {
			if change.Host == name {
				addUndo(&p, c, h, change, byNode[name])
			}
		}
		for _, change := range others {
			if change.Host == name && len(h.stillUpdated(change)) > 0 {
				p.Images.Remaining = append(p.Images.Remaining, change)
			}
		}
	}
	if _, isStopped := p.Stopped(); isStopped {
		return p, nil
	}

	planRoll(&p, c, rs, roll.Work{Choice: choice, OnlyTurns: true}, nil)
	if len(p.Steps) == 0 {
		p.Nothing = "the old images already run"
		return p, nil
	}

	describe(&p, c, rs, "The services restart with their old images. Their data stays as the new images have left it.")
	return p, nil
}

// stillUpdated returns the services that run the images which an update gave them.
func (h *host) stillUpdated(update model.StackChange) (services []string) {
	s := h.stackNamed(update.Stack)
	if s == nil {
		return nil
	}

	for _, svc := range s.services {
		for _, image := range update.Images {
			if slices.Contains(image.Services, svc.Service) && svc.Runs(image.To) && !svc.Runs(image.From) {
				services = append(services, svc.Service)
			}
		}
	}
	return services
}

// addUndo adds the change that takes an update of one stack back, unless that is needless. If it isn't safe, it stops the plan.
func addUndo(p *model.Plan, c model.Cluster, h *host, update model.StackChange, rs model.Results) {
	// A host that has failed gets its `up` in any case, because the update may have broken off between two containers.
	hasFailed := slices.Contains(c.History.Rolls.FailedHosts, h.name)

	compared, _ := comparisonOf(h.name, update.Stack, rs)
	why := h.changedSince(update, hasFailed)
	if why.why == "" {
		if !hasFailed && len(h.stillUpdated(update)) == 0 {
			return
		}
		why = compared.objection(update.Compose, update.Services, nil)
	}
	if why.why != "" {
		p.Findings.StopAt(h.name, "Stack "+update.Stack+" on "+h.name+" can't be undone: "+why.why, why.fix)
		return
	}

	undo := update
	undo.Series, undo.Images = nil, nil
	for _, image := range update.Images {
		image.From, image.To = image.To, image.From
		undo.Images = append(undo.Images, image)
	}

	if !hasFailed {
		undo = withoutStopped(undo, h.stackNamed(update.Stack))
	}
	p.Images.Changes = append(p.Images.Changes, undo)
}

// changedSince says what has happened to a stack since an update, if that rules its undo out. Otherwise the reason is empty.
func (h *host) changedSince(update model.StackChange, hasFailed bool) reason {
	s := h.stackNamed(update.Stack)
	if s == nil {
		s = &stack{}
	}

	for _, svc := range s.services {
		for _, image := range update.Images {
			hasThirdImage := !svc.Runs(image.From) && !svc.Runs(image.To)
			if slices.Contains(image.Services, svc.Service) && hasThirdImage {
				return reason{svc.Service + " has got another image since", model.Advise("Undo the later update first.")}
			}
		}
	}

	if len(s.containers) == 0 && !hasFailed {
		return reason{"it is down", model.Advise("Start it first, with %s in its folder.", model.Code("docker compose up -d"))}
	}
	return reason{}
}

// withoutStopped keeps an undo from starting the services that have been stopped since the update. The updated services start in any
// case, because they may have crashed.
func withoutStopped(undo model.StackChange, s *stack) model.StackChange {
	isStopped := map[string]bool{}
	for _, svc := range s.in(machine.ImageStopped) {
		isStopped[svc.Service] = true
	}
	for _, image := range undo.Images {
		for _, name := range image.Services {
			delete(isStopped, name)
		}
	}

	options := undo.Up[:len(undo.Up)-len(undo.Services)]
	undo.Services = slices.DeleteFunc(slices.Clone(undo.Services), func(name string) bool { return isStopped[name] })
	undo.Up = slices.Concat(options, undo.Services)
	return undo
}

func judgeUndo(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	o := judgeChanges(r, c, p, rs)
	o.conclude("Went back:")
	for _, s := range o.seen.Stacks {
		o.warnOfNextUp(s)
	}

	var repairs []model.Advice
	for i, s := range o.seen.Stacks {
		if !s.IsBlamed {
			continue
		}

		repair := o.repairOf(s)
		if len(repair.Offers) > 0 {
			o.seen.Stacks[i].Repair = repair.Offers[0]
		}
		repairs = append(repairs, repair)
	}

	if len(repairs) > 0 {
		o.lead(repairs[0])
	}
	return o.verdict.WithSummary()
}

// warnOfNextUp says where a plain `docker compose up` would change an image after the undo of a stack.
func (o *outcome) warnOfNextUp(s model.StackResult) {
	change, _ := o.plan.Images.ChangeOf(s.Host, s.Stack)
	compared, _ := comparisonOf(s.Host, s.Stack, o.byNode[s.Host])

	for _, image := range change.Images {
		pulls := func(name string) bool { return slices.Contains(compared.having["pull_policy"], name) }
		if slices.ContainsFunc(image.Services, pulls) {
			o.verdict.AddRemark("Stack "+s.Stack+" on "+s.Host+
				" has a pull_policy, so a plain `docker compose up` pulls the undone image again",
				model.Advise("Until there is a newer image, add %s to that command.", model.Code("--pull never")))
		}

		var others []string
		for _, svc := range readingOf(o.seen.Hosts, s.Host).Services {
			if svc.Stack != s.Stack && svc.Tag == image.Tag && svc.Runs(image.From) && !svc.Runs(image.To) {
				others = append(others, svc.Stack)
			}
		}
		if len(others) > 0 {
			o.verdict.AddRemark("The next `docker compose up` of "+prose.UpToThree(prose.Unique(others))+" on "+s.Host+
				" goes back to the old image too, because "+s.Stack+" shares "+image.Tag, model.Advice{})
		}
	}
}

// repairOf returns the next step for a stack whose host doesn't work with the old images either.
func (o *outcome) repairOf(s model.StackResult) model.Advice {
	c := o.cluster
	change, _ := o.plan.Images.ChangeOf(s.Host, s.Stack)

	// Another stack of the update may be the cause, and its undo costs no data.
	if !o.hasLostContainer(change) {
		for _, other := range o.plan.Images.Remaining {
			if other.Host == s.Host && o.hasLostContainer(other) {
				undoOther := c.Command(undoName, o.request.Arg(0), other.Stack, "--"+model.FlagNode, s.Host)
				return model.OfferTo("undo "+other.Stack+" too", undoOther)
			}
		}
	}

	if change.Backup == "" {
		return model.Advise("The new image may have changed the data of %s, and the update has left no backup.", s.Stack).
			And(model.OfferTo("see the other backups", c.Command("backups", "--of", s.Stack)))
	}
	return model.Advise("The new image has probably changed the data of %s.", s.Stack).
		And(model.OfferTo("put back the data from just before the update", hostbackup.ReplaceCommand(c, change.Backup)))
}
