//go:build full

package bench_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/scene"
)

// standIn replaces kato with a shell script, so the benchmark measures the way
// to the node and back, not the simulator.
func standIn(b *testing.B, script string) func(string, *node.Cluster) string {
	b.Helper()
	return func(yaml string, c *node.Cluster) string {
		path := filepath.Join(c.Home(c.Core), "kato-stand-in")
		must(b, os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o755))
		return strings.Replace(yaml, "    addresses:\n", "    kato: "+path+"\n    addresses:\n", 1)
	}
}

const saysVersion = "echo 2.10.6\n"

const people = 50

// crowd has 50 people type ten reads each, of a kato that takes 50 ms.
func crowd(b *testing.B, f *figures) {
	const each = 10
	for range rounds() {
		h := furnish(b, f.bin, "socket", standIn(b, "sleep 0.05; "+saysVersion))
		h.start()
		acks := make([]float64, people*each)
		took := timed(1, func() {
			var wg sync.WaitGroup
			for who := range people {
				wg.Go(func() {
					for i := range each {
						acks[who*each+i] = timed(1, func() { h.say(fmt.Sprint("U0CROWD", who), "version") })
					}
				})
			}
			wg.Wait()
			h.answered(len(acks))
		})
		h.stop()
		if n := strings.Count(h.scene.Workspace.Transcript(scene.Prod), "2.10.6"); n < len(acks) {
			b.Fatal(n, "answers have the version")
		}
		f.answers.add("50 people at once, the slowest first answer", seconds, slices.Max(acks))("the limit", 1, goal{most: 1})
		f.answers.add("… the results of their 500 reads", seconds, took)("the limit", 30, goal{most: 1})
	}
}
