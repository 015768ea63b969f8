package runs

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// digestOf returns the hex SHA-256 by which the audit log detects edits of a run and its approval. It covers the decisions: who requested
// what, the plan, the votes and the outcome. Sizes, remarks, output and the location of messages are left out.
// r must be as the store returns it, because storing replaces invalid UTF-8.
//
// Stored entries depend on every byte that is hashed here. A new field of a record changes no digest, since the
// lists are explicit. To cover one, append it to a list only where it is set, as coveredVerdict does.
func digestOf(tx store.Tx, r Run) (string, error) {
	a, hasApproval, err := approvals.Get(tx, r.ID)
	if err != nil {
		return "", err
	}

	var approval, votes any
	if hasApproval {
		approval = coveredApproval(a)
		votes = coveredVotes(a)
	}

	sums := fmt.Appendf(nil, "alsbot run %d\n", auditlog.DigestForm)
	for _, part := range []any{
		coveredCommand(r),
		slices.Concat(coveredPerson(r.By), []string{stamp(r.Asked), stamp(r.Slot), r.Replaces, r.After}, coveredSequence(r)),
		[]string{string(r.State), stamp(r.Started), stamp(r.Ended), r.Trouble},
		coveredPlan(r), coveredSteps(r), coveredExits(r), coveredVerdict(r),
		approval, votes, coveredDecision(r.Cancel), coveredDecision(r.Settled),
	} {
		text, err := json.Marshal(part)
		if err != nil {
			return "", fmt.Errorf("digesting run %s: %w", r.ID, err)
		}
		sum := sha256.Sum256(text)
		sums = append(sums, sum[:]...)
	}

	return auditlog.HexSum(sums), nil
}

// stamp renders a time in UTC, so that a digest doesn't depend on the time zone. It returns "" for the zero time.
func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// coveredPerson returns the fields of a principal that a run's digest covers.
func coveredPerson(p Principal) []string { return []string{string(p.Source), p.ID, p.Handle} }

// coveredSequence returns the fields that a run's audit digest includes if the run belongs to a change on a group of clusters.
// For the run on one cluster, that is the ID of the group's run. For the group's run, it is the group, the run that it resumes, and
// each cluster with its command and run. The result is empty for any other run.
func coveredSequence(r Run) (fields []string) {
	if r.Sequence != nil {
		return []string{r.Sequence.Run}
	}
	if r.IsSequence() {
		fields = []string{r.Request.Group, r.Continues}
		for _, m := range r.Members {
			fields = append(fields, m.Cluster, m.Command, m.Run)
		}
	}
	return fields
}

// coveredDecision returns what a run's digest covers of a decision: who made it, and when. It returns nil for no decision.
func coveredDecision(decision *Vote) any {
	if decision == nil {
		return nil
	}
	return append(coveredPerson(decision.By), stamp(decision.At))
}

// coveredCommand returns what a run's digest covers of the request. The names and the order of the fields are part of the digest.
func coveredCommand(r Run) any {
	return struct {
		ID, Text, Operation string
		Args                []string            `json:",omitempty"`
		Flags               map[string][]string `json:",omitempty"`
		Reason, Cluster     string
		Dry                 bool
		Effect              string
		At                  string `json:",omitempty"`
		Quorum              int    `json:",omitempty"`
	}{
		ID:        r.ID,
		Text:      r.Text,
		Operation: r.Request.Operation,
		Args:      r.Request.Args,
		Flags:     r.Request.Flags,
		Reason:    r.Request.Reason,
		Cluster:   r.Request.Cluster,
		Dry:       r.Request.Dry,
		Effect:    string(r.Effect),
		At:        stamp(r.At),
		Quorum:    r.Quorum,
	}
}

// coveredPlan returns the parts of a plan that go into the run's audit digest: the plan's own digest, and the texts that people saw.
func coveredPlan(r Run) any {
	if r.Plan == nil {
		return []string{r.Digest}
	}

	shown := []string{r.Digest, r.Plan.Digest(), r.Plan.Nothing}
	for _, f := range r.Plan.Findings {
		shown = append(shown, string(f.Level), f.Text, f.Fix.Text)
	}

	for _, f := range r.Plan.Facts {
		shown = append(shown, f.Name, f.Value)
	}

	return []any{shown, r.Plan.Notes, coveredArgv(r.Plan, r.Plan.Verify)}
}

// coveredStep is what a run's digest covers of one step. The names and the order of the fields are part of the digest.
type coveredStep struct {
	Key, Name, Node  string
	Argv             []string `json:",omitempty"`
	Secret           string
	Always, Tolerate bool
	Save             []string      `json:",omitempty"` // Save contains the directory, name, SHA-256 and recipients.
	Load             []string      `json:",omitempty"` // Load contains the run, cluster, node, SHA-256 and the copies' locations.
	Expect           *model.Expect `json:",omitempty"`
}

// coveredArgv returns the fields of some steps that go into a run's audit digest, so that an edit of a stored command is detected.
// plan is the run's plan, or nil.
func coveredArgv(plan *model.Plan, steps []model.Step) (covered []coveredStep) {
	if plan != nil {
		// In newer formats of plans, a hash stands for each command.
		steps = model.AsDigested(plan.Format, steps)
	}

	for _, step := range steps {
		fields := coveredStep{
			Key:      step.ResultKey(),
			Name:     step.Name,
			Node:     step.Node,
			Argv:     step.Argv,
			Secret:   step.Secret,
			Always:   step.Always,
			Tolerate: step.Tolerate,
			Expect:   step.Expect,
		}
		// Save is set if the step stores a backup, and Load if it reads one.
		if step.Save != nil {
			fields.Save = append([]string{step.Save.Dir, step.Save.Name, step.Save.SHA256}, step.Save.Recipients...)
		}

		if step.Load != nil {
			fields.Load = []string{step.Load.Archive, step.Load.Cluster, step.Load.Node, step.Load.SHA256}
			for _, backupCopy := range step.Load.Copies {
				fields.Load = append(fields.Load, backupCopy.Place)
			}
		}

		covered = append(covered, fields)
	}

	return covered
}

// coveredSteps returns what a run's digest covers of its steps: their IDs, the names of their outputs, and their commands.
func coveredSteps(r Run) any {
	var ids []string
	var steps []model.Step
	for _, s := range r.Steps {
		ids = append(ids, s.ID, s.Blob)
		steps = append(steps, s.Step)
	}
	return []any{ids, coveredArgv(r.Plan, steps)}
}

// coveredExits returns what a run's digest covers of how the steps ended. It covers nothing while the run is open, because the steps
// of an open run change without audit entries.
func coveredExits(r Run) any {
	type exit struct {
		Exit           *int
		Trouble        string
		Place          string
		Started, Ended string
	}

	var exits []exit
	if r.State.Final() {
		for _, s := range r.Steps {
			exits = append(exits, exit{s.Exit, s.Trouble, s.Place, stamp(s.Started), stamp(s.Ended)})
		}
	}

	return exits
}

// coveredVerdict returns what a run's digest covers of its verdict, or nil if there is none. Optional fields are appended only if
// they are set, so that the digests of older records stay valid.
func coveredVerdict(r Run) any {
	if r.Verdict == nil {
		return nil
	}

	fields := []string{string(r.Verdict.Outcome), r.Verdict.Summary, r.Verdict.Report}
	if r.Rechecked != nil {
		fields = append(fields, stamp(r.Rechecked.At), r.Rechecked.Text)
	}
	if r.Verdict.Sheet != "" {
		fields = append(fields, r.Verdict.Sheet)
	}

	return fields
}

// coveredApproval returns what a run's digest covers of its approval, apart from the votes. The names and the order of the fields
// are part of the digest.
func coveredApproval(a Approval) any {
	return struct {
		Run, Cluster, Digest, State string
		Quorum                      int
		Posted, Expires             string
		Closed                      any
		Why                         string
	}{
		Run:     a.Run,
		Cluster: a.Cluster,
		Digest:  a.Digest,
		State:   string(a.State),
		Quorum:  a.Quorum,
		Posted:  stamp(a.Posted),
		Expires: stamp(a.Expires),
		Closed:  coveredDecision(a.Closed),
		Why:     a.Why,
	}
}

// coveredVotes returns what a run's digest covers of the votes for its approval.
func coveredVotes(a Approval) any {
	var votes []any
	for _, v := range a.Votes {
		votes = append(votes, coveredDecision(&v))
	}
	return votes
}
