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

// This file blames the updates that a host had before its turn, and with which a service has started for the first time in that turn.
// Usually, unattended-upgrades has installed them.

// restartsBehind returns the services whose restart may have caused the loss of a name in Blame.Lost. A site has no process of its
// own, and neither has a health check, whose name is "".
func restartsBehind(lost string, compared baseline.Check) []string {
	restarted := func(keep func(unit string) bool) []string {
		return slices.DeleteFunc(slices.Clone(compared.Restarted), func(unit string) bool { return !keep(unit) })
	}
	mayHaveOldProcess := func(loss baseline.Loss) bool {
		whileRunning := []baseline.LossKind{baseline.PortClosed, baseline.AddressClosed, baseline.SocketGone, baseline.ConfigFails}
		stillRuns := slices.Contains(whileRunning, loss.Kind)
		return loss.Name == lost && (stillRuns || compared.Relapsed)
	}

	switch behind, isBehindKnown := compared.Backends[lost]; {
	case baseline.IsContainer(lost):
		return restarted(func(unit string) bool { return unit == "docker.service" || unit == "containerd.service" })
	case isBehindKnown:
		return restarted(func(unit string) bool {
			return !baseline.IsContainer(unit) && slices.Contains(slices.Concat(behind, compared.SiteServers()), unit)
		})
	case baseline.IsSite(lost), lost == "":
		return restarted(func(unit string) bool { return !baseline.IsContainer(unit) && baseline.MayServeSites(unit) })
	case slices.ContainsFunc(compared.Lost, mayHaveOldProcess):
		return restarted(func(unit string) bool { return unit == lost })
	}

	return []string{lost}
}

// blameOldCode completes the blame of a host, whose results rs has. If old code explains what is lost, it clears the run's packages
// that have nothing to do with those services.
func blameOldCode(b *machine.Blame, c model.Cluster, p model.Plan, rs model.Results, host string) {
	compared, _ := roll.Compared(rs, c.StepNode(host))
	check := compared.Services
	// A filesystem that is missing explains the services too.
	if b.Silent || b.NeedsStart || slices.ContainsFunc(check.Lost, func(loss baseline.Loss) bool { return loss.Kind == baseline.Unmounted }) {
		return
	}

	download, _ := rs.Of(stepDownload, c.StepNode(host))
	kept := apt.Read(download).Undo
	lost := slices.Clone(b.Lost)
	if len(lost)+len(check.Lost) == 0 {
		lost = lostUncompared(*b, p, rs, kept, compared)
	}

	for _, name := range lost {
		b.Restarted = prose.Unique(append(b.Restarted, restartsBehind(name, check)...))
	}

	planned := UpdatesOf(c, p).On(host)
	if b.OldCode = oldCodeIn(b.Restarted, rs); len(b.OldCode) == 0 || slices.Contains(lost, "") {
		return
	}

	b.Lost = lost
	for _, unit := range b.Restarted {
		b.Loaded = prose.Unique(slices.Concat(b.Loaded, kept.Owners[unit], kept.Loaded[unit]))
	}

	for _, old := range b.OldCode { // The run may have replaced the same package once more.
		b.Loaded = prose.Unique(append(b.Loaded, KeptOfSource(*b, old.Source)...))
	}

	isUnexplained := func(loss baseline.Loss) bool {
		return loss.Part == baseline.PartFirewall || loss.Part == baseline.PartLogins
	}

	// Any package's script may have caused an early loss, unless the service's own package was among them.
	isEarly := len(b.Owners) == 0 && slices.ContainsFunc(rs, func(r model.Result) bool { return r.Services.LostEarly })
	isTelling := slices.ContainsFunc(b.OldCode, func(old baseline.OldCode) bool { return !failedhost.IsCLibrary(old.Source) })
	if len(b.Refused) == 0 && isTelling && !isEarly && !slices.ContainsFunc(check.Lost, isUnexplained) {
		b.Cleared = unrelated(*b, planned, hasRebooted(rs))
	}
}

// lostUncompared returns what a host has lost if no comparison names it: a health check, the service of `restart`, or the services
// of a package whose scripts have failed.
func lostUncompared(b machine.Blame, p model.Plan, rs model.Results, kept apt.UndoFacts, compared model.Result) (lost []string) {
	hasFailed := slices.ContainsFunc(rs, func(r model.Result) bool { return r.Trouble == "" && r.Exit != 0 })
	switch {
	case len(b.Refused) > 0:
	case compared.Key != "" && compared.OK():
		return []string{""}
	case p.Roll != nil && p.Roll.Unit != "" && hasFailed:
		return []string{p.Roll.Unit}
	default:
		for _, unit := range slices.Sorted(maps.Keys(kept.Owners)) {
			if slices.ContainsFunc(kept.Owners[unit], func(name string) bool { return slices.Contains(b.Owners, name) }) {
				lost = append(lost, unit)
			}
		}
	}

	return lost
}

// oldCodeIn returns the old code that some services ran when a host's turn began.
func oldCodeIn(units []string, rs model.Results) (all []baseline.OldCode) {
	for _, r := range rs {
		for _, old := range r.Services.OldCode {
			old.Units = slices.DeleteFunc(slices.Clone(old.Units), func(unit string) bool { return !slices.Contains(units, unit) })
			if !isSafeDowngrade(old) {
				old.Back = nil
			}
			if len(old.Units) > 0 {
				all = append(all, old)
			}
		}
	}

	return all
}

func isSafeDowngrade(old baseline.OldCode) bool {
	_, version, _ := strings.Cut(old.Version, " ")
	return !slices.ContainsFunc(old.Back, func(back string) bool {
		name, was, _ := strings.Cut(back, "=")
		why, _ := onlyByHand(changelog.Package{Name: name, Old: was, New: version})
		return why != ""
	})
}

// unrelated returns the packages of a turn that no lost service belongs to or loads. That is known only of those that were kept.
// An added package counts with the updates that may need it, and a kernel counts once it runs.
func unrelated(b machine.Blame, planned []changelog.Package, hasRebooted bool) (names []string) {
	var related []string
	for _, one := range planned {
		isRelated := slices.Contains(b.Owners, one.Name) || slices.Contains(b.Loaded, one.Name) ||
			one.Old != "" && !slices.Contains(b.Kept, one.Name)
		if kernelPackage.MatchString(one.Name) || sourceOfChange(one) == changelog.Kernel || bootLoader.MatchString(one.Name) {
			isRelated = hasRebooted
		}
		if isRelated {
			related = append(related, sourceOfChange(one))
		}
	}

	for _, one := range planned {
		if !slices.Contains(related, sourceOfChange(one)) && (len(related) == 0 || !slices.Contains(b.Added, one.Name)) {
			names = append(names, one.Name)
		}
	}

	return names
}
