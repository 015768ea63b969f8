// Package skipped records which updates or patches a run leaves out, and describes them with the reasons and the command that installs
// them. Suspect versions belong to package suspect instead, because no command is offered for them. The package is pure.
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

// List contains the names of the packages or patches that a run leaves out, by reason.
type List map[model.Omission][]string

// keyPrefix comes before the reason in the key of a fact or a finding. Release 1.3.0 stored such keys.
const keyPrefix = "os-first:"

func keyOf(why model.Omission) string { return keyPrefix + string(why) }

// group contains the reasons that share a finding. The key of that finding is made from the first reason.
type group []model.Omission

var (
	dropped  = group{model.Gone, model.NotMissing, model.NeedsDropped, model.KeptBack, model.Unapproved}
	lacking  = group{model.Lacking}
	untested = group{model.Untested, model.Harmful, model.Broken, model.Unread, model.NotRunning, model.NotThere, model.TooNew,
		model.Interrupted, model.NewlyOffered, model.NeedsUntested}
	reasons = slices.Concat(dropped, lacking, untested)
)

// Add records that a package or a patch is left out.
func (l List) Add(why model.Omission, name string) {
	if !slices.Contains(l[why], name) {
		l[why] = append(l[why], name)
	}
}

// Why returns the reason for which a package or a patch is left out, or "".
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
		kept[why] = nil
		for _, name := range names {
			if keep(name) {
				kept[why] = append(kept[why], name)
			}
		}
	}
	return kept
}

// names returns what is left out for any reason of a group, each name once.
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
		if fact := p.FactByKey(keyOf(why)); fact.Value != "" {
			l[why] = fact.Items()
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

// Waits reports whether a plan leaves out something that its request asks for. Versions that are held back as suspect count too.
func Waits(p model.Plan) bool { return len(Of(p)) > 0 || p.FactByKey(model.FactHeldBack).Value != "" }

// inTest contains the reasons that end by themselves as long as staging works.
var inTest = group{model.NotThere, model.TooNew, model.Interrupted, model.NewlyOffered}

// OnlyAwaitsTests reports whether everything that is left out only needs more time for its test.
func (l List) OnlyAwaitsTests() bool { return len(l.names(inTest)) == len(l.names(reasons)) }

// Installer returns the command that installs some packages or patches now. It returns "" if there is none.
type Installer func(names []string) model.Typed

// Note shows approvers the updates that a plan leaves out, as facts and warnings with the reasons. It replaces those that the plan already
// had. The facts contain all names. install gives the command that would install the updates anyway.
func (l List) Note(p *model.Plan, c model.Cluster, install Installer) {
	p.Facts = slices.DeleteFunc(p.Facts, func(f model.Fact) bool { return IsKey(f.Key) })
	p.Findings = slices.DeleteFunc(p.Findings, func(f model.Finding) bool { return IsKey(f.Key) })

	for _, why := range reasons {
		if len(l[why]) > 0 {
			p.Facts = append(p.Facts, model.Fact{Key: keyOf(why), Name: "left out" + inBrackets(why, c.Tested),
				Value: prose.JoinAll(l[why])})
		}
	}

	p.Findings = slices.Insert(p.Findings, 0, l.Findings(c, install)...)
}

// Findings returns up to three warnings about the updates that a run leaves out, each with the command that installs them. They are for
// updates that changed since the request (dropped), packages that the staging cluster lacks, and updates that haven't passed their test.
func (l List) Findings(c model.Cluster, install Installer) (findings []model.Finding) {
	add := func(g group, text string, fix model.Advice) {
		findings = append(findings, model.Finding{Level: model.Warn, Key: keyOf(g[0]), Volatile: true, Text: text, Fix: fix})
	}

	const withoutTest = "install without a test"
	// test describes the staging cluster of --tested-on, and is nil without that flag.
	test := c.Tested
	if len(l.names(dropped)) > 0 {
		purpose := "install what is offered now"
		if test != nil {
			purpose = withoutTest
		}
		fix := l.withInstallCommand(model.Advice{}, c, dropped, purpose, install)
		add(dropped, "Left out: "+l.withReasons(dropped, test), fix)
	}

	if names := l.names(lacking); len(names) > 0 {
		them := "them"
		if len(names) == 1 {
			them = "it"
		}
		fix := l.withInstallCommand(model.Advice{}, c, lacking, withoutTest, install)
		add(lacking, "@"+test.On+" lacks "+prose.UpToThree(names)+", and can't test "+them, fix)
	}

	if len(l.names(untested)) > 0 {
		fix := l.withInstallCommand(l.adviseOnStaging(c), c, untested, withoutTest, install)
		add(untested, "Left out as untested: "+l.withReasons(untested, test), fix)
	}

	return findings
}

// withInstallCommand appends to an advice the command that installs the updates which a run left out for one of the reasons in g.
// purpose follows "To" in its sentence, as in "install without a test". The command never names an update with which the staging cluster
// failed. If there is no command, the advice stays as it is.
func (l List) withInstallCommand(advice model.Advice, c model.Cluster, g group, purpose string, install Installer) model.Advice {
	isHarmful := func(name string) bool { return slices.Contains(l[model.Harmful], name) }
	names := slices.DeleteFunc(l.names(g), isHarmful)
	if len(names) == 0 {
		return advice
	}

	command := install(names)
	if command == "" {
		return advice
	}

	// AdviseTo only names the command, while OfferTo adds a button. No button skips a test that staging could still give.
	if skipsPossibleTest := c.Tested != nil && g[0] != model.Lacking; skipsPossibleTest {
		return advice.And(model.AdviseTo(purpose, command))
	}
	return advice.And(model.OfferTo(purpose, command))
}

// adviseOnStaging asks for a check of the staging cluster, if a problem there keeps updates untested. Otherwise the advice is empty.
func (l List) adviseOnStaging(c model.Cluster) model.Advice {
	test := c.Tested
	status := model.Cluster{Name: test.On}.Command("status")
	if !test.Known {
		return model.Advise("Check %s, then type %s.", status, model.Typed("retry "+c.Run))
	}

	hasProblem := len(l[model.Broken]) > 0 || len(l[model.Unread]) > 0
	if hasProblem && !test.Hidden {
		return model.Advise("Check %s.", status)
	}
	return model.Advice{}
}

// withReasons names the updates that a run left out for one of the reasons in g, as in "curl (new since the request)".
// Each name appears only with its first reason.
func (l List) withReasons(g group, test *model.Tested) string {
	var texts, listed []string
	namesByText := map[string][]string{}
	for _, why := range g {
		for _, name := range l[why] {
			if slices.Contains(listed, name) {
				continue
			}

			text := inBrackets(why, test)
			texts = append(texts, text)
			namesByText[text] = append(namesByText[text], name)
			listed = append(listed, name)
		}
	}

	var parts []string
	for _, text := range prose.Unique(texts) {
		parts = append(parts, prose.UpToThree(namesByText[text])+text)
	}

	return strings.Join(parts, "; ")
}

// reasonTexts describes the reasons that say nothing about the state of staging.
var reasonTexts = map[model.Omission]string{
	model.Gone:          "the approved version is no longer offered",
	model.NotMissing:    "installed or withdrawn since the request",
	model.NeedsDropped:  "needs a version that is left out",
	model.KeptBack:      "now held back or removed on a host",
	model.Unapproved:    "new since the request",
	model.NeedsUntested: "needs an untested package",
}

// inBrackets says in brackets why updates were left out, to follow their names, as in " (new since the request)". It returns "" if it has
// nothing to say, or if the reason is about the state of a staging cluster that some readers may not see.
func inBrackets(why model.Omission, test *model.Tested) string {
	text := reasonTexts[why]
	mayDescribeStaging := test != nil && !test.Hidden
	if text == "" && mayDescribeStaging {
		text = stagingReason(why, test)
	}

	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

// stagingReason says why an update hasn't passed its test on the staging cluster. It returns "" for a reason that isn't about staging.
func stagingReason(why model.Omission, test *model.Tested) string {
	switch why {
	case model.Lacking:
		return "not on @" + test.On
	case model.NotThere:
		return "not yet on @" + test.On
	case model.Unread:
		return "@" + test.On + " can't be read"
	case model.Harmful:
		return "suspect on @" + test.On
	case model.Broken:
		return test.Blocker()
	case model.NotRunning:
		return "doesn't run on @" + test.On + " yet"
	case model.Interrupted:
		const maxServiceName = 60
		service := cmp.Or(printed.Printable(test.Services[why], maxServiceName), "a service")
		return "tested for less than " + test.Time() + " since " + service + " last failed or restarted"
	case model.NewlyOffered:
		return "offered for less than " + test.Time()
	case model.TooNew:
		return "tested for less than " + test.Time()
	default:
		return ""
	}
}

// NothingLeft is the reason why a run has no work, if everything that it was to install was dropped.
const NothingLeft = "none of the planned updates is left"
