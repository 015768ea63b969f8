package alspatch

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Status is `patch status`, which lists the patches that aren't installed, or all of them.
var Status = model.Operation{
	Name: "patch status", HostsCommand: "os status", Also: "patches updates", Family: familyPatch, Effect: model.FixedEffect(model.Read),
	Summary:          "list the patches that aren't installed",
	Listing:          model.HelpListing{Topic: model.TopicPatch, Rank: 10, Text: "which patches are waiting"},
	PostsOnlyChanges: true,
	Example:          "patch status @prod",
	Flags:            []model.Flag{{Name: "all", Help: "include installed patches"}},
	Checks:           oldCodeChecks,
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		argv := c.KatoArgv("patch", "status")
		if r.Has("all") {
			argv = append(argv, "--all")
		}
		steps := append([]model.Step{probe.PatchesID.Probe(model.Core, argv)}, patchNodesProbe(c, probeLocations)...)
		return model.NewReadPlan(r, steps...), nil
	},
	Judge: judgePatchStatus,
}

// probeLocations has no second source, because `patch status` can do without the nodes of a patch.
var probeLocations = model.StepID{Key: "patch-locations", Label: "see on which nodes the patches are"}

// oldCodeChecks returns the probes that show whether the roles on record still run old code.
func oldCodeChecks(_ model.Request, c model.Cluster) ([]model.Step, error) {
	checks := oldcode.Probes(c)
	if slices.ContainsFunc(c.History.OldCode, func(old model.OldCode) bool { return old.Unsure }) {
		checks = append(checks, patchNodesProbe(c, probe.PatchNodesID)...)
	}
	return checks, nil
}

// partlyInstalled returns a sentence for each of the first patches that only some of their nodes have.
func partlyInstalled(patches []kato.Patch) (text string) {
	const mostNamed = 3
	partly := slices.DeleteFunc(slices.Clone(patches), func(p kato.Patch) bool { return len(p.InstalledOn) == 0 })
	if len(partly) > mostNamed {
		return fmt.Sprintf(" %d of them are already installed on some nodes.", len(partly))
	}
	for _, p := range partly {
		text += fmt.Sprintf(" %s is installed on %s, and missing on %s.", printed.Printable(p.Name, 100), prose.UpToThree(p.InstalledOn),
			prose.UpToThree(p.MissingOn))
	}
	return text
}

func judgePatchStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	list, err := probe.PatchesIn(rs, probe.PatchesID)
	if err != nil {
		part := probe.PartialVerdict(err, prose.Count(len(list.Patches), "patch"), model.Verdict{Report: patchTable(list.Patches)})
		// Advice that only says to read the output gets a likely cause added.
		if part.Next.Generic {
			part.Next = model.Advise("Read the output of this run. If kato couldn't fetch the list of patches, type %s.",
				c.Command("patch", "update"))
		}
		return part
	}

	v := model.Verdict{Outcome: model.Succeeded, Summary: "No patches are waiting.", Whole: true}
	if where, err := probe.ReadPatches(c, rs, probeLocations); err == nil {
		list = withPartialNodes(list, where)
	}

	pending := list.Pending()
	if len(pending) > 0 {
		v.Summary = prose.Count(len(pending), "patch") + " can be installed"
		if c.InList {
			v.Summary += ": " + prose.UpToThree(judge.CountPatches(list).Names)
		}
		v.Summary += "." + partlyInstalled(pending)
		v.Next = model.Offer("To install, type %s.", c.ScheduleOr(c.Command("patch", "install")))
	}

	shown := pending
	if r.Has("all") {
		shown = list.Patches
		locationsUnknown := slices.ContainsFunc(shown, func(p kato.Patch) bool { return !p.Nodes })
		if locationsUnknown {
			return model.Verdict{Outcome: model.Succeeded, Whole: true, Report: patchTable(shown),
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
		v.AddRemark(old, model.Advise("To see more of that, type %s.", model.Typed("run "+run)))
		return v.WithSummary()
	}

	return v
}

// withPartialNodes adds the nodes to those patches of a list that, according to a second list, only some of their nodes have.
func withPartialNodes(list, where kato.PatchList) kato.PatchList {
	where.Patches = slices.DeleteFunc(slices.Clone(where.Patches), func(p kato.Patch) bool { return len(p.InstalledOn) == 0 })
	return withNodes(list, where)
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
