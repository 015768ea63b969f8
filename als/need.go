package als

import (
	"slices"
	"strings"
)

// Preconditions that several operations share. Each is a Check in
// prechecks.go. An operation names those that it needs, and on which node.

// Check is one precondition.
type Check struct {
	Name string // the precondition, as a clause
	Key  string // of its findings; never changes
	Why  string // what would happen without it, as a clause
	// Fix is what to do if the check fails. NODE and @CLUSTER stand for the
	// place.
	Fix Advice

	probes func(c Cluster, node string) []Step              // nil if the survey is enough
	read   func(c Cluster, node string, rs Results) Finding // without a level if it is met
}

// unseenKey marks a finding that a precondition couldn't be seen.
const unseenKey = "unseen"

// problem says that a precondition isn't met. The check's Why and Fix complete it.
func problem(level Level, text string) Finding { return Finding{Level: level, Text: text} }

func unseen(level Level, text string, fix Advice) Finding {
	return Finding{Level: level, Text: text, Fix: fix, Key: unseenKey}
}

// about returns the finding with what it is about, where the node alone doesn't say it.
func (f Finding) about(subjects []string) Finding {
	f.Subjects = subjects
	return f
}

// Need is a precondition on one node.
type Need struct {
	Check
	Node string // as steps name it
	// Warn is true if the operation may begin although the check fails.
	Warn bool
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
	case f.Level == "":
		return Finding{}, false
	case f.Key == unseenKey:
		f.Key += "-" + n.Key
	default:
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

// onlyOnce leaves out the steps that a list has already, on the same node.
func onlyOnce(steps []Step) (out []Step) {
	for _, s := range steps {
		if !slices.ContainsFunc(out, func(have Step) bool { return have.Key == s.Key && have.Node == s.Node }) {
			out = append(out, s)
		}
	}
	return out
}

// checkNeeds adds a finding to the plan for each need that is not met, and one
// note that names those that are.
func (p *Plan) checkNeeds(c Cluster, needs []Need, rs Results) {
	var names, bad, where []string
	for _, n := range needs {
		if place := nodeWords(n.Node); strings.HasSuffix(n.Name, " there") && !slices.Contains(where, place) {
			where = append(where, place)
		}
		if f, found := n.Finding(c, rs); found {
			p.Findings, bad = append(p.Findings, f), append(bad, n.Name)
		}
		if !slices.Contains(names, n.Name) {
			names = append(names, n.Name)
		}
	}
	well := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(bad, name) })
	if len(well) > 0 {
		p.Notes = append(p.Notes, "Checked: "+strings.ReplaceAll(strings.Join(well, "; "), " there", " on "+list(where))+".")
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
