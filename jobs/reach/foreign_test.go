package reach

import (
	"context"
	"slices"
	"testing"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// refusing answers List with the error that it has for an address.
type refusing struct {
	executor.Runner
	errs map[string]error
}

func (r refusing) List(_ context.Context, t executor.Target) ([]executor.Held, error) {
	return nil, r.errs[t.Addr]
}

func TestOnlyTheMarkOfAnotherInstallationMakesANodeForeign(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "web", Kind: "hosts",
		Hosts: []config.Host{{Name: "own", Address: "a:22"}, {Name: "theirs", Address: "b:22"}, {Name: "dead", Address: "c:22"}}}}}
	p := NewProber(cfg, refusing{errs: map[string]error{
		"b:22": &executor.Error{Kind: executor.Foreign}, "c:22": &executor.Error{Kind: executor.Unreachable},
	}})
	got := Foreign(t.Context(), p, model.Cluster{Name: "web", Kind: model.HostsCluster}, []string{"own", "theirs", "dead"})
	if !slices.Equal(got, []string{"theirs"}) {
		t.Errorf("the foreign nodes are %q", got)
	}
}
