package als

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als/state"
)

// Level says what a finding does to a request.
type Level string

// Levels of findings.
const (
	Stop Level = "stop" // nothing is posted for approval, nothing runs
	Warn Level = "warn" // shown to the approver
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
	// Volatile is true of what changes by itself, such as free space. Approvals
	// don't depend on it unless it becomes a Stop.
	Volatile bool `json:"volatile,omitempty"`
	// Stops is true if the plan's Impact says the same, so that requests don't repeat it.
	Stops bool `json:"stops,omitempty"`
}

// Findings are what the checks of a plan have found.
type Findings []Finding

func (all *Findings) add(more ...Finding) { *all = append(*all, more...) }
func (all *Findings) stop(text string, fix Advice) {
	all.add(Finding{Level: Stop, Text: text, Fix: fix})
}
func (all *Findings) warn(text string, fix Advice) {
	all.add(Finding{Level: Warn, Text: text, Fix: fix})
}

// key returns what identifies the kind of a finding.
func (f Finding) key() string { return cmp.Or(f.Key, f.Text) }

// Fact is something about the cluster that decides what a plan does. Approvers
// see the facts, and the digest covers them: if one changed, the approval no
// longer holds.
type Fact struct {
	// Key never changes. It is "" in plans stored before facts had keys.
	Key   string `json:"key,omitempty"`
	Name  string `json:"name"` // the label, for people
	Value string `json:"value"`
}

// StableKey returns the fact's key. A fact that was stored without one has the
// key that belongs to its label.
func (f Fact) StableKey() string {
	if f.Key != "" {
		return f.Key
	}
	return factLabels0.key(f.Name)
}

// Plan is what a request would do, as data.
type Plan struct {
	Operation string `json:"operation"`
	// Format says what the digest covers: labels (0) or keys (1) in plans of earlier
	// versions, and the wants too (2).
	Format int `json:"format,omitempty"`
	// Version is the alsbot that made the plan; the digest doesn't cover it.
	Version  string   `json:"version,omitempty"`
	Effect   Effect   `json:"effect"`
	Steps    []Step   `json:"steps,omitempty"`
	Verify   []Step   `json:"verify,omitempty"`  // probes after the steps
	Between  []Step   `json:"between,omitempty"` // probes for Operation.Holds, besides RoleProbes
	Facts    []Fact   `json:"facts,omitempty"`
	Notes    []string `json:"notes,omitempty"` // shown, but not part of the digest: durations, free space
	Findings Findings `json:"findings,omitempty"`
	// Nothing says why there is nothing to do, if so. Steps is empty then.
	Nothing string `json:"nothing,omitempty"`
	// Next accompanies Nothing: what people may want instead.
	Next Advice `json:"next,omitzero"`
	// Patience is how long Verify is repeated while Judge returns Waiting.
	Patience time.Duration `json:"patience,omitempty"`
	// Before is what the checks have found, and Wants is what has to be true after the run.
	Before state.State  `json:"before,omitempty"`
	Wants  []state.Want `json:"wants,omitempty"`
	// Roles are those that the plan starts, restarts or stops, or leaves with the old code.
	Roles rolePairs `json:"roles,omitempty"`
	// Targets are where the steps run and as whom, by node.
	Targets []Target `json:"targets,omitempty"`
	// Unreached has the nodes that didn't answer the checks.
	Unreached []string `json:"unreached,omitempty"`
	// Backup is the run of the last good backup, for a plan that destroys data;
	// "" if there is none. BackupAt is when it was made.
	Backup   string    `json:"backup,omitempty"`
	BackupAt time.Time `json:"backup_at,omitzero"`
	// Restore is how long the last rehearsal took, for a plan that only a backup can undo.
	Restore time.Duration `json:"restore,omitempty"`
	// Earlier is what a release before 1.0.0 noted for the verdict, in place of Before.
	Earlier earlierNotes `json:"hints,omitzero"`
}

// Target is how alsbot reaches a node and what it runs there, as the config
// says. The names are those of its keys.
type Target struct {
	Node     string   `json:"node"`
	Addr     string   `json:"addr"`
	HostKeys []string `json:"host_keys,omitempty"` // fingerprints that known_hosts has for it
	User     string   `json:"user"`
	RunAs    string   `json:"run_as,omitempty"`
	Via      string   `json:"via,omitempty"`
	RunsDir  string   `json:"runs_dir"`
	Kato     string   `json:"kato"`
}

// fact returns the fact with a key, or none.
func (p Plan) fact(key string) Fact {
	for _, f := range p.Facts {
		if f.StableKey() == key {
			return f
		}
	}
	return Fact{}
}

// Stopped returns the first finding that stops the plan.
func (p Plan) Stopped() (Finding, bool) {
	for _, f := range p.Findings {
		if f.Level == Stop {
			return f, true
		}
	}
	return Finding{}, false
}

// planFormat is the format of the plans that operations make.
const planFormat = 2

// newPlan returns a plan for a request that does nothing yet.
func newPlan(r Request, effect Effect) Plan {
	return Plan{Operation: r.Operation, Format: planFormat, Effect: effect}
}

// Digest identifies what the plan does, in the plan's own format. Two plans of
// one format with the same digest do the same. It covers the operation, the
// effect, the facts by key and value, the findings by key, subjects and level
// but for the volatile ones, the targets, the last good backup of a plan that
// destroys data, and whether there is nothing to do; of each step it covers
// key, node, argv, secret and whether it always runs; of each want its subject
// and value. It covers no labels, notes, times or sizes. It is a SHA-256 in hex,
// never empty.
func (p Plan) Digest() string { return p.DigestAs(p.Format) }

// DigestAs returns the plan's digest in a given format. To compare a new plan
// with one that an earlier version stored, use the stored one's format:
// fresh.DigestAs(stored.Format).
func (p Plan) DigestAs(format int) string {
	if format == 0 {
		return digest0(p)
	}
	type step struct {
		Key, Node string
		Argv      []string
		Secret    string
		Always    bool
	}
	type fact struct{ Key, Value string }
	type finding struct{ Key, Subjects, Level string }
	steps, facts := make([]step, len(p.Steps)), make([]fact, len(p.Facts))
	for i, s := range p.Steps {
		steps[i] = step{s.ResultKey(), s.Node, s.Argv, s.Secret, s.Always}
	}
	for i, f := range p.Facts {
		facts[i] = fact{f.StableKey(), f.Value}
	}
	var findings []finding
	for _, f := range p.Findings {
		if !f.Volatile {
			findings = append(findings, finding{f.key(), strings.Join(f.Subjects, "\n"), string(f.Level)})
		}
	}
	slices.SortFunc(findings, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Subjects, b.Subjects), cmp.Compare(a.Level, b.Level))
	})
	var wants []string
	if format >= 2 {
		wants = p.Afterwards()
	}
	return digestOf(struct {
		Format    int
		Operation string
		Effect    Effect
		Steps     []step
		Facts     []fact
		Findings  []finding
		Targets   []Target
		Backup    string
		Nothing   bool
		Wants     []string `json:",omitempty"`
	}{format, p.Operation, p.Effect, steps, facts, findings, p.Targets, p.Backup, p.Nothing != "", wants})
}

// Afterwards says what has to be true after the run, a line each.
func (p Plan) Afterwards() []string { return state.Listed(p.Wants) }

// Text shows people the plan: its facts, what would run where, how it is
// verified, and its notes. It does not include findings.
func (p Plan) Text() string {
	var b strings.Builder
	rows := make([][]string, len(p.Facts))
	for i, f := range p.Facts {
		rows[i] = []string{f.Name, f.Value}
	}
	b.WriteString(table(rows))
	for i, s := range p.Steps {
		fmt.Fprintf(&b, "%d. %s, on %s\n   %s\n", i+1, s.Name, s.Node, s.Line())
		if s.Always {
			b.WriteString("   always, even after a failure\n")
		}
		if s.Secret != "" {
			fmt.Fprintf(&b, "   with %s from the config on its stdin\n", s.Secret)
		}
	}
	for i, w := range p.Afterwards() {
		if i == 0 {
			b.WriteString("Afterwards:\n")
		}
		fmt.Fprintf(&b, " - %s\n", w)
	}
	for i, n := range p.Notes {
		if i == 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s\n", n)
	}
	return strings.TrimSpace(b.String())
}

// Refusal is a request that cannot be carried out as it stands. alsbot tells
// the person who made it, and nothing runs.
type Refusal struct { //nolint:errname // people see its text as it is
	Text string // what is wrong
	Next Advice // what to type instead
	// Lacks is true if an argument is missing, which a form can ask for.
	Lacks bool
}

func (r *Refusal) Error() string {
	if r.Next.Empty() {
		return r.Text
	}
	return r.Text + ". " + r.Next.Text
}
