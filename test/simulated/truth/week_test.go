package truth

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

const (
	day        = 24 * time.Hour
	usualWeeks = 60
	// With the tag full, the sample has one of every sampleEvery usual weeks.
	sampleEvery = 20
)

var (
	weeks     = flag.Int("weeks", 0, "how many weeks to play; 0 plays a sample of the usual ones")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first week; each further week has the next one")
	length    = flag.Int("episodes", 2, "how many episodes each week has")
	tellStory = flag.Bool("story", false, "print the story of each week, even if it passes")
	collect   = flag.Bool("collect", false, "go on after a violation, and print the story only with -story")
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// sight is a situation that the usual weeks have to get into, or a check would pass for lack of cases.
type sight string

const (
	sawSuccess      sight = "a change succeeded"
	sawRetry        sight = "a retry succeeded"
	sawFailedRetry  sight = "a retry failed"
	sawSequence     sight = "a change on a group succeeded"
	sawPlanned      sight = "a run with --at changed a machine"
	sawScheduled    sight = "a schedule changed a machine"
	sawLike         sight = "--like installed something"
	sawLeftOut      sight = "a success left a machine out"
	sawSecondName   sight = "a machine with two names was changed"
	sawWindow       sight = "a machine with a window was changed"
	sawFreeze       sight = "a freeze stopped a request"
	sawPowerCut     sight = "the power failed during a change"
	sawAcknowledged sight = "somebody acknowledged a run"
	sawGreen        sight = "a screen was green"
	sawFlaw         sight = "somebody looked at a cluster with a flaw"
	sawALS          sight = "a patch was installed on ALS"
	sawRestart      sight = "a service with old code was restarted"
	sawBadUpdate    sight = "a bad update reached one of several hosts"
	sawTwoAtOnce    sight = "two hosts were drained at once"
	sawSkipped      sight = "a success named a skipped host"
	sawDeadLeftOut  sight = "a success left a dead host out"
)

var sights = []sight{sawSuccess, sawRetry, sawFailedRetry, sawSequence, sawPlanned, sawScheduled, sawLike, sawLeftOut, sawSecondName,
	sawWindow, sawFreeze, sawPowerCut, sawAcknowledged, sawGreen, sawFlaw, sawALS, sawRestart, sawTwoAtOnce, sawSkipped, sawDeadLeftOut,
	sawBadUpdate}

// season is a kind of week.
type season struct {
	usual     int // usual is how many weeks a whole sweep plays.
	sights    []sight
	live      func(*week)
	onlyHosts bool // Otherwise every fourth week is played on ALS.
}

func TestTruth(t *testing.T) {
	playAll(t, season{usual: usualWeeks, sights: sights, live: func(w *week) {
		for range *length {
			w.Sleep(time.Duration(1+w.random.IntN(72)) * time.Hour)
			pick(w, episodes)(w)
		}
		w.checkListOfChanges(w.anyCluster())
	}})
}

func playAll(t *testing.T, of season) {
	var mu sync.Mutex
	seen := map[sight]int{}
	played := 0
	t.Cleanup(func() {
		for _, s := range of.sights {
			t.Logf("%5d × %s", seen[s], s)
			if seen[s] == 0 && played >= of.usual && *firstSeed == 1 {
				t.Errorf("this happened in no week, so the checks prove nothing about it: %s", s)
			}
		}
	})
	for _, seed := range seeds(t, of.usual) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			w := play(t, seed, of)
			mu.Lock()
			defer mu.Unlock()
			played++
			for s, count := range w.seen {
				seen[s] += count
			}
		})
	}
}

// seeds returns the seeds that the flags ask for. Without flags, they are a sample of the usual weeks.
func seeds(t *testing.T, usual int) []uint64 {
	var all []uint64
	for i := range uint64(cmp.Or(*weeks, usual)) {
		all = append(all, *firstSeed+i)
	}
	if *weeks > 0 {
		return all
	}
	return sweep.Sample(t, sweep.Size{Quick: 1, Full: max(1, usual/sampleEvery)}, all)
}

// week is one week that is being played.
type week struct {
	*bubble.Bubble
	t        *testing.T
	seed     uint64
	random   *rand.Rand
	wire     *wire
	machines []*machine
	layout   *layout  // the config that alsbot has now
	retired  []string // the names of clusters that have left the config
	freezes  []freeze

	requests map[string]*request // by the ID of the run
	open     []*request          // those whose end hasn't been judged
	changes  []*change           // those that have been judged

	story    []line
	reported map[string]bool
	seen     map[sight]int
}

// line is a line of a week's story.
type line struct {
	at   time.Time
	text string
}

// alsNodes is the ALS cluster of every fourth week. kato needs time for each node, so that a power cut can come between two.
var alsNodes = node.Options{Pace: time.Second, Nodes: []node.Spec{
	{IP: "10.0.0.10", Roles: []string{"base", "primary", "controller", "router"}},
	{IP: "10.0.0.12", Roles: []string{"base", "dea"}},
	{IP: "10.0.0.13", Roles: []string{"base", "dea"}},
}}

// play plays the week of a seed.
func play(t *testing.T, seed uint64, of season) *week {
	w := &week{seed: seed, random: rand.New(rand.NewPCG(seed, 0)), wire: &wire{}}
	w.requests = map[string]*request{}
	w.reported = map[string]bool{}
	w.seen = map[sight]int{}
	options := bubble.Options{Nodes: node.Options{Hosts: true}}
	if seed%4 == 0 && !of.onlyHosts {
		options = bubble.Options{Nodes: alsNodes, Fresh: true}
	}
	options.Between = func(nodes executor.Runner) executor.Runner {
		w.wire.Runner = nodes
		return w.wire
	}
	options.Config.More = general
	options.Config.Clusters = func(b *bubble.Bubble) string {
		if w.layout == nil { // The first config needs the machines, which exist only now.
			w.Bubble = b
			w.setUp()
		}
		return w.layout.clustersText() + w.layout.groupsText()
	}
	bubble.Test(t, options, func(t *testing.T, _ *bubble.Bubble) {
		w.t = t
		defer w.printStory()
		defer w.wire.cuts.Wait()
		w.tell("the config has %s", w.layout)
		of.live(w)
		w.must(w.wire.trouble())
	})
	return w
}

// pick returns a random element.
func pick[T any](w *week, list []T) T { return list[w.random.IntN(len(list))] }

// oneIn is true once in so many calls, on average.
func (w *week) oneIn(calls int) bool { return w.random.IntN(calls) == 0 }

// note counts a situation, if it has come about.
func (w *week) note(s sight, happened bool) {
	if happened {
		w.seen[s]++
	}
}

func (w *week) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// tell adds a line to the story.
func (w *week) tell(format string, args ...any) { w.tellAt(time.Now(), format, args...) }

func (w *week) tellAt(at time.Time, format string, args ...any) {
	w.story = append(w.story, line{at, oneLine(fmt.Sprintf(format, args...))})
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// wrong reports a violation. It ends the week, unless violations are collected.
func (w *week) wrong(format string, args ...any) {
	w.t.Helper()
	text := oneLine(fmt.Sprintf(format, args...))
	if w.reported[text] {
		return
	}
	w.reported[text] = true
	w.tell("WRONG: %s", text)
	w.t.Errorf("seed %d: %s", w.seed, text)
	if !*collect {
		w.t.FailNow()
	}
}

// printStory prints the story of a week that has failed, or of any week with -story.
func (w *week) printStory() {
	if !*tellStory && (!w.t.Failed() || *collect) {
		return
	}
	slices.SortStableFunc(w.story, func(a, b line) int { return a.at.Compare(b.at) })
	fmt.Fprintf(w.t.Output(), "To play this week again: go test ./test/simulated/truth -weeks 1 -seed %d -story\n", w.seed)
	for _, l := range w.story {
		fmt.Fprintf(w.t.Output(), "%s  %s\n", l.at.UTC().Format("Mon 15:04:05"), l.text)
	}
}
