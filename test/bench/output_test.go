//go:build full

package bench_test

import (
	"fmt"
	"io"
	"os/exec"
	"testing"
)

// large is the size of an output and of a backup.
const large = 256 * mib

// output measures a durable command that prints into the store, beside sessions that drop what it prints.
func output(b *testing.B, f *figures) {
	prints := fmt.Sprint(`yes "$(date) the quick brown fox jumps over the lazy dog" | head -c `, large)
	h := furnish(b, f.bin, "socket", standIn(b, "case $1 in restart) "+prints+" ;; esac\nexec kato \"$@\"\n"))
	c := h.scene.Cluster
	for range rounds() {
		h.start()
		r, grew := h.run("restart dea --node 10.0.0.12")
		h.stop()
		session, err := bareSSH(b, c).NewSession()
		must(b, err)
		session.Stdout = io.Discard
		beside := f.add("256 MiB of output to disk", speed, float64(r.Printed())/r.Steps[len(r.Steps)-1].Ended.Sub(r.Started).Seconds())
		beside("baseline: SSH into nothing", large/timed(1, func() { must(b, session.Run(prints)) }), goal{})
		ssh := exec.Command("ssh", "-F", "none", "-i", c.IdentityFile, "-o", "UserKnownHostsFile="+c.KnownHosts,
			"ssh://"+c.User+"@"+c.Addr(c.Core), prints)
		beside("`ssh` into nothing", large/timeOf(b, ssh), goal{})
		f.add("… memory for it", size, grew)("bound", 64*mib, goal{most: 1})
	}
}
