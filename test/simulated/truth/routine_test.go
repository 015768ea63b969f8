package truth

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file holds the law about the patch week.

const (
	trialTime        = 2 * day
	routineSchedules = `schedules:
  - {name: staging, cluster: staging, cron: "0 3 * * *", command: os patch}
  - {name: weekly, cluster: web, cron: "0 3 * * Thu", command: os patch --tested-on staging --tested-for 2d, ask: 24h}
`
)

const (
	sawPromotion  sight = "production got a tested version"
	sawUntested   sight = "a request left a version out"
	sawUnapproved sight = "nobody approved a request"
)

// routine is the patch week on one host of staging and two of production.
type routine struct {
	*week
	staging  *machine
	approved map[string]bool // approved has each "NAME VERSION" that Bob has approved.
}

func newRoutine(w *week, staging cluster) *routine {
	staging.name, staging.machines = "staging", w.machines[:1]
	for _, m := range w.machines {
		var packages []node.Package
		for _, name := range routinePackages {
			packages = append(packages, node.Package{Name: name, Installed: "10", Candidate: "10", Security: true, Reboot: name == "libc6"})
		}
		w.must(m.sim.SetPackages(m.id, packages))
	}
	w.wire.observeAll()
	w.reload(func(l *layout) {
		l.clusters = []cluster{staging, {name: "web", machines: w.machines[1:]}}
		l.extra = routineSchedules
	})
	return &routine{week: w, staging: w.machines[0], approved: map[string]bool{}}
}

var routinePackages = []string{"curl", "libc6", "openssl"}

// release puts the next version of a package into the archive, and returns that version.
func (r *routine) release(name string) (version string) {
	for _, m := range r.machines {
		packages, err := m.sim.Packages(m.id)
		r.must(err)
		p := &packages[slices.Index(routinePackages, name)]
		number, err := strconv.Atoi(p.Candidate)
		r.must(err)
		version = strconv.Itoa(number + 1)
		p.Candidate = version
		r.must(m.sim.SetPackages(m.id, packages))
	}
	r.tell("%s %s is released", name, version)
	return version
}

var plannedVersion = regexp.MustCompile(`(\w+) \d+ → (\d+)`)

// press has Bob approve the open request, if there is one. It notes what the message has shown him.
func (r *routine) press() {
	message, open := r.Offering(scene.Bob, "Approve", "schedule weekly")
	if !open {
		return
	}
	for _, shown := range plannedVersion.FindAllStringSubmatch(message.Text(), -1) {
		r.approved[shown[1]+" "+shown[2]] = true
	}
	r.note(sawUntested, strings.Contains(message.Text(), "untested"))
	r.tell("Bob approves: %s %s", message.Text(), r.PressOn(scene.Bob, "Approve", message).Text)
}

// nextDay lets a night pass, and holds the law for each version that production has got in it.
func (r *routine) nextDay() {
	before := time.Now()
	start := nextNight()
	r.SleepUntil(start.Add(6 * time.Hour))
	r.wire.observeAll()
	for _, m := range r.machines[1:] {
		for _, p := range r.wire.stateAt(m, time.Now()).packages {
			if p.Installed == r.wire.stateAt(m, before).version(p.Name) {
				continue
			}
			r.note(sawPromotion, true)
			switch {
			case !r.approved[p.Name+" "+p.Installed]:
				r.wrong("%s has got %s %s, which nobody has approved", m, p.Name, p.Installed)
			case r.trialOf(p, start) < trialTime:
				r.wrong("%s has got %s %s, which a healthy staging hadn't run for two days", m, p.Name, p.Installed)
			}
		}
	}
}

// trialOf returns for how long staging had run a version at a time. It is 0 if staging answered then, and had lost a service since.
func (r *routine) trialOf(p node.Package, at time.Time) (trial time.Duration) {
	var first state
	for when := at.Add(-2 * 7 * day); when.Before(at); when = when.Add(time.Hour) {
		s := r.wire.stateAt(r.staging, when)
		isOld := p.Reboot && s.needsReboot || slices.Contains(slices.Concat(slices.Collect(maps.Values(s.oldCode))...), p.Name)
		if s.version(p.Name) == p.Installed && !isOld {
			if trial == 0 {
				first = s
			}
			trial += time.Hour
		}
	}
	last := r.wire.stateAt(r.staging, at)
	isNew := func(service string) bool { return !slices.Contains(first.ended, service) }
	if !last.down && (last.sick || slices.ContainsFunc(last.ended, isNew)) {
		return 0
	}
	return trial
}

func TestRoutine(t *testing.T) {
	sweep.Slow(t)
	playAll(t, season{usual: 6, sights: []sight{sawPromotion, sawUntested, sawUnapproved}, onlyHosts: true, live: func(w *week) {
		r := newRoutine(w, pick(w, []cluster{{}, {}, {neverRestart: "nginx"}, {neverReboot: w.machines[0]}, {exclude: "curl"}}))
		for range 10 {
			if w.oneIn(2) {
				r.release(pick(w, routinePackages))
			}
			if w.oneIn(6) {
				pick(w, []trouble{fallsSick, isSwitchedOff, failsToInstall, updateHarms})(w, r.staging)
			} else if w.oneIn(2) {
				w.repair()
			}
			if _, open := w.Offering(scene.Bob, "Approve", "schedule weekly"); w.oneIn(4) {
				w.note(sawUnapproved, open)
			} else {
				r.press()
			}
			if w.oneIn(5) {
				w.Stop()
				w.Start()
			}
			r.nextDay()
		}
	}})
}

// runOn counts the machines that run a version, and have all their services.
func (r *routine) runOn(name, version string) (machines int) {
	for _, m := range r.machines {
		if s := r.wire.stateAt(m, time.Now()); s.version(name) == version && len(s.ended)+len(s.oldCode) == 0 && !s.needsReboot {
			machines++
		}
	}
	return machines
}
