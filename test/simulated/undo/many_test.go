package undo

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// The first host survives the update, and all others fail at once. Only the first few victims get an item in the store.
func TestOnePressBringsManyVictimsBack(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	const victims = model.FewHosts + 1
	var all []node.Spec
	var entries []string
	for i := range victims + 1 {
		all = append(all, node.Spec{IP: fmt.Sprint("web", i+1)})
		entries = append(entries, "<"+all[i].IP+">")
	}
	config := configOf("  - {name: web, hosts: [" + strings.Join(entries, ", ") + "], roll: {max_unavailable: 100%, " + drains + "}}")
	options := bubble.Options{Now: time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC), Nodes: node.Options{Hosts: true, Nodes: all}, Config: config}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		for _, host := range all {
			m.must(b.Web.SetPackages(host.IP, []node.Package{
				{Name: "nginx", Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"},
			}))
		}
		m.edit("nginx", func(p *node.Package) { p.Bad = "" }, "web1")
		bad := m.do("os patch @web", runs.Failed)
		if offered := m.first(m.do("status @web", runs.Succeeded)); offered != m.first(bad) {
			t.Errorf("status offers %q, and the result %q", offered, m.first(bad))
		}

		m.Press(scene.Ann, fmt.Sprintf("Undo on %d hosts", victims), "didn't come back")
		m.Sleep(time.Minute)
		m.ended(m.finish(m.Runs()[0]), runs.Succeeded, "also brought nginx 2 to web1", "To undo it on all hosts")
		m.has("web1", "2")
		for _, host := range all[1:] {
			m.has(host.IP, "1")
		}
	})
}
