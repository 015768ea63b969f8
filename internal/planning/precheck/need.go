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

// Clause states the precondition for a line that has already named the node.
func Clause(c Check) string {
	if c.OnNode {
		return c.Name + " there"
	}
	return c.Name
}

// unseenKey begins the key of a finding which says that a precondition couldn't be checked.
const unseenKey = "unseen"

// problem says that a precondition isn't met. The check's Why and Fix complete it.
func problem(level model.Level, text string) model.Finding {
	return model.Finding{Level: level, Text: text}
}

// unseen says that a precondition couldn't be checked.
func unseen(level model.Level, text string, fix model.Advice) model.Finding {
	return model.Finding{Level: level, Text: text, Fix: fix, Key: unseenKey}
}

// withSubjects sets the subjects of a finding. Without it, the subject is the node of the Need.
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

// CommandNeed returns the precondition that a read-only step ends as its Expect says. If it doesn't, the finding has this level,
// and its text begins with why. fix replaces the advice of the Expect. why and fix may be empty.
func CommandNeed(s model.Step, level model.Level, why, fix string) Need {
	return Need{Node: s.Node, Check: Check{
		Name: s.Name, Key: s.Key,
		probes: func(model.Cluster, string) []model.Step { return []model.Step{s} },
		read: func(_ model.Cluster, _ string, rs model.Results) model.Finding {
			r, _ := rs.Find(s.Key, s.Node)
			f, failed := failure.Why(r, failure.ExpectationOf(s))
			if !failed {
				return model.Finding{}
			}
			return model.Finding{
				Level: level, Key: s.Key, Subjects: []string{model.NodeName(s.Node), f.Reason},
				Text: strings.TrimPrefix(why+": ", ": ") + f.Text, Fix: model.Advice{Text: prose.Sentence(fix)}.Or(f.Fix),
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

// Finding returns what is wrong by the results of Probes, why it matters and
// how to fix it. It returns false if the precondition is met.
func (n Need) Finding(c model.Cluster, rs model.Results) (model.Finding, bool) {
	f := n.read(c, n.Node, rs)
	switch {
	case f.Text == "":
		return model.Finding{}, false
	// The precondition couldn't be checked, so the check's Why and Fix don't apply.
	case f.Key == unseenKey:
		f.Key += "-" + n.Key
	// The check has only said what is wrong, and its Key, Why and Fix complete the finding.
	case f.Key == "":
		f.Key = n.Key
		f.Text += ": " + n.Why
		f.Fix = f.Fix.Or(n.Fix.Filled(strings.NewReplacer("NODE", model.NodeName(n.Node), "@CLUSTER", "@"+c.Name)))
	}

	if len(f.Subjects) == 0 {
		f.Subjects = []string{n.Node}
	}
	if n.Warn {
		f.Level = model.Warn
	}

	return f, true
}

// Probes returns the probes of all needs, each once.
func Probes(c model.Cluster, needs []Need) []model.Step {
	var out []model.Step
	for _, n := range needs {
		out = append(out, n.Probes(c)...)
	}
	return model.UniqueSteps(out)
}

// Evaluate returns a finding for each need that isn't met, and the names of the checks that are met on all of their nodes.
func Evaluate(c model.Cluster, needs []Need, rs model.Results) (findings []model.Finding, met []string) {
	var unmet []string
	nodes := map[string][]string{}
	for _, n := range needs {
		if n.OnNode {
			nodes[n.Name] = append(nodes[n.Name], model.NodeName(n.Node))
		}
		if f, found := n.Finding(c, rs); found {
			findings = append(findings, f)
			unmet = append(unmet, n.Name)
		}
		if !slices.Contains(met, n.Name) {
			met = append(met, n.Name)
		}
	}

	met = slices.DeleteFunc(met, func(name string) bool { return slices.Contains(unmet, name) })
	for i, name := range met {
		if on := prose.Unique(nodes[name]); len(on) > 0 {
			met[i] += " on " + prose.List(on)
		}
	}

	return findings, met
}

// Apply adds a finding to the plan for each need that is not met, and one note that names those that are.
func Apply(p *model.Plan, c model.Cluster, needs []Need, rs model.Results) {
	findings, met := Evaluate(c, needs, rs)
	p.Findings = append(p.Findings, findings...)
	if len(met) > 0 {
		p.Notes = append(p.Notes, "Checked: "+strings.Join(met, "; ")+".")
	}
}
