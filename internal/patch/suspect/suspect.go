// Package suspect keeps a bad update from spreading. The versions or ALS patches that a machine got are suspect if that machine
// failed in the same run. Runs leave suspect versions out. A run whose request no person saw stops at a suspect patch.
// The package is pure.
//
// A suspect version is one more reason to hold an update back: Hold lists the versions, and apt plans without them.
package suspect

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

const (
	// FindingKey is the key of the finding that a plan installs a suspect update.
	FindingKey = "suspect"
	// FindingHeldBack is the key of the finding that a plan leaves a suspect update out.
	FindingHeldBack = "suspect-held"
	// keyTrial is the key of the finding that a plan tries an unproven version again.
	keyTrial = "suspect-trial"
)

// Update is an open item about suspect versions or patches, as it concerns the plans of one cluster.
type Update struct {
	machine.ClusterItem
	// Where names the failed host for that cluster's readers, such as "web1" or "web1 of @staging".
	Where string
	// Host is the name of the failed host in that cluster, or "" if the cluster doesn't list it.
	Host string
}

// Hold says which suspect versions, with which a host has failed, a request leaves out, and which it may install. installs is true if the
// request is a patch. Two kinds of request may install a suspect version, if a person sees the warning: a request that names the package,
// and a retry that begins with a failed host which still has the version.
// Any patch may install a probably innocent version as a trial, if the host that failed with it gets it first.
func Hold(r model.Request, c model.Cluster, updates []Update, installs bool) (suspects model.Suspects) {
	var allowed map[string]bool
	if installs {
		if isTyped := !c.Scheduled && !c.Unattended; isTyped {
			allowed, suspects.Unpins = allowedVersions(r, c, updates)
		}
		suspects.Trials = trialHostsByVersion(r, c, updates)
		maps.DeleteFunc(suspects.Trials, func(version, _ string) bool { return allowed[version] })
	}

	for _, update := range updates {
		suspects.Restarts = append(suspects.Restarts, update.failedRestarts(r, c, installs)...)
		seesWarning := c.IsSeen(FindingKey, update.Run)
		for _, version := range update.Subjects {
			// A package is written "NAME VERSION". The name of an ALS patch has no space.
			name, number, isPackage := strings.Cut(version, " ")
			software := model.Software{Name: name, Version: number}
			isAllowed := isPackage && allowed[version] && seesWarning
			// Trials maps a version to the host that has to get it first.
			isTrial := suspects.Trials[version] != ""
			if isAllowed || isTrial {
				suspects.Allowed = append(suspects.Allowed, software)
			} else if isPackage {
				suspects.Held = append(suspects.Held, software)
			}
		}
	}

	// A version that one update allows and another holds stays held.
	suspects.Held = model.SortedSoftware(suspects.Held)
	isHeld := func(software model.Software) bool { return slices.Contains(suspects.Held, software) }
	suspects.Allowed = slices.DeleteFunc(model.SortedSoftware(suspects.Allowed), isHeld)
	return suspects
}

// allowedVersions returns the suspect versions that a patch which a person typed may install after a warning. That is allowed if the
// request names the package, or if it retries the failed run and begins with the failed host. unpins is true if the patch may also
// override the apt pins that an undo left on the hosts.
func allowedVersions(r model.Request, c model.Cluster, updates []Update) (allowed map[string]bool, unpins bool) {
	allowed = map[string]bool{}
	unpins = r.NamesPackages() && !c.History.Rolls.Retry
	isNamed := func(version string) bool {
		name := withoutArchitecture(machine.PackageOf(version))
		return slices.ContainsFunc(r.Args, func(arg string) bool { return withoutArchitecture(arg) == name })
	}

	for _, update := range updates {
		if !update.IsAboutPackages() || !c.IsSeen(FindingKey, update.Run) {
			continue
		}

		// A run that only restarted services (old code) didn't install the versions, so its retry doesn't install them either.
		retriesItsRun := slices.Contains(c.History.Rolls.Continued, update.Run) && !update.IsAboutOldCode()
		switch {
		case unpins && slices.ContainsFunc(update.Subjects, isNamed):
			// The named package may need the others that the same run installed.
			for _, version := range update.Subjects {
				allowed[version] = true
			}
		case retriesItsRun && beginsWith(r, c, update.FailedHost):
			for _, version := range update.OnFailedHost() {
				if !wasUndoneSince(updates, update, version) {
					allowed[version] = true
				}
			}
			unpins = r.NamesPackages()
		}
	}

	return allowed, unpins
}

// wasUndoneSince reports whether a person took a version off a healthy host after a failure had made it suspect. No retry installs
// such a version again.
func wasUndoneSince(updates []Update, failure Update, version string) bool {
	return slices.ContainsFunc(updates, func(u Update) bool {
		isLaterUndo := u.Blame.Passed && u.Since.After(failure.Since)
		return isLaterUndo && slices.Contains(u.Subjects, version)
	})
}

// failedRestarts returns the service restarts that a plan leaves out, because a host failed when it restarted them with this update.
// installs is true if the request is a patch. There is one exception: if a patch begins with the failed host, and that host seems to work
// with a version now, the restarts for that version are planned. The run still leaves them out unless the failed host stays healthy.
func (u Update) failedRestarts(r model.Request, c model.Cluster, installs bool) []baseline.FailedRestart {
	restarts := failedhost.FailedRestarts(u.ClusterItem, c.Name, u.Where)
	// Host is empty if the failed host isn't in this cluster.
	hostWorks := u.Host != "" && failedhost.Works(u.ClusterItem)
	isTried := installs && hostWorks && beginsWith(r, c, u.Host)
	if !isTried {
		return restarts
	}

	installed := u.OnFailedHost()
	return slices.DeleteFunc(restarts, func(restart baseline.FailedRestart) bool { return slices.Contains(installed, restart.Version) })
}

// withoutArchitecture returns the name of a package without a suffix such as ":amd64".
func withoutArchitecture(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

// beginsWith reports whether the roll of a request has to bring a failed host back before it works on any other node.
func beginsWith(r model.Request, c model.Cluster, failedHost string) bool {
	choice, err := roll.Choose(r, c)
	return err == nil && !choice.Excludes(failedHost) && roll.PendingWork(c, failedHost).IsOut()
}

// Among returns those of the suspect updates that a plan installs, each reduced to the versions or ALS patches in the plan.
// It also works for a plan that is stopped.
func Among(p model.Plan, updates []Update) []Update {
	// Nothing is set if the plan has nothing to do.
	if len(updates) == 0 || p.Nothing != "" {
		return nil
	}

	planned := p.PatchNames()
	if p.Updates != nil {
		for _, pkg := range p.Updates.Packages {
			planned = append(planned, model.Software{Name: pkg.Name, Version: pkg.New}.String())
		}
	}
	return reducedTo(planned, updates)
}

// reducedTo returns the updates that contain some of these versions or patches, each without its other subjects.
func reducedTo(subjects []string, updates []Update) (reduced []Update) {
	for _, u := range updates {
		// Release removes the subjects for which the function is true.
		u.Release(func(version string) bool { return !slices.Contains(subjects, version) })
		if len(u.Subjects) > 0 {
			reduced = append(reduced, u)
		}
	}
	return reduced
}

// Note warns approvers of suspect updates, with which a host has failed: those that a plan installs, and those that it leaves out.
// The warnings come before the plan's other findings. It stops the plan if it contains a suspect update that it must not install.
func Note(p *model.Plan, c model.Cluster, updates []Update) {
	_, isStopped := p.Stopped()
	held := reducedTo(p.FactByKey(model.FactHeldBack).Items(), updates)
	if len(held) > 0 && !isStopped {
		finding := warning(FindingHeldBack, held)
		finding.Fix = finding.Fix.And(openitem.HowToRelease(c.Name, held[0].Subjects))
		p.Findings = slices.Insert(p.Findings, 0, finding)
	}

	// Probably innocent versions that the plan tries again get a warning of their own, and aren't among planned.
	planned := noteTrials(p, c, Among(*p, updates))
	if len(planned) == 0 {
		return
	}

	finding := warning(FindingKey, planned)
	if planned[0].IsAboutPackages() {
		finding.Text += ". This run installs " + prose.UpToThree(planned[0].Subjects) + " anyway"
	}

	forbidden := slices.IndexFunc(planned, func(u Update) bool { return !mayInstall(c, u) })
	if forbidden >= 0 {
		finding.Level = model.Stop
		finding.Text = planned[forbidden].Clause() + ". Nothing was installed"
		finding.Fix = planned[forbidden].HowToResume()
		p.Findings = nil // The other findings may offer to skip the failed host, which would spread the update.
	}

	p.Findings = slices.Insert(p.Findings, 0, finding)
}

// mayInstall reports whether a plan may contain a suspect update. It may contain an ALS patch if a person sees the warning, and package
// versions unless they are held back. A version that is held back gets into a plan only if a node's apt ignored that.
func mayInstall(c model.Cluster, u Update) bool {
	if !u.IsAboutPackages() {
		return c.IsSeen(FindingKey, u.Run)
	}

	isHeld := slices.ContainsFunc(c.Suspects.Held, func(held model.Software) bool { return slices.Contains(u.Subjects, held.String()) })
	return !isHeld
}

// warning returns a finding that describes the first of some updates. Its subjects are the runs of all of them.
func warning(key string, updates []Update) model.Finding {
	finding := model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: prose.Capitalized(updates[0].Clause()),
		Fix: model.Advise("To see what happened, type %s.", model.Typed("run "+updates[0].Run))}
	for _, u := range updates {
		finding.Subjects = append(finding.Subjects, u.Run)
	}
	return finding
}

// Clause says that the update is suspect, and which host failed with it.
func (u Update) Clause() string { return openitem.SuspectClause(u.Item, u.Blame.Passed, u.Where) }

// HowToResume says how to go on with a run that the update stopped.
func (u Update) HowToResume() model.Advice {
	if u.IsAboutPackages() {
		return model.Advise("To see what happened, type %s. A new request installs the other updates.", model.Typed("run "+u.Run))
	}
	return model.Advise("Repair %s, then type %s. If the patch isn't to blame, %s releases it.", u.Where, model.Typed("retry "+u.Run),
		model.Typed("acknowledge "+u.Run))
}

// Stops reports whether a plan is stopped because of a suspect patch.
func Stops(p model.Plan) bool {
	finding, _ := p.Stopped()
	return finding.Key == FindingKey
}
