package kato

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Condition is the state of a role or a process, in kato's words and in capitals.
type Condition string

// Unknown is the condition of a role that kato does not mention, or for which it uses an unknown word. It is never healthy.
const Unknown Condition = "UNKNOWN"

// partly is the condition of a role of which one part runs and another part is stopped.
const partly Condition = "PARTLY RUNNING"

// conditions are the words of kato and supervisord.
var conditions = []Condition{"RUNNING", "READY", "STARTING", "STOPPING", "STOPPED", "START", "STOP", "FATAL", "BACKOFF", "EXITED",
	Unknown, "ROGUE", "OFFLINE", "UNREACHABLE"}

// Healthy reports whether the role runs.
func (c Condition) Healthy() bool { return c == "RUNNING" || c == "READY" }

// Moving reports whether the condition may soon change by itself.
func (c Condition) Moving() bool {
	// BACKOFF means that supervisord tries to start the process again. An Unknown role may appear in the next status.
	return slices.Contains([]Condition{"STARTING", "STOPPING", "START", "STOP", "BACKOFF", Unknown}, c)
}

// Down reports whether the role is stopped, and won't start again by itself.
func (c Condition) Down() bool { return c == "STOPPED" || c == "EXITED" }

// Silent reports whether the role's node did not answer. The role's real condition is not known then.
func (c Condition) Silent() bool { return c == "UNREACHABLE" || c == "OFFLINE" }

// Worse combines two states of one role, such as those of two of its processes, and never prefers the healthy one.
// A role of which one part runs and another has stopped is partly running.
func Worse(a, b Condition) Condition {
	switch {
	case a.Healthy() && b.Down(), a.Down() && b.Healthy():
		return partly
	case a.Healthy():
		return b
	}
	return a
}

// Status is the answer of `kato status`. It maps each node to its roles or processes, and each of those to its condition.
// The node is "" if the output names none.
type Status map[string]map[string]Condition

// ReadStatus reads the output of `kato status`: a block for each node, or a table
// with the node in each line. A role is no healthier than the processes below it.
func ReadStatus(out []byte) (Status, error) {
	return readConditions(out, "the status of the roles")
}

// ReadProcesses reads the output of `kato process list`, for one node or for the cluster. A single node has the name "".
func ReadProcesses(out []byte) (Status, error) {
	return readConditions(out, "the list of processes")
}

// readConditions parses kato's listing of roles or processes with their states, such as RUNNING. A line that is indented below a role
// counts for that role. what names the listing in errors.
func readConditions(out []byte, what string) (Status, error) {
	parser := conditionParser{status: Status{}, roleDepth: -1}
	if err := readLines(out, what, parser.readLine); err != nil {
		return parser.status, err
	}

	// An output that has only headings is unreadable.
	if len(parser.status) == 0 {
		return parser.status, unreadable(out, what)
	}
	return parser.status, nil
}

// conditionParser reads a listing of roles or processes, line by line.
type conditionParser struct {
	status Status
	// node and role are those to which the next line belongs. They are "" if there is none.
	node, role string
	// roleDepth is the indentation of the present node's roles, or -1 before its first role.
	roleDepth int
}

// readLine reads one line of kato's listing of roles or processes: a heading, "NODE", "NAME CONDITION" or "NODE NAME CONDITION".
// A condition is a state such as RUNNING. readLine reports whether it understood the line.
func (p *conditionParser) readLine(line string) bool {
	isAtTop := p.node == "" && len(p.status) == 0
	if isAtTop && isHeading(line) {
		return true
	}

	var words []string
	for field := range strings.FieldsSeq(strings.TrimPrefix(line, "Node ")) {
		if word := strings.TrimRight(field, ":"); word != "" {
			words = append(words, word)
		}
	}

	if len(words) > 0 && isNodeName(words[0]) {
		p.node = words[0]
		p.role = ""
		p.roleDepth = -1
		words = words[1:]
		if len(words) == 0 {
			return true
		}
	}

	return p.readCondition(words, indentation(line))
}

// readCondition reads the words "NAME CONDITION", such as "router RUNNING", of a line of kato's status that is indented by depth.
// A line that is indented more than the roles is a process, and counts for the role above it.
// readCondition reports whether it understood the words.
func (p *conditionParser) readCondition(words []string, depth int) bool {
	if len(words) < 2 || !RolePattern.MatchString(words[0]) {
		return false
	}

	// `kato status --all` also lists the roles that a node doesn't have.
	if strings.Join(words[1:], " ") == "not configured" {
		p.role = ""
		return true
	}

	condition := Condition(strings.ToUpper(words[1]))
	if len(words) > 2 || !slices.Contains(conditions, condition) {
		return false
	}

	// The first role of a node sets the indentation of all its roles.
	if p.roleDepth < 0 {
		p.roleDepth = depth
	}
	if depth <= p.roleDepth {
		p.role = words[0]
	}
	if p.role == "" { // This is a process below a role that the node doesn't have.
		return false
	}

	p.status.add(p.node, p.role, condition)
	return true
}

// notInHeadings matches the names of nodes, and counts such as "3 of 4". A line with them is more than a title.
var notInHeadings = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+|[0-9a-f]:[0-9a-f:]|localhost|\d+ of \d`)

// isHeading reports whether a line at the top of kato's status is only a title. It must name no node, role or state, such as RUNNING,
// and must report no problem.
func isHeading(line string) bool {
	if isNoise(line) || notInHeadings.MatchString(line) {
		return false
	}

	isRoleOrCondition := func(word string) bool {
		return isShippedRole(word) || slices.Contains(conditions, Condition(strings.ToUpper(word)))
	}
	return !slices.ContainsFunc(wordsOf(line), isRoleOrCondition) && ReportsNoProblem([]byte(line+"\n"))
}

// DeniedBy reports whether an output of `kato status` that couldn't be parsed contradicts this status, which came from other commands.
// That is so if the status shows all roles as healthy, but the text reports a problem with one of them.
func (s Status) DeniedBy(text []byte) bool {
	for _, roles := range s {
		for _, condition := range roles {
			if !condition.Healthy() {
				return false
			}
		}
	}

	return slices.ContainsFunc(printed.Lines(text), s.reportsProblemOfRole)
}

// reportsProblemOfRole reports whether a line names a role of the status together with an alarming word. A line about a role that isn't
// configured doesn't count, and neither does an error message of kato itself.
func (s Status) reportsProblemOfRole(line string) bool {
	if strings.Contains(line, "not configured") {
		return false
	}

	namesRole := slices.ContainsFunc(wordsOf(line), func(word string) bool { return len(s.Nodes(word)) > 0 })
	return namesRole && alarmingWord.MatchString(line) && Complaint([]byte(line)) == ""
}

// wordsOf splits a line at blanks, and at the punctuation of tables and of JSON.
func wordsOf(line string) []string {
	return strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" :,|[](){}\"", r) })
}

// add records the condition of a role on a node. If the role has a condition already, the worse one counts.
func (s Status) add(node, role string, condition Condition) {
	if s[node] == nil {
		s[node] = map[string]Condition{}
	}
	if earlier, exists := s[node][role]; exists {
		condition = Worse(earlier, condition)
	}
	s[node][role] = condition
}

// Renamed returns the status with other names for its nodes. Where two names become one, the worse condition counts.
func (s Status) Renamed(name func(node string) string) Status {
	renamed := Status{}
	for _, node := range s.Nodes(anyRole) {
		for role, condition := range s[node] {
			renamed.add(name(node), role, condition)
		}
	}
	return renamed
}

// Of returns the condition of a role on a node, or Unknown if the status lacks it.
func (s Status) Of(node, role string) Condition {
	if c, ok := s[node][role]; ok {
		return c
	}
	return Unknown
}

// anyRole makes Status.Nodes return all nodes.
const anyRole = ""

// Nodes returns the nodes that have a role, sorted. If role is "", it returns all nodes.
func (s Status) Nodes(role string) []string {
	var nodes []string
	for node, roles := range s {
		if _, ok := roles[role]; ok || role == anyRole {
			nodes = append(nodes, node)
		}
	}
	slices.SortFunc(nodes, ByIP)
	return nodes
}

// Roles returns the roles of a node, sorted.
func (s Status) Roles(node string) []string { return slices.Sorted(maps.Keys(s[node])) }

// Silent reports whether a node didn't answer for any of its roles. It is also true for a node that the status lacks.
func (s Status) Silent(node string) bool {
	for _, condition := range s[node] {
		if !condition.Silent() {
			return false
		}
	}
	return true
}

// Lacks compares the status with a list of nodes. absent contains the nodes that the status doesn't show. missing contains the roles
// that it doesn't show of the other nodes, each as "ROLE on NODE".
func (s Status) Lacks(nodes []Node) (absent, missing []string) {
	for _, node := range nodes {
		shownRoles, isShown := s[node.IP]
		// kato may leave out the name of a cluster's only node.
		if len(nodes) == 1 && len(s) == 1 {
			for _, roles := range s {
				shownRoles, isShown = roles, true
			}
		}

		if !isShown {
			absent = append(absent, node.IP)
			continue
		}

		for _, role := range node.Roles {
			if _, has := shownRoles[role]; !has && role != "base" { // Not every kato has to show the role that all nodes have.
				missing = append(missing, role+" on "+node.IP)
			}
		}
	}

	return absent, missing
}
