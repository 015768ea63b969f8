package plainhosts

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// backupConcerns returns what the health of @web says about backups.
func backupConcerns(t *testing.T, b *bubble.Bubble) (text string) {
	t.Helper()
	known, err := b.Engine().Watched(t.Context(), "web")
	if err != nil {
		t.Fatal(err)
	}
	for _, about := range known.Health(time.Now()).List.In(problem.OfBackup).Needy().Lines() {
		text += about.Text + "\n"
	}
	return text
}

// producing returns a procedure that writes a file into a directory. It fails after that if the directory has the file broken.
func producing(name, on, dir string) string {
	return fmt.Sprintf(`
  - {name: %[1]s, summary: s, effect: change, verify: [{name: v, %[2]s run: ["true"]}], steps: [{name: write, %[2]s
     run: [sh, -c, 'echo "$HOME" >"$1"; test ! -e "$2"', sh, "%[3]s/%[1]s-{RUN}", %[3]s/broken], produces: "%[3]s/%[1]s-{RUN}"}]}`, name, on, dir)
}

const rarelyWatched = "watch: {every: 12h}\n"

func TestAFreshSeriesHidesNoOverdueOne(t *testing.T) {
	sweep.Slow(t)
	dir := t.TempDir()
	procedures := rarelyWatched + "procedures:" + producing("dump", "on: web1,", dir) + producing("site", "on: web2,", dir) +
		producing("mail", "on: web3,", dir) + producing("once", "on: web3,", dir)
	const site = `
schedules:
  - {name: site, cluster: web, cron: "10 9 * * *", command: site}`
	bubble.Test(t, onlyHosts(procedures+site+`
  - {name: dump, cluster: web, cron: "10 9 * * *", command: dump}
  - {name: mail, cluster: web, cron: "10 9 * * Mon,Thu", command: mail}`), func(t *testing.T, b *bubble.Bubble) {
		ends(t, b, "once", runs.Succeeded, "")
		b.Sleep(time.Hour)
		matches(t, backupConcerns(t, b), "^$")
		b.Say(scene.Ann, "schedule pause dump")
		b.Say(scene.Ann, "schedule pause mail")
		b.Sleep(2 * day)
		matches(t, backupConcerns(t, b), `^the last backup of dump \(write\) on web1 is .* old, the limit is 26 h\n$`)
		b.See("the last backup of dump.*Run dump")
		ends(t, b, "daily", runs.Succeeded, "")
		b.See("3 of 4 backups verified")
		b.Sleep(day + 3*time.Hour)
		b.See(`the last backup of mail \(write\) on web3`)
		b.Reload(bubble.Config{More: procedures + site})
		matches(t, backupConcerns(t, b), "^$")
	})
}

func TestASingleHostIsWatchedAndLosesItsUnfinishedFiles(t *testing.T) {
	dir := t.TempDir()
	options := onlyHosts("procedures:" + producing("backup", "", dir))
	options.Nodes.Nodes = []node.Spec{{IP: "web1"}}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		matches(t, backupConcerns(t, b), "no backup")
		good := ends(t, b, "backup", runs.Succeeded, "")
		if err := os.WriteFile(dir+"/broken", nil, 0o600); err != nil {
			t.Fatal(err)
		}
		b.Sleep(time.Minute)
		ends(t, b, "backup", runs.Failed, "")
		b.Sleep(time.Minute)
		last := ends(t, b, "backup", runs.Failed, "")
		b.See("Removed 1 unfinished file")
		matches(t, backupConcerns(t, b), `backup \(write\) on web1 failed`)
		files, _ := filepath.Glob(dir + "/backup-*")
		if want := []string{dir + "/backup-" + good.ID, dir + "/backup-" + last.ID}; !slices.Equal(files, slices.Sorted(slices.Values(want))) {
			t.Errorf("the files are %q, want %q", files, want)
		}
	})
}

func TestLatestMeansTheFileOfTheHostThatRestoresIt(t *testing.T) {
	dir := t.TempDir()
	options := onlyHosts("procedures:" + producing("backup", "on: web1,", dir) + producing("second", "on: web2,", dir) + `
  - {name: restore, summary: s, effect: restart, params: [{name: FILE, kind: backup, files: "*"}, {name: HOST, kind: ip}],
     steps: [{name: a, on: "{HOST}", run: [grep, "{HOST}", "{FILE}"]}], verify: [{name: v, on: web1, run: ["true"]}]}`)
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		ends(t, b, "backup", runs.Succeeded, "")
		b.Sleep(time.Minute)
		ends(t, b, "second", runs.Succeeded, "")
		id := b.Say(scene.Ann, "restore latest web1").Run
		b.See("Run restore on .* with web1's backup")
		b.Press(scene.Bob, "Approve", id)
		b.Ended(id, runs.Succeeded)
		b.Say(scene.Ann, "restore latest web3")
		b.See("is from web2, and goes to web3")

		// The procedure keeps its name beside sources.
		options.Config.Cluster = strings.TrimSpace(scene.WebSources)
		b.Reload(options.Config)
		ends(t, b, "backup", runs.Succeeded, "Done and verified")
		ends(t, b, "export cluster --node web1", runs.Succeeded, "1 of 1 backup verified")
	})
}

// withSources returns the options of a team whose hosts have a source. roll has further keys of that section.
func withSources(roll, backup, more string) bubble.Options {
	options := onlyHosts(rarelyWatched + more)
	options.Config.Clusters = func(b *bubble.Bubble) string {
		return scene.WebConfig(b.Web.Cluster, scene.Prod) + fmt.Sprintf("      %s\n    backup: {sources: [{paths: /srv/shop}], %s}", roll, backup)
	}
	return options
}

func TestAHostWithoutItsNightsBackupIsNotPatched(t *testing.T) {
	sweep.Slow(t)
	const night = `schedules:
  - {name: backup, cluster: web, cron: "10 9 * * *", command: backup}
  - {name: patch, cluster: web, cron: "10 9 * * *", command: os patch --no-reboot}`
	for _, c := range []struct{ name, budget, schedules, patched, said string }{
		{"with room", "2", night, "web1 web3", `Left out: web2 \(backup failed\)`},
		{"without room", "1", night, "", "failed on web2.*/srv/shop"},
		{"approved", "2", "", "web1 web3", `Left out: web2 \(backup failed\)`},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble.Test(t, withSources("max_unavailable: "+c.budget, "", c.schedules), func(t *testing.T, b *bubble.Bubble) {
				before, _ := b.Web.Packages("web1")
				patched := func() (hosts []string) {
					for _, host := range []string{"web1", "web2", "web3"} {
						if now, _ := b.Web.Packages(host); !reflect.DeepEqual(now, before) {
							hosts = append(hosts, host)
						}
					}
					return hosts
				}
				if c.schedules == "" {
					b.Say(scene.Ann, "backup --at 09:10")
					b.Sleep(time.Second)
					b.Press(scene.Bob, "Approve", b.Say(scene.Ann, "os patch --no-reboot --at 09:10").Run)
				}
				shop := b.Web.Path("web2", "/srv/shop")
				if err := os.Rename(shop, shop+".away"); err != nil {
					t.Fatal(err)
				}
				b.Sleep(time.Hour)
				b.See(c.said)
				matches(t, strings.Join(patched(), " "), "^"+c.patched+"$")
				if err := os.Rename(shop+".away", shop); err != nil {
					t.Fatal(err)
				}
				if c.patched != "" && c.schedules != "" {
					b.Sleep(day)
					matches(t, strings.Join(patched(), " ")+backupConcerns(t, b), "^web1 web2 web3$")
				}
			})
		})
	}
}

func TestARetypedBackupProtectsAPatchOnlyWithAllItsHosts(t *testing.T) {
	sweep.Nightly(t)
	for again, protects := range map[string]bool{"backup": true, "backup --node web1": false} {
		t.Run(again, func(t *testing.T) {
			bubble.Test(t, withSources("", "", ""), func(t *testing.T, b *bubble.Bubble) {
				first := b.Say(scene.Ann, "backup --at 09:10").Run
				b.Sleep(time.Second)
				patch := b.Say(scene.Ann, "os patch --no-reboot --at 09:10").Run
				b.Press(scene.Bob, "Approve", patch)
				b.Sleep(time.Second)
				b.Say(scene.Ann, "cancel "+first)
				b.Sleep(time.Second)
				second := b.Say(scene.Ann, again+" --at 09:10").Run
				b.Sleep(time.Hour)
				b.Ended(second, runs.Succeeded)
				if r := b.Run(patch); !r.State.Final() || r.Started.IsZero() == protects {
					t.Errorf("the patch is %s: %s", r.State, r.Why())
				}
			})
		})
	}
}

func TestAHostThatDiesInItsBackupCostsNoOtherBackup(t *testing.T) {
	sweep.Slow(t)
	copies := t.TempDir()
	keys := fmt.Sprintf("encrypt: false, fetch: %q, keep: {last: 1, daily: 0, weekly: 0, monthly: 0}", copies)
	options := withSources("", keys, `schedules: [{name: backup, cluster: web, cron: "10 9,10 * * *", command: backup}]`)
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(time.Hour)
		b.Web.Takes(time.Minute, "sh")
		b.Sleep(12*time.Minute + 30*time.Second)
		b.Web.SetDown("web2", true)
		b.Web.Takes(0, "sh")
		b.Stop()
		b.Start()
		b.Sleep(2 * time.Hour)
		b.See("No backup of /srv/shop on web2: the host is unreachable.*2 of 3 backups verified")
		b.See("Fetched 2 backups")
		b.See("Removed 2 archives")
		b.Say(scene.Ann, "restore latest --node web2")
		b.See(`(?s)web2 is unreachable.*backups restore \w{10} --node HOST @web`)

		// A planned backup takes the hosts that answer at its time.
		id := b.Say(scene.Ann, `backup --at "in 1h"`).Run
		b.Web.SetDown("web2", false)
		b.Sleep(2 * time.Hour)
		b.Ended(id, runs.Succeeded)
		matches(t, backupConcerns(t, b), "^$")
		if files, _ := filepath.Glob(b.Web.Path("web2", "/var/backups/alsbot/*")); len(files) != 2 {
			t.Errorf("web2 should have its scheduled and its planned backup, and has %q", files)
		}
	})
}
