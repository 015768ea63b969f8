package reach

import (
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
)

// hostAttempts contains the result of the last call to each host of a cluster, by the host's address.
type hostAttempts map[string]report.Contact

// add notes a call to one host, and returns what follows for the whole cluster. The cluster is reached if that host answered, and
// unreachable if the last call to every host failed. In all other cases known is false.
func (attempts hostAttempts) add(c config.Cluster, t executor.Target, attempt report.Contact) (cluster report.Contact, known bool) {
	attempts[t.Addr] = attempt
	if !attempt.Lost() {
		return attempt, true
	}

	cluster = attempts[c.Hosts[0].Address]
	for _, h := range c.Hosts {
		if !attempts[h.Address].Lost() {
			return report.Contact{}, false
		}
		cluster.Login = cluster.Login && attempts[h.Address].Login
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
