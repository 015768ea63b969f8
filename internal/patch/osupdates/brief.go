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

// This file writes the brief, which approvers read first. Its first lines are as short for 200 packages on 50 nodes as for three
// packages on three nodes.

// baseImageNote is for ALS, whose applications run in containers with an operating system of their own.
const baseImageNote = "The apps' base image isn't patched"

// packageFacts returns the lines of a plan (facts) that list its package versions, such as "packages on web1: curl 7.1 → 7.2".
// w contains the packages to install, by node. Nodes that get the same versions share one fact.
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

	for i, nodeList := range byNodes.texts {
		nodeNames := strings.Split(nodeList, ", ")
		label := "packages on " + prose.List(nodeNames)
		if len(nodeNames) == len(w) && len(nodeNames) > 1 {
			label = "packages on each node"
		}

		changes := byNodes.nodes[nodeList]
		facts = append(facts, model.Fact{Key: keptPrefix + strconv.Itoa(i), Name: label, Value: prose.JoinAll(changes)})
	}

	return facts
}

// isPackageFact reports whether f is one of the facts that packageFacts returns. Only their keys end in a number.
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

// sourceLines returns one line for each source of the given packages, with its new version, how long it has waited, and its CVEs.
// The old version is left out, because it wouldn't fit on a phone.
func sourceLines(c model.Cluster, planned *changelog.Planned, packages []string) (lines []string) {
	for _, source := range planned.Sources {
		if containsAny(source.Packages, packages) {
			lines = append(lines, sourceLine(c, source))
		}
	}
	return lines
}

// sourceLine describes the update of one source package for approvers: its new version, how long it has waited, and its CVEs.
// On an ALS cluster (not plain hosts), a request has more to say about its risk. So the line is shorter there, and fits the width of
// a phone. The plan contains the details.
func sourceLine(c model.Cluster, source changelog.SourceVersion) string {
	var age []string
	if !source.Waiting.IsZero() {
		fix := machine.Fix{Since: source.Waiting, Dated: source.Dated}
		age = []string{fix.Waited(c.PlannedAt())}
	}

	version := source.Name + " → " + source.Version
	fixes := source.Fixes
	namesCVEs := fixes != nil && len(fixes.CVEs) > 0

	if !c.IsHosts() {
		if !namesCVEs {
			return version
		}
		cveCount := fixes.Listed(0)
		return source.Name + ": " + strings.Join(append([]string{cveCount}, age...), ", ")
	}

	parts := append([]string{version}, age...)
	switch {
	case namesCVEs:
		parts = append(parts, fixes.Listed(idsInBrief))
	case fixes != nil && !fixes.IsKnown():
		parts = append(parts, "CVEs unknown")
	}
	return strings.Join(parts, " · ")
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

// maxChangeLines is how many lines of versions a brief contains. The plan lists all versions.
const maxChangeLines = 4

// changeLines formats changes as a bulleted list of at most maxChangeLines lines. If some changes don't fit, the last line counts them.
func changeLines(changes []string) string {
	if len(changes) > maxChangeLines {
		shown := changes[:maxChangeLines-1]
		rest := "and " + strconv.Itoa(len(changes)-len(shown)) + " more in the plan"
		changes = slices.Concat(shown, []string{rest})
	}
	return "\n• " + strings.Join(changes, "\n• ")
}

// rebootBrief returns what approvers of `os reboot` read first. Its subject is only the nodes that the plan reboots. A node that an
// earlier run left drained may need no reboot, and the brief then says that the node is only put back in service.
func rebootBrief(c model.Cluster, p model.Plan) model.Brief {
	b := model.Brief{Risk: outageRisk(c, p), Extent: roll.Extent(p)}
	names, _, _ := rebootsOf(p)
	if len(names) > 0 {
		b.What = prose.NameOrCount(names, "node")
	}

	var onlyPutBack []string
	for _, drained := range p.Roll.Drained {
		name := model.NodeName(drained)
		hasTurn := slices.Contains(p.FactByKey(roll.FactOrder).Items(), name)
		if hasTurn && !slices.Contains(names, name) {
			onlyPutBack = append(onlyPutBack, name)
		}
	}

	if len(onlyPutBack) > 0 {
		b.Risk += " " + prose.NameOrCount(onlyPutBack, "node") + " " + prose.IsOrAre(len(onlyPutBack)) + " only put back in service."
	}
	return b
}

// rebootsOf returns the names of the nodes that a plan reboots or may reboot. certain is false if one of the reboots happens only if
// needed, and core is true if the core is among the nodes.
func rebootsOf(p model.Plan) (names []string, certain, core bool) {
	certain = true
	for _, s := range p.Steps {
		if s.Reboots && s.Turn.Node != "" {
			names = append(names, model.NodeName(s.Turn.Node))
			// Step.If names a probe that decides during the turn whether the node reboots.
			certain = certain && s.If == ""
			core = core || s.Node == model.Core
		}
	}
	return prose.Unique(names), certain, core
}

// outageRisk says which nodes reboot, and how many at once. The pace belongs to the brief's risk, because a request may be shown
// without the brief's extent.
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

// clusterIsDown returns the sentence that warns of a reboot of the core, or of the only node. It begins with a space.
func clusterIsDown(c model.Cluster) string {
	return " The whole cluster is down while " + agree(c.NodeNames(), "it", "the core") + " reboots."
}

// withExcludedReboots extends whyNothing, the reason why a plan has nothing to do. It adds which nodes need a reboot that alsbot
// must not perform, for example because of os.never_reboot. Neither whyNothing nor the result ends with a period.
func withExcludedReboots(whyNothing string, c model.Cluster, p model.Plan) string {
	sentences := append([]string{whyNothing + "."}, roll.NeedingReboot(c, p, nil)...)
	return strings.TrimSuffix(strings.Join(sentences, " "), ".")
}

// withChecks adds to a brief the line that says what is checked. The line belongs to the brief's risk, because a request may be shown
// without the brief's extent.
func withChecks(b model.Brief, line string) model.Brief {
	b.Risk = strings.TrimSpace(b.Risk + " " + line)
	return b
}
