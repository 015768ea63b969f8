package kernel

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als/internal/prose"
)

// Differences says in words, each a clause, what an approver of the shown plan
// would have to know of the present one: what it does otherwise, where and as
// whom, and which findings are new or worse. Better findings, and volatile ones
// that don't stop, are no difference, nor is the time in an archive's name. Without
// any, the approval holds for the present plan.
//
// A newer version of alsbot may find and say more, which is no difference either:
// what counts is what runs where, and the facts that both know.
func Differences(shown, now Plan) []string {
	if f, stops := now.Stopped(); stops {
		return []string{f.Text}
	}
	if now.Nothing != "" {
		return []string{now.Nothing}
	}
	if align := Lookup(shown.Operation).AlignPlan; align != nil {
		shown = align(shown, now)
	}
	was, is, updated := shown.Facts, now.Facts, shown.Version != now.Version
	if updated {
		was, is = knownTo(is, was), knownTo(was, is)
	}
	diff := append(factDifferences(now.Operation, was, is), targetDifferences(shown.Targets, now.Targets)...)
	if !updated {
		diff = append(diff, worseFindings(shown.Findings, now.Findings)...)
		if shown.Backup != "" && now.Backup == "" {
			diff = append(diff, "the last verified backup was run "+shown.Backup+", and there is none now")
		} else if now.BackupAt.Before(shown.BackupAt) {
			diff = append(diff, "the last verified backup was run "+shown.Backup+", which is no longer usable; it is now run "+now.Backup)
		}
	}
	if len(diff) == 0 && (!SameCommands(shown, now) || !updated && !slices.Equal(shown.Afterwards(), now.Afterwards())) {
		diff = append(diff, "the commands or nodes differ from those shown")
	}
	return diff
}

// InSentences joins the clauses of Differences into one text, which begins and ends as a clause does.
func InSentences(clauses []string) string {
	var text []string
	for i, clause := range clauses {
		if clause = strings.TrimSuffix(clause, "."); i > 0 {
			clause = prose.Capitalized(clause)
		}
		text = append(text, clause)
	}
	return strings.Join(text, ". ")
}

// knownTo returns those of the facts that others have too.
func knownTo(others, facts []Fact) []Fact {
	return slices.DeleteFunc(slices.Clone(facts), func(f Fact) bool {
		return !slices.ContainsFunc(others, func(o Fact) bool { return o.StableKey() == f.StableKey() })
	})
}

// SameCommands reports whether two plans run the same on the same nodes.
func SameCommands(a, b Plan) bool {
	return slices.EqualFunc(a.Steps, b.Steps, func(a, b Step) bool {
		return a.Node == b.Node && slices.Equal(a.Argv, b.Argv) && a.Secret == b.Secret && a.Always == b.Always
	})
}

// factDifferences says how facts differ, in the order of the present plan, which has the main fact first.
func factDifferences(operation string, shown, now []Fact) (diff []string) {
	was := map[string]Fact{}
	for _, f := range shown {
		was[f.StableKey()] = f
	}
	for _, f := range now {
		if before := was[f.StableKey()]; before.Value != f.Value {
			diff = append(diff, factDifference(operation, before, f)...)
		}
		delete(was, f.StableKey())
	}
	var gone []string
	for _, f := range was {
		gone = append(gone, factDifference(operation, f, Fact{Key: f.Key, Name: f.Name})...)
	}
	slices.Sort(gone)
	return append(diff, gone...)
}

// wholeMost is how many bytes of a fact's two values are told whole.
const wholeMost = 400

// factDifference says how a fact differs. Of a list, and of a long value, it tells only what has come and what has gone.
func factDifference(operation string, before, now Fact) []string {
	if now.isList() || len(before.Value)+len(now.Value) > wholeMost {
		return listDifference(operation, before, now)
	}
	return []string{fmt.Sprintf("%s was %s, is now %s", now.Name, prose.TextOrNone(before.Value), prose.TextOrNone(now.Value))}
}

// worseFindings names the findings that are new, of a worse level or about more
// than those that were shown, but for volatile warnings.
func worseFindings(shown, now []Finding) (diff []string) {
	type kind struct {
		key   string
		level Level
	}
	known, about := map[kind]bool{}, map[kind][]string{}
	for _, f := range shown {
		k := kind{f.key(), f.Level}
		known[k], about[k] = true, append(about[k], f.Subjects...)
	}
	for _, f := range now {
		k := kind{f.key(), f.Level}
		unseen := func(subject string) bool { return !slices.Contains(about[k], subject) }
		if f.Volatile && f.Level == Warn || known[k] && !slices.ContainsFunc(f.Subjects, unseen) {
			continue
		}
		diff = append(diff, "new: "+f.Text)
	}
	return diff
}

// Moved says how a node is reached otherwise than the plan has it, as a clause; "" if
// it isn't, or the plan doesn't have the node. It compares the machine and the account.
func (p Plan) Moved(now Target) string {
	i := slices.IndexFunc(p.Targets, func(t Target) bool { return t.Node == now.Node })
	if i < 0 {
		return ""
	}
	now.HostKeys, now.RunsDir, now.Kato = p.Targets[i].HostKeys, p.Targets[i].RunsDir, p.Targets[i].Kato
	return strings.Join(targetDifferences(p.Targets[i:i+1], []Target{now}), "; ")
}

// targetDifferences names the settings of the config that have changed for a
// node that both plans use. A node that only one of them uses shows in its
// steps.
func targetDifferences(shown, now []Target) (diff []string) {
	for _, before := range shown {
		if i := slices.IndexFunc(now, func(t Target) bool { return t.Node == before.Node }); i >= 0 {
			diff = append(diff, factDifferences("", before.settings(), now[i].settings())...)
		}
	}
	return diff
}

// settings returns how a node is reached, as facts.
func (t Target) settings() (facts []Fact) {
	for _, s := range [][2]string{
		{"the address", t.Addr}, {"the host key", strings.Join(t.HostKeys, ", ")}, {"user", t.User}, {"run_as", t.RunAs},
		{"via", t.Via}, {"runs_dir", t.RunsDir}, {"kato", t.Kato},
	} {
		facts = append(facts, Fact{Key: s[0], Name: s[0] + " of " + NodeName(t.Node), Value: s[1]})
	}
	return facts
}
