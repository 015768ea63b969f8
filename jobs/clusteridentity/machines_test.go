package clusteridentity

import (
	"maps"
	"reflect"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

func TestOnlyANewNameForTheSameMachinesIsARename(t *testing.T) {
	web := hostsAt("web", "a", "b")
	twin := hostsAt("twin", "a", "b")
	for name, test := range map[string]struct {
		recorded map[string][]string
		clusters []config.Cluster
		want     map[string]string
	}{
		"a new name": {map[string][]string{"web": marksOf(web)}, []config.Cluster{twin}, map[string]string{"web": "twin"}},
		"a split": {
			map[string][]string{"web": marksOf(web)}, []config.Cluster{hostsAt("one", "a"), hostsAt("two", "b")}, nil,
		},
		"a second name is removed": {map[string][]string{"web": marksOf(web), "twin": marksOf(twin)}, []config.Cluster{twin}, nil},
		"a new name, after a start": {
			map[string][]string{"web": append(marksOf(web), successorMark("twin")), "twin": marksOf(twin)},
			[]config.Cluster{twin}, map[string]string{"web": "twin"},
		},
		"a core stays as a plain host": {map[string][]string{"prod": {"a:22"}}, []config.Cluster{hostsAt("one", "a")}, nil},
	} {
		if got := UndeclaredRenames(&config.Config{Clusters: test.clusters}, test.recorded); !maps.Equal(got, test.want) {
			t.Errorf("%s: the renames are %v", name, got)
		}
	}
}

func TestLimitsHoldOnTheSharedMachinesOnly(t *testing.T) {
	prod := config.Cluster{Name: "prod", Core: "10.0.0.10:22", OS: config.OS{Exclude: []string{"ruby"}, NeverReboot: []string{"10.0.0.10"}}}
	db := hostsAt("db", "b", "c")
	db.OS = config.OS{Exclude: []string{"postgresql*"}, NeverReboot: []string{"c"}}
	fleet := hostsAt("fleet", "a", "b", "10.0.0.10")
	fleet.Hosts[2].Name = "head"
	cfg := &config.Config{Clusters: []config.Cluster{prod, db, fleet}}
	want := model.OS{NeverReboot: []string{"head"}, ExcludeOn: map[string][]string{"b": {"postgresql*"}, "head": {"ruby"}},
		NeverRestartOn: map[string][]string{"head": {"*"}}}
	if got := OSOf(cfg, fleet); !reflect.DeepEqual(got, want) {
		t.Errorf("the limits of fleet are %+v", got)
	}
	cfg.Clusters[0].OS = config.OS{}
	cfg.Clusters[2].OS.NeverReboot = []string{"head"}
	if got := OSOf(cfg, cfg.Clusters[0]); !reflect.DeepEqual(got, model.OS{NeverReboot: []string{model.Core}}) {
		t.Errorf("the limits of prod are %+v", got)
	}
}

func TestAnExcludedStackIsExcludedUnderEachNameOfItsMachine(t *testing.T) {
	db := hostsAt("db", "b", "c")
	db.Stacks.Exclude = []string{"shop/db"}
	cfg := &config.Config{Clusters: []config.Cluster{db, hostsAt("fleet", "a", "b")}}

	if got := SharedStackExclusions(cfg, "fleet"); !reflect.DeepEqual(got, map[string][]string{"b": {"shop/db"}}) {
		t.Errorf("the exclusions of fleet are %q", got)
	}
}

func TestOldKernelsAreRemovedOnlyIfAllNamesAgree(t *testing.T) {
	on := config.OS{RemoveOldKernels: true}
	fleet, web := hostsAt("fleet", "a", "b", "c"), hostsAt("web", "a")
	fleet.OS, web.OS = on, on
	prod := config.Cluster{Name: "prod", Core: "10.0.0.10:22", OS: on}
	cfg := &config.Config{Clusters: []config.Cluster{fleet, web, hostsAt("db", "b"), prod, {Name: "twin", Core: prod.Core}}}
	if got := OSOf(cfg, fleet); !reflect.DeepEqual(got, model.OS{RemoveOldKernels: true, KeepKernelsOn: []string{"b"}}) {
		t.Errorf("the limits of fleet are %+v", got)
	}
	if OSOf(cfg, prod).RemoveOldKernels {
		t.Error("prod removes the kernels that twin keeps")
	}
}
