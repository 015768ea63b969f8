package katopatch

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/internal/judge"
	"alsbot/internal/kernel"
	"alsbot/internal/oldcode"
	"alsbot/internal/probe"
	"alsbot/internal/prose"
)

// Status is `patch status`, which lists the patches that aren't installed, or all of them.
var Status = kernel.Operation{
	Name: "patch status", HostsCommand: "os status", Also: "patches updates", Family: familyPatch, Effect: kernel.FixedEffect(kernel.Read),
	Summary:       "list the patches that aren't installed",
	Listing:       kernel.Listing{Topic: kernel.TopicPatch, Rank: 10, Text: "which patches are waiting"},
	PostsOnlyNews: true,
	Example:       "patch status @prod",
	Flags:         []kernel.Flag{{Name: "all", Help: "include installed patches"}},
	Plan: func(r kernel.Request, c kernel.Cluster, _ kernel.Results) (kernel.Plan, error) {
		argv := c.KatoArgv("patch", "status")
		if r.Has("all") {
			argv = append(argv, "--all")
		}
		return kernel.NewReadPlan(r, probe.PatchesID.Probe(kernel.Core, argv)), nil
	},
	Judge: judgePatchStatus,
}

func judgePatchStatus(r kernel.Request, c kernel.Cluster, _ kernel.Plan, rs kernel.Results) kernel.Verdict {
	list, err := probe.PatchesIn(rs, probe.PatchesID)
	if err != nil {
		part := probe.PartialVerdict(err, prose.Count(len(list.Patches), "patch"), kernel.Verdict{Report: patchTable(list.Patches)})
		// Advice that only says to read the output gets a likely cause added.
		if part.Next.Generic {
			part.Next = kernel.Advise("Read the output of this run. If kato couldn't fetch the list of patches, type %s.",
				c.Command("patch", "update"))
		}
		return part
	}
	v := kernel.Verdict{Outcome: kernel.Succeeded, Summary: "No patches are waiting.", Whole: true}
	pending := list.Pending()
	if len(pending) > 0 {
		v.Summary = prose.Count(len(pending), "patch") + " can be installed."
		v.Next = kernel.Offer("To install, type %s.", c.Command("patch", "install"))
	}
	shown := pending
	if r.Has("all") {
		shown = list.Patches
		locationsUnknown := slices.ContainsFunc(shown, func(p kato.Patch) bool { return !p.Nodes })
		if locationsUnknown {
			return kernel.Verdict{Outcome: kernel.Succeeded, Whole: true, Report: patchTable(shown),
				Summary: "kato knows " + prose.Count(len(shown), "patch") + ", but doesn't say which are installed."}
		}
	}
	v.Report = patchTable(shown)
	if m := list.Mismatch(); m != "" {
		v.Summary += " " + m + "."
		v.Report += "\n" + prose.Capitalized(m) + "; alsbot uses the list.\n"
	}
	v.Data.Patches = judge.CountPatches(list)
	v.Data.PatchInventory = judge.PatchInventory(list, kato.PatchList{})
	v.Concern = v.Data.Patches.Urgent > 0 || list.Mismatch() != ""
	if old, run := oldcode.Summary(c.History.OldCode); old != "" {
		v = v.WithAccount()
		v.AddRemark(old, kernel.Advise("To see more of that, type %s.", kernel.Typed("run "+run)))
		return v.WithSummary()
	}
	return v
}

// patchTable lists patches, with one line for each of their properties.
func patchTable(patches []kato.Patch) string {
	var b strings.Builder
	for _, p := range patches {
		fmt.Fprintf(&b, "%s: %s\n", p.Name, p.Description)
		for _, kv := range [][2]string{{"severity", p.Severity}, {"roles affected", prose.List(p.Roles)}} {
			if kv[1] != "" {
				fmt.Fprintf(&b, "  %s: %s\n", kv[0], kv[1])
			}
		}
		if p.Nodes {
			fmt.Fprintf(&b, "  installed on: %s\n  missing on: %s\n", prose.ListOrNone(p.InstalledOn), prose.ListOrNone(p.MissingOn))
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
