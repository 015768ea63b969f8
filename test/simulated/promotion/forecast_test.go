package promotion

import (
	"testing"
	"time"

	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestAnUrgentPatchOfALSIsOnPlanThroughItsTest(t *testing.T) {
	sweep.Slow(t)
	const schedules = `watch: {every: 0}
schedules:
  - {name: staging, cluster: fresh, cron: "0 1 * * *", command: patch install}
  - {name: weekly, cluster: prod, cron: "0 3 * * Thu", command: patch install --tested-on fresh --tested-for 2d}`
	withTeam(t, bubble.Options{Config: bubble.Config{More: schedules}}, func(m team) {
		m.must(m.Nodes.Update(func(s *node.State) { s.Patches[0].Severity = "required" }))
		m.Say(scene.Ann, "patch status @fresh")
		for _, day := range []string{"Mon", "Tue"} {
			m.Say(scene.Ann, "export cluster @prod")
			m.Sleep(time.Minute)
			m.Say(scene.Ann, "daily @prod")
			m.See("Daily report, " + day + `.*all is well.*Patches: 2 fixes go out on Thursday \(`)
			m.Sleep(20 * time.Hour)
		}
		m.Say(scene.Ann, "schedule pause weekly")
		m.Say(scene.Ann, "daily @prod")
		m.PressOn(scene.Ann, "Resume weekly", m.See("needs you.*schedule weekly is paused"))
		m.Sleep(27 * time.Hour)
		m.has("one two")
	})
}
