package reach

import (
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
)

// hostAttempts has the result of the last call to each host of a cluster, by the host's address.
type hostAttempts map[string]report.Contact

// add notes a call to one host, and returns what follows for the whole cluster. The cluster is reached if that host has answered,
// and unreachable if the last call to every host has failed. In all other cases known is false.
func (last hostAttempts) add(c config.Cluster, t executor.Target, attempt report.Contact) (cluster report.Contact, known bool) {
	last[t.Addr] = attempt
	if !attempt.Lost() {
		return attempt, true
	}

	cluster = last[c.Hosts[0].Address]
	for _, h := range c.Hosts {
		if !last[h.Address].Lost() {
			return report.Contact{}, false
		}
		cluster.Login = cluster.Login && last[h.Address].Login
	}

	if len(c.Hosts) > 1 {
		cluster.Cause += ", and no other host answers"
	}
	return cluster, true
}

// hostAt returns the name of the plain host that a target leads to, or "".
func hostAt(c config.Cluster, t executor.Target) string {
	for _, h := range c.Hosts {
		if h.Address == t.Addr {
			return h.Name
		}
	}
	return ""
}
