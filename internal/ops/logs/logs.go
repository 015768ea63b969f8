package logs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

var stepLogs = model.StepID{Key: "logs", Label: "read the end of the logs"}

const forWhom = "A log may have secrets that alsbot doesn't recognize, so you need operator or approver access."

// Logs is the operation `logs`, which shows the end of the logs of a role or a process, or of a service's journal.
var Logs = model.Both(logsOnALS, logsOnHosts)

var logsOnALS = model.Operation{
	Name: "logs", Family: familySupport, Effect: model.FixedEffect(model.Read), Survey: true, Confidential: true,
	Summary: "show the end of a node's logs, with passwords hidden",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 20, Text: "the last lines of a log"},
	Detail: "Without --node, alsbot reads up to three nodes that have the process or role, and prefers nodes where it is down. " +
		"It reads all other logs on the core.\n" +
		"The answer shows the last lines. The run's output has up to 200 lines from each node.\n" + forWhom,
	Example: "logs dea @prod",
	Params: []model.Param{{Name: "NAME", Kind: model.KindName, Optional: true,
		Help: "a process or a role; default: the eight newest logs"}},
	Flags:  model.NodeFlag("only this node; default: the nodes that run NAME, or else the core"),
	Checks: logChecks,
	Plan:   planLogs,
	Judge:  judgeLogs,
}

const (
	maxLogNodes = 3  // One request reads at most this many nodes.
	maxLogLines = 20 // An answer shows about this many lines, of all logs together.
	maxLogNames = 40 // An answer lists at most this many names of logs.

	factLogDown   = "the process that is down"
	factLogOthers = "nodes whose logs weren't read"
)

func planLogs(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return model.Plan{}, err
	}

	p := model.NewReadPlan(r)
	places := logPlaces(r, c, rs)
	var others []string
	for i, at := range places {
		if i >= maxLogNodes {
			others = append(others, at.node)
			continue
		}
		step := stepLogs.Probe(c.StepNode(at.node), probe.LogTailScript.Command(at.log, "200"))
		step.Tolerate = len(places) > 1
		p.Steps = append(p.Steps, step)
	}

	// The first place is the worst one. These ranks mean that its process has crashed or is stopped.
	if first := places[0]; first.rank() <= rankStopped {
		p.Note(factLogDown, fmt.Sprintf("%s is %s on %s", first.process, first.is, model.NodeName(first.node)))
	}

	p.Note(factLogOthers, prose.List(others))
	return p, nil
}

func judgeLogs(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var read model.Results
	var nodes []string
	var missed []model.Verdict
	for _, s := range p.Steps {
		res, ran := rs.Of(stepLogs, s.Node)
		if v, bad := logFailure(r, c, res, ran); bad {
			missed = append(missed, v)
			continue
		}
		read = append(read, res)
		nodes = append(nodes, model.NodeName(res.Node))
	}

	var said []string
	if down := p.Noted(factLogDown); down != "" {
		said = append(said, down+".")
	}

	v := model.Verdict{Outcome: model.Failed}
	if len(read) > 0 {
		v.Outcome = model.Succeeded
		v.Concern = len(said)+len(missed) > 0
		v.Report, v.Whole = logExcerpt(read)
		if v.Report == "" {
			said = append(said, "The logs are empty.")
		} else {
			said = append(said, fmt.Sprintf("The last lines of %s on %s.", cmp.Or(r.Arg(0), "the latest logs"), prose.List(nodes)))
		}
	}

	for _, miss := range missed {
		said = append(said, miss.Summary)
		v.Next = v.Next.Or(miss.Next)
	}

	if others := p.Noted(factLogOthers); others != "" {
		said = append(said, "Not read: "+others+".")
		v.Next = v.Next.Or(model.Advise("To read another node, add %s.", model.Typed("--node IP")))
	}

	v.Summary = strings.Join(said, " ")
	return v
}

// logFailure returns the verdict on a node whose logs weren't read, and false if they were.
func logFailure(r model.Request, c model.Cluster, res model.Result, ran bool) (model.Verdict, bool) {
	switch {
	case !ran || res.Trouble != "":
		f, _ := failure.Why(res, failure.CleanExit)
		return probe.UnreadVerdict(f.Finding), true
	case res.Exit != 0:
		return noLog(r, c, res), true
	// The output was longer than alsbot keeps, so its beginning is lost.
	case res.Cut:
		f, _ := failure.Why(res, failure.CompleteOutput)
		return probe.UnreadVerdict(f.Finding), true
	}

	return model.Verdict{}, false
}

// noLog says which logs there are. logs_end.sh lists them one name a line,
// after a line that ends in a colon.
func noLog(r model.Request, c model.Cluster, res model.Result) model.Verdict {
	first, list, _ := strings.Cut(strings.Join(printed.Lines(res.Output), "\n"), ":\n")
	var names []string
	for _, name := range strings.Fields(list) {
		if model.CheckValue("NAME", model.KindName, name) == nil && len(names) < maxLogNames {
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		why, _, _ := strings.Cut(first, "; there are")
		return model.Verdict{Outcome: model.Failed,
			Summary: "No log was read on " + model.NodeName(res.Node) + ": " + printed.Quotation(why, 160) + ".",
			Next:    model.Advise("To check whether that node is set up, type %s.", c.Command("status"))}
	}

	suggestions := append(prose.Nearest(r.Arg(0), names), names...)
	again := []string{"logs", suggestions[0]}
	if kato.IsIP(res.Node) {
		again = append(again, "--node", res.Node)
	} else {
		again = r.WithNode(again...)
	}

	return model.Verdict{Outcome: model.Failed,
		Summary: fmt.Sprintf("There is no log %s on %s. Existing logs: %s.", r.Arg(0), model.NodeName(res.Node), strings.Join(names, ", ")),
		Next:    model.Advise("For example, type %s.", c.Command(again...))}
}

// logExcerpt returns the last lines of each log that logs_end.sh has printed, and whether those are all of its lines.
// The lines are indented, so that none passes for alsbot's own.
func logExcerpt(read model.Results) (text string, whole bool) {
	type file struct {
		title string
		lines []string
	}
	var files []file

	for _, res := range read {
		// A node whose output is blank gets no heading.
		if probe.ShownLines(res.Output) == 0 {
			continue
		}

		for i, line := range printed.Lines(res.Output) {
			if name, starts := strings.CutPrefix(line, "==> /"); starts {
				files = append(files, file{title: printed.QuotedName(name[strings.LastIndexByte(name, '/')+1:], 80) + " on " + model.NodeName(res.Node)})
			} else if i == 0 {
				files = append(files, file{model.NodeName(res.Node), []string{line}})
			} else {
				files[len(files)-1].lines = append(files[len(files)-1].lines, line)
			}
		}
	}

	files = slices.DeleteFunc(files, func(f file) bool { return len(f.lines) == 0 })
	var b strings.Builder
	whole = true
	for _, f := range files {
		from := entryStart(f.lines, max(0, len(f.lines)-max(2, maxLogLines/len(files))))
		whole = whole && from == 0
		fmt.Fprintf(&b, "%s:\n  %s\n", f.title, strings.Join(f.lines[from:], "\n  "))
	}

	return b.String(), whole
}

// entryStart returns the first line of the log entry that has line i. A stack trace is of little use without its first line,
// and a private key or a YAML block is masked only if its first line is there.
func entryStart(lines []string, i int) int {
	for j := i - 1; j >= 0 && !strings.Contains(lines[j], "-----END "); j-- {
		if strings.Contains(lines[j], "-----BEGIN ") {
			i = j
			break
		}
	}
	for i > 0 && (lines[i] == "" || lines[i][0] == ' ') {
		i--
	}
	return i
}
