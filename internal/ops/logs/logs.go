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

	linesPerNode = "200" // A script prints at most this many lines or entries on each node.

	factLogDown   = "the process that is down"
	factLogOthers = "nodes whose logs weren't read"
)

// planLogs plans `logs` on an ALS cluster. It reads the log on the first few nodes that have it, beginning with those where the process
// is down. It notes for the verdict which process is down, and which nodes are left out.
func planLogs(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return model.Plan{}, err
	}

	p := model.NewReadPlan(r)
	places := logPlaces(r, c, rs)
	var skippedNodes []string
	for i, place := range places {
		if i >= maxLogNodes {
			skippedNodes = append(skippedNodes, place.node)
			continue
		}

		step := stepLogs.Probe(c.StepNode(place.node), probe.LogTailScript.Command(place.log, linesPerNode))
		// With several nodes, one that fails must not keep the others from being read.
		step.Tolerate = len(places) > 1
		p.Steps = append(p.Steps, step)
	}

	// The first node is in the worst condition. These ranks mean that its process crashed or is stopped.
	if worst := places[0]; worst.rank() <= rankStopped {
		p.Note(factLogDown, fmt.Sprintf("%s is %s on %s", worst.process, worst.condition, model.NodeName(worst.node)))
	}

	p.Note(factLogOthers, prose.List(skippedNodes))
	return p, nil
}

// judgeLogs shows the last lines of the logs that were read, and says why the others weren't. The run fails only if no log was read.
func judgeLogs(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var read model.Results
	var nodes []string
	var failures []model.Verdict
	for _, s := range p.Steps {
		res, ran := rs.Of(stepLogs, s.Node)
		if v, failed := logFailure(r, c, res, ran); failed {
			failures = append(failures, v)
			continue
		}
		read = append(read, res)
		nodes = append(nodes, model.NodeName(res.Node))
	}

	var sentences []string
	if down := p.Noted(factLogDown); down != "" {
		sentences = append(sentences, down+".")
	}

	v := model.Verdict{Outcome: model.Failed}
	if len(read) > 0 {
		v.Outcome = model.Succeeded
		v.Concern = len(sentences) > 0 || len(failures) > 0 // So far, the only possible sentence says that a process is down.
		v.Report, v.Whole = logExcerpt(read)
		if v.Report == "" {
			sentences = append(sentences, "The logs are empty.")
		} else {
			sentences = append(sentences, fmt.Sprintf("The last lines of %s on %s.", cmp.Or(r.Arg(0), "the latest logs"),
				prose.List(nodes)))
		}
	}

	for _, failed := range failures {
		sentences = append(sentences, failed.Summary)
		v.Next = v.Next.Or(failed.Next)
	}

	if others := p.Noted(factLogOthers); others != "" {
		sentences = append(sentences, "Not read: "+others+".")
		v.Next = v.Next.Or(model.Advise("To read another node, add %s.", model.Typed("--node IP")))
	}

	v.Summary = strings.Join(sentences, " ")
	return v
}

// logFailure returns a failed verdict and true if a node's result contains no usable log. ran is false if the node has no result.
func logFailure(r model.Request, c model.Cluster, res model.Result, ran bool) (model.Verdict, bool) {
	switch {
	// Trouble means that the command has no exit status, as after a timeout.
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

// noLog returns the verdict for a node on which logs_end.sh found no such log. The script then prints a line that ends in a colon,
// followed by the names of the existing logs, one on each line. The verdict lists those names, and suggests the nearest.
func noLog(r model.Request, c model.Cluster, res model.Result) model.Verdict {
	message, list, _ := strings.Cut(strings.Join(printed.Lines(res.Output), "\n"), ":\n")
	var names []string
	for _, name := range strings.Fields(list) {
		if model.CheckValue("NAME", model.KindName, name) == nil && len(names) < maxLogNames {
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		why, _, _ := strings.Cut(message, "; there are")
		return model.Verdict{Outcome: model.Failed,
			Summary: "No log was read on " + model.NodeName(res.Node) + ": " + printed.Quotation(why, 160) + ".",
			Next:    model.Advise("To check whether that node is set up, type %s.", c.Command("status"))}
	}

	suggestions := append(prose.Nearest(r.Arg(0), names), names...)
	example := []string{"logs", suggestions[0]}
	if kato.IsIP(res.Node) {
		example = append(example, "--node", res.Node)
	} else {
		example = r.WithNode(example...)
	}

	return model.Verdict{Outcome: model.Failed,
		Summary: fmt.Sprintf("There is no log %s on %s. Existing logs: %s.", r.Arg(0), model.NodeName(res.Node), strings.Join(names, ", ")),
		Next:    model.Advise("For example, type %s.", c.Command(example...))}
}

// logFile contains the lines that were read from one log, and the heading to show above them.
type logFile struct {
	title string
	lines []string
}

// splitLogFiles splits the output of logs_end.sh into its files, each of which begins with a line "==> /path". Lines before the first
// such heading get the node's name as their title. Files without lines are left out.
func splitLogFiles(results model.Results) []logFile {
	var files []logFile
	for _, res := range results {
		// A node whose output is blank gets no heading.
		if probe.ShownLines(res.Output) == 0 {
			continue
		}

		node := model.NodeName(res.Node)
		for i, line := range printed.Lines(res.Output) {
			filePath, isHeading := strings.CutPrefix(line, "==> /")
			switch {
			case isHeading:
				baseName := filePath[strings.LastIndexByte(filePath, '/')+1:]
				files = append(files, logFile{title: printed.QuotedName(baseName, 80) + " on " + node})
			case i == 0:
				files = append(files, logFile{title: node, lines: []string{line}})
			default:
				current := &files[len(files)-1]
				current.lines = append(current.lines, line)
			}
		}
	}

	return slices.DeleteFunc(files, func(f logFile) bool { return len(f.lines) == 0 })
}

// logExcerpt returns the last lines of each log that logs_end.sh printed, and whether no line was left out. The logs share maxLogLines
// equally. The lines are indented, so that no line can be mistaken for alsbot's own text.
func logExcerpt(results model.Results) (text string, whole bool) {
	const minShare = 2

	files := splitLogFiles(results)
	var b strings.Builder
	whole = true
	for _, f := range files {
		share := max(minShare, maxLogLines/len(files))
		from := entryStart(f.lines, max(0, len(f.lines)-share))
		whole = whole && from == 0
		fmt.Fprintf(&b, "%s:\n  %s\n", f.title, strings.Join(f.lines[from:], "\n  "))
	}

	return b.String(), whole
}

// entryStart returns the index of the first line of the log entry that contains line i. A stack trace is of little use without its
// first line, and a private key or a YAML block is masked only if its first line is there.
func entryStart(lines []string, i int) int {
	// If line i is inside a PEM block, go back to the block's first line.
	for j := i - 1; j >= 0 && !strings.Contains(lines[j], "-----END "); j-- {
		if strings.Contains(lines[j], "-----BEGIN ") {
			i = j
			break
		}
	}

	// An empty or indented line continues the entry above it.
	for i > 0 && (lines[i] == "" || lines[i][0] == ' ') {
		i--
	}

	return i
}
