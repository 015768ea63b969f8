package machinestore

import (
	"maps"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/store"
)

// NoteFailedChecks records that some hosts of a cluster were unhealthy in a check that began at a time. It skips unregistered hosts.
func NoteFailedChecks(tx store.Tx, cluster string, hosts []string, at time.Time) error {
	for _, host := range hosts {
		id, isKnown, err := names.Get(tx, keyOf(machine.Name{Cluster: cluster, Node: host}))
		if err != nil {
			return err
		}
		if !isKnown {
			continue
		}

		if err := UpdateID(tx, id, func(state *machine.State) { state.FailedCheck = at }); err != nil {
			return err
		}
	}
	return nil
}

// SeeServices records the services that a check saw on each host. at is when the check began. The check is ignored on a host on which
// a run worked since then, or which has newer results.
func SeeServices(tx store.Tx, cluster string, servicesOf map[string]baseline.Services, at time.Time) error {
	for host, services := range servicesOf {
		err := Update(tx, machine.Name{Cluster: cluster, Node: host}, func(state *machine.State) {
			// A run that has a host out of service compares its services across a reboot by itself. So no boot is tracked here.
			if state.Left.IsOut() {
				state.Services.Boots.ID = ""
				services.Boot = ""
			}

			now := time.Now()
			isStale := machine.IsNewer(state.Worked, at, now) || machine.IsNewer(state.Services.Since, at, now)
			if !isStale {
				state.Services = state.Services.After(services, at)
			}
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// SeeHealth records which of some machines passed a health check that began at a time. down contains the ALS roles that don't run.
// A failure isn't recorded while a run works on the machine, nor while the machine is unreachable, which is recorded as an absence.
func SeeHealth(tx store.Tx, cluster string, nodes []string, passes func(node string) bool, at time.Time, down ...string) error {
	for _, node := range nodes {
		err := Update(tx, machine.Name{Cluster: cluster, Node: node}, func(state *machine.State) {
			passed := passes(node)
			isBeingChanged := state.Left.IsOut() || machine.IsNewer(state.Worked, at, time.Now())
			isFailureExplained := isBeingChanged || state.Absences.Lasts()
			if passed || !isFailureExplained {
				state.SeeChecks(passed, down, at)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// SeeNeeds records which packages the failing services of a machine belong to or load, so that a failure on staging can be held against
// the right updates. needs contains those packages by service.
func SeeNeeds(tx store.Tx, name machine.Name, needs map[string][]string) error {
	return Update(tx, name, func(state *machine.State) {
		state.Services.Faults = maps.Clone(state.Services.Faults) // Update detects a change only in a new map.
		for service, packages := range needs {
			if fault, isFaulty := state.Services.Faults[service]; isFaulty {
				fault.Needs = packages
				fault.NeedsAreKnown = true
				state.Services.Faults[service] = fault
			}
		}
	})
}
