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
	probes   []model.StepID
	readable func(out []byte) bool
	instead  []secondSource
}

// secondSource is a kato command that stands in for another.
type secondSource struct{ part, words string }

// The second sources.
var (
	nodeMap    = secondSource{"node-map", "config get node --json"}
	processMap = secondSource{"process-map", "process list --cluster --json"}
	patchArray = secondSource{"patch-array", "patch status --json --quiet"}
	PatchText  = secondSource{"patch-text", "patch status --all"}
)

// ID returns the ID under which the second source of a probe answers.
func (s secondSource) ID(probe model.StepID) model.StepID {
	return probe.For(s.part, ", in another form")
}

func readable[T any](read func([]byte) (T, error)) func([]byte) bool {
	return func(out []byte) bool { _, err := read(out); return err == nil }
}

var sources = []source{
	{[]model.StepID{NodesID, NodesAfterID, OldNodesID}, readable(kato.ReadNodes), []secondSource{nodeMap}},
	{[]model.StepID{RolesID, RolesAfterID, OldRolesID}, readable(kato.ReadStatus), []secondSource{nodeMap, processMap}},
	{[]model.StepID{ProcessesID}, readable(kato.ReadProcesses), []secondSource{processMap}},
	{[]model.StepID{PatchesID, PatchesAfterID}, readable(kato.ReadPatches), []secondSource{patchArray}},
	{[]model.StepID{PatchNodesID, PatchNodesAfterID}, readable(kato.ReadPatches), []secondSource{PatchText}},
}

// SecondSources returns the probes to run because the answers of some steps can't be read. The caller adds their results
// to the others. It returns none for a node that didn't answer or has no kato: another question wouldn't help.
func SecondSources(c model.Cluster, steps []model.Step, rs model.Results) (more []model.Step) {
	for _, step := range steps {
		r, ran := rs.Find(step.ResultKey(), step.Node)
		if !ran || r.Trouble != "" || failure.MissingKato(r) {
			continue
		}

		for _, s := range sources {
			i := slices.IndexFunc(s.probes, func(id model.StepID) bool { return id.Key == step.ResultKey() })
			if i < 0 || r.Exit == 0 && !r.Cut && s.readable(r.Output) {
				continue
			}

			for _, second := range s.instead {
				// The array of patches isn't asked of the oldest kato. It also lacks the installed patches, which --all lists.
				arrayHelps := c.Generation != model.ALS10 && !slices.Contains(step.Argv, "--all")
				if second != patchArray || arrayHelps {
					more = append(more, second.probe(s.probes[i], step))
				}
			}
		}
	}

	return more
}

// probe returns the step that asks the second source of the same kato as another step did.
func (s secondSource) probe(id model.StepID, first model.Step) model.Step {
	// The first step ran kato on an import's old core, whose host is the last argument but one.
	if first.Argv[0] == "ssh" {
		return KatoOnOldCore(s.ID(id), first.Argv[len(first.Argv)-2], first.Node, s.words)
	}
	words := strings.Fields(s.words)
	if i := slices.Index(first.Argv, "--node"); i >= 0 {
		words = slices.Replace(words, 2, 3, first.Argv[i:i+2]...) // One node takes the place of --cluster.
	}
	return s.ID(id).Probe(first.Node, append(first.Argv[:1:1], words...)).Tolerated().WithLimit(first.Limit)
}

// NodeListIn reads a list of nodes, from the second source if necessary. With an error it returns the readable part, only for display.
func NodeListIn(rs model.Results, id model.StepID) ([]kato.Node, error) {
	nodes, err := ReadPart(rs, id, kato.ReadNodes)
	second, unread := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	stranger := func(n kato.Node) bool { // The text names a node that the second source lacks, so neither is whole.
		_, has := model.Cluster{Nodes: second}.Node(n.IP)
		return !has && !kato.IsLoopback(n.IP)
	}
	if err != nil && unread == nil && !slices.ContainsFunc(nodes, stranger) {
		return second, nil
	}
	return nodes, err
}

// RolesIn reads a status of roles, from the second source if necessary. With an error it returns the readable part, only for display.
func RolesIn(rs model.Results, id model.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadStatus)
	if err == nil {
		return status, nil
	}

	nodes, noNodes := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	processes, noProcesses := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates)
	first, _ := rs.Of(id, model.AnyNode)
	if second := processes.ByRole(nodes); noNodes == nil && len(second) > 0 && !second.DeniedBy(first.Output) {
		return second, nil
	}

	if r, asked := rs.Of(processMap.ID(id), model.AnyNode); asked && kato.Complaint(r.Output) != "" && !complains(rs, id) {
		err = noProcesses // What kato complains of helps more than a line in an unknown layout.
	}
	return status, err
}

// ProcessesIn reads a list of processes, from the second source if necessary. With an error it returns the readable part, only for display.
func ProcessesIn(rs model.Results, id model.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadProcesses)
	if second, unread := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates); err != nil && unread == nil {
		return second, nil
	}
	return status, err
}

// PatchesIn reads a list of patches, from the second source if necessary. With an error it returns the readable part, only for display.
func PatchesIn(rs model.Results, id model.StepID) (kato.PatchList, error) {
	list, err := ReadPart(rs, id, kato.ReadPatches)
	second, unread := ReadStep(rs, patchArray.ID(id), kato.ReadPatches)
	if err == nil || unread != nil {
		return list, err
	}

	// Some versions print an empty array whatever waits. It counts only beside a text that shows no patch and no trouble.
	first, _ := rs.Of(id, model.AnyNode)
	textMayHavePatches := len(list.Patches) > 0 || list.Count > 0 || !onlyOneSentence(first)
	if len(second.Patches) == 0 && textMayHavePatches {
		return list, err
	}
	return second, nil
}

// onlyOneSentence reports whether kato has answered with a single line without a number, which can't be a list.
func onlyOneSentence(r model.Result) bool {
	return unknownLayout(r) && ShownLines(r.Output) == 1 && !strings.ContainsAny(strings.Join(printed.Lines(r.Output), ""), "0123456789:{")
}

// unknownLayout reports whether an answer that can't be parsed shows no other sign of an error.
func unknownLayout(r model.Result) bool { return r.OK() && !r.Cut && kato.Calm(r.Output) }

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

// ShownAsItIs returns the verdict on a read whose answer is complete but has an unknown layout, and false for any other answer.
// People see the output itself. The verdict is a Concern, because alsbot can't tell what the output says.
func ShownAsItIs(r model.Result) (model.Verdict, bool) {
	bad := failure.Occurred(r, failure.CompleteOutput)
	return model.Verdict{Outcome: model.Succeeded, Concern: true,
		Summary: "kato answered in a layout that alsbot doesn't know. Read its output.",
		Next:    fixLayout}, !bad && ShownLines(r.Output) > 0
}

var fixLayout = model.Advise("To have this layout added, attach the file of %s to a bug report.", model.Typed("alsbot doctor"))

// ListsAllNodes reports whether a survey has read the whole list of nodes.
func ListsAllNodes(survey model.Results) bool {
	_, err := NodeListIn(survey, NodesID)
	return err == nil
}
