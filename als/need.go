package als

import (
	"slices"
	"strings"
)

// A Need is the only kind of precondition. An operation lists its needs, returns c.probesFor(needs) from its Checks, and calls
// checkNeeds in its Plan. The checks that several operations share are in prechecks.go. commandNeed makes a Need from one
// command and the result that it must have, which is how the checks of a Procedure become needs.

// Check says what a precondition is and how to read it. A Need applies it to one node.
type Check struct {
	Name string // Name states the precondition as a clause, such as "all roles are running".
	Key  string // Key identifies the check's findings, and never changes.
	Why  string // Why is a clause that says what would happen without the precondition.
	// Fix is what to do if the check fails. In its text, NODE stands for the node and @CLUSTER for the cluster.
	Fix Advice

	// probes returns the read-only steps whose results read needs. It is nil if the survey of the cluster is enough.
	probes func(c Cluster, node string) []Step
	// read returns an empty Finding if the precondition is met. A finding without a Key gets the check's Key, Why and Fix.
	read func(c Cluster, node string, rs Results) Finding
}

// unseenKey begins the key of a finding which says that a precondition couldn't be checked.
const unseenKey = "unseen"

// problem says that a precondition isn't met. The check's Why and Fix complete it.
func problem(level Level, text string) Finding { return Finding{Level: level, Text: text} }

// unseen says that a precondition couldn't be checked.
func unseen(level Level, text string, fix Advice) Finding {
	return Finding{Level: level, Text: text, Fix: fix, Key: unseenKey}
}

// about sets the subjects of a finding. Without it, the subject is the node of the Need.
func (f Finding) about(subjects []string) Finding {
	f.Subjects = subjects
	return f
}

// Need is a precondition on one node.
type Need struct {
	Check
	Node string // Node is an IP or Core, as in a Step.
	// Warn is true if the operation may begin although the check fails.
	Warn bool
}

// commandNeed returns the precondition that a read-only step ends as its Expect says. If it doesn't, the finding has this level,
// and its text begins with why. fix replaces the advice of the Expect. why and fix may be empty.
func commandNeed(s Step, level Level, why, fix string) Need {
	return Need{Node: s.Node, Check: Check{
		Name: s.Name, Key: s.Key,
		probes: func(Cluster, string) []Step { return []Step{s} },
		read: func(_ Cluster, _ string, rs Results) Finding {
			r, _ := rs.Find(s.Key, s.Node)
			f, failed := whyFailed(r, expectationOf(s))
			if !failed {
				return Finding{}
			}
			return Finding{
				Level: level, Key: s.Key, Subjects: []string{nodeWords(s.Node), f.reason},
				Text: strings.TrimPrefix(why+": ", ": ") + f.Text, Fix: Advice{Text: fullSentence(fix)}.Or(f.Fix),
			}
		},
	}}
}

// Probes returns the read-only steps whose results Finding needs.
func (n Need) Probes(c Cluster) []Step {
	if n.probes == nil {
		return nil
	}
	return n.probes(c, n.Node)
}

// Finding returns what is wrong by the results of Probes, why it matters and
// how to fix it. It returns false if the precondition is met.
func (n Need) Finding(c Cluster, rs Results) (Finding, bool) {
	f := n.read(c, n.Node, rs)
	switch {
	case f.Text == "":
		return Finding{}, false
	case f.Key == unseenKey:
		f.Key += "-" + n.Key
	case f.Key == "":
		f.Key, f.Text = n.Key, f.Text+": "+n.Why
		f.Fix = f.Fix.Or(n.Fix.replace(strings.NewReplacer("NODE", nodeWords(n.Node), "@CLUSTER", "@"+c.Name)))
	}
	if len(f.Subjects) == 0 {
		f.Subjects = []string{n.Node}
	}
	if n.Warn {
		f.Level = Warn
	}
	return f, true
}

// probesFor returns the probes of all needs, each once.
func (c Cluster) probesFor(needs []Need) []Step {
	var out []Step
	for _, n := range needs {
		out = append(out, n.Probes(c)...)
	}
	return onlyOnce(out)
}

// onlyOnce keeps only the first of the steps that have the same key and node.
func onlyOnce(steps []Step) (out []Step) {
	for _, s := range steps {
		if !slices.ContainsFunc(out, func(have Step) bool { return have.Key == s.Key && have.Node == s.Node }) {
			out = append(out, s)
		}
	}
	return out
}

// evaluateNeeds returns a finding for each need that isn't met, and the names of the checks that are met on all of their nodes.
func evaluateNeeds(c Cluster, needs []Need, rs Results) (findings []Finding, met []string) {
	var unmet []string
	for _, n := range needs {
		if f, found := n.Finding(c, rs); found {
			findings, unmet = append(findings, f), append(unmet, n.Name)
		}
		if !slices.Contains(met, n.Name) {
			met = append(met, n.Name)
		}
	}
	return findings, slices.DeleteFunc(met, func(name string) bool { return slices.Contains(unmet, name) })
}

// checkNeeds adds a finding to the plan for each need that is not met, and one note that names those that are. In the note, the
// word "there" at the end of a check's name becomes the list of nodes.
func (p *Plan) checkNeeds(c Cluster, needs []Need, rs Results) {
	findings, met := evaluateNeeds(c, needs, rs)
	p.Findings = append(p.Findings, findings...)
	var nodes []string
	for _, n := range needs {
		if node := nodeWords(n.Node); strings.HasSuffix(n.Name, " there") && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	if len(met) > 0 {
		p.Notes = append(p.Notes, "Checked: "+strings.ReplaceAll(strings.Join(met, "; "), " there", " on "+list(nodes))+".")
	}
}

// Preconditions returns every check on every node where it applies: those that
// `alsbot check --connect` makes. They only warn, since no operation waits for
// them. Disk and memory are those that an upgrade needs.
func Preconditions(c Cluster) []Need {
	needs := []Need{{filesystemNode, Core, true}, {rolesRun, Core, true}, {notInMaintenance, Core, true}}
	if len(c.Nodes) > 1 {
		needs = append(needs, Need{coreReaches, Core, true})
	}
	for _, ip := range c.ips() {
		disk, memory := upgradeRoom(c, ip)
		for _, k := range []Check{sudoAsksNothing, freeDisk(disk), freeMemory(memory), noOtherJob} {
			needs = append(needs, Need{k, c.at(ip), true})
		}
	}
	return needs
}
