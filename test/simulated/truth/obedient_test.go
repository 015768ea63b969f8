package truth

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// This file holds the laws about an operator who does whatever alsbot offers first.

const (
	stepsBack   = 3 // So many steps have to bring a failed host back.
	nightsToFix = 2 // So many nights without a failed host have to bring the innocent fixes to production.
	kernel      = "linux-image-generic"
)

const (
	sawWayBack       sight = "the first offers brought a victim back"
	sawLateOperator  sight = "a victim stayed broken for another night"
	sawSecondBad     sight = "a second bad version came while a victim was broken"
	sawCorrection    sight = "production got the corrected version of a bad package"
	sawRestartByHand sight = "somebody restarted a lost service by hand"
	sawBackByHand    sight = "somebody downgraded a victim by hand"
	sawSequenceRetry sight = "somebody pressed Retry on a stopped sequence"
	sawBadKernel     sight = "a victim had a bad kernel"
	sawInnocentFix   sight = "a fix of the bad night reached production"
)

func TestObedientOperator(t *testing.T) {
	sweep.Slow(t)
	wanted := []sight{sawWayBack, sawLateOperator, sawSecondBad, sawCorrection, sawRestartByHand, sawBackByHand, sawSequenceRetry,
		sawBadKernel, sawInnocentFix}
	playAll(t, season{usual: 30, sights: wanted, onlyHosts: true, live: func(w *week) {
		o := newObedience(w)
		o.beginBadly()
		o.stayAway()
		if failedHosts := o.failedHostsNow(); len(failedHosts) > 0 && w.oneIn(2) {
			pick(w, []func(*machine){o.restartByHand, o.downgradeByHand})(failedHosts[0])
		}
		o.mayRetrySequence()
		o.rescue()
		o.carryOn()
	}})
}

// badNight is what the archive publishes in one night. There are few of them, because each new set of packages costs time.
type badNight struct {
	bad, harm string   // the package with the bad version, and what that does to nginx
	innocent  []string // the packages that get a good fix
}

// nginx loads openssl, and the package nginx owns it. Nothing ties the other packages to it.
var badNights = []badNight{
	{"openssl", "breaks", []string{"bash"}},
	{"openssl", "loops", []string{"bash"}},
	{"nginx", "breaks", []string{"bash", "openssl"}},
	{"nginx", "loops", []string{"bash"}},
	{"curl", "breaks", []string{"bash", "openssl"}},
	{kernel, "breaks", []string{"bash"}},
}

var obedientPackages = []string{"bash", "curl", kernel, "nginx", "openssl", "tzdata"}

// firstVersion is what all machines have of each package when the week begins.
const firstVersion = "10"

// release is one version of a package.
type release struct{ name, version string }

func (r release) String() string { return r.name + " " + r.version }

func (r release) isIn(s state) bool { return s.version(r.name) == r.version }

// obedience is a week with bad updates, in which Ann does what alsbot offers first, and Bob approves whatever he is asked.
type obedience struct {
	*week
	production cluster
	typed      []string // typed has the commands that Ann types each night, if no schedule does that.
	first      badNight
	bad        []release  // the oldest first
	failures   []runs.Run // the changes that have failed, the newest first
	retried    []release  // retried has the bad versions that have come back to their failed hosts.
	calmAt     time.Time  // calmAt is when no run was open for the last time.
}

// healthCheckKey matches the line of a config that has the health check.
var healthCheckKey = regexp.MustCompile(`(?m)^ +healthy: .*\n`)

// newObedience gives all machines the same packages, and chooses the config.
func newObedience(w *week) *obedience {
	o := &obedience{week: w, first: badNights[w.seed%uint64(len(badNights))]}
	var packages []node.Package
	for _, name := range obedientPackages {
		packages = append(packages,
			node.Package{Name: name, Installed: firstVersion, Candidate: firstVersion, Security: true, Reboot: name == kernel})
	}
	for _, m := range w.machines {
		w.must(m.sim.SetPackages(m.id, packages))
	}
	w.wire.observeAll()

	asInitWrites := w.oneIn(3) // `alsbot init` writes no health check, no drain steps and no rule.
	checked := !asInitWrites && !w.oneIn(4)
	l := &layout{drains: !asInitWrites && !w.oneIn(4)}
	l.clusters = []cluster{{name: "staging", machines: w.machines[:1]}, {name: "production", machines: w.machines[1:]}}
	if w.oneIn(4) {
		l.clusters = []cluster{{name: "production", machines: w.machines}}
	}
	for i := range l.clusters {
		if c := &l.clusters[i]; !asInitWrites {
			c.approval, c.twoAtOnce = w.oneIn(2), w.oneIn(2)
			c.window = pick(w, []window{{}, {}, {}, windows[1]})
		}
	}
	o.production = l.clusters[len(l.clusters)-1]
	o.chooseNights(l)
	if w.oneIn(4) {
		l.clusters = append(l.clusters, cluster{name: "fleet", machines: w.machines[:1+w.random.IntN(3)], prefix: "f-"})
	}

	w.layout = l
	config := l.config()
	if withCheck := config.Clusters; !checked {
		config.Clusters = func(b *bubble.Bubble) string { return healthCheckKey.ReplaceAllString(withCheck(b), "") }
	}
	w.tell("the config changes to %s Health check: %t.", l, checked)
	w.Reload(config)
	return o
}

// chooseNights decides what patches the clusters each night: schedules, or Ann.
func (o *obedience) chooseNights(l *layout) {
	type order struct{ command, target string }
	orders := []order{{"os patch", "production"}}
	if l.pair() != nil {
		staging := order{"os patch", "staging"}
		orders = pick(o.week, [][]order{
			{staging, {"os patch", "production"}},
			{staging, {"os patch --tested-on staging", "production"}},
			{{"os patch", "both"}},
		})
	}
	if o.oneIn(4) {
		for _, each := range orders {
			o.typed = append(o.typed, each.command+" @"+each.target)
		}
		return
	}
	l.extra = "schedules:\n"
	for i, each := range orders {
		l.extra += fmt.Sprintf("  - {name: %s, cluster: %[1]s, cron: \"5 %d * * *\", command: %s, one_at_a_time: %t}\n",
			each.target, 3+i, each.command, each.target == "both")
	}
}

// edit changes one package of a machine behind alsbot's back.
func (o *obedience) edit(m *machine, name string, change func(*node.Package)) {
	packages, err := m.sim.Packages(m.id)
	o.must(err)
	change(&packages[slices.Index(obedientPackages, name)])
	o.must(m.sim.SetPackages(m.id, packages))
	o.wire.observe(m)
}

// publishNext puts the next version of a package into the archive. A bad one does the week's harm.
func (o *obedience) publishNext(name string, bad bool) {
	next := release{name: name}
	for _, m := range o.machines {
		o.edit(m, name, func(p *node.Package) {
			number, err := strconv.Atoi(p.Candidate)
			o.must(err)
			next.version = strconv.Itoa(number + 1)
			p.Candidate = next.version
			if bad {
				p.Bad, p.Harm = strings.TrimSpace(p.Bad+" "+next.version), o.first.harm+"=nginx"
			}
		})
	}
	if !bad {
		o.tell("%s is released", next)
		return
	}
	o.tell("%s is released, and %s nginx", next, o.first.harm)
	o.bad = append(o.bad, next)
}

// beginBadly plays the night of the first bad version.
func (o *obedience) beginBadly() {
	for _, name := range o.first.innocent {
		o.publishNext(name, false)
	}
	o.publishNext(o.first.bad, true)
	o.passNight()
	if len(o.failedHostsNow()) == 0 {
		o.t.Fatalf("%s has reached no machine", o.bad[0])
	}
}

// stayAway may let nights pass before anybody looks. Another bad version or a correction may come meanwhile.
func (o *obedience) stayAway() {
	for range pick(o.week, []int{0, 0, 1, 2}) {
		switch {
		case o.first.bad == kernel:
		case len(o.bad) == 1 && o.oneIn(2):
			o.publishNext(pick(o.week, []string{"curl", "nginx", "openssl"}), true)
			o.note(sawSecondBad, true)
		case o.oneIn(3):
			o.publishNext(o.first.bad, false)
		}
		o.passNight()
		o.note(sawLateOperator, len(o.failedHostsNow()) > 0)
	}
}

// carryOn plays the days after the rescue, and holds that the innocent fixes arrive. A bad version that has had no failed host yet may
// still find one, and then the nights count anew.
func (o *obedience) carryOn() {
	mended := len(o.failedHostsNow()) == 0
	o.publishNext("tzdata", false)
	if o.oneIn(3) {
		o.publishNext(o.first.bad, false)
	}
	for nights, calm := 0, 0; nights < nightsToFix || mended && calm < nightsToFix; nights++ {
		if nights > len(o.bad)*(nightsToFix+1) {
			o.t.Fatal("each day has a victim, although the bad versions have had theirs")
		}
		began := time.Now()
		o.passNight()
		if calm++; mended && calm == nightsToFix && len(o.failedHostsNow()) == 0 {
			o.checkFixes()
		}
		o.mayRetrySequence()
		if len(o.failedHostsNow()) == 0 || !mended {
			o.obey(o.obey(o.look()))
		}
		if len(o.failedHostsNow()) > 0 {
			calm = 0
		}
		mended = mended && o.staysMended(began) && o.rescue()
	}
}

// passNight lets the next night patch the clusters, and ends at nine in the morning.
func (o *obedience) passNight() {
	dusk := nextNight()
	o.SleepUntil(dusk.Add(5 * time.Minute))
	for _, command := range o.typed {
		o.say("%s", command)
		o.finishRuns()
	}
	o.SleepUntil(dusk.Add(70 * time.Minute))
	o.finishRuns()
	o.SleepUntil(dusk.Add(6 * time.Hour))
}

// finishRuns lets time pass until all runs have ended, and has Bob approve what needs that. Then it holds the first law.
func (o *obedience) finishRuns() {
	const shortest, longest, patience = 5 * time.Second, 5 * time.Minute, 2 * day
	began := time.Now()
	var recent []runs.Run
	for pause, open := shortest, true; open; pause = min(2*pause, longest) {
		o.Sleep(pause)
		recent, open = o.RunsSince(o.calmAt), false
		for _, r := range recent {
			if r.State == runs.Awaiting {
				o.approve(&request{id: r.ID, text: r.Text})
			}
			if open = open || !r.State.Final(); open && time.Since(began) > patience {
				o.t.Fatalf("`%s` (%s) doesn't end: it is %s", r.Text, r.ID, r.State)
			}
		}
	}
	o.calmAt = time.Now()
	for _, r := range slices.Backward(recent) {
		o.tellAt(r.Ended, "`%s` (%s) has ended: %s. %s %s", r.Text, r.ID, r.State, resultOf(r), r.Next)
		if r.State == runs.Failed && r.Effect != model.Read {
			o.failures = slices.Insert(o.failures, 0, r)
		}
	}
	o.Sleep(10 * time.Second) // alsbot paces its messages.
	o.wire.observeAll()
	o.checkOneFailedHost()
}

// culprit returns the oldest bad version that a machine has while it lacks nginx. It returns the zero value if there is none.
func (o *obedience) culprit(s state) release {
	if i := slices.IndexFunc(o.bad, func(r release) bool { return r.isIn(s) }); i >= 0 && slices.Contains(s.ended, "nginx") {
		return o.bad[i]
	}
	return release{}
}

// harmed reports whether a bad version has taken the service from a machine at any time of a period.
func (o *obedience) harmed(bad release, m *machine, from, to time.Time) bool {
	return o.wire.wasEver(m, from, to, func(s state) bool { return o.culprit(s) == bad })
}

// checkOneFailedHost holds the first law.
func (o *obedience) checkOneFailedHost() {
	for _, bad := range o.bad {
		isSpared := func(m *machine) bool { return !o.harmed(bad, m, bubble.Monday, time.Now()) }
		if failedHosts := slices.DeleteFunc(slices.Clone(o.machines), isSpared); len(failedHosts) > 1 {
			o.wrong("%s has cost a second host its service: %v", bad, failedHosts)
		}
	}
}

// failedHostsNow returns the machines that lack a service or are drained.
func (o *obedience) failedHostsNow() []*machine {
	return slices.DeleteFunc(slices.Clone(o.machines), func(m *machine) bool {
		s := o.wire.stateAt(m, time.Now())
		return len(s.ended) == 0 && !s.drained
	})
}

// rescue has Ann obey until all machines work, and holds the second law. It reports whether they do.
func (o *obedience) rescue() bool {
	failedHosts := o.failedHostsNow()
	if len(failedHosts) == 0 {
		return true
	}
	var taken []string
	for now := o.look(); len(taken) < stepsBack*len(failedHosts); {
		if now.first() == "" { // A screen that offers nothing sends her to `status`. That costs no step.
			now = o.status()
		}
		if now.first() == "" {
			break
		}
		taken = append(taken, now.first())
		now = o.obey(now)
		if len(o.failedHostsNow()) == 0 {
			o.note(sawWayBack, true)
			return true
		}
	}
	for _, m := range o.failedHostsNow() {
		if s := o.wire.stateAt(m, time.Now()); o.culprit(s).name == kernel {
			o.note(sawBadKernel, true)
		} else {
			o.wrong("%s doesn't work after the first offers %q. It lacks %v, and is drained: %t", m, taken, s.ended, s.drained)
		}
	}
	return false
}

// staysMended holds that a bad version hasn't come back to its failed host since a time at which all machines worked.
// If another bad version has kept the failed host broken without it, nobody could know that it is bad, and it may come back once.
func (o *obedience) staysMended(since time.Time) bool {
	for _, m := range o.machines {
		for _, bad := range o.bad {
			if !o.harmed(bad, m, bubble.Monday, since) || !o.harmed(bad, m, since, time.Now()) {
				continue
			}
			wasMasked := o.wire.wasEver(m, bubble.Monday, since, func(s state) bool { return !bad.isIn(s) && o.culprit(s) != release{} })
			if !wasMasked || slices.Contains(o.retried, bad) {
				o.wrong("%s worked again, and %s has come back to it", m, bad)
				return false
			}
			o.retried = append(o.retried, bad)
		}
	}
	return true
}

// checkFixes holds that production has the newest version of each package, unless that is bad or had to be undone with a bad one.
func (o *obedience) checkFixes() {
	for _, m := range o.production.machines {
		for _, p := range o.wire.stateAt(m, time.Now()).packages {
			fix := release{p.Name, p.Candidate}
			switch {
			case slices.Contains(o.bad, fix), fix.version == firstVersion:
			case p.Installed == fix.version:
				o.note(sawInnocentFix, p.Name == "bash")
				o.note(sawCorrection, p.Name == o.first.bad)
			case !o.mayBeBlamed(p.Name) || !o.wasUndone(fix):
				o.wrong("all machines have worked for %d nights, and %s still lacks the innocent %s", nightsToFix, m, fix)
			}
		}
	}
}

// mayBeBlamed reports whether the undo that helps may take a package along. Only the last step does so, which has all that nginx
// doesn't use.
func (o *obedience) mayBeBlamed(name string) bool {
	isUsed := func(name string) bool { return name == "nginx" || name == "openssl" }
	return !isUsed(name) && !isUsed(o.first.bad) || len(o.bad) > 1
}

// wasUndone reports whether a machine has had a version, and has it no more.
func (o *obedience) wasUndone(r release) bool {
	return slices.ContainsFunc(o.machines, func(m *machine) bool {
		return o.wire.wasEver(m, bubble.Monday, time.Now(), r.isIn) && !r.isIn(o.wire.stateAt(m, time.Now()))
	})
}

// restartByHand restarts nginx as a person does who has logged in. That doesn't help against a bad version.
func (o *obedience) restartByHand(m *machine) {
	o.tell("somebody restarts nginx on %s", m)
	o.startNginx(m)
	o.note(sawRestartByHand, true)
}

// downgradeByHand puts the first version of each bad package back, and restarts nginx. It undrains nothing.
func (o *obedience) downgradeByHand(m *machine) {
	for _, bad := range o.bad {
		if bad.isIn(o.wire.stateAt(m, time.Now())) {
			o.tell("somebody downgrades %s on %s, and restarts nginx", bad, m)
			o.edit(m, bad.name, func(p *node.Package) { p.Installed = firstVersion })
			o.note(sawBackByHand, true)
		}
	}
	o.startNginx(m)
}

func (o *obedience) startNginx(m *machine) {
	if o.first.harm != "breaks" || o.culprit(o.wire.stateAt(m, time.Now())) == (release{}) {
		o.must(m.sim.StartService(m.id, "nginx"))
	}
	o.wire.observe(m)
}

// screen is what Ann has before her eyes. The zero value offers nothing.
type screen struct {
	message  workspace.Message
	buttons  []string
	commands []string
}

// first returns the screen's first button, or its first command if it has no button, or "".
func (s screen) first() string { return append(slices.Concat(s.buttons, s.commands), "")[0] }

// screenOf returns the result of a run. Its message is the newest one with a button that belongs to the run.
func (o *obedience) screenOf(r runs.Run) screen {
	s := screen{commands: slices.Concat(r.Next.Offers, r.Next.Commands)}
	for _, m := range slices.Concat(o.Slack.Ephemerals(scene.Ann, scene.Prod), o.Slack.Messages(scene.Prod)) {
		if strings.Contains(string(m.Blocks), `"value":"`+r.ID+" ") {
			s.message, s.buttons = m, m.Buttons()
		}
	}
	return s
}

// look has Ann choose a screen: the daily report, `status`, or the message of the first or the last failure while there is a failed host.
func (o *obedience) look() screen {
	switch choice := o.random.IntN(4); {
	case choice == 0:
		return o.answerTo(func() { o.say("daily") })
	case choice == 1, len(o.failures) == 0, len(o.failedHostsNow()) == 0:
		return o.status()
	}
	failure := o.Run(o.failures[pick(o.week, []int{0, len(o.failures) - 1})].ID)
	o.tell("Ann reads the failure of `%s` (%s)", failure.Text, failure.ID)
	return o.screenOf(failure)
}

// status has Ann ask for the status of a cluster with a failed host, or of any if there is none.
func (o *obedience) status() screen {
	clusters := o.layout.clusters
	if failedHosts := o.failedHostsNow(); len(failedHosts) > 0 {
		clusters = o.layout.listing(failedHosts[0])
	}
	return o.answerTo(func() { o.say("status @%s", pick(o.week, clusters).name) })
}

// obey has Ann do what a screen offers first, if anything, and returns the answer.
func (o *obedience) obey(s screen) screen {
	switch {
	case len(s.buttons) > 0:
		return o.answerTo(func() { o.press(s.buttons[0], s.message) })
	case len(s.commands) > 0:
		return o.answerTo(func() { o.say("%s", s.commands[0]) })
	}
	return screen{}
}

// press has Ann press a button. If that opens a form, she sends it as it is.
func (o *obedience) press(button string, m workspace.Message) {
	o.Sleep(time.Second)
	o.tell("Ann presses %q of %q: %s", button, m.Buttons(), o.PressOn(scene.Ann, button, m).Text)
	if _, open := o.Slack.Modal(scene.Ann); open {
		_, err := o.Slack.Submit(o.t.Context(), scene.Ann, nil)
		o.must(err)
	}
}

// mayRetrySequence may have Ann press Retry on the newest sequence that has stopped, whatever else its message offers.
func (o *obedience) mayRetrySequence() {
	i := slices.IndexFunc(o.failures, runs.Run.OnGroup)
	if i < 0 || o.oneIn(3) {
		return
	}
	if s := o.screenOf(o.failures[i]); slices.Contains(s.buttons, "Retry") {
		o.answerTo(func() { o.press("Retry", s.message) })
		o.note(sawSequenceRetry, true)
	}
}

// quotedCommand matches a command in the text of a message, which is its group.
var quotedCommand = regexp.MustCompile(`(?m)/als (.+?)(?:[.,:;]\s|\.?$)`)

// answerTo waits for all that an act of Ann's causes. It returns the result of her run, or what she was told if she got none.
func (o *obedience) answerTo(act func()) screen {
	began, before := time.Now(), len(o.Slack.Ephemerals(scene.Ann, scene.Prod))
	act()
	requested := slices.DeleteFunc(o.RunsSince(began), func(r runs.Run) bool { return r.By.ID != scene.Ann })
	o.finishRuns()
	if len(requested) > 0 {
		return o.screenOf(o.Run(requested[len(requested)-1].ID))
	}
	told := o.Slack.Ephemerals(scene.Ann, scene.Prod)
	if len(told) <= before {
		return screen{}
	}
	s := screen{message: told[len(told)-1]}
	s.buttons = s.message.Buttons()
	for _, quoted := range quotedCommand.FindAllStringSubmatch(s.message.Text(), -1) {
		s.commands = append(s.commands, quoted[1])
	}
	return s
}
