package week

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// fleetLife invents the week of a fleet. It shares the episodes of outages and lost rights with life.
type fleetLife struct {
	*life
	fleet *fleet // It is filled in when the week begins.
}

var fleetGroups = []string{"trio", "pair"}

func newFleetLife(r *rand.Rand, f *fleet) fleetLife {
	l := fleetLife{&life{Rand: r, begins: bubble.Monday, settings: settings{zone: time.UTC}}, f}
	f.now = fleetSettings{
		rules:   map[string]rules{eu: l.rules(), prod: l.rules(), us: l.rules(), web: l.twinRules()},
		members: map[string][]string{"trio": l.members(3), "pair": l.members(2)}, nightly: oneOf(l.life, fleetGroups),
	}
	return l
}

func (l fleetLife) rules() rules {
	return rules{effects: oneOf(l.life, []string{"", "restart", "restart", "change, restart"}), quorum: 1 + l.IntN(2),
		self: l.chance(30), reason: l.chance(30), glass: l.chance(50)}
}

func (l fleetLife) twinRules() rules {
	if l.chance(70) {
		return loosest
	}
	return l.rules()
}

func (l fleetLife) members(n int) (names []string) {
	for _, i := range l.Perm(len(fleetClusters))[:n] {
		names = append(names, fleetClusters[i])
	}
	return names
}

func (l fleetLife) acts() []act {
	episodes := []func(time.Time){l.rollOut, l.rollOut, l.rollOut, l.rollOut, l.single, l.single, l.ruleChange, l.ruleChange, l.read,
		l.shortcut, l.groupFreeze, l.trouble}
	for range 12 {
		oneOf(l.life, episodes)(l.begins.Add(l.between(time.Minute, 6*day)))
	}
	return l.inOrder()
}

func (l fleetLife) do(t time.Time, do func()) { l.at(t, func(*week) { do() }) }

// order plans that an operator types a change for a cluster or a group.
func (l fleetLife) order(t time.Time, target string) *change {
	c := &change{request: &request{command: oneOf(l.life, []string{bounce, bounce, mark}), by: oneOf(l.life, operators)},
		target: target, reasoned: l.chance(85)}
	l.do(t, func() { l.fleet.order(c) })
	return c
}

// rounds plans that approvers look at the open requests every few minutes, each time another one. It returns when they stop.
func (l fleetLife) rounds(t time.Time, n int) time.Time {
	for range n {
		person, approves := oneOf(l.life, approvers), l.chance(96)
		t = l.soon(t)
		l.do(t, func() { l.fleet.decideAll(person, approves) })
	}
	return t
}

// rollOut is the episode of a change on a group, and of what comes in between. If the change has stopped, its requester tries again.
func (l fleetLife) rollOut(t time.Time) {
	c := l.order(t, oneOf(l.life, fleetGroups))
	if l.chance(20) {
		c.at = t.Add(l.between(time.Hour, 5*time.Hour)).Truncate(30 * time.Minute)
		l.rounds(t, 5)
		t = c.at
	}
	meanwhile := t.Add(l.between(10*time.Second, 12*time.Minute))
	switch n := l.IntN(100); {
	case n < 25:
		l.reload(meanwhile)
	case n < 50:
		l.trouble(meanwhile)
	case n < 58:
		l.groupFreeze(meanwhile)
	case n < 66:
		l.do(meanwhile, func() { l.fleet.cancel(c.request) })
	case n < 72:
		l.loseRights(meanwhile, meanwhile.Add(time.Hour), c.request)
	}
	if t = l.rounds(t, 16).Add(l.between(time.Hour, 3*time.Hour)); l.chance(60) {
		l.do(t, func() { l.fleet.retry(c) })
		l.rounds(t, 12)
	}
}

// single is the episode of a change on one cluster, perhaps by broken glass.
func (l fleetLife) single(t time.Time) {
	if c := l.order(t, oneOf(l.life, fleetClusters)); l.chance(50) {
		c.command, c.glass, c.reasoned = bounce, true, true
	}
	l.rounds(t, 5)
}

// ruleChange is the episode of new rules for a cluster, just after somebody has requested a change there for now or for later.
func (l fleetLife) ruleChange(t time.Time) {
	cluster, changed := oneOf(l.life, fleetClusters), l.rules()
	c := l.order(t, cluster)
	if l.chance(50) {
		c.at = t.Add(2 * time.Hour).Truncate(30 * time.Minute)
		l.rounds(c.at, 5)
	}
	t = l.soon(l.rounds(t, l.IntN(3)))
	l.do(t, func() { l.fleet.reload(func(s *fleetSettings) { s.rules[cluster] = changed }) })
	l.rounds(t, 5)
}

// shortcut is the episode of a requester who has the rules loosened, and then tries to approve the open request.
func (l fleetLife) shortcut(t time.Time) {
	c := l.order(t, oneOf(l.life, fleetClusters))
	c.command, c.by, t = bounce, scene.Cat, l.soon(t)
	l.do(t, func() { l.fleet.reload(func(s *fleetSettings) { s.rules[c.target] = loosest }) })
	l.do(t.Add(time.Second), func() { l.fleet.decideAll(c.by, true) })
	l.rounds(t, 4)
}

// reload plans a change of the rules, of a group or of the schedule.
func (l fleetLife) reload(t time.Time) {
	cluster, own, twin := oneOf(l.life, fleetClusters), l.rules(), l.twinRules()
	group, members := oneOf(l.life, fleetGroups), l.members(2+l.IntN(2))
	edit := oneOf(l.life, []func(*fleetSettings){
		func(s *fleetSettings) { s.rules[cluster] = own },
		func(s *fleetSettings) { s.rules[web] = twin },
		func(s *fleetSettings) { s.members[group] = members },
		func(s *fleetSettings) { s.members[group], s.nightly = members, group },
	})
	l.do(t, func() { l.fleet.reload(edit) })
}

// read is the episode of a read on a group, perhaps while one of its clusters is down.
func (l fleetLife) read(t time.Time) {
	if l.chance(60) {
		l.clusterOutage(t.Add(-time.Second))
	}
	group := oneOf(l.life, fleetGroups)
	l.do(t, func() { l.fleet.read(group) })
}

// groupFreeze is the episode of a freeze on a group, and of somebody who tries to work on one cluster in it.
func (l fleetLife) groupFreeze(t time.Time) {
	until := t.Add(l.between(2*time.Hour, 20*time.Hour)).Truncate(30 * time.Minute)
	for slices.ContainsFunc(l.thaws, until.Equal) {
		until = until.Add(30 * time.Minute)
	}
	l.thaws = append(l.thaws, until)
	f, group := &freeze{reason: fmt.Sprint("freeze", len(l.thaws)), until: until}, oneOf(l.life, fleetGroups)
	l.do(t, func() { l.fleet.freeze(group, f) })
	l.single(l.soon(t))
}

// trouble is the episode of an outage, or of a cluster on which changes fail for a while.
func (l fleetLife) trouble(t time.Time) {
	switch cluster := oneOf(l.life, fleetClusters); l.IntN(5) {
	case 0:
		l.outage(t, slack)
	case 1, 2:
		l.outage(t, alsbot)
	case 3:
		l.clusterOutage(t)
	default:
		l.do(t, func() { l.fleet.setFailing(cluster, true) })
		l.do(t.Add(time.Hour), func() { l.fleet.setFailing(cluster, false) })
	}
}

func (l fleetLife) clusterOutage(t time.Time) {
	cluster := oneOf(l.life, fleetClusters)
	l.do(t, func() { l.fleet.setDown(cluster, 1) })
	l.do(t.Add(l.between(10*time.Second, 40*time.Minute)), func() { l.fleet.setDown(cluster, -1) })
}
