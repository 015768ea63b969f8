package baseline

import (
	"cmp"
	"slices"
	"time"
)

// This file says how long a Watch waits for a site.

// silenceLimit is how long a site may give no answer. An app that a socket starts accepts connections before it is ready.
const silenceLimit = 3 * time.Minute

// A site is lost once a request failed failuresInARow times in a row. If the site was unsteady before, the failures have to go on for
// unsteadyLimit. If it was steady, the same number of errors with only a few good answers between them is enough.
const (
	failuresInARow = 3
	unsteadyLimit  = time.Minute
)

// passesAfterError is how many good observations in a row a site needs after an error. A load balancer may pass only some requests to a
// broken upstream.
const passesAfterError = 6

// siteWatch is what a Watch remembers of its sites.
type siteWatch struct {
	answers map[SiteRequest]Site // answers contains the last answer to each request that didn't come from a rate limit.
	streaks map[SiteRequest]streak
	// passesPending is how many good observations the sites still need after an error. wasLost is true if that error counts as a loss.
	passesPending int
	wasLost       bool
	// flakySince is when the present series of observations with single failures began.
	flakySince time.Time
	// revivalStage is the last stage at which sitesToRevive asked for restarts. restartedAt is the time of the last restart.
	revivalStage int
	restartedAt  time.Time
}

// streak counts the failures of one request.
type streak struct {
	// length counts the observations in a row in which the request failed. since is the time of the first of them.
	length int
	since  time.Time
	// withoutGood counts the observations since the last one with any good answer.
	withoutGood int
	// errors counts the errors that followed a good answer, until the sites had passesAfterError clean observations.
	errors int
}

// followSites counts the failed requests to a host's web sites in one more observation after a change.
// A single failure doesn't fail the host. So isUndecided is true if Check.Lost contains only sites, and none of them has failed often
// enough yet to count as lost. The watch then needs a further observation.
func (w *Watch) followSites(obs Observation, now time.Time) (isUndecided bool) {
	isLost, hasError := false, false
	for _, s := range w.Baseline.Sites {
		failures, isError := w.followRequest(s, obs, now)
		hasError = hasError || isError
		isLost = isLost || w.sites.countsAsLost(s, failures, isError, now)
	}

	isUndecided = OnlySites(w.Check.Lost) && !isLost
	switch {
	case !isUndecided:
		w.sites.flakySince = time.Time{}
	case w.sites.flakySince.IsZero():
		w.sites.flakySince = now
	case now.Sub(w.sites.flakySince) >= 2*unsteadyLimit:
		// Several sites take turns to fail, so no observation is ever clean. None of them is lost, so the failures are dropped.
		w.Check.Lost = nil
		isUndecided = false
	}

	w.countPasses(hasError, isLost, now)
	return isUndecided
}

// countsAsLost reports whether a request to a web site failed often enough after a change to fail the host. A site that sometimes
// failed before the change (Unsteady) gets more time. A site that was already lost, or that always worked before the change and has
// had several errors since, is lost at its next error. isError is true if the latest failure counts among failures.errors.
func (sw *siteWatch) countsAsLost(s Site, failures streak, isError bool, now time.Time) bool {
	becameUnsteady := s.isSteady() && failures.errors >= failuresInARow
	failedBefore := sw.wasLost || becameUnsteady
	failsAgain := isError && failedBefore

	hadEnoughTime := !s.Unsteady || now.Sub(failures.since) >= unsteadyLimit
	failsInARow := failures.length >= failuresInARow && hadEnoughTime

	return failsAgain || failsInARow
}

// countPasses updates how many good observations in a row the web sites still need, because one good answer after an error proves little.
// hasError says whether some site has an error in this observation, and isLost whether some site failed often enough to fail the host.
// After the deadline, an error restarts the count only together with isLost.
func (w *Watch) countPasses(hasError, isLost bool, now time.Time) {
	errorCounts := isLost || now.Before(w.deadline)
	switch {
	case hasError && errorCounts:
		w.sites.passesPending = passesAfterError
	case len(w.Check.Lost) == 0:
		w.sites.passesPending--
	}

	// While wasLost is true, the next error of a site counts as a loss at once.
	switch {
	case w.sites.passesPending <= 0:
		w.sites.wasLost = false
	case isLost && hasError:
		w.sites.wasLost = true
	}
}

// followRequest updates and returns the counts of failures of one request to a web site, with its answer in a new observation.
// isError is true for a failure that no slow start explains, such as a 500, unless the site sometimes failed before the change too.
// If the site fails on and off, the kind of its loss in Check.Lost becomes Unsteady.
func (w *Watch) followRequest(s Site, obs Observation, now time.Time) (failures streak, isError bool) {
	answer, _ := obs.sites.Find(s.SiteRequest)
	_, failsOften := obs.failsOften(s)
	works := s.stillWorksIn(answer) && !answer.isRateLimited && !failsOften
	lossIndex := slices.IndexFunc(w.Check.Lost, func(loss Loss) bool { return loss.Name == s.Name })
	isFailure := lossIndex >= 0 && !works

	failures = w.sites.streaks[s.SiteRequest]
	if isFailure {
		failures.length++
	} else {
		failures.length = 0
	}
	isFirstFailure := failures.length == 1
	if isFirstFailure {
		failures.since = now
	}

	// The earlier errors are forgotten once the sites have had enough good observations in a row.
	if w.sites.passesPending <= 0 {
		failures.errors = 0
	}
	isSevere := failsOften || s.loss(answer.Status).IsError()
	isError = isFailure && isSevere && !s.Unsteady
	isNewFailure := isFirstFailure || failsOften
	if isError && isNewFailure {
		failures.errors++
	}

	if s.stillWorksIn(answer) {
		failures.withoutGood = 0
	} else {
		failures.withoutGood++
	}
	failsOnAndOff := failures.errors > 1 && failures.withoutGood < failuresInARow
	if isError && failsOnAndOff {
		w.Check.Lost[lossIndex].Kind = Unsteady
	}

	w.sites.streaks[s.SiteRequest] = failures
	return failures, isError
}

// sitesToRevive returns the web sites that stopped working, if it is time to consider a restart of the services behind them.
// It returns sites at most twice. The early time comes when only sites are lost, and no change on another host explained that for Patience.
// The second time is the last chance before the host fails.
func (w *Watch) sitesToRevive(now time.Time, isLastChance bool) (lostSites []Loss) {
	const earlyStage, lastStage = 1, 2
	stage := earlyStage
	if isLastChance {
		stage = lastStage
	} else if !OnlySites(w.Check.Lost) || now.Sub(w.slowSince) < w.Patience {
		return nil
	}

	if !w.MayRestart || w.sites.revivalStage >= stage {
		return nil
	}
	// A restart can't help while a database or a filesystem is missing.
	if slices.ContainsFunc(w.Check.Lost, Loss.isOfData) {
		return nil
	}

	w.sites.revivalStage = stage
	for _, loss := range w.Check.Lost {
		if loss.IsOfSite() {
			lostSites = append(lostSites, loss)
		}
	}
	return lostSites
}

// isOfData reports whether a loss is that of a filesystem, or of a service that keeps data, such as a database.
func (loss Loss) isOfData() bool {
	isDataService := loss.IsOfService() && dataServices.HasUnit(loss.Name)
	return loss.Kind == Unmounted || isDataService
}

// NoteRestarts records that the services behind some broken web sites are about to be restarted.
// The wait for the sites then begins anew, and they must work for at least the duration Probation afterwards.
func (w *Watch) NoteRestarts(due []Revival, now time.Time) {
	w.Check.Revivals = slices.Concat(w.Check.Revivals, due)
	w.sites.restartedAt = now
	w.deadline = now.Add(w.Patience)
	for _, r := range due {
		// The earlier starts are forgotten, so that this restart doesn't look like a crash loop.
		delete(w.invocations, r.Service)
	}
}

// SeeOthers records, after an observation, the other hosts on which the roll is at work, because a broken site here may depend on them.
// isChanging is true if the roll is changing one of those hosts now. The time limit for a slow site counts only from the end of that.
func (w *Watch) SeeOthers(hosts []string, isChanging bool, now time.Time) {
	// Check.Beside keeps the hosts that were at work when the sites were first found broken.
	if !OnlySites(w.Check.Lost) {
		w.Check.Beside = nil
		return
	}
	if len(w.Check.Beside) == 0 {
		w.Check.Beside = hosts
	}

	// Only the hosts that were at work when the site was lost can explain the loss.
	mayExplainLoss := slices.ContainsFunc(hosts, func(host string) bool { return slices.Contains(w.Check.Beside, host) })
	if isChanging && mayExplainLoss {
		w.slowSince = now
	}
}

// isSlow reports whether all that is missing on a host may only need more time, such as a running service whose port isn't open yet.
// The watch then waits longer. While anything other than web sites is missing, the sites don't count.
// If only sites are missing, it is also true if the roll was at work on other hosts, on which those sites may depend.
func (w *Watch) isSlow() bool {
	onlySites := OnlySites(w.Check.Lost)
	if onlySites && len(w.Check.Beside) > 0 {
		return true
	}

	for _, loss := range w.Check.Lost {
		decides := onlySites || !loss.IsOfSite()
		if decides && !loss.MayBeSlow {
			return false
		}
	}
	return len(w.Check.Lost) > 0
}

// awaitsAnswer reports whether the watch should keep waiting for web sites that may still be starting.
// Nothing else may be missing, and no site may have an error that a slow start doesn't explain, such as a 500.
func (w *Watch) awaitsAnswer(now time.Time) bool {
	if !OnlySites(w.Check.Lost) || slices.ContainsFunc(w.Check.Lost, Loss.IsError) {
		return false
	}

	// Patience follows after this wait, so together they last silenceLimit.
	waited := now.Sub(cmp.Or(w.sites.restartedAt, w.began))
	return waited < silenceLimit-w.Patience
}

// withLastAnswers returns the observation with each answer of a rate limit replaced by the last answer that the site itself gave.
// It remembers the other answers for later calls.
func (w *Watch) withLastAnswers(obs Observation) Observation {
	if w.sites.answers == nil {
		w.sites.answers = map[SiteRequest]Site{}
		w.sites.streaks = map[SiteRequest]streak{}
	}

	obs.sites = slices.Clone(obs.sites)
	for i, s := range obs.sites {
		if !s.isRateLimited {
			w.sites.answers[s.SiteRequest] = s
		} else if last, hasAnswered := w.sites.answers[s.SiteRequest]; hasAnswered {
			obs.sites[i] = last
		}
	}

	return obs
}

// rateLimitedLosses returns a loss for each web site that isn't known to work yet, because only its rate limit has answered so far.
// A 503 from a rate limit is never accepted. 429 is below 500, so it is accepted once Patience is over, or at once if the site
// answered 429 before the change too.
func (w *Watch) rateLimitedLosses(obs Observation, now time.Time) (losses []Loss) {
	for _, s := range w.Baseline.Sites {
		answer, _ := obs.sites.Find(s.SiteRequest)
		if !answer.isRateLimited || w.Ignore.HasSite(s) {
			continue
		}

		isPatienceOver := now.Sub(w.began) >= w.Patience
		mayAccept := answer.Status == s.Status || isPatienceOver
		if answer.Status.IsGood() && mayAccept {
			continue
		}

		loss := s.loss(answer.Status)
		loss.MayBeSlow = true
		losses = append(losses, loss)
	}
	return losses
}

// sitesToAsk returns the baseline's sites that the config doesn't ignore. Those without a good answer so far come first, because a rate
// limit may let only one request through.
func (w *Watch) sitesToAsk() Sites {
	withoutGoodAnswer := w.Baseline.Sites.Where(func(s Site) bool { return !w.sites.answers[s.SiteRequest].Works() })
	ordered := union(withoutGoodAnswer, w.Baseline.Sites)
	return ordered.Where(func(s Site) bool { return !w.Ignore.HasSite(s) })
}

// OfSites returns a watch with the same settings for only some web sites. It takes observations from GlanceCommand, and starts no service.
// soFar contains the failures of those sites that are already known, and in Beside the other hosts whose changes may explain them.
func (w *Watch) OfSites(sites Sites, soFar Check) *Watch {
	watch := &Watch{
		Rules:           w.Rules,
		Baseline:        Baseline{Sites: sites, NeedsProbation: w.Baseline.NeedsProbation, lacksBackend: w.Baseline.lacksBackend},
		Patience:        w.Patience,
		Check:           soFar,
		NeverStart:      w.NeverStart,
		MayRestart:      w.MayRestart,
		RestartedBefore: w.RestartedBefore,
		// False spares the host the observation for crash loops.
		IsTrial: func([]string) bool { return false },
	}

	// After a known error of a site that wasn't unsteady before, one good answer isn't enough.
	isNewError := func(loss Loss) bool { return loss.IsError() && !sites.Named(loss.Name)[0].Unsteady }
	if slices.ContainsFunc(soFar.Lost, isNewError) {
		watch.sites.passesPending = passesAfterError
	}
	return watch
}
