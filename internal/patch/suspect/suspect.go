// Package suspect keeps a bad update from spreading. The versions or ALS patches that a machine got are suspect if that machine,
// the victim, has failed in the same run. Runs leave suspect versions out. A run that nobody has seen stops at a suspect patch.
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
	// FindingHeldBack is the key of the finding that a plan leaves one out.
	FindingHeldBack = "suspect-held"
	// keyTrial is the key of the finding that a plan tries an unproven one again.
	keyTrial = "suspect-trial"
)

// Update is an open item about suspect versions or patches, as it concerns the plans of one cluster.
type Update struct {
	machine.ClusterItem
	// Where names the victim for that cluster's readers, such as "web1" or "web1 of @staging".
	Where string
	// Host is the victim's name in that cluster, or "" if it has none.
	Host string
}

// Hold says which suspect versions a request leaves out. Two requests may install one, if a person sees the warning:
// one that names the package, and a retry that begins with a victim which still has the version.
// Any request may install an unproven version, if it begins with the victim.
func Hold(r model.Request, c model.Cluster, all []Update, installs bool) (s model.Suspects) {
	isTyped := installs && !c.Scheduled && !c.Unattended
	s.Unpins = isTyped && r.NamesPackages() && !c.History.Rolls.Retry
	names := func(version string) bool {
		return slices.ContainsFunc(r.Args, func(arg string) bool { return bare(arg) == bare(machine.PackageOf(version)) })
	}
	allowed := map[string]bool{}

	for _, u := range all {
		switch {
		case !u.IsAboutPackages() || !isTyped || !c.IsSeen(FindingKey, u.Run):
		case s.Unpins && slices.ContainsFunc(u.Subjects, names): // The package may need others that the same run has installed.
			for _, version := range u.Subjects {
				allowed[version] = true
			}
		case slices.Contains(c.History.Rolls.Continued, u.Run) && beginsWith(r, c, u.FailedHost) && !u.IsAboutOldCode():
			for _, version := range u.OnFailedHost() {
				allowed[version] = allowed[version] || !wasUndoneSince(all, u, version)
			}
			s.Unpins = r.NamesPackages()
		}
	}

	if installs {
		s.Trials = trials(r, c, all)
		maps.DeleteFunc(s.Trials, func(version, _ string) bool { return allowed[version] })
	}

	for _, u := range all {
		s.Restarts = append(s.Restarts, u.failedRestarts(r, c, installs)...)
		for _, version := range u.Subjects {
			name, number, isPackage := strings.Cut(version, " ")
			shouldNotify := !c.IsSeen(FindingKey, u.Run)
			switch one := (model.Software{Name: name, Version: number}); {
			case isPackage && allowed[version] && !shouldNotify, s.Trials[version] != "":
				s.Allowed = append(s.Allowed, one)
			case isPackage:
				s.Held = append(s.Held, one)
			}
		}
	}

	s.Held = model.SortedSoftware(s.Held)
	s.Allowed = slices.DeleteFunc(model.SortedSoftware(s.Allowed), func(one model.Software) bool { return slices.Contains(s.Held, one) })
	return s
}

// wasUndoneSince reports whether a person has taken a version off a healthy host after it became suspect. No retry brings it back.
func wasUndoneSince(all []Update, failure Update, version string) bool {
	return slices.ContainsFunc(all, func(u Update) bool {
		return u.Blame.Passed && u.Since.After(failure.Since) && slices.Contains(u.Subjects, version)
	})
}

// failedRestarts returns the restarts that a plan leaves out. If a patch begins with a victim that seems to work with a version, it
// plans the restarts for that version. The roll still leaves them out unless the victim has passed its turn.
func (u Update) failedRestarts(r model.Request, c model.Cluster, installs bool) []baseline.FailedRestart {
	isTried := installs && u.Host != "" && failedhost.Works(u.ClusterItem) && beginsWith(r, c, u.Host)
	return slices.DeleteFunc(failedhost.FailedRestarts(u.ClusterItem, c.Name, u.Where), func(f baseline.FailedRestart) bool {
		return isTried && slices.Contains(u.OnFailedHost(), f.Version)
	})
}

// bare returns the name of a package without its architecture.
func bare(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

// beginsWith reports whether a roll has to bring a victim back before it works on any other node.
func beginsWith(r model.Request, c model.Cluster, failedHost string) bool {
	choice, err := roll.Choose(r, c)
	return err == nil && !choice.Excludes(failedHost) && roll.PendingWork(c, failedHost).IsOut()
}

// Among returns the updates that a plan installs, each with only those of its versions. It also works for a plan that is stopped.
func Among(p model.Plan, all []Update) []Update {
	if len(all) == 0 || p.Nothing != "" {
		return nil
	}
	planned := p.PatchNames()
	if p.Updates != nil {
		for _, one := range p.Updates.Packages {
			planned = append(planned, model.Software{Name: one.Name, Version: one.New}.String())
		}
	}
	return about(planned, all)
}

// about returns the updates that have some of these versions or patches, each with only those.
func about(subjects []string, all []Update) (found []Update) {
	for _, u := range all {
		u.Release(func(version string) bool { return !slices.Contains(subjects, version) })
		if len(u.Subjects) > 0 {
			found = append(found, u)
		}
	}
	return found
}

// Note gives a plan its first findings: the suspect updates that it installs, and those that it leaves out.
func Note(p *model.Plan, c model.Cluster, all []Update) {
	_, isStopped := p.Stopped()
	if held := about(p.FactByKey(model.FactHeldBack).Items(), all); len(held) > 0 && !isStopped {
		f := warning(FindingHeldBack, held)
		f.Fix = f.Fix.And(openitem.HowToRelease(c.Name, held[0].Subjects))
		p.Findings = slices.Insert(p.Findings, 0, f)
	}

	found := withoutTrials(p, c, Among(*p, all))
	if len(found) == 0 {
		return
	}

	f := warning(FindingKey, found)
	if found[0].IsAboutPackages() {
		f.Text += ". This run installs " + prose.UpToThree(found[0].Subjects) + " anyway"
	}

	if i := slices.IndexFunc(found, func(u Update) bool { return !mayInstall(c, u) }); i >= 0 {
		f.Level = model.Stop
		f.Text = found[i].Clause() + ". Nothing was installed"
		f.Fix = found[i].HowToResume()
		p.Findings = nil // The other findings may offer a way around the victim.
	}

	p.Findings = slices.Insert(p.Findings, 0, f)
}

// mayInstall reports whether a plan may have a suspect update. A version that is held back is in no plan, unless a node's apt has
// ignored that.
func mayInstall(c model.Cluster, u Update) bool {
	if !u.IsAboutPackages() {
		return c.IsSeen(FindingKey, u.Run)
	}
	return !slices.ContainsFunc(c.Suspects.Held, func(one model.Software) bool { return slices.Contains(u.Subjects, one.String()) })
}

func warning(key string, found []Update) model.Finding {
	f := model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: prose.Capitalized(found[0].Clause()),
		Fix: model.Advise("To see what happened, type %s.", model.Typed("run "+found[0].Run))}
	for _, u := range found {
		f.Subjects = append(f.Subjects, u.Run)
	}
	return f
}

// Clause names the update and its victim.
func (u Update) Clause() string { return openitem.SuspectClause(u.Item, u.Blame.Passed, u.Where) }

// HowToResume says how to go on with a run that the update has stopped.
func (u Update) HowToResume() model.Advice {
	if u.IsAboutPackages() {
		return model.Advise("To see what happened, type %s. A new request installs the other updates.", model.Typed("run "+u.Run))
	}
	return model.Advise("Repair %s, then type %s. If the patch isn't to blame, %s releases it.", u.Where, model.Typed("retry "+u.Run),
		model.Typed("acknowledge "+u.Run))
}

// Stops reports whether a plan is stopped because of a suspect patch.
func Stops(p model.Plan) bool {
	f, _ := p.Stopped()
	return f.Key == FindingKey
}
