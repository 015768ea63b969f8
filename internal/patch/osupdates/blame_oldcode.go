package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file blames old code: updates that were installed on a host before its turn, and with which a service started for the first
// time in that turn. Usually, unattended-upgrades installed these updates.

// restartsBehind returns the services whose restart may have caused a loss. lost is a name from Blame.Lost: a service, a container or
// a site, or "" for a health check. Sites and health checks have no process of their own, so the services that serve them count.
func restartsBehind(lost string, compared baseline.Check) []string {
	restartedWhere := func(matches func(unit string) bool) (units []string) {
		for _, unit := range compared.Restarted {
			if matches(unit) {
				units = append(units, unit)
			}
		}
		return units
	}

	// After some losses, the service may still have its old process. It then counts only if the comparison saw a restart.
	mayHaveOldProcess := func(loss baseline.Loss) bool {
		// Relapsed means that the host had passed its comparison, and lost the service only later.
		whileRunning := []baseline.LossKind{baseline.PortClosed, baseline.AddressClosed, baseline.SocketGone, baseline.ConfigFails}
		stillRuns := slices.Contains(whileRunning, loss.Kind)
		return loss.Name == lost && (stillRuns || compared.Relapsed)
	}

	backends, areBackendsKnown := compared.Backends[lost]
	switch {
	case baseline.IsContainer(lost):
		return restartedWhere(func(unit string) bool { return unit == "docker.service" || unit == "containerd.service" })
	case areBackendsKnown:
		serving := slices.Concat(backends, compared.SiteServers())
		return restartedWhere(func(unit string) bool { return !baseline.IsContainer(unit) && slices.Contains(serving, unit) })
	case baseline.IsSite(lost), lost == "":
		return restartedWhere(func(unit string) bool { return !baseline.IsContainer(unit) && baseline.MayServeSites(unit) })
	case slices.ContainsFunc(compared.Lost, mayHaveOldProcess):
		return restartedWhere(func(unit string) bool { return unit == lost })
	}

	return []string{lost}
}

// blameOldCode considers another cause of a host's failure: updates from before the run, usually by unattended-upgrades (b.OldCode).
// A service that the run restarted may have started with those for the first time. If they explain what the host lost, the run's
// packages that have nothing to do with those services are cleared of suspicion. rs contains only the results of that host.
func blameOldCode(b *machine.Blame, c model.Cluster, p model.Plan, rs model.Results, host string) {
	compared, _ := roll.Compared(rs, c.StepNode(host))
	check := compared.Services
	// Old updates aren't blamed if alsbot can't log in, if no undo would help, or if a missing filesystem explains the lost services.
	lostFilesystem := slices.ContainsFunc(check.Lost, func(loss baseline.Loss) bool { return loss.Kind == baseline.Unmounted })
	if b.Silent || b.NeedsStart || lostFilesystem {
		return
	}

	download, _ := rs.Of(stepDownload, c.StepNode(host))
	kept := apt.Read(download).Undo
	lost := slices.Clone(b.Lost)
	if len(lost) == 0 && len(check.Lost) == 0 {
		lost = inferLostServices(*b, p, rs, kept, compared)
	}

	for _, name := range lost {
		b.Restarted = prose.Unique(append(b.Restarted, restartsBehind(name, check)...))
	}

	b.OldCode = oldCodeIn(b.Restarted, rs)
	// A failed health check has no name, and is listed as "".
	failedHealthCheck := slices.Contains(lost, "")
	if len(b.OldCode) == 0 || failedHealthCheck {
		return
	}

	b.Lost = lost
	for _, unit := range b.Restarted {
		b.Loaded = prose.Unique(slices.Concat(b.Loaded, kept.Owners[unit], kept.Loaded[unit]))
	}

	for _, old := range b.OldCode { // The run may have replaced the same package once more.
		b.Loaded = prose.Unique(append(b.Loaded, KeptOfSource(*b, old.Source)...))
	}

	if isExplainedByOldCode(*b, check, rs) {
		b.Cleared = unrelatedPackages(*b, UpdatesOf(c, p).On(host), hasRebooted(rs))
	}
}

// isExplainedByOldCode reports whether updates from before the run (b.OldCode) are a likelier cause of a host's failure than the
// run's own packages. check compares the host with what ran there before the run, and rs contains the results of the host.
func isExplainedByOldCode(b machine.Blame, check baseline.Check, rs model.Results) bool {
	// dpkg refused one of the run's own packages.
	if len(b.Refused) > 0 {
		return false
	}

	// Every service loads the C library, so an old version of it says nothing about the cause.
	hasMoreThanLibc := slices.ContainsFunc(b.OldCode, func(old baseline.OldCode) bool { return !failedhost.IsCLibrary(old.Source) })
	if !hasMoreThanLibc {
		return false
	}

	// LostEarly means that something broke during the installation, before alsbot restarted anything. The script of any package may
	// have caused that, unless the run updated the service's own package (b.Owners).
	lostEarly := slices.ContainsFunc(rs, func(r model.Result) bool { return r.Services.LostEarly })
	if lostEarly && len(b.Owners) == 0 {
		return false
	}

	lostFirewallOrLogin := slices.ContainsFunc(check.Lost, func(loss baseline.Loss) bool {
		return loss.Part == baseline.PartFirewall || loss.Part == baseline.PartLogins
	})
	return !lostFirewallOrLogin
}

// inferLostServices returns what broke on a failed host, if the comparison with its earlier state names nothing. That is a health
// check, whose name is "", or the service of a `restart` command, or the services of a package whose scripts failed.
// It returns nothing if dpkg refused a package. kept says which packages own which services.
func inferLostServices(b machine.Blame, p model.Plan, rs model.Results, kept apt.UndoFacts, compared model.Result) (lost []string) {
	passedComparison := compared.Key != "" && compared.OK()
	restartsOneUnit := p.Roll != nil && p.Roll.Unit != ""
	switch {
	case len(b.Refused) > 0:
		return nil
	case passedComparison:
		return []string{""}
	case restartsOneUnit && slices.ContainsFunc(rs, exitedWithError):
		return []string{p.Roll.Unit}
	}

	for _, unit := range slices.Sorted(maps.Keys(kept.Owners)) {
		if containsAny(kept.Owners[unit], b.Owners) {
			lost = append(lost, unit)
		}
	}
	return lost
}

// oldCodeIn returns the updates that were installed before a run, and with which the given services had never started.
// rs contains the results of one host. Each entry names only those services, and contains the earlier versions (Back) only if
// a downgrade to them is safe.
func oldCodeIn(units []string, rs model.Results) (oldCode []baseline.OldCode) {
	for _, r := range rs {
		for _, old := range r.Services.OldCode {
			var users []string
			for _, unit := range old.Units {
				if slices.Contains(units, unit) {
					users = append(users, unit)
				}
			}
			if len(users) == 0 {
				continue
			}

			old.Units = users
			if !isSafeDowngrade(old) {
				old.Back = nil
			}
			oldCode = append(oldCode, old)
		}
	}

	return oldCode
}

// isSafeDowngrade reports whether alsbot may take each package in old.Back back to its earlier version. For some packages, such as a
// kernel, only a person may do that.
func isSafeDowngrade(old baseline.OldCode) bool {
	_, installedVersion, _ := strings.Cut(old.Version, " ")
	for _, back := range old.Back {
		name, earlierVersion, _ := strings.Cut(back, "=")
		whyByHand, _ := onlyByHand(changelog.Package{Name: name, Old: earlierVersion, New: installedVersion})
		if whyByHand != "" {
			return false
		}
	}
	return true
}

// unrelatedPackages returns those of a failed host's planned packages that no lost service belongs to or loads. If one package is
// related to the failure, all packages that are built from the same source package are.
func unrelatedPackages(b machine.Blame, planned []changelog.Package, hasRebooted bool) (names []string) {
	var relatedSources []string
	for _, pkg := range planned {
		if isRelatedToLoss(b, pkg, hasRebooted) {
			relatedSources = append(relatedSources, sourceOfChange(pkg))
		}
	}

	for _, pkg := range planned {
		// A related update may need a package that is new to the host.
		mayBeDependency := len(relatedSources) > 0 && slices.Contains(b.Added, pkg.Name)
		if !slices.Contains(relatedSources, sourceOfChange(pkg)) && !mayBeDependency {
			names = append(names, pkg.Name)
		}
	}

	return names
}

// isRelatedToLoss reports whether a package that a run updated may have to do with the services that broke on the host.
func isRelatedToLoss(b machine.Blame, pkg changelog.Package, hasRebooted bool) bool {
	// A kernel or a boot loader has no effect before a reboot.
	isKernel := kernelPackage.MatchString(pkg.Name) || sourceOfChange(pkg) == changelog.Kernel
	if isKernel || bootLoader.MatchString(pkg.Name) {
		return hasRebooted
	}

	isUsed := slices.Contains(b.Owners, pkg.Name) || slices.Contains(b.Loaded, pkg.Name)
	// Which services use a package is known only if its old version was kept.
	isUseUnknown := pkg.Old != "" && !slices.Contains(b.Kept, pkg.Name)
	return isUsed || isUseUnknown
}
