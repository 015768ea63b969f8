package als

import (
	"slices"
	"strings"

	"alsbot/als/kato"
)

// Nobody has a transcript of `kato status`, `kato node list` or `kato process list`, so a real kato may print them in a
// layout that alsbot can't read. alsbot then asks a second source: a JSON form whose shape the product's source shows.
// Every reader of these answers goes through this file, and so gets the second source without knowing of it.

// source is an answer of kato, and the commands to ask instead if it can't be read.
type source struct {
	probes   []stepID
	readable func(out []byte) bool
	instead  []secondSource
}

// secondSource is a kato command that stands in for another.
type secondSource struct{ part, words string }

var (
	nodeMap    = secondSource{"node-map", "config get node --json"}
	processMap = secondSource{"process-map", "process list --cluster --json"}
	patchArray = secondSource{"patch-array", "patch status --json --quiet"}
	patchText  = secondSource{"patch-text", "patch status --all"}
)

// id returns the ID under which the second source of a probe answers.
func (s secondSource) id(probe stepID) stepID { return probe.of(s.part, ", in another form") }

func readable[T any](read func([]byte) (T, error)) func([]byte) bool {
	return func(out []byte) bool { _, err := read(out); return err == nil }
}

var sources = []source{
	{[]stepID{probeNodes, probeNodesAfter, probeOldNodes}, readable(kato.ReadNodes), []secondSource{nodeMap}},
	{[]stepID{probeRoles, probeRolesAfter, probeOldRoles}, readable(kato.ReadStatus), []secondSource{nodeMap, processMap}},
	{[]stepID{probeProcesses}, readable(kato.ReadProcesses), []secondSource{processMap}},
	{[]stepID{probePatches, probePatchesAfter}, readable(kato.ReadPatches), []secondSource{patchArray}},
	{[]stepID{probePatchNodes, probePatchNodesAfter}, readable(kato.ReadPatches), []secondSource{patchText}},
}

// secondSources returns the probes to run because the answers of some steps can't be read. The caller adds their results
// to the others. It returns none for a node that didn't answer or has no kato: another question wouldn't help.
func secondSources(c Cluster, steps []Step, rs Results) (more []Step) {
	for _, step := range steps {
		r, ran := rs.Find(step.ResultKey(), step.Node)
		if !ran || r.Trouble != "" || missingKato(r) {
			continue
		}
		for _, s := range sources {
			i := slices.IndexFunc(s.probes, func(id stepID) bool { return id.key == step.ResultKey() })
			if i < 0 || r.Exit == 0 && !r.Cut && s.readable(r.Output) {
				continue
			}
			for _, second := range s.instead {
				if second != patchArray || c.Generation != ALS10 && !slices.Contains(step.Argv, "--all") {
					more = append(more, second.probe(s.probes[i], step))
				}
			}
		}
	}
	return more
}

// probe returns the step that asks the second source of the same kato as another step did.
func (s secondSource) probe(id stepID, first Step) Step {
	if first.Argv[0] == "ssh" {
		return katoOnOldCore(s.id(id), first.Argv[len(first.Argv)-2], first.Node, s.words)
	}
	words := strings.Fields(s.words)
	if i := slices.Index(first.Argv, "--node"); i >= 0 {
		words = slices.Replace(words, 2, 3, first.Argv[i:i+2]...) // One node takes the place of --cluster.
	}
	return s.id(id).probe(first.Node, append(first.Argv[:1:1], words...)).tolerated().within(first.Limit)
}

// nodeListIn reads a list of nodes. With an error it returns what could be made out, for people only.
func nodeListIn(rs Results, id stepID) ([]kato.Node, error) {
	nodes, err := readPart(rs, id, kato.ReadNodes)
	second, unread := readStep(rs, nodeMap.id(id), kato.ReadNodeConfig)
	stranger := func(n kato.Node) bool { // The text names a node that the second source lacks, so neither is whole.
		_, has := Cluster{Nodes: second}.Node(n.IP)
		return !has && !kato.IsLoopback(n.IP)
	}
	if err != nil && unread == nil && !slices.ContainsFunc(nodes, stranger) {
		return second, nil
	}
	return nodes, err
}

// rolesIn reads a status of roles. With an error it returns what could be made out, for people only.
func rolesIn(rs Results, id stepID) (kato.Status, error) {
	status, err := readPart(rs, id, kato.ReadStatus)
	if err == nil {
		return status, nil
	}
	nodes, noNodes := readStep(rs, nodeMap.id(id), kato.ReadNodeConfig)
	processes, noProcesses := readStep(rs, processMap.id(id), kato.ReadProcessStates)
	first, _ := rs.find(id, "")
	if second := processes.ByRole(nodes); noNodes == nil && len(second) > 0 && !second.DeniedBy(first.Output) {
		return second, nil
	}
	if r, asked := rs.find(processMap.id(id), ""); asked && kato.Complaint(r.Output) != "" && !complains(rs, id) {
		err = noProcesses // What kato complains of helps more than a line in an unknown layout.
	}
	return status, err
}

// processesIn reads a list of processes. With an error it returns what could be made out, for people only.
func processesIn(rs Results, id stepID) (kato.Status, error) {
	status, err := readPart(rs, id, kato.ReadProcesses)
	if second, unread := readStep(rs, processMap.id(id), kato.ReadProcessStates); err != nil && unread == nil {
		return second, nil
	}
	return status, err
}

// patchesIn reads a list of patches. With an error it returns what could be made out, for people only.
func patchesIn(rs Results, id stepID) (kato.PatchList, error) {
	list, err := readPart(rs, id, kato.ReadPatches)
	second, unread := readStep(rs, patchArray.id(id), kato.ReadPatches)
	if err == nil || unread != nil {
		return list, err
	}
	// Some versions print an empty array whatever waits. It counts only beside a text that shows no patch and no trouble.
	if first, _ := rs.find(id, ""); len(second.Patches) == 0 && (len(list.Patches) > 0 || list.Count > 0 || !onlyOneSentence(first)) {
		return list, err
	}
	return second, nil
}

// onlyOneSentence reports whether kato has answered with a single line without a number, which can't be a list.
func onlyOneSentence(r Result) bool {
	return unknownLayout(r) && shownLines(r.Output) == 1 && !strings.ContainsAny(strings.Join(kato.Lines(r.Output), ""), "0123456789:{")
}

// unknownLayout reports whether an answer that can't be read looks sound otherwise.
func unknownLayout(r Result) bool { return r.OK() && !r.Cut && kato.Calm(r.Output) }

func complains(rs Results, id stepID) bool {
	r, _ := rs.find(id, "")
	return hasFailed(r, cleanExit)
}

// whole drops what a reader has made out of an answer that it couldn't read whole.
func whole[T any](v T, err error) (T, error) {
	if err != nil {
		var none T
		return none, err
	}
	return v, nil
}

// shownAsItIs returns the verdict on a read whose answer only people can understand, and false if the answer isn't of that
// kind. Its output is shown. It is no good news, since alsbot can't tell what it says.
func shownAsItIs(r Result) (Verdict, bool) {
	bad := hasFailed(r, completeOutput)
	return Verdict{Outcome: Succeeded, Concern: true, Summary: "kato answered in a layout that alsbot doesn't know. Read its output.",
		Next: fixLayout}, !bad && shownLines(r.Output) > 0
}

var fixLayout = Advise("To have this layout added, attach the file of %s to a bug report.", Typed("alsbot doctor"))
