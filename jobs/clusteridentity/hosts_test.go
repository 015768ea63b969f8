package clusteridentity

import (
	"maps"
	"testing"

	"alsbot/internal/config"
)

func hostsAt(name string, addresses ...string) config.Cluster {
	c := config.Cluster{Name: name, Kind: config.KindHosts}
	for _, address := range addresses {
		c.Hosts = append(c.Hosts, config.Host{Name: address, Address: address + ":22"})
	}
	return c
}

func TestRecordsOfPlainHostsStayWithTheirCluster(t *testing.T) {
	recorded := map[string][]string{"web": marksOf(hostsAt("web", "a", "b")), "db": marksOf(hostsAt("db", "c"))}
	renamed := hostsAt("front", "b", "a")
	renamed.Formerly = "web"
	for name, test := range map[string]struct {
		clusters []config.Cluster
		moves    map[string]string
		refused  bool
	}{
		"a host is added in front":        {clusters: []config.Cluster{hostsAt("web", "d", "a", "b"), hostsAt("db", "c")}},
		"all hosts move to another entry": {clusters: []config.Cluster{hostsAt("web", "d"), hostsAt("db", "c", "a", "b")}},
		"a rename is declared":            {clusters: []config.Cluster{renamed}, moves: map[string]string{"web": "front"}},
		"two names are swapped":           {clusters: []config.Cluster{hostsAt("db", "a", "b"), hostsAt("web", "c")}, refused: true},
	} {
		moves, problems := Renames(&config.Config{Clusters: test.clusters}, recorded)
		if !maps.Equal(moves, test.moves) || len(problems) > 0 != test.refused {
			t.Errorf("%s: the records move as %v, with the problems %v", name, moves, problems)
		}
	}
	present := UndeclaredRenames(&config.Config{Clusters: []config.Cluster{hostsAt("front", "b", "a")}}, recorded)
	if !maps.Equal(present, map[string]string{"web": "front"}) {
		t.Errorf("the undeclared renames are %v", present)
	}
}
