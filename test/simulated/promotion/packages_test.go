package promotion

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// setPackages gives every node of a cluster the same packages.
func (m team) setPackages(c *direct.Cluster, packages ...node.Package) {
	m.t.Helper()
	var ips []string
	m.must(c.Update(func(s *node.State) {
		for ip := range s.Nodes {
			ips = append(ips, ip)
		}
	}))
	for _, ip := range ips {
		m.must(c.SetPackages(ip, packages))
	}
}

func update(name, installed, candidate string) node.Package {
	return node.Package{Name: name, Installed: installed, Candidate: candidate, Security: true}
}

func TestProductionGetsOnlyThePackagesOfStaging(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{Web: true, Config: bubble.Config{Cluster: "os: {exclude: [kept]}"}}, func(m team) {
		m.setPackages(m.Fresh, update("app", "1", "2"), update("lib", "1", "2"), update("kept", "1", "2"), update("ahead", "1", "2"),
			update("absent", "1", "2"))
		id := m.do("os patch @fresh")
		m.stops("patch install @web --like "+id, "web1 runs Ubuntu 26.04, and run "+id+" installed packages only on Ubuntu 12.04")
		like := "os patch @prod --like " + id
		m.setPackages(m.Nodes, update("app", "1", "3"))
		m.stops(like, "no longer has app 2")
		m.setPackages(m.Nodes, update("app", "1", "2"), update("lib", "1", "2"), update("kept", "1", "2"), update("ahead", "3", "3"),
			update("other", "1", "2"))
		id, text := m.request(like)
		m.says(text, `Install app and lib.*kept is held back.*os.exclude names it.*ahead is already newer.*Already on @fresh since`)
		m.says(text, "not installed on 4 nodes +absent")
		m.says(m.approve(id, runs.Succeeded).Verdict.Summary, "Installed app and lib.*still waiting: other")

		m.setPackages(m.Fresh, update("app", "1", "2"), update("lib", "3", "3"))
		m.Ended(m.Say(scene.Ann, "os status @all").Run, runs.Succeeded)
		m.refused(like, ", app 2 has been reverted")

		// Staging now lacks what production has, and still isn't the next cluster.
		if back := m.Engine().Promotion(t.Context(), m.Run(id)); back.Command != "" {
			t.Errorf("production offers %s on @%s", back.Command, back.Next)
		}
	})
}
