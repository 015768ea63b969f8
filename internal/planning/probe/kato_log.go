package probe

import (
	"regexp"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

// This file uses kato.log as evidence. kato logs the result of each command on the node where it runs. A real
// sample of that line exists, and none of `kato history`, so the log alone is enough if the history can't be read.
// A line is newer than a step if it comes after the position at which the log ended just before the step.
// That a line is missing proves nothing: the log may have been rotated.

var katoLogScript = nodescript.Load("als/kato_log.sh")

var (
	probeLog      = model.StepID{Key: "log", Label: "find the end of kato's log"}
	probeLogAfter = model.StepID{Key: "log-after", Label: "read what kato has logged"}

	logMark = regexp.MustCompile(`^\d{1,20}:\d{1,18}$`)
)

// logProbe returns the check that marks where kato's log ends on a node before kato runs, so that its new lines can be found later.
func logProbe(node string) model.Step {
	probe := probeLog.Probe(node, katoLogScript.Command()).Tolerated()
	// The probe runs after all other checks, so that its mark is as close to the run as it can be.
	probe.Last = true
	probe.VeryLast = true
	return probe
}

// logAfter returns the step that reads what kato logged about a command during a run. It begins at the mark of the log's earlier end,
// which logProbe put into rs. It returns no step if there is no such mark.
func logAfter(rs model.Results, command string) []model.Step {
	r, _ := rs.Of(probeLog, model.AnyNode)
	mark := model.KeyValues(r.Output)["mark"]
	if !r.OK() || !logMark.MatchString(mark) {
		return nil
	}
	return []model.Step{probeLogAfter.Probe(r.Node, katoLogScript.Command(mark, command)).Tolerated()}
}

// logEvidence returns how steps[index] ended according to the lines that kato.log gained during the run.
// All of steps run command, such as "restart". It returns evidenceNone if those lines can't be read.
func logEvidence(c model.Cluster, rs model.Results, steps []model.Step, index int, command string) evidence {
	r, _ := rs.Of(probeLogAfter, model.AnyNode)
	if !r.OK() || r.Cut {
		return evidenceNone
	}

	var actionLines []string
	for _, line := range printed.Lines(r.Output) {
		if strings.Contains(line, "INVOKE-ADMIN-ACTION") {
			actionLines = append(actionLines, line)
		}
	}
	fresh, err := kato.ReadHistory([]byte(strings.Join(actionLines, "\n") + "\n"))
	if err != nil {
		return evidenceNone
	}

	// Each command in a log ran on the node that has the log.
	node := r.Node
	if node == model.Core {
		node = c.CoreIP()
	}
	for i := range fresh {
		fresh[i].Node = node
	}

	entries := matchEntries(c, fresh, steps, command, recordsArguments(fresh, command))
	return evidenceOf(entries[index])
}

// LogTailScript prints the last lines of logs on a node.
var LogTailScript = nodescript.Load("als/logs_end.sh")
