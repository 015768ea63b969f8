package model

import (
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/text/prose"
)

// Loopback in kato's list is the core, and counts once.
func TestOneMachineIsOneNode(t *testing.T) {
	t.Parallel()
	for out, want := range map[string]string{
		"10.0.0.10 base primary\n127.0.0.1 base primary dea\n":   "10.0.0.10",
		"127.0.0.1 base dea\n::1 base\n10.0.0.10 base primary\n": "10.0.0.10",
		"localhost base primary\n10.0.0.11 base dea\n":           "10.0.0.11, localhost",
		"127.0.0.1 base primary controller\n":                    "127.0.0.1",
	} {
		if nodes, err := kato.ReadNodes([]byte(out)); err != nil || prose.JoinAll(Cluster{Nodes: nodes}.NodeNames()) != want {
			t.Errorf("%q: %v %v", out, nodes, err)
		}
	}
	if nodes, err := kato.ReadNodes([]byte("fd00::10 base primary\nfd00:0:0::10 base dea\n")); err == nil {
		t.Errorf("one address twice was read: %v", nodes)
	}
}

// Which node is the core.
func TestCoreOf(t *testing.T) {
	t.Parallel()
	if got := CoreOf([]kato.Node{{IP: "127.0.0.1", Roles: []string{"base"}}, {IP: "10.0.0.10", Roles: []string{"primary"}}}, "127.0.0.1"); got != "10.0.0.10" {
		t.Errorf("behind a tunnel: %s", got)
	}
	if got := CoreOf([]kato.Node{{IP: "10.0.0.11", Roles: []string{"base"}}, {IP: "127.0.0.1", Roles: []string{"base"}}}, "core.example"); got != "127.0.0.1" {
		t.Errorf("nobody is primary: %s", got)
	}
	a, b := kato.Node{IP: "10.0.0.10", Roles: []string{"primary"}}, kato.Node{IP: "10.0.0.20", Roles: []string{"primary"}}
	for host, want := range map[string]string{"10.0.0.20": "10.0.0.20", "::ffff:10.0.0.20": "10.0.0.20", "203.0.113.1": "10.0.0.10", "127.0.0.1": "10.0.0.10", "core.example": "10.0.0.10"} {
		if got := CoreOf([]kato.Node{a, b}, host); got != want {
			t.Errorf("%s: %s", host, got)
		}
	}
}
