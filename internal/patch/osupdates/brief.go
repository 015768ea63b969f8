package osupdates

import (
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file has what approvers read. Its first lines have the same length for 200 packages on 50 nodes as for three on three.

// baseImageNote is for ALS, whose applications run in containers with an operating system of their own.
const baseImageNote = "The apps' base image isn't patched"

// packageFacts lists each version once, in one fact for each set of nodes that get the same.
func packageFacts(c model.Cluster, w work) (facts []model.Fact) {
	var byChange groups
	for _, name := range w.nodes(c) {
		for _, p := range w[name] {
			byChange.add(change(p), model.NodeName(name))
		}
	}

	var byNodes groups // Here each text is a list of nodes, and its members are the changes that those nodes get.
	for _, text := range byChange.texts {
		byNodes.add(prose.JoinAll(byChange.nodes[text]), text)
	}

	for i, nodes := range byNodes.texts {
		on := strings.Split(nodes, ", ")
		label := "packages on " + prose.List(on)
		if len(on) == len(w) && len(on) > 1 {
			label = "packages on each node"
		}
		changes := byNodes.nodes[nodes]
		facts = append(facts, model.Fact{Key: keptPrefix + strconv.Itoa(i), Name: label, Value: prose.JoinAll(changes)})
	}

	return facts
}

// isPackageFact reports whether packageFacts has made a fact.
func isPackageFact(f model.Fact) bool {
	_, err := strconv.Atoi(strings.TrimPrefix(f.Key, keptPrefix))
	return err == nil
}

// packageNames returns the packages of all nodes, each once.
func (w work) packageNames(c model.Cluster) (names []string) {
	for _, name := range w.nodes(c) {
		for _, p := range w[name] {
			names = append(names, p.Name)
		}
	}
	return prose.Unique(names)
}

// idsInBrief is how many CVE IDs of a source fit on a phone.
const idsInBrief = 2

// sourceLines returns a line for each source of some packages: its new version, how long it has waited, and its CVEs. The old
// version wouldn't fit on a phone.
func sourceLines(c model.Cluster, planned *changelog.Planned, packages []string) (lines []string) {
	for _, source := range planned.Sources {
		if !slices.ContainsFunc(source.Packages, func(name string) bool { return slices.Contains(packages, name) }) {
			continue
		}
		lines = append(lines, sourceLine(c, source))
	}
	return lines
}

// sourceLine returns the line of one source. A request on ALS has more to say about its risk, so each line must fit a phone's width
// there. The plan has the rest.
func sourceLine(c model.Cluster, source changelog.SourceVersion) string {
	var age, named []string
	if !source.Waiting.IsZero() {
		age = []string{machine.Fix{Since: source.Waiting, Dated: source.Dated}.Waited(c.PlannedAt())}
	}

	version := source.Name + " → " + source.Version
	switch fixes := source.Fixes; {
	case fixes != nil && len(fixes.CVEs) > 0 && !c.IsHosts():
		return source.Name + ": " + strings.Join(append([]string{fixes.Listed(0)}, age...), ", ")
	case !c.IsHosts():
		return version
	case fixes != nil && len(fixes.CVEs) > 0:
		named = []string{fixes.Listed(idsInBrief)}
	case fixes != nil && !fixes.IsKnown():
		named = []string{"CVEs unknown"}
	}

	return strings.Join(slices.Concat([]string{version}, age, named), " · ")
}

// patchBrief returns what approvers of `os patch` read first: the packages, the reboots, and the order of the nodes.
func patchBrief(r model.Request, c model.Cluster, p model.Plan, w work, e expectation) model.Brief {
	names := w.packageNames(c)
	switch {
	case len(names) == 0 && len(restartsOf(p)) == 0:
		return model.Brief{Risk: outageRisk(c, p), Extent: roll.Extent(p)}
	case len(names) == 0:
		return model.Brief{Risk: "No package is installed. " + interruptions(r, c, p, e), Extent: roll.Extent(p)}
	}

	b := model.Brief{What: prose.NameOrCount(names, "package"), Risk: interruptions(r, c, p, e), Extent: roll.Extent(p)}
	b.Risk = untestableRisk(c, p, names) + b.Risk
	if UndoesFailures(p) {
		b.Risk += " If a host breaks, alsbot undoes its updates by itself."
	}
	if !c.IsHosts() {
		b.Extent += " " + baseImageNote + "."
	}

	b.Extent += changeLines(sourceLines(c, p.Updates, names))
	return b
}

// maxChangeLines is how many lines of versions approvers get before the plan, which has them all.
const maxChangeLines = 4

// changeLines gives each change a line. The last line counts those that don't fit.
func changeLines(changes []string) string {
	if len(changes) > maxChangeLines {
		named := changes[:maxChangeLines-1]
		changes = slices.Concat(named, []string{"and " + strconv.Itoa(len(changes)-len(named)) + " more in the plan"})
	}
	return "\n• " + strings.Join(changes, "\n• ")
}

// rebootBrief asks only about the nodes that the plan reboots. A node that an earlier run has left drained may need no reboot.
func rebootBrief(c model.Cluster, p model.Plan) model.Brief {
	b := model.Brief{Risk: outageRisk(c, p), Extent: roll.Extent(p)}
	names, _, _ := rebootsOf(p)
	if len(names) > 0 {
		b.What = prose.NameOrCount(names, "node")
	}

	var back []string
	for _, drained := range p.Roll.Drained {
		name := model.NodeName(drained)
		if !slices.Contains(names, name) && slices.Contains(p.FactByKey(roll.FactOrder).Items(), name) {
			back = append(back, name)
		}
	}

	if len(back) > 0 {
		b.Risk += " " + prose.NameOrCount(back, "node") + " " + prose.IsOrAre(len(back)) + " only put back in service."
	}
	return b
}

// rebootsOf returns the nodes that a plan reboots or may reboot, whether all of that is certain, and whether the core is among them.
func rebootsOf(p model.Plan) (names []string, certain, core bool) {
	certain = true
	for _, s := range p.Steps {
		if s.Reboots && s.Turn.Node != "" {
			names = append(names, model.NodeName(s.Turn.Node))
			// If names a probe that decides in the turn whether the node reboots.
			certain = certain && s.If == ""
			core = core || s.Node == model.Core
		}
	}
	return prose.Unique(names), certain, core
}

// outageRisk says which nodes reboot, and how many go at once. That is part of the risk, because a request may fold its extent away.
func outageRisk(c model.Cluster, p model.Plan) string {
	return strings.TrimSpace(rebootRisk(c, p) + " " + roll.Pace(p))
}

// rebootRisk says which nodes a plan reboots, or may reboot.
func rebootRisk(c model.Cluster, p model.Plan) string {
	names, certain, core := rebootsOf(p)
	if len(names) == 0 {
		return "No node reboots."
	}

	risk := prose.NameOrCount(names, "node") + agree(names, " reboots", " reboot")
	if !certain {
		risk += " if needed"
	}

	if core || len(c.Nodes) == 1 {
		return risk + "." + clusterIsDown(c)
	}
	return risk + "."
}

func clusterIsDown(c model.Cluster) string {
	return " The whole cluster is down while " + agree(c.NodeNames(), "it", "the core") + " reboots."
}

// withExcludedReboots adds to the reason why there is nothing to do which nodes need a reboot that alsbot doesn't give them.
func withExcludedReboots(nothing string, c model.Cluster, p model.Plan) string {
	sentences := append([]string{nothing + "."}, roll.NeedingReboot(c, p, nil)...)
	return strings.TrimSuffix(strings.Join(sentences, " "), ".")
}

// withChecks adds to a brief the line that says what is checked. It is part of the risk, because a request may fold its extent away.
func withChecks(b model.Brief, line string) model.Brief {
	b.Risk = strings.TrimSpace(b.Risk + " " + line)
	return b
}
