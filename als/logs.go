package als

import (
	"cmp"
	_ "embed" // the script that runs on a node
	"fmt"
	"slices"
	"strings"

	"alsbot/als/kato"
)

var stepLogs = stepID{"logs", "read the end of the logs"}

//go:embed node/logs_end.sh
var logsEnd string

var opLogs = Operation{
	Name: "logs", Family: familySupport, Effect: always(Read), Survey: true,
	Summary: "show the end of a node's logs, with passwords hidden",
	Listing: Listing{Topic: TopicCheck, Rank: 20, Text: "the end of a role's log"},
	Detail: "Without --node, alsbot reads the nodes on which NAME runs: at most three, and first those where it is down. " +
		"Other logs are read on the core.\nThe answer shows the last lines. The run's output has up to 200 lines from each node.",
	Example: "logs dea @prod",
	Params: []Param{{Name: "NAME", Kind: KindName, Optional: true,
		Help: "a process, or a role; without it, the end of the eight latest logs"}},
	Flags:  nodeFlag("this node; without it, the nodes on which NAME runs, or else the core"),
	Checks: logChecks,
	Plan:   planLogs,
	Judge:  judgeLogs,
}

const (
	logNodesMost = 3  // nodes that one request reads
	logLines     = 20 // lines in an answer, of all logs together
	logsNamed    = 40 // logs that logs_end.sh lists

	factLogDown   = "the process that is down"
	factLogOthers = "nodes whose logs weren't read"
)

func planLogs(r Request, c Cluster, rs Results) (Plan, error) {
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return Plan{}, err
	}
	p, places := readPlan(r), logPlaces(r, c, rs)
	var others []string
	for i, at := range places {
		if i >= logNodesMost {
			others = append(others, at.node)
			continue
		}
		step := stepLogs.probe(c.at(at.node), script(logsEnd, "alsbot-logs", at.log, "200"))
		step.Tolerate = len(places) > 1
		p.Steps = append(p.Steps, step)
	}
	if first := places[0]; first.rank() <= rankStopped {
		p.note(factLogDown, fmt.Sprintf("%s is %s on %s", first.process, first.is, nodeWords(first.node)))
	}
	p.note(factLogOthers, list(others))
	return p, nil
}

func judgeLogs(r Request, c Cluster, p Plan, rs Results) Verdict {
	var read Results
	var nodes []string
	var missed []Verdict
	for _, s := range p.Steps {
		res, ran := rs.find(stepLogs, s.Node)
		if v, bad := logTrouble(r, c, res, ran); bad {
			missed = append(missed, v)
			continue
		}
		read, nodes = append(read, res), append(nodes, nodeWords(res.Node))
	}
	var said []string
	if down := p.noted(factLogDown); down != "" {
		said = append(said, down+".")
	}
	v := Verdict{Outcome: Failed}
	if len(read) > 0 {
		v.Outcome, v.Concern = Succeeded, len(said)+len(missed) > 0
		if v.Report, v.Whole = logExcerpt(read); v.Report == "" {
			said = append(said, "The logs are empty.")
		} else {
			said = append(said, fmt.Sprintf("The last lines of %s on %s.", cmp.Or(r.Arg(0), "the latest logs"), list(nodes)))
		}
	}
	for _, miss := range missed {
		said, v.Next = append(said, miss.Summary), v.Next.Or(miss.Next)
	}
	if others := p.noted(factLogOthers); others != "" {
		said = append(said, "Not read: "+others+".")
		v.Next = v.Next.Or(Advise("To read another node, add %s.", Typed("--node IP")))
	}
	v.Summary = strings.Join(said, " ")
	return v
}

// logTrouble returns the verdict on a node whose logs weren't read, and false if they were.
func logTrouble(r Request, c Cluster, res Result, ran bool) (Verdict, bool) {
	switch {
	case !ran || res.Trouble != "":
		f, _ := whyFailed(res, cleanExit)
		return nothingRead(f.Finding), true
	case res.Exit != 0:
		return noLog(r, c, res), true
	case res.Cut:
		f, _ := whyFailed(res, completeOutput)
		return nothingRead(f.Finding), true
	}
	return Verdict{}, false
}

// noLog says which logs there are. logs_end.sh lists them one name a line,
// after a line that ends in a colon.
func noLog(r Request, c Cluster, res Result) Verdict {
	first, list, _ := strings.Cut(strings.Join(kato.Lines(res.Output), "\n"), ":\n")
	var names []string
	for _, name := range strings.Fields(list) {
		if checkValue("NAME", KindName, name) == nil && len(names) < logsNamed {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		why, _, _ := strings.Cut(first, "; there are")
		return Verdict{Outcome: Failed, Summary: "No log was read on " + nodeWords(res.Node) + ": " + kato.Quotation(why, 160) + ".",
			Next: Advise("To check whether that node is set up, type %s.", c.command("status"))}
	}
	again := []string{"logs", append(nearest(r.Arg(0), names), names...)[0]}
	if kato.IsIP(res.Node) {
		again = append(again, "--node", res.Node)
	} else {
		again = withNode(r, again...)
	}
	return Verdict{Outcome: Failed, Summary: fmt.Sprintf("There is no log %s on %s. Existing logs: %s.", r.Arg(0), nodeWords(res.Node),
		strings.Join(names, ", ")), Next: Advise("For example, type %s.", c.command(again...))}
}

// logExcerpt returns the last lines of each log that logs_end.sh has printed, and whether those are all of its lines.
// The lines are indented, so that none passes for alsbot's own.
func logExcerpt(read Results) (text string, whole bool) {
	type file struct {
		title string
		lines []string
	}
	var files []file
	for _, res := range read {
		if shownLines(res.Output) == 0 {
			continue
		}
		for i, line := range kato.Lines(res.Output) {
			if name, starts := strings.CutPrefix(line, "==> /"); starts {
				files = append(files, file{title: kato.QuotedName(name[strings.LastIndexByte(name, '/')+1:], 80) + " on " + nodeWords(res.Node)})
			} else if i == 0 {
				files = append(files, file{nodeWords(res.Node), []string{line}})
			} else {
				files[len(files)-1].lines = append(files[len(files)-1].lines, line)
			}
		}
	}
	files = slices.DeleteFunc(files, func(f file) bool { return len(f.lines) == 0 })
	var b strings.Builder
	whole = true
	for _, f := range files {
		from := entryStart(f.lines, max(0, len(f.lines)-max(2, logLines/len(files))))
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
