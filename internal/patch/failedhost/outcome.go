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

// This file describes the outcome of the steps that alsbot took by itself.

// Outcome contains the facts of an automatic repair that has ended.
type Outcome struct {
	// Repaired contains the hosts that work again, and Broken those that don't.
	Repaired, Broken []string
	// Lost contains the services that the patch broke, and Down is the longest that they can have been down.
	Lost  []string
	Down  time.Duration
	Taken []Taken
	// Sources is that of machine.Blame.
	Sources map[string]string
	// Blocker says, as a clause, why the last step didn't run to its end; "" if it did.
	Blocker string
	// OnlyDrained is true if the first broken host passed its checks, and its undrain steps failed.
	OnlyDrained bool
	// Rollback is the rollback plan of the first broken host, if it has one.
	Rollback machine.RollbackPlan
	// Held contains the versions that stay held back. Lacking contains the hosts that lack other updates of the patch, and Missing
	// counts those updates.
	Held, Lacking []string
	Missing       int
	// Keeping contains the hosts that passed with a held version, and still have it.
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

// briefNames lists some services, containers and sites for a sentence.
func briefNames(names []string) string {
	var brief []string
	for _, name := range names {
		brief = append(brief, baseline.Brief(name))
	}
	return prose.Series(brief)
}

// String tells people how an automatic repair after a failed patch ended: what broke, which undo helped, and what remains.
// The first sentence can stand alone.
func (o Outcome) String() string {
	// lost becomes what the update itself broke, without what an undo broke, which is that step's Cost.
	var helped []string
	lost := o.Lost
	for _, step := range o.Taken {
		helped = union(helped, step.Helped)
		lost = without(lost, step.Cost)
	}

	sentences := o.summary(helped, lost)
	wasUndone := len(o.Broken) == 0 && len(helped) > 0
	if wasUndone && len(lost) > 0 {
		sentences = append(sentences, o.downtime(lost))
	}
	sentences = append(sentences, o.failedUndos()...)
	sentences = append(sentences, firstStart(o.Rollback)...)
	sentences = append(sentences, o.whatRemains()...)

	return strings.Join(prose.Unique(sentences), " ")
}

// sentence joins some words with spaces, and adds a full stop.
func sentence(words ...string) string { return strings.Join(words, " ") + "." }

// summary says what failed, and whether it works again. helped contains the versions whose undo helped, and lost the services that the
// update broke. It calls a package the cause only if the undo that helped took nothing else back.
func (o Outcome) summary(helped, lost []string) []string {
	what := prose.NameOrCount(union(o.Broken, o.Repaired), "host")
	if len(lost) > 0 {
		what = briefNames(lost) + " on " + what
	}

	switch {
	case len(o.Broken) > 0:
		sentences := []string{
			sentence("After an update,", what, "failed, and", prose.NameOrCount(o.Broken, "host"), agree(o.Broken, "needs", "need"), "you"),
		}
		if o.OnlyDrained {
			sentences = append(sentences, sentence("The undo has helped, but", o.Broken[0], "is still drained"))
		}
		if len(o.Repaired) > 0 {
			sentences = append(sentences, sentence(prose.NameOrCount(o.Repaired, "host"), agree(o.Repaired, "works", "work"), "again"))
		}
		return sentences
	case len(helped) == 0:
		return []string{sentence("After an update,", what, "failed, and that has since been repaired")}
	case len(o.sourcesOf(helped)) == 1:
		return []string{sentence("The update", agree(helped, "to", "of"), o.named(helped), "broke", what+", and was undone")}
	default:
		return []string{
			sentence("An update broke", what+", and was undone"),
			sentence(o.named(helped), "went back together, so it isn't known which was the cause"),
		}
	}
}

// downtime says for how long some lost services, which run again, were down at most.
func (o Outcome) downtime(lost []string) string {
	services := briefNames(lost)
	if len(lost) == 1 && baseline.IsSite(lost[0]) {
		services = prose.Capitalized(baseline.Called(lost[0]))
	}
	return sentence(services, agree(lost, "was", "were"), "down for at most", prose.Duration(o.Down)+", and", agree(lost, "runs", "run"),
		"again")
}

// failedUndos returns sentences about the automatic undos that didn't help, or that broke something themselves. A step's InVain contains
// the versions that it took back without success, and its Cost the services and sites that it broke.
func (o Outcome) failedUndos() (sentences []string) {
	say := func(words ...string) { sentences = append(sentences, sentence(words...)) }
	for i, step := range o.Taken {
		// The following step may have put the update back. The last step stands in for its own successor.
		following := o.Taken[min(i+1, len(o.Taken)-1)]
		switch {
		case len(step.Cost) > 0 && following.HasPutBack:
			say("The undo of", o.named(step.InVain), "cost", briefNames(step.Cost)+", so alsbot has installed that update again")
			if down := only(step.Cost, following.Lost); len(down) > 0 {
				say(briefNames(down), agree(down, "is", "are"), "still down")
			}
		case len(step.Cost) > 0:
			say("The undo of", o.named(step.InVain), "cost", briefNames(step.Cost))
		case len(step.InVain) > 0:
			say("The undo of", o.named(step.InVain), "didn't help")
		}
	}
	return sentences
}

// whatRemains returns sentences about what is left after the repair: why alsbot stopped, which versions are held back, and which
// hosts still have those versions or lack other updates.
func (o Outcome) whatRemains() (sentences []string) {
	say := func(words ...string) { sentences = append(sentences, sentence(words...)) }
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
	return sentences
}

// whyStopped says, as a clause, why alsbot's automatic repair takes no further step for a broken host. It returns "" if the reason is
// unknown, or if another sentence gives it.
func (o Outcome) whyStopped() string {
	plan := o.Rollback
	undoHarmed := slices.ContainsFunc(o.Taken, func(step Taken) bool { return len(step.Cost) > 0 })
	switch {
	// The last step didn't run to its end.
	case o.Blocker != "":
		return strings.TrimSuffix(prose.Uncapitalized(o.Blocker), ".")
	case plan.Silent:
		return "it can't log in to " + plan.Nodes[0]
	case undoHarmed: // An undo broke a further service, which failedUndos describes.
		return ""
	// The packages that could go back next need a person's decision.
	case plan.Exclusion.Why != "":
		return WhyExcluded(plan.Exclusion)
	case plan.Earlier:
		return "the next undo is for the modules of run " + plan.Run
	// The bad version was installed before the run, so a person has to downgrade it.
	case isByHand(plan):
		return "it has no file of the version before"
	case plan.Run != "" && !plan.CanUndo:
		return "nothing more can go back"
	}

	return ""
}
