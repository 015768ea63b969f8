package baseline

import (
	"slices"
	"time"
)

// This file says how long a Watch waits for a site.

// silenceLimit is how long a site may give no answer. An app that a socket starts accepts connections before it is ready.
const silenceLimit = 3 * time.Minute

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
	return OnlySites(w.Check.Lost) && !slices.ContainsFunc(w.Check.Lost, Loss.isError) && now.Sub(w.began) < silenceLimit-w.Patience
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

// WatchSites returns a watch of only a baseline's sites, for a host whose turn it isn't. beside is that of Check.
func WatchSites(b Baseline, rules Rules, patience time.Duration, beside []string) *Watch {
	return &Watch{Rules: rules, Baseline: Baseline{Sites: b.Sites}, Patience: patience, Check: Check{Beside: beside},
		IsTrial: func([]string) bool { return false }}
}
