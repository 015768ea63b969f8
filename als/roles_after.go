package als

import (
	"fmt"
	"slices"
	"time"

	"alsbot/als/kato"
)

// Whether the roles run that should run after a change.

// patience is how long roles may take to start.
const patience = 2 * time.Minute

// notRunning lists the roles that should run and do not. A role that is FATAL
// or STOPPED is down; a role that is starting may still come up.
func notRunning(s kato.Status, want []roleOn) (down, moving []string) {
	for _, w := range want {
		c := s.Of(w.Node, w.Role)
		switch {
		case c.Healthy():
		case c.Moving():
			moving = append(moving, fmt.Sprintf("%s is %s", w, c))
		default:
			down = append(down, fmt.Sprintf("%s is %s", w, c))
		}
	}
	return down, moving
}

// seeWhy names the command that shows the logs of a role.
func seeWhy(c Cluster, w roleOn) Advice { return offer("To see why, type %s.", logsOf(c, w)) }

func logsOf(c Cluster, w roleOn) Typed {
	words := []string{"logs"}
	if w.Role != "base" && w.Role != "primary" { // whose processes have other names
		words = append(words, w.Role)
	}
	if kato.IsIP(w.Node) {
		words = append(words, "--node", w.Node)
	}
	return c.command(words...)
}

// RoleProbes returns the probes that Fallen and Holds read.
func RoleProbes(c Cluster) []Step { return []Step{c.probeRoles()} }

// Fallen names, as a clause, the roles that a plan has started or restarted and
// that have fallen since. It returns "" if all of them run or are starting, and
// if the plan stops roles; an error if the probes could not be read.
func Fallen(c Cluster, p Plan, rs Results) (string, error) {
	if p.roleAction().OnlyStops() {
		return "", nil
	}
	status, err := c.status(rs, probeRoles)
	if err != nil {
		return "", err
	}
	down, _ := notRunning(status, p.Roles)
	if len(down) == 0 {
		return "", nil
	}
	return list(down), nil
}

// Roles that kato stops or restarts beyond those that were shown.

// turnedRoles returns the roles that kato's output says it stopped or restarted, beyond those that
// were shown.
func turnedRoles(c Cluster, p Plan, rs Results, shown []roleOn) (roles []roleOn) {
	for _, s := range p.Steps {
		own := s.Node
		if own == Core {
			own = c.CoreIP()
		}
		asked := own
		if i := slices.Index(s.Argv, "--node"); i >= 0 && i+1 < len(s.Argv) {
			asked = s.Argv[i+1]
		}
		r, _ := rs.Find(s.ResultKey(), s.Node)
		for _, t := range kato.ReadTurned(r.Output) {
			on := roleOn{Role: t.Role, Node: own}
			if t.Node != "" {
				on.Node = c.machine(t.Node)
			} else if n, _ := c.Node(asked); asked != own && slices.Contains(n.Roles, on.Role) {
				continue // perhaps it is that node's
			}
			if !slices.Contains(shown, on) && !slices.Contains(roles, on) {
				roles = append(roles, on)
			}
		}
	}
	return roles
}

// noteTurned remarks on the roles that kato's output names as stopped or restarted, although the plan didn't show them.
func (v *Verdict) noteTurned(c Cluster, p Plan, rs Results) {
	if p.Effect != Restart || p.Format != planFormat && p.Roles == nil {
		return
	}
	roles := slices.DeleteFunc(turnedRoles(c, p, rs, p.Roles), func(on roleOn) bool {
		was, known := p.Before[on.subject()] // Where kato stops all roles, it also names those that didn't run.
		return p.Before != nil && (!known || was.Value == "stopped")
	})
	if len(roles) > 0 {
		v.remark("kato's output says that it stopped or restarted roles that were to keep running: "+pairWords(roles),
			offer("To check the roles, type %s.", c.command("status")))
	}
}
