//go:build full

package guide

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

var oldDeb = flag.String("old-deb", "", "the package of 1.6.0, if it is already built")

// oldCommit is the release 1.6.0.
const oldCommit = "216014b9"

// debOfOldRelease builds the package of 1.6.0, which needs the repository's history.
func debOfOldRelease(t *testing.T) string {
	t.Helper()
	if *oldDeb != "" {
		return *oldDeb
	}

	const script = `git clone -q "$1" "$2"; cd "$2"; git checkout -q "$3"; make package`
	clone := t.TempDir()
	output, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", root, clone, oldCommit).CombinedOutput()
	debs, _ := filepath.Glob(clone + "/dist/*.deb") // Glob fails only for a wrong pattern.
	if err != nil || len(debs) != 1 {
		t.Fatalf("the old release has built %q: %v\n%s", debs, err, output)
	}

	return debs[0]
}

const wikiPage = "/var/lib/docker/volumes/wiki_data/_data/page"

// oldTeam is a team that runs 1.6.0. web1 has a stack, db1 has two databases, and web2 is about to be switched off.
type oldTeam struct {
	*team
	registry *hostbed.Registry
}

func newOldTeam(t *testing.T) *oldTeam {
	t.Helper()
	deb := debOfOldRelease(t)
	m := &oldTeam{team: teamOn(t, hostbed.NewContainers, []string{"web1", "web2", "db1"})}
	m.upload(deb, "/var/tmp/old.deb")
	for _, n := range []*hostbed.Node{m.machine, m.server("web2"), m.server("db1")} {
		n.Run("systemctl disable --now docker.socket docker.service containerd.service")
	}

	web := m.server("web1")
	m.registry = m.NewRegistry()
	m.registry.Publish(wikiTag, hostbed.Image{Version: "2.3"})
	web.AddComposeProgram("2.26")
	web.StartStack("root", "wiki", fmt.Sprintf(wikiStack, m.registry.Name(wikiTag)))
	m.Publish(hostbed.Main, web.DebianUpdates("bookworm", "restic")...)
	web.Run(`mkdir /mnt/nas; mount -t tmpfs nas /mnt/nas; head -c 5M /dev/urandom >"$1"`, wikiPage)

	m.sql("postgres", `create database shop`)
	m.sql("postgres", `create database forum`)
	m.sql("shop", `create table orders as select generate_series(1, 1000) id`)
	m.sql("forum", `create table posts as select generate_series(1, 100) id`)
	m.Install(rsync("3.2.7-1"))
	m.Publish(hostbed.Security, fixedRsync())

	return m
}

// setUp runs the setup of 1.6.0 with its defaults, so the copies aren't encrypted.
func (m *oldTeam) setUp() {
	m.script("sudo apt install /var/tmp/old.deb", 0)

	term := m.open("alsbot setup web1 web2 db1 --copies /mnt/nas/alsbot --patch never --slack")
	term.answer("staging?", "")
	term.answer("need no backup", "")
	term.pasteTokens(appToken, botToken)
	m.says("/invite @alsbot")
	m.says(term.await(codeLine) + " @bob")
	term.answer("Go ahead", "yes")
	term.ends(0, "Protected")

	m.script("RESTIC_PASSWORD=sesame-4711 alsbot setup --restic '/mnt/nas/restic/{HOST}' --yes", 0, "restic takes the backups of Compose")
	m.awaitService()
}

// startPrometheus follows the page on metrics, with the rules of the installed package.
func (m *oldTeam) startPrometheus() {
	program, err := exec.LookPath("prometheus")
	m.must(err)
	m.upload(program, "/var/tmp/prometheus")

	m.machine.Write("/etc/prometheus/prometheus.yml", `global: {scrape_interval: 1s, evaluation_interval: 1s}
scrape_configs: [{job_name: alsbot, static_configs: [{targets: ["127.0.0.1:9464"]}]}]
rule_files: [alerts.yml]`)
	m.machine.Run(`install /var/tmp/prometheus /usr/local/bin; cp /usr/share/doc/alsbot/deploy/prometheus/alerts.yml /etc/prometheus
		systemd-run --unit prometheus prometheus --config.file /etc/prometheus/prometheus.yml --web.listen-address 127.0.0.1:9090`)
}

// awaitMetric waits until a query of Prometheus has a result.
func (m *oldTeam) awaitMetric(query string) {
	m.t.Helper()
	m.await(query, func() bool {
		answer, err := m.machine.Try(`curl -fsG --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query`, query)
		return err == nil && strings.Contains(answer, `"value"`)
	})
}

// awaitQuiet waits until no run is at work, such as the one that copies a backup.
func (m *oldTeam) awaitQuiet() {
	m.t.Helper()
	m.machine.Run(`timeout 120 sh -c 'while alsbot runs | grep -E "^\w{10}  (planned|queued|running) "; do sleep 1; done'`)
}

// live leaves what the upgrade has to take over: backups in restic, two mutes and an open request.
func (m *oldTeam) live() {
	// 1.6.0 often calls the new snapshot lost, so the status of this backup may be 1.
	m.sql("postgres", `drop database forum`)
	m.script("sudo alsbot do backup || true", 0, "forum .* no longer exists")
	m.awaitQuiet()

	m.server("web2").Run("systemctl stop ssh; pkill -x sshd || true")
	m.script("sudo alsbot status", 0, "web2 is unreachable")
	m.script("sudo alsbot mute web2 --for 14d && sudo alsbot mute db1:gone:forum --for 14d", 0)

	m.says("/als os patch --node db1 --skip web2")
	m.await("the request", func() bool { return strings.Contains(m.machine.Run("alsbot runs"), "awaiting_approval") })

	m.startPrometheus()
	m.awaitMetric(`alsbot_approvals_waiting == 1`)
}

// hasMutes checks that the two problems are still muted.
func (m *oldTeam) hasMutes() {
	m.t.Helper()
	m.script("sudo alsbot problems", 0, `known web2 .*known db1:gone:forum`)
}

// upgrade installs the new package, and checks that nothing has been lost.
func (m *oldTeam) upgrade() {
	m.script("sudo -u alsbot alsbot check --connect", 1, "bad .* web2")
	m.script("sudo alsbot snapshot /root/alsbot-before.db", 0)
	m.script("sudo apt install ./alsbot_*.deb", 0)
	m.awaitService()

	m.hasMutes()
	m.script("sudo alsbot problems", 0, "alsbot:encryption")

	// The new release has other steps for the request, so Bob gets to see those first.
	r := m.reader()
	m.must(r.press(bob, "Approve"))
	m.must(r.converse("🔐 Install rsync on db1 of @production?\n…\n" +
		"Changed since this was requested: alsbot was updated: the commands or nodes differ from those shown\n…"))
	m.must(r.press(bob, "Approve"))
	m.must(r.converse("✅ Installed rsync on db1. No node was rebooted.\n…"))
	m.awaitQuiet()
}

// followSteps takes the changelog's numbered steps. web2 is back for them.
func (m *oldTeam) followSteps() {
	m.server("web2").Run("systemctl start ssh")

	term := m.open("alsbot setup --encrypt")
	term.answer("Go ahead", "yes")
	term.answer(savedIt, "yes")
	term.ends(0, "Protected")

	term = m.open("alsbot setup web1 web2 db1")
	term.await("stacks status")
	term.answer("Go ahead", "yes")
	term.ends(0, "Protected")

	m.script("sudo alsbot backup", 0, "7 of 7 backups verified")
	m.awaitQuiet()
	m.machine.Run(`alsbot backup decrypt "$(ls -t /mnt/nas/alsbot/*-shop-*.dump.zst.age | head -n 1)" >/dev/null`)

	m.machine.Run("cp /usr/share/doc/alsbot/deploy/prometheus/alerts.yml /etc/prometheus; systemctl kill --signal HUP prometheus")
	m.awaitMetric(`ALERTS{alertname="AlsbotNeedsYou", subject="cluster:updates"}`)
	m.awaitMetric(`alsbot_problem_seconds{level="known", subject=~"db1:gone:.*"} unless on (subject) ALERTS`)

	// The security update of web1 and web2 is all that needs somebody.
	m.script("sudo alsbot problems", 0, "1 problem needs you", "cluster:updates")
	m.script("sudo alsbot audit verify", 0, "intact")
}

// restoresOldBackups brings back what 1.6.0 has saved, from a plain copy and from restic.
func (m *oldTeam) restoresOldBackups(before string) {
	m.server("db1").Run("rm /var/backups/alsbot/*.dump")
	m.script("sudo alsbot restore latest --of forum --beside", 0, "Loaded forum .* 1 table")

	found := m.script("sudo alsbot restore latest --node web1 --file "+wikiPage+" --before '"+before+"'", 0, "Unpacked")
	if strings.Contains(found, "suspect") {
		m.t.Errorf("the snapshot of 1.6.0 doesn't count:\n%s", found)
	}
}

// goBack follows the changelog's way back, with the store that the migration has saved.
func (m *oldTeam) goBack() {
	m.machine.Run(`sed -i '/command: stacks/d' /etc/alsbot/config.yaml`)
	m.script("sudo apt install --allow-downgrades /var/tmp/old.deb; systemctl is-active alsbot", 3)
	m.machine.Run(`systemctl stop alsbot; cd /var/lib/alsbot
		cp alsbot.db.schema-6 alsbot.db.restored; chown --reference=alsbot.db alsbot.db.restored
		mv alsbot.db alsbot.db.old; mv alsbot.db.restored alsbot.db; systemctl start alsbot`)
	m.awaitService()

	m.script("sudo alsbot version && sudo alsbot reconcile", 1, `1\.6\.0`, "don't match the store")
	m.script("sudo alsbot problems", 0, `known db1:gone:forum`)
	m.script("sudo alsbot do backup || true", 0, `shop \(PostgreSQL 15/main\) verified`)
	m.awaitQuiet()
	m.script("sudo alsbot restore latest --of shop --beside", 0, "Loaded shop .* 1 table")
	m.script("sudo alsbot audit verify", 0, "intact")
}

// The team follows "Upgrading" in the changelog, and then its way back.
func TestATeamUpgradesAndGoesBack(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newOldTeam(t)
	m.setUp()
	m.live()

	m.upgrade()
	upgraded := m.machine.Run("date '+%F %T'")
	m.followSteps()
	m.restoresOldBackups(upgraded)

	m.registry.Publish(wikiTag, hostbed.Image{Version: "2.4"})
	m.script("sudo alsbot schedule run images", 0, "wiki")

	m.goBack()
}
