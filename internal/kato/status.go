package kato

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Condition is the state of a role or a process, in kato's words and in
// capitals.
type Condition string

// Unknown is the condition of a role that kato does not mention, or for which
// it uses an unknown word. It is never healthy.
const Unknown Condition = "UNKNOWN"

// partly is the condition of a role of which a part runs and a part has stopped.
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

// Down reports whether the role has stopped for good.
func (c Condition) Down() bool { return c == "STOPPED" || c == "EXITED" }

// Silent reports whether the role's node did not answer. The role's real
// condition is not known then.
func (c Condition) Silent() bool { return c == "UNREACHABLE" || c == "OFFLINE" }

// Worse combines two conditions of one role, and never prefers the healthy one. A role of which one part runs and another has
// stopped is partly running.
func Worse(a, b Condition) Condition {
	switch {
	case a.Healthy() && b.Down(), a.Down() && b.Healthy():
		return partly
	case a.Healthy():
		return b
	}
	return a
}

// Status is the answer of `kato status`: node, then role or process, then
// condition. The node is "" if the output names none.
type Status map[string]map[string]Condition

// ReadStatus reads the output of `kato status`: a block for each node, or a table
// with the node in each line. A role is no healthier than the processes below it.
func ReadStatus(out []byte) (Status, error) {
	return readConditions(out, "the status of the roles")
}

// ReadProcesses reads the output of `kato process list`, of one node ("") or
// of the cluster.
func ReadProcesses(out []byte) (Status, error) {
	return readConditions(out, "the list of processes")
}

// readConditions parses a listing of roles or processes with their conditions. A line that is indented below a role counts for that
// role. what names the listing in errors.
func readConditions(out []byte, what string) (Status, error) {
	status := Status{}
	node := ""
	role := ""
	roleDepth := -1
	err := readLines(out, what, func(line string) bool {
		if node == "" && len(status) == 0 && isHeading(line) {
			return true
		}

		words := strings.Fields(strings.TrimPrefix(line, "Node "))
		for i, w := range words {
			words[i] = strings.TrimRight(w, ":")
		}

		words = slices.DeleteFunc(words, func(w string) bool { return w == "" })
		if len(words) > 0 && isNodeName(words[0]) {
			node = words[0]
			role = ""
			roleDepth = -1
			words = words[1:]
			if len(words) == 0 {
				return true
			}
		}

		if len(words) < 2 || !RolePattern.MatchString(words[0]) {
			return false
		}

		name := words[0]
		condition := Condition(strings.ToUpper(words[1]))
		depth := len(line) - len(strings.TrimLeft(line, " "))

		// `kato status --all` also lists the roles that a node doesn't have.
		if strings.Join(words[1:], " ") == "not configured" {
			role = ""
			return true
		}

		if len(words) > 2 || !slices.Contains(conditions, condition) {
			return false
		}
		if roleDepth < 0 {
			roleDepth = depth
		}
		if depth <= roleDepth {
			role = name
		}
		if role != "" {
			status.add(node, role, condition)
		}

		return role != ""
	})

	// An output that has only headings is unreadable.
	if err == nil && len(status) == 0 {
		err = unreadable(out, what)
	}
	return status, err
}

var notInHeadings = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+|[0-9a-f]:[0-9a-f:]|localhost|\d+ of \d`)

// isHeading reports whether a line above a status is only a title: it names no node, role or condition, and has no bad news.
func isHeading(line string) bool {
	tells := func(word string) bool {
		_, role := roleProcesses[word]
		return role || slices.Contains(conditions, Condition(strings.ToUpper(word)))
	}
	return !isNoise(line) && !notInHeadings.MatchString(line) && !slices.ContainsFunc(wordsOf(line), tells) && Calm([]byte(line+"\n"))
}

// DeniedBy reports whether a text that couldn't be parsed contradicts the status: the status shows all roles as healthy, but the
// text reports a problem with one of them.
func (s Status) DeniedBy(text []byte) bool {
	for _, roles := range s {
		for _, is := range roles {
			if !is.Healthy() {
				return false
			}
		}
	}

	return slices.ContainsFunc(printed.Lines(text), func(line string) bool {
		return !strings.Contains(line, "not configured") &&
			slices.ContainsFunc(wordsOf(line), func(word string) bool { return len(s.Nodes(word)) > 0 }) &&
			alarming.MatchString(line) && Complaint([]byte(line)) == ""
	})
}

func wordsOf(line string) []string {
	return strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" :,|[](){}\"", r) })
}

// add records the condition of a role on a node. If the role has a condition already, the worse one counts.
func (s Status) add(node, role string, is Condition) {
	if s[node] == nil {
		s[node] = map[string]Condition{}
	}
	if old, twice := s[node][role]; twice {
		is = Worse(old, is)
	}
	s[node][role] = is
}

// Renamed returns the status with other names for its nodes. Where two names become one, the worse condition counts.
func (s Status) Renamed(name func(node string) string) Status {
	out := Status{}
	for _, node := range s.Nodes(anyRole) {
		for role, is := range s[node] {
			out.add(name(node), role, is)
		}
	}
	return out
}

// Of returns the condition of a role on a node, or Unknown if the status lacks
// it.
func (s Status) Of(node, role string) Condition {
	if c, ok := s[node][role]; ok {
		return c
	}
	return Unknown
}

// anyRole makes Status.Nodes return all nodes.
const anyRole = ""

// Nodes returns the nodes that have the role, sorted; for "" all nodes.
func (s Status) Nodes(role string) []string {
	var out []string
	for node, roles := range s {
		if _, ok := roles[role]; ok || role == anyRole {
			out = append(out, node)
		}
	}
	slices.SortFunc(out, ByIP)
	return out
}

// Roles returns the roles of a node, sorted.
func (s Status) Roles(node string) []string { return slices.Sorted(maps.Keys(s[node])) }

// Silent reports whether the state of all roles of a node is unknown.
func (s Status) Silent(node string) bool {
	return !slices.ContainsFunc(s.Roles(node), func(role string) bool { return !s.Of(node, role).Silent() })
}

// Lacks returns the listed nodes that the status doesn't show, and the roles that it doesn't show of the other nodes.
func (s Status) Lacks(nodes []Node) (absent, missing []string) {
	for _, n := range nodes {
		seen, ok := s[n.IP]
		// kato may leave out the name of a cluster's only node.
		if len(nodes) == 1 && len(s) == 1 {
			for _, only := range s {
				seen, ok = only, true
			}
		}

		if !ok {
			absent = append(absent, n.IP)
			continue
		}

		for _, role := range n.Roles {
			if _, has := seen[role]; !has && role != "base" { // Not every kato has to show the role that all nodes have.
				missing = append(missing, role+" on "+n.IP)
			}
		}
	}

	return absent, missing
}
