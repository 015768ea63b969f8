package undo

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// failed hosts is so many hosts that the last one gets no item of its own in the store.
const failedHosts = model.FewHosts + 1

// playMany offers version 2 of nginx and openssl to many hosts. The first survives the bad one of the two, and all others fail at once.
func playMany(t *testing.T, onFailure, bad string, test func(m team, failing []node.Spec)) {
	sweep.Slow(t)
	t.Parallel()
	var all []node.Spec
	var entries []string
	for i := range failedHosts + 1 {
		all = append(all, node.Spec{IP: fmt.Sprint("web", i+1)})
		entries = append(entries, "<"+all[i].IP+">")
	}
	config := configOf("  - {name: web, hosts: [" + strings.Join(entries, ", ") + "], os: {on_failure: " + onFailure + "}, " +
		"roll: {max_unavailable: 100%, " + drains + "}}" + quietNights)
	options := bubble.Options{Now: time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC), Nodes: node.Options{Hosts: true, Nodes: all}, Config: config}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		for _, host := range all {
			m.must(b.Web.SetPackages(host.IP, []node.Package{
				{Name: "nginx", Installed: "1", Candidate: "2", Security: true}, {Name: "openssl", Installed: "1", Candidate: "2", Security: true},
			}))
		}
		for _, host := range all[1:] {
			m.edit(bad, func(p *node.Package) { p.Bad, p.Harm = "2", "breaks=nginx" }, host.IP)
		}
		test(m, all[1:])
	})
}

func TestManyFailedHostsGetEachAutomaticStepTogether(t *testing.T) {
	sweep.Nightly(t)
	playMany(t, "undo", "openssl", func(m team, failing []node.Spec) {
		m.night(nil, fmt.Sprintf("openssl 2 broke nginx on %d hosts, and was undone", failedHosts), "web1 had passed.*still has it")
		m.Sleep(day)
		m.took("nginx failed", "openssl succeeded")
		m.has("web1", "2 2")
		for _, host := range failing {
			m.has(host.IP, "2 1")
		}
	})
}

func TestOnePressBringsManyFailedHostsBack(t *testing.T) {
	sweep.Nightly(t)
	playMany(t, "stop", "nginx", func(m team, failing []node.Spec) {
		bad := m.do("os patch @web", runs.Failed)
		if offered := m.first(m.do("status @web", runs.Succeeded)); offered != m.first(bad) {
			t.Errorf("status offers %q, and the result %q", offered, m.first(bad))
		}

		m.Press(scene.Ann, fmt.Sprintf("Undo on %d hosts", failedHosts), "didn't come back")
		m.Sleep(time.Minute)
		m.ended(m.finish(m.Runs()[0]), runs.Succeeded, "also brought nginx 2 to web1", "To undo it on all hosts")
		m.has("web1", "2 2")
		for _, host := range failing {
			m.has(host.IP, "1 2")
		}
	})
}
