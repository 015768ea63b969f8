package probe

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
)

// Nobody has a transcript of `kato status`, `kato node list` or `kato process list`, so a real kato may print them in a
// layout that alsbot can't read. alsbot then asks a second source: a JSON form whose shape the product's source shows.
// Every reader of these answers goes through this file, and so gets the second source without knowing of it.

// source is an answer of kato, and the commands to ask instead if it can't be read.
type source struct {
	probes   []model.StepID // probes identifies the steps that give this answer.
	readable func(out []byte) bool
	instead  []secondSource
}

// secondSource is a kato command that stands in for another command whose answer can't be read.
type secondSource struct {
	part  string // part distinguishes the step's ID from that of the first probe.
	words string // words are the arguments of kato.
}

// The second sources.
var (
	nodeMap    = secondSource{"node-map", "config get node --json"}
	processMap = secondSource{"process-map", "process list --cluster --json"}
	patchArray = secondSource{"patch-array", "patch status --json --quiet"}
	PatchText  = secondSource{"patch-text", "patch status --all"}
)

// ID returns the ID under which the second source of a probe answers.
func (s secondSource) ID(first model.StepID) model.StepID {
	return first.For(s.part, ", in another form")
}

// readable returns a function that reports whether read can parse an output without an error.
func readable[T any](read func([]byte) (T, error)) func([]byte) bool {
	return func(out []byte) bool {
		_, err := read(out)
		return err == nil
	}
}

// sources lists the answers of kato that have a second source.
var sources = []source{
	{[]model.StepID{NodesID, NodesAfterID, OldNodesID}, readable(kato.ReadNodes), []secondSource{nodeMap}},
	{[]model.StepID{RolesID, RolesAfterID, OldRolesID}, readable(kato.ReadStatus), []secondSource{nodeMap, processMap}},
	{[]model.StepID{ProcessesID}, readable(kato.ReadProcesses), []secondSource{processMap}},
	{[]model.StepID{PatchesID, PatchesAfterID}, readable(kato.ReadPatches), []secondSource{patchArray}},
	{[]model.StepID{PatchNodesID, PatchNodesAfterID}, readable(kato.ReadPatches), []secondSource{PatchText}},
}

// SecondSources returns the fallback steps for kato's answers that can't be read, such as a JSON form in place of `kato node list`.
// The caller runs them, and adds their results to the others.
// It returns none for a node that didn't answer or has no kato, because another question wouldn't help.
func SecondSources(c model.Cluster, steps []model.Step, rs model.Results) (more []model.Step) {
	for _, step := range steps {
		r, ran := rs.Find(step.ResultKey(), step.Node)
		if !ran || r.Trouble != "" || failure.MissingKato(r) {
			continue
		}

		for _, src := range sources {
			more = append(more, src.secondProbes(c, step, r)...)
		}
	}

	return more
}

// secondProbes returns the fallback steps that ask kato for the same facts in another form, if a step's result r can't be read.
// src describes one kind of answer, such as the list of nodes. It returns none if the step asks for something else.
func (src source) secondProbes(c model.Cluster, step model.Step, r model.Result) (probes []model.Step) {
	i := slices.IndexFunc(src.probes, func(id model.StepID) bool { return id.Key == step.ResultKey() })
	if i < 0 {
		return nil
	}
	isComplete := r.Exit == 0 && !r.Cut
	if isComplete && src.readable(r.Output) {
		return nil
	}

	// patchArray is the JSON list of waiting patches. The oldest kato isn't asked for it. It lacks the installed patches,
	// which --all lists.
	arrayHelps := c.Generation != model.ALS10 && !slices.Contains(step.Argv, "--all")
	for _, second := range src.instead {
		if second != patchArray || arrayHelps {
			probes = append(probes, second.probe(src.probes[i], step))
		}
	}
	return probes
}

// probe returns the step that runs a fallback command of kato, because the answer of the step first can't be read.
// It runs the same kato on the same node as that step, whose ID is id.
func (s secondSource) probe(id model.StepID, first model.Step) model.Step {
	// The first step ran kato on an import's old core, whose host is the last argument but one.
	if first.Argv[0] == "ssh" {
		host := first.Argv[len(first.Argv)-2]
		return KatoOnOldCore(s.ID(id), host, first.Node, s.words)
	}

	words := strings.Fields(s.words)
	if i := slices.Index(first.Argv, "--node"); i >= 0 {
		// "--node IP" takes the place of the third word, which is --cluster.
		words = slices.Replace(words, 2, 3, first.Argv[i:i+2]...)
	}

	argv := append([]string{first.Argv[0]}, words...)
	return s.ID(id).Probe(first.Node, argv).Tolerated().WithLimit(first.Limit)
}

// NodeListIn reads the output of `kato node list` from the result of the step id. If that can't be read, it falls back to a second
// source, kato's JSON map of nodes. With an error it returns the readable part, only for display.
func NodeListIn(rs model.Results, id model.StepID) ([]kato.Node, error) {
	nodes, err := ReadPart(rs, id, kato.ReadNodes)
	if err == nil {
		return nodes, nil
	}

	second, secondErr := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	if secondErr != nil {
		return nodes, err
	}

	// If the text names a node that the second source lacks, neither is complete.
	for _, node := range nodes {
		_, isInSecond := model.Cluster{Nodes: second}.Node(node.IP)
		if !isInSecond && !kato.IsLoopback(node.IP) {
			return nodes, err
		}
	}
	return second, nil
}

// RolesIn reads the output of `kato status` from the result of the step id. If that can't be read, it falls back to a second source,
// kato's JSON maps of nodes and of processes. With an error it returns the readable part, only for display.
func RolesIn(rs model.Results, id model.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadStatus)
	if err == nil {
		return status, nil
	}

	// The second source combines two answers. If the processes can't be read, the status that they give is empty.
	nodes, nodesErr := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	processes, processesErr := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates)
	second := processes.ByRole(nodes)
	first, _ := rs.Of(id, model.AnyNode)
	hasSecond := nodesErr == nil && len(second) > 0
	// The second source isn't believed if it shows all roles as healthy, while the unreadable text reports a problem with one.
	if hasSecond && !second.DeniedBy(first.Output) {
		return second, nil
	}

	// An error message of kato in the second answer helps more than a line of the first answer in an unknown layout.
	processAnswer, wasAsked := rs.Of(processMap.ID(id), model.AnyNode)
	secondComplains := wasAsked && kato.Complaint(processAnswer.Output) != ""
	if secondComplains && !complains(rs, id) {
		return status, processesErr
	}
	return status, err
}

// ProcessesIn reads the output of `kato process list` from the result of the step id. If that can't be read, it falls back to the JSON
// form of that list. With an error it returns the readable part, only for display.
func ProcessesIn(rs model.Results, id model.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadProcesses)
	if err == nil {
		return status, nil
	}

	second, secondErr := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates)
	if secondErr != nil {
		return status, err
	}
	return second, nil
}

// PatchesIn reads the output of `kato patch status` from the result of the step id. If that can't be read, it falls back to kato's JSON
// array of patches. With an error it returns the readable part, only for display.
func PatchesIn(rs model.Results, id model.StepID) (kato.PatchList, error) {
	list, err := ReadPart(rs, id, kato.ReadPatches)
	if err == nil {
		return list, nil
	}

	second, secondErr := ReadStep(rs, patchArray.ID(id), kato.ReadPatches)
	if secondErr != nil {
		return list, err
	}

	// Some versions print an empty array whatever waits. So that array counts only if the text shows no patch and no trouble.
	first, _ := rs.Of(id, model.AnyNode)
	textMayHavePatches := len(list.Patches) > 0 || list.Count > 0 || !onlyOneSentence(first)
	if len(second.Patches) == 0 && textMayHavePatches {
		return list, err
	}
	return second, nil
}

// onlyOneSentence reports whether kato answered with a single harmless line that can't be a list of patches, because it has no number,
// colon or brace.
func onlyOneSentence(r model.Result) bool {
	if !unknownLayout(r) || ShownLines(r.Output) != 1 {
		return false
	}

	line := strings.Join(printed.Lines(r.Output), "")
	return !strings.ContainsAny(line, "0123456789:{")
}

// unknownLayout reports whether an answer that can't be parsed shows no other sign of an error.
func unknownLayout(r model.Result) bool { return r.OK() && !r.Cut && kato.ReportsNoProblem(r.Output) }

// complains reports whether a step failed or printed an error of kato.
func complains(rs model.Results, id model.StepID) bool {
	r, _ := rs.Of(id, model.AnyNode)
	return failure.Occurred(r, failure.CleanExit)
}

// IfComplete returns v if there is no error, and otherwise the zero value, so that no partial result is used.
func IfComplete[T any](v T, err error) (T, error) {
	if err != nil {
		var none T
		return none, err
	}
	return v, nil
}

// ShownAsItIs returns the verdict on a read-only kato command whose answer has an unknown layout. People see the output itself.
// The verdict asks for attention (Concern), because alsbot doesn't know what the output says.
// isShowable is false if the step failed, or its answer is empty or incomplete.
func ShownAsItIs(r model.Result) (v model.Verdict, isShowable bool) {
	v = model.Verdict{
		Outcome: model.Succeeded,
		Concern: true,
		Summary: "kato answered in a layout that alsbot doesn't know. Read its output.",
		Next:    fixLayout,
	}
	return v, !failure.Occurred(r, failure.CompleteOutput) && ShownLines(r.Output) > 0
}

var fixLayout = model.Advise("To have this layout added, attach the file of %s to a bug report.", model.Typed("alsbot doctor"))

// ListsAllNodes reports whether a survey read the whole list of nodes.
func ListsAllNodes(survey model.Results) bool {
	_, err := NodeListIn(survey, NodesID)
	return err == nil
}
