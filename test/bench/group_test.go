//go:build full

package bench_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh/knownhosts"

	"alsbot/internal/runs"
	"alsbot/sim/node"
)

// groupSize is how many clusters the read on a group asks.
const groupSize = 100

// readOnGroup measures `status @all` beside `status` on one of its clusters, which are all equally slow and far away. Each cluster
// has a connection of its own, through a proxy of its own, to the same simulated core.
func readOnGroup(b *testing.B, f *figures) {
	var far distance
	h := furnish(b, f.bin, "socket", func(yaml string, c *node.Cluster) string {
		core := c.Addr(c.Core)
		known, err := os.ReadFile(c.KnownHosts)
		must(b, err)
		var clusters, keys strings.Builder
		for i := range groupSize - 1 { // The scene has one more.
			proxy := far.proxy(b, core)
			fmt.Fprintf(&clusters, "  - {name: c%d, core: '%s', user: %s, identity_file: %s, known_hosts: %s}\n",
				i, proxy, c.User, c.IdentityFile, c.KnownHosts)
			for line := range strings.Lines(string(known)) {
				if _, key, _ := strings.Cut(line, " "); strings.Contains(line, knownhosts.Normalize(core)+",") {
					keys.WriteString(knownhosts.Normalize(proxy) + " " + key)
				}
			}
		}
		must(b, os.WriteFile(c.KnownHosts, append(known, keys.String()...), 0o600))
		waitFirst(b, c.Home(c.Core)+"/bin/kato", katoTakes)
		return strings.Replace(yaml, "clusters:\n", "clusters:\n"+clusters.String(), 1)
	})
	h.start()
	read := func(command string) (r runs.Run, seconds float64) {
		r, _ = h.run(command)
		return r, r.Ended.Sub(r.Asked).Seconds()
	}
	if r, _ := read("status @all"); len(r.Members) != groupSize { // This dials every core.
		b.Fatalf("@all has %d clusters", len(r.Members))
	}
	for range rounds() {
		_, all := read("status @all")
		_, one := read("status @c0")
		f.answers.add("`status` on a group of 100 clusters", seconds, all)("the slowest of them alone", one, goal{most: 2})
	}
}
