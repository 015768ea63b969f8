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

// digestOf returns the hex SHA-256 of the decisions about a run and its approval. Sizes, remarks, output and the location of
// messages are left out. r must be as the store returns it, because storing replaces invalid UTF-8.
//
// Stored entries depend on every byte that is hashed here. A new field of a record changes no digest, since the
// lists are explicit. To cover one, append it to a list only where it is set, as coveredVerdict does.
func digestOf(tx store.Tx, r Run) (string, error) {
	a, asked, err := approvals.Get(tx, r.ID)
	if err != nil {
		return "", err
	}

	var approval, votes any
	if asked {
		approval = coveredApproval(a)
		votes = coveredVotes(a)
	}

	all := fmt.Appendf(nil, "alsbot run %d\n", auditlog.DigestForm)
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
		all = append(all, sum[:]...)
	}

	return auditlog.HexSum(all), nil
}

// stamp renders a time without its zone; "" if it is not set.
func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

func coveredPerson(p Principal) []string { return []string{string(p.Source), p.ID, p.Handle} }

// coveredSequence covers which runs belong to a sequence. It is empty for a run that has nothing to do with one.
func coveredSequence(r Run) (all []string) {
	if r.Sequence != nil {
		return []string{r.Sequence.Run}
	}
	if r.IsSequence() {
		all = []string{r.Request.Group, r.Continues}
		for _, m := range r.Members {
			all = append(all, m.Cluster, m.Command, m.Run)
		}
	}
	return all
}

func coveredDecision(d *Vote) any {
	if d == nil {
		return nil
	}
	return append(coveredPerson(d.By), stamp(d.At))
}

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
	}{r.ID, r.Text, r.Request.Operation, r.Request.Args, r.Request.Flags, r.Request.Reason, r.Request.Cluster, r.Request.Dry,
		string(r.Effect), stamp(r.At), r.Quorum}
}

// coveredPlan covers the plan's own digest, and the findings and facts that people were shown.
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

type coveredStep struct {
	Key, Name, Node  string
	Argv             []string `json:",omitempty"`
	Secret           string
	Always, Tolerate bool
	Save             []string      `json:",omitempty"` // Save has the directory, name, SHA-256 and recipients.
	Load             []string      `json:",omitempty"` // Load has the run, cluster, node, SHA-256 and the locations of the copies.
	Expect           *model.Expect `json:",omitempty"`
}

// coveredArgv covers the commands of some steps. plan is the run's plan, or nil.
func coveredArgv(plan *model.Plan, steps []model.Step) (all []coveredStep) {
	if plan != nil {
		steps = model.AsDigested(plan.Format, steps)
	}

	for _, s := range steps {
		c := coveredStep{s.ResultKey(), s.Name, s.Node, s.Argv, s.Secret, s.Always, s.Tolerate, nil, nil, s.Expect}
		if s.Save != nil {
			c.Save = append([]string{s.Save.Dir, s.Save.Name, s.Save.SHA256}, s.Save.Recipients...)
		}

		if s.Load != nil {
			c.Load = []string{s.Load.Archive, s.Load.Cluster, s.Load.Node, s.Load.SHA256}
			for _, made := range s.Load.Copies {
				c.Load = append(c.Load, made.Place)
			}
		}

		all = append(all, c)
	}

	return all
}

func coveredSteps(r Run) any {
	var ids []string
	var steps []model.Step
	for _, s := range r.Steps {
		ids = append(ids, s.ID, s.Blob)
		steps = append(steps, s.Step)
	}
	return []any{ids, coveredArgv(r.Plan, steps)}
}

// coveredExits covers how the steps ended, but only for a final run. While a run is open, its steps change without audit entries.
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

func coveredVerdict(r Run) any {
	if r.Verdict == nil {
		return nil
	}

	v := []string{string(r.Verdict.Outcome), r.Verdict.Summary, r.Verdict.Report}
	if r.Rechecked != nil {
		v = append(v, stamp(r.Rechecked.At), r.Rechecked.Text)
	}
	if r.Verdict.Sheet != "" {
		v = append(v, r.Verdict.Sheet)
	}

	return v
}

func coveredApproval(a Approval) any {
	return struct {
		Run, Cluster, Digest, State string
		Quorum                      int
		Posted, Expires             string
		Closed                      any
		Why                         string
	}{a.Run, a.Cluster, a.Digest, string(a.State), a.Quorum, stamp(a.Posted), stamp(a.Expires), coveredDecision(a.Closed), a.Why}
}

func coveredVotes(a Approval) any {
	var votes []any
	for _, v := range a.Votes {
		votes = append(votes, coveredDecision(&v))
	}
	return votes
}
