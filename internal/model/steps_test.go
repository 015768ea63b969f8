package model_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

func TestStepLine(t *testing.T) {
	for want, argv := range map[string][]string{
		"kato patch install":               {"kato", "patch", "install"},
		`alsbot-clean /mnt/x.tgz "" "a b"`: {"sh", "-c", "rm x", "alsbot-clean", "/mnt/x.tgz", "", "a b"},
	} {
		if got := (model.Step{Argv: argv}).Line(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestWorstFirst(t *testing.T) {
	t.Parallel()
	p := model.Plan{Findings: []model.Finding{{Level: model.Warn, Text: "1"}, {Level: model.Warn, Text: "2"}, {Level: model.Stop, Text: "3"}, {Level: "unheard-of", Text: "4"}}}
	var got []string
	for _, f := range p.WorstFirst() {
		got = append(got, f.Text)
	}
	if strings.Join(got, " ") != "4 3 1 2" {
		t.Errorf("in this order: %v", got)
	}
}

// The core is the node with the role primary, or the only one. Only a single
// node that knows itself by a loopback address is a micro cloud.
func TestCoreAndMicro(t *testing.T) {
	t.Parallel()
	node := func(ip string, roles ...string) kato.Node {
		return kato.Node{IP: ip, Roles: append([]string{"base"}, roles...)}
	}
	for _, tt := range []struct {
		name  string
		nodes []kato.Node
		core  string
		micro bool
	}{
		{"primary", []kato.Node{node("10.0.0.10", "dea"), node("10.0.0.11", "primary")}, "10.0.0.11", false},
		{"no primary", []kato.Node{node("10.0.0.10"), node("10.0.0.11", "dea")}, model.Core, false},
		{"the only one", []kato.Node{node("10.0.0.10")}, "10.0.0.10", false},
		{"micro", []kato.Node{node("127.0.0.1", "primary")}, "127.0.0.1", true},
		{"a loopback address among others", []kato.Node{node("127.0.0.1", "primary"), node("10.0.0.11")}, "127.0.0.1", false},
		{"none", nil, model.Core, false},
	} {
		c := model.Cluster{Nodes: tt.nodes}
		if c.CoreIP() != tt.core || c.Micro() != tt.micro {
			t.Errorf("%s: %s, %t", tt.name, c.CoreIP(), c.Micro())
		}
	}
}
