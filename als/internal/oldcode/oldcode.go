// Package oldcode tracks the roles that still run the code from before a patch, until alsbot or, by kato's history, somebody
// else restarts them.
package oldcode

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/prose"
	"alsbot/als/kato"
)

// After --no-restart the roles still run the code from before the patch. alsbot remembers which roles these are, until
// it or, by kato's history, somebody else has restarted them.

// Describe says, as a clause, which roles these are.
func Describe(o kernel.OldCode) string {
	code := "old"
	if words := strings.Fields(o.What); len(words) > 1 && kernel.Lookup(words[0]+" "+words[1]).PatchAction == kernel.RevertsPatches {
		code = "patched"
	}
	return fmt.Sprintf("%s may still run the %s code: run %s changed their patches and didn't restart them", kernel.RoleWords(o.Roles), code,
		o.Run)
}

// Summary says, as a clause, which roles run the old code, and names the last run that has left some;
// "" if none do.
func Summary(all []kernel.OldCode) (text, run string) {
	var old []string
	for _, o := range all {
		if len(o.Roles) > 0 {
			old, run = append(old, Describe(o)), o.Run
		}
	}
	return prose.List(old), run
}

// waitsOnlyFor reports whether these patches are all that the roles wait for.
func waitsOnlyFor(o kernel.OldCode, patches []string) bool {
	names := strings.Fields(o.What)
	return len(names) > 2 && !slices.ContainsFunc(names[2:], func(name string) bool { return !slices.Contains(patches, name) })
}

func Without(o kernel.OldCode, gone func(kernel.RoleOnNode) bool) kernel.OldCode {
	o.Roles, o.Away = slices.DeleteFunc(slices.Clone(o.Roles), gone), slices.DeleteFunc(slices.Clone(o.Away), gone)
	return o
}

// Remaining returns which of these roles run the old code also by kato's history, which has the
// restarts of others, and which of them its status lacks.
func Remaining(c kernel.Cluster, known []kernel.OldCode, rs kernel.Results) (left []kernel.OldCode) {
	history, err := probe.ReadStep(rs, probe.HistoryID, kato.ReadHistory)
	if err != nil { // it may be what the run was about
		history, _ = probe.ReadStep(rs, probe.KatoID.For("history", ""), kato.ReadHistory)
	}
	status, unread := probe.ReadStatus(c, rs, probe.RolesID)
	for _, o := range known {
		if o.Run == "" { // earlier releases remembered what others had done
			continue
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
		away := func(on kernel.RoleOnNode) bool {
			if unread != nil {
				return slices.Contains(o.Away, on)
			}
			return !slices.Contains(status.Nodes(on.Role), on.Node)
		}
		now := o
		now.Roles = slices.DeleteFunc(slices.Clone(old.roles), away)
		now.Away = slices.DeleteFunc(slices.Clone(old.roles), func(on kernel.RoleOnNode) bool { return !away(on) })
		left = append(left, now)
	}
	return left
}

// FindingKey is the key of the finding that roles run the old code. Stored plans have it.
const FindingKey = "interrupted"

// WithProbe adds to a plan's checks what tells whether others have restarted the roles on record.
func WithProbe(c kernel.Cluster, checks []kernel.Step) []kernel.Step {
	if len(c.History.OldCode) == 0 || slices.ContainsFunc(checks, func(s kernel.Step) bool { return s.Key == probe.HistoryID.Key }) {
		return checks
	}
	return append(checks, probe.History(c, probe.HistoryID))
}

// Warnings warns of a plan after which roles run other code than before: who approves it decides
// about the patches, too. Those that the plan itself is about are known.
func Warnings(c kernel.Cluster, p kernel.Plan, rs kernel.Results) (out kernel.Findings) {
	if p.Effect != kernel.Restart && p.Effect != kernel.Destroy {
		return nil
	}
	for _, o := range Remaining(c, c.History.OldCode, rs) {
		o = Without(o, func(on kernel.RoleOnNode) bool { return !slices.Contains(p.Roles, on) })
		if len(o.Roles) == 0 || waitsOnlyFor(o, p.PatchNames()) {
			continue
		}
		text := fmt.Sprintf("%s will load other code when started again: run %s changed their patches (%s) and didn't restart them",
			kernel.RoleWords(o.Roles), o.Run, cmp.Or(kato.QuotedName(o.What, 200), "kato patch"))
		out = append(out, kernel.Finding{Level: kernel.Warn, Key: "loads-code", Subjects: []string{o.Run, kernel.AllRoleWords(o.Roles)},
			Text: text,
			Fix:  kernel.Advise("To see what was changed, type %s.", kernel.Typed("run "+o.Run))})
	}
	return out
}
