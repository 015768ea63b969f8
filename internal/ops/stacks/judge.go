package stacks

import (
	"slices"
	"strings"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// This file says how an update or an undo went.

// outcome collects what became of the changes of a run.
type outcome struct {
	request model.Request
	cluster model.Cluster
	plan    model.Plan
	results model.Results
	byNode  map[string]model.Results

	verdict model.Verdict
	seen    *model.ImageResult
	table   [][]string
	// left contains the stacks that their turns left alone.
	left notes
}

// judgeChanges returns what the steps and the last listing say about each change. The roll's own verdict isn't included yet.
func judgeChanges(r model.Request, c model.Cluster, p model.Plan, rs model.Results) *outcome {
	o := &outcome{request: r, cluster: c, plan: p, results: rs, byNode: rs.ByNode(),
		seen:  &model.ImageResult{Hosts: readingsAfter(c, p, rs)},
		table: [][]string{{"HOST", "SERVICE", "RESULT"}},
	}
	o.verdict = model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Images: o.seen}}

	done := roll.Done(p, rs)
	for _, change := range p.Images.Changes {
		o.judge(change, slices.Contains(done, change.Host))
	}

	for _, f := range o.left.findings() {
		if f.Level == model.Stop {
			o.fail(f.Text, f.Fix)
		} else {
			o.verdict.AddRemark(f.Text, f.Fix)
		}
	}

	if len(p.Images.Changes) > 0 {
		o.verdict.Report, o.verdict.Table = prose.Table(o.table), o.table
	}
	return o
}

// fail adds a problem to the verdict. The fix of the first problem counts.
func (o *outcome) fail(problem string, fix model.Advice) {
	v := &o.verdict
	if v.Outcome != model.Failed {
		v.Next = fix
	}

	v.Outcome = model.Failed
	v.Account.Wrong = append(v.Account.Wrong, problem)
}

// judge notes what became of one change. hasPassed is true if its host's turn is complete.
func (o *outcome) judge(change model.StackChange, hasPassed bool) {
	rs := o.byNode[change.Host]
	res, hasRun := rs.Of(stepSwitch.For(change.Stack, ""), change.Host)

	switch {
	case !hasRun || res.NotBegun:
		o.addRows(change, func(model.ImageChange) string { return "not touched" })
		return
	case firstWord(res, "skipped") != "":
		o.addRows(change, func(model.ImageChange) string { return "left alone" })
		o.leaveAlone(change, firstWord(res, "skipped"))
		return
	}

	pulled := pullOf(change, rs)
	versions := func(image model.ImageChange) string {
		from, _ := pulled.image(image.From)
		to, _ := pulled.image(image.To)
		if from.content == to.content {
			return "is the same on this architecture"
		}
		return describeChange(image, from, to)
	}

	result := model.StackResult{Host: change.Host, Stack: change.Stack, HasPassed: hasPassed}
	for _, image := range change.Images {
		result.Images = append(result.Images, change.Stack+"/"+strings.Join(image.Services, "+")+" "+versions(image))
	}

	if !res.OK() {
		why, _ := failure.Why(res, failure.ExpectationOf(model.Step{}))
		o.fail("Stack "+change.Stack+" didn't start on "+change.Host, model.Advice{})
		o.verdict.Account.Cause = "Compose failed: " + why.Reason
		result.IsBlamed = true
	} else if hasPassed && o.isDisproved(change) {
		result.HasPassed = false
		versions = func(model.ImageChange) string { return "runs another image" }
	}

	o.addRows(change, versions)
	o.seen.Stacks = append(o.seen.Stacks, result)
}

func (o *outcome) addRows(change model.StackChange, result func(model.ImageChange) string) {
	for _, image := range change.Images {
		for _, name := range image.Services {
			o.table = append(o.table, []string{change.Host, change.Stack + "/" + name, result(image)})
		}
	}
}

// leaveAlone notes why a switch changed nothing. skipped is the script's word for that.
func (o *outcome) leaveAlone(change model.StackChange, skipped string) {
	rs := o.byNode[change.Host]
	blocker, why := objectionInTurn(o.request, o.cluster, o.plan, change, rs)

	switch {
	case blocker != "":
	case skipped == "gone":
		blocker, why = machine.BlockedByCompose, reason{"somebody has pulled over an image that it runs, and Docker no longer has that image",
			model.Advise("Bring the stack up to its tags with %s in its folder.", model.Code("docker compose up -d"))}
	default:
		blocker, why = machine.BlockedByMovement, reason{"somebody has changed it meanwhile", model.Advise("Request it again.")}
	}

	// An image that doesn't fit is no failure of the run. The next update leaves it out, and takes the stack's other images.
	level, blocked := model.Stop, change.Images
	if blocker.IsOfImage() {
		misfit, _, _ := pullOf(change, rs).misfit(change)
		level, blocked = model.Warn, []model.ImageChange{misfit}
	}
	o.left.add(note{level, findingLeft, "Stack " + change.Stack, "was left alone", why}, change.Host)

	for _, image := range blocked {
		o.eachService(change, image, func(svc *machine.ServiceImage) {
			if svc.State == machine.ImageWaiting {
				svc.Blocker = blocker
				svc.Why = why.why
				svc.Fix = why.fix.Text
			}
		})
	}
}

// eachService calls visit with each service of a tag, as the last listing shows it.
func (o *outcome) eachService(change model.StackChange, image model.ImageChange, visit func(*machine.ServiceImage)) {
	services := readingOf(o.seen.Hosts, change.Host).Services
	for i, svc := range services {
		if svc.Stack == change.Stack && slices.Contains(image.Services, svc.Service) {
			visit(&services[i])
		}
	}
}

// isDisproved reports whether a service of a change doesn't run its new digest, and fails the verdict then. If the host couldn't be read,
// it returns false, and leaves the verdict unconfirmed.
func (o *outcome) isDisproved(change model.StackChange) (isWrong bool) {
	v := &o.verdict
	seeStatus := model.OfferTo("see what runs", o.cluster.Command(statusName, change.Stack))

	if why := readingOf(o.seen.Hosts, change.Host).Unknown; why != "" {
		if v.Outcome == model.Succeeded {
			v.Outcome, v.Next = model.Unconfirmed, seeStatus
		}
		v.Account.Wrong = append(v.Account.Wrong, "The images of "+change.Host+" couldn't be read afterwards: "+why)
		return false
	}

	for _, image := range change.Images {
		confirmed := 0
		o.eachService(change, image, func(svc *machine.ServiceImage) {
			if svc.Runs(image.To) {
				confirmed++
			}
		})

		if confirmed < len(image.Services) {
			o.fail("Stack "+change.Stack+" on "+change.Host+" doesn't run "+Short(image.To)+" of "+image.Tag, seeStatus)
			isWrong = true
		}
	}
	return isWrong
}

// conclude adds the roll's verdict, and finds the stacks that are to blame for each failed host. verb begins the sentence about
// the changes on the hosts that passed.
func (o *outcome) conclude(verb string) {
	passed := o.sentence(verb, func(s model.StackResult) bool { return s.HasPassed })

	v := &o.verdict
	switch {
	case len(v.Account.Wrong) > 0:
		v.Account.Touched = append(v.Account.Touched, passed)
	case passed != "":
		v.Account.Result = passed
	default:
		v.Account.Result = "No image was changed"
	}

	// The roll writes its own problem in the place of these, unless the switch itself has failed.
	problems := v.Account.Wrong
	*v = roll.Conclude(*v, o.cluster, o.plan, o.results)
	v.Account.Wrong = prose.Unique(slices.Concat(v.Account.Wrong, problems))

	if _, hasStopped := roll.StoppedAt(o.plan, o.results); hasStopped {
		failed := o.sentence("The run changed", func(s model.StackResult) bool { return !s.HasPassed })
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, failed)
	}

	for _, host := range roll.Failed(o.plan, o.results) {
		o.blame(host)
	}

	// The roll quotes a log only for a failure that it explains itself.
	if step, _ := roll.StoppedAt(o.plan, o.results); strings.HasPrefix(step.Key, stepSwitch.Key) {
		compared, _ := roll.Compared(o.results, step.Node)
		roll.QuoteJournal(v, compared.Services.Journal)
	}
}

// sentence names some of the run's changes with their versions and hosts, or returns "".
func (o *outcome) sentence(verb string, counts func(model.StackResult) bool) string {
	var images, hosts []string
	for _, s := range o.seen.Stacks {
		if counts(s) {
			images = append(images, s.Images...)
			hosts = append(hosts, s.Host)
		}
	}
	if len(images) == 0 {
		return ""
	}

	return verb + " " + prose.UpToThree(prose.Unique(images)) + " on " + prose.NameOrCount(prose.Unique(hosts), "host")
}

// blame marks the changed stacks of a failed host that have lost a container. If there is no such stack, any of them may be the cause.
func (o *outcome) blame(host string) {
	var changed []*model.StackResult
	isKnown := false

	for i := range o.seen.Stacks {
		s := &o.seen.Stacks[i]
		if s.Host != host {
			continue
		}

		change, _ := o.plan.Images.ChangeOf(host, s.Stack)
		s.IsBlamed = s.IsBlamed || o.hasLostContainer(change)
		isKnown = isKnown || s.IsBlamed
		changed = append(changed, s)
	}

	for _, s := range changed {
		s.IsBlamed = s.IsBlamed || !isKnown
	}
}

// hasLostContainer reports whether the comparison of a host with its baseline misses a container of a stack.
func (o *outcome) hasLostContainer(change model.StackChange) bool {
	compared, _ := roll.Compared(o.byNode[change.Host], change.Host)
	return slices.ContainsFunc(compared.Services.Lost, func(loss baseline.Loss) bool {
		return baseline.IsContainer(loss.Name) && slices.Contains(change.Containers, baseline.Plain(loss.Name))
	})
}

// lead makes a repair the first advice of the verdict. The log of a lost container stays on offer.
func (o *outcome) lead(repair model.Advice) {
	v := &o.verdict
	v.Next = repair

	for _, host := range roll.Failed(o.plan, o.results) {
		compared, _ := roll.Compared(o.byNode[host], host)
		if lost := compared.Services.Lost; len(lost) > 0 && lost[0].HasLog() {
			readLog := model.OfferTo("read the log", o.cluster.Command("logs", lost[0].Name, "--"+model.FlagNode, host))
			v.Next = repair.And(readLog)

			// The repair keeps its usual label. The message has already named the container and its host.
			labels := append(make([]string, len(repair.Offers)), "Log")
			v.Next.Buttons = &model.Buttons{Labels: labels, Text: repair.Besides(repair.Offers)}
			return
		}
	}
}

func judgeUpdate(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	o := judgeChanges(r, c, p, rs)
	o.addBackups()
	o.conclude("Updated")

	v := &o.verdict
	for _, f := range p.Findings {
		switch f.Key {
		case findingLeft, findingShared:
			v.AddRemark(f.Text, f.Fix)
		case findingWaiting:
			v.Account.Remarks = append(v.Account.Remarks, f.Text)
		}
	}

	if undo, isDue := UndoRequest(c.Name, c.Run, o.seen.Stacks); isDue {
		for i, s := range o.seen.Stacks {
			if s.IsBlamed {
				o.seen.Stacks[i].Repair = undo.Command()
			}
		}
		o.lead(model.OfferTo("bring the old images back", model.Typed(undo.Command())))
	}

	return v.WithSummary()
}

// addBackups adds the records of the backups that the turns took.
func (o *outcome) addBackups() {
	var attempted []model.SeriesWork
	for _, work := range o.plan.Series {
		hasBegun := slices.ContainsFunc(o.byNode[work.Node], func(res model.Result) bool { return strings.HasPrefix(res.Key, stepPull.Key) })
		if hasBegun {
			attempted = append(attempted, work)
		}
	}

	if len(attempted) > 0 {
		o.verdict.Archives = hostbackup.JudgeSeries(o.cluster, attempted, o.results).Archives
	}
}

// UndoRequest returns the request that takes back the stacks which an update is blamed for. ok is false if there are none.
func UndoRequest(cluster, run string, results []model.StackResult) (undo model.Request, ok bool) {
	var stacks, hosts []string
	for _, s := range results {
		if s.IsBlamed {
			stacks = append(stacks, s.Stack)
			hosts = append(hosts, s.Host)
		}
	}

	undo = model.Request{Operation: undoName, Cluster: cluster, Args: append([]string{run}, prose.Unique(stacks)...),
		Flags: map[string][]string{model.FlagNode: {strings.Join(prose.Unique(hosts), ",")}}}
	return undo, len(stacks) > 0
}
