package machinestore

import (
	"errors"
	"maps"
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
			if s.Left.IsOut() { // The turn compares the services across its own reboot.
				s.Services.Boots.ID, services.Boot = "", ""
			}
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

// SeeHealth records which of some machines have passed their checks in a reading. One that is unreachable has an absence instead.
// down has the roles of ALS that don't run.
func SeeHealth(tx store.Tx, cluster string, nodes []string, passes func(node string) bool, at time.Time, down ...string) (err error) {
	for _, node := range nodes {
		err = errors.Join(err, Update(tx, machine.Name{Cluster: cluster, Node: node}, func(s *machine.State) {
			isAtWork := s.Left.IsOut() || machine.IsNewer(s.Worked, at, time.Now())
			if passes(node) || !isAtWork && !s.Absences.Lasts() {
				s.SeeChecks(passes(node), down, at)
			}
		}))
	}
	return err
}

// SeeNeeds records which packages the faulty services of a machine belong to or load.
func SeeNeeds(tx store.Tx, name machine.Name, needs map[string][]string) error {
	return Update(tx, name, func(s *machine.State) {
		s.Services.Faults = maps.Clone(s.Services.Faults)
		for service, packages := range needs {
			if fault, known := s.Services.Faults[service]; known {
				fault.Needs, fault.NeedsAreKnown = packages, true
				s.Services.Faults[service] = fault
			}
		}
	})
}
