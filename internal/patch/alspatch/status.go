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

// oldCodeChecks returns the probes that show whether the roles on record still run old code. If a record isn't sure that its patches
// were installed, the list of patches by node is read too.
func oldCodeChecks(_ model.Request, c model.Cluster) ([]model.Step, error) {
	checks := oldcode.Probes(c)
	isAnyUnsure := slices.ContainsFunc(c.History.OldCode, func(old model.OldCode) bool { return old.Unsure })
	if isAnyUnsure {
		checks = append(checks, patchNodesProbe(c, probe.PatchNodesID)...)
	}
	return checks, nil
}

// partlyInstalled returns a sentence for each waiting patch that some nodes already have, or one sentence that counts them if they
// are many. Each sentence begins with a space.
func partlyInstalled(waiting []kato.Patch) (text string) {
	const maxNamed = 3
	const maxNameLength = 100
	partly := installedSomewhere(waiting)
	if len(partly) > maxNamed {
		return fmt.Sprintf(" %d of them are already installed on some nodes.", len(partly))
	}

	for _, patch := range partly {
		text += fmt.Sprintf(" %s is installed on %s, and missing on %s.", printed.Printable(patch.Name, maxNameLength),
			prose.UpToThree(patch.InstalledOn), prose.UpToThree(patch.MissingOn))
	}
	return text
}

// installedSomewhere returns the patches that at least one node is known to have.
func installedSomewhere(patches []kato.Patch) (installed []kato.Patch) {
	for _, patch := range patches {
		if len(patch.InstalledOn) > 0 {
			installed = append(installed, patch)
		}
	}
	return installed
}

// judgePatchStatus returns the verdict of `patch status`: which patches are waiting, a table of them, and the data for the cluster's
// health. It also mentions roles that still run old code.
func judgePatchStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	list, err := probe.PatchesIn(rs, probe.PatchesID)
	if err != nil {
		partial := probe.PartialVerdict(err, prose.Count(len(list.Patches), "patch"), model.Verdict{Report: patchTable(list.Patches)})
		// Advice that only says to read the output gets a likely cause added.
		if partial.Next.Generic {
			partial.Next = model.Advise("Read the output of this run. If kato couldn't fetch the list of patches, type %s.",
				c.Command("patch", "update"))
		}
		return partial
	}

	v := model.Verdict{Outcome: model.Succeeded, Summary: "No patches are waiting.", Whole: true}
	if byNode, err := probe.ReadPatches(c, rs, probeLocations); err == nil {
		list = withPartialNodes(list, byNode)
	}

	pending := list.Pending()
	if len(pending) > 0 {
		v.Summary = prose.Count(len(pending), "patch") + " can be installed"
		// The summary is shown in a list of clusters, without its table, so it names the patches.
		if c.InList {
			v.Summary += ": " + prose.UpToThree(judge.CountPatches(list).Names)
		}
		v.Summary += "." + partlyInstalled(pending)
		v.Next = model.OfferTo("install", c.ScheduleOr(c.Command("patch", "install")))
	}

	shown := pending
	if r.Has("all") {
		shown = list.Patches
		// Nodes is true if kato reports on which nodes a patch is.
		locationsUnknown := slices.ContainsFunc(shown, func(p kato.Patch) bool { return !p.Nodes })
		if locationsUnknown {
			return model.Verdict{Outcome: model.Succeeded, Whole: true, Report: patchTable(shown),
				Summary: "kato knows " + prose.Count(len(shown), "patch") + ", but doesn't say which are installed."}
		}
	}

	v.Report = patchTable(shown)
	// kato's own count of patches differs from its list.
	if mismatch := list.Mismatch(); mismatch != "" {
		v.Summary += " " + mismatch + "."
		v.Report += "\n" + prose.Capitalized(mismatch) + "; alsbot uses the list.\n"
	}

	v.Data.Patches = judge.CountPatches(list)
	v.Data.PatchInventory = judge.PatchInventory(list, kato.PatchList{})
	v.Concern = v.Data.Patches.Urgent > 0 || list.Mismatch() != ""

	if oldCode, run := oldcode.Summary(c.History.OldCode); oldCode != "" {
		v = v.WithAccount()
		v.AddRemark(oldCode, model.AdviseTo("see more of that", model.Typed("run "+run)))
		return v.WithSummary()
	}

	return v
}

// withPartialNodes adds the nodes to those patches of a list that, according to the list byNode, only some of their nodes have.
func withPartialNodes(list, byNode kato.PatchList) kato.PatchList {
	byNode.Patches = installedSomewhere(byNode.Patches)
	return withNodes(list, byNode)
}

// patchTable lists patches, with one line for each of their properties.
func patchTable(patches []kato.Patch) string {
	var b strings.Builder
	writeProperty := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "  %s: %s\n", name, value)
		}
	}

	for _, patch := range patches {
		fmt.Fprintf(&b, "%s: %s\n", patch.Name, patch.Description)
		writeProperty("severity", patch.Severity)
		writeProperty("roles affected", prose.List(patch.Roles))
		if patch.Nodes {
			fmt.Fprintf(&b, "  installed on: %s\n  missing on: %s\n", prose.ListOrNone(patch.InstalledOn),
				prose.ListOrNone(patch.MissingOn))
		}
	}

	return b.String()
}

func patchNames(patches []kato.Patch) (names []string) {
	for _, patch := range patches {
		names = append(names, patch.Name)
	}
	return names
}
