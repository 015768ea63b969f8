package stacks

import (
	"slices"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file decides which images an update changes. `stacks status` decides in the same way, so that it names the same obstacles.

// survey is what the checks of a request have shown so far.
type survey struct {
	request model.Request
	cluster model.Cluster
	byNode  map[string]model.Results

	hosts []*host
	// chosen contains the stacks that the request is about.
	chosen  []*stack
	changes []model.StackChange
	backups map[string]hostbackup.StackBackups // The key is the host.

	// probes contains the checks that the decisions need, including those that have run.
	probes []model.Step
}

// surveyOf decides as much as the results of the checks allow.
func surveyOf(r model.Request, c model.Cluster, hosts []string, rs model.Results) *survey {
	sv := &survey{request: r, cluster: c, byNode: rs.ByNode(), backups: map[string]hostbackup.StackBackups{}}
	for _, name := range hosts {
		h := readHost(c, name, sv.byNode[name])
		sv.hosts = append(sv.hosts, h)

		for _, s := range h.stacks {
			if len(r.Args) == 0 || slices.Contains(r.Args, s.Name) {
				sv.chosen = append(sv.chosen, s)
			}
		}
	}

	if sv.isBound() {
		sv.keepPlanned()
	} else {
		sv.askRegistries()
	}

	for _, s := range sv.chosen {
		for _, svc := range s.services {
			sv.withhold(s, svc)
		}
		sv.prove(s)
	}

	return sv
}

// isBound reports whether an earlier plan of the run has chosen the digests. People may have approved those.
func (sv *survey) isBound() bool {
	planned := sv.cluster.Planned
	return planned != nil && planned.Images != nil && len(planned.Images.Changes) > 0
}

// askRegistries compares each chosen service with its registry's answer, and chooses its target.
func (sv *survey) askRegistries() {
	questions := questionsAbout(sv.chosen)
	for _, q := range questions {
		sv.probes = append(sv.probes, q.probe)
	}

	answers := answersTo(questions, sv.byNode)
	for _, s := range sv.chosen {
		for _, svc := range s.in(machine.ImageUnasked) {
			said, isAnswered := answers[svc.Tag]
			switch {
			case !isAnswered:
			case said.digest == "":
				svc.State, svc.Asked = machine.ImageUnknown, s.host.at
				svc.Why, svc.fix = said.why, said.fix
			default:
				svc.ServiceImage = svc.WithLatest(said.digest, s.host.at)
				sv.aim(svc)
			}
		}
	}
}

// aim chooses the target of a service that has its registry's answer.
func (sv *survey) aim(svc *service) {
	if svc.State != machine.ImageWaiting {
		return
	}

	test := sv.cluster.Images.Test
	if test == nil {
		svc.target = svc.Latest
		return
	}

	digest, why := testedDigest(*test, svc.ServiceImage, sv.cluster.PlannedAt())
	svc.target = digest
	if digest == "" {
		svc.block(machine.BlockedByTest, reason{why: why})
	}
}

// keepPlanned gives each service what the run's earlier plan knew, and the target that it had there. It asks no registry.
func (sv *survey) keepPlanned() {
	planned := sv.cluster.Planned.Images
	for _, s := range sv.chosen {
		known := readingOf(planned.Hosts, s.host.name)
		for _, svc := range s.services {
			alone := machine.ImageReading{At: s.host.at, Services: []machine.ServiceImage{svc.ServiceImage}}
			svc.ServiceImage = alone.After(known).Services[0]
			svc.fix = model.Advice{Text: svc.Fix}
		}

		change, _ := planned.ChangeOf(s.host.name, s.Name)
		for _, svc := range s.in(machine.ImageWaiting) {
			sv.keepTarget(svc, change)
		}
	}
}

// keepTarget gives a waiting service the target that it has in a planned change, unless that no longer fits.
func (sv *survey) keepTarget(svc *service, change model.StackChange) {
	for _, planned := range change.Images {
		if planned.Tag != svc.Tag || !slices.Contains(planned.Services, svc.Service) || svc.Runs(planned.To) {
			continue
		}

		test := sv.cluster.Images.Test
		switch {
		case !svc.Runs(planned.From):
			svc.block(machine.BlockedByMovement, reason{why: "somebody has given it another image since the request"})
		case test != nil && isFailing(*test, planned.To, sv.cluster.Asked):
			svc.block(machine.BlockedByTest, reason{why: "the new image has failed on @" + test.On + " since the request"})
		default:
			svc.target = planned.To
		}
	}
}

// readingOf returns the reading of one host, or an empty one.
func readingOf(readings []model.HostImages, host string) machine.ImageReading {
	for _, reading := range readings {
		if reading.Host == host {
			return reading.ImageReading
		}
	}
	return machine.ImageReading{}
}

// block leaves a waiting image alone.
func (svc *service) block(blocker machine.ImageBlocker, why reason) {
	svc.target = ""
	svc.Blocker = blocker
	svc.Why = why.why
	svc.fix = why.fix
}

// withhold takes the target from a service if earlier runs have shown that this image doesn't work, or doesn't fit.
func (sv *survey) withhold(s *stack, svc *service) {
	if svc.target == "" {
		return
	}
	c := sv.cluster

	known, _ := c.Images.Known[s.host.name].Find(s.Name, svc.Service)
	isSameUpdate := known.Latest == svc.target && svc.Runs(known.Digest())
	if isSameUpdate && known.Blocker.IsOfImage() {
		svc.block(known.Blocker, reason{known.Why, model.Advice{Text: known.Fix}})
		return
	}

	if hold, isHeld := c.Images.Holds[svc.target]; isHeld && !sv.overrides(hold) {
		tryAgain := model.AdviseTo("try it again", c.Command(updateName, s.Name))
		svc.block(machine.BlockedByHold, reason{hold.Clause(c.Name) + ", and is held back", tryAgain})
	}
}

// overrides reports whether a person asks for an image although it is held back, by naming its stack. A retry doesn't count, because
// the run that it repeats may have caused the hold.
func (sv *survey) overrides(hold machine.ImageHold) bool {
	c := sv.cluster
	isByPerson := !c.Scheduled && !c.Unattended && !c.History.Rolls.Retry
	namesStack := IsUpdate(sv.request) && len(sv.request.Args) > 0

	return isByPerson && namesStack && hold.Since.Before(c.Asked)
}

// prove adds the change of a stack if Compose can make it, and if the stack can be backed up first. Otherwise it blocks the stack's
// targets. It decides nothing as long as a check is missing.
func (sv *survey) prove(s *stack) {
	// Only its files show that an image which no registry knows is built.
	if !s.hasTargets() && len(s.in(machine.ImageUnknown)) == 0 {
		return
	}
	if why := s.unusable(); why.why != "" {
		s.block(machine.BlockedByCompose, why)
		return
	}

	rs := sv.byNode[s.host.name]
	startProbe := probeStart.For(s.Name, "").Probe(s.host.name, s.StartCommand).Tolerated()
	sv.probes = append(sv.probes, startProbe)
	started, isStartKnown := rs.Find(startProbe.Key, s.host.name)
	if !isStartKnown {
		return
	}

	project, unset := s.Started(started)
	sv.probes = append(sv.probes, compareProbe(s.host.name, s.Name, project.Command(s.Name, s.host.isStandalone)))
	compared, isCompared := comparisonOf(s.host.name, s.Name, rs)
	if !isCompared {
		return
	}

	s.markBuilt(compared.having["build"])
	change := s.changeOf(project)
	if why := compared.objection(change.Compose, change.Services, unset); why.why != "" {
		s.block(machine.BlockedByCompose, why)
	}

	if s.hasTargets() && sv.planBackup(s, &change) {
		sv.changes = append(sv.changes, change)
	}
}

// planBackup notes in a change which backups come before it, and reports whether the change may be made.
func (sv *survey) planBackup(s *stack, change *model.StackChange) bool {
	c, name := sv.cluster, s.host.name
	if c.IsStaging { // Such a cluster has no backups on purpose.
		return true
	}
	if !hostbackup.HasSource(c, name, s.Name) {
		s.block(machine.BlockedByBackup, reason{"it has no backup",
			model.Advise("Add %s to backup.sources, or run %s again.", model.Code("{compose: all}"), model.Code("alsbot setup "+name))})
		return false
	}
	if !IsUpdate(sv.request) {
		return true
	}

	inspection := hostbackup.Inspection(c, name)
	sv.probes = append(sv.probes, inspection)
	if _, isInspected := sv.byNode[name].Find(inspection.Key, name); !isInspected {
		return false
	}

	if _, isListed := sv.backups[name]; !isListed {
		sv.backups[name] = hostbackup.StackBackupsOf(c, name, sv.byNode[name])
	}

	series, why, fix := sv.backups[name].SeriesOf(s.Name)
	if why != "" {
		s.block(machine.BlockedByBackup, reason{"it can't be backed up: " + why, fix})
		return false
	}

	change.Series = series
	return true
}

func (s *stack) hasTargets() bool {
	return slices.ContainsFunc(s.services, func(svc *service) bool { return svc.target != "" })
}

// block leaves all images of the stack alone that have a target.
func (s *stack) block(blocker machine.ImageBlocker, why reason) {
	for _, svc := range s.services {
		if svc.target != "" {
			svc.block(blocker, why)
		}
	}
}

// markBuilt takes the services that Compose builds out of the update, with all services that use their images.
func (s *stack) markBuilt(names []string) {
	isBuilt := map[string]bool{}
	for _, svc := range s.services {
		isBuilt[svc.Tag] = isBuilt[svc.Tag] || slices.Contains(names, svc.Service)
	}

	for _, svc := range s.in(machine.ImageWaiting, machine.ImageUnknown) {
		if isBuilt[svc.Tag] {
			svc.block("", reason{})
			svc.State = machine.ImageBuilt
		}
	}
}

// readings returns what is known of each host.
func (sv *survey) readings() (readings []model.HostImages) {
	for _, h := range sv.hosts {
		readings = append(readings, h.reading(sv.cluster))
	}
	return readings
}

// requireNamed refuses a request that names a stack which none of its hosts has. It accepts any name if a host couldn't be read.
func (sv *survey) requireNamed() error {
	var hosts, names []string
	for _, h := range sv.hosts {
		if h.unknown != "" {
			return nil
		}

		hosts = append(hosts, h.name)
		for _, s := range h.stacks {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)

	for _, name := range sv.request.Args {
		if slices.Contains(names, name) {
			continue
		}

		next := model.Advise("A stack that is down has to be started first, with %s.", model.Code("docker compose up -d"))
		if guess := prose.DidYouMean(name, names); guess != "" {
			next = model.Advise("%s", guess)
		} else if len(names) > 0 {
			next = model.Advise("The stacks are %s.", prose.List(names)).And(next)
		}
		return model.Refuse(next.NeedingOtherWords(), "there is no stack %q on %s", name, prose.NameOrCount(hosts, "host"))
	}

	return nil
}
