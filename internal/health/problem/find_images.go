package problem

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/forecast"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/text/prose"
)

// This file finds the images of Compose stacks that wait or are unknown, and sums up all images of a cluster.

// findImages adds a problem for each stack with new images, and one for each reason why images are unknown.
func findImages(s *search) {
	if s.Images == nil {
		return
	}

	for _, waiting := range s.Images.Waiting {
		w, level := describeWaitingImages(waiting, s.Now)
		p := s.add(ImageWaits, "", waiting.Stack, w)
		p.Level, p.Since = level, waiting.Since
	}

	for _, unknown := range s.Images.Unknown {
		brief := "the images " + whichImages(unknown) + " are unknown"
		w := Words{Text: brief + ": " + unknown.Why, Brief: brief, Next: s.command(stacks.Status.Name), ByHand: unknown.ByHand}
		if unknown.Registry != "" { // That reason is short, and names the registry.
			w.Brief = ""
		}

		p := s.add(ImagesUnknown, unknown.Host, unknown.Registry, w)
		p.Since = unknown.Since
		switch {
		case !unknown.IsWatched: // Nothing will ask again, so nobody knows whether the cause lasts.
			p.Level = Noted
		case !unknown.IsDue:
			p.Level = Unknown
		}
	}
}

// whichImages completes "the images", as in "of shop and wiki" or "on web1".
func whichImages(unknown forecast.UnknownImages) string {
	if len(unknown.Stacks) == 0 {
		return "on " + prose.NameOrCount(unknown.Hosts, "host")
	}
	return "of " + prose.NameOrCount(unknown.Stacks, "stack")
}

// describeWaitingImages returns the text and the urgency for the new images of a stack. Like an unrated update, they need a person only
// after they have waited too long without a plan.
func describeWaitingImages(waiting forecast.WaitingImages, now time.Time) (Words, Level) {
	image := "the new image of " + waiting.Stack + " on " + FewNames(waiting.Hosts)
	why := cmp.Or(waiting.Why, "no schedule installs it")
	w := Words{Next: waiting.Do, ByHand: waiting.ByHand}

	switch {
	case waiting.Plan != "":
		w.Text = image + " goes out " + waiting.Plan
		return w, OnPlan
	case waiting.IsDue:
		waited := " has waited " + prose.Age(now, waiting.Since) + ": " + why
		w.Text = image + waited
		w.Brief = "the new image of " + waiting.Stack + waited
		return w, NeedsYou
	case waiting.IsHeld:
		w.Text = image + " is held back until a newer one comes: " + why
		return w, OnPlan
	default:
		w.Text = image + " waits: " + why
		return w, Noted
	}
}

// joinImages describes the overdue images of several stacks in one line. It offers the first command that any of them has.
func joinImages(l List, problems []Problem) Words {
	w := joinTexts(l, problems)

	var names []string
	for _, p := range problems {
		names = append(names, p.Name)
		w.Next = cmp.Or(w.Next, p.Next)
	}

	if names = prose.Unique(names); len(names) > 1 && problems[0].Level == NeedsYou {
		w.Brief = "the new images of " + prose.NameOrCount(names, "stack") + " have waited too long"
	}
	return w
}

// IsAboutImages reports whether a problem is about the images of Compose stacks.
func (p Problem) IsAboutImages() bool { return p.Kind == ImageWaits || p.Kind == ImagesUnknown }

// WithoutImages returns the list without the problems of images, for the answers that are about packages.
func (l List) WithoutImages() List {
	return l.Where(func(p Problem) bool { return !p.IsAboutImages() })
}

// CheckOfImages returns the command that shows the cluster's images, if some wait or are unknown. Its answer offers what may be installed.
func (l List) CheckOfImages() model.Typed {
	if !slices.ContainsFunc(l.All, Problem.IsAboutImages) {
		return ""
	}
	return model.Cluster{Name: l.Facts.Cluster}.Command(stacks.Status.Name)
}

// imagesFresh is the age from which the summary says when the images were up to date.
const imagesFresh = 26 * time.Hour

// ImagesSummary says in one line how the images of the cluster are, the worst first: "unknown for wiki; shop goes out on Thursday".
// It returns "" for a cluster without stacks.
func (l List) ImagesSummary() string {
	images := l.Facts.Images
	if images == nil {
		return ""
	}

	var unknown []string
	for _, group := range images.Unknown {
		if len(group.Stacks) == 0 {
			unknown = append(unknown, group.Hosts...)
		}
		unknown = append(unknown, group.Stacks...)
	}

	var clauses []string
	if len(unknown) > 0 {
		clauses = append(clauses, "unknown for "+prose.Series(prose.Unique(unknown)))
	}
	clauses = append(clauses, waitingClauses(images.Waiting)...)

	switch {
	case len(clauses) > 0:
		return Some(clauses)
	case images.Current == 0:
		return "none that alsbot follows"
	case l.Facts.Now.Sub(images.Asked) > imagesFresh:
		return "none was new " + prose.Age(l.Facts.Now, images.Asked) + " ago"
	}
	return prose.Count(images.Current, "stack") + " up to date"
}

// waitingClauses returns a clause for each outlook of some new images. Those without a plan come first.
func waitingClauses(waiting []forecast.WaitingImages) (clauses []string) {
	waiting = slices.Clone(waiting)
	slices.SortStableFunc(waiting, func(a, b forecast.WaitingImages) int { return min(len(a.Plan), 1) - min(len(b.Plan), 1) })

	var outlooks []string
	stacksOf := map[string][]string{}
	for _, w := range waiting {
		outlook := ", but no schedule installs that"
		switch {
		case w.Plan != "":
			outlook = ", going out " + w.Plan
		case w.IsHeld:
			outlook = ", but held back"
		case w.Why != "":
			outlook = ", but " + strings.TrimSuffix(w.Why, ".")
		}

		outlooks = append(outlooks, outlook)
		stacksOf[outlook] = append(stacksOf[outlook], w.Stack)
	}

	for _, outlook := range prose.Unique(outlooks) {
		clauses = append(clauses, "new for "+prose.NameOrCount(prose.Unique(stacksOf[outlook]), "stack")+outlook)
	}
	return clauses
}
