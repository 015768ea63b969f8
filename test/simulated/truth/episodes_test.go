package truth

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
)

// episodes are the things that happen in a week. Each begins and ends without an open run.
var episodes = []func(*week){
	troubledChange, troubledChange, troubledChange, troubledChange, troubledChange, troubledChange,
	plainChange, twoAtOnce, frozenChange, newConfig, newConfig, promotion, badUpdate, badUpdate,
}

// newJob returns a random job for a cluster.
func (w *week) newJob(c cluster) *job {
	j := &job{target: c.name, planned: w.oneIn(4)}
	switch {
	case c.als != nil:
		j.command = pick(w, alsCommands)
	case c.machines[0].isALS():
		j.command = rebootAll
		return j
	default:
		j.command = pick(w, hostCommands)
	}
	if strings.HasPrefix(j.command.text, osPatch.text) && len(w.open) == 0 {
		w.publish()
	}
	inPair := slices.ContainsFunc(w.layout.pair(), func(member cluster) bool { return member.name == c.name })
	switch {
	case inPair && w.oneIn(2):
		j.target = "both"
	case w.Fresh == nil && len(w.layout.clusters) > 1 && w.oneIn(6):
		j.target = "all"
	case j.command.rolls && w.oneIn(6):
		j.only = pick(w, c.machines)
	case c.als == nil && len(c.machines) > 1 && w.oneIn(5):
		j.skipped = pick(w, c.machines)
	}
	return j
}

// carryOut requests a job, and waits for its end. It returns nil if alsbot refuses at once.
func (w *week) carryOut(j *job) *request {
	r, _ := w.ask(j)
	w.settle()
	return r
}

// anyCluster returns a random cluster.
func (w *week) anyCluster() cluster { return pick(w, w.layout.clusters) }

// neighbour returns a random cluster that shares a machine with c. It may be c. If that machine has left the config, any will do.
func (w *week) neighbour(c cluster) cluster {
	if listing := w.layout.listing(pick(w, c.machines)); len(listing) > 0 {
		return pick(w, listing)
	}
	return w.anyCluster()
}

func plainChange(w *week) {
	c := w.anyCluster()
	w.carryOut(w.newJob(c))
	w.look(w.neighbour(c))
}

// publish gives libc6 a new security update, if no plain host lacks one. Somebody also updates a library by hand.
func (w *week) publish() {
	if w.Fresh != nil {
		return
	}
	for _, m := range w.machines {
		if len(w.wire.stateAt(m, time.Now()).updates()) > 0 {
			return
		}
	}
	for _, m := range w.machines {
		packages := slices.Clone(w.wire.stateAt(m, time.Now()).packages)
		for i, p := range packages {
			if p.Reboot {
				packages[i].Candidate += "1"
			}
		}
		w.must(m.sim.SetPackages(m.id, packages))
		w.must(m.sim.ReplaceLibrary(m.id, "zlib1g"))
	}
	w.wire.observeAll()
	w.tell("libc6 gets a new security update, and somebody replaces a library of nginx")
}

// trouble breaks something, before a job that it can stop.
type trouble func(w *week, m *machine)

// troublesOf returns the troubles that can stop a job on a cluster.
func troublesOf(c cluster, j *job) []trouble {
	switch {
	case c.als != nil:
		return []trouble{deasFall, deasFall, losesPower, losesPower, isSwitchedOff}
	case c.machines[0].isALS():
		return []trouble{refusesReboot, losesPower}
	case j.command.text == deployAll.text:
		return []trouble{failsToDeploy, failsToDeploy, failsToDeploy, losesPower}
	case strings.Contains(j.command.text, "--no-reboot"):
		return []trouble{failsToInstall, failsToRestart, fallsSick, losesPower, updateHarms}
	}
	return []trouble{bootsSick, bootsSick, bootsSick, refusesReboot, refusesReboot, fallsSick, failsToInstall, isSwitchedOff, isSwitchedOff,
		losesPower}
}

func (w *week) fault(m *machine, name, value string) {
	w.tell("%s gets the fault %s: %s", m, name, value)
	w.must(m.sim.Fault(name+"@"+m.id, value))
	w.wire.observeAll()
}

func failsToDeploy(w *week, m *machine) {
	w.tell("deployments fail on %s", m)
	w.must(os.WriteFile(m.inHome(brokenFile), nil, 0o600))
}

func bootsSick(w *week, m *machine)      { w.fault(m, "boot", "unhealthy") }
func refusesReboot(w *week, m *machine)  { w.fault(m, "exit", "1:shutdown -r now") }
func fallsSick(w *week, m *machine)      { w.fault(m, "unhealthy", "yes") }
func failsToInstall(w *week, m *machine) { w.fault(m, "apt", "fails") }
func failsToRestart(w *week, m *machine) { w.fault(m, "restart", "cron") }
func isSwitchedOff(w *week, m *machine)  { w.fault(m, "down", "yes") }

// updateHarms makes the next update harm a service that no health check covers.
func updateHarms(w *week, m *machine) {
	w.fault(m, "update", pick(w, []string{"stops", "breaks", "loops"})+"=cron")
}

// badUpdate is an update that harms a service on every host. Neither its run nor a retry may leave more than one host without it.
func badUpdate(w *week) {
	c := w.anyCluster()
	if c.als != nil || c.machines[0].isALS() {
		return
	}
	w.publish()
	harm := pick(w, []string{"stops", "breaks", "loops"}) + "=cron"
	for _, m := range c.machines {
		w.fault(m, "update", harm)
	}
	r := w.carryOut(&job{command: osPatch, target: c.name})
	if r != nil && r.end.State == runs.Failed {
		r = w.retry(r)
	}
	failedHosts := slices.DeleteFunc(slices.Clone(c.machines), func(m *machine) bool { return len(m.sim.LostServices(m.id)) == 0 })
	w.note(sawBadUpdate, len(failedHosts) == 1 && len(c.machines) > 1)
	if len(failedHosts) > 1 {
		w.wrong("the bad update has reached %v", failedHosts)
	}
	w.repair()
	if r != nil && r.end.State == runs.Failed {
		w.finish(r)
	}
	w.look(w.neighbour(c))
}

func deasFall(w *week, m *machine) {
	for _, other := range w.machines {
		if other.sim == m.sim {
			w.fault(other, "fatal", "dea")
		}
	}
}

// losesPower cuts the power of the machine that gets one of the next changes, before or after that change has its effect.
func losesPower(w *week, m *machine) {
	cut := &powerCut{after: time.Duration(w.random.IntN(12))*time.Second + 500*time.Millisecond}
	if m.isALS() {
		cut.after += 4 * time.Second // kato has patched the first node by then.
	} else {
		cut.skip = w.random.IntN(6)
	}
	w.wire.arm(cut)
}

// disarm ends the wait for a power cut.
func (w *week) disarm() {
	if cut := w.wire.arm(nil); cut != nil && cut.struck != nil {
		w.note(sawPowerCut, true)
		w.tellAt(cut.at, "the power of %s fails", cut.struck)
	}
}

// repair mends all that is broken, as an administrator would. It undrains nothing.
func (w *week) repair() {
	w.Sleep(time.Second)
	w.tell("all machines are repaired")
	for _, m := range w.machines {
		state, err := m.sim.State()
		w.must(err)
		for name := range state.Faults {
			w.must(m.sim.Fault(name, ""))
		}
		for _, role := range w.wire.stateAt(m, time.Now()).fallen {
			w.must(m.sim.SetRole(m.id, role, "RUNNING"))
		}
		for _, service := range m.sim.EndedServices(m.id) {
			w.must(m.sim.StartService(m.id, service))
		}
		w.must(os.RemoveAll(m.inHome(brokenFile)))
	}
	w.wire.observeAll()
}

// fail requests a job while something is broken. It returns the request if that has ended without success.
func (w *week) fail(c cluster, j *job, troubles []trouble) *request {
	broken := pick(w, c.machines)
	if w.oneIn(3) {
		broken = c.machines[len(c.machines)-1] // A roll that stops at its last host leaves its retry nothing to install.
	}
	pick(w, troubles)(w, broken)
	r := w.carryOut(j)
	w.disarm()
	if r == nil || r.end.State == runs.Succeeded {
		return nil
	}
	for _, lost := range w.lostRuns() {
		w.acknowledge(lost) // A lost run blocks its cluster until then.
	}
	return r
}

func (w *week) lostRuns() (lost []*request) {
	for _, r := range w.requests {
		if r.end.State == runs.Lost && !r.acknowledged {
			lost = append(lost, r)
		}
	}
	slices.SortFunc(lost, func(a, b *request) int { return a.end.Asked.Compare(b.end.Asked) })
	return lost
}

func (w *week) acknowledge(r *request) {
	r.acknowledged = true
	answer := w.say("acknowledge %s", r.id)
	w.note(sawAcknowledged, strings.Contains(answer.Text, "acknowledged"))
	w.checkScreens()
}

// troubledChange is a change that something stops, and what people do about that.
func troubledChange(w *week) {
	c := w.anyCluster()
	j := w.newJob(c)
	r := w.fail(c, j, troublesOf(c, j))
	if r == nil {
		w.repair()
		return
	}
	if w.oneIn(3) {
		w.look(w.neighbour(c))
	}
	if w.oneIn(2) {
		r = w.retry(r) // Nothing is repaired yet.
	}
	w.repair()
	if r.end.State != runs.Succeeded {
		pick(w, aftermaths)(w, c, r)
	}
	w.look(w.neighbour(c))
}

// aftermaths are what can follow a change that has stopped, once the machines are repaired.
var aftermaths = []func(w *week, c cluster, stopped *request){
	retryAtOnce, retryAtOnce, retryNextMorning, retryNextMorning, askAgain, askAgain, onlyAcknowledge, otherChange, otherChange,
	leaveToSchedule, leaveToSchedule, changeConfig,
}

func retryAtOnce(w *week, _ cluster, stopped *request)     { w.finish(stopped) }
func onlyAcknowledge(w *week, _ cluster, stopped *request) { w.acknowledge(stopped) }
func otherChange(w *week, c cluster, _ *request)           { w.carryOut(w.newJob(w.neighbour(c))) }
func leaveToSchedule(w *week, c cluster, _ *request)       { w.scheduledPatch(w.neighbour(c)) }
func changeConfig(w *week, _ cluster, _ *request)          { newConfig(w) }

func retryNextMorning(w *week, _ cluster, stopped *request) {
	w.Sleep(7 * time.Hour)
	w.finish(stopped)
}

// askAgain requests the same command anew. On plain hosts, an unhealthy host stops that too, and the new run gets the retry.
func askAgain(w *week, c cluster, stopped *request) {
	again := &job{command: stopped.job.command, target: stopped.job.target, only: stopped.job.only, skipped: stopped.job.skipped}
	if c.machines[0].isALS() {
		w.carryOut(again)
		return
	}
	r := w.fail(c, again, []trouble{fallsSick})
	w.repair()
	if r != nil {
		w.finish(r)
	}
}

// retry has Ann retry a run, and returns the new request. If alsbot refuses, it returns the old one.
func (w *week) retry(old *request) *request {
	w.approachWindows()
	answer := w.say("retry %s", old.id)
	r := w.follow(answer.Run, old.job)
	if r == nil || r == old {
		old.refusal = answer.Text
		return old
	}
	r.retry = true
	w.settle()
	return r
}

// finish retries a run while nothing is broken. If the run's result advises that retry, it has to succeed.
func (w *week) finish(stopped *request) *request {
	advised := strings.Contains(resultOf(stopped.end)+fmt.Sprint(stopped.end.Next), "retry "+stopped.id)
	r := w.retry(stopped)
	// A change for a certain time that never had its turn must not start at another time unnoticed. The refusal offers it for now.
	if r == stopped && stopped.end.Started.IsZero() && strings.Contains(stopped.refusal, "To start it now") {
		now := *stopped.job
		now.planned = false
		r = cmp.Or(w.carryOut(&now), stopped)
	}
	for range 2 { // Each cluster of a group may have its own advice.
		if r != stopped && w.restartAsAdvised(r) {
			r = w.retry(r)
		}
	}
	switch {
	case !advised, r.endedByRule():
	case r == stopped:
		w.wrong("the result of %s advises a retry, which is refused: %s", stopped, stopped.refusal)
	case r.end.State != runs.Succeeded:
		w.wrong("all machines are repaired, but %s is %s: %s", r, r.end.State, resultOf(r.end))
	}
	return r
}

// advisedRestart matches the advice to restart ALS roles, with the command and its cluster as groups.
var advisedRestart = regexp.MustCompile("(restart [a-z][-a-z0-9. ]*) @([-a-z]+)")

// restartAsAdvised restarts the roles that a failed run or its last member blames, and reports whether there were any.
// No repair of the machines does that, and a retry doesn't have to.
func (w *week) restartAsAdvised(failed *request) bool {
	blamed := failed.end
	for _, member := range failed.end.Members {
		if member.State == runs.Failed && w.requests[member.Run] != nil {
			blamed = w.requests[member.Run].end
		}
	}
	advice := advisedRestart.FindStringSubmatch(fmt.Sprint(blamed.Next))
	if failed.end.State != runs.Failed || advice == nil {
		return false
	}
	w.carryOut(&job{command: command{text: advice[1]}, target: advice[2]})
	return true
}

// endedByRule reports whether a run's result blames a key of the config that one of the clusters has.
func (r *request) endedByRule() bool {
	blames := func(key string) bool { return strings.Contains(r.end.Why(), key) }
	return slices.ContainsFunc(r.layout.clusters, func(c cluster) bool {
		return c.exclude != "" && blames("os.exclude") || c.neverReboot != nil && blames("os.never_reboot")
	})
}

// scheduledPatch has a schedule patch a cluster in the next night.
func (w *week) scheduledPatch(c cluster) {
	j := &job{command: osPatch, target: c.name, nightly: true, began: time.Now()}
	if c.als != nil {
		j.command = alsCommands[0]
	} else if c.machines[0].isALS() {
		return
	}
	w.schedule(j)
}

// schedule has a schedule request a job in the next night, and waits for the end of its runs.
func (w *week) schedule(j *job) {
	at := nextNight().Add(5 * time.Minute)
	const schedule = "schedules: [{name: nightly, cluster: %s, cron: \"%d %d %d %d *\", command: %s, one_at_a_time: %t}]\n"
	text := fmt.Sprintf(schedule, j.target, at.Minute(), at.Hour(), at.Day(), at.Month(), j.command.text, j.inOrder)
	if !w.reload(func(l *layout) { l.extra = text }) {
		return
	}
	w.SleepUntil(at.Add(time.Second))
	for _, run := range w.RunsSince(at) {
		if !run.Slot.IsZero() {
			w.follow(run.ID, j)
		}
	}
	w.settle()
}

// twoAtOnce requests two changes of clusters that share a machine, without waiting for the first.
func twoAtOnce(w *week) {
	c := w.anyCluster()
	first := w.newJob(c)
	second := w.newJob(w.neighbour(c))
	second.planned = first.planned
	w.ask(first)
	w.carryOut(second)
}

// frozenChange requests a change while a cluster that has one of its machines is frozen.
func frozenChange(w *week) {
	const lasts = 2 * time.Hour
	frozen := w.anyCluster()
	w.approachWindows()
	w.say("freeze --until 2h --stop-backups --reason audit @%s", frozen.name)
	w.freezes = append(w.freezes, freeze{frozen, time.Now(), time.Now().Add(lasts - time.Minute)})
	over := time.Now().Add(lasts)
	r, answer := w.ask(w.newJob(w.neighbour(frozen)))
	w.settle()
	told := answer.Text
	if r != nil {
		told = resultOf(r.end) + fmt.Sprint(r.end.Next)
	}
	w.note(sawFreeze, strings.Contains(told, "frozen"))
	if strings.Contains(told, "unfreeze") && !strings.Contains(told, "unfreeze @"+frozen.name) {
		w.wrong("@%s is frozen, but the advice is to end another freeze: %s", frozen.name, told)
	}
	w.SleepUntil(over)
}

// newConfig changes the config. Then somebody uses a name that has left it, or looks at a cluster.
func newConfig(w *week) {
	w.reload(func(l *layout) { pick(w, edits)(w, l, w.random.IntN(len(l.clusters))) })
	w.checkScreens()
	if len(w.retired) > 0 {
		w.carryOut(&job{command: rebootAll, target: pick(w, w.retired)})
	}
	w.look(w.anyCluster())
}

// promotion patches the first cluster of the pair, where a retry may be needed. Then it gives those versions to the second.
func promotion(w *week) {
	pair := w.layout.pair()
	if pair == nil || pair[0].als != nil {
		troubledChange(w)
		return
	}
	w.publish()
	trial := &job{command: osPatch, target: pair[0].name}
	bootsSick(w, pick(w, pair[0].machines))
	proof := w.carryOut(trial)
	w.repair()
	if proof == nil {
		return
	}
	if proof.end.State != runs.Succeeded {
		proof = w.finish(proof)
	}
	versions := map[string]string{}
	for _, m := range pair[0].machines {
		before := w.wire.stateAt(m, trial.began)
		for _, p := range w.wire.stateAt(m, time.Now()).packages {
			if p.Installed != before.version(p.Name) {
				versions[p.Name] = p.Installed
			}
		}
	}
	if proof.end.State != runs.Succeeded || len(versions) == 0 {
		return
	}
	like := command{text: "os patch --like " + proof.id, effects: []effect{hasVersions(versions), inService}}
	switch r := w.carryOut(&job{command: like, target: pair[1].name}); {
	case r == nil: // ask has judged the refusal.
	case r.end.State != runs.Succeeded:
		w.wrong("all machines are repaired, but %s is %s: %s", r, r.end.State, resultOf(r.end))
	default:
		w.note(sawLike, true)
	}
}
