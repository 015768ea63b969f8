package truth

import (
	"cmp"
	"os"
	"slices"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file holds the laws about nights in which nobody watches.

const (
	sawHeldNights sight = "a bad update stayed on one of several hosts for two more nights"
	sawKilledHost sight = "a bad update killed its host"
	sawBadPatch   sight = "a bad patch stayed on one ALS cluster"
	sawWholeNight sight = "a night brought back a cluster that it had stopped"
	sawRepair     sight = "an unseen run met a host under repair"
)

func TestNights(t *testing.T) {
	sweep.Slow(t)
	wanted := []sight{sawHeldNights, sawKilledHost, sawBadPatch, sawWholeNight, sawRepair}
	playAll(t, season{usual: 24, sights: wanted, live: func(w *week) {
		if w.Fresh != nil {
			pick(w, []func(*week){badPatchAtNight, plannedNight, plannedNight})(w)
		} else {
			pick(w, []func(*week){badUpdateAtNight, badUpdateAtNight, repairAtNight})(w)
		}
	}})
}

// nightlyJob returns a schedule's job for a cluster, or for all.
func (w *week) nightlyJob(c cluster) *job {
	j := &job{command: osPatch, target: c.name, nightly: true, began: time.Now()}
	if len(w.layout.clusters) > 1 && w.oneIn(2) {
		j.target = "all"
		j.inOrder = w.oneIn(2)
	}
	return j
}

// badUpdateAtNight holds the first law. The failed host may die, or leave the config, between the nights.
func badUpdateAtNight(w *week) {
	c, _ := w.layout.named("web")
	w.publish()
	if w.oneIn(3) {
		w.needsOnlyOpenSSL(c.machines[0])
	}
	harm := pick(w, [][2]string{{"boot", "unhealthy"}, {"boot", "unhealthy"}, {"update", "breaks=cron"}})
	for _, m := range w.machines {
		w.fault(m, harm[0], harm[1])
	}
	if w.oneIn(2) {
		w.schedule(w.nightlyJob(c))
	} else {
		w.carryOut(&job{command: osPatch, target: c.name, planned: w.oneIn(2)})
	}
	first := w.failedHosts()
	w.checkOneFailedHostEach(first)
	for _, m := range first {
		pick(w, []trouble{staysBroken, isKilled, isKilled, leavesTheConfig})(w, m)
	}
	for range 2 {
		before := w.failedHosts()
		w.schedule(w.nightlyJob(w.anyCluster()))
		w.checkOneFailedHostEach(w.failedHosts())
		if len(before) > 0 && len(w.failedHosts()) > len(before) {
			w.wrong("the update that broke %v has now reached %v", before, w.failedHosts())
		}
	}
	w.note(sawHeldNights, len(first) == 1)
}

// needsOnlyOpenSSL leaves a host with one update, which needs no reboot.
func (w *week) needsOnlyOpenSSL(m *machine) {
	packages := slices.Clone(w.wire.stateAt(m, time.Now()).packages)
	for i, p := range packages {
		if p.Name != "openssl" {
			packages[i].Installed = p.Candidate
		}
	}
	w.must(m.sim.SetPackages(m.id, packages))
	w.tell("%s has all updates but that of openssl", m)
}

func staysBroken(*week, *machine) {}

func isKilled(w *week, m *machine) {
	isSwitchedOff(w, m)
	w.note(sawKilledHost, true)
}

func leavesTheConfig(w *week, m *machine) {
	w.reload(func(l *layout) {
		for i, c := range l.clusters {
			if len(c.machines) > 1 {
				l.drop(i, m)
			}
		}
	})
}

// failed hosts returns the machines that have ever been broken.
func (w *week) failedHosts() []*machine {
	return slices.DeleteFunc(slices.Clone(w.machines), func(m *machine) bool {
		return !w.wire.wasEver(m, bubble.Monday, time.Now(), func(s state) bool { return s.sick || len(s.ended) > 0 })
	})
}

// checkOneFailedHostEach holds that no cluster's runs have installed something on two failed hosts.
func (w *week) checkOneFailedHostEach(failedHosts []*machine) {
	failedHostOf := map[string]*machine{}
	for _, c := range w.changes {
		if c.kind != install || !slices.Contains(failedHosts, c.machine) {
			continue
		}
		name := w.requests[c.run].end.Request.Cluster
		if other := failedHostOf[name]; other != nil && other != c.machine {
			w.wrong("the bad update has reached %s and %s of @%s", other, c.machine, name)
		}
		failedHostOf[name] = c.machine
	}
}

// badPatchAtNight holds the first law on ALS, where kato patches a whole cluster at once.
func badPatchAtNight(w *week) {
	for _, m := range w.machines {
		w.fault(m, "fatal", "dea")
	}
	for _, inOrder := range []bool{true, w.oneIn(2), w.oneIn(2)} {
		w.schedule(&job{command: pick(w, alsCommands[1:3]), target: "both", nightly: true, inOrder: inOrder, began: time.Now()})
	}
	for _, c := range w.changes {
		if c.machine.sim == w.Fresh {
			w.wrong("the bad patch has reached the second cluster")
		}
	}
	w.note(sawBadPatch, len(w.changes) > 0)
}

// plannedNight holds the second law. Bob decides what he is asked before he goes to bed, and may overlook a request.
func plannedNight(w *week) {
	commands := pick(w, [][]string{
		{"maintenance on", "patch install " + deaPatch, "maintenance off"},
		{"stop dea", "start dea"},
		{"maintenance on", "stop dea", "start dea", "maintenance off"},
	})
	at := nextNight().Add(10 * time.Minute)
	w.SleepUntil(at.Add(-15 * time.Minute))
	for _, command := range commands {
		w.say("%s --at %q @both", command, at.Format("2006-01-02 15:04"))
	}
	w.Sleep(5 * time.Minute)
	for _, r := range w.Runs() {
		if button := pick(w, []string{"Approve", "Approve", "Approve", "Approve", "Reject", ""}); r.State == runs.Awaiting && button != "" {
			w.tell("Bob presses %s for `%s`: %s", button, r.Text, w.Press(scene.Bob, button, r.ID).Text)
		}
	}
	w.Sleep(time.Minute)
	healthy := slices.Clone(w.layout.pair())
	if i := w.random.IntN(3); i < len(healthy) {
		pick(w, []trouble{deasFall, deasFall, isSwitchedOff})(w, healthy[i].machines[0])
		healthy = slices.Delete(healthy, i, i+1)
	}
	w.SleepUntil(at.Add(80 * time.Minute))
	w.wire.observeAll()
	for _, r := range w.Runs() {
		w.tellAt(cmp.Or(r.Ended, time.Now()), "`%s` (%s) is %s. %s", r.Text, r.ID, r.State, resultOf(r))
		if !r.State.Final() {
			w.wrong("the night is over, and `%s` is still %s", r.Text, r.State)
		}
	}
	for _, c := range healthy {
		w.checkInService(c)
	}
}

func (w *week) checkInService(c cluster) {
	cluster, err := c.als.State()
	w.must(err)
	if controller, _ := cluster.Config["cloud_controller_ng"].(map[string]any); controller["maintenance_mode"] != false {
		w.wrong("the night has left @%s in maintenance mode", c.name)
	}
	for _, m := range c.machines {
		if stopped := w.wire.stateAt(m, time.Now()).fallen; len(stopped) > 0 {
			w.wrong("the night has left %v stopped on %s of @%s", stopped, m, c.name)
		}
		w.note(sawWholeNight, w.wire.wasEver(m, bubble.Monday, time.Now(), func(s state) bool { return len(s.fallen) > 0 }))
	}
}

// repairAtNight holds the third law. Somebody takes a host out of the pool and stops its service, which a reboot would start.
func repairAtNight(w *week) {
	w.reload(func(l *layout) { l.drains = true })
	w.publish()
	c := w.anyCluster()
	m := pick(w, c.machines)
	if w.oneIn(2) {
		w.ask(&job{command: osPatch, target: c.name, planned: true})
		w.Sleep(time.Minute)
		w.attend()
		w.Sleep(time.Minute)
	}
	w.tell("somebody takes %s out to repair it", m)
	w.must(os.WriteFile(m.inHome(drainedFile), nil, 0o600))
	w.must(m.sim.StopService(m.id, "nginx"))
	w.wire.observeAll()
	w.settle()
	w.schedule(w.nightlyJob(w.neighbour(c)))
	w.note(sawRepair, true)
	if !w.wire.stateAt(m, time.Now()).drained {
		w.wrong("%s is back in service, although somebody is repairing it", m)
	}
}
