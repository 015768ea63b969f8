package probe

import (
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/internal/failure"
	"alsbot/internal/kernel"
	"alsbot/internal/printed"
)

// Nobody has a transcript of `kato status`, `kato node list` or `kato process list`, so a real kato may print them in a
// layout that alsbot can't read. alsbot then asks a second source: a JSON form whose shape the product's source shows.
// Every reader of these answers goes through this file, and so gets the second source without knowing of it.

// source is an answer of kato, and the commands to ask instead if it can't be read.
type source struct {
	probes   []kernel.StepID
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
func (s secondSource) ID(probe kernel.StepID) kernel.StepID {
	return probe.For(s.part, ", in another form")
}

func readable[T any](read func([]byte) (T, error)) func([]byte) bool {
	return func(out []byte) bool { _, err := read(out); return err == nil }
}

var sources = []source{
	{[]kernel.StepID{NodesID, NodesAfterID, OldNodesID}, readable(kato.ReadNodes), []secondSource{nodeMap}},
	{[]kernel.StepID{RolesID, RolesAfterID, OldRolesID}, readable(kato.ReadStatus), []secondSource{nodeMap, processMap}},
	{[]kernel.StepID{ProcessesID}, readable(kato.ReadProcesses), []secondSource{processMap}},
	{[]kernel.StepID{PatchesID, PatchesAfterID}, readable(kato.ReadPatches), []secondSource{patchArray}},
	{[]kernel.StepID{PatchNodesID, PatchNodesAfterID}, readable(kato.ReadPatches), []secondSource{PatchText}},
}

// SecondSources returns the probes to run because the answers of some steps can't be read. The caller adds their results
// to the others. It returns none for a node that didn't answer or has no kato: another question wouldn't help.
func SecondSources(c kernel.Cluster, steps []kernel.Step, rs kernel.Results) (more []kernel.Step) {
	for _, step := range steps {
		r, ran := rs.Find(step.ResultKey(), step.Node)
		if !ran || r.Trouble != "" || failure.MissingKato(r) {
			continue
		}
		for _, s := range sources {
			i := slices.IndexFunc(s.probes, func(id kernel.StepID) bool { return id.Key == step.ResultKey() })
			if i < 0 || r.Exit == 0 && !r.Cut && s.readable(r.Output) {
				continue
			}
			for _, second := range s.instead {
				// The array of patches isn't asked of the oldest kato. It also lacks the installed patches, which --all lists.
				arrayHelps := c.Generation != kernel.ALS10 && !slices.Contains(step.Argv, "--all")
				if second != patchArray || arrayHelps {
					more = append(more, second.probe(s.probes[i], step))
				}
			}
		}
	}
	return more
}

// probe returns the step that asks the second source of the same kato as another step did.
func (s secondSource) probe(id kernel.StepID, first kernel.Step) kernel.Step {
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
func NodeListIn(rs kernel.Results, id kernel.StepID) ([]kato.Node, error) {
	nodes, err := ReadPart(rs, id, kato.ReadNodes)
	second, unread := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	stranger := func(n kato.Node) bool { // The text names a node that the second source lacks, so neither is whole.
		_, has := kernel.Cluster{Nodes: second}.Node(n.IP)
		return !has && !kato.IsLoopback(n.IP)
	}
	if err != nil && unread == nil && !slices.ContainsFunc(nodes, stranger) {
		return second, nil
	}
	return nodes, err
}

// RolesIn reads a status of roles, from the second source if necessary. With an error it returns the readable part, only for display.
func RolesIn(rs kernel.Results, id kernel.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadStatus)
	if err == nil {
		return status, nil
	}
	nodes, noNodes := ReadStep(rs, nodeMap.ID(id), kato.ReadNodeConfig)
	processes, noProcesses := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates)
	first, _ := rs.Of(id, kernel.AnyNode)
	if second := processes.ByRole(nodes); noNodes == nil && len(second) > 0 && !second.DeniedBy(first.Output) {
		return second, nil
	}
	if r, asked := rs.Of(processMap.ID(id), kernel.AnyNode); asked && kato.Complaint(r.Output) != "" && !complains(rs, id) {
		err = noProcesses // What kato complains of helps more than a line in an unknown layout.
	}
	return status, err
}

// ProcessesIn reads a list of processes, from the second source if necessary. With an error it returns the readable part, only for display.
func ProcessesIn(rs kernel.Results, id kernel.StepID) (kato.Status, error) {
	status, err := ReadPart(rs, id, kato.ReadProcesses)
	if second, unread := ReadStep(rs, processMap.ID(id), kato.ReadProcessStates); err != nil && unread == nil {
		return second, nil
	}
	return status, err
}

// PatchesIn reads a list of patches, from the second source if necessary. With an error it returns the readable part, only for display.
func PatchesIn(rs kernel.Results, id kernel.StepID) (kato.PatchList, error) {
	list, err := ReadPart(rs, id, kato.ReadPatches)
	second, unread := ReadStep(rs, patchArray.ID(id), kato.ReadPatches)
	if err == nil || unread != nil {
		return list, err
	}
	// Some versions print an empty array whatever waits. It counts only beside a text that shows no patch and no trouble.
	first, _ := rs.Of(id, kernel.AnyNode)
	textMayHavePatches := len(list.Patches) > 0 || list.Count > 0 || !onlyOneSentence(first)
	if len(second.Patches) == 0 && textMayHavePatches {
		return list, err
	}
	return second, nil
}

// onlyOneSentence reports whether kato has answered with a single line without a number, which can't be a list.
func onlyOneSentence(r kernel.Result) bool {
	return unknownLayout(r) && ShownLines(r.Output) == 1 && !strings.ContainsAny(strings.Join(printed.Lines(r.Output), ""), "0123456789:{")
}

// unknownLayout reports whether an answer that can't be parsed shows no other sign of an error.
func unknownLayout(r kernel.Result) bool { return r.OK() && !r.Cut && kato.Calm(r.Output) }

// complains reports whether a step failed or printed an error of kato.
func complains(rs kernel.Results, id kernel.StepID) bool {
	r, _ := rs.Of(id, kernel.AnyNode)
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
func ShownAsItIs(r kernel.Result) (kernel.Verdict, bool) {
	bad := failure.Occurred(r, failure.CompleteOutput)
	return kernel.Verdict{Outcome: kernel.Succeeded, Concern: true,
		Summary: "kato answered in a layout that alsbot doesn't know. Read its output.",
		Next:    fixLayout}, !bad && ShownLines(r.Output) > 0
}

var fixLayout = kernel.Advise("To have this layout added, attach the file of %s to a bug report.", kernel.Typed("alsbot doctor"))
