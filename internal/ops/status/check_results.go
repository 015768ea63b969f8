package status

import (
	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
)

// This file turns what `status` read into the check results from which the list of problems is made.

// maxFailedUnits is how many failed units of one host become check results.
const maxFailedUnits = 3

// checkResultsOfHosts returns what `status` found wrong on plain hosts, for the list of problems. It also returns their disks, and the
// hosts whose services weren't read. Failed units of systemd matter least, so they come after the other results of all hosts.
func checkResultsOfHosts(hosts []hostState) model.CheckResults {
	results := model.CheckResults{Disks: map[string][]baseline.Disk{}}
	var failedUnits []machine.CheckResult
	for _, host := range hosts {
		switch {
		case host.isFailing() && host.rebooting:
			results.Found = append(results.Found, machine.CheckResult{What: machine.Rebooting, Host: host.name, Name: checkContact})
		case host.isUnreachable:
			results.Found = append(results.Found, machine.CheckResult{What: machine.Silent, Host: host.name, Name: checkContact,
				Cause: printed.Printable(host.cause, maxCause)})
		default:
			results.Found = append(results.Found, host.failedChecks...)
		}

		if host.services == nil {
			results.Unread = append(results.Unread, host.name)
		}
		if host.disks != nil {
			results.Disks[host.name] = host.disks
		}

		// These services didn't come back after a reboot.
		for _, name := range host.missing {
			results.Found = append(results.Found, machine.CheckResult{What: machine.Missing, Host: host.name, Name: name})
		}

		for _, name := range host.failedUnits[:min(len(host.failedUnits), maxFailedUnits)] {
			failedUnits = append(failedUnits, machine.CheckResult{What: machine.FailedUnit, Host: host.name, Name: name})
		}
	}

	results.Found = append(results.Found, failedUnits...)
	return results
}

// checkResultsOfRoles returns a check result for each role that is not healthy on its node.
func checkResultsOfRoles(status kato.Status) (results model.CheckResults) {
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			if state := status.Of(node, role); !state.Healthy() {
				results.Found = append(results.Found, machine.CheckResult{What: machine.RoleDown, Host: model.NodeName(node), Name: role,
					Cause: string(state)})
			}
		}
	}
	return results
}
