package suspect

import (
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file lets a run install unproven versions first on the hosts that failed with them.

// trialHostsByVersion returns the unproven versions that a request may install as a trial. Such a version was part of a failed run, but
// is probably innocent. Each maps to the host that failed with it, which has to get it first. That host must work, and be part of the
// request. A run that already has a plan tries versions only on the hosts that this plan put first.
func trialHostsByVersion(r model.Request, c model.Cluster, updates []Update) map[string]string {
	hostOf := map[string]string{}
	isBound := roll.IsBound(c)
	// The loop goes backward, so that the oldest update with a version decides.
	for _, update := range slices.Backward(updates) {
		unproven := failedhost.Unproven(update.ClusterItem)
		hostWorks := !update.Blame.Silent && failedhost.Works(update.ClusterItem)
		if len(unproven) == 0 || !hostWorks {
			continue
		}
		if isBound && !slices.Contains(c.Planned.Roll.First, update.Host) {
			continue
		}

		choice, _ := roll.Choose(r, c) // The operation refuses a wrong choice.
		if slices.Contains(choice.Nodes, update.Host) {
			for _, version := range unproven {
				hostOf[version] = update.Host
			}
		}
	}

	// A version gets no trial if any other failure still counts it as suspect.
	for _, update := range updates {
		unproven := failedhost.Unproven(update.ClusterItem)
		for _, version := range update.Subjects {
			if !slices.Contains(unproven, version) {
				delete(hostOf, version)
			}
		}
	}

	return hostOf
}

// WithoutFailedTrials checks the trials of a plan. A trial installs a probably innocent (unproven) version, first on the host that failed
// with it. The plan may not manage that, for example because the host is unreachable, or is no longer offered the version.
// In next, such versions no longer count as unproven, so that they are held back.
// If changed is true, the caller has to plan again with next.
func WithoutFailedTrials(p model.Plan, c model.Cluster, updates []Update) (next []Update, changed bool) {
	_, isStopped := p.Stopped()
	next = slices.Clone(updates)
	for _, update := range Among(p, updates) {
		for _, version := range update.Subjects {
			host := c.Suspects.Trials[version]
			// The version isn't on trial, or its trial is on another host.
			if host == "" || host != update.Host {
				continue
			}

			goesFirst := !isStopped && p.Roll != nil && slices.Contains(p.Roll.First, host)
			getsVersion := slices.ContainsFunc(p.Updates.On(host), func(pkg changelog.Package) bool { return pkg.Name+" "+pkg.New == version })
			willHaveVersion := getsVersion || slices.Contains(update.OnFailedHost(), version)
			if goesFirst && willHaveVersion {
				continue
			}

			changed = true
			isThisVersion := func(other string) bool { return other == version }
			for i := range next {
				next[i].Blame.Unproven = slices.DeleteFunc(slices.Clone(next[i].Blame.Unproven), isThisVersion)
			}
		}
	}

	return next, changed
}

// noteTrials warns that a plan tries some probably innocent versions of a failed run again, first on the hosts that failed with them.
// planned contains the suspect updates that the plan installs, and the result contains the same without those versions.
func noteTrials(p *model.Plan, c model.Cluster, planned []Update) (others []Update) {
	isTrial := func(version string) bool {
		_, hasHost := c.Suspects.Trials[version]
		return hasHost
	}

	var versions, hosts []string
	for _, update := range planned {
		for _, version := range update.Subjects {
			if isTrial(version) {
				versions = append(versions, version)
				hosts = append(hosts, c.Suspects.Trials[version])
			}
		}

		// Release removes those versions from this copy of the update.
		update.Release(isTrial)
		if len(update.Subjects) > 0 {
			others = append(others, update)
		}
	}

	if len(versions) > 0 {
		p.Findings = slices.Insert(p.Findings, 0, model.Finding{Level: model.Warn, Key: keyTrial, Volatile: true,
			Text: failedhost.TheUpdate(prose.Unique(versions)) + " was part of a failed run, so it is tried on " +
				prose.Series(prose.Unique(hosts)) + " first"})
	}

	return others
}
