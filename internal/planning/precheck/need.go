// Package precheck has the preconditions that several operations share, such as free disk space, and turns those that are not
// met into findings of a plan.
package precheck

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/prose"
)

// A Need is the only kind of precondition. An operation lists its needs, returns Probes from its Checks, and calls Apply in its
// Plan. The checks that several operations share are in checks.go. CommandNeed makes a Need from one command and the result that
// it must have, which is how the checks of a procedure become needs.

// Check says what a precondition is and how to read it. A Need applies it to one node.
type Check struct {
	Name string // Name states the precondition as a clause, such as "all roles are running".
	Key  string // Key identifies the check's findings, and never changes.
	Why  string // Why is a clause that says what would happen without the precondition.
	// OnNode is true if the name says little without the nodes that were checked.
	OnNode bool
	// Fix is what to do if the check fails. In its text, NODE stands for the node and @CLUSTER for the cluster.
	Fix model.Advice

	// probes returns the read-only steps whose results read needs. It is nil if the survey of the cluster is enough.
	probes func(c model.Cluster, node string) []model.Step
	// read returns an empty Finding if the precondition is met. A finding without a Key gets the check's Key, Why and Fix.
	read func(c model.Cluster, node string, rs model.Results) model.Finding
}

// Clause states the precondition for a line that already names the node.
func Clause(c Check) string {
	if c.OnNode {
		return c.Name + " there"
	}
	return c.Name
}

// uncheckedKey begins the key of a finding which says that a precondition couldn't be checked.
const uncheckedKey = "unseen"

// violation returns the finding that a precondition isn't met. Need.Finding completes it with the check's Key, Why and Fix.
func violation(level model.Level, text string) model.Finding {
	return model.Finding{Level: level, Text: text}
}

// unchecked returns the finding that a precondition couldn't be checked.
func unchecked(level model.Level, text string, fix model.Advice) model.Finding {
	return model.Finding{Level: level, Text: text, Fix: fix, Key: uncheckedKey}
}

// withSubjects returns a finding with its subjects set. A finding without subjects gets the node of the Need as its subject.
func withSubjects(f model.Finding, subjects []string) model.Finding {
	f.Subjects = subjects
	return f
}

// Need is a precondition on one node.
type Need struct {
	Check
	Node string // Node is a node's name or Core, as in a Step.
	// Warn is true if the operation may begin although the check fails.
	Warn bool
}

// CommandNeed returns the precondition that a read-only step ends with the status and output that its Expect demands.
// If it doesn't, the plan gets a finding with this level, whose text begins with why. fix replaces the advice of the Expect.
// why and fix may be empty.
func CommandNeed(s model.Step, level model.Level, why, fix string) Need {
	return Need{Node: s.Node, Check: Check{
		Name: s.Name, Key: s.Key,
		probes: func(model.Cluster, string) []model.Step { return []model.Step{s} },
		read: func(_ model.Cluster, _ string, rs model.Results) model.Finding {
			r, _ := rs.Find(s.Key, s.Node)
			stepFailure, failed := failure.Why(r, failure.ExpectationOf(s))
			if !failed {
				return model.Finding{}
			}

			prefix := strings.TrimPrefix(why+": ", ": ") // The prefix is empty if why is.
			ownFix := model.Advice{Text: prose.Sentence(fix)}
			return model.Finding{
				Level:    level,
				Key:      s.Key,
				Subjects: []string{model.NodeName(s.Node), stepFailure.Reason},
				Text:     prefix + stepFailure.Text,
				Fix:      ownFix.Or(stepFailure.Fix),
			}
		},
	}}
}

// Probes returns the read-only steps whose results Finding needs.
func (n Need) Probes(c model.Cluster) []model.Step {
	if n.probes == nil {
		return nil
	}
	return n.probes(c, n.Node)
}

// Finding says what is wrong according to the results of Probes, why it matters, and how to fix it. It returns false if the
// precondition is met.
func (n Need) Finding(c model.Cluster, rs model.Results) (model.Finding, bool) {
	finding := n.read(c, n.Node, rs)
	switch {
	case finding.Text == "":
		return model.Finding{}, false
	// The precondition couldn't be checked, so the check's Why and Fix don't apply.
	case finding.Key == uncheckedKey:
		finding.Key += "-" + n.Key
	// The check only said what is wrong, and its Key, Why and Fix complete the finding.
	case finding.Key == "":
		finding.Key = n.Key
		finding.Text += ": " + n.Why
		placeholders := strings.NewReplacer("NODE", model.NodeName(n.Node), "@CLUSTER", "@"+c.Name)
		finding.Fix = finding.Fix.Or(n.Fix.Filled(placeholders))
	}

	if len(finding.Subjects) == 0 {
		finding.Subjects = []string{n.Node}
	}
	if n.Warn {
		finding.Level = model.Warn
	}

	return finding, true
}

// Probes returns the probes of all needs, each once.
func Probes(c model.Cluster, needs []Need) []model.Step {
	var steps []model.Step
	for _, need := range needs {
		steps = append(steps, need.Probes(c)...)
	}
	return model.UniqueSteps(steps)
}

// Evaluate judges a plan's preconditions by the results of their checks. It returns a finding for each that isn't met on its node.
// met names those that are met on all of their nodes, such as "all roles are running". With OnNode, a name is followed by those nodes.
func Evaluate(c model.Cluster, needs []Need, rs model.Results) (findings []model.Finding, met []string) {
	var names []string
	isUnmet := map[string]bool{}
	nodesByName := map[string][]string{}
	for _, need := range needs {
		if !slices.Contains(names, need.Name) {
			names = append(names, need.Name)
		}
		if need.OnNode {
			nodesByName[need.Name] = append(nodesByName[need.Name], model.NodeName(need.Node))
		}
		if finding, hasFinding := need.Finding(c, rs); hasFinding {
			findings = append(findings, finding)
			isUnmet[need.Name] = true
		}
	}

	met = slices.DeleteFunc(names, func(name string) bool { return isUnmet[name] })
	for i, name := range met {
		if nodes := prose.Unique(nodesByName[name]); len(nodes) > 0 {
			met[i] += " on " + prose.List(nodes)
		}
	}

	return findings, met
}

// Apply adds a finding to the plan for each precondition that isn't met, and one note that names those that are.
func Apply(p *model.Plan, c model.Cluster, needs []Need, rs model.Results) {
	findings, met := Evaluate(c, needs, rs)
	p.Findings = append(p.Findings, findings...)
	if len(met) > 0 {
		p.Notes = append(p.Notes, "Checked: "+strings.Join(met, "; ")+".")
	}
}
