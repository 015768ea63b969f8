package week

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const (
	startedUnasked   sight = "a restart started on a cluster that needs no approval"
	startedByTwo     sight = "a run started with two approvals"
	startedByOwn     sight = "a run started with its requester's own approval"
	startedLoosened  sight = "a run started after a reload had loosened its rules"
	startedTightened sight = "a run started after a reload had tightened its rules"
	startedAsTwin    sight = "a run started under the rules of another name of its host"
	wentThrough      sight = "a sequence succeeded on all its clusters"
	stoppedEarly     sight = "a sequence stopped and left clusters untouched"
	wentOn           sight = "a sequence went on where another had stopped"
	outlivedRestart  sight = "a sequence requested a member after a restart of alsbot"
	readDeadCluster  sight = "a read on a group had a cluster that was down"
	refusedFrozen    sight = "a change was refused in the freeze of a group"
	quietNight       sight = "a schedule ran once on each cluster of its group"
)

var fleetSights = []sight{startedUnasked, startedByTwo, startedByOwn, startedLoosened, startedTightened, startedAsTwin, startedByGlass,
	wentThrough, stoppedEarly, wentOn, outlivedRestart, readDeadCluster, refusedFrozen, quietNight, toldOfNoStart}

func TestFleetWeeks(t *testing.T) {
	sweep.Slow(t)
	playWeeks(t, fleetSights, playFleet)
}

// fleet is one week of a team with several clusters, and what the test knows of it.
type fleet struct {
	*week
	now       fleetSettings
	dir       string                 // The procedures make their files here, in a directory for each cluster.
	changes   []*change              // the runs on one cluster, in the order of their requests
	sequences []*change              // the changes on a group
	frozen    map[string][]*freeze   // by cluster
	down      map[string]int         // how many outages each cluster has now
	failing   map[string]bool        // Changes fail on these clusters.
	nights    map[time.Time][]string // the clusters that the schedule has to cover, for each time at which all was well
	upsets    []time.Time            // when something began or ended that may keep a run from being requested, or from starting
	restarted time.Time
}

// change is a request for a change on a cluster or a group.
type change struct {
	*request
	target   string // the cluster or the group
	reasoned bool

	// These are for a change on a cluster.
	rules    rules // at the request
	demanded bool  // Some rules since the request have asked for approval.

	// These are for a change on a group.
	clusters []string  // those that it has to work on, in order
	members  []*change // those of their runs that alsbot has requested
}

func playFleet(t *testing.T, seed uint64) *week {
	f := &fleet{dir: t.TempDir(), frozen: map[string][]*freeze{}, down: map[string]int{}, failing: map[string]bool{},
		nights: map[time.Time][]string{}}
	life := newFleetLife(rand.New(rand.NewPCG(seed, 1)), f)
	f.week = &week{record: newRecord(life.settings), wire: &wire{}, seen: map[sight]int{}}
	between := func(nodes executor.Runner) executor.Runner { f.wire.Runner = nodes; return f.wire }
	bubble.Test(t, bubble.Options{Nodes: cluster, Web: true, Between: between}, func(t *testing.T, b *bubble.Bubble) {
		f.t, f.Bubble = t, b
		defer f.printStory(seed)
		f.setUp()
		for _, a := range life.acts() {
			f.pass(a.at)
			before := f.circumstances()
			if a.do(f.week); f.circumstances() != before {
				f.upsets = append(f.upsets, time.Now())
			}
			f.observe()
		}
		f.pass(life.begins.Add(7*day + 6*time.Hour))
		f.checkEnds()
		f.checkNights()
		f.VerifyAudit()
		f.Start()
	})
	return f.week
}

func (f *fleet) setUp() {
	for group, people := range f.groups {
		f.SetGroup(group, people...)
	}
	for _, name := range fleetClusters {
		f.must(os.Mkdir(filepath.Join(f.dir, name), 0o700))
	}
	f.Nodes.Takes(3*time.Minute, "touch")
	f.Web.Takes(2*time.Minute, "touch")
	f.reload(func(*fleetSettings) {})
}

// circumstances returns a text that changes whenever something happens that a run can't foresee.
func (f *fleet) circumstances() string {
	return fmt.Sprint(f.now, f.groups, f.away, f.down, f.failing, f.frozen)
}

// pass lets time pass in which nobody does anything. It notes which clusters the schedule has to cover in each night.
func (f *fleet) pass(until time.Time) {
	for slot := midnight(time.Now().UTC()).Add(nightHour * time.Hour); slot.Before(until); slot = slot.Add(day) {
		if slot.After(time.Now()) && !f.troubled() {
			f.nights[slot] = f.now.members[f.now.nightly]
		}
	}
	f.SleepUntil(until)
	f.observe()
}

// troubled reports whether anything is down or failing now.
func (f *fleet) troubled() bool {
	return !f.canTalk() || slices.ContainsFunc(fleetClusters, func(name string) bool { return f.down[name] > 0 || f.failing[name] })
}

func (f *fleet) order(c *change) {
	text := c.command + " @" + c.target
	if !c.at.IsZero() {
		text += " --at " + f.typed(c.at)
	}
	if c.glass {
		text += " --break-glass"
	}
	if c.reasoned {
		text += " --reason planned"
	}
	c.clusters = f.now.members[c.target]
	f.accept(c, f.say(c.by, text))
}

// accept records a change if alsbot's answer has made a run of it.
func (f *fleet) accept(c *change, answer bubble.Answer) {
	f.note(refusedFrozen, answer.Run == "" && strings.Contains(answer.Text, "frozen"))
	if c.id, c.asked = answer.Run, time.Now(); c.id == "" {
		return
	}
	if c.clusters == nil {
		f.addChange(c)
		return
	}
	f.requests[c.id], f.sequences = c.request, append(f.sequences, c)
}

// retry has the requester of a sequence that has stopped go on with it. A cluster is done if any run has done the same there since.
func (f *fleet) retry(old *change) {
	if old.id == "" || !f.canTalk() || !f.Run(old.id).State.Final() || f.Run(old.id).State == runs.Succeeded {
		return
	}
	c := &change{request: &request{command: old.command, by: old.by}, target: old.target, reasoned: old.reasoned, clusters: []string{}}
	for _, name := range old.clusters {
		if !slices.ContainsFunc(f.changes, func(o *change) bool {
			return o.target == name && o.command == old.command && !o.asked.Before(old.asked) && f.succeeded(o)
		}) {
			c.clusters = append(c.clusters, name)
		}
	}
	f.accept(c, f.say(c.by, "retry "+old.id))
	f.note(wentOn, c.id != "" && len(c.clusters) < len(old.clusters))
}

// decideAll has an approver approve or reject all open requests.
func (f *fleet) decideAll(person string, approves bool) {
	for _, c := range f.changes {
		switch {
		case !f.canTalk() || !c.began.IsZero() || f.Run(c.id).State != runs.Awaiting:
		case approves:
			f.approve(person, c.request)
		default:
			f.reject(person, c.request)
		}
	}
}

func (f *fleet) reload(edit func(*fleetSettings)) {
	if !f.Running() {
		return
	}
	f.now = f.now.clone()
	edit(&f.now)
	for _, c := range f.changes {
		c.demanded = c.demanded || f.now.rulesOf(c.target).guards(c.command)
	}
	f.tell("the config is loaded with %s", f.now)
	f.Reload(f.now.config(f.Bubble, f.dir))
	f.restarted = time.Now()
}

func (f *fleet) freeze(group string, fr *freeze) {
	answer := f.say(scene.Ann, fmt.Sprintf("freeze @%s --until %s --stop-backups --reason %s", group, f.typed(fr.until), fr.reason))
	if !f.isAccepted(answer.Text) {
		return
	}
	fr.from = time.Now()
	for _, name := range f.now.members[group] {
		f.frozen[name] = append(f.frozen[name], fr)
	}
}

// setDown begins (1) or ends (-1) an outage of a cluster. Outages may overlap.
func (f *fleet) setDown(name string, by int) {
	f.down[name] += by
	down := f.down[name] > 0
	f.tell("@%s is %s", name, map[bool]string{true: "down", false: "back"}[down])
	if name != prod {
		f.Web.SetDown(hostOf[name], down)
		return
	}
	for _, n := range cluster.Nodes {
		f.Nodes.SetDown(n.IP, down)
	}
}

// setFailing makes the changes on a cluster fail, by moving the directory for their files away, or ends that.
func (f *fleet) setFailing(name string, failing bool) {
	if f.failing[name] == failing {
		return
	}
	from, to := filepath.Join(f.dir, name), filepath.Join(f.dir, name+".away")
	if f.failing[name] = failing; !failing {
		from, to = to, from
	}
	f.tell("changes on @%s %s", name, map[bool]string{true: "fail", false: "work again"}[failing])
	f.must(os.Rename(from, to))
}

// succeeded reports whether alsbot says that a change on a cluster has succeeded. It fails the week if the change has left no file.
func (f *fleet) succeeded(c *change) bool {
	if f.Run(c.id).State != runs.Succeeded {
		return false
	}
	if made, _ := filepath.Glob(filepath.Join(f.dir, c.target+"*", c.id)); len(made) != 1 {
		f.fail("%s has succeeded, and has done nothing on @%s", c, c.target)
	}
	return true
}
