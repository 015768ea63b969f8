package crowds

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// open returns the open items that `status` has, each as HOST:KIND:NEXT.
func (s site) open() (items []string) {
	s.t.Helper()
	for _, item := range s.ends(s.ask("status"), runs.Succeeded).Verdict.Data.OpenItems {
		items = append(items, fmt.Sprintf("%s:%s:%s", item.Node, item.Kind, item.Next))
	}
	return items
}

func TestAHostThatADeploymentHasLeftOutStaysOpen(t *testing.T) {
	sweep.Slow(t)
	for name, end := range map[string]func(s site, run string){
		"until it catches up":      func(s site, _ string) { s.ends(s.start("deploy --node web3"), runs.Succeeded) },
		"until the next one":       func(s site, _ string) { s.ends(s.start("deploy"), runs.Succeeded) },
		"until it is acknowledged": func(s site, run string) { s.says(s.Say(scene.Ann, "acknowledge "+run).Text, "is acknowledged") },
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, setup{hosts: crowd.New().Add(11, "web"), budget: "4"}, func(s site) {
				s.Change("web3", isDown)
				run := s.ends(s.start("deploy"), runs.Succeeded).ID
				s.Change("web3", isUp)
				s.ends(s.start("deploy --node web1"), runs.Succeeded)
				if got := s.open(); !slices.Equal(got, []string{"web3:left_out:deploy --node web3 @web"}) {
					s.t.Errorf("the items are %q", got)
				}
				end(s, run)
				if got := s.open(); got != nil {
					s.t.Errorf("the items %q are left", got)
				}
			})
		})
	}
}

// The first message still offers its retry when another retry has gone further, and when that has completed the roll.
func TestEachRetryOfOneRunGoesOnWhereTheLastHasEnded(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(11, "web"), budget: "1"}, func(s site) {
		failsAt := func(command, host string) string {
			id := s.start(command)
			s.untilDrained(host)
			s.Change(host, isSick)
			s.ends(id, runs.Failed)
			s.Change(host, func(h *crowd.Host) { h.Sick = false })
			return id
		}
		retry := "retry " + failsAt("deploy", "web2")
		failsAt(retry, "web6")
		s.ends(s.start(retry), runs.Succeeded)
		s.ends(s.ask(retry), runs.Succeeded, "Nothing to do")
		s.only("not deployed once", "", func(h crowd.Host) bool { return h.Deploys != 1 })
		if got := s.open(); got != nil {
			s.t.Errorf("the items %q are left", got)
		}
	})
}

func TestProgramsGetEachHostOfStatus(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(14, "web")}, func(s site) {
		r := s.ends(s.ask("status"), runs.Succeeded)
		s.says(r.Verdict.Report, r.Cluster.NodeNames()...)
		if text := s.message(scene.Prod, r.ID); strings.Contains(text, "web14") {
			s.t.Errorf("people get each host too:\n%s", text)
		}
	})
}

func TestASecondRetryRepeatsNoProcedureThatVerifiesNothing(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web"), budget: "1"}, func(s site) {
		config := s.setup.config()
		config.More = strings.Replace(config.More, `, verify: [{name: it answers, run: ["true"]}]`, "", 1)
		s.Reload(config)
		id := s.start("deploy")
		s.untilDrained("web2")
		s.Change("web2", isSick)
		s.ends(id, runs.Failed)
		s.Change("web2", func(h *crowd.Host) { h.Sick = false })
		s.ends(s.start("retry "+id), runs.Unconfirmed)
		s.ends(s.ask("retry "+id), runs.Succeeded, "Nothing to do")
		s.only("not deployed once", "", func(h crowd.Host) bool { return h.Deploys != 1 })
	})
}
