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

// With --like, kato is called once for each patch that an earlier run proved. Without a name, kato would also install a patch
// that is published a moment before the call.

var likeFlag = model.Flag{Name: model.FlagLike, Kind: model.KindRun, Label: "The same as run",
	Help: "install exactly the patches that this successful run installed"}

// chooseProved chooses the patches for `patch install --like RUN`: those of the missing patches that the earlier run installed, in kato's
// order. It stops the plan if kato doesn't offer one of that run's patches, or if that run was on another release.
// target is the one node to patch, or "" for all.
func chooseProved(p *model.Plan, c model.Cluster, lists patchLists, missing []kato.Patch, target string) (_ []kato.Patch, stop bool) {
	if !checkRelease(p, c) {
		return nil, true
	}

	// needless gets a clause for each patch of the earlier run that isn't missing here.
	var notOffered, needless []string
	proved := c.Like.Software()
	for _, software := range proved {
		patch, listed := lists.find(software.Name)
		if !listed {
			notOffered = append(notOffered, software.Name)
		} else if !slices.Contains(patchNames(missing), software.Name) {
			_, isWaiting := lists.waiting.Find(software.Name)
			needless = append(needless, notMissing(c, patch, target, isWaiting))
		}
	}

	if len(notOffered) > 0 {
		p.Findings.Stop("kato on @"+c.Name+" doesn't offer "+prose.List(notOffered)+", which run "+c.Like.Run+" installed",
			model.OfferTo("fetch the current list of patches", c.Command("patch", "update")))
		return nil, true
	}

	var chosen []kato.Patch
	var others []string
	for _, patch := range missing {
		if slices.Contains(proved, model.Software{Name: patch.Name}) {
			chosen = append(chosen, patch)
		} else {
			others = append(others, patch.Name)
		}
	}

	if len(others) > 0 {
		p.Notes = append(p.Notes, "Not part of run "+c.Like.Run+", and still missing afterwards: "+prose.List(others))
	}

	if len(chosen) == 0 {
		p.Nothing = prose.UpToThree(needless)
	} else if len(needless) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-skipped", Volatile: true,
			Text: "Left out: " + prose.UpToThree(needless)})
	}

	return chosen, false
}

// checkRelease stops a plan, and returns false, if the run that --like names installed its patches on another release of kato.
// A patch of the same name has other code there. If either release is unknown, it only warns.
func checkRelease(p *model.Plan, c model.Cluster) (ok bool) {
	for version := range c.Like.Releases {
		switch {
		case version == "" || c.Version == "":
			p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-release",
				Text: "It is unknown whether run " + c.Like.Run + " was on the same version of kato"})
		case !isSameRelease(version, c.Version):
			p.Findings.Stop("@"+c.Name+" has kato "+c.Version+", and run "+c.Like.Run+" installed its patches on kato "+version,
				model.Advise("Name a run on the same version.").
					And(model.OfferTo("see this cluster's own patches", c.Command("patch", "status")).NeedingOtherWords()))
			return false
		}
	}

	return true
}

// isSameRelease compares two versions of kato without the numbers of their builds.
func isSameRelease(a, b string) bool {
	const releaseNumbers = 3 // The version 1.1.0.19 is build 19 of the release 1.1.0.
	withoutBuild := func(version string) []string {
		numbers := strings.Split(version, ".")
		return numbers[:min(len(numbers), releaseNumbers)]
	}
	return slices.Equal(withoutBuild(a), withoutBuild(b))
}

// goesOneByOne reports whether kato is called for each patch, and restarts roles each time. That is so if the run must install only
// certain patches: with --like, with --tested-on, or if a patch is new since the request. Otherwise one call covers all patches.
func goesOneByOne(c model.Cluster, p model.Plan) bool {
	return c.Like != nil || c.Tested != nil || len(skipped.Of(p)[model.Unapproved]) > 0
}

// patchSteps returns the steps that call kato on a node: one for each patch, or one for all. The last step has the key of id, and the
// keys of the others begin with that key.
func patchSteps(id model.StepID, node string, r model.Request, c model.Cluster, p model.Plan, patches []kato.Patch) (steps []model.Step) {
	if !goesOneByOne(c, p) {
		return []model.Step{id.Step(node, patchArgv(r, c))}
	}

	for i, patch := range patches {
		stepID := model.StepID{Key: id.Key + ":" + patch.Name, Label: id.Label + " for " + patch.Name}
		if i == len(patches)-1 {
			stepID.Key = id.Key
		}

		r.Args = []string{patch.Name}
		steps = append(steps, stepID.Step(node, patchArgv(r, c)))
	}

	return steps
}

// lastCall returns the result of the last call of kato that began, or the first result if none began. A run may call kato once for each
// patch, in steps whose keys begin with the key of id. ran is false if none of those steps has a result.
func lastCall(rs model.Results, id model.StepID) (last model.Result, ran bool) {
	for _, result := range rs {
		isCall := result.Key == id.Key || strings.HasPrefix(result.Key, id.Key+":")
		if !isCall {
			continue
		}

		if !ran || !result.NotBegun {
			last = result
			ran = true
		}
	}
	return last, ran
}

// warnOfRepeatedRestarts warns of the roles that several of the patches restart.
func warnOfRepeatedRestarts(p *model.Plan, patches []kato.Patch) {
	patchesByRole := map[string]int{}
	for _, patch := range patches {
		for _, role := range patch.Roles {
			patchesByRole[role]++
		}
	}

	var roles []string
	for _, affected := range p.Roles {
		if patchesByRole[affected.Role] > 1 {
			roles = append(roles, affected.Role)
		}
	}

	if len(roles) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "like-restarts",
			Text: "The patches are installed one by one. These roles restart more than once: " + prose.UpToThree(prose.Unique(roles))})
	}
}

// checkBetweenCalls decides whether a run that calls kato several times may go on after the step after. It says why not, or returns "".
// waits is true if waiting may help. The roles that were running before the run have to be running again.
func checkBetweenCalls(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	if after.Key == stepFirst.Key {
		return checkFirstDEA(c, p, after, rs)
	}

	result, _ := rs.Find(after.ResultKey(), after.Node)
	if complaint := kato.Complaint(result.Output); complaint != "" {
		return complaint, false
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		return err.Error(), true
	}

	// A role whose earlier state is unknown has to run too.
	var mustRun []model.RoleOnNode
	for _, role := range p.Roles {
		if before := p.Before[role.Subject()].Value; before == "" || before == "running" {
			mustRun = append(mustRun, role)
		}
	}

	// Waiting helps only if all these roles are still changing their state (moving), and none is down.
	down, moving := probe.NotRunning(status, mustRun)
	if len(down)+len(moving) == 0 {
		return "", false
	}
	return prose.List(append(down, moving...)), len(down) == 0
}
