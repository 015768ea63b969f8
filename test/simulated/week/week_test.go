package week

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/sim/bubble"
	"alsbot/sim/sweep"
)

const (
	day        = 24 * time.Hour
	usualWeeks = 20
)

var (
	weeks     = flag.Int("weeks", 0, "how many weeks to play; 0 plays a sample of the usual ones")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first week; each further week has the next one")
	tellStory = flag.Bool("story", false, "print the story of each week, even if it passes")
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

func TestWeeks(t *testing.T) { playWeeks(t, sights, play) }

// playWeeks plays the weeks that the flags ask for. The usual weeks together have to get into every situation of sights.
func playWeeks(t *testing.T, sights []sight, play func(t *testing.T, seed uint64) *week) {
	var mu sync.Mutex
	seen, passed := map[sight]int{}, 0
	t.Cleanup(func() {
		for _, s := range sights {
			t.Logf("%5d × %s", seen[s], s)
			if seen[s] == 0 && passed >= usualWeeks && *firstSeed == 1 {
				t.Errorf("this happened in no week, so the checks prove nothing about it: %s", s)
			}
		}
	})
	for _, seed := range seeds(t) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			w := play(t, seed)
			mu.Lock()
			defer mu.Unlock()
			passed++
			for s, n := range w.seen {
				seen[s] += n
			}
		})
	}
}

// seeds returns the seeds that the flags ask for. Without flags, they are a sample of the usual weeks.
func seeds(t *testing.T) []uint64 {
	count := cmp.Or(*weeks, usualWeeks)
	var all []uint64
	for i := range uint64(count) {
		all = append(all, *firstSeed+i)
	}
	if *weeks > 0 {
		return all
	}
	return sweep.Sample(t, sweep.Size{Quick: 1, Full: 2}, all)
}

// sight is a situation that the weeks have to get into, or a check would pass for lack of cases.
type sight string

const (
	startedApproved  sight = "an approved run started"
	startedInWindow  sight = "a run started when its window opened"
	startedByGlass   sight = "a run started by broken glass"
	backedUpFrozen   sight = "a backup started in a freeze that allows it"
	dueTogether      sight = "two runs that were due together started in order"
	endedOneFreeze   sight = "somebody ended one of several freezes"
	backedUpLate     sight = "a schedule's backup started after an outage"
	toldOfNoStart    sight = "a requester was told that a run didn't start"
	cameAsAnnounced  sight = "a run started as announced"
	skippedAnnounced sight = "a run was skipped as announced"
	greenScreen      sight = "a screen was green"
	lookedAtFailure  sight = "somebody looked at a screen after a failed check"
)

var sights = []sight{startedApproved, startedInWindow, startedByGlass, backedUpFrozen, dueTogether, endedOneFreeze, backedUpLate,
	toldOfNoStart, cameAsAnnounced, skippedAnnounced, greenScreen, lookedAtFailure}

// week is one week that is being played.
type week struct {
	*bubble.Bubble
	record
	t     *testing.T
	wire  *wire
	story []line
	seen  map[sight]int
}

// line is a line of a week's story.
type line struct {
	at   time.Time
	text string
}

// play plays the week of a seed.
func play(t *testing.T, seed uint64) *week {
	life := newLife(rand.New(rand.NewPCG(seed, 0)))
	w := &week{record: newRecord(life.settings), wire: &wire{}, seen: map[sight]int{}}
	between := func(nodes executor.Runner) executor.Runner { w.wire.Runner = nodes; return w.wire }
	options := bubble.Options{Now: life.begins, Config: life.settings.config(), Nodes: cluster, Between: between}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		w.t, w.Bubble = t, b
		defer w.printStory(seed)
		w.setUp()
		for _, a := range life.acts() {
			w.pass(a.at)
			a.do(w)
			w.observe()
		}
		w.pass(life.begins.Add(7 * day))
		w.checkEnds()
		w.checkBackups(life.begins)
		w.checkNodeRanEachOnce()
	})
	return w
}

// pass lets time pass in which nobody does anything, and checks what happens meanwhile.
func (w *week) pass(until time.Time) {
	announced := w.coming(until)
	w.SleepUntil(until)
	w.observe()
	w.checkComing(announced)
}

// note counts a situation, if it has come about.
func (w *week) note(s sight, happened bool) {
	if happened {
		w.seen[s]++
	}
}

// tell adds a line to the story.
func (w *week) tell(format string, args ...any) { w.tellAt(time.Now(), format, args...) }

func (w *week) tellAt(at time.Time, format string, args ...any) {
	text := strings.Fields(fmt.Sprintf(format, args...)) // Answers have several lines.
	w.story = append(w.story, line{at, strings.Join(text, " ")})
}

// fail ends the week because a property is broken.
func (w *week) fail(format string, args ...any) {
	w.t.Helper()
	w.tell("WRONG: "+format, args...)
	w.t.Fatalf(format, args...)
}

// printStory prints the story of a week that has failed, or of any week with -story.
func (w *week) printStory(seed uint64) {
	if test, _, _ := strings.Cut(w.t.Name(), "/"); w.t.Failed() || *tellStory {
		fmt.Fprintf(w.t.Output(), "To play this week again: go test ./test/simulated/week -run %s -weeks 1 -seed %d -story\n%s", test, seed, w.told())
	}
}

// told returns the story, with the ends of the runs as alsbot has recorded them.
func (w *week) told() string {
	if w.Running() {
		for _, id := range slices.Sorted(maps.Keys(w.requests)) {
			if r := w.Run(id); r.State.Final() {
				w.tellAt(r.Ended, "%s has ended: %s. %s", w.requests[id], r.State, r.Why())
			}
		}
	}
	slices.SortStableFunc(w.story, func(a, b line) int { return a.at.Compare(b.at) })
	var text strings.Builder
	for _, l := range w.story {
		fmt.Fprintf(&text, "%s  %s\n", w.clock(l.at), l.text)
	}
	return text.String()
}

func (w *week) clock(t time.Time) string { return t.In(w.zone).Format("Mon 02 Jan 15:04:05 MST") }
