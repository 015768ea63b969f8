package model

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/prose"
)

// Differences lists, as clauses, the changes from the shown plan to the present one that need a new approval: other commands,
// nodes or accounts, and findings that are new or worse. Better findings, volatile warnings and the time in an archive's name
// don't count. If the list is empty, the approval still holds. A newer version of alsbot may report more than the one that made
// the shown plan, so between versions only the commands, the targets and the shared facts are compared.
func (op Operation) Differences(shown, now Plan) []string {
	if f, stops := now.Stopped(); stops {
		return []string{f.Text}
	}
	if now.Nothing != "" {
		return []string{now.Nothing}
	}

	// An operation may let some details change without a new approval. They are copied into the shown plan.
	if op.AlignPlan != nil {
		shown = op.AlignPlan(shown, now)
	}

	shown, now = onSharedHosts(shown, now)
	shownFacts := shown.Facts
	presentFacts := now.Facts
	otherVersion := shown.Version != now.Version
	if otherVersion {
		shownFacts = sharedFacts(now.Facts, shown.Facts)
		presentFacts = sharedFacts(shown.Facts, now.Facts)
	}

	diff := append(factDifferences(now.Operation, shownFacts, presentFacts), targetDifferences(shown.Targets, now.Targets)...)
	if otherVersion && shown.Roll != nil && now.Roll != nil {
		for _, node := range now.Roll.Ailing {
			if !slices.Contains(shown.Roll.Ailing, node) && !slices.Contains(shown.Roll.Drained, node) {
				diff = append(diff, "it includes "+NodeName(node)+", which is out of service")
			}
		}
	}

	if !otherVersion {
		diff = append(diff, worseFindings(shown.Findings, now.Findings)...)
		if shown.Backup != "" && now.Backup == "" {
			diff = append(diff, "the last verified backup was run "+shown.Backup+", and there is none now")
		} else if now.BackupAt.Before(shown.BackupAt) {
			diff = append(diff, "the last verified backup was run "+shown.Backup+", which is no longer usable; it is now run "+now.Backup)
		}
	}

	if len(diff) == 0 && (!SameCommands(shown, now) || !otherVersion && !slices.Equal(shown.Afterwards(), now.Afterwards())) {
		diff = append(diff, "the commands or nodes differ from those shown")
	}
	return diff
}

// InSentences joins the clauses of Differences into one text, which begins and ends as a clause does.
func InSentences(clauses []string) string {
	var text []string
	for i, clause := range clauses {
		clause = strings.TrimSuffix(clause, ".")
		if i > 0 {
			clause = prose.Capitalized(clause)
		}
		text = append(text, clause)
	}
	return strings.Join(text, ". ")
}

// sharedFacts returns the facts whose keys also occur in others.
func sharedFacts(others, facts []Fact) []Fact {
	return slices.DeleteFunc(slices.Clone(facts), func(f Fact) bool {
		return !slices.ContainsFunc(others, func(o Fact) bool { return o.StableKey() == f.StableKey() })
	})
}

// SameCommands reports whether two plans run the same on the same nodes, and b on no more of them at once than a.
func SameCommands(a, b Plan) bool {
	// Expect counts only for an Enforced step, where it decides whether the run continues. Otherwise only the verdict reads it.
	same := func(a, b Step) bool {
		return a.Node == b.Node && slices.Equal(a.Argv, b.Argv) && a.Secret == b.Secret && a.Always == b.Always &&
			a.Conduct == b.Conduct && (!a.Enforced || DigestOf(a.Expect) == DigestOf(b.Expect))
	}
	return slices.EqualFunc(a.Steps, b.Steps, same) && slices.EqualFunc(a.Health, b.Health, same) && b.Roll.AtOnce() <= a.Roll.AtOnce()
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

// maxValueBytes is the longest that the old and new value of a fact may be together, if both are to be shown in full.
const maxValueBytes = 400

// factDifference says how a fact differs. For a list or a long value, it reports only what was added and removed.
func factDifference(operation string, before, now Fact) []string {
	if now.isList() || len(before.Value)+len(now.Value) > maxValueBytes {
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
	known := map[kind]bool{}
	about := map[kind][]string{}
	for _, f := range shown {
		k := kind{f.key(), f.Level}
		known[k] = true
		about[k] = append(about[k], f.Subjects...)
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

// Moved says, as a clause, how a node's address or account differs from the plan. It returns "" if they are the same, or if the
// plan doesn't use the node.
func (p Plan) Moved(now Target) string {
	i := slices.IndexFunc(p.Targets, func(t Target) bool { return t.Node == now.Node })
	if i < 0 {
		return ""
	}
	// These settings are no part of the address or the account, so they are made equal before the comparison.
	now.HostKeys = p.Targets[i].HostKeys
	now.RunsDir = p.Targets[i].RunsDir
	now.Kato = p.Targets[i].Kato
	return strings.Join(targetDifferences(p.Targets[i:i+1], []Target{now}), "; ")
}

// targetDifferences names the settings of the config that have changed for a
// node that both plans use. A node that only one of them uses shows in its
// steps.
func targetDifferences(shown, now []Target) (diff []string) {
	present := make(map[string]Target, len(now))
	for _, t := range now {
		present[t.Node] = t
	}
	for _, before := range shown {
		if t, used := present[before.Node]; used {
			diff = append(diff, factDifferences("", before.settings(), t.settings())...)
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
