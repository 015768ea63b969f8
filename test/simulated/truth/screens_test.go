package truth

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// This file holds that nothing is green that alsbot's last contact could have shown to be otherwise.

// denial is a flaw of one machine that alsbot could know of.
type denial struct {
	machine *machine
	flaw    *flaw
}

// denials returns the reasons why a cluster must not be green.
func (w *week) denials(c cluster) (all []denial) {
	for _, m := range c.machines {
		for _, f := range w.wire.evident(m) {
			if c.als != nil && f.ofSystem || c.als == nil && f.ofKato {
				continue
			}
			all = append(all, denial{m, f})
		}
	}
	return all
}

// checkScreens reads the screens that don't connect to the machines.
func (w *week) checkScreens() {
	home := w.Home(scene.Bob)
	list := w.Say(scene.Bob, "clusters").Text
	for _, c := range w.layout.clusters {
		watched, err := w.Engine().Watched(w.t.Context(), c.name)
		w.must(err)
		health := watched.Health(time.Now())
		green := regexp.MustCompile(`(?m)^(✅ \*?@` + c.name + `\*?([:\s]|$)|\W*@` + c.name + `\W* · .*health good)`)
		w.note(sawGreen, green.MatchString(home) && green.MatchString(list))
		for _, d := range w.denials(c) {
			w.note(sawFlaw, true)
			if green.MatchString(home) {
				w.wrong("Home shows @%s as green, but %s %s", c.name, d.machine, d.flaw.text)
			}
			if green.MatchString(list) {
				w.wrong("`clusters` shows @%s as green, but %s %s", c.name, d.machine, d.flaw.text)
			}
			parts := map[part]report.Part{service: health.Roles, patches: health.Patches}
			if parts[d.flaw.part].State == report.Good && !w.isHeldBackOnPlan(d, health.List) {
				w.wrong("the part %s of the health of @%s is good, but %s %s", d.flaw.part, c.name, d.machine, d.flaw.text)
			}
		}
	}
}

// isHeldBackOnPlan reports whether a machine lacks only updates that a failed host has got, and the list says that they are on plan.
// Such updates wait for a good version, which needs nobody.
func (w *week) isHeldBackOnPlan(d denial, list problem.List) bool {
	isOnPlan := slices.ContainsFunc(list.At(problem.OnPlan).All, func(p problem.Problem) bool { return p.Kind == problem.Updates })
	if d.flaw != lacksUpdate || !isOnPlan {
		return false
	}

	now := time.Now()
	for _, name := range w.wire.stateAt(d.machine, now).updates() {
		hasGotIt := func(m *machine) bool {
			lackedIt := w.wire.wasEver(m, bubble.Monday, now, func(s state) bool { return slices.Contains(s.updates(), name) })
			return lackedIt && !slices.Contains(w.wire.stateAt(m, now).updates(), name)
		}
		if !slices.ContainsFunc(w.failedHosts(), hasGotIt) {
			return false
		}
	}

	return true
}

// look has Ann check a cluster, which makes all parts of its health known.
func (w *week) look(c cluster) {
	w.checkReading(c, "patch status", patches)
	w.checkReading(c, "status", service)
	w.checkFix(c)
	w.checkScreens()
}

// checkReading holds that a command which reads one part of the health tells of every flaw in that part.
func (w *week) checkReading(c cluster, command string, read part) {
	id := w.say("%s @%s", command, c.name).Run
	if id == "" {
		w.wrong("`%s @%s` is refused", command, c.name)
		return
	}
	run := w.Run(id)
	for ; !run.State.Final(); run = w.Run(id) {
		w.Sleep(10 * time.Second)
	}
	w.tell("`%s @%s` has ended: %s. %s", command, c.name, run.State, resultOf(run))
	if run.State != runs.Succeeded {
		return
	}
	for _, d := range w.denials(c) {
		if d.flaw.part == read && !run.Verdict.Concern {
			w.wrong("`%s @%s` is green, but %s %s. The answer: %s", command, c.name, d.machine, d.flaw.text, run.Verdict.Summary)
		}
	}
}

// checkFix holds that each answer about a CVE of openssl is true of its host. A host that changes during the question has no truth.
func (w *week) checkFix(c cluster) {
	if c.als != nil || w.Fresh != nil {
		return
	}
	asked := time.Now()
	id := w.say("os status CVE-2026-1234 @%s", c.name).Run
	run := w.Run(id)
	for ; !run.State.Final(); run = w.Run(id) {
		w.Sleep(10 * time.Second)
	}
	w.tell("the question about a CVE has ended: %s. %s", run.State, resultOf(run))
	if run.Verdict == nil || run.Verdict.Data.CVE == nil {
		return
	}
	for _, m := range c.machines {
		truth := fixState(w.wire.stateAt(m, asked))
		answers := run.Verdict.Data.CVE.Nodes
		said := slices.Contains(answers[truth], c.nameOf(m)) || slices.Contains(answers[model.FixUnknown], c.nameOf(m))
		if !said && truth == fixState(w.wire.stateAt(m, time.Now())) {
			w.wrong("the state of the fix on %s is %q. The answer: %s", m, truth, run.Verdict.Summary)
		}
	}
}

// fixState says how far the update of openssl has come on a machine.
func fixState(s state) model.FixState {
	if slices.Contains(s.updates(), "openssl") {
		return model.FixWaiting
	}
	for _, libraries := range s.oldCode {
		if slices.Contains(libraries, "openssl") {
			return model.FixInstalled
		}
	}
	return model.FixRuns
}

// checkListOfChanges holds that the list for auditors has every run that has changed a machine of a cluster, under whichever name.
func (w *week) checkListOfChanges(c cluster) {
	w.say("changes --since 2027-01-01 @%s", c.name)
	w.Sleep(time.Minute)
	var list string
	for _, message := range w.Slack.Messages(w.Slack.Direct(scene.Ann)) {
		for _, file := range message.Files {
			list = string(file.Content)
		}
	}
	for _, change := range w.changes {
		r := w.requests[change.run]
		if r == nil || !c.has(change.machine) || change.machine.isALS() {
			continue
		}
		then, _ := r.layout.named(c.name)
		_, remains := w.layout.named(r.end.Request.Cluster)
		if then.has(change.machine) && remains && !strings.Contains(list, r.id) {
			w.wrong("`changes @%s` lacks %s, which has changed %s", c.name, r, change.machine)
		}
	}
}
