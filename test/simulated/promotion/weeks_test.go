package promotion

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file plays patch weeks on plain hosts. @staging has web1, and @production has web2.

const (
	nightly      = `  - {name: staging, cluster: staging, cron: "0 3 * * *", command: os patch, report: daily}` + "\n"
	weekly       = `  - {name: weekly, cluster: production, cron: "0 3 * * Thu", command: os patch, ask: 24h}` + "\n"
	withoutWatch = "watch: {every: 0}\n"
	twiceADay    = "watch: {every: 12h}\n"
)

var routine = nightly + strings.Replace(weekly, "os patch", "os patch --tested-on staging --tested-for 2 days", 1)

// week is a team in the week of bubble.Monday, which begins on the Saturday before.
type week struct{ team }

// playWeek runs a test with some schedules. more has further keys of the config, and keys has those of both clusters.
func playWeek(t *testing.T, schedules, more, keys string, test func(week)) {
	t.Helper()
	playWeekFrom(t, bubble.Monday.Add(-2*day), schedules, more, keys, test)
}

func playWeekFrom(t *testing.T, saturday time.Time, schedules, more, keys string, test func(week)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()
	config := bubble.Config{More: more + "schedules:\n" + schedules, Clusters: func(b *bubble.Bubble) string {
		b.Web.ReplayApt()
		const entry = "  - {name: %s, hosts: [{name: %s, address: %q}], %s}\n"
		const shared = "defaults: {kind: hosts, user: %s, identity_file: %q, known_hosts: %q, channel: %s, reads: channel}\n"
		return fmt.Sprintf(entry, "staging", "web1", b.Web.Addr("web1"), keys) +
			fmt.Sprintf(entry, "production", "web2", b.Web.Addr("web2"), keys) +
			fmt.Sprintf(shared, b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, scene.Prod)
	}}
	options := bubble.Options{Now: saturday, Nodes: node.Options{Hosts: true}, Config: config}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		w := week{team{b, t}}
		w.setPackages(b.Web, update("openssl", "1", "1"), update("curl", "1", "1"), update("agent", "1", "1"))
		test(w)
	})
}

// until waits for the next time such as "Wed 09:00".
func (w week) until(when string) {
	at := time.Now().UTC().Truncate(time.Minute).Add(time.Minute)
	for at.Format("Mon 15:04") != when {
		at = at.Add(time.Minute)
	}
	w.SleepUntil(at)
}

func (w week) packageOn(host, name string) (all []node.Package, one *node.Package) {
	all, err := w.Web.Packages(host)
	w.must(err)
	return all, &all[slices.IndexFunc(all, func(p node.Package) bool { return p.Name == name })]
}

// publish puts a version into the archive, in place of the one before.
func (w week) publish(name, version string) {
	for _, host := range []string{"web1", "web2"} {
		all, one := w.packageOn(host, name)
		one.Candidate = version
		w.must(w.Web.SetPackages(host, all))
	}
}

func (w week) productionHas(name, version string) {
	w.t.Helper()
	if _, one := w.packageOn("web2", name); one.Installed != version {
		w.t.Fatalf("production has %s %s, and should have %s:\n%s", name, one.Installed, version, w.Transcript())
	}
}

// approveWeekly has Bob approve the open request, which has to match a pattern.
func (w week) approveWeekly(pattern string) {
	w.t.Helper()
	request, isOpen := w.Offering(scene.Bob, "Approve", "schedule weekly")
	if !isOpen {
		w.t.Fatalf("nobody is asked:\n%s", w.Transcript())
	}
	w.says(request.Text(), pattern)
	w.PressOn(scene.Bob, "Approve", request)
	w.Sleep(time.Minute)
}

// obey checks that the channel has a message which matches a pattern. It carries out the last command of that message.
func (w week) obey(pattern string) {
	w.t.Helper()
	commands := regexp.MustCompile(`/als ([^.,]+@production)`).FindAllStringSubmatch(w.See(pattern).Text(), -1)
	w.do(commands[len(commands)-1][1])
}

func TestMondaysUpdateGoesOutOnThursday(t *testing.T) {
	playWeek(t, routine, withoutWatch, "", func(w week) {
		w.until("Sun 12:00")
		w.publish("openssl", "2")
		w.until("Tue 12:00")
		w.publish("curl", "2")
		w.until("Wed 03:30")
		w.approveWeekly(`Install openssl on.*untested: curl \(tested for less than 2 days\)`)
		w.until("Thu 04:00")
		w.productionHas("openssl", "2")
		w.productionHas("curl", "1")
		w.obey("Installed openssl.*untested: curl")
		w.productionHas("curl", "2")
	})
}

func TestAVersionThatHasLeftTheArchiveCostsOnlyItself(t *testing.T) {
	playWeek(t, weekly, withoutWatch, "", func(w week) {
		w.publish("openssl", "2")
		w.publish("agent", "2")
		w.until("Wed 03:30")
		w.approveWeekly("Install agent and openssl")
		w.publish("agent", "3")
		w.publish("curl", "2")
		w.until("Thu 04:00")
		w.productionHas("openssl", "2")
		w.productionHas("agent", "1")
		w.productionHas("curl", "1")
		w.obey(`Installed openssl.*Left out: agent \(the approved version is no longer offered\)`)
		w.productionHas("agent", "3")
	})
}

func TestAWeekThatLosesAllItsUpdatesRaisesAnAlarm(t *testing.T) {
	playWeek(t, routine, twiceADay, "", func(w week) {
		w.publish("openssl", "2")
		w.until("Wed 03:30")
		w.approveWeekly("Install openssl")
		w.must(w.Web.StopService("web1", "cron"))
		w.until("Thu 04:00")
		w.productionHas("openssl", "1")
		w.obey(`Nothing was installed, although updates are waiting.*openssl \(cron is failing on @staging\).*@leads`)
		w.productionHas("openssl", "2")
	})
}

func TestADailyVendorGetsItsCommand(t *testing.T) {
	playWeek(t, routine, withoutWatch, "", func(w week) {
		for i, weekday := range []string{"Sun", "Mon", "Tue", "Wed"} {
			w.publish("agent", fmt.Sprint(i+2))
			w.until(weekday + " 04:00")
		}
		w.obey("Nothing was installed, although updates are waiting.*untested: agent")
		w.productionHas("agent", "5")
	})
}

func TestAVersionThatStagingHasReplacedKeepsItsTest(t *testing.T) {
	playWeek(t, routine, withoutWatch, "", func(w week) {
		w.publish("openssl", "2")
		w.until("Wed 03:30")
		w.approveWeekly("Install openssl")
		all, one := w.packageOn("web1", "openssl")
		one.Candidate = "3"
		w.must(w.Web.SetPackages("web1", all))
		w.do("os patch @staging")
		w.until("Thu 04:00")
		w.productionHas("openssl", "2")
	})
}

func TestAnEarlierFailureCountsOnlyAgainstItsOwnPackages(t *testing.T) {
	playWeek(t, routine, withoutWatch, "", func(w week) {
		w.publish("openssl", "2") // nginx loads this one.
		w.publish("curl", "2")
		w.Say(scene.Ann, "status @staging")
		w.must(w.Web.StopService("web1", "nginx"))
		w.until("Wed 03:30")
		w.approveWeekly(`Install curl on.*untested: openssl \(nginx is failing on @staging\)`)
		w.until("Thu 02:55")
		w.Web.SetDown("web1", true) // The records of the request decide then.
		w.until("Thu 04:00")
		w.productionHas("curl", "2")
		w.productionHas("openssl", "1")
	})
}

func TestATimeIsAskedOnceEverythingCanBeRead(t *testing.T) {
	sweep.Nightly(t)
	for name, set := range map[string]func(w week, isBroken bool){
		"staging":    func(w week, isBroken bool) { w.Web.SetDown("web1", isBroken) },
		"production": func(w week, isBroken bool) { w.Web.SetDown("web2", isBroken) },
		"the archive": func(w week, isBroken bool) {
			w.must(w.Web.Fault("apt@web2", map[bool]string{true: "offline"}[isBroken]))
		},
	} {
		t.Run(name, func(t *testing.T) {
			playWeek(t, routine, withoutWatch, "", func(w week) {
				w.publish("openssl", "2")
				w.until("Wed 02:50")
				set(w, true)
				w.until("Wed 07:30")
				w.See("tries again at least each hour")
				w.Stop()
				w.Start()
				w.Sleep(time.Minute)
				set(w, false)
				w.Sleep(time.Hour + time.Minute)
				w.approveWeekly("Install openssl")
				w.at(time.Now().Add(day), "weekly", runs.Succeeded)
				w.productionHas("openssl", "2")
			})
		})
	}
}

func TestOnlyTimeSeenWorkingCounts(t *testing.T) {
	sweep.Nightly(t)
	loop := func(w week, isBroken bool) {
		if isBroken {
			w.must(w.Web.Fault("update@web1", "loops=nginx"))
			w.must(os.WriteFile(w.Web.Path("web1", "/proc/731/defect"), []byte("loops"), 0o644))
		}
	}
	for name, row := range map[string]struct {
		set  func(w week, isBroken bool)
		says string
	}{
		"a failed service": {says: "tested for less than 2 days since nginx last failed", set: func(w week, isBroken bool) {
			w.must(map[bool]func(ip, name string) error{true: w.Web.StopService, false: w.Web.StartService}[isBroken]("web1", "nginx"))
		}},
		"an outage":    {says: "tested for less than 2 days", set: func(w week, isBroken bool) { w.Web.SetDown("web1", isBroken) }},
		"a crash loop": {says: "nginx is failing on @staging", set: loop},
	} {
		t.Run(name, func(t *testing.T) {
			playWeek(t, routine, twiceADay, "", func(w week) {
				w.publish("openssl", "2")
				w.until("Sun 04:00")
				row.set(w, true)
				w.until("Wed 02:00")
				row.set(w, false)
				w.until("Wed 04:00")
				w.See(`Nothing was installed.*openssl \(` + row.says)
			})
		})
	}
}

func TestReportsOfferTheScheduleThatPatches(t *testing.T) {
	const reads = `  - {name: updates, cluster: production, cron: "30 6 * * *", command: os status}` + "\n"
	playWeek(t, routine+reads, withoutWatch, "", func(w week) {
		w.publish("openssl", "2")
		w.until("Tue 07:00")
		w.Say(scene.Ann, "daily @production")
		w.Sleep(time.Minute)
		if text := w.Transcript(); strings.Contains(text, "os patch @production") {
			t.Errorf("a report offers the bare command:\n%s", text)
		}
		w.See("✅ 1 security update is waiting.*on plan: 1 fix goes out on Thursday")
		read := w.Ended(w.Say(scene.Ann, "os status @production").Run, runs.Succeeded)
		w.See(`security update is waiting.*\[Install openssl on @production now\]`)
		w.do(read.Next.Offers[0])
		w.productionHas("openssl", "2")
	})
}

func TestAPatchWaitsSixHoursForItsBackup(t *testing.T) {
	sweep.Nightly(t)
	const backup = `  - {name: backup, cluster: production, cron: "0 3 * * Thu", command: backup}` + "\n"
	for takes, version := range map[time.Duration]string{150 * time.Minute: "2", 7 * time.Hour: "1"} {
		t.Run(takes.String(), func(t *testing.T) {
			playWeek(t, backup+weekly, withoutWatch, "backup: {sources: [{paths: [/srv/shop]}]}", func(w week) {
				w.publish("openssl", "2")
				for _, s := range w.Ended(w.Say(scene.Ann, "plan backup @production").Run, runs.Succeeded).Plan.Steps {
					if len(s.Argv) > 2 && strings.Contains(s.Argv[2], "say sha256") {
						w.Web.Takes(takes, s.Argv[:3]...)
					}
				}
				w.until("Wed 03:30")
				w.approveWeekly("Install openssl")
				w.until("Thu 12:00")
				w.productionHas("openssl", version)
				if version == "1" {
					w.obey("didn't start: the backup before it hadn't ended 6 hours after")
					w.productionHas("openssl", "2")
				}
			})
		})
	}
}
