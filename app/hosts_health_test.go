package app_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

var wordsOfALS = regexp.MustCompile(`\bALS\b|(?i:\b(kato|core|roles?|export|maintenance mode|helion|stackato)\b)`)

// noWatch saves the processes of the periodic check in tests in which days pass.
const noWatch = "watch: {every: 0s}\n"

// screens has the screens of a cluster's health.
type screens struct {
	*bubble.Bubble
	t *testing.T
}

func onHosts(t *testing.T, c bubble.Config, test func(screens)) {
	t.Parallel()
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: c}, func(t *testing.T, b *bubble.Bubble) {
		s := screens{b, t}
		test(s)
		if word := wordsOfALS.FindString(b.Transcript() + s.all()); word != "" {
			t.Errorf("the screens of plain hosts say %q:\n%s\n%s", word, b.Transcript(), s.all())
		}
	})
}

func (s screens) daily() string {
	v := s.Ended(s.Say(scene.Dan, "daily").Run, runs.Succeeded).Verdict
	var lines []string
	for _, l := range v.Lines {
		lines = append(lines, l.Text)
	}
	return strings.Join(lines, "\n") + "\nDETAILS " + s.Ended(s.Do("daily").Run, runs.Succeeded).Verdict.Report
}

// all returns the daily report with its details, then the list of clusters, then the clusters on the Home tab.
func (s screens) all() string {
	daily := s.daily()
	_, home, _ := strings.Cut(s.Home(scene.Ann), "Clusters")
	return "DAILY " + daily + "\nLIST " + s.Say(scene.Dan, "clusters").Text + "\nHOME " + home
}

func (s screens) show(pattern string) string {
	s.t.Helper()
	all := s.all()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(all) {
		s.t.Errorf("the screens don't match %q:\n%s", pattern, all)
	}
	return all
}

func (s screens) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// upToDate removes the waiting updates of some hosts, and reads the operating system with a command.
func (s screens) upToDate(command string, want runs.State, hosts ...string) {
	s.t.Helper()
	for _, host := range hosts {
		s.must(s.Nodes.SetPackages(host, []node.Package{{Name: "bash", Installed: "1", Candidate: "1"}}))
	}
	s.Ended(s.Say(scene.Dan, command).Run, want)
}

func TestUpdatesOfHostsAreGoodOnlyWhileAllAreKnown(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, bubble.Config{More: noWatch}, func(s screens) {
		s.show(`3 hosts healthy · updates not read yet.*LIST.*updates not read yet.*HOME.*❓`)
		s.upToDate("os status --node web1", runs.Succeeded, "web1")
		s.show(`LIST.*updates unknown: web2 hasn't been read`)
		s.upToDate("os status", runs.Succeeded)
		s.show(`Updates: curl, libc6, openssl, on web2 and web3.*DETAILS.*3 security updates missing on web2, web3.*LIST.*3 security updates missing.*HOME.*Patch @web`)
		s.Sleep(time.Minute)
		s.upToDate("os status", runs.Succeeded) // This reading has the changelogs that the last one has ordered.
		s.Sleep(5 * time.Hour)
		s.upToDate("os status --node web2", runs.Succeeded, "web2")
		s.show(`missing on web3; 1 other update \(read 5 h ago\)`)
		s.upToDate("os status", runs.Succeeded, "web3")
		s.show(`all is well.*Updates: none.*LIST.*good.*HOME.*✅.*No security updates waiting`)
		s.Sleep(27 * time.Hour)
		s.show(`read 27 h ago.*LIST.*updates unknown: the last check is more than.*HOME.*❓`)
		s.upToDate("os status", runs.Succeeded)
		s.Nodes.SetDown("web2", true)
		s.upToDate("os status", runs.Failed)
		s.Nodes.SetDown("web2", false)
		s.show(`LIST.*updates unknown: web2 gave no answer.*HOME.*❓`)
		s.must(os.WriteFile(s.Nodes.Path("web3", "/etc/os-release"), []byte("ID=ubuntu\nVERSION_ID=16.04\n"), 0o644))
		s.upToDate("os status", runs.Succeeded)
		s.show(`LIST.*the release on web3 is no longer supported.*HOME.*⚠️`)
		if strings.Contains(s.Transcript(), "no backup") {
			s.t.Errorf("a cluster without a backup procedure is asked for a backup:\n%s", s.Transcript())
		}
	})
}

func TestAlertsTellOneHostFromTheWholeCluster(t *testing.T) {
	sweep.Slow(t)
	onHosts(t, bubble.Config{}, func(s screens) {
		s.must(s.Nodes.Fault("unhealthy@web2", "yes"))
		s.Sleep(20 * time.Minute)
		s.See(`@web: web2 fails the check`)
		s.must(s.Nodes.Fault("unhealthy@web2", ""))
		s.See(`@web has recovered`)
		s.Nodes.SetDown("web1", true)
		s.Sleep(20 * time.Minute)
		s.See(`@web: web1 is unreachable`)
		s.show(`@web: web1 is unreachable.*DETAILS.*1 host not healthy.*HOME.*web1 is unreachable`)
		s.must(s.Nodes.Fault("down", "yes"))
		s.Sleep(20 * time.Minute)
		s.See(`@web is unreachable since.*no other host answers`)
	})
}

func TestAProcedureThatProducesAFileIsTheBackupOfHosts(t *testing.T) {
	sweep.Slow(t)
	file := t.TempDir() + "/site-{RUN}.dump"
	dump := `procedures: [{name: dump site, summary: dump the site, effect: change, steps: [{name: dump, on: web1,
  run: [sh, -c, 'seq 9000 >"$1"', dump, "` + file + `"], produces: "` + file + `"}],
  verify: [{name: it has data, on: web1, run: [test, -s, "` + file + `"]}]}]`
	onHosts(t, bubble.Config{More: noWatch + dump}, func(s screens) {
		s.show(`@web: no backup.*HOME.*no backup.*Back up`)
		s.Ended(s.Say(scene.Ann, "dump site").Run, runs.Succeeded)
		s.show(`Backup: verified at \d\d:\d\d, .*HOME.*Last backup`)
		s.Sleep(30 * time.Hour)
		s.See(`its last backup is .* old.*Run dump site`)
	})
}

func TestTheDailyReportOfALSPrintsTheOperatingSystemOnceItWasRead(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	bubble.Test(t, bubble.Options{}, func(t *testing.T, b *bubble.Bubble) {
		s := screens{b, t}
		if before := s.daily(); strings.Contains(before, "OS") {
			t.Errorf("nobody has read the operating system, and the report says:\n%s", before)
		}
		s.upToDate("os status", runs.Succeeded)
		b.Sleep(3 * time.Hour)
		s.show(`DETAILS.*OS: 3 security updates missing on .* no longer supported.*\(read 3 h ago\)\n`)
	})
}
