package baseline

import "strings"

// This file tells a worker, which exits with 0 after each job and is started again, from a service in a crash loop.

// Exits says how a service or a container that keeps restarting has ended. It is "" if the host doesn't say.
type Exits string

// One failed job doesn't make a crash loop, so a service has crashed only if both of its last two exits were failures.
const (
	Clean   Exits = "clean"
	Crashed Exits = "crashed"
)

// exitsOf sums up some exits, the oldest first.
func exitsOf(wasClean []bool) Exits {
	switch n := len(wasClean); {
	case n < 2:
		return ""
	case wasClean[n-1] || wasClean[n-2]:
		return Clean
	}
	return Crashed
}

// readExits reads the lines of exits.sh.
func (l *Observation) readExits(lines []string) {
	wasClean := map[string][]bool{}
	for _, line := range lines {
		name, how, _ := strings.Cut(line, " ")
		wasClean[name] = append(wasClean[name], Exits(how) == Clean)
	}
	for _, u := range l.units {
		u.exits = exitsOf(wasClean[u.Name])
	}
}

// exitsIn returns how a container has ended, by the lines of containers.sh.
func (c container) exitsIn(lines []string) Exits {
	if c.Restarts < 2 { // The earlier exits may be a person's stops.
		return ""
	}

	var wasClean []bool
	for _, line := range lines {
		if status, isOwn := strings.CutPrefix(line, "exit "+c.ID+" "); isOwn {
			wasClean = append(wasClean, status == "0")
		}
	}

	// Other events may have pushed the exits out of Docker's memory. It still has the last status until the next start.
	switch exits := exitsOf(wasClean); {
	case exits != "" || c.Status != "restarting":
		return exits
	case c.Exit == 0:
		return Clean
	}

	return Crashed
}

// worksAs reports whether a service that was a worker before a change still is one.
func (s Service) worksAs(u Unit) bool { return s.Worker && u.exits == Clean }

// isBetweenJobs reports whether such a worker is down only until its next start.
func (s Service) isBetweenJobs(u Unit) bool { return s.worksAs(u) && u.awaitsRestart() }
