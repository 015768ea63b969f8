package stacks

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file plans `stacks update`.

func updateChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return nil, err
	}
	return slices.Concat(roll.Checks(c), roll.PrecheckProbes(c, choice.Nodes), ListProbes(choice.Nodes)), nil
}

func planUpdate(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil || roll.EndIfCompleted(&p, c) {
		return p, err
	}

	sv := surveyOf(r, c, choice.Nodes, rs)
	if err := sv.requireNamed(); err != nil {
		return p, err
	}

	choice = choice.Fit(c, rs)
	p.Images = &model.ImagePlan{Hosts: sv.readings()}
	for _, change := range sv.changes {
		if slices.Contains(choice.Nodes, change.Host) {
			p.Images.Changes = append(p.Images.Changes, change)
		}
	}

	p.Findings = sv.findings(choice, len(p.Images.Changes) > 0)
	if _, isStopped := p.Stopped(); isStopped {
		return p, nil
	}

	backUp := func(host string, series []string) []model.Step {
		steps, planned := sv.backups[host].Plan(series)
		p.Series = append(p.Series, planned...)
		return steps
	}
	planRoll(&p, c, rs, roll.Work{Choice: choice}, backUp)
	if len(p.Steps) == 0 {
		p.Nothing = sv.whyNothing()
		return p, nil
	}

	risk := "Each stack is backed up first. Then its updated services restart, and so may those that depend on them."
	if c.IsStaging {
		risk = "The updated services restart, and so may those that depend on them. @" + c.Name + " has no backups."
	}
	if undoesFailures(c) {
		p.Facts = append(p.Facts, model.Fact{Key: factOnFailure, Name: "if a host breaks", Value: "alsbot brings the old images back"})
		risk += " If a host breaks, alsbot brings the old images back."
	}

	describe(&p, c, rs, risk)
	return p, nil
}

// factOnFailure is the key of the fact in a plan whose approval also covers an automatic undo.
const factOnFailure = "images-on-failure"

// undoesFailures reports whether a new plan allows an automatic undo. The run's first plan decides, so no reload of the config adds one.
func undoesFailures(c model.Cluster) bool {
	if roll.IsBound(c) {
		return UndoesFailures(*c.Planned)
	}
	return c.OS.UndoesFailures
}

// UndoesFailures reports whether alsbot may undo by itself what the plan of an update breaks.
func UndoesFailures(p model.Plan) bool { return p.FactByKey(factOnFailure).Value != "" }

// whyNothing says why an update has no change.
func (sv *survey) whyNothing() string {
	count := func(states ...machine.ImageState) (n int) {
		for _, s := range sv.chosen {
			n += len(s.in(states...))
		}
		return n
	}

	switch {
	case len(sv.chosen) == 0:
		return "no stack of Docker Compose runs here"
	case count(machine.ImageWaiting) > 0:
		return "no new image may be installed"
	case count(machine.ImageCurrent) == 0:
		return "no running service takes its image from a tag that alsbot follows"
	}
	return "no service has a new image"
}

// The keys of the findings about what an update leaves alone. A later run may install what is waiting, without a person's help.
const (
	findingLeft    = "images-left"
	findingWaiting = "images-waiting"
	findingShared  = "images-shared"
)

// findings says what the update leaves alone, and what it couldn't find out. The plan stops if a person has named such a stack. It also
// stops if something is unknown and it has no work, because "nothing to do" would be no answer then.
func (sv *survey) findings(choice roll.Choice, hasWork bool) model.Findings {
	isNamedByPerson := len(sv.request.Args) > 0 && !sv.cluster.Scheduled
	levelOfUnknown := model.Stop
	if hasWork {
		levelOfUnknown = model.Warn
	}

	var notes notes
	for _, h := range sv.hosts {
		if h.unknown != "" && !choice.Excludes(h.name) {
			notes.add(note{levelOfUnknown, findingLeft, "The stacks", "are unknown", reason{why: h.unknown}}, h.name)
		}
	}

	for _, s := range sv.chosen {
		levelOfBlocked := model.Warn
		if isNamedByPerson && !s.hasTargets() {
			levelOfBlocked = model.Stop
		}

		for _, svc := range s.in(machine.ImageUnknown) {
			notes.add(note{levelOfUnknown, findingLeft, "The images of " + s.Name, "are unknown", reason{svc.Why, svc.fix}}, s.host.name)
		}
		for _, svc := range s.in(machine.ImageWaiting) {
			if svc.Blocker != "" {
				notes.add(blockedNote(svc, levelOfBlocked), s.host.name)
			}
		}

		if why := sv.whyNever(s); why.why != "" && isNamedByPerson {
			notes.add(note{model.Stop, findingLeft, "Stack " + s.Name, "is left alone", why}, s.host.name)
		}
	}

	return append(notes.findings(), sv.sharedTags()...)
}

// blockedNote describes a waiting image that is left alone.
func blockedNote(svc *service, level model.Level) note {
	n := note{level, findingLeft, "Stack " + svc.Stack, "is left alone", reason{svc.Why, svc.fix}}

	isOfWholeStack := svc.Blocker == machine.BlockedByCompose || svc.Blocker == machine.BlockedByBackup
	if !isOfWholeStack {
		n.key = findingWaiting
		n.subject = "Service " + svc.Name()
		n.predicate = "keeps its image"
	}
	return n
}

// whyNever says why a stack has no image that an update could change, on any of the request's hosts. Otherwise the reason is empty.
func (sv *survey) whyNever(s *stack) reason {
	for _, same := range sv.chosen {
		isFollowed := len(same.in(machine.ImageCurrent, machine.ImageWaiting, machine.ImageUnknown, machine.ImageUnasked)) > 0
		if same.Name == s.Name && isFollowed {
			return reason{}
		}
	}

	switch {
	case s.isDown():
		return reason{"it is down", model.Advise("Start it first, with %s in its folder.", model.Code("docker compose up -d"))}
	case len(s.in(machine.ImageExcluded)) > 0:
		return reason{"stacks.exclude lists it", model.Advise("Remove it from there, or update it by hand.")}
	case len(s.in(machine.ImagePinned)) > 0:
		return reason{"its image is pinned to a digest", model.Advise("Write a new digest into its Compose file, or only the tag.")}
	}
	return reason{"its image is built on the host",
		model.Advise("To build it anew, run %s in its folder.", model.Code("docker compose build --pull && docker compose up -d"))}
}

// sharedTags warns of the stacks that use a tag which the update moves, and that get no update. Their next `up` takes the new image.
func (sv *survey) sharedTags() model.Findings {
	type tagOnHost struct{ host, tag string }
	movedBy := map[tagOnHost]string{}
	for _, change := range sv.changes {
		for _, image := range change.Images {
			movedBy[tagOnHost{change.Host, image.Tag}] = change.Stack
		}
	}

	var notes notes
	for _, h := range sv.hosts {
		for _, s := range h.stacks {
			for _, svc := range s.services {
				other := movedBy[tagOnHost{h.name, svc.Tag}]
				if other == "" || other == s.Name || svc.target != "" || svc.State == machine.ImageCurrent {
					continue
				}

				why := reason{why: "it shares " + svc.Tag + " with " + other + ". Its next `docker compose up` takes the new image"}
				notes.add(note{model.Warn, findingShared, "Stack " + s.Name, "isn't updated", why}, h.name)
			}
		}
	}

	return notes.findings()
}

// note is one finding, without its hosts: "SUBJECT on HOSTS PREDICATE: WHY".
type note struct {
	level                   model.Level
	key, subject, predicate string
	reason
}

// notes gives the hosts with the same note one finding.
type notes struct {
	list  []note
	hosts [][]string
}

func (ns *notes) add(n note, host string) {
	isSame := func(other note) bool {
		return other.subject == n.subject && other.why == n.why && other.level == n.level
	}
	if i := slices.IndexFunc(ns.list, isSame); i >= 0 {
		ns.hosts[i] = prose.Unique(append(ns.hosts[i], host))
		return
	}

	ns.list = append(ns.list, n)
	ns.hosts = append(ns.hosts, []string{host})
}

func (ns *notes) findings() (findings model.Findings) {
	for i, n := range ns.list {
		text := n.subject + " on " + prose.NameOrCount(ns.hosts[i], "host") + " " + n.predicate + ": " + n.why

		// What an update leaves alone needs no approval. A tag that moves under another stack does.
		finding := model.Finding{Level: n.level, Key: n.key, Text: text, Fix: n.fix, Nodes: ns.hosts[i], Volatile: n.key != findingShared}
		if n.key == findingShared {
			finding.Subjects = []string{n.subject}
		}
		findings.Add(finding)
	}

	slices.SortStableFunc(findings, func(a, b model.Finding) int { return cmp.Compare(a.Key, b.Key) })
	return findings
}
