package alert

import (
	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// This file opens alerts outside of a pass.

// Carry records that the answer to a read shows people the problems of a list, so that they get no alert beside that answer.
// It reports whether any of the problems is new to them. If mails is true, the targets of notify are notified of the new problems,
// because they don't get the answer.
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

// Raise announces a problem that the cluster's own list doesn't contain yet, unless its subject has an alert or is muted.
// list contains only that problem. If isReported is true, the message of a run announced it, and people are only notified of its end.
// Later passes have to keep the alert open for as long as the problem lasts.
func Raise(tx store.Tx, cfg *config.Config, list problem.List, isReported bool) error {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil {
		return err
	}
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

// OpenAbout returns the open alert about a subject if it has a thread, and otherwise nil.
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
