package plainhosts

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/report"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestAFailedCheckOutdatesTheHealthUnderEveryName(t *testing.T) {
	sweep.Slow(t)
	twice := func(b *bubble.Bubble) string {
		web := scene.WebConfig(b.Web.Cluster, scene.Prod)
		return web + strings.Replace(web, "name: web\n", "name: fleet\n", 1)
	}
	options := bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{Clusters: twice, More: "watch: {every: 0}"}}
	for _, command := range []string{"status @fleet", "os reboot --all @web"} {
		t.Run(command, func(t *testing.T) {
			bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
				healthAfter := func(command, fault string, want report.State) {
					t.Helper()
					if err := b.Web.Fault("unhealthy@web2", fault); err != nil {
						t.Fatal(err)
					}
					b.Say(scene.Ann, command)
					b.Sleep(time.Minute)
					web, err := b.Engine().Watched(t.Context(), "web")
					if got := web.Health(time.Now()).Roles; err != nil || got.State != want {
						t.Fatalf("after `%s`, the hosts of @web are %v (%s, %v), not %v", command, got.State, got.Why, err, want)
					}
				}
				healthAfter("status @web", "", report.Good)
				healthAfter(command, "yes", report.Bad)
				healthAfter("status @web", "", report.Good)
			})
		})
	}
}
