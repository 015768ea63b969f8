package repair

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/text/prose"
)

// This file decides which steps alsbot takes by itself under `os.on_failure: undo`, and words the outcome.

// Progress is what a failed run keeps of the repair that follows it.
type Progress struct {
	// Host is the host whose next step the run offers.
	Host string `json:"host,omitempty"`
	// Steps has the runs of `os undo` that alsbot has requested by itself.
	Steps []string `json:"steps,omitempty"`
	// Late is true once people have been told that those take long.
	Late bool `json:"late,omitempty"`
	// Over is true once no further step follows, and Works if all of the run's hosts worked again then.
	Over  bool `json:"over,omitempty"`
	Works bool `json:"works,omitempty"`
}

// UnderWay reports whether alsbot is still repairing by itself.
func (p Progress) UnderWay() bool { return len(p.Steps) > 0 && !p.Over }

// Taken is a step that alsbot has taken by itself.
type Taken struct {
	// Packages and Hosts are what it has named.
	Packages, Hosts []string
	// Reached has the hosts whose turns have begun, and Passed those that were healthy afterwards.
	Reached, Passed []string
	// Helped and InVain have the versions that it has taken off hosts which then passed, and off the other hosts.
	Helped, InVain []string
}

// Automatic returns the next step that alsbot may take by itself after a patch. broken has the hosts that the patch has broken.
// No host gets a step twice, and no request is repeated, so the steps come to an end.
func Automatic(ways map[string]machine.Way, patch string, broken []string, taken []Taken) (a Action, found bool) {
	for _, host := range only(slices.Sorted(maps.Keys(ways)), broken) {
		a = Next(ways[host])
		a.Hosts = only(a.Hosts, broken)
		same := slices.DeleteFunc(slices.Clone(taken), func(t Taken) bool { return !slices.Equal(t.Packages, a.Packages) })
		for _, t := range same {
			a.Hosts = without(a.Hosts, t.Reached)
		}
		a.Hosts = firstHosts(a.Hosts)
		isRepeated := slices.ContainsFunc(same, func(t Taken) bool { return slices.Equal(t.Hosts, a.Hosts) })
		if a.Verb == Undo && a.Run == patch && len(a.Hosts) > 0 && len(a.Packages) <= maxPackages && !isRepeated {
			return a, true
		}
	}
	return a, false
}

// Outcome has the facts of an automatic repair that has ended.
type Outcome struct {
	// Repaired has the hosts that work again, and Broken those that don't.
	Repaired, Broken []string
	// Lost has the services that the patch has cost, and Down is the longest that they can have been down.
	Lost  []string
	Down  time.Duration
	Taken []Taken
	// Obstacle says, as a clause, why the last step didn't run to its end; "" if it did.
	Obstacle string
	// OnlyDrained is true if the first broken host has passed its checks, and its undrain steps have failed.
	OnlyDrained bool
	// Way is the way back of the first broken host, if it has one.
	Way machine.Way
	// Held has the versions that stay held back. Lacking has the hosts that lack other updates of the patch, and Missing counts those.
	Held, Lacking []string
	Missing       int
	// Keeping has the hosts that have passed with a held version, and still have it.
	Keeping []string
}

// String returns the sentences of an outcome. The first can stand alone.
func (o Outcome) String() string {
	var helped, lost, sentences []string
	for _, t := range o.Taken {
		helped = union(helped, t.Helped)
	}
	for _, unit := range o.Lost {
		lost = append(lost, baseline.Brief(unit))
	}
	services := prose.Series(lost)
	what := prose.NameOrCount(union(o.Broken, o.Repaired), "host")
	if len(lost) > 0 {
		what = services + " on " + what
	}
	say := func(words ...string) { sentences = append(sentences, strings.Join(words, " ")+".") }
	switch {
	case len(o.Broken) > 0:
		say("An update broke", what+", and", prose.NameOrCount(o.Broken, "host"), agree(o.Broken, "needs", "need"), "you")
		if o.OnlyDrained {
			say("The undo has helped, but", o.Broken[0], "is still drained")
		}
		if len(o.Repaired) > 0 {
			say(prose.NameOrCount(o.Repaired, "host"), agree(o.Repaired, "works", "work"), "again")
		}
	case len(helped) == 0:
		say("An update broke", what+", and that has since been repaired")
	default:
		say(TheUpdate(helped), "broke", what+", and was undone")
		if len(lost) > 0 {
			if baseline.IsSite(o.Lost[0]) && len(lost) == 1 {
				services = prose.Capitalized(baseline.Called(o.Lost[0]))
			}
			say(services, agree(lost, "was", "were"), "down for at most", prose.Duration(o.Down)+", and", agree(lost, "runs", "run"), "again")
		}
	}
	for _, t := range o.Taken {
		if len(t.InVain) > 0 {
			say("The undo of", Named(t.InVain), "didn't help")
		}
	}
	sentences = append(sentences, firstStart(o.Way)...)
	if why := o.whyStopped(); len(o.Broken) > 0 && why != "" {
		say("alsbot has stopped:", why)
	}
	if len(o.Held) > 0 {
		say(HeldBack(o.Held))
	}
	if len(o.Keeping) > 0 {
		say(prose.NameOrCount(o.Keeping, "host"), "had passed with the same update, and still", agree(o.Keeping, "has", "have"), "it")
	}
	if o.Missing > 0 && len(o.Broken) == 0 {
		say(prose.NameOrCount(o.Lacking, "host"), agree(o.Lacking, "lacks", "lack"), prose.Count(o.Missing, "other update"))
	}
	return strings.Join(prose.Unique(sentences), " ")
}

// whyStopped says, as a clause, why alsbot takes no further step for a broken host; "" if that is unknown.
func (o Outcome) whyStopped() string {
	switch w := o.Way; {
	case o.Obstacle != "":
		return strings.TrimSuffix(prose.Uncapitalized(o.Obstacle), ".")
	case w.Silent:
		return "it can't log in to " + w.Nodes[0]
	case w.Reinstall:
		return "the undo of " + prose.Series(w.Packages) + " has cost another service"
	case w.Earlier:
		return "the next undo is for the modules of run " + w.Run
	case isByHand(w):
		return "it has no file of the version before"
	case w.Run != "" && !w.CanUndo:
		return "nothing more can go back"
	}
	return ""
}

// LostIn returns the services that a run has cost its hosts.
func (s State) LostIn(run string) (lost []string) {
	for _, c := range s {
		if c.Run == run {
			lost = union(lost, c.Blame.Lost)
		}
	}
	return lost
}

// HeldBy returns the versions that stay held back because of a run. If its hosts work again, the unproven ones don't count.
func (s State) HeldBy(run string, works bool) (held []string) {
	for _, c := range s {
		switch {
		case c.Run != run:
		case works:
			held = union(held, without(c.Subjects, Unproven(c)))
		default:
			held = union(held, versionsOf(c.Subjects, c.Blame.Owners), c.Subjects)
		}
	}
	return held
}
