package week

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"alsbot/sim/scene"
)

// life invents a week before it is played, so that a seed means the same week whatever alsbot does. A week consists of episodes,
// each a few acts that belong together. The episodes begin at random times and overlap.
type life struct {
	*rand.Rand
	begins   time.Time
	settings settings // at the beginning
	planned  []act
	thaws    []time.Time // the ends of the freezes
}

// act is something that a person does, or that breaks or recovers.
type act struct {
	at time.Time
	do func(*week)
}

// The team. Cat operates and approves.
var (
	operators = []string{scene.Ann, scene.Cat}
	approvers = []string{scene.Bob, scene.Cat, scene.Dan}
)

var (
	windows = []window{{}, {}, {from: 22, to: 4}, {from: 1, to: 5}, {from: 9, to: 17, workdays: true}, {from: 20, to: 6, workdays: true}}
	changes = []string{export, maintenanceOn, maintenanceOff, restartRouter, restartRouter, restartDEA, installPatches}
	nights  = [][]schedule{
		{{backupSchedule, export}},
		{{"quiet", maintenanceOn}, {backupSchedule, export}, {"open", maintenanceOff}},
		{{"refresh", restartController}, {backupSchedule, export}},
	}
)

// seasons are days that a week has in its middle. On most of them the clocks change.
var seasons = []struct{ zone, day string }{
	{"Europe/Berlin", "2027-03-28"}, {"Europe/Berlin", "2027-10-31"}, {"America/New_York", "2027-03-14"},
	{"America/New_York", "2027-11-07"}, {"Australia/Sydney", "2027-04-04"}, {"Asia/Kolkata", "2028-01-01"}, {"UTC", "2028-02-29"},
}

func newLife(r *rand.Rand) *life {
	l := &life{Rand: r}
	season := oneOf(l, seasons)
	zone, err := time.LoadLocation(season.zone)
	if err != nil {
		panic(err)
	}
	middle, _ := time.ParseInLocation(time.DateOnly, season.day, zone)
	l.begins = middle.AddDate(0, 0, -1-l.IntN(4)).Add(9*time.Hour + 7*time.Minute)
	l.settings = settings{name: "prod", zone: zone, window: oneOf(l, windows), quorum: oneOf(l, []int{1, 1, 2}), glass: l.chance(60),
		nightly: oneOf(l, nights), night: oneOf(l, []int{90, 150, 180})}
	if l.chance(30) {
		l.settings.holiday = midnight(l.begins.AddDate(0, 0, 1+l.IntN(5)))
	}
	return l
}

// acts invents the acts of the week.
func (l *life) acts() []act {
	episodes := []func(time.Time){l.request, l.request, l.request, l.plannedNight, l.plannedNight, l.plannedNight, l.freeze, l.emergency,
		l.emergency, l.nodeOutage, l.nodeOutage, l.slackOutage, l.restart, l.reload, l.fallenRole, l.freeze}
	for range 10 {
		oneOf(l, episodes)(l.begins.Add(l.between(time.Minute, 5*day)))
	}
	for range 2 {
		l.at(l.begins.Add(l.between(time.Minute, 7*day)), (*week).look)
	}
	return l.inOrder()
}

// inOrder returns the planned acts in order. No two have the same time.
func (l *life) inOrder() []act {
	slices.SortStableFunc(l.planned, func(a, b act) int { return a.at.Compare(b.at) })
	for i := range l.planned {
		l.planned[i].at = l.planned[i].at.Add(time.Duration(i+1) * time.Millisecond)
	}
	return l.planned
}

func (l *life) at(t time.Time, do func(*week)) { l.planned = append(l.planned, act{t, do}) }

func (l *life) chance(percent int) bool { return l.IntN(100) < percent }

func (l *life) between(least, most time.Duration) time.Duration {
	return (least + time.Duration(l.Int64N(int64(most-least)))).Truncate(time.Second)
}

// soon returns a time within the next minutes.
func (l *life) soon(t time.Time) time.Time { return t.Add(l.between(5*time.Second, 5*time.Minute)) }

func oneOf[T any](l *life, all []T) T { return all[l.IntN(len(all))] }

// nextSlot returns the first time of the nightly schedules that is at least an hour away.
func (l *life) nextSlot(t time.Time) time.Time {
	if slot := l.settings.slotOn(t); slot.Sub(t) > time.Hour {
		return slot
	}
	return l.nextSlot(midnight(t).AddDate(0, 0, 1))
}

// ask plans that an operator types a request.
func (l *life) ask(t time.Time, r *request) *request {
	r.by = oneOf(l, operators)
	l.at(t, func(w *week) { w.ask(r) })
	return r
}

// approve plans that all approvers press Approve one after the other. The requester may be one of them.
func (l *life) approve(t time.Time, r *request) {
	for _, i := range l.Perm(len(approvers)) {
		t = l.soon(t)
		l.at(t, func(w *week) { w.approve(approvers[i], r) })
	}
}

// decide plans what becomes of a request for approval.
func (l *life) decide(t time.Time, r *request) {
	person := oneOf(l, approvers)
	switch n := l.IntN(100); {
	case !restarts(r.command):
	case n < 70:
		l.approve(t, r)
	case n < 78: // The request may have expired by then.
		l.approve(t.Add(l.between(45*time.Minute, 70*time.Minute)), r)
	case n < 88:
		t = l.soon(t)
		l.at(t, func(w *week) { w.reject(person, r) })
		l.approve(t, r)
	case n < 95: // Ann is no approver, and one approval may be too few.
		l.at(l.soon(t), func(w *week) { w.approve(scene.Ann, r) })
		l.at(l.soon(t), func(w *week) { w.approve(person, r) })
	}
}

// request is the episode of a few requests for now. Later, somebody makes sure that maintenance mode is off.
func (l *life) request(t time.Time) {
	for range 1 + l.IntN(3) {
		r := l.ask(t, &request{command: oneOf(l, changes)})
		l.decide(t, r)
		if l.chance(15) {
			l.loseRights(t.Add(l.between(time.Minute, 20*time.Minute)), t.Add(l.between(time.Hour, 12*time.Hour)), r)
		}
		t = l.soon(t)
	}
	l.ask(t.Add(l.between(time.Hour, 4*time.Hour)), &request{command: maintenanceOff})
}

// plannedNight is the episode of several requests for one time, and of what comes in between.
func (l *life) plannedNight(t time.Time) {
	at := t.Add(l.between(2*time.Hour, 30*time.Hour)).Truncate(30 * time.Minute)
	if l.chance(40) {
		at = l.nextSlot(t)
	}
	commands := []string{maintenanceOn, export, oneOf(l, []string{installPatches, restartRouter, restartDEA}), maintenanceOff}
	if l.chance(60) {
		commands = []string{oneOf(l, changes), oneOf(l, changes), restartRouter}[l.IntN(3):]
	}
	var all []*request
	for _, command := range commands {
		t = l.soon(t)
		all = append(all, l.ask(t, &request{command: command, at: at}))
		l.decide(t, all[len(all)-1])
	}
	meanwhile, r := t.Add(l.between(20*time.Minute, max(at.Sub(t), 21*time.Minute))), oneOf(l, all)
	switch n := l.IntN(100); {
	case n < 25:
		l.loseRights(meanwhile, at.Add(3*time.Hour), r)
	case n < 35:
		l.at(meanwhile, func(w *week) { w.cancel(r) })
	case n < 45:
		l.reload(meanwhile)
	case n < 55:
		l.freeze(meanwhile)
	case n < 75:
		l.outage(at.Add(-l.between(time.Second, 5*time.Second)), oneOf(l, []part{nodes, slack, alsbot}))
	}
}

// loseRights plans that the requester of a run, or one of its approvers, leaves the group for a time.
func (l *life) loseRights(from, to time.Time, r *request) {
	group, person, ofApprover := operatorGroup, r.by, l.chance(50)
	l.at(from, func(w *week) {
		if ofApprover && len(r.votes) > 0 {
			group, person = approverGroup, r.votes[0]
		}
		w.setMember(group, person, false)
	})
	l.at(to, func(w *week) { w.setMember(group, person, true) })
}

// freeze is the episode of one or two freezes, and of people who try to work in them.
func (l *life) freeze(t time.Time) {
	var last string
	for range 1 + l.IntN(2) {
		until := t.Add(l.between(2*time.Hour, 26*time.Hour)).Truncate(30 * time.Minute)
		for slices.ContainsFunc(l.thaws, until.Equal) { // A person's second freeze with the same end would replace the first.
			until = until.Add(30 * time.Minute)
		}
		l.thaws = append(l.thaws, until)
		f := &freeze{reason: fmt.Sprint("freeze", len(l.thaws)), until: until, backups: l.chance(50)}
		person := oneOf(l, operators)
		l.at(t, func(w *week) { w.freeze(person, f) })
		t, last = l.soon(t), f.reason
	}
	if l.chance(50) {
		person := oneOf(l, operators)
		l.at(t, func(w *week) { w.unfreeze(person, last) })
	}
	if t = l.soon(t); l.chance(35) {
		l.at(t, (*week).rename)
	}
	for _, command := range []string{maintenanceOn, export, maintenanceOff} {
		t = l.soon(t)
		l.ask(t, &request{command: command})
	}
	l.emergency(l.soon(t))
}

// emergency is the episode of somebody who doesn't wait for approval and breaks glass. The approvers come afterwards.
func (l *life) emergency(t time.Time) {
	command := oneOf(l, []string{restartRouter, restartDEA})
	usual := l.ask(t, &request{command: command})
	t = l.soon(t)
	forced := l.ask(t, &request{command: command, glass: true})
	l.approve(t.Add(l.between(0, 30*time.Minute)), usual)
	l.at(t.Add(time.Hour), func(w *week) { w.review(forced) })
}

// outage plans that a part is away for seconds, minutes or hours.
func (l *life) outage(t time.Time, p part) {
	long := l.between(time.Hour, oneOf(l, []time.Duration{2 * time.Hour, 3 * time.Hour, 8 * time.Hour}))
	length := oneOf(l, []time.Duration{8 * time.Second, 8 * time.Second, l.between(time.Minute, 15*time.Minute), long})
	l.at(t, func(w *week) { w.setAway(p, 1) })
	if p == nodes {
		l.at(t.Add(length-time.Second), (*week).look)
	}
	l.at(t.Add(length), func(w *week) { w.setAway(p, -1) })
}

// badMoment returns a time, or else the moment before the next night's schedules.
func (l *life) badMoment(t time.Time) time.Time {
	if l.chance(50) {
		return l.nextSlot(t).Add(-l.between(time.Second, 5*time.Second))
	}
	return t
}

// The episodes of outages. Somebody may have started something just before.
func (l *life) nodeOutage(t time.Time)  { l.outageAtWork(l.badMoment(t), nodes) }
func (l *life) slackOutage(t time.Time) { l.outageAtWork(l.badMoment(t), slack) }
func (l *life) restart(t time.Time)     { l.outageAtWork(l.badMoment(t), alsbot) }

func (l *life) outageAtWork(t time.Time, p part) {
	if before := t.Add(-l.between(time.Minute, 15*time.Minute)); l.chance(40) && before.After(l.begins) {
		l.request(before)
	}
	l.outage(t, p)
}

// reload is the episode of a change of the config.
func (l *life) reload(t time.Time) {
	window := oneOf(l, windows)
	edit := oneOf(l, []func(*settings){
		func(s *settings) { s.window = window },
		func(s *settings) { s.window = window },
		func(s *settings) { s.quorum = 3 - s.quorum },
		func(s *settings) { s.glass = !s.glass },
		func(s *settings) { s.nightly = append(slices.Clone(s.nightly[1:]), s.nightly[0]) },
	})
	l.at(t, func(w *week) { w.reload(edit) })
}

// fallenRole is the episode of a role that is down for some hours.
func (l *life) fallenRole(t time.Time) {
	l.at(t, func(w *week) { w.setRole("FATAL") })
	t = t.Add(l.between(time.Hour, 3*time.Hour))
	l.at(t, (*week).look)
	l.at(l.soon(t), func(w *week) { w.setRole("RUNNING") })
}
