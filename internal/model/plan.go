package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/model/state"
	"alsbot/internal/model/turn"
)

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
	// versions, and the wants too (2). See CondensedFormat for 3.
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
	// Brief is what approvers read first, for a plan that its roles don't describe. The digest covers its content as facts.
	Brief Brief `json:"brief,omitzero"`
	// Nothing says why there is nothing to do, if so. Steps is empty then.
	Nothing string `json:"nothing,omitempty"`
	// Next accompanies Nothing: what people may want instead.
	Next Advice `json:"next,omitzero"`
	// Patience is how long Verify is repeated while Judge returns Waiting.
	Patience time.Duration `json:"patience,omitempty"`
	// Before is what the checks have found, and Desired is what has to be true after the run.
	Before  state.State     `json:"before,omitempty"`
	Desired []state.Desired `json:"wants,omitempty"`
	// Roles are those that the plan starts, restarts or stops, or leaves with the old code.
	Roles RolePairs `json:"roles,omitempty"`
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
	// OS is what the checks have read of the operating system, if they have. It goes into the machines' records, and isn't stored.
	OS *OSReading `json:"-"`
	// Updates has the packages of `os patch` with their old versions and their changelogs. The digest doesn't cover it.
	Updates *changelog.Planned `json:"updates,omitempty"`
	// Roll is set for a guarded roll. Health then has the probes that show whether nodes are healthy, each once.
	Roll   *turn.Roll `json:"roll,omitempty"`
	Health []Step     `json:"health,omitempty"`
	// Series has each series that the run backs up or rehearses, also those for which it has no step.
	Series []SeriesWork `json:"series,omitempty"`
	// IfLost says where the data is, and how to get it back, if the run's outcome is unknown.
	IfLost Advice `json:"if_lost,omitzero"`
}

// SeriesWork is what a plan does about one part of a source on one host.
type SeriesWork struct {
	Node string      `json:"node"`
	Part source.Part `json:"part"`
	// Path and Mount say where a new backup goes. Backup is the ID of the one that is rehearsed.
	Path   string         `json:"path,omitempty"`
	Mount  *backups.Mount `json:"mount,omitempty"`
	Backup string         `json:"backup,omitempty"`
	// A new backup is suspect if it has less than MinSize bytes, or if it is empty although HasData is set.
	MinSize int64 `json:"min_size,omitempty"`
	HasData bool  `json:"has_data,omitempty"`
	// A database is suspect too if it was created after RowsAt, and lacks most of the Rows that its backup of that time has.
	Rows   int64     `json:"rows,omitempty"`
	RowsAt time.Time `json:"rows_at,omitzero"`
	// Earlier has what a new archive is compared with, place by place. Notes has what the plan itself leaves out of that archive.
	Earlier *source.Earlier `json:"earlier,omitempty"`
	Notes   source.Notes    `json:"notes,omitempty"`
	// AcceptedGaps has the gaps that don't make a new backup incomplete.
	AcceptedGaps source.AcceptedGaps `json:"accepted_gaps,omitempty"`
	// Blocker says, as a clause, why the plan has no step for the series. Fix says what to do about that.
	Blocker string `json:"obstacle,omitempty"`
	Fix     Advice `json:"mend,omitzero"`
	// IsSkipped is true if that obstacle is no fault. Skip then has its code, if the result counts such entries.
	IsSkipped bool `json:"is_skipped,omitempty"`
	Skip      Skip `json:"skip,omitempty"`
}

// Skip says why a restore leaves something as it is.
type Skip string

// The reasons for that.
const (
	SkipPresent Skip = "present" // The host has the data.
	SkipWaiting Skip = "waiting" // The data needs a container that doesn't exist yet.
)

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

// FactByKey returns the fact with a key, or none.
func (p Plan) FactByKey(key string) Fact {
	for _, f := range p.Facts {
		if f.StableKey() == key {
			return f
		}
	}
	return Fact{}
}

// PlanFormat is the format of the plans that operations make.
const PlanFormat = 2

// CondensedFormat is the format of plans for large clusters. It is PlanFormat, but digests cover each command through its hash.
// A thousand hosts get the same scripts, which would otherwise be encoded again for each step.
const CondensedFormat = 3

// AsDigested returns steps as the digests of a format cover them.
func AsDigested(format int, steps []Step) []Step {
	if format < CondensedFormat {
		return steps
	}

	const longWord = 200
	hashOfLong := map[string][sha256.Size]byte{}
	steps = slices.Clone(steps)
	var text []byte

	for i := range steps {
		text = text[:0]
		for _, word := range steps[i].Argv {
			text = binary.AppendUvarint(text, uint64(len(word)))
			if len(word) < longWord {
				text = append(text, word...)
				continue
			}

			hash, known := hashOfLong[word]
			if !known {
				hash = sha256.Sum256([]byte(word))
				hashOfLong[word] = hash
			}

			text = append(text, hash[:]...)
		}

		hash := sha256.Sum256(text)
		steps[i].Argv = []string{hex.EncodeToString(hash[:])}
	}

	return steps
}

// NewPlan returns a plan for a request that does nothing yet.
func NewPlan(r Request, effect Effect) Plan {
	return Plan{Operation: r.Operation, Format: PlanFormat, Effect: effect}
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

	type fact struct{ Key, Value string }
	type finding struct{ Key, Subjects, Level string }
	facts := make([]fact, len(p.Facts))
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
	var desired []string

	// The digests of earlier formats don't cover the wants.
	if format >= 2 {
		desired = p.Afterwards()
	}

	return DigestOf(struct {
		Format    int
		Operation string
		Effect    Effect
		Steps     []digested
		Facts     []fact
		Findings  []finding
		Targets   []Target
		Backup    string
		Nothing   bool
		Wants     []string   `json:",omitempty"`
		Health    []digested `json:",omitempty"`
	}{format, p.Operation, p.Effect, digestible(AsDigested(format, p.Steps)), facts, findings, p.Targets, p.Backup, p.Nothing != "",
		desired, digestible(p.Health)})
}

// digested is what the digest covers of a step. The last two fields are left out where they aren't set, as in earlier releases.
type digested struct {
	Key, Node string
	Argv      []string
	Secret    string
	Always    bool
	Conduct   Conduct `json:",omitzero"`
	Expect    *Expect `json:",omitempty"`
}

func digestible(steps []Step) []digested {
	out := make([]digested, len(steps))
	for i, s := range steps {
		out[i] = digested{s.ResultKey(), s.Node, s.Argv, s.Secret, s.Always, s.Conduct, nil}
		// The Expect of an Enforced step decides whether the run continues, so an approval has to cover it.
		if s.Enforced {
			out[i].Expect = s.Expect
		}
	}
	return out
}

// Afterwards says what has to be true after the run, a line each.
func (p Plan) Afterwards() []string { return state.Listed(p.Desired) }

// Items returns the parts of a fact that lists several things, else its value
// alone. Roles are listed with all their nodes: "dea on 10.0.0.12, 10.0.0.13".
func (f Fact) Items() []string {
	if strings.Contains(f.Value, "; ") || strings.HasSuffix(f.Key, "roles") || f.Key == "targets" {
		return strings.Split(f.Value, "; ")
	}
	return strings.Split(f.Value, ", ")
}

// SubjectBytes is the key under which a plan notes how many bytes it will write. The text is stored in plans.
const SubjectBytes = "bytes that come"

// Note stores a reading of the checks that the verdict will need. The digest doesn't cover it.
func (p *Plan) Note(kind, value string) {
	if p.Before == nil {
		p.Before = state.State{}
	}
	if value != "" {
		p.Before[state.Subject{Kind: kind}] = state.Fact{Value: value}
	}
}

// Noted returns what Note has stored under a kind, or "".
func (p Plan) Noted(kind string) string { return p.Before[state.Subject{Kind: kind}].Value }

// SubjectPatch is the kind of a state.Subject that is one patch.
const SubjectPatch = "patch"

// PatchNames returns the patches that the plan is about.
func (p Plan) PatchNames() (names []string) {
	for _, w := range p.Desired {
		if w.Subject.Kind == SubjectPatch {
			names = append(names, w.Subject.Name)
		}
	}
	return names
}

// NewReadPlan returns the plan of an operation that only reads.
func NewReadPlan(r Request, steps ...Step) Plan {
	p := NewPlan(r, Read)
	p.Steps = steps
	return p
}
