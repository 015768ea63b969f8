package alert

import (
	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// This file opens alerts outside of a pass.

// Carry records that the answer to a command such as `os status` shows people the problems of a list, so that they get no alert too.
// It reports whether any of the problems is new to them. If mails is true, the configured mail recipients and webhooks
// are notified of the new problems, because they don't get the answer.
func Carry(tx store.Tx, cfg *config.Config, list problem.List, mails bool) (shouldNotify bool, err error) {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil {
		return false, err
	}

	list = list.Where(func(p problem.Problem) bool {
		wouldGetAlert := p.ShouldNotify() && p.Kind.Delivery() == problem.ByAlert && !p.Reported
		return wouldGetAlert && f.needsAnnouncement(p)
	})
	if len(list.All) == 0 {
		return false, nil
	}

	a := f.openAlert(route{voice: problemstore.ByRead}, list.All)
	if mails {
		if err := f.notify(a, list, f.messageOf(a, list)); err != nil {
			return true, err
		}
	}
	return true, f.save()
}

// Raise announces a problem that the caller found itself, such as a failed copy, before the cluster's own list of problems contains it.
// list contains only that problem. Nothing happens if it already has an alert or is muted.
// If isReported is true, the message of a run announced it, and people are only notified of its end.
// Later calls of Follow have to keep the alert open for as long as the problem lasts.
func Raise(tx store.Tx, cfg *config.Config, list problem.List, isReported bool) error {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil {
		return err
	}
	// A muted problem isn't in f.present.
	if len(f.present) == 0 || f.alertOf[list.All[0].Subject] != nil {
		return nil
	}

	if isReported {
		f.openAlert(route{voice: problemstore.Aloud}, list.All)
	} else if err := f.beginAlerts(); err != nil {
		return err
	}
	return f.save()
}

// OpenAbout returns the open alert about a problem if it has a Slack thread, and otherwise nil. subject is the problem's ID.
func OpenAbout(tx store.Tx, cluster, subject string) (*problemstore.Alert, error) {
	alerts, err := problemstore.Alerts(tx, cluster)
	if err != nil {
		return nil, err
	}

	for _, a := range alerts {
		if _, isOpen := a.Open[subject]; isOpen && a.HasThread() {
			return &a, nil
		}
	}
	return nil, nil
}
