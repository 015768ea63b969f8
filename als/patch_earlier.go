package als

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/als/state"
)

// earlierPatchWants derives the wants of an old plan from the patches that its approvers saw.
func earlierPatchWants(r Request, c Cluster, p Plan) []state.Want {
	patches := cmp.Or(p.fact("patches"), p.fact("recorded-patches"))
	if patches.Value == "" {
		return nil
	}
	return patchWants(r, patches.Items(), patchTarget(r, c), p.Roles)
}

// earlierUpdateWants returns the wants of an old plan of `patch update`, and restores the list of patches that it noted.
func earlierUpdateWants(r Request, _ Cluster, p Plan) []state.Want {
	if listed := p.Earlier.Listed; listed != nil {
		p.note(factCounted, state.None)
		for name := range strings.FieldsSeq(*listed) {
			p.Before[patchOn(name, "")] = state.Fact{Unread: "it wasn't noted whether it is installed"}
		}
	}
	return patchWants(r, nil, "", nil)
}

// undoInstall returns the command that reverts an installed patch. kato reverts all patches or one, so an installation of
// several has no such command. ALS 1.0 reverts nothing.
func undoInstall(_ Request, c Cluster, p Plan) []string {
	i := slices.IndexFunc(p.Facts, func(f Fact) bool { return f.Key == "patches" })
	if i < 0 || len(p.Facts[i].Items()) != 1 || c.Generation == ALS10 {
		return nil
	}
	return append([]string{opRevertName}, p.Facts[i].Items()...)
}
