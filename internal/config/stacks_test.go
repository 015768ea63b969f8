package config_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestThePatternsOfStacksExclude(t *testing.T) {
	for written, want := range map[string][]string{
		`[]`:                            nil,
		`[wiki, shop/db, "postgres:*"]`: {"wiki", "shop/db", "postgres:*"},
		`["registry.example.com:5000/team/*", "db[12]"]`: {"registry.example.com:5000/team/*", "db[12]"},
	} {
		if got := load(t, withHosts+"    stacks: {exclude: "+written+"}").Clusters[1].Stacks.Exclude; !slices.Equal(got, want) {
			t.Errorf("%s is read as %q", written, got)
		}
	}
}

func TestAClusterInheritsStacksExclude(t *testing.T) {
	got := load(t, withHosts+"defaults: {stacks: {exclude: [wiki]}}").Clusters[1].Stacks.Exclude
	if !slices.Equal(got, []string{"wiki"}) {
		t.Errorf("got %q", got)
	}
}

func TestAPatternOfStacksExcludeThatCanNeverMatchIsRefused(t *testing.T) {
	for _, pattern := range []string{
		"", "wiki, shop", "wiki,shop", "wiki;", "stack wiki", "db[1", "shop/db[1",
		"/srv/wiki", "wiki/", "@wiki", "ｗｉｋｉ", "https://ghcr.io/a/b",
	} {
		_, err := config.Load(write(t, withHosts+"    stacks: {exclude: [blog, '"+pattern+"']}"), nil)
		if err == nil || !strings.Contains(err.Error(), "stacks.exclude[1]") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q should be the only mistake: %v", pattern, err)
		}
	}
}
