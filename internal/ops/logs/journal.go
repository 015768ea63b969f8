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

// This file contains `logs` for plain hosts, which reads systemd's journal, or the log of a container or a site.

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

// planJournal plans `logs NAME` on plain hosts, where NAME is a unit of systemd, a container or a web site. It reads the log once on each
// host, or only on the host of --node. A host that fails doesn't stop the others.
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
		argv := journalScript.Command(r.Arg(0), linesPerNode)
		if baseline.IsSite(r.Arg(0)) {
			argv = baseline.ErrorLogCommand(r.Arg(0))
		}
		p.Steps = append(p.Steps, stepJournal.Probe(host, argv).Tolerated().WithLimit(model.ProbeLimit))
	}

	return p, nil
}

// journal contains the log lines of one host.
type journal struct {
	host  string
	lines []string
}

// journalResults sorts the hosts of a run by what was read on them.
type journalResults struct {
	journals    []journal
	emptyHosts  []string // the hosts whose log has no entries
	failedHosts []string // the hosts whose log couldn't be read
	// reason and fix belong to the first failed host.
	reason string
	fix    model.Advice
}

// readJournals collects the log lines that `logs` got from each host, and notes the hosts whose log is empty or couldn't be read.
// name is the unit, container or web site that was requested.
func readJournals(name string, p model.Plan, rs model.Results) (read journalResults) {
	for _, s := range p.Steps {
		res, _ := rs.Of(stepJournal, s.Node)
		if f, failed := failure.Why(res, failure.ExpectationOf(s)); failed {
			if len(read.failedHosts) == 0 {
				read.reason, read.fix = f.Reason, f.Fix
			}
			read.failedHosts = append(read.failedHosts, s.Node)
			continue
		}

		var lines []string
		for _, line := range printed.Lines(res.Output) {
			// journalctl begins its own remarks, such as "-- No entries --", with two dashes.
			if line == "" || strings.HasPrefix(line, "-- ") {
				continue
			}
			if baseline.IsSite(name) {
				line = strings.TrimPrefix(line, "| ")
			}
			lines = append(lines, line)
		}

		if len(lines) == 0 {
			read.emptyHosts = append(read.emptyHosts, s.Node)
		} else {
			read.journals = append(read.journals, journal{s.Node, lines})
		}
	}

	return read
}

// judgeJournal shows the last lines from the first few hosts that have entries, and names the hosts that couldn't be read.
// The run fails only if no host could be read.
func judgeJournal(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	name := r.Arg(0)
	shownName := name
	if baseline.IsContainer(name) || baseline.IsSite(name) {
		shownName = baseline.Called(name)
	}

	read := readJournals(name, p, rs)
	var hosts []string
	for _, j := range read.journals {
		hosts = append(hosts, j.host)
	}

	v := model.Verdict{Outcome: model.Succeeded, Next: read.fix}
	var sentences []string
	shown := min(len(hosts), maxLogNodes)
	switch {
	case shown > 0:
		v.Concern = len(read.failedHosts) > 0
		v.Report, v.Whole = journalExcerpt(read.journals[:shown])
		sentences = append(sentences, fmt.Sprintf("The last lines of %s on %s.", shownName, prose.List(hosts[:shown])))
	case len(read.emptyHosts) > 0:
		v.Concern = true
		v.Whole = true
		v.Next = v.Next.Or(adviseOnEmptyLog(c, name))
		if shownName == name { // Only a unit is shown under the name that was typed.
			sentences = append(sentences, fmt.Sprintf("The journal has no entries of %s on %s.", shownName, prose.List(read.emptyHosts)))
		} else {
			sentences = append(sentences, fmt.Sprintf("There is no log of %s on %s.", shownName, prose.List(read.emptyHosts)))
		}
	default:
		v.Outcome = model.Failed
	}

	if len(read.failedHosts) > 0 {
		sentences = append(sentences, "Not read: "+prose.List(read.failedHosts)+".")
		sentences = append(sentences, prose.Sentence("On "+read.failedHosts[0]+": "+read.reason))
	}

	if shown < len(hosts) {
		v.Whole = false
		v.Next = v.Next.Or(model.Advise("To see another host, type %s.", c.Command("logs", name, "--node", hosts[shown])))
	}

	v.Summary = strings.Join(sentences, " ")
	return v
}

// adviseOnEmptyLog says what to check if no host has entries for the named site, container or unit.
func adviseOnEmptyLog(c model.Cluster, name string) model.Advice {
	switch {
	case baseline.IsSite(name):
		return model.Advise("Check that its web server runs, and read the log of its app.")
	case baseline.IsContainer(name):
		return model.Advise("Check its name, and that Docker runs.")
	case slices.Contains(c.NodeNames(), name):
		example := c.Command("logs", "ssh", "--node", name)
		return model.Advise("%s is a host. Name a service, as in %s.", name, example)
	}
	return model.Advise("Check the unit's name.")
}

// journalExcerpt returns the last lines of each journal, and whether no line was left out. The journals share maxLogLines equally.
// The lines are indented, so that no line can be mistaken for alsbot's own text.
func journalExcerpt(journals []journal) (text string, whole bool) {
	var b strings.Builder
	whole = true
	for _, j := range journals {
		share := maxLogLines / len(journals)
		from := entryStart(j.lines, max(0, len(j.lines)-share))
		whole = whole && from == 0
		fmt.Fprintf(&b, "%s:\n  %s\n", j.host, strings.Join(j.lines[from:], "\n  "))
	}
	return b.String(), whole
}
