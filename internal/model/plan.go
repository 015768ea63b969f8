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

// StableKey returns the key that identifies a fact of a plan, such as "restarting-roles", even after its label was reworded.
// Early versions stored no keys, so for their facts it looks up the key by the label of that time.
func (f Fact) StableKey() string {
	if f.Key != "" {
		return f.Key
	}
	return factLabels0.key(f.Name)
}

// Plan is what a request would do, as data.
type Plan struct {
	Operation string `json:"operation"`
	// Format says what the digest covers: labels (0) or keys (1) in plans of earlier versions, and the desired states too (2).
	// See CondensedFormat for 3.
	Format int `json:"format,omitempty"`
	// Version is the version of alsbot that made the plan; the digest doesn't cover it.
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
	// Next accompanies Nothing, and says what people can do instead.
	Next Advice `json:"next,omitzero"`
	// Patience is how long Verify is repeated while Judge returns Waiting.
	Patience time.Duration `json:"patience,omitempty"`
	// Before is what the checks found, and Desired is what has to be true after the run.
	Before  state.State     `json:"before,omitempty"`
	Desired []state.Desired `json:"wants,omitempty"`
	// Roles are those that the plan starts, restarts or stops, or leaves with the old code.
	Roles RolePairs `json:"roles,omitempty"`
	// Targets are where the steps run and as whom, by node.
	Targets []Target `json:"targets,omitempty"`
	// Unreached contains the nodes that didn't answer the checks.
	Unreached []string `json:"unreached,omitempty"`
	// Backup is the run of the last good backup, for a plan that destroys data;
	// "" if there is none. BackupAt is when it was made.
	Backup   string    `json:"backup,omitempty"`
	BackupAt time.Time `json:"backup_at,omitzero"`
	// Restore is how long the last rehearsal took, for a plan that only a backup can undo.
	Restore time.Duration `json:"restore,omitempty"`
	// OS is what the checks read of the operating system, or nil. It goes into the machines' records, and isn't stored with the plan.
	OS *OSReading `json:"-"`
	// Updates contains the packages of `os patch` with their old versions and their changelogs. The digest doesn't cover it.
	Updates *changelog.Planned `json:"updates,omitempty"`
	// Images is set by the operations on Compose stacks. The digest covers its changes through the steps and the facts.
	Images *ImagePlan `json:"images,omitempty"`
	// Roll is set for a guarded roll. Health then contains the probes that show whether nodes are healthy, each probe once.
	Roll   *turn.Roll `json:"roll,omitempty"`
	Health []Step     `json:"health,omitempty"`
	// Series contains each series that the run backs up or rehearses, including the series for which it has no step.
	Series []SeriesWork `json:"series,omitempty"`
	// IfLost says where the data is, and how to get it back, if the run's outcome is unknown.
	IfLost Advice `json:"if_lost,omitzero"`
}

// SeriesWork is what a plan does about one part of a source on one host.
type SeriesWork struct {
	Node string      `json:"node"`
	Part source.Part `json:"part"`
	// Path and Mount say where a new backup goes. Backup is the ID of the backup that is rehearsed.
	Path   string         `json:"path,omitempty"`
	Mount  *backups.Mount `json:"mount,omitempty"`
	Backup string         `json:"backup,omitempty"`
	// A new backup is suspect if it has less than MinSize bytes, or if it is empty although HasData is set.
	MinSize int64 `json:"min_size,omitempty"`
	HasData bool  `json:"has_data,omitempty"`
	// ComparesUnpacked is true if MinSize is about the backup's data instead of its file, because the compression has changed.
	ComparesUnpacked bool `json:"compares_unpacked,omitempty"`
	// A database is suspect too if it was created after RowsAt, and lacks most of the Rows that its backup of that time contains.
	Rows   int64     `json:"rows,omitempty"`
	RowsAt time.Time `json:"rows_at,omitzero"`
	// Earlier is what a new archive is compared with, place by place. Notes says what the plan itself leaves out of that archive.
	Earlier *source.Earlier `json:"earlier,omitempty"`
	Notes   source.Notes    `json:"notes,omitempty"`
	// AcceptedGaps contains the gaps that don't make a new backup incomplete.
	AcceptedGaps source.AcceptedGaps `json:"accepted_gaps,omitempty"`
	// Blocker says, as a clause, why the plan has no step for the series. Fix says what to do about that.
	Blocker string `json:"obstacle,omitempty"`
	Fix     Advice `json:"mend,omitzero"`
	// IsSkipped is true if the Blocker is no fault. Skip is then the Blocker's code, if the result counts such entries.
	IsSkipped bool `json:"is_skipped,omitempty"`
	Skip      Skip `json:"skip,omitempty"`
}

// Skip says why a restore leaves something as it is.
type Skip string

// The reasons why a restore skips something.
const (
	SkipPresent Skip = "present" // The host has the data.
	SkipWaiting Skip = "waiting" // The data needs a container that doesn't exist yet.
)

// Target is how alsbot reaches a node and what it runs there, as the config says. The fields are named after the config's keys.
type Target struct {
	Node     string   `json:"node"`
	Addr     string   `json:"addr"`
	HostKeys []string `json:"host_keys,omitempty"` // the node's fingerprints in known_hosts
	User     string   `json:"user"`
	RunAs    string   `json:"run_as,omitempty"`
	Via      string   `json:"via,omitempty"`
	RunsDir  string   `json:"runs_dir"`
	Kato     string   `json:"kato"`
}

// FactByKey returns the plan's fact with this key, or the zero Fact.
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

// AsDigested returns steps in the form that goes into a plan's digest, the hash to which an approval is tied. format is the plan's
// format. From CondensedFormat on, which large clusters use, the result is a copy in which each Argv is replaced by its hash.
// For earlier formats it returns steps itself.
func AsDigested(format int, steps []Step) []Step {
	if format < CondensedFormat {
		return steps
	}

	// A long word, such as a script, is the same in many steps. So it is hashed only once, and its hash is encoded in its place.
	const longWordBytes = 200
	hashOfLongWord := map[string][sha256.Size]byte{}

	steps = slices.Clone(steps)
	var encoded []byte // The steps reuse this buffer.
	for i := range steps {
		encoded = encoded[:0]
		for _, word := range steps[i].Argv {
			// The length keeps the words apart.
			encoded = binary.AppendUvarint(encoded, uint64(len(word)))
			if len(word) < longWordBytes {
				encoded = append(encoded, word...)
				continue
			}

			hash, isCached := hashOfLongWord[word]
			if !isCached {
				hash = sha256.Sum256([]byte(word))
				hashOfLongWord[word] = hash
			}
			encoded = append(encoded, hash[:]...)
		}

		hash := sha256.Sum256(encoded)
		steps[i].Argv = []string{hex.EncodeToString(hash[:])}
	}

	return steps
}

// NewPlan returns an empty plan for a request.
func NewPlan(r Request, effect Effect) Plan {
	return Plan{Operation: r.Operation, Format: PlanFormat, Effect: effect}
}

// Digest identifies what the plan does, in the plan's own format. Two plans of one format with the same digest do the same.
// It is a SHA-256 in hex, and never empty. It covers:
//
//   - the operation, the effect, the targets, and whether there is nothing to do
//   - the facts, by key and value
//   - the findings that aren't volatile, by key, subjects and level
//   - the last good backup of a plan that destroys data
//   - of each step and health probe, the fields of digestedStep
//   - of each desired state, its subject and value
//
// It covers no labels, notes, times or sizes.
func (p Plan) Digest() string { return p.DigestAs(p.Format) }

// DigestAs returns the hash of what a plan does, to which an approval is tied. format selects the formula, which differs between
// versions of alsbot. To compare a new plan with one that an earlier version stored, use fresh.DigestAs(stored.Format).
func (p Plan) DigestAs(format int) string {
	if format == 0 {
		return digest0(p)
	}

	facts := make([]digestedFact, len(p.Facts))
	for i, f := range p.Facts {
		facts[i] = digestedFact{Key: f.StableKey(), Value: f.Value}
	}

	// The digests of earlier formats don't cover the desired states, which say what has to be true after the run.
	const firstFormatWithDesired = 2
	var desired []string
	if format >= firstFormatWithDesired {
		desired = p.Afterwards()
	}

	return DigestOf(digestedPlan{
		Format:    format,
		Operation: p.Operation,
		Effect:    p.Effect,
		Steps:     digestedSteps(AsDigested(format, p.Steps)),
		Facts:     facts,
		Findings:  digestedFindings(p.Findings),
		Targets:   p.Targets,
		Backup:    p.Backup,
		Nothing:   p.Nothing != "",
		Wants:     desired,
		Health:    digestedSteps(p.Health),
	})
}

// digestedPlan is what the digest covers of a plan. The digest is a hash of its JSON, so stored approvals depend on the names and the
// order of the fields, and on whether a slice is nil or empty.
type digestedPlan struct {
	Format    int
	Operation string
	Effect    Effect
	Steps     []digestedStep
	Facts     []digestedFact
	Findings  []digestedFinding
	Targets   []Target
	Backup    string
	Nothing   bool
	Wants     []string       `json:",omitempty"` // the desired states
	Health    []digestedStep `json:",omitempty"`
}

// digestedFact is what the digest covers of a fact.
type digestedFact struct{ Key, Value string }

// digestedFinding is what the digest covers of a finding.
type digestedFinding struct{ Key, Subjects, Level string }

// digestedFindings returns the fields of a plan's warnings and blockers that go into the hash which an approval is tied to. They are
// sorted so that their order doesn't matter. It leaves out volatile findings, whose cause changes by itself, as free space does.
// It returns nil if none is left.
func digestedFindings(findings []Finding) []digestedFinding {
	var digested []digestedFinding
	for _, f := range findings {
		if !f.Volatile {
			digested = append(digested, digestedFinding{Key: f.key(), Subjects: strings.Join(f.Subjects, "\n"), Level: string(f.Level)})
		}
	}

	slices.SortFunc(digested, func(a, b digestedFinding) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Subjects, b.Subjects), cmp.Compare(a.Level, b.Level))
	})
	return digested
}

// digestedStep is what the digest covers of a step. The last two fields are left out where they aren't set, as in earlier releases.
type digestedStep struct {
	Key, Node string
	Argv      []string
	Secret    string
	Always    bool
	Conduct   Conduct `json:",omitzero"`
	Expect    *Expect `json:",omitempty"`
}

// digestedSteps returns the fields of some steps that go into the hash which an approval is tied to. The result is never nil.
func digestedSteps(steps []Step) []digestedStep {
	digested := make([]digestedStep, len(steps))
	for i, s := range steps {
		digested[i] = digestedStep{Key: s.ResultKey(), Node: s.Node, Argv: s.Argv, Secret: s.Secret, Always: s.Always, Conduct: s.Conduct}
		// Expect says how the command has to end. For an Enforced step it decides whether the run continues, so an approval covers it.
		if s.Enforced {
			digested[i].Expect = s.Expect
		}
	}
	return digested
}

// Afterwards says what has to be true after the run, one line for each item.
func (p Plan) Afterwards() []string { return state.Listed(p.Desired) }

// Items splits the value of a fact that lists several things. For any other fact it returns the value alone.
func (f Fact) Items() []string {
	// Roles and targets are separated by semicolons, because one item may contain commas: "dea on 10.0.0.12, 10.0.0.13".
	itemsMayContainCommas := strings.HasSuffix(f.Key, "roles") || f.Key == "targets"
	if itemsMayContainCommas || strings.Contains(f.Value, "; ") {
		return strings.Split(f.Value, "; ")
	}
	return strings.Split(f.Value, ", ")
}

// SubjectBytes is the key under which a plan notes how many bytes it will write. The text is stored in plans.
const SubjectBytes = "bytes that come"

// Note stores a value that the checks read before the run, and that is needed to judge the run, such as the bytes that it will write.
// kind is the key for Noted. The value is kept in p.Before, which an approval doesn't cover. "" isn't stored.
func (p *Plan) Note(kind, value string) {
	if p.Before == nil {
		p.Before = state.State{}
	}
	if value != "" {
		p.Before[state.Subject{Kind: kind}] = state.Fact{Value: value}
	}
}

// Noted returns the value that Note stored under a kind, or "".
func (p Plan) Noted(kind string) string { return p.Before[state.Subject{Kind: kind}].Value }

// SubjectPatch is the kind of a state.Subject that is one patch.
const SubjectPatch = "patch"

// PatchNames returns the patches that the plan is about.
func (p Plan) PatchNames() (names []string) {
	for _, desired := range p.Desired {
		if desired.Subject.Kind == SubjectPatch {
			names = append(names, desired.Subject.Name)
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
