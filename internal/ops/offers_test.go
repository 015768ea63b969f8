package ops_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// The commands that a verdict offers are whole, are named in Next, and touch
// no role of another node.
func TestOffers(t *testing.T) {
	cluster := func(deas ...string) model.Cluster {
		c := opstest.Cluster()
		c.Nodes = c.Nodes[:2]
		for _, ip := range deas {
			c.Nodes = append(c.Nodes, kato.Node{IP: ip, Roles: []string{"base", "dea"}})
		}
		return c
	}
	// the patch is missing on some of the nodes with dea
	missing := func(c model.Cluster, where string) (before, after opstest.Kato) {
		before, after = opstest.UnpatchedKato(), opstest.PatchedKato()
		all := opstest.AllRunning
		for _, n := range c.Nodes[4:] {
			all += "Node " + n.IP + "\n  base RUNNING\n  dea RUNNING\n"
		}
		before["core$ kato status"], after["core$ kato status"] = opstest.Reply{Output: all}, opstest.Reply{Output: all}
		before["core$ kato patch status"] = opstest.Reply{Output: strings.Replace(opstest.TwoPatches, "10.0.0.12, 10.0.0.13", where, 1)}
		after[opstest.PatchesJSONCommand] = opstest.Reply{Output: strings.Replace(opstest.PatchesInstalledJSON, `"10.0.0.12","10.0.0.13"`,
			`"`+strings.ReplaceAll(where, ", ", `","`)+`"`, 1)}
		return before, after
	}
	three := cluster("10.0.0.12", "10.0.0.13", "10.0.0.14")
	six := cluster("10.0.0.12", "10.0.0.13", "10.0.0.14", "10.0.0.15", "10.0.0.16", "10.0.0.17")
	for _, tt := range []struct {
		name, text, where string
		c                 model.Cluster
		offers            []string
		named             int // commands in Next
	}{
		{"every node", "patch install --no-restart", "10.0.0.12, 10.0.0.13", opstest.Cluster(), []string{"restart dea router @prod"}, 1},
		{"one node for each command", "patch install --no-restart", "10.0.0.12, 10.0.0.13", three,
			[]string{"restart dea --node 10.0.0.12 @prod", "restart dea --node 10.0.0.13 @prod", "restart router --node 10.0.0.10 @prod"}, 3},
		{"more than are offered", "patch install --no-restart", "10.0.0.12, 10.0.0.13, 10.0.0.14, 10.0.0.15, 10.0.0.16", six,
			[]string{"restart dea --node 10.0.0.12 @prod", "restart dea --node 10.0.0.13 @prod", "restart dea --node 10.0.0.14 @prod"}, 6},
		{"kato restarted them", "patch install", "10.0.0.12, 10.0.0.13", opstest.Cluster(), nil, 0},
	} {
		before, after := missing(tt.c, tt.where)
		_, v, err := opstest.RunWithKato(t, tt.c, tt.text, before, after)
		opstest.Must(t, err)
		if v.Outcome != model.Succeeded || !slices.Equal(v.Next.Offers, tt.offers) || strings.Count(v.Next.Text, "`") != 2*tt.named {
			t.Errorf("%s: %s: %s\noffers: %q\nnext: %s", tt.name, v.Outcome, v.Summary, v.Next.Offers, v.Next.Text)
		}
	}
}
