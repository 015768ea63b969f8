package runs

import (
	"errors"
	"maps"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records the versions that a host had before a run, and with which a service has started for the first time in that run.

// recordOldCode opens the cases about the old code of each failed host. They come before the cases about the run's own packages.
func recordOldCode(tx store.Tx, r *Run) (err error) {
	if r.State == Succeeded || !r.Cluster.IsHosts() {
		return nil
	}

	var failed failedhost.Failed
	earlier, err := machinestore.SuspectsOf(tx, r.Request.Cluster)
	read := r.readNodes()
	for _, failedHost := range slices.Sorted(maps.Keys(r.packagesOfFailedHosts())) {
		whole := failedhost.Case{Item: r.suspectItem(), FailedHost: failedHost, Blame: r.blameOf(read[failedHost], failedHost)}
		// Without a loss, only a health check that has passed before the turn says something about the restarts.
		if len(whole.Blame.Lost) == 0 && (r.State != Failed || r.wasUnhealthy(failedHost)) {
			continue
		}
		if r.wasUnhealthy(failedHost) {
			whole.Blame.OldCode = earlier.Of(failedHost).Unexplained(whole.Blame)
		}

		if osupdates.IsUndo(r.Request) {
			gone := r.attempts()[failedHost].Gone
			whole.Blame.Cleared = nil
			whole.Blame.OldCode = slices.DeleteFunc(slices.Clone(whole.Blame.OldCode), func(o baseline.OldCode) bool {
				return slices.Contains(gone, o.Version)
			})
		}

		cases, unread := r.byInstaller(tx, whole)
		failed, err = append(failed, cases...), errors.Join(err, unread)
	}

	return errors.Join(err, machinestore.Apply(tx, r.Request.Cluster, failed))
}

// byInstaller divides the old code of a failure into a case for each earlier run that can take its part back, and one for the rest.
func (r *Run) byInstaller(tx store.Tx, whole failedhost.Case) (cases []failedhost.Failure, err error) {
	rest := whole.Blame.OldCode
	state, err := machinestore.Get(tx, r.machineName(whole.FailedHost))
	for _, set := range slices.Backward(state.Kept) {
		if len(rest) == 0 {
			break
		}

		earlier, _, unread := Get(tx, set.Run)
		nameThen, unnamed := earlier.ownNames(tx)
		err = errors.Join(err, unread, unnamed)
		host := nameThen(r.machineName(whole.FailedHost))
		installed := earlier.installedOn(host)
		if len(installed) == 0 {
			continue
		}

		kept := earlier.blameOf(model.OSNode{}, host).Kept
		isOwn := func(o baseline.OldCode) bool {
			return slices.Contains(installed, o.Version) && slices.Contains(kept, o.Package())
		}
		c := failedhost.OfOldCode(whole, slices.DeleteFunc(slices.Clone(rest), func(o baseline.OldCode) bool { return !isOwn(o) }))
		c.Blame.From, c.Blame.Kept = earlier.ID, kept
		c.Blame.Everywhere = r.undoesEverywhere()
		rest = slices.DeleteFunc(slices.Clone(rest), isOwn)
		if len(c.Subjects) > 0 {
			cases = slices.Insert(cases, 0, failedhost.Failure{Case: c})
		}
	}

	if len(rest) > 0 {
		cases = append(cases, failedhost.Failure{Case: failedhost.OfOldCode(whole, rest)})
	}
	return cases, err
}

// installedOn returns the versions of the installation that a run has sent to a host.
func (r *Run) installedOn(host string) (versions []string) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == host && osupdates.IsInstallation(s.Step) && s.Sent {
			for _, one := range osupdates.InstalledBy(s.Step) {
				versions = append(versions, one.String())
			}
		}
	}
	return versions
}

// recordRestartsAnyway releases the versions with which a person has restarted a service against the warning, if that has gone well.
func recordRestartsAnyway(tx store.Tx, r *Run) (err error) {
	if r.Plan.Roll == nil {
		return nil
	}

	for _, s := range r.Steps {
		var tried, untried []string
		for _, h := range s.Services.RestartRisks {
			if slices.ContainsFunc(r.Plan.Roll.Accepted[s.Step.Node], h.Is) {
				tried = append(tried, h.Versions()...)
			} else { // The version may break only this other service.
				untried = append(untried, h.Versions()...)
			}
		}

		tried = slices.DeleteFunc(tried, func(version string) bool { return slices.Contains(untried, version) })
		if b := s.Services.Baseline; b != nil && len(tried) > 0 {
			err = errors.Join(err, machinestore.ApplyEverywhere(tx, failedhost.Proved{Began: r.Started, Named: tried, Runs: b.Has}))
		}
	}

	return err
}

// notLoadedOn returns the suspect versions that a host's turn has begun with, and that a service hadn't loaded yet.
func (r *Run) notLoadedOn(host string) (versions []string) {
	for _, s := range r.Steps {
		if s.Step.Turn.Node == host {
			for _, h := range s.Services.RestartRisks {
				versions = append(versions, h.Versions()...)
			}
		}
	}
	return versions
}
