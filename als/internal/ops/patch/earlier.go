package patch

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/als/internal/judge"
	"alsbot/als/internal/kernel"
	"alsbot/als/state"
)

// earlierPatchWants derives the wants of an old plan from the patches that its approvers saw.
func earlierPatchWants(r kernel.Request, c kernel.Cluster, p kernel.Plan) []state.Want {
	patches := cmp.Or(p.FactByKey("patches"), p.FactByKey("recorded-patches"))
	if patches.Value == "" {
		return nil
	}
	return patchWants(r, patches.Items(), patchTarget(r, c), p.Roles)
}

// earlierUpdateWants returns the wants of an old plan of `patch update`, and restores the list of patches that it noted.
func earlierUpdateWants(r kernel.Request, _ kernel.Cluster, p kernel.Plan) []state.Want {
	if listed := p.Earlier.Listed; listed != nil {
		p.Note(judge.SubjectCounted, state.None)
		for name := range strings.FieldsSeq(*listed) {
			p.Before[judge.PatchOn(name, "")] = state.Fact{Unread: "it wasn't noted whether it is installed"}
		}
	}
	return patchWants(r, nil, "", nil)
}

// undoInstall returns the command that reverts an installed patch. kato reverts all patches or one, so an installation of
// several has no such command. ALS 1.0 reverts nothing.
func undoInstall(_ kernel.Request, c kernel.Cluster, p kernel.Plan) []string {
	i := slices.IndexFunc(p.Facts, func(f kernel.Fact) bool { return f.Key == "patches" })
	if i < 0 || len(p.Facts[i].Items()) != 1 || c.Generation == kernel.ALS10 {
		return nil
	}
	return append([]string{opRevertName}, p.Facts[i].Items()...)
}
