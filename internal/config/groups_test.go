package config_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestAllHasEachClusterOnce(t *testing.T) {
	hosts := func(name string, addresses ...string) config.Cluster {
		c := config.Cluster{Name: name, Kind: "hosts"}
		for _, address := range addresses {
			c.Hosts = append(c.Hosts, config.Host{Name: address, Address: address + ":22"})
		}
		return c
	}
	cfg := config.Config{Clusters: []config.Cluster{
		{Name: "prod", Core: "10.0.0.10:22"}, {Name: "prod-again", Core: "10.0.0.10:22"}, {Name: "dev", Core: "10.0.1.10:22"},
		hosts("web", "a", "b"), hosts("web-again", "b", "a"), hosts("db", "b", "c"), hosts("part", "a"),
	}}
	members, _ := cfg.Group(config.GroupAll)
	var names []string
	for _, c := range members {
		names = append(names, c.Name)
	}
	if got := strings.Join(names, " "); got != "prod dev web db part" {
		t.Errorf("all has %s", got)
	}
}
