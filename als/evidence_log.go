package als

import (
	_ "embed" // the script that runs on a node
	"regexp"
	"slices"
	"strings"

	"alsbot/als/kato"
)

// kato.log as evidence. kato writes a line with the result of each command into this file on the node where it runs. A real
// sample of that line exists, and none of `kato history`, so the log ranks above the history. A line is newer than a step
// if it stands behind the place at which the log ended just before. That a line is missing proves nothing: the log may
// have been rotated.

//go:embed node/kato_log.sh
var katoLogScript string

var (
	probeLog      = stepID{"log", "find the end of kato's log"}
	probeLogAfter = stepID{"log-after", "read what kato has logged"}

	logMark = regexp.MustCompile(`^\d{1,20}:\d{1,18}$`)
)

// logProbe returns the probe of the end of the log on the node where kato will run.
func logProbe(node string) Step {
	probe := probeLog.probe(node, script(katoLogScript, "alsbot-kato-log")).tolerated()
	probe.Last, probe.VeryLast = true, true
	return probe
}

// logAfter returns the probe of what kato has logged about a command since logProbe ran, or none if that failed.
func logAfter(rs Results, command string) []Step {
	r, _ := rs.find(probeLog, "")
	mark := keyValues(r.Output)["mark"]
	if !r.OK() || !logMark.MatchString(mark) {
		return nil
	}
	return []Step{probeLogAfter.probe(r.Node, script(katoLogScript, "alsbot-kato-log", mark, command)).tolerated()}
}

// loggedOf returns what kato's log says of one of the steps that run a command.
func loggedOf(c Cluster, rs Results, steps []Step, step int, command string) evidence {
	r, _ := rs.find(probeLogAfter, "")
	if !r.OK() || r.Cut {
		return evidenceNone
	}
	lines := slices.DeleteFunc(kato.Lines(r.Output), func(l string) bool { return !strings.Contains(l, "INVOKE-ADMIN-ACTION") })
	fresh, err := kato.ReadHistory([]byte(strings.Join(lines, "\n") + "\n"))
	if err != nil {
		return evidenceNone
	}
	for i := range fresh {
		if fresh[i].Node = r.Node; r.Node == Core {
			fresh[i].Node = c.CoreIP()
		}
	}
	return evidenceOf(matchEntries(c, fresh, steps, command, tellsArguments(fresh, command))[step])
}
