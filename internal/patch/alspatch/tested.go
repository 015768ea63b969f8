package alspatch

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file keeps an installation to the patches that are tested, and to those of its first plan.

// InventoryProbes returns the reads of a cluster that --tested-on names.
func InventoryProbes(c model.Cluster) []model.Step {
	return append(patchNodesProbe(c, probe.PatchNodesID),
		probe.Kato(c, probe.PatchesID, "patch", "status"), probe.Kato(c, probe.AllPatchesID, "patch", "status", "--all"))
}

// isBound reports whether an installation may have only the patches of its first plan. One that appears or passes later waits for
// the next request.
func isBound(r model.Request, c model.Cluster) bool {
	return r.Operation == opInstallName && c.Like == nil && c.Planned != nil && len(c.Planned.Steps) > 0 && (c.Later || c.Tested != nil)
}

// narrow returns those of the waiting patches that the run's first plan and --tested-on allow, and notes the others in the plan.
func narrow(p *model.Plan, r model.Request, c model.Cluster, waiting []kato.Patch) (chosen []kato.Patch, err error) {
	bound := isBound(r, c)
	if len(waiting) == 0 || c.Tested == nil && !bound {
		return waiting, nil
	}

	out := skipped.List{}
	var planned, failed []string
	if bound {
		planned = c.Planned.PatchNames()
	}

	for _, patch := range waiting {
		why := trialOf(c, patch.Name, bound)
		if bound && !slices.Contains(planned, patch.Name) {
			why = cmp.Or(skipped.Of(*c.Planned).Why(patch.Name), why, model.Unapproved)
		} else if bound && why != "" {
			failed = append(failed, patch.Name)
		}

		if why == "" {
			chosen = append(chosen, patch)
		} else {
			out.Add(why, patch.Name)
		}
	}

	if len(failed) > 0 && !c.Later {
		return nil, c.Tested.NoLonger(failed)
	}

	if c.Later && bound {
		for _, name := range slices.Concat(skipped.Of(*c.Planned)[model.NotMissing], planned) {
			if !slices.Contains(patchNames(waiting), name) {
				out.Add(model.NotMissing, name)
			}
		}
	}

	if !bound && c.Tested.Known && !hasSameKato(c) {
		p.Findings.Warn("@"+c.Tested.On+" isn't known to have the same version of kato, so its patches don't count", model.Advice{})
	}

	out.Note(p, c, installer(r, c, out))
	switch {
	case len(chosen) > 0:
	case bound:
		p.Nothing = skipped.NothingLeft
	default:
		p.Nothing = c.Tested.Nothing()
	}

	return chosen, nil
}

// hasSameKato reports whether the cluster of --tested-on has this cluster's release. A patch of the same name has other code elsewhere.
func hasSameKato(c model.Cluster) bool {
	version := testedRelease(c.Tested)
	return version != "" && isSameRelease(version, c.Version)
}

func testedRelease(t *model.Tested) string {
	return cmp.Or(slices.Collect(maps.Keys(t.Releases))...)
}

// trialOf returns why a patch isn't tested, or "". The first plan of a bound run has compared the releases.
func trialOf(c model.Cluster, name string, bound bool) model.Omission {
	switch t := c.Tested; {
	case t == nil, bound && t.Releases == nil:
		return ""
	case !bound && t.Known && !hasSameKato(c):
		return model.Untested
	default:
		return t.Explain(testedRelease(t), model.Software{Name: name})
	}
}

// installer returns the commands that install patches which a request has left out. kato takes one name, or installs all.
func installer(r model.Request, c model.Cluster, out skipped.List) skipped.Installer {
	return func(names []string) model.Typed {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return out.Why(name) == model.NotMissing })
		if len(names) == 0 {
			return ""
		}

		again := model.Request{Operation: r.Operation, Cluster: c.Name, Flags: map[string][]string{}}
		for _, flag := range patchFlags {
			if r.Has(flag.Name) {
				again.Flags[flag.Name] = r.Flags[flag.Name]
			}
		}

		if len(names) == 1 || len(out[model.Harmful]) > 0 {
			again.Args = names[:1]
		}
		return model.Typed(again.Command())
	}
}

// remarkOnOmitted repeats in a result what its plan has left out, because people may take the cluster for up to date.
func remarkOnOmitted(end *judge.Wording, p model.Plan) {
	for _, f := range p.Findings {
		if skipped.IsKey(f.Key) {
			end.More += " " + prose.Sentence(f.Text)
			end.Next = end.Next.And(f.Fix)
			end.Concern = true
		}
	}
}

// alignNarrowed lets an approval hold for a later plan that installs the same patches or fewer, and restarts no other roles.
// If patches then go one by one and restart a role twice, the finding about that still ends the run.
func alignNarrowed(shown, later model.Plan) model.Plan {
	isOmission := func(f model.Fact) bool { return skipped.IsKey(f.Key) }
	out := skipped.Of(later)
	namesAllDrops := !slices.ContainsFunc(shown.PatchNames(), func(name string) bool {
		return !slices.Contains(later.PatchNames(), name) && out.Why(name) == ""
	})
	follows := isOmission
	if len(out) > 0 && namesAllDrops && staysWithin(shown, later) {
		follows = func(f model.Fact) bool { return isOmission(f) || slices.Contains(factsOfPatches, f.Key) }
		shown.Steps = later.Steps
		shown.Desired = later.Desired
	}

	shown.Facts = slices.Concat(slices.DeleteFunc(slices.Clone(shown.Facts), follows),
		slices.DeleteFunc(slices.Clone(later.Facts), func(f model.Fact) bool { return !follows(f) }))
	return shown
}

// factsOfPatches has the keys of the facts that follow from the list of patches.
var factsOfPatches = []string{"patches", "nodes", "restarting-roles", "old-code-roles"}

// staysWithin reports whether a later plan has no patch, node, role or other command that the shown one lacks.
func staysWithin(shown, later model.Plan) bool {
	others := func(p model.Plan) model.Plan {
		callsKato := func(s model.Step) bool {
			key, _, _ := strings.Cut(s.Key, ":")
			return key == stepPatch.Key || key == stepFirst.Key
		}
		return model.Plan{Steps: slices.DeleteFunc(slices.Clone(p.Steps), callsKato)}
	}
	return model.SameCommands(others(shown), others(later)) && isSubset(later.Roles, shown.Roles) &&
		isSubset(later.PatchNames(), shown.PatchNames()) && isSubset(later.FactByKey("nodes").Items(), shown.FactByKey("nodes").Items())
}

func isSubset[T comparable](some, all []T) bool {
	return !slices.ContainsFunc(some, func(one T) bool { return !slices.Contains(all, one) })
}
