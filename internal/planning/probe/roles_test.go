package probe

import (
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// What a status says of two names of one machine counts as one node, with the worse condition.
func TestStatusOfOneMachine(t *testing.T) {
	t.Parallel()
	c := model.Cluster{Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary"}, Also: []string{"10.1.0.10"}}, {IP: "10.0.0.11"}}}
	for _, other := range []string{"10.1.0.10", "127.0.0.1"} {
		s := WithCanonicalNames(c, kato.Status{"10.0.0.10": {"router": "FATAL"}, other: {"router": "RUNNING"}, "10.0.0.11": {"dea": "RUNNING"}})
		if len(s) != 2 || s.Of("10.0.0.10", "router") != "FATAL" {
			t.Errorf("%s: %v", other, s)
		}
	}
}

// A single node is the one that the status tells of, however it names it.
func TestStatusOfTheOnlyNode(t *testing.T) {
	t.Parallel()
	c := model.Cluster{Nodes: []kato.Node{{IP: "127.0.0.1", Roles: []string{"dea"}}}}
	for _, name := range []string{"", "127.0.0.1", "10.0.0.10"} {
		if s := WithCanonicalNames(c, kato.Status{name: {"dea": "RUNNING"}}); s.Of("127.0.0.1", "dea") != "RUNNING" {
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
