// Package skipped keeps which updates or patches a run leaves out, and words that with the reasons and the command that installs them.
// Suspect versions have package suspect instead, because no command is offered for them. The package is pure.
package skipped

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// List has the names of the packages or patches that stay out, by reason.
type List map[model.Omission][]string

// keyPrefix comes before the reason in the key of a fact or a finding. Release 1.3.0 has stored such keys.
const keyPrefix = "os-first:"

func keyOf(why model.Omission) string { return keyPrefix + string(why) }

// group is the reasons that share a finding. The first is in its key.
type group []model.Omission

var (
	dropped  = group{model.Gone, model.NotMissing, model.NeedsDropped, model.KeptBack, model.Unapproved}
	lacking  = group{model.Lacking}
	untested = group{model.Untested, model.Harmful, model.Broken, model.Unread, model.NotRunning, model.NotThere, model.TooNew,
		model.Interrupted, model.NewlyOffered, model.NeedsUntested}
	reasons = slices.Concat(dropped, lacking, untested)
)

// Add notes that something stays out.
func (l List) Add(why model.Omission, name string) {
	if !slices.Contains(l[why], name) {
		l[why] = append(l[why], name)
	}
}

// Why returns the reason for which something stays out, or "".
func (l List) Why(name string) model.Omission {
	for _, why := range reasons {
		if slices.Contains(l[why], name) {
			return why
		}
	}
	return ""
}

// Only returns the list of those names for which keep is true.
func (l List) Only(keep func(name string) bool) List {
	kept := maps.Clone(l)
	for why, names := range l {
		kept[why] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
	}
	return kept
}

func (l List) names(g group) (names []string) {
	for _, why := range g {
		names = append(names, l[why]...)
	}
	return prose.Unique(names)
}

// Of returns what a plan leaves out.
func Of(p model.Plan) List {
	l := List{}
	for _, why := range reasons {
		if f := p.FactByKey(keyOf(why)); f.Value != "" {
			l[why] = f.Items()
		}
	}
	return l
}

// IsKey reports whether a fact or a finding with a key comes from Note.
func IsKey(key string) bool {
	return slices.ContainsFunc(reasons, func(why model.Omission) bool { return key == keyOf(why) })
}

// IsAboutUntested reports whether a finding names the updates that haven't passed their test yet.
func IsAboutUntested(f model.Finding) bool { return f.Key == keyOf(untested[0]) }

// Waits reports whether a plan leaves out something that its request asks for, also as suspect.
func Waits(p model.Plan) bool { return len(Of(p)) > 0 || p.FactByKey(model.FactHeldBack).Value != "" }

// inTest has the reasons that end by themselves while staging works.
var inTest = group{model.NotThere, model.TooNew, model.Interrupted, model.NewlyOffered}

// OnlyAwaitsTests reports whether all that stays out only needs more time.
func (l List) OnlyAwaitsTests() bool { return len(l.names(inTest)) == len(l.names(reasons)) }

// Installer returns the command that installs some packages or patches now. It returns "" if there is none.
type Installer func(names []string) model.Typed

// Note puts a list into a plan, in place of the one that it had. The facts have all names.
func (l List) Note(p *model.Plan, c model.Cluster, install Installer) {
	p.Facts = slices.DeleteFunc(p.Facts, func(f model.Fact) bool { return IsKey(f.Key) })
	p.Findings = slices.DeleteFunc(p.Findings, func(f model.Finding) bool { return IsKey(f.Key) })
	for _, why := range reasons {
		if len(l[why]) > 0 {
			p.Facts = append(p.Facts, model.Fact{Key: keyOf(why), Name: "left out" + inBrackets(why, c.Tested), Value: prose.JoinAll(l[why])})
		}
	}
	p.Findings = slices.Insert(p.Findings, 0, l.Findings(c, install)...)
}

// Findings returns the warnings about a list, each with the command that installs what it names.
func (l List) Findings(c model.Cluster, install Installer) (found []model.Finding) {
	add := func(g group, text, offer string, first model.Advice) {
		isHarmful := func(name string) bool { return slices.Contains(l[model.Harmful], name) }
		if names := slices.DeleteFunc(l.names(g), isHarmful); len(names) > 0 && install(names) != "" {
			advice := model.Offer(offer, install(names))
			if c.Tested != nil && g[0] != model.Lacking { // No button skips a test that staging could still give.
				advice = model.Advise(offer, install(names))
			}
			first = first.And(advice)
		}
		found = append(found, model.Finding{Level: model.Warn, Key: keyOf(g[0]), Volatile: true, Text: text, Fix: first})
	}

	const withoutTest = "To install without a test, type %s."
	t := c.Tested
	if len(l.names(dropped)) > 0 {
		offer := "To install what is offered now, type %s."
		if t != nil {
			offer = withoutTest
		}
		add(dropped, "Left out: "+l.withReasons(dropped, t), offer, model.Advice{})
	}

	if names := l.names(lacking); len(names) > 0 {
		them := "them"
		if len(names) == 1 {
			them = "it"
		}
		add(lacking, "@"+t.On+" lacks "+prose.UpToThree(names)+", and can't test "+them, withoutTest, model.Advice{})
	}

	if len(l.names(untested)) > 0 {
		var check model.Advice
		if status := (model.Cluster{Name: t.On}).Command("status"); !t.Known {
			check = model.Advise("Check %s, then type %s.", status, model.Typed("retry "+c.Run))
		} else if len(l[model.Broken])+len(l[model.Unread]) > 0 && !t.Hidden {
			check = model.Advise("Check %s.", status)
		}
		add(untested, "Left out as untested: "+l.withReasons(untested, t), withoutTest, check)
	}

	return found
}

// withReasons names what stays out for some reasons, each name once.
func (l List) withReasons(g group, t *model.Tested) string {
	var order, said []string
	names := map[string][]string{}
	for _, why := range g {
		for _, name := range l[why] {
			if !slices.Contains(said, name) {
				words := inBrackets(why, t)
				order = append(order, words)
				names[words] = append(names[words], name)
				said = append(said, name)
			}
		}
	}

	var parts []string
	for _, words := range prose.Unique(order) {
		parts = append(parts, prose.UpToThree(names[words])+words)
	}

	return strings.Join(parts, "; ")
}

// inBrackets words a reason, to follow a list of names. It says nothing about the state of a cluster that some readers may not see.
func inBrackets(why model.Omission, t *model.Tested) string {
	words := map[model.Omission]string{
		model.Gone:          "the approved version is no longer offered",
		model.NotMissing:    "installed or withdrawn since the request",
		model.NeedsDropped:  "needs a version that is left out",
		model.KeptBack:      "now held back or removed on a host",
		model.Unapproved:    "new since the request",
		model.NeedsUntested: "needs an untested package",
	}[why]

	if words == "" && t != nil && !t.Hidden {
		service := printed.Printable(t.Services[why], 60)
		words = map[model.Omission]string{
			model.Lacking:      "not on @" + t.On,
			model.NotThere:     "not yet on @" + t.On,
			model.Unread:       "@" + t.On + " can't be read",
			model.Harmful:      "suspect on @" + t.On,
			model.Broken:       t.Blocker(),
			model.NotRunning:   "doesn't run on @" + t.On + " yet",
			model.Interrupted:  "tested for less than " + t.Time() + " since " + cmp.Or(service, "a service") + " last failed or restarted",
			model.NewlyOffered: "offered for less than " + t.Time(),
			model.TooNew:       "tested for less than " + t.Time(),
		}[why]
	}

	if words == "" {
		return ""
	}
	return " (" + words + ")"
}

// NothingLeft is why a run has no work, if all that it was to install has been dropped.
const NothingLeft = "none of the planned updates is left"
