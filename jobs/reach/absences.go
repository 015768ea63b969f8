package reach

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// This file records when the machines that may test updates were unreachable. It writes only when an outage begins or ends.

// machineContact keeps the calls to one machine in order, under all of its names.
type machineContact struct {
	sync.Mutex
	answered time.Time // answered is zero until the machine has answered this process.
	// isAway is what the store says, if isKnown.
	isAway, isKnown bool
}

// recordAbsence notes a call to a plain host or a core.
func (l *ContactLog) recordAbsence(ctx context.Context, c config.Cluster, t executor.Target, isLost bool) error {
	all := l.Config.Machines().Of(c.Name)
	node := cmp.Or(hostAt(c, t), model.Core)
	i := slices.IndexFunc(all[:min(len(all), model.MaxWitnesses)], func(one machine.Listing) bool { return one.Node == node })
	if i < 0 {
		return nil
	}

	name := all[i].Name
	entry, _ := l.machines.LoadOrStore(all[i].ID, &machineContact{})
	m, _ := entry.(*machineContact)
	m.Lock()
	defer m.Unlock()

	now := time.Now().UTC().Round(0)
	if !isLost {
		m.answered = now
	}

	if m.isKnown && m.isAway == isLost {
		return nil
	}

	var known machine.State
	var contact report.Contact
	err := l.Store.View(ctx, func(tx store.Tx) (err error) {
		var unread error
		known, err = machinestore.Get(tx, name)
		if len(all) == 1 { // Otherwise another host may have given the cluster's last answer.
			contact, unread = report.ReadContact(tx, c.Name)
		}
		return errors.Join(err, unread)
	})

	lastAnswer := slices.MaxFunc([]time.Time{m.answered, contact.Reached, known.Updates.At, known.Worked}, time.Time.Compare)
	if err == nil && known.Absences.Lasts() != isLost && !lastAnswer.IsZero() {
		err = l.Store.Update(ctx, func(tx store.Tx) error {
			return machinestore.Update(tx, name, func(s *machine.State) {
				if isLost {
					s.Absences = s.Absences.Begin(lastAnswer)
				} else {
					s.Absences = s.Absences.End(now)
				}
			})
		})
	}

	m.isAway, m.isKnown = isLost, err == nil
	return err
}
