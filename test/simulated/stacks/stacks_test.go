package stacks

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

const pool = `
  - {name: web, hosts: [<web1>, <web2>], ` + backsUp + `, ` + drains + `}`

func TestHostsWithoutDockerHaveNoStack(t *testing.T) {
	play(t, pool, func(m team) {
		m.do("stacks status", runs.Succeeded)
		m.See("no stack")

		calls, err := m.Web.Did("docker")
		m.must(err)
		if len(calls) > 0 {
			t.Errorf("the hosts have called Docker: %v", calls)
		}
	})
}

func TestARegistryThatRefusesLeavesTheStateUnknown(t *testing.T) {
	play(t, pool, func(m team) {
		m.start("shop", "web1", "web2")
		m.publish("shop", node.Image{Version: "2"})

		for _, refusal := range [][2]string{{"denied", "refuses access"}, {"limit", "limit of requests"}, {"down", "connection refused"}} {
			m.must(m.Web.Fault("registry", refusal[0]))
			m.do("stacks status", runs.Succeeded)
			m.See("unknown.*" + refusal[1])
		}

		m.do("stacks update", runs.Failed)
		m.stores("web1", "shop 1")
		if got := m.requests(); got != 4 {
			t.Errorf("four runs have made %d requests", got)
		}
	})
}

func TestAnUpdateIsUndoneAndItsImagesExpire(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.start("shop", "web1", "web2")
		m.publish("shop", node.Image{Version: "2"})

		update := m.do("stacks update", runs.Succeeded)
		m.runs("web1", "shop", "2 running")
		m.runs("web2", "shop", "2 running")

		m.do("stacks undo "+update.ID+" --node web2", runs.Succeeded)
		m.runs("web1", "shop", "2 running")
		m.runs("web2", "shop", "1 running")
		m.stores("web1", "shop 1, shop 2")

		m.Sleep(30 * day)
		m.stores("web1", "shop 2")
		m.stores("web2", "shop 1")
	})
}

func TestSpoiledDataComesBackWithTheFirstButtons(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.start("shop", "web1", "web2")
		m.publish("shop", node.Image{Version: "2", Schema: 2, Crashes: true})

		update := m.do("stacks update", runs.Failed)
		m.runs("web1", "shop", "2 restarting")

		undo := m.do(m.first(update), runs.Failed)
		m.runs("web1", "shop", "1 restarting")

		m.do(m.first(undo), runs.Succeeded)
		m.runs("web1", "shop", "1 running")
		m.runs("web2", "shop", "1 running")

		// The spoiled data is set aside, and stays within the simulated host.
		aside, err := filepath.Glob(m.Web.Path("web1", node.StacksDir) + "/.alsbot-replaced-*/tree" + m.dataFile("web1", "shop", "schema"))
		m.must(err)
		records, err := os.ReadFile(m.dataFile("web1", "shop", "records"))
		m.must(err)
		if len(aside) != 1 || !strings.Contains(string(records), "shop") {
			t.Errorf("set aside: %q; the records: %q", aside, records)
		}
	})
}
