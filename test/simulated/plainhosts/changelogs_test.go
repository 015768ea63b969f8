package plainhosts

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const day = 24 * time.Hour

// openssl has a fix that is 12 days old, and that only its changelog makes a security update.
var openssl = node.Package{Name: "openssl", Installed: "1", Candidate: "2", CVEs: []string{"CVE-2026-1234", "CVE-2026-1235"}, Waited: 12}

func offer(t *testing.T, b *bubble.Bubble, packages ...node.Package) {
	t.Helper()
	for _, host := range []string{"web1", "web2", "web3"} {
		if err := b.Web.SetPackages(host, packages); err != nil {
			t.Fatal(err)
		}
	}
}

// mirror stands between alsbot and the hosts. It counts the downloads of changelogs, and can make each take long.
type mirror struct {
	executor.Runner
	downloads atomic.Int32
	takes     time.Duration
}

func (m *mirror) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	if slices.Contains(argv, "apt-changelog") {
		m.downloads.Add(1)
		select {
		case <-time.After(m.takes):
		case <-ctx.Done():
		}
	}
	return m.Runner.Exec(ctx, t, argv, out)
}

func (m *mirror) before(o bubble.Options) bubble.Options {
	o.Between = func(nodes executor.Runner) executor.Runner {
		m.Runner = nodes
		return m
	}
	return o
}

func TestAChangelogIsReadOnceAndDelaysNoRead(t *testing.T) {
	sweep.Nightly(t)
	slow := &mirror{takes: 5 * time.Minute}
	bubble.Test(t, slow.before(onlyHosts(noApproval)), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, openssl)
		first := ends(t, b, "os status", runs.Succeeded, "1 other update is waiting. The changelog of openssl isn't read yet")
		if took := first.Ended.Sub(first.Asked); took >= 30*time.Second {
			t.Errorf("the read has waited %s of simulated time", took)
		}
		b.Sleep(10 * time.Minute)
		b.Stop()
		b.Start()
		ends(t, b, "os status", runs.Succeeded, "1 security update is waiting on .*name 2 CVEs")
		ends(t, b, "os status openssl", runs.Succeeded, "CVE-2026-1234 CVE-2026-1235")
		if n := slow.downloads.Load(); n != 1 {
			t.Errorf("three hosts and three reads have made %d downloads", n)
		}
	})
}

func TestAChangelogThatComesAfterTheRequestChangesNoPlan(t *testing.T) {
	sweep.Nightly(t)
	slow := &mirror{takes: 5 * time.Minute}
	bubble.Test(t, slow.before(onlyHosts("")), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, openssl, node.Package{Name: "curl", Installed: "1", Candidate: "2", Security: true})
		id := b.Say(scene.Ann, "os patch").Run
		b.Sleep(31 * time.Second)
		b.See(`Install curl on @web.*curl → 2 · first seen under a day ago · CVEs unknown.*changelog of openssl isn't read yet`)
		b.Sleep(10 * time.Minute)
		b.Press(scene.Bob, "Approve", id)
		matches(t, b.Ended(id, runs.Succeeded).Verdict.Summary, "Installed curl on")
		if packages, err := b.Web.Packages("web1"); err != nil || packages[0].Installed != "1" {
			t.Errorf("web1 has %v: %v", packages, err)
		}
		matches(t, screens(t, b)["clusters"], "1 security update missing")

		id = b.Say(scene.Ann, "os patch").Run
		b.See(`Install openssl on @web.*openssl → 2 · first seen under a day ago · 2 CVEs: CVE-2026-1234, CVE-2026-1235`)
		matches(t, b.Run(id).Plan.Whole(),
			`Changelogs\n - openssl 2 \(openssl\): the changelog names 2 CVEs\n +CVE-2026-1234 CVE-2026-1235`)
	})
}

func TestWithoutChangelogsNothingIsDownloaded(t *testing.T) {
	sweep.Slow(t)
	counted := &mirror{}
	options := onlyHosts(noApproval)
	options.Config.Cluster = "os: {changelogs: false}"
	bubble.Test(t, counted.before(options), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, openssl)
		lacks(t, ends(t, b, "os status", runs.Succeeded, "1 other update is waiting").Verdict.Report, "changelog")
		ends(t, b, "os patch", runs.Succeeded, "no security updates to install")
		ends(t, b, "os status CVE-2026-1234", runs.Failed, "doesn't read changelogs")
		if n := counted.downloads.Load(); n > 0 {
			t.Errorf("%d changelogs were downloaded", n)
		}
	})
}

func TestAFixIsLateUntilItRuns(t *testing.T) {
	sweep.Nightly(t)
	options := onlyHosts(noApproval + "watch: {every: 0}")
	options.Config.Cluster = "os: {never_restart: [nginx]}"
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		newer := openssl
		newer.Security = true
		offer(t, b, newer)
		ends(t, b, "os status CVE-2026-1234", runs.Succeeded, "the fix is waiting on web1, web2 and web3")
		matches(t, screens(t, b)["daily"], `Updates: openssl.*; waited 12 days`)
		daily := dailyDetails(b)
		matches(t, daily, `@web: openssl has waited 12 days on web1, web2 and web3 · 3 hosts healthy`)
		lacks(t, daily, "the limit is")

		b.Sleep(4 * day)
		newer.Candidate = "3"
		newer.Waited = 0
		offer(t, b, newer)
		ends(t, b, "os patch --node web1,web2", runs.Succeeded, "Old code still runs in nginx")
		ends(t, b, "os status cve-2026-1234", runs.Succeeded, "waiting on web3. The fix is installed and doesn't run yet on web1 and web2")
		matches(t, screens(t, b)["daily"], `needs you\n@web: openssl has waited 16 days`)
		matches(t, dailyDetails(b), `openssl has waited 16 days.* on web1, web2 and web3, the limit is 14 days`)
		watched, err := b.Engine().Watched(t.Context(), "web")
		if worst := watched.Health(time.Now()).Problems[0]; err != nil || !worst.Late {
			t.Errorf("the worst problem is %+v: %v", worst, err)
		}

		ends(t, b, "os patch", runs.Succeeded, "Installed openssl on web3")
		for _, host := range []string{"web1", "web2"} {
			if err := b.Web.StartService(host, "nginx"); err != nil {
				t.Fatal(err)
			}
		}
		ends(t, b, "os status CVE-2026-1234", runs.Succeeded, "doesn't run yet on web3. The fix runs on web1 and web2")
		matches(t, screens(t, b)["daily"], `openssl has waited 16 days to run on web3`)

		// Old code of another library keeps the host's item open, and doesn't keep the clock of openssl running.
		if err := b.Web.StartService("web3", "nginx"); err != nil {
			t.Fatal(err)
		}
		if err := b.Web.ReplaceLibrary("web3", "zlib1g"); err != nil {
			t.Fatal(err)
		}
		if r := ends(t, b, "os status CVE-2026-1234", runs.Succeeded, "the fix runs on web1, web2 and web3"); r.Verdict.Concern {
			t.Error("a fix that runs everywhere is a concern")
		}
		lacks(t, screens(t, b)["daily"]+dailyDetails(b), "waited")
	})
}

func TestAnIDThatNoChangelogNamesIsNotGreen(t *testing.T) {
	bubble.Test(t, onlyHosts(""), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, openssl, node.Package{Name: "exim4", Installed: "1", Candidate: "2", Security: true})
		if err := b.Web.Fault("apt", "offline"); err != nil {
			t.Fatal(err)
		}
		ends(t, b, "os status CVE-2026-1234", runs.Failed, "the answer is unknown on web1, web2 and web3")
		if err := b.Web.Fault("apt", ""); err != nil {
			t.Fatal(err)
		}
		r := ends(t, b, "os status CVE-2026-9999", runs.Succeeded, "no changelog names this ID on web1, web2 and web3")
		matches(t, r.Verdict.Summary+r.Next.Text, "2 security updates are waiting.*without an ID for exim4.*os patch")
		if text := r.Verdict.Summary + r.Verdict.Report + r.Next.Text; !r.Verdict.Concern || strings.Contains(text, "affected") {
			t.Errorf("the answer reassures: %s", text)
		}
	})
}

func TestAFixIsUnknownWhileASecondOneMayWait(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, (&mirror{takes: time.Hour}).before(onlyHosts("")), func(t *testing.T, b *bubble.Bubble) {
		installed := openssl
		installed.Installed = installed.Candidate
		offer(t, b, installed)
		if err := b.Web.Fault("apt@web1", "offline"); err != nil {
			t.Fatal(err)
		}
		ends(t, b, "os status CVE-2026-1234", runs.Failed, "the answer is unknown on web1. The fix runs on web2 and web3, in openssl")

		offer(t, b, installed, node.Package{Name: "libssl3", Source: "openssl", Installed: "2", Candidate: "3"})
		if r := ends(t, b, "os status CVE-2026-1234 --node web2", runs.Succeeded, "the answer is unknown on web2"); !r.Verdict.Concern {
			t.Error("an unknown answer is no concern")
		}
	})
}

func TestAnAgeThatAnEarlierReleaseHasStoredIsCorrected(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, (&mirror{takes: 5 * time.Minute}).before(onlyHosts("")), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, node.Package{Name: "rsync", Installed: "1", Candidate: "1"})
		release := ends(t, b, "os status", runs.Succeeded, "").Verdict.Data.OS.Nodes[0].Release
		b.UpdateStore(func(tx store.Tx) error {
			return changelogstore.Put(tx, changelog.Span{Release: release, Source: "rsync", From: "1", To: "2"},
				changelog.Fixes{CVEs: openssl.CVEs, Since: time.Now().Add(-713 * day), Read: time.Now()})
		})
		b.Start()
		offer(t, b, node.Package{Name: "rsync", Installed: "1", Candidate: "2", Security: true, Waited: 53})
		ends(t, b, "os status", runs.Succeeded, "waited 713 days")
		b.Sleep(10 * time.Minute)
		ends(t, b, "os status", runs.Succeeded, "waited 53 days")
		matches(t, screens(t, b)["daily"], "waited 53 days")
	})
}

func TestAnALSPatchHasWaitedSinceAlsbotFirstSawIt(t *testing.T) {
	bubble.Test(t, bubble.Options{Config: bubble.Config{Cluster: "os: {max_age: 2d}", More: "watch: {every: 0}"}},
		func(t *testing.T, b *bubble.Bubble) {
			daily := func() (text string) {
				for _, line := range ends(t, b, "daily", runs.Succeeded, "").Verdict.Lines {
					text += line.Text + "\n"
				}
				return text + dailyDetails(b)
			}
			lacks(t, daily(), "has waited")
			b.Sleep(day + time.Hour)
			text := daily()
			matches(t, text, `(?s)Patches: .*; waited 1 day.*@prod: \S+ has waited 1 day · no backup`)
			lacks(t, text, "the limit is")
			b.Sleep(2 * day)
			matches(t, daily(), `\S+ has waited 3 days, the limit is 2 days`)
		})
}

func TestOSStatusCallsAPackageByItsSource(t *testing.T) {
	sweep.Nightly(t)
	bubble.Test(t, onlyHosts(noApproval), func(t *testing.T, b *bubble.Bubble) {
		offer(t, b, node.Package{Name: "libc6", Source: "glibc", Installed: "1", Candidate: "2", Security: true, Reboot: true},
			node.Package{Name: "libssl3", Source: "openssl", Installed: "1", Candidate: "2", Security: true},
			node.Package{Name: "openssl", Installed: "1", Candidate: "2", Security: true})
		all := ends(t, b, "os status", runs.Succeeded, "3 security updates are waiting on web1, web2 and web3, for glibc and openssl").Verdict
		forPeople := all.Summary + all.ReportForPeople()
		lacks(t, forPeople, "libc6")
		lacks(t, forPeople, "libssl3")
		matches(t, strings.Join(all.Data.OS.Nodes[0].Names, " "), "libssl3") // JSON has the binary packages.
		one := ends(t, b, "os status openssl", runs.Succeeded, "openssl on web1, web2 and web3: 1, security update 2 is waiting")
		matches(t, one.Verdict.Next.Text, "os patch libssl3 openssl @web")
		ends(t, b, "os status glibc", runs.Succeeded, "glibc on web1, web2 and web3: 1, security update 2 is waiting")
		matches(t, ends(t, b, "os patch glibc", runs.Failed, "glibc is a source package").Next.Text, "os patch libc6 @web")

		ends(t, b, "os patch --no-reboot --node web1", runs.Succeeded, "Installed")
		matches(t, ends(t, b, "os status --node web1", runs.Succeeded, "web1 needs a reboot").Verdict.Report, "needed for glibc")
		ends(t, b, "os reboot --node web1", runs.Succeeded, "web1")
		ends(t, b, "os status glibc --node web1", runs.Succeeded, "glibc on web1: 2, no update is waiting")
	})
}
