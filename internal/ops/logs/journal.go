package logs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file has `logs` for plain hosts, which reads systemd's journal, or the log of a container or a site.

var journalScript = nodescript.Load("host/journal.sh")

var stepJournal = model.StepID{Key: "journal", Label: "read the journal"}

var logsOnHosts = model.Operation{
	Name: "logs", Family: familySupport, Effect: model.FixedEffect(model.Read), Survey: true, Confidential: true,
	Summary: "show the end of a service's journal or a container's log, with passwords hidden",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 20, Text: "the end of a service's journal"},
	Detail: "The answer shows the last lines from at most three hosts. The run's output has up to 200 entries from each host.\n" +
		"If a unit and a container have the same name, NAME means the unit, and NAME.container the container. " +
		"NAME.site means the web server's error log for that site.\n" + forWhom,
	Example: "logs nginx --node web1 @prod",
	Params:  []model.Param{{Name: "UNIT", Kind: model.KindUnit, Help: "a unit of systemd or a container of Docker, such as nginx"}},
	Flags:   []model.Flag{{Name: model.FlagNode, Kind: model.KindHost, Help: "only this host; default: all hosts"}},
	Plan:    planJournal,
	Judge:   judgeJournal,
}

func planJournal(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return model.Plan{}, err
	}

	p := model.NewReadPlan(r)
	hosts := c.NodeNames()
	if r.Has(model.FlagNode) {
		hosts = []string{r.Flag(model.FlagNode)}
	}

	for _, host := range hosts {
		argv := journalScript.Command(r.Arg(0), "200")
		if baseline.IsSite(r.Arg(0)) {
			argv = baseline.ErrorLogCommand(r.Arg(0))
		}
		p.Steps = append(p.Steps, stepJournal.Probe(host, argv).Tolerated().WithLimit(model.ProbeLimit))
	}

	return p, nil
}

// journal is the entries of one host.
type journal struct {
	host  string
	lines []string
}

func judgeJournal(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var found []journal
	var hosts, empty, missed, said []string
	v := model.Verdict{Outcome: model.Succeeded}
	for _, s := range p.Steps {
		res, _ := rs.Of(stepJournal, s.Node)
		// journalctl begins its own remarks, such as "-- No entries --", with two dashes.
		lines := slices.DeleteFunc(printed.Lines(res.Output), func(line string) bool { return line == "" || strings.HasPrefix(line, "-- ") })
		for i := 0; i < len(lines) && baseline.IsSite(r.Arg(0)); i++ {
			lines[i] = strings.TrimPrefix(lines[i], "| ")
		}

		switch f, bad := failure.Why(res, failure.ExpectationOf(s)); {
		case bad && missed == nil:
			missed = []string{s.Node}
			said = []string{prose.Sentence("On " + s.Node + ": " + f.Reason)}
			v.Next = f.Fix
		case bad:
			missed = append(missed, s.Node)
		case len(lines) == 0:
			empty = append(empty, s.Node)
		default:
			found = append(found, journal{s.Node, lines})
			hosts = append(hosts, s.Node)
		}
	}

	if missed != nil {
		v.Concern = true
		said = slices.Insert(said, 0, "Not read: "+prose.List(missed)+".")
	}

	name := r.Arg(0)
	if baseline.IsContainer(name) || baseline.IsSite(name) {
		name = baseline.Called(name)
	}

	shown := min(len(found), maxLogNodes)
	switch {
	case shown > 0:
		v.Report, v.Whole = journalExcerpt(found[:shown])
		said = slices.Insert(said, 0, fmt.Sprintf("The last lines of %s on %s.", name, prose.List(hosts[:shown])))
	case empty != nil:
		v.Concern = true
		v.Whole = true
		said = slices.Insert(said, 0, fmt.Sprintf("The journal has no entries of %s on %s.", name, prose.List(empty)))
		if name != r.Arg(0) {
			said[0] = fmt.Sprintf("There is no log of %s on %s.", name, prose.List(empty))
		}

		if baseline.IsSite(r.Arg(0)) {
			v.Next = v.Next.Or(model.Advise("Check that its web server runs, and read the log of its app."))
		} else if baseline.IsContainer(r.Arg(0)) {
			v.Next = v.Next.Or(model.Advise("Check its name, and that Docker runs."))
		}

		if slices.Contains(c.NodeNames(), r.Arg(0)) {
			example := c.Command("logs", "ssh", "--node", r.Arg(0))
			v.Next = v.Next.Or(model.Advise("%s is a host. Name a service, as in %s.", r.Arg(0), example))
		}

		v.Next = v.Next.Or(model.Advise("Check the unit's name."))
	default:
		v.Outcome = model.Failed
		v.Concern = false
	}

	if shown < len(found) {
		v.Whole = false
		v.Next = v.Next.Or(model.Advise("To see another host, type %s.", c.Command("logs", r.Arg(0), "--node", hosts[shown])))
	}

	v.Summary = strings.Join(said, " ")
	return v
}

// journalExcerpt returns the last lines of each journal, and whether those are all of its lines. The lines are indented, so that
// none passes for alsbot's own.
func journalExcerpt(found []journal) (text string, whole bool) {
	var b strings.Builder
	whole = true
	for _, j := range found {
		from := entryStart(j.lines, max(0, len(j.lines)-maxLogLines/len(found)))
		whole = whole && from == 0
		fmt.Fprintf(&b, "%s:\n  %s\n", j.host, strings.Join(j.lines[from:], "\n  "))
	}
	return b.String(), whole
}
