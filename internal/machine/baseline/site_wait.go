package baseline

import (
	"cmp"
	"slices"
	"time"
)

// This file says how long a Watch waits for a site.

// silenceLimit is how long a site may give no answer. An app that a socket starts accepts connections before it is ready.
const silenceLimit = 3 * time.Minute

// A site is lost once a request has failed failuresInARow times in a row. If it was unsteady before, that has to go on for unsteadyLimit.
// If it was steady, as many errors with only a few good answers between them are enough.
const (
	failuresInARow = 3
	unsteadyLimit  = time.Minute
)

// passesAfterError is how many good looks in a row end an error. A load balancer may pass only some requests to a broken upstream.
const passesAfterError = 6

// siteWatch is what a Watch remembers of its sites.
type siteWatch struct {
	answers map[SiteRequest]Site // answers has the last answer to each request that no rate limit has given.
	streaks map[SiteRequest]streak
	// passesPending is how many good looks the sites still need after an error, and wasLost is true if that error counts as a loss.
	passesPending int
	wasLost       bool
	// flakySince is when the present series of looks with single failures began.
	flakySince time.Time
	// asked counts the times that the caller was asked for restarts, and restarted is when it last made one.
	asked     int
	restarted time.Time
}

// streak has the failures of one request.
type streak struct {
	length      int // length counts the looks with failures since the last one without, the first of which was at since.
	since       time.Time
	withoutGood int // withoutGood counts the looks since the last one with any good answer.
	errors      int // errors counts the errors that followed a good answer, until the sites have had passesAfterError clean looks.
}

// followSites counts the failures in a look. It reports whether the look has lost only sites, and none of them counts as lost yet.
func (w *Watch) followSites(l Observation, now time.Time) (isInDoubt bool) {
	memory := &w.sites
	isLost, hasError := false, false
	for _, s := range w.Baseline.Sites {
		own, isError := w.followRequest(s, l, now)
		hasError = hasError || isError

		hasBecomeUnsteady := s.isSteady() && own.errors >= failuresInARow
		hasFailedBefore := memory.wasLost || hasBecomeUnsteady
		hasHadItsTime := !s.Unsteady || now.Sub(own.since) >= unsteadyLimit
		failsAgain := isError && hasFailedBefore
		failsInARow := own.length >= failuresInARow && hasHadItsTime
		isLost = isLost || failsAgain || failsInARow
	}
	isInDoubt = OnlySites(w.Check.Lost) && !isLost
	switch {
	case !isInDoubt:
		memory.flakySince = time.Time{}
	case memory.flakySince.IsZero():
		memory.flakySince = now
	case now.Sub(memory.flakySince) >= 2*unsteadyLimit: // Several sites take turns to fail, so no look is ever clean.
		w.Check.Lost, isInDoubt = nil, false
	}
	switch {
	case hasError && (isLost || now.Before(w.deadline)):
		memory.passesPending = passesAfterError
	case len(w.Check.Lost) == 0:
		memory.passesPending--
	}
	memory.wasLost = memory.passesPending > 0 && (memory.wasLost || isLost && hasError)
	return isInDoubt
}

// followRequest notes the answer to one request, and returns its streak. isError is true for a failure that no slow start explains.
func (w *Watch) followRequest(s Site, l Observation, now time.Time) (own streak, isError bool) {
	answer, _ := l.sites.Find(s.SiteRequest)
	_, failsOften := l.failsOften(s)
	named := slices.IndexFunc(w.Check.Lost, func(loss Loss) bool { return loss.Name == s.Name })
	isKept := s.isKeptBy(answer) && !answer.isRefused && !failsOften

	own = w.sites.streaks[s.SiteRequest]
	if w.sites.passesPending <= 0 {
		own.errors = 0
	}
	if own.length++; named < 0 || isKept {
		own.length = 0
	}

	isSevere := failsOften || s.loss(answer.Status).IsError()
	isError = isSevere && own.length > 0 && !s.Unsteady
	if own.length == 1 {
		own.since = now
	}
	if isNew := own.length == 1 || failsOften; isError && isNew {
		own.errors++
	}

	// A site that fails on and off is called so, whatever its last answer was.
	if own.withoutGood++; s.isKeptBy(answer) {
		own.withoutGood = 0
	}
	if isError && own.errors > 1 && own.withoutGood < failuresInARow {
		w.Check.Lost[named].Kind = Unsteady
	}

	w.sites.streaks[s.SiteRequest] = own

	return own, isError
}

// sitesToRevive returns the lost sites for which the caller should look for restarts now. It is asked once when no other turn has
// explained the loss for a while, and once more before the host fails. A restart can't help while a database or a filesystem is missing.
func (w *Watch) sitesToRevive(now time.Time, isLastChance bool) []Loss {
	const early, last = 1, 2
	nth := early
	if isLastChance {
		nth = last
	} else if !OnlySites(w.Check.Lost) || now.Sub(w.slowSince) < w.Patience {
		return nil
	}

	isFutile := func(loss Loss) bool {
		return loss.Kind == Unmounted || loss.IsOfService() && keepsData.HasUnit(loss.Name)
	}
	if !w.MayRestart || w.sites.asked >= nth || slices.ContainsFunc(w.Check.Lost, isFutile) {
		return nil
	}

	w.sites.asked = nth
	return slices.DeleteFunc(slices.Clone(w.Check.Lost), func(loss Loss) bool { return !loss.IsOfSite() })
}

// NoteRestarts tells a watch of restarts that are about to be ordered. The sites then get their wait anew, and a probation.
func (w *Watch) NoteRestarts(due []Revival, now time.Time) {
	w.Check.Revivals = slices.Concat(w.Check.Revivals, due)
	w.sites.restarted = now
	w.deadline = now.Add(w.Patience)
	for _, r := range due {
		delete(w.invocations, r.Service)
	}
}

// SeeOthers takes the hosts whose turns are at work after a look. The slow wait for a site begins when none is changing any more.
func (w *Watch) SeeOthers(hosts []string, isChanging bool, now time.Time) {
	if !OnlySites(w.Check.Lost) {
		w.Check.Beside = nil
		return
	}
	if len(w.Check.Beside) == 0 {
		w.Check.Beside = hosts
	}
	if isChanging && slices.ContainsFunc(hosts, func(host string) bool { return slices.Contains(w.Check.Beside, host) }) {
		w.slowSince = now
	}
}

// isSlow reports whether the present losses get the wait of a slow start. While a service is missing, its sites wait as it does.
func (w *Watch) isSlow() bool {
	lost := w.Check.Lost
	if !OnlySites(lost) {
		lost = slices.DeleteFunc(slices.Clone(lost), Loss.IsOfSite)
	} else if len(w.Check.Beside) > 0 {
		return true
	}
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(loss Loss) bool { return !loss.MayBeSlow })
}

// awaitsAnswer reports whether a site without an error may still be starting.
func (w *Watch) awaitsAnswer(now time.Time) bool {
	waited := now.Sub(cmp.Or(w.sites.restarted, w.began))
	return OnlySites(w.Check.Lost) && !slices.ContainsFunc(w.Check.Lost, Loss.IsError) && waited < silenceLimit-w.Patience
}

// withLastAnswers replaces each refusal by a rate limit in a look with the last answer that the site itself has given.
func (w *Watch) withLastAnswers(l Observation) Observation {
	if w.sites.answers == nil {
		w.sites.answers, w.sites.streaks = map[SiteRequest]Site{}, map[SiteRequest]streak{}
	}

	l.sites = slices.Clone(l.sites)
	for i, s := range l.sites {
		if last, hasAnswered := w.sites.answers[s.SiteRequest]; s.isRefused && hasAnswered {
			l.sites[i] = last
		} else if !s.isRefused {
			w.sites.answers[s.SiteRequest] = s
		}
	}

	return l
}

// refusedIn returns a loss for each site that has only been refused so far. 429 is below 500, so the watch accepts it in the end.
func (w *Watch) refusedIn(l Observation, now time.Time) (losses []Loss) {
	for _, s := range w.Baseline.Sites {
		answer, _ := l.sites.Find(s.SiteRequest)
		isAccepted := answer.Status.IsGood() && (answer.Status == s.Status || now.Sub(w.began) >= w.Patience)
		if answer.isRefused && !isAccepted && !w.Ignore.HasSite(s) {
			loss := s.loss(answer.Status)
			loss.MayBeSlow = true
			losses = append(losses, loss)
		}
	}
	return losses
}

// sitesToAsk returns the sites that haven't answered well first, because a rate limit may let only one request through.
func (w *Watch) sitesToAsk() Sites {
	due := w.Baseline.Sites.Where(func(s Site) bool { return !w.sites.answers[s.SiteRequest].Works() })
	return union(due, w.Baseline.Sites).Where(func(s Site) bool { return !w.Ignore.HasSite(s) })
}

// OfSites returns a watch with the same settings for only some sites. It takes looks from GlanceCommand, and starts no service.
// found has the losses so far, and Check.Beside.
func (w *Watch) OfSites(sites Sites, found Check) *Watch {
	only := Baseline{Sites: sites, NeedsProbation: w.Baseline.NeedsProbation, lacksBackend: w.Baseline.lacksBackend}
	own := &Watch{Rules: w.Rules, Baseline: only, Patience: w.Patience, Check: found,
		NeverStart: w.NeverStart, MayRestart: w.MayRestart, RestartedBefore: w.RestartedBefore, IsTrial: func([]string) bool { return false }}
	if slices.ContainsFunc(found.Lost, func(loss Loss) bool { return loss.IsError() && !sites.Named(loss.Name)[0].Unsteady }) {
		own.sites.passesPending = passesAfterError
	}
	return own
}
