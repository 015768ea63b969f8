package promotion

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file has the weeks in which staging has trouble.

// twoHoursApart has the schedules of the README.
var twoHoursApart = strings.Replace(withUntestable, "0 3 * * *", "0 1 * * *", 1)

// blip lets a service of staging fail for a quarter of an hour.
func (w week) blip(service string) {
	w.must(w.Web.StopService("web1", service))
	w.Say(scene.Ann, "status @staging")
	w.Sleep(15 * time.Minute)
	w.must(w.Web.StartService("web1", service))
	w.Say(scene.Ann, "status @staging")
	w.Sleep(time.Minute)
}

func TestBlipsOnStagingCostOnlyThePackagesOfTheirService(t *testing.T) {
	playWeek(t, twoHoursApart, withoutWatch, "", func(w week) {
		w.publish("curl", "2")
		w.publish("openssl", "2")
		w.until("Wed 02:00")
		w.must(w.Web.StopService("web1", "cron"))
		w.until("Wed 05:20")
		w.must(w.Web.StartService("web1", "cron"))
		w.Sleep(6 * time.Minute)
		w.approveWeekly("Install curl and openssl")
		for range 3 {
			w.blip("nginx")
		}
		w.until("Thu 02:58")
		w.must(w.Web.StopService("web1", "cron"))
		w.until("Thu 03:03")
		w.productionHas("curl", "1")
		w.must(w.Web.StartService("web1", "cron"))
		w.until("Thu 04:00")
		w.productionHas("curl", "2")
		w.productionHas("openssl", "1")
	})
}

func TestABlipBeforeTheApprovalOfATypedRequest(t *testing.T) {
	playWeek(t, nightly, withoutWatch, "", func(w week) {
		w.publish("curl", "2")
		w.until("Sun 12:00")
		id, _ := w.request("os patch --tested-on staging --tested-for 8h @production")
		w.blip("cron")
		w.approve(id, runs.Succeeded)
		w.productionHas("curl", "2")
	})
}

func TestAnUndoOnStagingCostsTheOthersOnlyTheOutage(t *testing.T) {
	for _, onFailure := range []string{"stop", "undo"} {
		t.Run(onFailure, func(t *testing.T) {
			if onFailure == "undo" {
				sweep.Nightly(t)
			}
			playWeek(t, twoHoursApart, twiceADay, "os: {on_failure: "+onFailure+"}", func(w week) {
				nginx := update("nginx", "1", "1")
				nginx.Bad, nginx.Harm = "2", "breaks=nginx"
				w.setPackages(w.Web, nginx, update("openssl", "1", "2"), update("libc6", "1", "2"))
				w.until("Tue 12:00")
				w.publish("nginx", "2")
				w.until("Wed 03:30")
				if onFailure == "stop" {
					w.do("os undo " + w.runsOf("staging")[3].ID + " nginx @staging")
					w.Sleep(6 * time.Minute)
				}
				w.approveWeekly("Install libc6 and openssl")
				w.until("Thu 04:00")
				w.productionHas("libc6", "2")
				w.productionHas("openssl", "2")
				w.productionHas("nginx", "1")
			})
		})
	}
}

func TestWhatCameWithAnUndoneUpdateCountsFromTheUndo(t *testing.T) {
	sweep.Nightly(t)
	playWeek(t, twoHoursApart, withoutWatch, "os: {on_failure: undo}", func(w week) {
		w.until("Mon 12:00")
		nginx := update("nginx", "1", "2")
		nginx.Bad, nginx.Harm = "2", "breaks=nginx"
		w.setPackages(w.Web, nginx, update("openssl", "1", "2"))
		w.until("Wed 03:30")
		w.approveWeekly("Install openssl")
		w.until("Thu 04:00")
		w.productionHas("openssl", "2")
	})
}

func TestTheChannelLearnsThatStagingHasStayedBroken(t *testing.T) {
	sweep.Nightly(t)
	playWeek(t, twoHoursApart, withoutWatch, "", func(w week) {
		w.publish("curl", "2")
		w.until("Wed 02:00")
		w.must(w.Web.StopService("web1", "cron"))
		before := len(w.Slack.Messages(scene.Prod))
		w.until("Thu 00:30")
		w.See("cron is failing on @staging")
		if posted := len(w.Slack.Messages(scene.Prod)) - before; posted > 2 {
			t.Errorf("the wait has made %d messages:\n%s", posted, w.Transcript())
		}
		w.until("Thu 04:00")
		w.See(`Nothing was installed.*curl \(cron is failing on @staging\).*@leads`)
		w.productionHas("curl", "1")
	})
}

func TestAnotherRoleOnlySuspendsAPatch(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		const command = "patch install --tested-on fresh --tested-for 2h @prod"
		m.do("patch install @fresh")
		m.Sleep(3 * time.Hour)
		m.do("stop router @fresh")
		m.installsNothing(command, "@fresh isn't healthy")
		m.do("start router @fresh")
		m.do(command)
		m.has("one two")
	})
}

func TestTuesdaysKernelGoesOutOnThursday(t *testing.T) {
	sweep.Nightly(t)
	schedules := strings.ReplaceAll(twoHoursApart, "command:", "timezone: Europe/Berlin, command:")
	for _, saturday := range []time.Time{time.Date(2027, 3, 27, 9, 0, 0, 0, time.UTC), time.Date(2027, 10, 30, 9, 0, 0, 0, time.UTC)} {
		t.Run(saturday.Month().String(), func(t *testing.T) {
			playWeekFrom(t, saturday, schedules, twiceADay, "", func(w week) {
				w.until("Mon 12:00")
				kernel := node.Package{Name: "linux-image-generic", Installed: "1", Candidate: "2", Security: true, Reboot: true}
				w.setPackages(w.Web, kernel, update("openssl", "1", "2"))
				w.until("Wed 03:30")
				w.approveWeekly("Install linux-image-generic and openssl")
				w.until("Thu 04:00")
				w.productionHas(kernel.Name, "2")
				w.productionHas("openssl", "2")
				w.See("(?i)rebooted web2")
				if _, err := os.Stat(w.Web.Path("web2", "/var/run/reboot-required")); err == nil {
					t.Error("web2 still needs its reboot")
				}
			})
		})
	}
}

func TestASiteThatFailsOnStagingKeepsItsVersionsFromProduction(t *testing.T) {
	playWeek(t, twoHoursApart, withoutWatch, "", func(w week) {
		w.publish("openssl", "2")
		w.until("Wed 03:30")
		w.approveWeekly("Install openssl")
		w.must(w.Web.Fault("site@web1", "500"))
		w.until("Thu 04:00")
		w.productionHas("openssl", "1")
		w.See("site shop.example.com is failing on @staging")
	})
}
