package stacks

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file has the work of one host's turn:
//
//	pull the images of each stack → back the stacks up → for each stack: compare its files with its containers, and switch its images
//
// Only a switch changes a stack. Just before it, admit reads the results of the other steps, and decides whether it may.

var (
	pullScript   = nodescript.Load("stacks/pull.sh")
	switchScript = nodescript.Load("stacks/switch.sh")
	expireScript = nodescript.Load("stacks/expire.sh")

	stepPull   = model.StepID{Key: "stacks-pull", Label: "pull the images of "}
	stepSwitch = model.StepID{Key: "stacks-switch", Label: "recreate the services of "}
)

const (
	pullLimit = time.Hour
	// switchLimit is when people hear that a switch takes long. The switch goes on, because a migration may be at work.
	switchLimit = 10 * time.Minute
)

// planRoll adds the turns that carry out the changes of a plan. backUp returns the steps that take some series of backups on a host.
func planRoll(p *model.Plan, c model.Cluster, rs model.Results, w roll.Work, backUp func(host string, series []string) []model.Step) {
	changesOn := map[string][]model.StackChange{}
	w.Trials = map[string][]string{}
	for _, change := range p.Images.Changes {
		changesOn[change.Host] = append(changesOn[change.Host], change)
		for _, image := range change.Images {
			w.Trials[change.Host] = append(w.Trials[change.Host], image.To)
		}
	}

	for _, host := range roll.Order(c) {
		var pulls, backups, switches []model.Step
		var series []string
		for _, change := range changesOn[host] {
			pulls = append(pulls, pullStep(c, change))
			series = append(series, change.Series...)
			switches = append(switches, compareProbe(host, change.Stack, change.Compose), switchStep(c, change))
		}

		if len(series) > 0 {
			backups = backUp(host, series)
		}
		if len(pulls) > 0 {
			w.Turns = append(w.Turns, roll.Turn{Node: host, Steps: slices.Concat(pulls, backups, switches)})
		}
	}

	w.Compares = true
	roll.Plan(p, c, rs, w)

	var hosts []string
	for _, reading := range p.Images.Hosts {
		hosts = append(hosts, reading.Host)
	}
	if len(p.Steps) > 0 {
		p.Verify = ListProbes(hosts)
	}
}

// imageArgs returns the arguments that name the run and the images of a change.
func imageArgs(c model.Cluster, change model.StackChange) []string {
	args := keyed("run", c.Run)
	for _, image := range change.Images {
		words := append([]string{image.Tag, image.From, image.To}, image.Services...)
		args = append(args, keyed("image", strings.Join(words, " "))...)
	}
	return args
}

func pullStep(c model.Cluster, change model.StackChange) model.Step {
	args := append(imageArgs(c, change), keyed("path", change.Paths...)...)

	step := stepPull.For(change.Stack, change.Stack).Step(change.Host, pullScript.Command(args...))
	step.Harmless = true
	return step.Tolerated().WithLimit(pullLimit)
}

func switchStep(c model.Cluster, change model.StackChange) model.Step {
	args := slices.Concat(imageArgs(c, change), stackArgs(change.Stack, change.Compose), keyed("up", change.Up...),
		keyed("service", change.Services...))

	step := stepSwitch.For(change.Stack, change.Stack).Step(change.Host, switchScript.Command(args...))
	step.Weigh, step.Finishes = true, true
	return step.WithLimit(switchLimit)
}

// IsPull reports whether a step pulls images, and so leaves tags on its host that have to expire.
func IsPull(s model.Step) bool { return strings.HasPrefix(s.Key, stepPull.Key+":") }

// SwitchedBy returns the stack whose images a step switches. ok is false for any other step, and for a switch that admit has withheld.
func SwitchedBy(s model.Step) (stack string, ok bool) {
	stack, isSwitch := strings.CutPrefix(s.Key, stepSwitch.Key+":")
	return stack, isSwitch && len(s.Figures) > 0 && s.Figures[0] != 0
}

// ExpireProbe returns the step that removes the images which some runs have kept on a host.
func ExpireProbe(host string, runs []string) model.Step {
	id := model.StepID{Key: "stacks-expire", Label: "remove the old images"}
	return id.Probe(host, expireScript.Command(runs...)).Tolerated()
}

// HasExpired reports whether the result of an ExpireProbe shows that nothing is left of a run. An image stays while a container uses it.
func HasExpired(res model.Result, run string) bool {
	return slices.ContainsFunc(factsOf(res, "expired"), func(f fact) bool { return f[0] == run })
}

// admit returns the last argument of a switch. That is the fingerprint of the stack as it was just compared, or 0 to leave it alone.
func admit(r model.Request, c model.Cluster, p model.Plan, s model.Step, rs model.Results) []int64 {
	stack, _ := SwitchedBy(s)
	change, _ := p.Images.ChangeOf(s.Node, stack)

	if blocker, _ := objectionInTurn(r, c, p, change, rs); blocker != "" {
		return []int64{0}
	}

	compared, _ := comparisonOf(change.Host, change.Stack, rs)
	return []int64{compared.fingerprint}
}

// pull is the result of a pull step.
type pull struct {
	result model.Result
	ids    map[string]string // The key is a digest.
	images map[string]image  // The key is an ID.
}

func pullOf(change model.StackChange, rs model.Results) pull {
	res, _ := rs.Of(stepPull.For(change.Stack, ""), change.Host)

	pulled := pull{result: res, ids: map[string]string{}, images: imagesIn(res)}
	for _, f := range factsOf(res, "pulled") {
		pulled.ids[f[0]] = f[1]
	}
	return pulled
}

// image returns the image with a digest. isThere is false unless the step has seen it on the host.
func (p pull) image(digest string) (img image, isThere bool) {
	img, isThere = p.images[p.ids[digest]]
	return img, isThere
}

// failure says why the host lacks an image of a change. The reason is empty if it has all of them.
func (p pull) failure(change model.StackChange) reason {
	for _, wanted := range change.Images {
		_, hasOld := p.image(wanted.From)
		_, hasNew := p.image(wanted.To)
		if hasOld && hasNew && p.result.OK() {
			continue
		}

		failures := factsOf(p.result, "failed")
		makeRoom := model.Advise("Make room on %s. %s shows what Docker uses.", change.Host, model.Code("docker system df"))
		if len(failures) > 0 && strings.Contains(failures[0][2], "no space left on device") {
			return reason{"Docker's disk has no room for the new image", makeRoom}
		}
		if disk := firstWord(p.result, "space"); disk != "" && len(failures) == 0 {
			const maxPathBytes = 100
			return reason{"the pull would have filled the disk of " + printed.Printable(disk, maxPathBytes), makeRoom}
		}

		tag := wanted.Tag
		if len(failures) > 0 && tagForm.MatchString(failures[0][0]) {
			tag = failures[0][0]
		}
		why := registryFailure(tag, p.result)
		return reason{"the pull failed, because " + why.why, why.fix}
	}

	return reason{}
}

// objectionInTurn says why a stack must be left alone, from the results of the steps before its switch. The blocker is "" if nothing
// speaks against the switch.
func objectionInTurn(r model.Request, c model.Cluster, p model.Plan, change model.StackChange,
	rs model.Results) (machine.ImageBlocker, reason) {
	pulled := pullOf(change, rs)
	if why := pulled.failure(change); why.why != "" {
		return machine.BlockedByPull, why
	}

	if _, blocker, why := pulled.misfit(change); blocker != "" && IsUpdate(r) {
		return blocker, why
	}

	compared, _ := comparisonOf(change.Host, change.Stack, rs)
	if why := compared.objection(change.Compose, change.Services, nil); why.why != "" {
		return machine.BlockedByCompose, why
	}
	if why := movement(change, pulled, compared, IsUpdate(r)); why != "" {
		return machine.BlockedByMovement, reason{why, model.Advise("Request it again.")}
	}

	if why := backupFailure(c, p, change, rs); why.why != "" {
		return machine.BlockedByBackup, why
	}
	return "", reason{}
}

// misfit returns the first image of a change that can't take the place of the running one. The blocker is "" if all of them can.
func (p pull) misfit(change model.StackChange) (model.ImageChange, machine.ImageBlocker, reason) {
	for _, wanted := range change.Images {
		from, _ := p.image(wanted.From)
		to, _ := p.image(wanted.To)

		if blocker, why := incompatibility(from, to); blocker != "" {
			fix := model.Advise("Move its data by hand, as the image's notes say. Or give %s a tag that stays with its version.",
				prose.UpToThree(wanted.Services))
			return wanted, blocker, reason{why, fix}
		}
	}
	return model.ImageChange{}, "", reason{}
}

// movement says, as a clause, what somebody has done to a stack's containers since the plan was made, or "". mustRun is false for an
// undo, which brings services back that are down.
func movement(change model.StackChange, pulled pull, compared comparison, mustRun bool) string {
	isRunning := map[string]bool{}
	for _, f := range factsOf(compared.result, "runs") {
		name := f[0]
		status, imageID := f[1], f[2]
		isRunning[name] = isRunning[name] || isUp(status)

		for _, wanted := range change.Images {
			isPlanned := imageID == pulled.ids[wanted.From] || imageID == pulled.ids[wanted.To]
			if slices.Contains(wanted.Services, name) && !isPlanned {
				return "somebody has given " + name + " another image meanwhile"
			}
		}
	}

	for _, name := range change.Running {
		if mustRun && !isRunning[name] {
			return name + " has stopped meanwhile"
		}
	}
	return ""
}

// backupFailure says why a turn has no complete backup of a stack. The reason is empty if it has one, or needs none.
func backupFailure(c model.Cluster, p model.Plan, change model.StackChange, rs model.Results) reason {
	var series []model.SeriesWork
	for _, work := range p.Series {
		if work.Node == change.Host && slices.Contains(change.Series, work.Part.Name()) {
			series = append(series, work)
		}
	}
	if len(series) == 0 {
		return reason{}
	}

	v := hostbackup.JudgeSeries(c, series, rs)
	if v.Outcome == model.Succeeded {
		return reason{}
	}

	problem := cmp.Or(append(v.Account.Wrong, v.Summary)...)
	return reason{"it has no complete backup. " + strings.TrimSuffix(problem, "."), v.Next}
}
