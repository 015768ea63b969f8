package reach

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// With `nodes`, alsbot dials no other machine, whatever a core names.
func TestNodesOfTheConfig(t *testing.T) {
	t.Parallel()
	c := config.Cluster{Name: "test", Core: "10.9.0.10:22", Nodes: []string{"10.9.0.11", "10.9.1.0/24", "fd00::12", "localhost"}}
	for node, allowed := range map[string]bool{"10.9.0.10": true, "10.9.0.11": true, "10.9.1.12": true, "FD00:0:0::0012": true, "LocalHost.": true, "10.9.0.12": false, "10.0.0.10": false} {
		nodes := []kato.Node{{IP: "10.9.0.10", Roles: []string{"base", "primary"}}, {IP: node, Roles: []string{"base", "dea"}}}
		_, err := Target(c, nodes, node)
		findings := ForeignNodes(c, nodes)
		if _, stopped := (model.Plan{Findings: findings}).Stopped(); (err == nil) != allowed || stopped == allowed {
			t.Errorf("%s: %v %+v", node, err, findings)
		}
	}
	if c.Nodes = nil; checkNode(c, "192.0.2.1") != nil {
		t.Error("without nodes, all are allowed")
	}
}

// Loopback is judged by the name that kato prints: it is the core, and never the
// alsbot host.
func TestLoopbackIsTheCore(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod", Core: "10.0.0.10:22"}}}
	for _, name := range []string{"127.0.0.1", "127.0.1.1", "::1", "0:0::1", "::ffff:127.0.0.1", "localhost", "LOCALHOST.", model.Core} {
		got, err := Target(cfg.Clusters[0], nil, name)
		if err != nil || got.Addr != "10.0.0.10:22" {
			t.Errorf("%s: %v %v", name, got, err)
		}
	}
}

func TestNodesAtOneAddressAreOneMachine(t *testing.T) {
	t.Parallel()
	c := config.Cluster{Name: "prod", Core: "10.0.0.10:22", Addresses: map[string]string{"10.0.0.12": "192.0.2.1:22", "10.1.0.12": "192.0.2.1:22"}}
	nodes, findings := Machines(c, []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary"}},
		{IP: "10.0.0.12", Roles: []string{"base", "dea"}}, {IP: "10.1.0.12", Roles: []string{"base", "router"}}})
	if len(nodes) != 2 || strings.Join(nodes[1].Roles, " ") != "base dea router" || len(findings) != 1 || findings[0].Level != model.Warn {
		t.Errorf("%+v %+v", nodes, findings)
	}
}
