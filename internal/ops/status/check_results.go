package status

import (
	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
)

// This file turns what `status` has read into the facts from which the list of problems is made.

// maxFailedUnits is how many failed units of one host are sighted.
const maxFailedUnits = 3

func checkResultsOfHosts(hosts []hostState) model.CheckResults {
	s := model.CheckResults{Disks: map[string][]baseline.Disk{}}
	var lesser []machine.CheckResult
	for _, h := range hosts {
		switch {
		case h.bad() && h.rebooting:
			s.Found = append(s.Found, machine.CheckResult{What: machine.Rebooting, Host: h.name, Name: checkContact})
		case h.silent:
			s.Found = append(s.Found, machine.CheckResult{What: machine.Silent, Host: h.name, Name: checkContact,
				Cause: printed.Printable(h.cause, maxCause)})
		default:
			s.Found = append(s.Found, h.failedChecks...)
		}

		if h.services == nil {
			s.Unread = append(s.Unread, h.name)
		}
		if h.disks != nil {
			s.Disks[h.name] = h.disks
		}

		for _, name := range h.missing {
			s.Found = append(s.Found, machine.CheckResult{What: machine.Missing, Host: h.name, Name: name})
		}

		for _, name := range h.failedUnits[:min(len(h.failedUnits), maxFailedUnits)] {
			lesser = append(lesser, machine.CheckResult{What: machine.FailedUnit, Host: h.name, Name: name})
		}
	}

	s.Found = append(s.Found, lesser...)
	return s
}

func checkResultsOfRoles(status kato.Status) (s model.CheckResults) {
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			if state := status.Of(node, role); !state.Healthy() {
				s.Found = append(s.Found, machine.CheckResult{What: machine.RoleDown, Host: model.NodeName(node), Name: role,
					Cause: string(state)})
			}
		}
	}
	return s
}
