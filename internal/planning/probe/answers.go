package probe

import (
	"errors"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// This file tests which of kato's answers alsbot understands, for `alsbot check --connect` and `alsbot doctor`.

// sourceTest is a probe, with the test of whether alsbot understands its answer.
type sourceTest struct {
	probe  model.Step
	source string // source names the answer for people.
	read   func(rs model.Results) error
	// consequence says what happens if the answer can't be read.
	consequence string
	// readWithSecond is like read, but falls back to the second source. It is nil if there is none.
	readWithSecond func(rs model.Results) error
}

// errorOf returns only the error of a call with two results.
func errorOf[T any](_ T, err error) error { return err }

// katoTest returns a test of whether alsbot understands the answer of a kato command. words are the arguments of kato, and read is the
// parser of the answer. consequence tells people what happens if the answer can't be read.
func katoTest[T any](c model.Cluster, id model.StepID, words string, read func([]byte) (T, error), consequence string) sourceTest {
	return sourceTest{
		probe:       Kato(c, id, strings.Fields(words)...).Tolerated(),
		source:      "kato " + words,
		consequence: consequence,
		read:        func(rs model.Results) error { return errorOf(ReadStep(rs, id, read)) },
	}
}

// withSecond returns the test with a further reader, which falls back to another kato command if the first answer can't be read.
func (t sourceTest) withSecond(read func(rs model.Results) error) sourceTest {
	t.readWithSecond = read
	return t
}

// sourceTests returns the tests of whether alsbot understands what it reads on a cluster's core: kato's answers, its log and its processes.
// Each test says what happens if its answer can't be read. withSecond adds a fallback to kato's JSON form of the same answer.
func sourceTests(c model.Cluster) []sourceTest {
	const asItIs = "alsbot shows the output of that command as it is."
	tests := []sourceTest{
		katoTest(c, VersionID, "version", kato.ReadVersion, "The config must name the generation, and no upgrade can be confirmed."),
		katoTest(c, NodesID, "node list", kato.ReadNodes, "alsbot knows only the core.").
			withSecond(func(rs model.Results) error { return errorOf(NodeListIn(rs, NodesID)) }),
		katoTest(c, RolesID, "status", kato.ReadStatus, "alsbot can't tell whether roles run.").
			withSecond(func(rs model.Results) error { return errorOf(RolesIn(rs, RolesID)) }),
		katoTest(c, ProcessesID, "process list --cluster", kato.ReadProcesses, "The command `processes` fails.").
			withSecond(func(rs model.Results) error { return errorOf(ProcessesIn(rs, ProcessesID)) }),
		katoTest(c, PatchesID, "patch status", kato.ReadPatches, "alsbot can't list or install patches.").
			withSecond(func(rs model.Results) error { return errorOf(PatchesIn(rs, PatchesID)) }),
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

	return append(tests, logTest(), processesTest(c))
}

// logTest returns the test of whether alsbot can find the end of kato.log on the core.
func logTest() sourceTest {
	return sourceTest{
		probe:       logProbe(model.Core),
		source:      "kato.log",
		consequence: "Only kato's history can confirm an import.",
		read: func(rs model.Results) error {
			// logAfter returns a probe only if the end of the log was found. That probe isn't run, so it needs no command.
			if logAfter(rs, "") == nil {
				return errors.New("it isn't in /s/logs, or can't be read")
			}
			return nil
		},
	}
}

// processesTest returns the test of whether alsbot can list the processes that supervisord runs on the core.
func processesTest(c model.Cluster) sourceTest {
	return sourceTest{
		probe:       supervisedProbe(c, probeSupervised, c.CoreIP()),
		source:      "supervisord's processes",
		consequence: "Only kato's log or history can confirm a restart.",
		read: func(rs model.Results) error {
			processes, known := readSupervised(c, rs, probeSupervised, c.CoreIP())
			if !known || len(processes) == 0 {
				return errors.New("`ps` doesn't show them with their names")
			}
			return nil
		},
	}
}

// AnswerProbes returns a probe of each source that alsbot reads on a cluster's core.
func AnswerProbes(c model.Cluster) (probes []model.Step) {
	for _, test := range sourceTests(c) {
		probes = append(probes, test.probe)
	}
	return probes
}

// CheckAnswers says which results of AnswerProbes, and of their second sources, alsbot understands.
func CheckAnswers(c model.Cluster, rs model.Results) (answers []model.Readability) {
	for _, test := range sourceTests(c) {
		answers = append(answers, test.check(c, rs)...)
	}
	return answers
}

// check says whether alsbot understands the answer to one test, such as the output of `kato status`. Problem is "" if it does.
// Some answers have second sources, which are other kato commands that give the same facts as JSON.
// If neither the answer nor those can be read, an entry for each second source follows.
func (t sourceTest) check(c model.Cluster, rs model.Results) []model.Readability {
	result, _ := rs.Find(t.probe.Key, model.AnyNode)
	answer := model.Readability{Source: t.source, Consequence: t.consequence, Output: result.Output}
	if err := t.read(rs); err != nil {
		answer.Problem = model.FindingOf(model.Warn, err).Text
	}
	if answer.Problem == "" || t.readWithSecond == nil {
		return []model.Readability{answer}
	}

	if t.readWithSecond(rs) == nil {
		answer.Consequence = "alsbot reads kato's JSON instead, so nothing is lost."
		return []model.Readability{answer}
	}

	answers := []model.Readability{answer}
	for _, step := range SecondSources(c, []model.Step{t.probe}, rs) {
		second, _ := rs.Find(step.Key, model.AnyNode)
		answers = append(answers, model.Readability{
			Source:  "kato " + strings.Join(step.Argv[1:], " "),
			Output:  second.Output,
			Problem: "it doesn't make up for `" + t.source + "`",
		})
	}
	return answers
}
