package failedhost

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/text/prose"
)

// This file words the outcome of the steps that alsbot has taken by itself.

// Outcome has the facts of an automatic repair that has ended.
type Outcome struct {
	// Repaired has the hosts that work again, and Broken those that don't.
	Repaired, Broken []string
	// Lost has the services that the patch has cost, and Down is the longest that they can have been down.
	Lost  []string
	Down  time.Duration
	Taken []Taken
	// Sources is that of machine.Blame.
	Sources map[string]string
	// Blocker says, as a clause, why the last step didn't run to its end; "" if it did.
	Blocker string
	// OnlyDrained is true if the first broken host has passed its checks, and its undrain steps have failed.
	OnlyDrained bool
	// Rollback is the way back of the first broken host, if it has one.
	Rollback machine.RollbackPlan
	// Held has the versions that stay held back. Lacking has the hosts that lack other updates of the patch, and Missing counts those.
	Held, Lacking []string
	Missing       int
	// Keeping has the hosts that have passed with a held version, and still have it.
	Keeping []string
}

// sourcesOf returns the source packages of some versions.
func (o Outcome) sourcesOf(versions []string) (sources []string) {
	for _, name := range machine.PackagesOf(versions) {
		sources = union(sources, []string{cmp.Or(o.Sources[name], name)})
	}
	return sources
}

// named names one version in full, and several by their sources.
func (o Outcome) named(versions []string) string {
	if len(versions) == 1 {
		return versions[0]
	}
	return prose.Series(o.sourcesOf(versions))
}

func briefly(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, baseline.Brief(name))
	}
	return prose.Series(all)
}

// String returns the sentences of an outcome. The first can stand alone. It calls a package the cause only if the step that helped has
// taken nothing else back.
func (o Outcome) String() string {
	var helped, sentences []string
	lost := o.Lost
	for _, t := range o.Taken {
		helped, lost = union(helped, t.Helped), without(lost, t.Cost)
	}

	services := briefly(lost)
	what := prose.NameOrCount(union(o.Broken, o.Repaired), "host")
	if len(lost) > 0 {
		what = services + " on " + what
	}

	say := func(words ...string) { sentences = append(sentences, strings.Join(words, " ")+".") }
	switch {
	case len(o.Broken) > 0:
		say("After an update,", what, "failed, and", prose.NameOrCount(o.Broken, "host"), agree(o.Broken, "needs", "need"), "you")
		if o.OnlyDrained {
			say("The undo has helped, but", o.Broken[0], "is still drained")
		}
		if len(o.Repaired) > 0 {
			say(prose.NameOrCount(o.Repaired, "host"), agree(o.Repaired, "works", "work"), "again")
		}
	case len(helped) == 0:
		say("After an update,", what, "failed, and that has since been repaired")
	case len(o.sourcesOf(helped)) == 1:
		say("The update", agree(helped, "to", "of"), o.named(helped), "broke", what+", and was undone")
	default:
		say("An update broke", what+", and was undone")
		say(o.named(helped), "went back together, so it isn't known which was the cause")
	}

	if len(o.Broken) == 0 && len(helped) > 0 && len(lost) > 0 {
		if baseline.IsSite(lost[0]) && len(lost) == 1 {
			services = prose.Capitalized(baseline.Called(lost[0]))
		}
		say(services, agree(lost, "was", "were"), "down for at most", prose.Duration(o.Down)+", and", agree(lost, "runs", "run"), "again")
	}

	for i, t := range o.Taken {
		switch back := o.Taken[min(i+1, len(o.Taken)-1)]; {
		case len(t.Cost) > 0 && back.HasPutBack:
			say("The undo of", o.named(t.InVain), "cost", briefly(t.Cost)+", so alsbot has installed that update again")
			if down := only(t.Cost, back.Lost); len(down) > 0 {
				say(briefly(down), agree(down, "is", "are"), "still down")
			}
		case len(t.Cost) > 0:
			say("The undo of", o.named(t.InVain), "cost", briefly(t.Cost))
		case len(t.InVain) > 0:
			say("The undo of", o.named(t.InVain), "didn't help")
		}
	}

	sentences = append(sentences, firstStart(o.Rollback)...)
	if why := o.whyStopped(); len(o.Broken) > 0 && why != "" {
		say("alsbot has stopped:", why)
	}
	if len(o.Held) > 0 {
		say("Held back:", o.named(o.Held))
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
	switch w := o.Rollback; {
	case o.Blocker != "":
		return strings.TrimSuffix(prose.Uncapitalized(o.Blocker), ".")
	case w.Silent:
		return "it can't log in to " + w.Nodes[0]
	case slices.ContainsFunc(o.Taken, func(t Taken) bool { return len(t.Cost) > 0 }): // Another sentence says that.
	case w.Exclusion.Why != "":
		return WhyExcluded(w.Exclusion)
	case w.Earlier:
		return "the next undo is for the modules of run " + w.Run
	case isByHand(w):
		return "it has no file of the version before"
	case w.Run != "" && !w.CanUndo:
		return "nothing more can go back"
	}

	return ""
}
