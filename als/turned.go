package als

import (
	"slices"

	"alsbot/als/kato"
)

// Roles that kato stops or restarts beyond those that were shown.

// turned returns the roles that kato's output says it stopped or restarted, beyond those that
// were shown.
func (c Cluster) turned(p Plan, rs Results, shown []roleOn) (roles []roleOn) {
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

// afterTurned puts first which roles kato's output says it stopped or restarted beyond those
// that were shown.
func (v Verdict) afterTurned(c Cluster, p Plan, rs Results, shown ...roleOn) Verdict {
	if roles := c.turned(p, rs, shown); len(roles) > 0 {
		v.Concern = true
		v.Summary = "kato's output says that it stopped or restarted roles that were to keep running: " + pairWords(roles) + ". " + v.Summary
		v.Next = offer("To check the roles, type %s.", c.command("status")).And(v.Next)
	}
	return v
}
