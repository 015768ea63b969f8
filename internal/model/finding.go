package model

import (
	"cmp"
	"slices"
)

// Level says what a finding does to a request.
type Level string

// The levels of findings.
const (
	Stop Level = "stop" // Nothing is posted for approval, and nothing runs.
	Warn Level = "warn" // The approver sees the finding.
)

// Finding is something that a check found and that people should know.
type Finding struct {
	Level Level  `json:"level"`
	Text  string `json:"text"`          // what was found
	Fix   Advice `json:"mend,omitzero"` // what to do about it
	// Key names the kind of finding and Subjects what it is about: nodes, roles,
	// patches. An approval holds only while no finding has another key or
	// subject, or a worse level, than those that the approvers saw. Without a
	// key, the text is the key.
	Key      string   `json:"key,omitempty"`
	Subjects []string `json:"subjects,omitempty"`
	// Volatile marks a finding about something that changes by itself, such as free space. Approvals ignore it unless it becomes a Stop.
	Volatile bool `json:"volatile,omitempty"`
	// Stops is true if the plan's Impact already says the same, so that a request for approval doesn't repeat the finding.
	Stops bool `json:"stops,omitempty"`
	// Nodes contains the nodes that the finding is about, if Subjects doesn't name them. No approval depends on it.
	Nodes []string `json:"-"`
}

// Findings are what the checks of a plan found.
type Findings []Finding

// WorstFirst returns the plan's findings, those that stop it first, otherwise
// in their order.
func (p Plan) WorstFirst() []Finding {
	findings := slices.Clone(p.Findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return a.Level.sortOrder() - b.Level.sortOrder() })
	return findings
}

// Warnings returns the findings that approvers have to know besides the plan's Impact, the worst first.
func (p Plan) Warnings() []Finding {
	// Stops marks a finding that only repeats what the Impact says. It has nothing to do with the level Stop.
	return slices.DeleteFunc(p.WorstFirst(), func(f Finding) bool { return f.Stops })
}

// sortOrder returns a lower number for a worse level. A level that this version doesn't know counts as the worst.
func (l Level) sortOrder() int {
	switch l {
	case Stop:
		return 1
	case Warn:
		return 2
	default:
		return 0
	}
}

// Add appends findings.
func (fs *Findings) Add(more ...Finding) { *fs = append(*fs, more...) }

// Stop adds a finding that stops the plan.
func (fs *Findings) Stop(text string, fix Advice) {
	fs.Add(Finding{Level: Stop, Text: text, Fix: fix})
}

// StopAt adds a finding about one node that stops the plan.
func (fs *Findings) StopAt(node, text string, fix Advice) {
	fs.Add(Finding{Level: Stop, Text: text, Fix: fix, Nodes: []string{node}})
}

// Warn adds a warning for the approvers.
func (fs *Findings) Warn(text string, fix Advice) {
	fs.Add(Finding{Level: Warn, Text: text, Fix: fix})
}

// key returns what identifies the kind of a finding.
func (f Finding) key() string { return cmp.Or(f.Key, f.Text) }

// Stopped returns the first finding that stops the plan.
func (p Plan) Stopped() (Finding, bool) {
	for _, f := range p.Findings {
		if f.Level == Stop {
			return f, true
		}
	}
	return Finding{}, false
}

// IsSeen reports whether a person sees a warning before the run starts, such as the warning that a host is unhealthy. key is the kind
// of warning, and subject is what it is about, such as the host. People see only the first plan of their own request. So if the run
// is planned again, the warning counts as seen only if the previous plan contained it too.
func (c Cluster) IsSeen(key, subject string) bool {
	// Nobody typed the request: it comes from a schedule, or from a run on a group that went on to its next cluster.
	if c.Scheduled || c.Unattended {
		return false
	}
	if c.Planned == nil { // This is the first plan.
		return true
	}
	return slices.ContainsFunc(c.Planned.Findings, func(f Finding) bool {
		return f.Key == key && slices.Contains(f.Subjects, subject)
	})
}
