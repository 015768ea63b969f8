package firstconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"alsbot/config"
	"alsbot/internal/machine/coverage"
)

func server(name string, items ...coverage.Item) Server {
	return Server{Name: name, Address: name + ":22", User: "deploy", Data: coverage.Survey{Items: items}}
}

var shop = coverage.Item{Kind: coverage.Database, Product: "postgresql", Server: "15/main", Database: "shop"}

func loaded(t *testing.T, text string) *config.Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.LoadWithoutSecrets(path, nil)
	if err != nil || len(cfg.Broken) > 0 {
		t.Fatalf("%v\n%s", err, text)
	}
	return cfg
}

// Other tests play many weeks with the README's config. They speak for setup only while both are alike.
func TestSetupWritesTheConfigOfTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	a := Answers{Servers: []Server{server("stage1"), server("web1"), server("web2"), server("db1", shop)}, Staging: []string{"stage1"},
		Copies: "/mnt/nas/alsbot", Patch: "0 3 * * Thu", Zone: "Europe/Berlin",
		Slack: &Slack{Channel: Named{"C0OPS", "#ops\nclusters: []"}, People: []Named{{"U0ANN", "@ann"}, {"U0BOB", "@bob"}}, Login: "ann"}}
	rules := func(text string) (all []string) {
		cfg := loaded(t, text)
		for _, s := range cfg.SchedulesAsWritten() {
			all = append(all, fmt.Sprintln(s.Name, s.Cluster, s.Cron, s.Command, s.Report, s.Ask, s.CatchUp))
		}
		for _, c := range cfg.Clusters {
			all = append(all, fmt.Sprintln(c.Name, c.HostNames(), c.Backup.Sources, c.Backup.Fetch, c.OS.OnFailure, c.OS.RemoveOldKernels))
		}
		return slices.Sorted(slices.Values(append(all, cfg.Store.Snapshots.To...)))
	}
	shown := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(readme)[1]
	if diff := cmp.Diff(rules(string(shown)), rules(a.Config())); diff != "" {
		t.Error(diff)
	}
}

func TestALaterCallLosesNoHostAndNoSource(t *testing.T) {
	a := Answers{Copies: "/mnt/nas", Zone: "UTC", Patch: "30 1 * * Sat", Staging: []string{"stage1"}}
	stopped := coverage.Item{Kind: coverage.Database, Product: "postgresql", Server: "15/main", IsStopped: true}
	inDocker := coverage.Item{Kind: coverage.Database, Product: "mariadb", Container: "wiki-db-1"}
	share := coverage.Item{Kind: coverage.Files, Path: "/srv/share", IsShare: true}
	far, core := server("far1"), server("core1")
	far.Via, core.IsCore = "ops@gate:22", true
	for _, call := range [][]Server{{server("db1", shop), server("web1", inDocker, share)}, {server("db1", stopped), server("db2", stopped)},
		{far, core, server("stage1")}} {
		if err := a.Add(call); err != nil {
			t.Fatal(err)
		}
	}
	text := a.Config()
	loaded(t, text)
	for _, want := range []string{"{postgresql: all, on: db1}", "{mariadb: all, container: wiki-db-1, on: web1}", "name: backup-production-2",
		"name: backup-als", `cluster: staging, cron: "30 23 * * *"`} {
		if !strings.Contains(text, want) {
			t.Errorf("the config lacks %s:\n%s", want, text)
		}
	}
	if left := fmt.Sprint(a.Left(a.Groups()[0]).Finds); !strings.Contains(left, "on db2") || !strings.Contains(left, "/srv/share") {
		t.Errorf("the data without a source is %s", left)
	}
	moved := server("db1")
	moved.Address = "10.0.0.9:22"
	if a.Add([]Server{moved}) == nil {
		t.Error("a host with a new address was added a second time")
	}
}
