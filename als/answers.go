package als

import (
	"errors"
	"strings"

	"alsbot/als/kato"
)

// Which of a kato's answers alsbot understands, for `alsbot check --connect` and `alsbot doctor`.

// Answer is what alsbot has made of one of its sources on a cluster's core.
type Answer struct {
	Source string // a command, or a file
	// Problem says why alsbot can't read the answer; "" if it can.
	Problem string
	// Consequence says, as a sentence, what follows if alsbot can't read it.
	Consequence string
	Output      []byte
}

// sourceTest is a probe, and how to tell whether its answer is understood.
type sourceTest struct {
	probe       Step
	source      string
	read        func(rs Results) error
	consequence string
	// second reads the second source too; nil if there is none.
	second func(rs Results) error
}

func errorOf[T any](_ T, err error) error { return err }

// katoTest returns the test of a kato command that has one reader.
func katoTest[T any](c Cluster, id stepID, words string, read func([]byte) (T, error), consequence string) sourceTest {
	return sourceTest{probe: c.probe(id, strings.Fields(words)...).tolerated(), source: "kato " + words, consequence: consequence,
		read: func(rs Results) error { return errorOf(readStep(rs, id, read)) }}
}

func (t sourceTest) or(second func(rs Results) error) sourceTest { t.second = second; return t }

func (c Cluster) sourceTests() []sourceTest {
	const asItIs = "alsbot shows the output of that command as it is."
	tests := []sourceTest{
		katoTest(c, probeVersion, "version", kato.ReadVersion, "The config must name the generation, and no upgrade can be confirmed."),
		katoTest(c, probeNodes, "node list", kato.ReadNodes, "alsbot knows only the core.").
			or(func(rs Results) error { return errorOf(nodeListIn(rs, probeNodes)) }),
		katoTest(c, probeRoles, "status", kato.ReadStatus, "alsbot can't tell whether roles run.").
			or(func(rs Results) error { return errorOf(rolesIn(rs, probeRoles)) }),
		katoTest(c, probeProcesses, "process list --cluster", kato.ReadProcesses, "The command `processes` fails.").
			or(func(rs Results) error { return errorOf(processesIn(rs, probeProcesses)) }),
		katoTest(c, probePatches, "patch status", kato.ReadPatches, "alsbot can't list or install patches.").
			or(func(rs Results) error { return errorOf(patchesIn(rs, probePatches)) }),
		katoTest(c, probeAllPatches, "patch status --all", kato.ReadPatches, "alsbot can't revert or reinstall patches."),
		katoTest(c, probeMaintenance, "config get cloud_controller_ng maintenance_mode", kato.ReadBool, "alsbot can't switch maintenance mode."),
		katoTest(c, probeHistory, "history --json", kato.ReadHistory, "The daily report doesn't list what others ran."),
		katoTest(c, probeUpgrade, "node upgrade --status", kato.ReadUpgrade, asItIs),
	}
	if c.Generation != ALS10 {
		tests = append(tests, katoTest(c, probePatchNodes, "patch status --all --json --quiet", kato.ReadPatches,
			"alsbot may not know on which nodes a patch is."))
	}
	return append(tests,
		sourceTest{probe: logProbe(Core), source: "kato.log", consequence: "Only kato's history can confirm an import.",
			read: func(rs Results) error {
				return unless(logAfter(rs, "") != nil, "it isn't in /s/logs, or can't be read")
			}},
		sourceTest{probe: c.supervisedProbe(probeSupervised, c.CoreIP()), source: "supervisord's processes",
			consequence: "Only kato's log or history can confirm a restart.",
			read: func(rs Results) error {
				processes, known := c.supervised(rs, probeSupervised, c.CoreIP())
				return unless(known && len(processes) > 0, "`ps` doesn't show them with their names")
			}})
}

func unless(holds bool, problem string) error {
	if holds {
		return nil
	}
	return errors.New(problem)
}

// answerProbes returns a probe of each source that alsbot reads on a cluster's core.
func answerProbes(c Cluster) (probes []Step) {
	for _, t := range c.sourceTests() {
		probes = append(probes, t.probe)
	}
	return probes
}

// checkAnswers says which results of AnswerProbes, and of their second sources, alsbot understands.
func checkAnswers(c Cluster, rs Results) (answers []Answer) {
	for _, t := range c.sourceTests() {
		r, _ := rs.Find(t.probe.Key, "")
		a := Answer{Source: t.source, Consequence: t.consequence, Output: r.Output}
		if err := t.read(rs); err != nil {
			a.Problem = findingOf(Warn, err).Text
		}
		if a.Problem == "" || t.second == nil {
			answers = append(answers, a)
			continue
		}
		if t.second(rs) == nil {
			a.Consequence = "alsbot reads kato's JSON instead, so nothing is lost."
			answers = append(answers, a)
			continue
		}
		answers = append(answers, a)
		for _, s := range secondSources(c, []Step{t.probe}, rs) {
			second, _ := rs.Find(s.Key, "")
			answers = append(answers, Answer{Source: "kato " + strings.Join(s.Argv[1:], " "), Output: second.Output,
				Problem: "it doesn't make up for `" + t.source + "`"})
		}
	}
	return answers
}
