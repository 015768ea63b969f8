package undo

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

func TestADeadHostAndASuspectVersionCostOnlyThemselves(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: staging, hosts: [<web1>]}
  - {name: production, hosts: [<web2>, <web3>], roll: {max_unavailable: %d}}
schedules:
  - {name: weekly, cluster: production, cron: "0 12 * * Sat", command: os patch, ask: 2h}`
	for name, row := range map[string]struct {
		budget    int
		diesEarly bool
		getsNginx []string
	}{
		"dead before the request":   {1, true, hosts},
		"dead after the approval":   {2, false, hosts},
		"only the dead host had it": {2, false, []string{"web2"}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, fmt.Sprintf(config, row.budget), func(m team) {
				m.edit("nginx", func(p *node.Package) { p.Candidate = "2" }, row.getsNginx...)
				m.edit("curl", func(p *node.Package) { p.Candidate = "2" }, "web2", "web3")
				m.Web.SetDown("web2", row.diesEarly)
				m.Sleep(121 * time.Minute)
				m.finish(m.last("weekly"))
				m.Web.SetDown("web2", true)
				m.breakStaging()
				m.Sleep(2 * time.Hour)
				m.ended(m.last("weekly"), runs.Succeeded, "Installed curl on web3", `Left out: web2 \(unreachable\)`)
				m.has("web2", "1 1 1")
				m.has("web3", "2 1 1")
			})
		})
	}
}
