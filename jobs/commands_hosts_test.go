package jobs_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/jobs"
)

func TestSchedulesAndHooksMustFitTheKindOfTheirCluster(t *testing.T) {
	clusters := []config.Cluster{{Name: "prod"}, {Name: "web", Kind: config.KindHosts, Hosts: []config.Host{{Name: "web1"}, {Name: "web2"}}}}
	schedule := func(command string) config.Config {
		return config.Config{Schedules: []config.Schedule{{Cluster: "web", Command: command}}}
	}
	hook := func(around, on string, only ...string) config.Config {
		return config.Config{Hooks: []config.Hook{{Around: around, Clusters: only, Before: []config.Step{{Name: "warn", On: on}}}}}
	}
	for _, test := range []struct {
		cfg  config.Config
		want string
	}{
		{schedule("patch install nginx --no-reboot --node web1"), "[]"},
		{schedule("export cluster"), "no command `export cluster`"},
		{schedule("patch status --node web9"), "no host web9"},
		{hook("export cluster", "core"), "[]"},
		{hook("os patch", "core", "prod"), "[]"},
		{hook("os patch", "core"), "doesn't say on which hosts of @web it runs"},
		{hook("os patch", "web1"), "isn't a host of @prod"},
		{hook("patch install", "all", "web"), "the hook would never run there"},
	} {
		test.cfg.Clusters = clusters
		if got := fmt.Sprint(jobs.CheckCommands(&test.cfg)); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
