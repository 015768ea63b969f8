package jobs_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// suggestions returns the commands that the daily report offers as buttons or names in its details.
func suggestions(b *bubble.Bubble, commands ...string) []string {
	r := b.Ended(b.Do("daily").Run, runs.Succeeded)
	text := strings.Join(r.Offers(), "\n") + r.Verdict.Report
	text = regexp.MustCompile(`Lift the freeze.*`).ReplaceAllString(text, "")
	return slices.DeleteFunc(commands, func(command string) bool { return !strings.Contains(text, command) })
}

func TestTheDailyReportSuggestsNothingThatAFreezeForbids(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	config := bubble.Config{Cluster: strings.TrimSpace(scene.WebSources)}
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		const backup, patch = "backups take @web", "os patch @web"
		b.Ended(b.Do("os status").Run, runs.Succeeded)
		for _, step := range []struct {
			command string
			want    []string
		}{
			{`freeze --until "in 3 days" --reason closing --stop-backups`, nil},
			{`freeze --until "in 3 days" --reason closing`, []string{backup}},
			{"unfreeze", []string{backup, patch}},
		} {
			b.Say(scene.Ann, step.command)
			if got := suggestions(b, backup, patch); !slices.Equal(got, step.want) {
				t.Errorf("after %s, the report suggests %q", step.command, got)
			}
		}
	})
}
