package model

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// Differences compares the plan that approvers were shown with a plan for the same request that was made just now. It lists, as clauses,
// the changes that need a new approval: other commands, nodes or accounts, and warnings or blockers that are new or worse.
// Better findings, warnings about things that change by themselves, and the time in an archive's name don't count.
// If the list is empty, the approval still holds.
//
// A newer version of alsbot may report more than the one that made the shown plan. So between versions it compares only the commands,
// how the nodes are reached, the facts that both plans have, and the unhealthy nodes.
func (op Operation) Differences(shown, now Plan) []string {
	if f, stops := now.Stopped(); stops {
		return []string{f.Text}
	}
	// Nothing says why there is no longer anything to do.
	if now.Nothing != "" {
		return []string{now.Nothing}
	}

	// An operation may let some details change without a new approval. They are copied into the shown plan.
	if op.AlignPlan != nil {
		shown = op.AlignPlan(shown, now)
	}

	shown, now = narrowToSharedHosts(shown, now)
	isSameVersion := shown.Version == now.Version
	shownFacts, presentFacts := shown.Facts, now.Facts
	if !isSameVersion {
		shownFacts = sharedFacts(shown.Facts, now.Facts)
		presentFacts = sharedFacts(now.Facts, shown.Facts)
	}

	diff := factDifferences(now.Operation, shownFacts, presentFacts)
	diff = append(diff, targetDifferences(shown.Targets, now.Targets)...)
	if isSameVersion {
		diff = append(diff, worseFindings(shown.Findings, now.Findings)...)
		diff = append(diff, backupDifferences(shown, now)...)
	} else {
		diff = append(diff, outOfServiceDifferences(shown.Roll, now.Roll)...)
	}
	if len(diff) > 0 {
		return diff
	}

	// This general clause is used only if no specific difference was found.
	hasOtherDesiredState := isSameVersion && !slices.Equal(shown.Afterwards(), now.Afterwards())
	if hasOtherDesiredState || !SameCommands(shown, now) {
		return []string{"the commands or nodes differ from those shown"}
	}
	return nil
}

// backupDifferences returns a clause if the last verified backup that approvers were shown is gone, so that the present plan has an
// older backup or none. A plan that destroys data names that backup by the ID of its run. A newer backup is no difference.
func backupDifferences(shown, now Plan) []string {
	switch {
	case shown.Backup != "" && now.Backup == "":
		return []string{"the last verified backup was run " + shown.Backup + ", and there is none now"}
	case now.BackupAt.Before(shown.BackupAt):
		return []string{"the last verified backup was run " + shown.Backup + ", which is no longer usable; it is now run " + now.Backup}
	}
	return nil
}

// outOfServiceDifferences returns a clause for each node that is unhealthy now, and that approvers weren't shown as unhealthy or drained.
// shown and now come from the approved and the present plan of a host-by-host run. It returns nil if either plan is no such run.
func outOfServiceDifferences(shown, now *turn.Roll) (diff []string) {
	if shown == nil || now == nil {
		return nil
	}
	for _, node := range now.Ailing {
		wasShown := slices.Contains(shown.Ailing, node) || slices.Contains(shown.Drained, node)
		if !wasShown {
			diff = append(diff, "it includes "+NodeName(node)+", which is out of service")
		}
	}
	return diff
}

// InSentences joins the clauses of Differences into sentences. The first letter isn't capitalized and the last period is left out,
// so that the text can stand wherever one clause can.
func InSentences(clauses []string) string {
	var sentences []string
	for i, clause := range clauses {
		clause = strings.TrimSuffix(clause, ".")
		if i > 0 {
			clause = prose.Capitalized(clause)
		}
		sentences = append(sentences, clause)
	}
	return strings.Join(sentences, ". ")
}

// sharedFacts returns the facts whose keys also occur in others.
func sharedFacts(facts, others []Fact) (shared []Fact) {
	for _, fact := range facts {
		hasSameKey := func(other Fact) bool { return other.StableKey() == fact.StableKey() }
		if slices.ContainsFunc(others, hasSameKey) {
			shared = append(shared, fact)
		}
	}
	return shared
}

// SameCommands reports whether two plans run the same steps and health probes on the same nodes, and whether b takes no more nodes
// out of service at once than a.
func SameCommands(a, b Plan) bool {
	areStepsSame := slices.EqualFunc(a.Steps, b.Steps, isSameCommand) && slices.EqualFunc(a.Health, b.Health, isSameCommand)
	return areStepsSame && b.Roll.AtOnce() <= a.Roll.AtOnce()
}

// isSameCommand reports whether two steps run the same command on the same node, and under the same conditions.
func isSameCommand(a, b Step) bool {
	runsSame := a.Node == b.Node && slices.Equal(a.Argv, b.Argv) && a.Secret == b.Secret
	hasSameConditions := a.Always == b.Always && a.Conduct == b.Conduct
	if !runsSame || !hasSameConditions {
		return false
	}

	// Expect says how the command has to end. It counts only for an Enforced step, where it decides whether the run continues.
	// Otherwise it is only read to judge the run afterward.
	return !a.Enforced || DigestOf(a.Expect) == DigestOf(b.Expect)
}

// factDifferences says, in clauses, how a plan's facts changed since approvers were shown them. A fact is a named value on which the
// plan depends, such as the list of patches. The clauses have the order of the present plan, which has the main fact first.
// The facts that only the shown plan contains come last.
func factDifferences(operation string, shown, now []Fact) (diff []string) {
	shownByKey := map[string]Fact{}
	for _, f := range shown {
		shownByKey[f.StableKey()] = f
	}

	for _, f := range now {
		if before := shownByKey[f.StableKey()]; before.Value != f.Value {
			diff = append(diff, factDifference(operation, before, f)...)
		}
		delete(shownByKey, f.StableKey())
	}

	var gone []string
	for _, f := range shownByKey {
		gone = append(gone, factDifference(operation, f, Fact{Key: f.Key, Name: f.Name})...)
	}

	slices.Sort(gone)
	return append(diff, gone...)
}

// maxValueBytes is the longest that the old and new value of a fact may be together, if both are to be shown in full.
const maxValueBytes = 400

// factDifference says how one named value of a plan changed since the approval, as in "user of web1 was admin, is now root".
// For a list or a long value, it reports only what was added and removed.
func factDifference(operation string, before, now Fact) []string {
	if now.isList() || len(before.Value)+len(now.Value) > maxValueBytes {
		return listDifference(operation, before, now)
	}
	return []string{fmt.Sprintf("%s was %s, is now %s", now.Name, prose.TextOrNone(before.Value), prose.TextOrNone(now.Value))}
}

// worseFindings compares what the checks of a plan find now with what approvers were shown. It returns a clause for each finding that
// is new, has another level, or is about further subjects, such as another host. It ignores volatile warnings, whose cause changes
// by itself, as free space does.
func worseFindings(shown, now []Finding) (diff []string) {
	type kind struct {
		key   string
		level Level
	}
	wasShown := map[kind]bool{}
	shownSubjects := map[kind][]string{}
	for _, f := range shown {
		k := kind{f.key(), f.Level}
		wasShown[k] = true
		shownSubjects[k] = append(shownSubjects[k], f.Subjects...)
	}

	for _, f := range now {
		if f.Volatile && f.Level == Warn {
			continue
		}

		k := kind{f.key(), f.Level}
		isNewSubject := func(subject string) bool { return !slices.Contains(shownSubjects[k], subject) }
		if !wasShown[k] || slices.ContainsFunc(f.Subjects, isNewSubject) {
			diff = append(diff, "new: "+f.Text)
		}
	}

	return diff
}

// Moved says, as a clause, how the config's address or account for a node changed since the plan was made. Callers use it so that no
// step runs on another machine than was planned. It returns "" if nothing changed, or if the plan doesn't use the node.
func (p Plan) Moved(now Target) string {
	i := slices.IndexFunc(p.Targets, func(t Target) bool { return t.Node == now.Node })
	if i < 0 {
		return ""
	}
	planned := p.Targets[i]

	// These settings are no part of the address or the account, so they are made equal before the comparison.
	now.HostKeys = planned.HostKeys
	now.RunsDir = planned.RunsDir
	now.Kato = planned.Kato
	return strings.Join(targetDifferences([]Target{planned}, []Target{now}), "; ")
}

// targetDifferences returns a clause for each change in how alsbot reaches a node, such as its address or SSH user. shown comes from
// the approved plan, and now from the present one. If only one plan uses a node, the comparison of the steps finds that.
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

// settings returns how alsbot reaches a node as named values, so that factDifferences can report which of them changed.
func (t Target) settings() []Fact {
	setting := func(name, value string) Fact {
		return Fact{Key: name, Name: name + " of " + NodeName(t.Node), Value: value}
	}
	return []Fact{
		setting("the address", t.Addr),
		setting("the host key", strings.Join(t.HostKeys, ", ")),
		setting("user", t.User),
		setting("run_as", t.RunAs),
		setting("via", t.Via),
		setting("runs_dir", t.RunsDir),
		setting("kato", t.Kato),
	}
}
