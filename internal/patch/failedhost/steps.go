package failedhost

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// This file chooses the next step for each broken host.

// Verb says what an action does.
type Verb string

// The verbs.
const (
	Undo    Verb = "undo"
	Install Verb = "install" // The action installs versions again that an undo took back.
	Resume  Verb = "resume"  // The host works, and the action goes on with the run.
	Check   Verb = "check"   // alsbot can't log in, so a person has to repair that first.
	Correct Verb = "correct" // The action installs newer versions in the place of those that alsbot can't take back.
	Start   Verb = "start"   // Somebody replaced such versions, and the action restarts their service.
	Log     Verb = "log"
	Output  Verb = "output"
)

// Action is a step of a repair.
type Action struct {
	Verb    Verb
	Cluster string
	Run     string
	// Hosts and Packages are empty if the action is for all hosts or all packages of the run.
	Hosts, Packages []string
	Service         string
}

// Next chooses the next step for a host that failed with new packages, from its rollback plan. Every screen offers that step.
func Next(plan machine.RollbackPlan) Action {
	action := Action{Cluster: plan.Cluster, Run: plan.Run, Hosts: plan.Nodes, Packages: plan.Packages, Service: plan.Service}
	switch {
	// alsbot can't log in, so a person has to repair that first.
	case plan.Silent:
		action.Verb = Check
	// The host needs no undo, so the failed run can go on.
	case plan.Works:
		action.Verb = Resume
	// An undo broke a further service, so its packages are installed again.
	case plan.Reinstall:
		action.Verb = Install
	// The undo is for all hosts of the run, and so names none.
	case plan.CanUndo && plan.Everywhere:
		action.Verb = Undo
		action.Hosts = nil
	case plan.CanUndo:
		action.Verb = Undo
	// The bad versions were installed before the run, and are gone now. Only the service's restart is left to do.
	case plan.Gone:
		action.Verb = Start
		action.Service = unitsIn(plan.OldCode)[0]
	// The host is offered newer versions in the place of the bad ones.
	case len(plan.Corrected) > 0:
		action.Verb = Correct
		action.Packages = plan.Corrected
	case plan.AptFailed:
		action.Verb = Output
		action.Run = plan.FailedUndo
	// alsbot has no repair left, so it offers the log of a broken service.
	case plan.Service != "":
		action.Verb = Log
	default:
		action.Verb = Output
	}

	return action
}

// RollbackPlans returns how to repair each host that failed with new packages, and that is still out of service according to isOut.
// Hosts that need the same undo share one plan. A host has no plan if no suspect version blocks a retry, or if no undo would bring back
// what stopped working there.
func (s State) RollbackPlans(cluster string, isOut func(host string) bool) map[string]machine.RollbackPlan {
	var plans []machine.RollbackPlan
	for _, host := range filter(s.Hosts(), isOut) {
		plan, found := s.Of(host).rollbackPlan()
		if !found {
			continue
		}

		i := slices.IndexFunc(plans, func(other machine.RollbackPlan) bool { return haveSameStep(plan, other) })
		if i >= 0 {
			plans[i].Nodes = append(plans[i].Nodes, host)
			continue
		}

		plan.Cluster = cluster
		plan.Nodes = []string{host}
		plans = append(plans, plan)
	}

	byHost := map[string]machine.RollbackPlan{}
	for _, plan := range plans {
		for _, host := range plan.Nodes {
			byHost[host] = plan
		}
	}

	return byHost
}

// haveSameStep reports whether two rollback plans undo or reinstall the same packages of the same run, so that one command serves both.
func haveSameStep(a, b machine.RollbackPlan) bool {
	bothUndo := a.CanUndo && b.CanUndo
	bothReinstall := a.Reinstall && b.Reinstall
	if !bothUndo && !bothReinstall {
		return false
	}
	return a.Run == b.Run && a.Exclusion == b.Exclusion && slices.Equal(a.Packages, b.Packages)
}

// rollbackPlan decides how to repair one host that failed with new packages: by an undo, by installing again what a harmful undo took
// off, or not at all because the host works. s contains the open records (cases) of the host's failures. The caller sets Cluster and
// Nodes. found is false if the cases suggest no step for the host.
func (s State) rollbackPlan() (plan machine.RollbackPlan, found bool) {
	if len(s) == 0 {
		return plan, false
	}

	// The newest failure with a run's own updates decides.
	leading := s.leading()
	blame := leading.Blame
	plan = machine.RollbackPlan{Run: leading.InstalledBy(), FailedUndo: blame.FailedUndo, AptFailed: blame.AptFailed, Silent: blame.Silent}
	s.addOldCode(&plan)

	var toReinstall []string
	for _, c := range s {
		// The likeliest causes come first.
		versions := notUndone(c)
		plan.Versions = union(plan.Versions, versionsOf(versions, c.Blame.Owners), versionsOf(versions, c.Blame.Loaded), versions)
		toReinstall = union(toReinstall, harmfullyUndone(c))
		if len(c.Blame.Lost) > 0 && !plan.Silent {
			plan.Service = c.Blame.Lost[0]
		}
	}

	switch {
	case plan.Silent: // No step is possible until alsbot can log in.
	case blame.Works:
		plan.Works = true
		plan.Run = leading.Run
		plan.Versions = heldForGood(leading)
	case len(toReinstall) > 0 && !Works(leading):
		plan.Reinstall = true
		plan.Packages = toReinstall
	// Only a person can start what is down, so no undo would help.
	case blame.NeedsStart:
		return plan, false
	default:
		s.chooseUndo(&plan)
	}

	allUndosFailed := !plan.CanUndo && plan.FailedUndo != ""
	// An exclusion means that only a person may undo what is left.
	hasNoSafeUndo := allUndosFailed || plan.Exclusion.Why != ""
	if hasNoSafeUndo && Works(leading) { // No undo helped, but something else did.
		plan.Works = true
		plan.Run = leading.Run
		plan.CanUndo = false
		plan.Packages = nil
	}
	if plan.CanUndo || plan.Works {
		return plan, true
	}

	hasKnownCause := len(plan.Versions) > 0 || len(plan.OldCode) > 0 || plan.FailedUndo != ""
	return plan, hasKnownCause && !Works(leading)
}

// harmfullyUndone returns the packages of a case whose undo broke another service, and that are still off the host. It leaves out
// the packages that were new to the host.
func harmfullyUndone(c Case) []string {
	withdrawn := machine.PackagesOf(only(c.Subjects, c.Blame.Withdrawn))
	return without(only(c.Blame.Needed, withdrawn), c.Blame.Added)
}

// leading returns the failure record that decides a host's repair: the newest in which the host failed with the updates of that very run.
// It passes over the records of an undo on a healthy host (Passed), and those about an earlier run's versions (From). If there are only
// such records, it returns the newest. s must not be empty.
func (s State) leading() Case {
	for _, c := range slices.Backward(s) {
		if !c.Blame.Passed && c.Blame.From == "" {
			return c
		}
	}
	return s[len(s)-1]
}

// notUndone returns the versions of a case that no undo took back, and that no newer versions replaced.
// A version that a person downgraded is among them, because an undo still has to pin it and to bring the host back.
func notUndone(c Case) []string {
	undone := versionsOf(c.Blame.Withdrawn, c.Blame.Tried)
	return without(c.Subjects, union(c.Blame.Replaced, undone))
}

// IsCLibrary reports whether a package or a source is the C library. Every service loads it, so the fact that a lost service loads
// it says nothing about the cause.
func IsCLibrary(name string) bool {
	return slices.Contains([]string{"glibc", "libc6", "libc-bin"}, name)
}

// undoCandidates contains the packages of a host's open cases that no undo has tried, grouped by the step that takes them back.
type undoCandidates struct {
	// owners, extensions, servers and loaded are tied to what the host lost, like the lists with those names in machine.Blame.
	owners, extensions, servers, loaded []string
	// untried contains all candidates, whether or not they are tied to the loss.
	untried []string
	// modules is the undo for the versions that an earlier run installed.
	modules machine.RollbackPlan
	// The automatic undos left these packages out. excludedOwners own something that is lost. Those in excludedUnrelated own
	// services that work, and nothing ties them to what is lost. excluded contains the others.
	excludedOwners, excluded, excludedUnrelated machine.RollbackPlan
	// hasAdded is true if the host still has packages that are new to it.
	hasAdded bool
	// mustNamePackages is true if the undo of a whole run would take back what is innocent, or what a service needs.
	mustNamePackages bool
}

// undoCandidates returns the packages that can still be taken back on a broken host, grouped by how closely they are tied to what broke.
// For example, one group owns the failed services, and another is only loaded by them. s contains the open records of the host's failures.
func (s State) undoCandidates() (candidates undoCandidates) {
	for _, c := range s {
		blame := c.Blame
		names := machine.PackagesOf(notUndone(c))
		// Only a package whose old version is kept on the host can go back.
		untried := without(only(names, blame.Kept), blame.Tried)
		// An earlier run installed these versions, so they need an undo of that run.
		if blame.From != "" {
			if len(untried) > 0 {
				candidates.modules = machine.RollbackPlan{Run: blame.From, Packages: untried, Everywhere: blame.Everywhere,
					Earlier: !c.IsAboutOldCode()}
			}
			continue
		}

		loaded := filter(blame.Loaded, func(name string) bool { return !IsCLibrary(sourceOf(c, name)) })
		// Set apart the source packages that only a person may undo, such as a database server.
		for _, exclusion := range blame.Excluded {
			packages := filter(untried, func(name string) bool { return sourceOf(c, name) == exclusion.Source })
			untried = without(untried, packages)
			candidates.addExcluded(c, exclusion, packages, loaded)
		}

		candidates.owners = append(candidates.owners, withSources(c, untried, blame.Owners)...)
		candidates.extensions = append(candidates.extensions, withSources(c, untried, blame.Extensions)...)
		candidates.servers = append(candidates.servers, withSources(c, untried, blame.Servers)...)
		candidates.loaded = append(candidates.loaded, withSources(c, untried, loaded)...)
		candidates.untried = append(candidates.untried, withSources(c, untried, untried)...)
		if len(only(names, blame.Added)) > 0 {
			candidates.hasAdded = true
		}
		// An earlier undo of these packages broke another service.
		if len(blame.Needed) > 0 {
			candidates.mustNamePackages = true
		}
	}

	// Some packages of the run are innocent, because versions that were installed earlier are the likelier cause.
	if len(s.leading().Blame.Cleared) > 0 {
		candidates.mustNamePackages = true
	}
	return candidates
}

// addExcluded files some packages that automatic undos left out, such as a database server, for the reason in exclusion. There are three
// groups: packages that own a broken service, packages of a working service that no broken service loads, and the rest.
// c is the record of the failure, and loaded contains the packages that the broken services load. Each group keeps its first reason.
func (u *undoCandidates) addExcluded(c Case, exclusion machine.Exclusion, packages, loaded []string) {
	if len(packages) == 0 {
		return
	}

	ownsLostService := len(only(packages, c.Blame.Owners)) > 0
	isLoaded := len(only(packages, loaded)) > 0
	group := &u.excluded
	if ownsLostService {
		group = &u.excludedOwners
	} else if exclusion.Why == machine.OwnsService && !isLoaded {
		group = &u.excludedUnrelated
	}

	group.Packages = append(group.Packages, withSources(c, packages, packages)...)
	group.Exclusion = cmp.Or(group.Exclusion, exclusion)
}

// chooseUndo sets the packages that the next undo takes back on a broken host, beginning with the likeliest cause. s contains the open
// records of the host's failures. It takes the first of these groups that isn't empty:
//
//  1. the packages that own a failed service or that dpkg's error names, then its modules and extensions, then a failed site's web server;
//  2. what a failed service loads, apart from the C library, and then the modules and other suspect versions of each earlier run;
//  3. all that the host got.
//
// If sites fail, their services still start, so the extensions go before the owners. Only the group whose undo helps stays held back.
// What an automatic undo left out for a person to decide comes last, unless it owns what failed.
func (s State) chooseUndo(plan *machine.RollbackPlan) {
	candidates := s.undoCandidates()
	leading := s.leading()
	extensionsAreNext := len(candidates.owners) == 0 || slices.ContainsFunc(leading.Blame.Lost, baseline.IsSite)
	hasExcludedOwners := len(candidates.excludedOwners.Packages) > 0

	plan.CanUndo = true
	switch {
	case leading.Blame.TriedAll:
		plan.CanUndo = false
	case len(leading.Blame.Wider) > 0: // apt takes these packages back only together.
		plan.Run = leading.Blame.WiderOf
		plan.Packages = leading.Blame.Wider
	case len(candidates.extensions) > 0 && extensionsAreNext:
		plan.Packages = candidates.extensions
	case len(candidates.owners) > 0:
		plan.Packages = candidates.owners
	case hasExcludedOwners: // They are offered below.
		plan.CanUndo = false
	case len(candidates.servers) > 0:
		plan.Packages = candidates.servers
	case len(candidates.loaded) > 0:
		plan.Packages = candidates.loaded
	case candidates.modules.Run != "":
		plan.Run = candidates.modules.Run
		plan.Packages = candidates.modules.Packages
		plan.Everywhere = candidates.modules.Everywhere
		plan.Earlier = candidates.modules.Earlier
	// The undo of the whole run would take back what is innocent, or what a service needs.
	case candidates.mustNamePackages:
		plan.Packages = candidates.untried
		plan.CanUndo = len(candidates.untried) > 0
	case plan.FailedUndo != "" && lastRun(leading) != plan.Run: // Later updates may keep the host from coming back.
		plan.Run = lastRun(leading)
	default: // A plan without packages undoes the whole run.
		plan.CanUndo = len(candidates.untried) > 0 || candidates.hasAdded
	}

	// If nothing else can go back, offer what the automatic undos left out. Exclusion marks that a person has to decide.
	if !plan.CanUndo {
		excluded := candidates.excluded
		if hasExcludedOwners {
			excluded = candidates.excludedOwners
		}
		plan.Packages = excluded.Packages
		plan.CanUndo = len(excluded.Packages) > 0
		plan.Exclusion = cmp.Or(excluded.Exclusion, candidates.excludedUnrelated.Exclusion)
	}

	plan.Packages = slices.Compact(slices.Sorted(slices.Values(plan.Packages)))
}

// exclusionOf returns the exclusion of a source package, or the zero value if there is none.
func exclusionOf(exclusions []machine.Exclusion, source string) machine.Exclusion {
	for _, exclusion := range exclusions {
		if exclusion.Source == source {
			return exclusion
		}
	}
	return machine.Exclusion{}
}

// withSources returns the packages in names that are wanted, and those in names that have the same source packages, because an undo
// takes them back too. If these are many, it returns the source packages instead, so that the undo's command stays short.
func withSources(c Case, names, wanted []string) []string {
	const many = 10
	sources := sourcesOf(c, only(names, wanted))
	packages := filter(names, func(name string) bool { return slices.Contains(sources, sourceOf(c, name)) })
	if len(packages) > many {
		return sources
	}
	return packages
}

// lastRun returns the last run that brought packages to a case's broken host. The undo of that run also takes back the runs before it.
func lastRun(c Case) string {
	if n := len(c.Blame.Later); n > 0 {
		return c.Blame.Later[n-1]
	}
	return c.InstalledBy()
}
