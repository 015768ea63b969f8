package scene

import (
	"path/filepath"
	"slices"

	"alsbot/sim/node"
	"alsbot/sim/workspace"
)

// These are the channels of the clusters that Options.Stages adds.
const (
	Staging = "C0STAGING"
	ProdUS  = "C0PRODUS"
)

// CoreOfProdUS is the IP of the core of @prod-us.
const CoreOfProdUS = "10.0.3.10"

var stageChannels = []workspace.Channel{
	{ID: Staging, Name: "staging", Topic: "where patches go first, without approval"},
	{ID: ProdUS, Name: "prod-us", Topic: "production in the second region"},
}

// startStages starts @staging and @prod-us with the options of the first cluster. Each has two nodes, which keeps the start quick.
func (s *Scene) startStages(n node.Options) (err error) {
	start := func(name, network string) (*node.Cluster, error) {
		n.Dir, n.Nodes = filepath.Join(s.Dir, name), []node.Spec{
			{IP: network + ".10", Roles: []string{"base", "primary", "controller", "router", "filesystem", "mysql", "postgresql"}},
			{IP: network + ".12", Roles: []string{"base", "dea"}},
		}
		return node.Start(n)
	}
	if s.Staging, err = start("staging", "10.0.2"); err == nil {
		s.ProdUS, err = start("prod-us", "10.0.3")
	}
	return err
}

func (s *Scene) startWebStaging(o Options) (err error) {
	s.WebStaging, err = node.Start(node.Options{Dir: filepath.Join(o.Dir, "web-staging"), Hosts: true, Pace: o.Pace,
		Nodes: []node.Spec{{IP: "stage1"}}})
	return err
}

// ALS returns the scene's ALS clusters that are set up, with the first cluster first.
func (s *Scene) ALS() []*node.Cluster {
	return slices.DeleteFunc([]*node.Cluster{s.Cluster, s.Staging, s.ProdUS}, func(c *node.Cluster) bool { return c == nil || c == s.Web })
}
