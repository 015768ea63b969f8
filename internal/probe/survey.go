package probe

import (
	"fmt"
	"strings"

	"alsbot/als/kato"
	"alsbot/internal/failure"
	"alsbot/internal/kernel"
)

// SurveySteps returns the probes that find a cluster's generation and nodes.
// kato is its path on the nodes.
func SurveySteps(kato string) []kernel.Step {
	return []kernel.Step{
		VersionID.Probe(kernel.Core, []string{kato, "version"}),
		NodesID.Probe(kernel.Core, []string{kato, "node", "list"}),
	}
}

// ReadSurvey reads the results of the survey. A configured generation takes
// precedence over the version. If the nodes cannot be listed, the cluster
// counts as its core alone, with a warning. A finding of level Stop means that
// nothing can be planned.
func ReadSurvey(rs kernel.Results, configured kernel.Generation) (kernel.Generation, string, []kato.Node, []kernel.Finding) {
	var findings []kernel.Finding
	generation := configured
	version, err := surveyVersion(rs)
	if err != nil && generation == "" {
		return "", "", nil, append(findings, stopFor(rs, VersionID, err, FixGeneration))
	}
	if generation == "" {
		generation = GenerationOf(version)
		if generation == "" {
			return "", version, nil, append(findings,
				kernel.Finding{Level: kernel.Stop, Text: "kato " + version + " is a version that alsbot doesn't know", Fix: FixGeneration})
		}
	}
	r, ok := rs.Of(NodesID, kernel.AnyNode)
	if !ok {
		return generation, version, []kato.Node{{IP: kernel.Core}},
			append(findings, kernel.Finding{Level: kernel.Warn,
				Text: "kato didn't list the nodes: alsbot knows only the core, and there may be other nodes"})
	}
	if r.Trouble != "" || failure.MissingKato(r) {
		f, _ := failure.Why(r, failure.CleanExit)
		return generation, version, nil, append(findings, f.Finding)
	}
	nodes, err := NodeListIn(rs, NodesID)
	if err != nil && len(nodes) > 0 && !(kernel.Cluster{Nodes: nodes}).Micro() { // the nodes that could not be read may be all others
		return generation, version, nodes, append(findings,
			kernel.Finding{Level: kernel.Warn, Text: err.Error() + "; alsbot knows only the nodes that it could read, and there may be others",
				Fix: kernel.Advise("Run %s on the core by hand and see what it prints.", kernel.Typed("kato node list"))})
	}
	if err != nil {
		return generation, version, []kato.Node{{IP: kernel.Core}},
			append(findings, kernel.Finding{Level: kernel.Warn, Text: err.Error() + "; alsbot knows only the core, and there may be other nodes",
				Fix: kernel.Advise("Run %s on the core by hand and see what it prints.", kernel.Typed("kato node list"))})
	}
	return generation, version, nodes, append(findings, twoCores(nodes)...)
}

// FixGeneration is the advice if alsbot can't tell a cluster's generation from its version.
var FixGeneration = kernel.Advise("Set %s of the cluster in alsbot's config to als10, als11 or als13.", kernel.Typed("generation"))

func surveyVersion(rs kernel.Results) (string, error) {
	if _, ok := rs.Of(VersionID, kernel.AnyNode); !ok {
		return "", fmt.Errorf("alsbot didn't ask kato for its version")
	}
	return ReadStep(rs, VersionID, kato.ReadVersion)
}

// stopFor returns the finding for a probe that could not be read: what is
// wrong with the step, or else what the reader says.
func stopFor(rs kernel.Results, step kernel.StepID, err error, fix kernel.Advice) kernel.Finding {
	if r, ok := rs.Of(step, kernel.AnyNode); ok {
		if f, bad := failure.Why(r, failure.CleanExit); bad {
			return f.Finding
		}
	}
	return kernel.Finding{Level: kernel.Stop, Text: err.Error(), Fix: fix}
}

// GenerationOf returns how a kato of this version behaves, or "" if that is
// not known. ALS itself is 1.x. The other numbers are Stackato's, which kato
// may print as well.
func GenerationOf(version string) kernel.Generation {
	major, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	switch major + "." + minor {
	case "1.0", "3.0", "3.1":
		return kernel.ALS10
	case "1.1", "3.2", "3.3", "3.4":
		return kernel.ALS11
	case "1.2", "1.3", "3.5", "3.6":
		return kernel.ALS13
	}
	if major == "2" && minor != "" {
		return kernel.ALS10
	}
	return ""
}

// The IDs of the probes of an upgrade's progress.
var (
	UpgradeID      = kernel.StepID{Key: "upgrade-progress", Label: "read the upgrade's progress"}
	UpgradeAfterID = kernel.StepID{Key: "upgrade-progress-after", Label: "read the upgrade's progress again"}
)

// NodeVersionID returns the ID of the step that reads one node's version.
func NodeVersionID(id kernel.StepID, node string) kernel.StepID {
	return id.For(node, " of "+kernel.NodeName(node))
}

// The IDs of the probes of kato's version, before and after a change.
var (
	VersionID      = kernel.StepID{Key: "version", Label: "read the version"}
	VersionAfterID = kernel.StepID{Key: "version-after", Label: "read the version again"}
)
