// Package oldcode tracks the roles that still run the code from before a patch, until alsbot restarts them, or their processes
// or kato's history show that somebody else has.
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

// Describe says, as a clause, which roles may still run the old code, and which run caused that.
func Describe(o model.OldCode) string {
	code := "old"
	// After a revert, the code that still runs is the patched one.
	if action, _ := commandOf(o); action == model.RevertsPatches {
		code = "patched"
	}

	if o.Unsure {
		return fmt.Sprintf("%s may still run the %s code: run %s broke off while it changed their patches", model.RoleWords(o.Roles), code,
			o.Run)
	}
	return fmt.Sprintf("%s may still run the %s code: run %s changed their patches and didn't restart them", model.RoleWords(o.Roles), code,
		o.Run)
}

// Summary joins the descriptions of all records, and returns the ID of the last run among them. Both are "" if no role runs old
// code.
func Summary(all []model.OldCode) (text, run string) {
	var old []string
	for _, o := range all {
		if len(o.Roles) > 0 {
			old = append(old, Describe(o))
			run = o.Run
		}
	}
	return prose.List(old), run
}

// waitsOnlyFor reports whether the record is about no other patches than these.
func waitsOnlyFor(o model.OldCode, patches []string) bool {
	_, names := commandOf(o)
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(patches, name) })
}

// Without returns the record without the roles for which gone returns true.
func Without(o model.OldCode, gone func(model.RoleOnNode) bool) model.OldCode {
	o.Roles = slices.DeleteFunc(slices.Clone(o.Roles), gone)
	o.Away = slices.DeleteFunc(slices.Clone(o.Away), gone)
	return o
}

// Remaining returns the records without the roles that somebody has restarted since, according to their processes or kato's
// history, and without those that a lost run turns out not to have patched. Roles that kato's status doesn't show move to Away.
func Remaining(c model.Cluster, known []model.OldCode, rs model.Results) (left []model.OldCode) {
	history, err := probe.ReadStep(rs, probe.HistoryID, kato.ReadHistory)
	// The run itself may be the command `history`, whose step has another key.
	if err != nil {
		history, _ = probe.ReadStep(rs, probe.KatoID.For("history", ""), kato.ReadHistory)
	}

	status, unread := probe.ReadStatus(c, rs, probe.RolesID)
	patches, _ := probe.ReadPatches(c, rs, probe.PatchNodesID)
	for _, o := range known {
		// Earlier releases also recorded patches that others had installed. Those records have no run.
		if o.Run == "" {
			continue
		}

		// The results may be older than a record that the cluster didn't have when they were requested.
		if slices.ContainsFunc(c.History.OldCode, func(had model.OldCode) bool { return had.Run == o.Run }) {
			o = Without(o, func(on model.RoleOnNode) bool {
				return hasNewProcesses(c, o, rs, on) || wasNotReached(o, patches, on.Node)
			})
		}

		old := oldCode{core: cmp.Or(o.Core, c.CoreIP()), roles: slices.Concat(o.Roles, o.Away)}
		for _, a := range history {
			if at, err := time.Parse(time.RFC3339Nano, a.When); err != nil || !at.Before(o.Since) {
				a.Node = c.CanonicalName(a.Node)
				old.follow(a)
			}
		}

		if len(old.roles) == 0 {
			continue
		}

		away := func(on model.RoleOnNode) bool {
			if unread != nil {
				return slices.Contains(o.Away, on)
			}
			return !slices.Contains(status.Nodes(on.Role), on.Node)
		}

		now := o
		now.Roles = slices.DeleteFunc(slices.Clone(old.roles), away)
		now.Away = slices.DeleteFunc(slices.Clone(old.roles), func(on model.RoleOnNode) bool { return !away(on) })
		left = append(left, now)
	}

	return left
}

// FindingKey is the key of the finding that roles run the old code. Stored plans have it.
const FindingKey = "interrupted"

// WithProbe adds those of Probes to a plan's checks that the checks lack.
func WithProbe(c model.Cluster, checks []model.Step) []model.Step {
	for _, step := range Probes(c) {
		sameNode := func(s model.Step) bool { return s.Node == step.Node || s.Key == probe.HistoryID.Key } // One history is enough.
		if !slices.ContainsFunc(checks, func(s model.Step) bool { return s.Key == step.Key && sameNode(s) }) {
			checks = append(checks, step)
		}
	}
	return checks
}

// Warnings warns if a plan restarts roles that will then load patches of an earlier run, because approving the plan also activates
// those patches. It doesn't warn of the patches that the plan itself is about.
func Warnings(c model.Cluster, p model.Plan, rs model.Results) (out model.Findings) {
	if p.Effect != model.Restart && p.Effect != model.Destroy {
		return nil
	}

	for _, o := range Remaining(c, c.History.OldCode, rs) {
		o = Without(o, func(on model.RoleOnNode) bool { return !slices.Contains(p.Roles, on) })
		if len(o.Roles) == 0 || waitsOnlyFor(o, p.PatchNames()) {
			continue
		}
		if c.History.HidesCommandOf(o.Run) {
			o.What = ""
		}

		text := fmt.Sprintf("%s will load other code when started again: run %s changed their patches (%s) and didn't restart them",
			model.RoleWords(o.Roles), o.Run, cmp.Or(printed.QuotedName(o.What, 200), "kato patch"))
		out = append(out, model.Finding{Level: model.Warn, Key: "loads-code", Subjects: []string{o.Run, model.AllRoleWords(o.Roles)},
			Text: text,
			Fix:  model.Advise("To see what was changed, type %s.", model.Typed("run "+o.Run))})
	}

	return out
}
