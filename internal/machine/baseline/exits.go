package baseline

import "strings"

// This file distinguishes a worker, which exits with 0 after each job and is started again, from a service in a crash loop.

// Exits says how a service or a container that keeps restarting ended. It is "" if the host doesn't say.
type Exits string

// One failed job doesn't make a crash loop, so a service has crashed only if both of its last two exits were failures.
const (
	Clean   Exits = "clean"
	Crashed Exits = "crashed"
)

// exitsOf judges a service by its last two exits. wasClean has an entry for each exit, the oldest first. With fewer exits, it returns "".
func exitsOf(wasClean []bool) Exits {
	switch n := len(wasClean); {
	case n < 2:
		return ""
	case wasClean[n-1] || wasClean[n-2]:
		return Clean
	}
	return Crashed
}

// readExits reads the lines "UNIT clean" and "UNIT crashed" of exits.sh.
func (obs *Observation) readExits(lines []string) {
	wasClean := map[string][]bool{}
	for _, line := range lines {
		name, how, _ := strings.Cut(line, " ")
		wasClean[name] = append(wasClean[name], Exits(how) == Clean)
	}
	for _, u := range obs.units {
		u.exits = exitsOf(wasClean[u.Name])
	}
}

// exitsIn returns how a container that keeps restarting ended, or "" if that is unknown. lines is the output of containers.sh.
func (c container) exitsIn(lines []string) Exits {
	if c.Restarts < 2 { // The earlier exits may be a person's stops.
		return ""
	}

	var wasClean []bool
	for _, line := range lines {
		if status, isOfContainer := strings.CutPrefix(line, "exit "+c.ID+" "); isOfContainer {
			wasClean = append(wasClean, status == "0")
		}
	}

	if exits := exitsOf(wasClean); exits != "" {
		return exits
	}

	// Other events may have pushed the exits out of Docker's memory. Docker still has the last status until the next start.
	switch {
	case c.Status != "restarting":
		return ""
	case c.Exit == 0:
		return Clean
	}

	return Crashed
}

// isStillWorker reports whether a service was a worker in the baseline, and its present state u still shows clean exits.
func (s Service) isStillWorker(u Unit) bool { return s.Worker && u.exits == Clean }

// expectsRestarts reports whether restarts are normal for a service, and so no sign of a crash loop. u is its present state.
func (s Service) expectsRestarts(u Unit) bool { return s.Restless || s.isStillWorker(u) }

// isBetweenJobs reports whether a service is a worker that is down only until its next start. u is its present state.
func (s Service) isBetweenJobs(u Unit) bool { return s.isStillWorker(u) && u.awaitsRestart() }
