package machinestore

import (
	"errors"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/store"
)

// NoteFailedChecks records that some hosts of a cluster were unhealthy in a check that began at a time.
func NoteFailedChecks(tx store.Tx, cluster string, hosts []string, at time.Time) error {
	for _, host := range hosts {
		id, known, err := names.Get(tx, keyOf(machine.Name{Cluster: cluster, Node: host}))
		if known {
			err = errors.Join(err, UpdateID(tx, id, func(s *machine.State) { s.FailedCheck = at }))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// SeeServices records, by host, the services that a reading which began at a time has seen.
func SeeServices(tx store.Tx, cluster string, seen map[string]baseline.Services, at time.Time) error {
	for host, services := range seen {
		err := Update(tx, machine.Name{Cluster: cluster, Node: host}, func(s *machine.State) {
			if now := time.Now(); !machine.IsNewer(s.Worked, at, now) && !machine.IsNewer(s.Services.Since, at, now) {
				s.Services = s.Services.After(services, at)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
