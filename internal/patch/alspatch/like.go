package alspatch

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// With --like, kato is called once for each patch that an earlier run has proved. Without a name, kato would also install a patch
// that is published a moment before the call.

var likeFlag = model.Flag{Name: model.FlagLike, Kind: model.KindRun, Label: "The same as run",
	Help: "install exactly the patches that this successful run installed"}

// chooseProved returns those of the missing patches that the run has proved, in kato's order. It stops the plan if kato doesn't
// offer one of the proved patches.
func chooseProved(p *model.Plan, c model.Cluster, lists patchLists, missing []kato.Patch, target string) (_ []kato.Patch, stop bool) {
	if !checkRelease(p, c) {
		return nil, true
	}

	var gone, absent, others []string
	proved := c.Like.Software()
	for _, one := range proved {
		_, waiting := lists.waiting.Find(one.Name)
		if known, listed := lists.find(one.Name); !listed {
			gone = append(gone, one.Name)
		} else if !slices.Contains(patchNames(missing), one.Name) {
			absent = append(absent, notMissing(c, known, target, waiting))
		}
	}

	if len(gone) > 0 {
		p.Findings.Stop("kato on @"+c.Name+" doesn't offer "+prose.List(gone)+", which run "+c.Like.Run+" installed",
			model.Offer("To fetch the current list of patches, type %s.", c.Command("patch", "update")))
		return nil, true
	}

	chosen := slices.DeleteFunc(slices.Clone(missing), func(pt kato.Patch) bool {
		other := !slices.Contains(proved, model.Software{Name: pt.Name})
		if other {
			others = append(others, pt.Name)
		}
		return other
	})

	if len(others) > 0 {
		p.Notes = append(p.Notes, "Not part of run "+c.Like.Run+", and still missing afterwards: "+prose.List(others))
	}

	if len(chosen) == 0 {
		p.Nothing = prose.UpToThree(absent)
	} else if len(absent) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-skipped", Volatile: true, Text: "Left out: " + prose.UpToThree(absent)})
	}

	return chosen, false
}

// checkRelease stops a plan if the patches were proved on another release, because a patch of the same name has other code there.
func checkRelease(p *model.Plan, c model.Cluster) (ok bool) {
	for version := range c.Like.Releases {
		switch {
		case version == "" || c.Version == "":
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-release",
				Text: "It is unknown whether run " + c.Like.Run + " was on the same version of kato"})
		case !isSameRelease(version, c.Version):
			p.Findings.Stop("@"+c.Name+" has kato "+c.Version+", and run "+c.Like.Run+" installed its patches on kato "+version,
				model.Offer("Name a run on the same version. To see this cluster's own patches, type %s.",
					c.Command("patch", "status")).NeedingOtherWords())
			return false
		}
	}

	return true
}

// isSameRelease compares two versions of kato without the numbers of their builds.
func isSameRelease(a, b string) bool {
	withoutBuild := func(version string) []string {
		numbers := strings.Split(version, ".")
		return numbers[:min(len(numbers), 3)]
	}
	return slices.Equal(withoutBuild(a), withoutBuild(b))
}

// goesOneByOne reports whether kato is called for each patch, and restarts roles each time. Otherwise one call covers all.
func goesOneByOne(c model.Cluster, p model.Plan) bool {
	return c.Like != nil || c.Tested != nil || len(skipped.Of(p)[model.Unapproved]) > 0
}

// patchSteps returns the calls of kato on a node. The last has the key of id, and the keys of the others begin with that key.
func patchSteps(id model.StepID, node string, r model.Request, c model.Cluster, p model.Plan, patches []kato.Patch) (steps []model.Step) {
	if !goesOneByOne(c, p) {
		return []model.Step{id.Step(node, patchArgv(r, c))}
	}

	for i, pt := range patches {
		own := model.StepID{Key: id.Key + ":" + pt.Name, Label: id.Label + " for " + pt.Name}
		r.Args = []string{pt.Name}
		if i == len(patches)-1 {
			own.Key = id.Key
		}
		steps = append(steps, own.Step(node, patchArgv(r, c)))
	}

	return steps
}

// lastCall returns the result of the last of the calls of patchSteps that has begun, or else of the first.
func lastCall(rs model.Results, id model.StepID) (last model.Result, ran bool) {
	for _, r := range rs {
		if (r.Key == id.Key || strings.HasPrefix(r.Key, id.Key+":")) && (!ran || !r.NotBegun) {
			last, ran = r, true
		}
	}
	return last, ran
}

// warnOfRepeatedRestarts warns of the roles that several of the patches restart.
func warnOfRepeatedRestarts(p *model.Plan, patches []kato.Patch) {
	count := map[string]int{}
	for _, pt := range patches {
		for _, role := range pt.Roles {
			count[role]++
		}
	}

	var roles []string
	for _, on := range p.Roles {
		if count[on.Role] > 1 {
			roles = append(roles, on.Role)
		}
	}

	if len(roles) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-restarts",
			Text: "The patches are installed one by one. These roles restart more than once: " + prose.UpToThree(prose.Unique(roles))})
	}
}

// checkBetweenCalls says why the next call of kato must not follow yet, and whether waiting may help. The roles that ran before the
// run have to run again.
func checkBetweenCalls(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	if after.Key == stepFirst.Key {
		return checkFirstDEA(c, p, after, rs)
	}

	r, _ := rs.Find(after.ResultKey(), after.Node)
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}

	status, unread := probe.ReadStatus(c, rs, probe.RolesID)
	if unread != nil {
		return unread.Error(), true
	}

	down, moving := probe.NotRunning(status, slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool {
		was := p.Before[on.Subject()].Value
		return was != "" && was != "running"
	}))

	if len(down)+len(moving) == 0 {
		return "", false
	}
	return prose.List(append(down, moving...)), len(down) == 0
}
