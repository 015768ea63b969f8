package machinestore_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// A config is written as words of the form cluster/node=address.
func TestOpenItemsStayWithTheirMachine(t *testing.T) {
	for _, c := range []struct{ name, before, drained, after, want string }{
		{"a second name", "web/a=1", "web/a", "web/a=1 all/x=1 all/y=2", "all/x web/a"},
		{"another name", "web/a=1", "web/a", "web/b=1", "web/b"},
		{"another cluster", "web/a=1 web/b=2", "web/a", "all/a=1 web/b=2", "all/a"},
		{"swapped names", "web/a=1 web/b=2", "web/a", "web/a=2 web/b=1", "web/b"},
		{"a new address", "web/a=1", "web/a", "web/a=2", "web/a"},
		{"a removed host", "web/a=1 web/b=2", "web/a", "web/b=2", ""},
		{"a migrated host", "", "web/a", "web/a=1 all/x=1", "all/x web/a"},
		{"a core that is a host too", "prod/core=1 all/x=1", "prod/core", "prod/core=1 all/x=1", "all/x prod/core"},
		{"a node behind a core", "prod/core=1", "prod/10.0.0.12", "prod/core=1 all/x=1", "prod/10.0.0.12"},
		{"a node behind a core that has moved", "prod/core=1", "prod/10.0.0.12", "prod/core=2", "prod/10.0.0.12"},
		{"a migrated node behind a core", "", "prod/10.0.0.12", "prod/core=1", "prod/10.0.0.12"},
	} {
		t.Run(c.name, func(t *testing.T) {
			st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"))
			must(t, err)
			defer st.Close()
			var drained []string
			must(t, st.Update(t.Context(), func(tx store.Tx) error {
				must(t, machinestore.Register(tx, configOf(c.before)))
				must(t, machinestore.Update(tx, nameOf(c.drained), func(s *machine.State) { s.Left.Open(machine.Item{Kind: machine.Drained}) }))
				must(t, machinestore.Register(tx, configOf(c.after)))
				for _, cluster := range []string{"all", "prod", "web"} {
					records, err := machinestore.Of(tx, cluster)
					must(t, err)
					for _, node := range slices.Sorted(maps.Keys(records)) {
						drained = append(drained, cluster+"/"+node)
					}
				}
				return nil
			}))
			if got := strings.Join(drained, " "); got != c.want {
				t.Errorf("drained are %q, want %q", got, c.want)
			}
		})
	}
}

func nameOf(text string) machine.Name {
	cluster, node, _ := strings.Cut(text, "/")
	return machine.Name{Cluster: cluster, Node: node}
}

func configOf(text string) map[machine.Name]machine.ID {
	config := map[machine.Name]machine.ID{}
	for word := range strings.FieldsSeq(text) {
		name, address, _ := strings.Cut(word, "=")
		config[nameOf(name)] = machine.ID(address)
	}
	return config
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}
