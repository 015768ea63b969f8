package probe

import (
	"fmt"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
)

// SurveySteps returns the probes that find a cluster's generation and nodes.
// kato is its path on the nodes.
func SurveySteps(kato string) []model.Step {
	return []model.Step{
		VersionID.Probe(model.Core, []string{kato, "version"}),
		NodesID.Probe(model.Core, []string{kato, "node", "list"}),
	}
}

// ReadSurvey reads the results of the survey. A configured generation takes
// precedence over the version. If the nodes cannot be listed, the cluster
// counts as its core alone, with a warning. A finding of level Stop means that
// nothing can be planned.
func ReadSurvey(rs model.Results, configured model.Generation) (model.Generation, string, []kato.Node, []model.Finding) {
	var findings []model.Finding
	generation := configured
	version, err := surveyVersion(rs)
	if err != nil && generation == "" {
		return "", "", nil, append(findings, stopFor(rs, VersionID, err, FixGeneration))
	}

	if generation == "" {
		generation = GenerationOf(version)
		if generation == "" {
			return "", version, nil, append(findings,
				model.Finding{Level: model.Stop, Text: "kato " + version + " is a version that alsbot doesn't know", Fix: FixGeneration})
		}
	}

	r, ok := rs.Of(NodesID, model.AnyNode)
	if !ok {
		return generation, version, []kato.Node{{IP: model.Core}},
			append(findings, model.Finding{Level: model.Warn,
				Text: "kato didn't list the nodes: alsbot knows only the core, and there may be other nodes"})
	}

	if r.Trouble != "" || failure.MissingKato(r) {
		f, _ := failure.Why(r, failure.CleanExit)
		return generation, version, nil, append(findings, f.Finding)
	}

	nodes, err := NodeListIn(rs, NodesID)
	if err != nil && len(nodes) > 0 && !(model.Cluster{Nodes: nodes}).Micro() { // the nodes that could not be read may be all others
		return generation, version, nodes, append(findings,
			model.Finding{Level: model.Warn, Text: err.Error() + "; alsbot knows only the nodes that it could read, and there may be others",
				Fix: model.Advise("Run %s on the core by hand and see what it prints.", model.Typed("kato node list"))})
	}
	if err != nil {
		return generation, version, []kato.Node{{IP: model.Core}},
			append(findings, model.Finding{Level: model.Warn, Text: err.Error() + "; alsbot knows only the core, and there may be other nodes",
				Fix: model.Advise("Run %s on the core by hand and see what it prints.", model.Typed("kato node list"))})
	}

	return generation, version, nodes, append(findings, warnOfSeveralCores(nodes)...)
}

// FixGeneration is the advice if alsbot can't tell a cluster's generation from its version.
var FixGeneration = model.Advise("Set %s of the cluster in alsbot's config to als10, als11 or als13.", model.Typed("generation"))

func surveyVersion(rs model.Results) (string, error) {
	if _, ok := rs.Of(VersionID, model.AnyNode); !ok {
		return "", fmt.Errorf("alsbot didn't ask kato for its version")
	}
	return ReadStep(rs, VersionID, kato.ReadVersion)
}

// stopFor returns the finding for a probe that could not be read: what is
// wrong with the step, or else what the reader says.
func stopFor(rs model.Results, step model.StepID, err error, fix model.Advice) model.Finding {
	if r, ok := rs.Of(step, model.AnyNode); ok {
		if f, bad := failure.Why(r, failure.CleanExit); bad {
			return f.Finding
		}
	}
	return model.Finding{Level: model.Stop, Text: err.Error(), Fix: fix}
}

// GenerationOf returns how a kato of this version behaves, or "" if that is
// not known. ALS itself is 1.x. The other numbers are Stackato's, which kato
// may print as well.
func GenerationOf(version string) model.Generation {
	major, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	switch major + "." + minor {
	case "1.0", "3.0", "3.1":
		return model.ALS10
	case "1.1", "3.2", "3.3", "3.4":
		return model.ALS11
	case "1.2", "1.3", "3.5", "3.6":
		return model.ALS13
	}

	if major == "2" && minor != "" {
		return model.ALS10
	}
	return ""
}

// The IDs of the probes of an upgrade's progress.
var (
	UpgradeID      = model.StepID{Key: "upgrade-progress", Label: "read the upgrade's progress"}
	UpgradeAfterID = model.StepID{Key: "upgrade-progress-after", Label: "read the upgrade's progress again"}
)

// NodeVersionID returns the ID of the step that reads one node's version.
func NodeVersionID(id model.StepID, node string) model.StepID {
	return id.For(node, " of "+model.NodeName(node))
}

// The IDs of the probes of kato's version, before and after a change.
var (
	VersionID      = model.StepID{Key: "version", Label: "read the version"}
	VersionAfterID = model.StepID{Key: "version-after", Label: "read the version again"}
)
