package probe

import (
	"cmp"
	"fmt"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
)

// SurveySteps returns the probes that find a cluster's generation and nodes. katoPath is the path of kato on the nodes.
func SurveySteps(katoPath string) []model.Step {
	return []model.Step{
		VersionID.Probe(model.Core, []string{katoPath, "version"}),
		NodesID.Probe(model.Core, []string{katoPath, "node", "list"}),
	}
}

// ReadSurvey reads kato's version and the cluster's nodes from the results of SurveySteps, with which planning begins.
// A generation is a family of kato's versions that behave alike. A configured one takes precedence over the one that the version gives.
// If the nodes cannot be listed, the cluster counts as its core alone, with a warning.
// A finding of level Stop means that nothing can be planned.
func ReadSurvey(
	rs model.Results, configured model.Generation,
) (generation model.Generation, version string, nodes []kato.Node, findings []model.Finding) {
	// With a configured generation, the version is optional.
	version, err := surveyVersion(rs)
	if err != nil && configured == "" {
		return "", "", nil, []model.Finding{findingForUnreadStep(rs, VersionID, err, FixGeneration)}
	}

	generation = cmp.Or(configured, GenerationOf(version))
	if generation == "" {
		text := "kato " + version + " is a version that alsbot doesn't know"
		return "", version, nil, []model.Finding{{Level: model.Stop, Text: text, Fix: FixGeneration}}
	}

	nodes, findings = surveyNodes(rs)
	return generation, version, nodes, findings
}

// surveyNodes returns a cluster's nodes from the result of `kato node list`, and findings about that list. If it can't be read in full,
// it returns the readable nodes, or else only the core, with a warning. If the core didn't answer or has no kato, it returns no nodes.
func surveyNodes(rs model.Results) ([]kato.Node, []model.Finding) {
	onlyCore := []kato.Node{{IP: model.Core}}
	r, wasAsked := rs.Of(NodesID, model.AnyNode)
	if !wasAsked {
		text := "kato didn't list the nodes: alsbot knows only the core, and there may be other nodes"
		return onlyCore, []model.Finding{{Level: model.Warn, Text: text}}
	}
	if r.Trouble != "" || failure.MissingKato(r) {
		why, _ := failure.Why(r, failure.CleanExit)
		return nil, []model.Finding{why.Finding}
	}

	nodes, err := NodeListIn(rs, NodesID)
	if err == nil {
		return nodes, warnOfSeveralCores(nodes)
	}

	// A partial list with only a loopback address would pass for a cluster of one node, although the unreadable lines may be the others.
	fix := model.Advise("Run %s on the core by hand and see what it prints.", model.Typed("kato node list"))
	looksLikeMicro := model.Cluster{Nodes: nodes}.Micro()
	if len(nodes) == 0 || looksLikeMicro {
		text := err.Error() + "; alsbot knows only the core, and there may be other nodes"
		return onlyCore, []model.Finding{{Level: model.Warn, Text: text, Fix: fix}}
	}

	text := err.Error() + "; alsbot knows only the nodes that it could read, and there may be others"
	return nodes, []model.Finding{{Level: model.Warn, Text: text, Fix: fix}}
}

// FixGeneration is the advice if alsbot can't derive a cluster's generation from its version.
var FixGeneration = model.Advise("Set %s of the cluster in alsbot's config to als10, als11 or als13.", model.Typed("generation"))

// surveyVersion returns kato's version from the results of a survey.
func surveyVersion(rs model.Results) (string, error) {
	if _, ok := rs.Of(VersionID, model.AnyNode); !ok {
		return "", fmt.Errorf("alsbot didn't ask kato for its version")
	}
	return ReadStep(rs, VersionID, kato.ReadVersion)
}

// findingForUnreadStep returns the finding that stops a plan because the answer of a step can't be read. If the step itself failed,
// the finding says why. Otherwise it has err, which is the parser's error, and the advice fix.
func findingForUnreadStep(rs model.Results, step model.StepID, err error, fix model.Advice) model.Finding {
	if r, ok := rs.Of(step, model.AnyNode); ok {
		if why, failed := failure.Why(r, failure.CleanExit); failed {
			return why.Finding
		}
	}
	return model.Finding{Level: model.Stop, Text: err.Error(), Fix: fix}
}

// GenerationOf returns how a kato of this version behaves, or "" if that is not known. ALS itself is 1.x. The other numbers are
// Stackato's, which kato may print as well.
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
