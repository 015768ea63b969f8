package als

import (
	"fmt"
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
func (c Cluster) seeWhy(w roleOn) Advice {
	words := []string{"logs"}
	if w.Role != "base" && w.Role != "primary" { // whose processes have other names
		words = append(words, w.Role)
	}
	if kato.IsIP(w.Node) {
		words = append(words, "--node", w.Node)
	}
	return offer("To see why, type %s.", c.command(words...))
}
