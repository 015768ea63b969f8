package noslack

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	m.Run()
}

// find fails unless a text matches a pattern, and returns the pattern's last group.
func find(t *testing.T, text, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("nothing matches %q in:\n%s", pattern, text)
	}
	return found[len(found)-1]
}

// pasted returns what alsbot gets if the command of a refusal is pasted into a shell.
func pasted(t *testing.T, refusal string) string {
	t.Helper()
	words := find(t, refusal, "`alsbot do ([^`]+)`")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+words).Output()
	if err != nil {
		t.Fatalf("a shell can't read %s: %v", words, err)
	}
	return grammar.Join(strings.Split(strings.TrimSpace(string(out)), "\n"))
}

func TestAnAdminRestoresAlone(t *testing.T) {
	for name, tt := range map[string]struct {
		hosts                   bool
		backup, restore, reason string
	}{
		"ALS":   {false, "export cluster", `import cluster latest --reason "Ann's $HOME is gone"`, "Ann's $HOME is gone"},
		"hosts": {true, "backup --node web1", "restore latest --node web1", "no approver without Slack"},
	} {
		t.Run(name, func(t *testing.T) {
			sweep.Slow(t)
			cfg := bubble.Config{WithoutSlack: true}
			if tt.hosts {
				cfg.Cluster = strings.TrimSpace(scene.WebSources)
			}
			bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: tt.hosts}, Config: cfg}, func(t *testing.T, b *bubble.Bubble) {
				b.Ended(b.Do(tt.backup).Run, runs.Succeeded)
				refusal := b.Do(tt.restore).Text
				cfg.More = find(t, refusal, "set `(approval: [^`]+)`")
				b.Reload(cfg)
				if again := b.Do(tt.restore).Text; pasted(t, again) != pasted(t, refusal) || strings.Contains(again, "reload") {
					t.Errorf("with the setting, the refusal is: %s", again)
				}
				r := b.Ended(b.Do(pasted(t, refusal)).Run, runs.Succeeded)
				if r.Request.Reason != tt.reason {
					t.Errorf("the reason is %q", r.Request.Reason)
				}
				acknowledge := find(t, b.Do("run "+r.ID).Pre, "until you type `(acknowledge \\w+)`")
				daily := func() string { return b.Ended(b.Do("daily").Run, runs.Succeeded).Verdict.Report }
				find(t, daily(), "Read it, then type `"+acknowledge)

				cfg.WithoutSlack = false
				b.Reload(cfg)
				find(t, b.Do(acknowledge).Text, "another approver has to review it")

				cfg.WithoutSlack = true
				b.Reload(cfg)
				find(t, b.Do(acknowledge).Text, "is acknowledged")
				find(t, b.Do("audit "+r.ID).Pre, "reviewed.*by its own requester and no approver, because the config has no Slack")
				if text := daily() + b.Do("run "+r.ID).Pre; strings.Contains(text, acknowledge) {
					t.Errorf("alsbot still asks for the review:\n%s", text)
				}
				b.VerifyAudit()
			})
		})
	}
}

func TestOneAcknowledgementSettlesAFailedRunWithBrokenGlass(t *testing.T) {
	cfg := bubble.Config{WithoutSlack: true, Cluster: "approval: {break_glass: []}", More: `
procedures: [{name: wipe, summary: s, effect: restart, steps: [{name: a, on: web1, run: ["false"]}]}]`}
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: cfg}, func(t *testing.T, b *bubble.Bubble) {
		refusal := b.Do("wipe @all --at 23:00").Text
		find(t, refusal, "add restart to `approval.break_glass` of @web")
		cfg.Cluster = "approval: {break_glass: [restart]}"
		b.Reload(cfg)
		id := b.Ended(b.Do(pasted(t, refusal)).Run, runs.Failed).ID
		find(t, b.Do("acknowledge "+id).Text, "no longer name it")
		find(t, b.Do("audit "+id).Pre, "reviewed.*because the config has no Slack")
		if b.Run(id).Unfinished() {
			t.Error("the run is still unfinished")
		}
	})
}

func TestAlertsAndTheirEndsAreInTheLog(t *testing.T) {
	cfg := bubble.Config{WithoutSlack: true, More: `schedules: [{name: look, cluster: prod, cron: "*/10 * * * *", command: version}]`}
	bubble.Test(t, bubble.Options{Config: cfg}, func(t *testing.T, b *bubble.Bubble) {
		for _, down := range []string{"1", ""} {
			if err := b.Nodes.Fault("down@"+b.Nodes.Core, down); err != nil {
				t.Fatal(err)
			}
			b.Sleep(16 * time.Minute)
		}
		find(t, b.Log(), `(?s)WARN msg="❌ @prod is unreachable.*INFO msg="✅ @prod is reachable again`)
		find(t, b.Log(), `(?s)WARN msg="Failed: version @prod.*INFO msg="Schedule look works again`)
	})
}

func TestARefusedRestoreOffersTheOneThatNeedsNoApproval(t *testing.T) {
	cfg := bubble.Config{WithoutSlack: true, Cluster: "backup: {sources: [{postgresql: all}]}"}
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: cfg}, func(t *testing.T, b *bubble.Bubble) {
		offered := pasted(t, b.Do("restore latest --of shop").Text)
		find(t, offered, "--beside --of shop")
		find(t, pasted(t, b.Do("restore latest --of /srv/3.jpg").Text), "latest --file /srv/3.jpg")
		if answer := b.Do(offered); answer.Run == "" {
			t.Errorf("%s is refused: %s", offered, answer.Text)
		}
	})
}
