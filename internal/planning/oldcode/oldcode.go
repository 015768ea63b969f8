// Package oldcode tracks the roles that still run the code from before a patch, until alsbot restarts them, or their processes
// or kato's history show that somebody else restarted them.
package oldcode

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Describe says, as a clause, which roles may still run the code from before a change of patches, and which run caused that.
func Describe(record model.OldCode) string {
	code := "old"
	// After a revert, the code that still runs is the patched one.
	if action, _ := commandOf(record); action == model.RevertsPatches {
		code = "patched"
	}

	roles := model.RoleWords(record.Roles)
	// Unsure means that it is unknown which nodes the patches reached.
	if record.Unsure {
		return fmt.Sprintf("%s may still run the %s code: run %s broke off while it changed their patches", roles, code, record.Run)
	}
	return fmt.Sprintf("%s may still run the %s code: run %s changed their patches and didn't restart them", roles, code, record.Run)
}

// Summary describes all roles that may still run the code from before a patch, because nothing restarted them. Each record has the roles
// that one run left so. run is the ID of the last of those runs. Both results are "" if there is no such role.
func Summary(records []model.OldCode) (text, run string) {
	var clauses []string
	for _, record := range records {
		if len(record.Roles) > 0 {
			clauses = append(clauses, Describe(record))
			run = record.Run
		}
	}
	return prose.List(clauses), run
}

// isOnlyAboutPatches reports whether the roles of a record await a restart only because of some of the given patches.
// It returns false if the record doesn't name its patches.
func isOnlyAboutPatches(record model.OldCode, patches []string) bool {
	_, names := commandOf(record)
	for _, name := range names {
		if !slices.Contains(patches, name) {
			return false
		}
	}
	return len(names) > 0
}

// Without returns the record without the roles for which gone returns true.
func Without(record model.OldCode, gone func(model.RoleOnNode) bool) model.OldCode {
	record.Roles = slices.DeleteFunc(slices.Clone(record.Roles), gone)
	record.Away = slices.DeleteFunc(slices.Clone(record.Away), gone)
	return record
}

// Remaining updates the records of the roles that a run patched without a restart, so that they may still run the earlier code.
// It drops the roles that somebody restarted since, according to their processes or kato's history in rs. It also drops those that
// a run whose result nobody saw turns out not to have patched. A record without any role left is dropped.
// Roles that kato's status doesn't show move to Away, because they may come back as they were.
func Remaining(c model.Cluster, records []model.OldCode, rs model.Results) (remaining []model.OldCode) {
	history := historyIn(rs)
	status, statusErr := probe.ReadStatus(c, rs, probe.RolesID)
	patches, _ := probe.ReadPatches(c, rs, probe.PatchNodesID) // A list that can't be read proves nothing, and so drops no role.

	for _, record := range records {
		// Earlier releases also recorded patches that others had installed. Those records have no run.
		if record.Run == "" {
			continue
		}

		// The results may be older than a record that the cluster didn't have when they were requested.
		isOlderThanResults := slices.ContainsFunc(c.History.OldCode, func(known model.OldCode) bool { return known.Run == record.Run })
		if isOlderThanResults {
			record = Without(record, func(role model.RoleOnNode) bool {
				return hasNewProcesses(c, record, rs, role) || wasNotReached(record, patches, role.Node)
			})
		}

		roles := notRestarted(c, record, history)
		if len(roles) == 0 {
			continue
		}

		// Without a status, the roles that were away stay away.
		isAway := func(role model.RoleOnNode) bool {
			if statusErr != nil {
				return slices.Contains(record.Away, role)
			}
			return !slices.Contains(status.Nodes(role.Role), role.Node)
		}
		record.Roles, record.Away = splitAway(roles, isAway)
		remaining = append(remaining, record)
	}

	return remaining
}

// historyIn returns kato's history from the results. It is empty if the history can't be read.
func historyIn(rs model.Results) []kato.Action {
	history, err := probe.ReadStep(rs, probe.HistoryID, kato.ReadHistory)
	// The run itself may be the command `history`, whose step has another key.
	if err != nil {
		history, _ = probe.ReadStep(rs, probe.KatoID.For("history", ""), kato.ReadHistory)
	}
	return history
}

// notRestarted returns the roles that a run patched without a restart, and that no later command in kato's history restarted or stopped.
// It includes the record's roles in Away, which kato's status didn't show. An entry whose time can't be read counts as later.
func notRestarted(c model.Cluster, record model.OldCode, history []kato.Action) []model.RoleOnNode {
	t := tracker{core: cmp.Or(record.Core, c.CoreIP()), roles: slices.Concat(record.Roles, record.Away)}
	for _, entry := range history {
		at, err := time.Parse(time.RFC3339Nano, entry.When)
		if err == nil && at.Before(record.Since) {
			continue
		}

		entry.Node = c.CanonicalName(entry.Node)
		t.follow(entry)
	}
	return t.roles
}

// splitAway divides roles into those that kato's status shows, and those that it doesn't, for which isAway is true. Neither result is nil.
func splitAway(roles []model.RoleOnNode, isAway func(model.RoleOnNode) bool) (present, away model.RolePairs) {
	present, away = model.RolePairs{}, model.RolePairs{}
	for _, role := range roles {
		if isAway(role) {
			away = append(away, role)
		} else {
			present = append(present, role)
		}
	}
	return present, away
}

// FindingKey is the key of the finding that roles run the old code. Stored plans contain it.
const FindingKey = "interrupted"

// WithProbe adds steps to a plan's checks that show whether the roles which still ran the code from before a patch have restarted.
// The steps read kato's history and the nodes' processes. It skips those that the checks already have.
func WithProbe(c model.Cluster, checks []model.Step) []model.Step {
	for _, step := range Probes(c) {
		isHistory := step.Key == probe.HistoryID.Key // One history is enough, from whichever node.
		isPresent := slices.ContainsFunc(checks, func(check model.Step) bool {
			return check.Key == step.Key && (check.Node == step.Node || isHistory)
		})
		if !isPresent {
			checks = append(checks, step)
		}
	}
	return checks
}

// Warnings warns if a plan restarts roles that will then load patches of an earlier run, because approving the plan also activates
// those patches. It doesn't warn of the patches that the plan itself is about.
func Warnings(c model.Cluster, p model.Plan, rs model.Results) (warnings model.Findings) {
	if p.Effect != model.Restart && p.Effect != model.Destroy {
		return nil
	}

	for _, record := range Remaining(c, c.History.OldCode, rs) {
		// Only the roles that the plan restarts matter.
		record = Without(record, func(role model.RoleOnNode) bool { return !slices.Contains(p.Roles, role) })
		if len(record.Roles) == 0 || isOnlyAboutPatches(record, p.PatchNames()) {
			continue
		}
		if c.History.HidesCommandOf(record.Run) {
			// This cluster's viewers may not see that run, so its command isn't shown.
			record.What = ""
		}

		text := fmt.Sprintf("%s will load other code when started again: run %s changed their patches (%s) and didn't restart them",
			model.RoleWords(record.Roles), record.Run, cmp.Or(printed.QuotedName(record.What, 200), "kato patch"))
		warnings = append(warnings, model.Finding{
			Level:    model.Warn,
			Key:      "loads-code",
			Subjects: []string{record.Run, model.AllRoleWords(record.Roles)},
			Text:     text,
			Fix:      model.Advise("To see what was changed, type %s.", model.Typed("run "+record.Run)),
		})
	}

	return warnings
}
