package als

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als/kato"
)

var opPatchStatus = Operation{
	Name: "patch status", Also: "patches updates", Family: familyPatch, Effect: always(Read),
	Summary:       "list the patches that aren't installed",
	Listing:       Listing{Topic: TopicPatch, Rank: 10, Text: "which patches are waiting"},
	PostsOnlyNews: true,
	Example:       "patch status @prod",
	Flags:         []Flag{{Name: "all", Help: "include installed patches"}},
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		argv := c.kato("patch", "status")
		if r.Has("all") {
			argv = append(argv, "--all")
		}
		return readPlan(r, probePatches.probe(Core, argv)), nil
	},
	Judge: judgePatchStatus,
}

func judgePatchStatus(r Request, c Cluster, _ Plan, rs Results) Verdict {
	list, err := patchesIn(rs, probePatches)
	if err != nil {
		part := partRead(err, count(len(list.Patches), "patch"), Verdict{Report: patchTable(list.Patches)})
		if part.Next.Generic {
			part.Next = Advise("Read the output of this run. If kato couldn't fetch the list of patches, type %s.", c.command("patch", "update"))
		}
		return part
	}
	v := Verdict{Outcome: Succeeded, Summary: "No patches are waiting.", Whole: true}
	pending := list.Pending()
	if len(pending) > 0 {
		v.Summary = count(len(pending), "patch") + " can be installed."
		v.Next = offer("To install, type %s.", c.command("patch", "install"))
	}
	shown := pending
	if r.Has("all") {
		shown = list.Patches
		if slices.ContainsFunc(shown, func(p kato.Patch) bool { return !p.Nodes }) {
			return Verdict{Outcome: Succeeded, Whole: true, Report: patchTable(shown),
				Summary: "kato knows " + count(len(shown), "patch") + ", but doesn't say which are installed."}
		}
	}
	v.Report = patchTable(shown)
	if m := list.Mismatch(); m != "" {
		v.Summary += " " + m + "."
		v.Report += "\n" + capitalized(m) + "; alsbot uses the list.\n"
	}
	v.Data.Patches = countPatches(list)
	v.Concern = v.Data.Patches.Urgent > 0 || list.Mismatch() != ""
	if old, run := OldCodeWords(c.History.OldCode); old != "" {
		v = v.accounted()
		v.remark(old, Advise("To see more of that, type %s.", Typed("run "+run)))
		return v.written()
	}
	return v
}

// patchTable lists patches, with one line for each of their properties.
func patchTable(patches []kato.Patch) string {
	var b strings.Builder
	for _, p := range patches {
		fmt.Fprintf(&b, "%s: %s\n", p.Name, p.Description)
		for _, kv := range [][2]string{{"severity", p.Severity}, {"roles affected", list(p.Roles)}} {
			if kv[1] != "" {
				fmt.Fprintf(&b, "  %s: %s\n", kv[0], kv[1])
			}
		}
		if p.Nodes {
			fmt.Fprintf(&b, "  installed on: %s\n  missing on: %s\n", orNone(p.InstalledOn), orNone(p.MissingOn))
		}
	}
	return b.String()
}

func patchNames(patches []kato.Patch) []string {
	var out []string
	for _, p := range patches {
		out = append(out, p.Name)
	}
	return out
}
