package reach

import (
	"cmp"
	"context"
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

// This file records when the machines on which updates may be tested were unreachable. It writes only when an outage begins or ends.

// machineContact is the state of the contact with one machine, under all of its names. Its lock keeps the records of the calls in order.
type machineContact struct {
	sync.Mutex
	answered time.Time // answered is zero until the machine has answered this process.
	// isAway caches whether the store has an open absence. It is valid only if isKnown is true.
	isAway, isKnown bool
}

// recordAbsence notes a call to a plain host or an ALS core node, and stores when an outage of that machine begins or ends. isLost is true
// if the call got no contact. Outages matter only for machines on which updates are tested (witnesses), so only the first
// model.MaxWitnesses machines of a cluster are recorded.
func (l *ContactLog) recordAbsence(ctx context.Context, c config.Cluster, t executor.Target, isLost bool) error {
	listings := l.Config.Machines().Of(c.Name)
	witnesses := listings[:min(len(listings), model.MaxWitnesses)]
	node := cmp.Or(hostAt(c, t), model.Core)
	i := slices.IndexFunc(witnesses, func(listing machine.Listing) bool { return listing.Node == node })
	if i < 0 {
		return nil
	}

	entry, _ := l.machines.LoadOrStore(witnesses[i].ID, &machineContact{})
	contact, _ := entry.(*machineContact)
	contact.Lock()
	defer contact.Unlock()

	now := time.Now().UTC().Round(0)
	if !isLost {
		contact.answered = now
	}
	if contact.isKnown && contact.isAway == isLost {
		return nil
	}

	contact.isKnown = false // After an error, the next call reads the store again.
	isOnlyMachine := len(listings) == 1
	stored, lastAnswer, err := l.readLastAnswer(ctx, c.Name, witnesses[i].Name, isOnlyMachine)
	if err != nil {
		return err
	}
	if !lastAnswer.After(contact.answered) {
		lastAnswer = contact.answered
	}

	// The record changes only if it disagrees with this call. A machine that has never answered has no absence.
	if stored.Absences.Lasts() != isLost && !lastAnswer.IsZero() {
		err := l.Store.Update(ctx, func(tx store.Tx) error {
			return machinestore.Update(tx, witnesses[i].Name, func(s *machine.State) {
				if isLost {
					s.Absences = s.Absences.Begin(lastAnswer)
				} else {
					s.Absences = s.Absences.End(now)
				}
			})
		})
		if err != nil {
			return err
		}
	}

	contact.isAway = isLost
	contact.isKnown = true
	return nil
}

// readLastAnswer returns a machine's record, and the last time at which the machine answered according to the store. The last answer
// of its cluster counts only if it is the cluster's only machine, because another host may have given that answer otherwise.
func (l *ContactLog) readLastAnswer(ctx context.Context, cluster string, name machine.Name, isOnlyMachine bool) (
	stored machine.State, lastAnswer time.Time, err error) {
	var clusterContact report.Contact
	err = l.Store.View(ctx, func(tx store.Tx) (err error) {
		if stored, err = machinestore.Get(tx, name); err != nil {
			return err
		}
		if isOnlyMachine {
			clusterContact, err = report.ReadContact(tx, cluster)
		}
		return err
	})
	if err != nil {
		return stored, time.Time{}, err
	}

	answers := []time.Time{clusterContact.Reached, stored.Updates.At, stored.Worked}
	return stored, slices.MaxFunc(answers, time.Time.Compare), nil
}
