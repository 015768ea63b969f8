package als

import (
	"testing"

	"alsbot/als/kato"
	"alsbot/backups"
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
		if nodes, err := kato.ReadNodes([]byte(out)); err != nil || allOf(Cluster{Nodes: nodes}.ips()) != want {
			t.Errorf("%q: %v %v", out, nodes, err)
		}
	}
	if nodes, err := kato.ReadNodes([]byte("fd00::10 base primary\nfd00:0:0::10 base dea\n")); err == nil {
		t.Errorf("one address twice was read: %v", nodes)
	}
}

// What a status says of two names of one machine counts as one node, with the worse condition.
func TestStatusOfOneMachine(t *testing.T) {
	t.Parallel()
	c := Cluster{Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary"}, Also: []string{"10.1.0.10"}}, {IP: "10.0.0.11"}}}
	for _, other := range []string{"10.1.0.10", "127.0.0.1"} {
		s := c.oneStatus(kato.Status{"10.0.0.10": {"router": "FATAL"}, other: {"router": "RUNNING"}, "10.0.0.11": {"dea": "RUNNING"}})
		if len(s) != 2 || s.Of("10.0.0.10", "router") != "FATAL" {
			t.Errorf("%s: %v", other, s)
		}
	}
}

// A single node is the one that the status tells of, however it names it.
func TestStatusOfTheOnlyNode(t *testing.T) {
	t.Parallel()
	c := Cluster{Nodes: []kato.Node{{IP: "127.0.0.1", Roles: []string{"dea"}}}}
	for _, name := range []string{"", "127.0.0.1", "10.0.0.10"} {
		if s := c.oneStatus(kato.Status{name: {"dea": "RUNNING"}}); s.Of("127.0.0.1", "dea") != "RUNNING" {
			t.Errorf("%q: %v", name, s)
		}
	}
}

// A role of which a part runs has not stopped, and doesn't run.
func TestARoleThatRunsInPart(t *testing.T) {
	t.Parallel()
	s, err := kato.ReadStatus([]byte("10.0.0.11\n  mysql RUNNING\n    mysql_gateway: STOPPED\n"))
	if is := s.Of("10.0.0.11", "mysql"); err != nil || is.Healthy() || is.Down() || is.Moving() {
		t.Errorf("%s, %v", is, err)
	}
}

// What an archive lacks is missed unless no node can have its role.
func TestMissingPartsOfAnArchive(t *testing.T) {
	t.Parallel()
	all := []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary"}}}
	unread := append([]kato.Node{{IP: "10.0.0.15"}}, all...)
	had := backups.Archive{Verdict: backups.Verified, Node: "10.0.0.10", Version: "3.4.1", Members: []string{"export/main.sql", "export/mysql.sql"}}
	older := backups.Archive{Verdict: backups.Verified, Node: "10.0.0.10", Version: "3.4.1"}
	now := []string{"export/main.sql"}
	for _, tt := range []struct {
		name, version string
		nodes         []kato.Node
		members       []string
		missing       string
	}{
		{"no node has the role any more", "3.4.1", all, now, ""},
		{"a node whose roles are not known", "3.4.1", unread, now, "export/mysql.sql"},
		{"no node is known", "3.4.1", []kato.Node{{IP: Core}}, now, "export/mysql.sql"},
		{"another version", "3.6", unread, now, ""},
		{"the version is not known", "", unread, now, "export/mysql.sql"},
		{"too many to compare", "3.4.1", unread, nil, ""},
	} {
		c := Cluster{Nodes: tt.nodes, Version: tt.version, History: History{Earlier: []backups.Archive{had, older}}}
		if got := list(missingParts(c, backups.Archive{Node: "10.0.0.10", Members: tt.members})); got != tt.missing {
			t.Errorf("%s: %q", tt.name, got)
		}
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
