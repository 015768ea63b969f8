package plainhosts

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func withBackup(keys string) bubble.Options {
	o := onlyHosts(`watch: {every: 1h}
schedules:
  - {name: nightly, cluster: web, cron: "0 3 * * *", command: backup, report: daily}`)
	o.Config.Cluster = "backup: {" + keys + "}"
	return o
}

func putData(t *testing.T, b *bubble.Bubble, host, file string) {
	t.Helper()
	file = b.Nodes.Path(host, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte("data\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// shown returns the message of a command that succeeds.
func shown(t *testing.T, b *bubble.Bubble, command string) string {
	t.Helper()
	id := ends(t, b, command, runs.Succeeded, "").ID
	if command == "daily" {
		return b.See("^Daily report").Text()
	}
	return b.See(id).Text()
}

func TestDataWithoutABackupIsNamedUntilTheConfigCoversIt(t *testing.T) {
	sweep.Slow(t)
	const sources = "sources: [{paths: [/srv/shop]}"
	bubble.Test(t, withBackup(sources+"]"), func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.ReplayApt()
		shown(t, b, "backup")
		matches(t, shown(t, b, "backups"), "✅ Everything has a good backup")

		putData(t, b, "web1", "/var/www/uploads/3.jpg")
		putData(t, b, "web2", "/var/www/uploads/4.jpg")
		matches(t, shown(t, b, "daily"), `needs you.*@web: no backup of /var/www/uploads on web1 and web2`)

		// Files go on needing somebody, also across a restart, until they are muted.
		b.Stop()
		b.Start()
		b.Sleep(24 * time.Hour)
		matches(t, shown(t, b, "daily"), `needs you.*@web: no backup of /var/www/uploads`)
		b.Say(scene.Ann, "mute /var/www/uploads --for 30d")
		matches(t, shown(t, b, "daily"), `Known until 11 Feb: no backup of /var/www/uploads on web1 and web2`)

		// The nightly backup finds a new database, which goes on needing somebody.
		if err := b.Nodes.SetDatabase("web3", "shop", postgres.Tables{"orders": {"1"}}); err != nil {
			t.Fatal(err)
		}
		b.Sleep(49 * time.Hour)
		const database = `no backup of shop \(PostgreSQL 15/main\) on web3`
		matches(t, b.Home(scene.Ann), "(?i)"+database)
		matches(t, shown(t, b, "daily"), database)

		// A host that is down keeps its finds.
		b.Nodes.SetDown("web3", true)
		matches(t, shown(t, b, "backups"), `shop \(PostgreSQL 15/main\) on web3  no backup.*on web3 can't be reached`)
		b.Nodes.SetDown("web3", false)

		list := shown(t, b, "backups")
		matches(t, list, "⚠️ Some data has no backup")
		offered := regexp.MustCompile(`\{.*?\}`).FindAllString(list, -1)
		b.Reload(withBackup(sources + ", " + strings.Join(offered, ", ") + "]").Config)
		matches(t, shown(t, b, "backups"), `backups need you.*\[Back up @web\]`) // A source alone is no backup yet.
		matches(t, shown(t, b, "backup"), "8 of 8 backups verified")
		matches(t, shown(t, b, "backups"), "✅ Everything has a good backup")

		putData(t, b, "web3", "/var/www/cache/page")
		ignore := regexp.MustCompile(`ignore: \[.*?\]`).FindString(shown(t, b, "backups"))
		b.Reload(withBackup(sources + ", " + strings.Join(offered, ", ") + "], " + ignore).Config)
		if home := b.Home(scene.Ann); strings.Contains(home, "o backup of") {
			t.Errorf("the reload hasn't ended the problem:\n%s", home)
		}
		matches(t, shown(t, b, "backups"), "✅ Everything has a good backup.*Left out on purpose: /var/www/cache")
	})
}

func TestAHostThatCantBeSearchedIsNotCalledProtected(t *testing.T) {
	sweep.Slow(t)
	const sources = "sources: [{paths: [/srv/shop], on: [web1, web2]}]"
	bubble.Test(t, withBackup(sources), func(t *testing.T, b *bubble.Bubble) {
		b.Nodes.ReplayApt()
		matches(t, shown(t, b, "backups"), `no backups yet.*/srv/shop on web3  no backup`)
		b.Reload(withBackup(sources + ", ignore: [/srv]").Config)
		if err := os.WriteFile(b.Nodes.Path("web3", "/usr/bin/perl"), []byte("#!/bin/sh\nexit 127\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		shown(t, b, "backup")
		matches(t, shown(t, b, "backups"), "⚠️ The backups are good, but other data may have none.*has failed on web3")
		matches(t, shown(t, b, "daily"), "Not backed up: unknown on web3")
		b.Sleep(25 * time.Hour)
		matches(t, shown(t, b, "daily"), `web3 can't be searched.*"web3:\*"`)
		b.Reload(withBackup(sources + `, ignore: ["web3:*"]`).Config)
		matches(t, shown(t, b, "backups"), "✅ Everything.*Left out on purpose: other data on web3")
	})
}

func TestAShareIsOfferedForOneHostWithoutBeingEntered(t *testing.T) {
	bubble.Test(t, withBackup("sources: [{paths: [/srv/shop]}]"), func(t *testing.T, b *bubble.Bubble) {
		for _, host := range []string{"web1", "web2"} {
			putData(t, b, host, "/proc/self/mountinfo")
			mounted := os.WriteFile(b.Nodes.Path(host, "/proc/self/mountinfo"), []byte(`9 1 0:5 / /srv/our\040media rw - nfs4 nas:/media rw`), 0o644)
			if err := errors.Join(mounted, os.Mkdir(b.Nodes.Path(host, "/srv/our media"), 0o755)); err != nil {
				t.Fatal(err)
			}
		}
		matches(t, shown(t, b, "backups"), `on web1 and web2  no backup. It is a share.*\{paths: \["/srv/our media"\], on: web1\}`)
	})
}

func TestTheOfferedScheduleTakesBackups(t *testing.T) {
	o := onlyHosts("")
	o.Config.Cluster = "backup: {sources: [{paths: /srv/shop, on: web1}], ignore: /srv}"
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		shown(t, b, "backup")
		ends(t, b, "restore latest --file /srv/shop/typo", runs.Failed, "is missing")
		b.Sleep(time.Minute)
		if report := shown(t, b, "daily"); strings.Contains(report, "failed") {
			t.Errorf("a mistyped name counts as a failed run:\n%s", report)
		}
		o.Config.More = "schedules: [" + regexp.MustCompile(`\{name: .*\}`).FindString(shown(t, b, "backups")) + "]"
		b.Reload(o.Config)
		matches(t, shown(t, b, "schedule run backup-web"), "1 of 1 backup verified")
		if list := shown(t, b, "backups"); strings.Contains(list, "No schedule") {
			t.Errorf("the schedule doesn't count:\n%s", list)
		}
	})
}
