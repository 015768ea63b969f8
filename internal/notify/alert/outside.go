package alert

import (
	"errors"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// This file opens alerts outside of a pass.

// Carry records that the answer to a read shows people the problems of a list, so that they get no alert beside it. It reports whether
// one of them was news. If mails is true, the targets of notify hear of those, because they don't get the answer.
func Carry(tx store.Tx, cfg *config.Config, list problem.List, mails bool) (shouldNotify bool, err error) {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	list = list.Where(func(p problem.Problem) bool {
		return p.ShouldNotify() && p.Kind.Delivery() == problem.ByAlert && !p.Reported && f.shouldNotify(p)
	})
	if err != nil || len(list.All) == 0 {
		return false, err
	}

	a := f.open(route{voice: problemstore.ByRead}, list.All)
	if mails {
		err = f.notify(a, list, f.messageOf(a, list))
	}
	return true, errors.Join(err, f.save())
}

// Raise announces a problem that the list doesn't have yet, unless its subject has an alert or is muted. If isReported, the message
// of a run has announced it, and people only hear of its end. The pass has to keep the alert open for as long as the problem lasts.
func Raise(tx store.Tx, cfg *config.Config, list problem.List, isReported bool) error {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil || len(f.present) == 0 || f.holding[list.All[0].Subject] != nil {
		return err
	}
	if isReported {
		f.open(route{voice: problemstore.Aloud}, list.All)
	} else {
		err = f.begin()
	}
	return errors.Join(err, f.save())
}

// OpenAbout returns the open alert about a subject if it has a thread, and otherwise nil.
func OpenAbout(tx store.Tx, cluster, subject string) (*problemstore.Alert, error) {
	all, err := problemstore.Alerts(tx, cluster)
	for _, a := range all {
		if _, isOpen := a.Open[subject]; isOpen && a.HasThread() {
			return &a, err
		}
	}
	return nil, err
}
