package probe

import (
	"errors"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// This file tests which of kato's answers alsbot understands, for `alsbot check --connect` and `alsbot doctor`.

// sourceTest is a probe, and how to tell whether its answer is understood.
type sourceTest struct {
	probe       model.Step
	source      string
	read        func(rs model.Results) error
	consequence string
	// second reads the second source too; nil if there is none.
	second func(rs model.Results) error
}

func errorOf[T any](_ T, err error) error { return err }

// katoTest returns the test of a kato command that has one reader.
func katoTest[T any](c model.Cluster, id model.StepID, words string, read func([]byte) (T, error), consequence string) sourceTest {
	return sourceTest{probe: Kato(c, id, strings.Fields(words)...).Tolerated(), source: "kato " + words, consequence: consequence,
		read: func(rs model.Results) error { return errorOf(ReadStep(rs, id, read)) }}
}

// or returns the test with a reader that also uses the second source.
func (t sourceTest) or(second func(rs model.Results) error) sourceTest {
	t.second = second
	return t
}

func sourceTests(c model.Cluster) []sourceTest {
	const asItIs = "alsbot shows the output of that command as it is."
	tests := []sourceTest{
		katoTest(c, VersionID, "version", kato.ReadVersion, "The config must name the generation, and no upgrade can be confirmed."),
		katoTest(c, NodesID, "node list", kato.ReadNodes, "alsbot knows only the core.").
			or(func(rs model.Results) error { return errorOf(NodeListIn(rs, NodesID)) }),
		katoTest(c, RolesID, "status", kato.ReadStatus, "alsbot can't tell whether roles run.").
			or(func(rs model.Results) error { return errorOf(RolesIn(rs, RolesID)) }),
		katoTest(c, ProcessesID, "process list --cluster", kato.ReadProcesses, "The command `processes` fails.").
			or(func(rs model.Results) error { return errorOf(ProcessesIn(rs, ProcessesID)) }),
		katoTest(c, PatchesID, "patch status", kato.ReadPatches, "alsbot can't list or install patches.").
			or(func(rs model.Results) error { return errorOf(PatchesIn(rs, PatchesID)) }),
		katoTest(c, AllPatchesID, "patch status --all", kato.ReadPatches, "alsbot can't revert or reinstall patches."),
		katoTest(c, MaintenanceID, "config get cloud_controller_ng maintenance_mode", kato.ReadBool, "alsbot can't switch maintenance mode."),
		katoTest(c, HistoryID, "history --json", kato.ReadHistory, "The daily report doesn't list what others ran."),
		katoTest(c, UpgradeID, "node upgrade --status", kato.ReadUpgrade, asItIs),
	}

	// The oldest generation of kato isn't asked for its patches as JSON.
	if c.Generation != model.ALS10 {
		tests = append(tests, katoTest(c, PatchNodesID, "patch status --all --json --quiet", kato.ReadPatches,
			"alsbot may not know on which nodes a patch is."))
	}

	return append(tests,
		sourceTest{probe: logProbe(model.Core), source: "kato.log", consequence: "Only kato's history can confirm an import.",
			read: func(rs model.Results) error {
				// logAfter returns a probe only if the end of the log was found. That probe isn't run, so it needs no command.
				return unless(logAfter(rs, "") != nil, "it isn't in /s/logs, or can't be read")
			}},
		sourceTest{probe: supervisedProbe(c, probeSupervised, c.CoreIP()), source: "supervisord's processes",
			consequence: "Only kato's log or history can confirm a restart.",
			read: func(rs model.Results) error {
				processes, known := readSupervised(c, rs, probeSupervised, c.CoreIP())
				return unless(known && len(processes) > 0, "`ps` doesn't show them with their names")
			}})
}

// unless returns the problem as an error if the condition is false.
func unless(holds bool, problem string) error {
	if holds {
		return nil
	}
	return errors.New(problem)
}

// AnswerProbes returns a probe of each source that alsbot reads on a cluster's core.
func AnswerProbes(c model.Cluster) (probes []model.Step) {
	for _, t := range sourceTests(c) {
		probes = append(probes, t.probe)
	}
	return probes
}

// CheckAnswers says which results of AnswerProbes, and of their second sources, alsbot understands.
func CheckAnswers(c model.Cluster, rs model.Results) (answers []model.Readability) {
	for _, t := range sourceTests(c) {
		r, _ := rs.Find(t.probe.Key, model.AnyNode)
		a := model.Readability{Source: t.source, Consequence: t.consequence, Output: r.Output}
		if err := t.read(rs); err != nil {
			a.Problem = model.FindingOf(model.Warn, err).Text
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
		for _, s := range SecondSources(c, []model.Step{t.probe}, rs) {
			second, _ := rs.Find(s.Key, model.AnyNode)
			answers = append(answers, model.Readability{Source: "kato " + strings.Join(s.Argv[1:], " "), Output: second.Output,
				Problem: "it doesn't make up for `" + t.source + "`"})
		}
	}

	return answers
}
