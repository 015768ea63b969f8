package suspect

import (
	"maps"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file lets a run install unproven versions on their victims first.

// trials returns the unproven versions that a request may try, each with its host. A run that has planned its versions already tries
// only on the hosts that its first plan has put first.
func trials(r model.Request, c model.Cluster, all []Update) map[string]string {
	hosts := map[string]string{}
	isBound := roll.IsBound(c)
	for _, u := range slices.Backward(all) {
		unproven := failedhost.Unproven(u.ClusterItem)
		works := !u.Blame.Silent && failedhost.Works(u.ClusterItem)
		if len(unproven) == 0 || !works || isBound && !slices.Contains(c.Planned.Roll.First, u.Host) {
			continue
		}
		if choice, _ := roll.Choose(r, c); slices.Contains(choice.Nodes, u.Host) { // The operation refuses a wrong choice.
			for _, version := range unproven {
				hosts[version] = u.Host
			}
		}
	}

	for _, u := range all {
		maps.DeleteFunc(hosts, func(version, _ string) bool {
			return slices.Contains(u.Subjects, version) && !slices.Contains(failedhost.Unproven(u.ClusterItem), version)
		})
	}

	return hosts
}

// WithoutFailedTrials returns the updates for a second plan, if a plan would give an unproven version to other hosts without trying it
// on its victim. That host may be unfit, or may no longer be offered the version.
func WithoutFailedTrials(p model.Plan, c model.Cluster, all []Update) (next []Update, changed bool) {
	_, isStopped := p.Stopped()
	next = slices.Clone(all)
	for _, u := range Among(p, all) {
		for _, version := range u.Subjects {
			host := c.Suspects.Trials[version]
			if host == "" || host != u.Host {
				continue
			}

			gets := slices.ContainsFunc(p.Updates.On(host), func(one changelog.Package) bool { return one.Name+" "+one.New == version })
			hasTurn := !isStopped && p.Roll != nil && slices.Contains(p.Roll.First, host)
			if hasTurn && (gets || slices.Contains(u.OnFailedHost(), version)) {
				continue
			}

			changed = true
			for i := range next {
				next[i].Blame.Unproven = slices.DeleteFunc(slices.Clone(next[i].Blame.Unproven), func(one string) bool { return one == version })
			}
		}
	}

	return next, changed
}

// withoutTrials names the unproven versions of a plan in a finding, and returns its other suspect updates.
func withoutTrials(p *model.Plan, c model.Cluster, found []Update) (others []Update) {
	var versions, hosts []string
	for _, u := range found {
		u.Release(func(version string) bool {
			host, isTried := c.Suspects.Trials[version]
			if isTried {
				versions, hosts = append(versions, version), append(hosts, host)
			}
			return isTried
		})
		if len(u.Subjects) > 0 {
			others = append(others, u)
		}
	}

	if len(versions) > 0 {
		p.Findings = slices.Insert(p.Findings, 0, model.Finding{Level: model.Warn, Key: keyTrial, Volatile: true,
			Text: failedhost.TheUpdate(prose.Unique(versions)) + " was part of a failed run, so it is tried on " +
				prose.Series(prose.Unique(hosts)) + " first"})
	}

	return others
}
