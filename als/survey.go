package als

import (
	"fmt"
	"strings"

	"alsbot/als/kato"
)

// SurveySteps returns the probes that find a cluster's generation and nodes.
// kato is its path on the nodes.
func SurveySteps(kato string) []Step {
	return []Step{
		probeVersion.probe(Core, []string{kato, "version"}),
		probeNodes.probe(Core, []string{kato, "node", "list"}),
	}
}

// ReadSurvey reads the results of the survey. A configured generation takes
// precedence over the version. If the nodes cannot be listed, the cluster
// counts as its core alone, with a warning. A finding of level Stop means that
// nothing can be planned.
func ReadSurvey(rs Results, configured Generation) (Generation, string, []kato.Node, []Finding) {
	var findings []Finding
	g := configured
	version, err := surveyVersion(rs)
	if err != nil && g == "" {
		return "", "", nil, append(findings, stopFor(rs, probeVersion, err, fixGeneration))
	}
	if g == "" {
		if g = generationOf(version); g == "" {
			return "", version, nil, append(findings,
				Finding{Level: Stop, Text: "kato " + version + " is a version that alsbot doesn't know", Fix: fixGeneration})
		}
	}
	r, ok := rs.find(probeNodes, "")
	if !ok {
		return g, version, []kato.Node{{IP: Core}},
			append(findings, Finding{Level: Warn, Text: "kato didn't list the nodes: alsbot knows only the core, and there may be other nodes"})
	}
	if r.Trouble != "" || missingKato(r) {
		f, _ := whyFailed(r, cleanExit)
		return g, version, nil, append(findings, f.Finding)
	}
	nodes, err := nodeListIn(rs, probeNodes)
	if err != nil && len(nodes) > 0 && !(Cluster{Nodes: nodes}).Micro() { // the nodes that could not be read may be all others
		return g, version, nodes, append(findings,
			Finding{Level: Warn, Text: err.Error() + "; alsbot knows only the nodes that it could read, and there may be others",
				Fix: Advise("Run %s on the core by hand and see what it prints.", Typed("kato node list"))})
	}
	if err != nil {
		return g, version, []kato.Node{{IP: Core}},
			append(findings, Finding{Level: Warn, Text: err.Error() + "; alsbot knows only the core, and there may be other nodes",
				Fix: Advise("Run %s on the core by hand and see what it prints.", Typed("kato node list"))})
	}
	return g, version, nodes, append(findings, twoCores(nodes)...)
}

var fixGeneration = Advise("Set %s of the cluster in alsbot's config to als10, als11 or als13.", Typed("generation"))

func surveyVersion(rs Results) (string, error) {
	if _, ok := rs.find(probeVersion, ""); !ok {
		return "", fmt.Errorf("alsbot didn't ask kato for its version")
	}
	return readStep(rs, probeVersion, kato.ReadVersion)
}

// stopFor returns the finding for a probe that could not be read: what is
// wrong with the step, or else what the reader says.
func stopFor(rs Results, step stepID, err error, fix Advice) Finding {
	if r, ok := rs.find(step, ""); ok {
		if f, bad := whyFailed(r, cleanExit); bad {
			return f.Finding
		}
	}
	return Finding{Level: Stop, Text: err.Error(), Fix: fix}
}

// generationOf returns how a kato of this version behaves, or "" if that is
// not known. ALS itself is 1.x. The other numbers are Stackato's, which kato
// may print as well.
func generationOf(version string) Generation {
	major, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	switch major + "." + minor {
	case "1.0", "3.0", "3.1":
		return ALS10
	case "1.1", "3.2", "3.3", "3.4":
		return ALS11
	case "1.2", "1.3", "3.5", "3.6":
		return ALS13
	}
	if major == "2" && minor != "" {
		return ALS10
	}
	return ""
}
