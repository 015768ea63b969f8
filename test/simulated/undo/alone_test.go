package undo

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// lonely is the config of a person who works alone. KEYS stands for further keys of the cluster.
const lonely = `
  - {name: web, hosts: [<web1>], backup: {sources: [{paths: /srv/shop}]}, KEYS}
schedules:
  - {name: backup, cluster: web, cron: "0 10 * * *", command: backup}
  - {name: patch, cluster: web, cron: "0 10 * * *", command: os patch}
`

func (m team) reloadLonely(hasSlack bool, keys, more string) (checked string) {
	cfg := configOf(strings.Replace(lonely, "KEYS", keys, 1) + more)
	if !hasSlack {
		text := strings.Replace(cfg.Clusters(m.Bubble), ", channel: "+scene.Prod+", reads: channel", "", 1)
		cfg = bubble.Config{WithoutSlack: true, Clusters: func(*bubble.Bubble) string { return text }}
	}
	m.Reload(cfg)
	return m.Check(m.t.Context())
}

func TestTheLineOfCheckLetsOnePersonRepair(t *testing.T) {
	sweep.Nightly(t)
	for name, access := range map[string]string{
		"no Slack":      "",
		"no approver":   "access: {approver: []}",
		"only approver": "access: {operator: [U0ANN], approver: [U0ANN]}",
	} {
		t.Run(name, func(t *testing.T) {
			play(t, pool, func(m team) {
				hasSlack := access != ""
				checked := m.reloadLonely(hasSlack, access, "")
				m.says(checked, "warn  approval: Nobody can approve an undo, a restart or a restore on @web")
				advice := regexp.MustCompile("write `(approval: .*?)` [^,]*").FindStringSubmatch(checked)
				orders := m.Web.Path("web1", "/srv/shop/orders")
				m.must(os.WriteFile(orders, []byte("3"), 0o644))
				m.publish("2", "nginx")
				m.Sleep(2 * time.Hour)
				m.has("web1", "1 2 1 without nginx")
				undo := m.first(m.last("patch"))

				if hasSlack {
					waiting := m.request(undo)
					m.See(regexp.QuoteMeta(advice[1]))
					m.says(waiting.Remark, regexp.QuoteMeta(advice[0]), "entry of @web")
					checked = m.reloadLonely(hasSlack, access+", "+advice[1], "")
					if strings.Contains(waiting.Remark, "cancel this request") {
						m.Say(scene.Ann, "cancel "+waiting.ID)
					} else {
						m.Press(scene.Ann, "Approve", waiting.ID)
						m.Sleep(10 * time.Minute)
						m.has("web1", "1 1 1")
					}
				} else {
					for _, command := range []string{undo, "restart nginx", "restore latest"} {
						m.says(m.Do(command).Text, regexp.QuoteMeta(advice[0]), "top level")
					}
					m.says(checked, "Nobody is notified if schedule backup or patch fails")
					target := regexp.MustCompile(`notify: \[.*\]`).FindString(checked)
					checked = m.reloadLonely(hasSlack, "", advice[1]+"\n"+target)
					m.reloadLonely(hasSlack, "", advice[1]) // This test has no mail server.
				}
				if strings.Contains(checked, "Nobody") {
					t.Errorf("check still warns:\n%s", checked)
				}

				for _, command := range []string{undo, "restart nginx", "restore latest"} {
					m.doAlone(hasSlack, command)
					m.has("web1", "1 1 1")
				}
				found, _ := filepath.Glob(m.Web.Path("web1", "/var/backups/alsbot") + "/restored-*" + orders)
				if len(found) != 1 {
					t.Errorf("the restore has unpacked %q", found)
				}
			})
		})
	}
}

// doAlone lets a command succeed without a second person.
func (m team) doAlone(hasSlack bool, command string) {
	m.t.Helper()
	if !hasSlack {
		m.ended(m.finish(m.Run(m.Do(command).Run)), runs.Succeeded)
		return
	}
	r := m.request(command)
	if r.State == runs.Awaiting {
		m.Press(scene.Ann, "Approve", r.ID)
	}
	if _, asks := m.Slack.Modal(scene.Ann); asks {
		_, err := m.Slack.Submit(m.t.Context(), scene.Ann, map[string][]string{"name": {"web"}})
		m.must(err)
	}
	m.Sleep(10 * time.Minute)
	m.ended(m.Run(r.ID), runs.Succeeded)
}

func TestCheckKnowsThatNobodyCanBeAsked(t *testing.T) {
	sweep.Slow(t)
	play(t, `
  - {name: web, hosts: [<web1>], access: {approver: []}}
schedules: [{name: patch, cluster: web, cron: "0 11 * * *", ask: 1h, command: os patch}]`, func(m team) {
		m.says(m.Check(m.t.Context()), "approval: Schedule patch will fail: nobody can approve.*remove `ask`")
		m.publish("2", "curl")
		m.Sleep(4 * time.Hour)
		m.ended(m.last("patch"), runs.Expired)
		m.has("web1", "1 1 1")
	})
}

func TestThePatchNamesThePathThatItsBackupLacks(t *testing.T) {
	config := strings.NewReplacer("KEYS", "", "<web1>", "<web1>, <web2>", "/srv/shop", "[/srv/shop, /var/www/wiki]").Replace(lonely)
	play(t, config, func(m team) {
		m.must(os.MkdirAll(m.Web.Path("web1", "/var/www/wiki"), 0o755))
		m.must(os.WriteFile(m.Web.Path("web1", "/var/www/wiki/page"), []byte("text"), 0o644))
		m.publish("2", "curl")
		m.Sleep(2 * time.Hour)
		m.ended(m.last("patch"), runs.Void, "failed on web2.*a path doesn't exist: .*/var/www/wiki")
		m.See("came before it.*a path doesn.t exist: .*/var/www/wiki")
		m.has("web1", "1 1 1")
	})
}
