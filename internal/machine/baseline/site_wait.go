package baseline

import (
	"slices"
	"time"
)

// This file says how long a Watch waits for a site.

// silenceLimit is how long a site may give no answer. An app that a socket starts accepts connections before it is ready.
const silenceLimit = 3 * time.Minute

// looksAfterError is how many good looks in a row end an error. A load balancer may pass only some requests to a broken upstream.
const looksAfterError = 6

// awaitsMoreAnswers counts a look, and reports whether it is too early to believe that an error has ended.
func (w *Watch) awaitsMoreAnswers() bool {
	switch {
	case slices.ContainsFunc(w.Check.Lost, Loss.IsError):
		w.looksOwed = looksAfterError
	case len(w.Check.Lost) == 0:
		w.looksOwed--
	}
	return w.looksOwed > 0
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

// awaitsAnswer reports whether a silent site may still be starting.
func (w *Watch) awaitsAnswer(now time.Time) bool {
	return OnlySites(w.Check.Lost) && !slices.ContainsFunc(w.Check.Lost, Loss.IsError) && now.Sub(w.began) < silenceLimit-w.Patience
}

// withLastAnswers replaces each refusal by a rate limit in a look with the last answer that the site itself has given.
func (w *Watch) withLastAnswers(l Look) Look {
	l.sites = slices.Clone(l.sites)
	for i, s := range l.sites {
		if last, hasAnswered := w.answers[s.Request]; s.isRefused && hasAnswered {
			l.sites[i] = last
		} else if !s.isRefused {
			w.answers[s.Request] = s
		}
	}
	return l
}

// refusedIn returns a loss for each site that has only been refused so far. 429 is below 500, so the watch accepts it in the end.
func (w *Watch) refusedIn(l Look, now time.Time) (losses []Loss) {
	for _, s := range w.Baseline.Sites {
		answer, _ := l.sites.Find(s.Request)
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
	due := w.Baseline.Sites.Where(func(s Site) bool { return !w.answers[s.Request].Works() })
	return union(due, w.Baseline.Sites).Where(func(s Site) bool { return !w.Ignore.HasSite(s) })
}

// WatchSites returns a watch of only some sites, which takes looks from GlanceCommand. found has the losses so far, and Check.Beside.
func WatchSites(sites Sites, rules Rules, patience time.Duration, found Check) *Watch {
	w := &Watch{Rules: rules, Baseline: Baseline{Sites: sites}, Patience: patience, Check: found, IsTrial: func([]string) bool { return false }}
	w.awaitsMoreAnswers()
	return w
}

// WatchHidden is WatchSites for the hidden sites of a baseline.
func WatchHidden(b Baseline, rules Rules, patience time.Duration) *Watch {
	w := WatchSites(b.Hidden(), rules, patience, Check{})
	w.Baseline.lacksBackend = b.lacksBackend
	return w
}
