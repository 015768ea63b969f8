package crowds

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestADeadHostIsLeftOutAndStaysVisibleUntilItIsPatched(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{budget: "25%"}, func(s site) {
		s.Change("web7", isDown)
		id := s.ask("os patch")
		s.says(s.message(scene.Approve, id), "⚠️ Left out: web7 (unreachable)", "39 hosts: the first alone")
		r := s.ends(s.approve(id), runs.Succeeded, "⚠️", "Left out: web7 (unreachable)", "[Patch web7]")
		s.allPatchedBut("web7")
		s.mostOut(10)
		s.says(r.Verdict.Sheet, "web7   left out", "web40  done")

		s.Change("web7", isUp)
		s.ends(s.ask("status"), runs.Succeeded, "web7  works; left out of os patch")
		s.says(s.Home(scene.Ann), "web7 may lack security updates")
		s.ends(s.ask("os status"), runs.Succeeded, "20 security updates are waiting on web7")
		s.ends(s.ask("status"), runs.Succeeded, "web7  works; 20 security updates missing")
		s.ends(s.start("os patch --node web7"), runs.Succeeded)
		s.ends(s.ask("status"), runs.Succeeded, "✅ All 40 hosts are healthy")
	})
}

func TestWithoutRoomADeadHostIsOfferedForSkipping(t *testing.T) {
	sweep.Nightly(t)
	for _, command := range []string{"os patch", "os reboot --all", "deploy"} {
		onSite(t, setup{hosts: crowd.New().Add(4, "web")}, func(s site) {
			s.Change("web3", isDown)
			refused := s.ends(s.ask(command), runs.Failed, "web3 is unreachable. Nothing changed")
			offer := command + " --skip web3 @web"
			if offers := refused.Offers(); len(offers) != 1 || offers[0] != offer {
				t.Fatalf("the offers are %q, want %q", offers, offer)
			}
			id := s.ask(strings.TrimSuffix(offer, " @web"))
			s.says(s.message(scene.Approve, id), "Left out: web3 (--skip)")
			done := s.ends(s.approve(id), runs.Succeeded, "⚠️", "Left out: web3 (--skip)")
			if offers := done.Offers(); len(offers) != 1 || offers[0] != command+" --node web3 @web" {
				t.Errorf("after %s, the offers are %q", command, offers)
			}
			s.only("changed", "web1 web2 web4", func(h crowd.Host) bool { return h.Reboots+h.Deploys == 1 })
		})
	}
}

func TestAHostThatDiesBeforeItsTurnIsLeftOut(t *testing.T) {
	sweep.Nightly(t)
	// After the pause, the last checks of all hosts are too old to count.
	onSite(t, setup{budget: "5", roll: crowd.Roll + ", pause: 6m"}, func(s site) {
		id := s.start("deploy")
		s.untilDrained("web1")
		s.Change("web20", isDown)
		s.ends(id, runs.Succeeded, "⚠️", "Left out: web20 (unreachable)")
		s.only("not deployed once", "web20", func(h crowd.Host) bool { return h.Deploys != 1 })
		s.mostOut(5)
	})
}

func TestDeadHostsThatUseUpTheBudgetStopTheRollAndTheOfferRepeatsNothing(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(8, "web"), budget: "2"}, func(s site) {
		id := s.start("os reboot --all")
		s.untilDrained("web1")
		s.Change("web7", isDown)
		s.Change("web8", isDown)
		s.ends(id, runs.Failed, "The roll stopped before web2: web7 isn't healthy", "2 hosts are out of service")
		offer := s.ends(s.ask("retry "+id), runs.Failed, "web7, web8 are unreachable").Offers()[0]
		s.ends(s.start(strings.TrimSuffix(offer, " @web")), runs.Succeeded, "Left out: web7 and web8 (--skip)")
		s.only("not rebooted once", "web7 web8", func(h crowd.Host) bool { return h.Reboots != 1 })
	})
}

func TestHostsAreChosenByNameAndByRole(t *testing.T) {
	for flags, want := range map[string]string{
		"--node web3,web1":                 "web1 web3",
		"--node role:db":                   "db1 db2",
		"--node role:db,web2 --skip db1":   "db2 web2",
		"--skip role:web":                  "db1 db2",
		"--node role:web --skip web1,web2": "web3",
		"--node web1,web1 --skip role:db":  "web1",
	} {
		onSite(t, setup{hosts: crowd.New().Add(2, "db").Add(3, "web")}, func(s site) {
			s.ends(s.start("deploy "+flags), runs.Succeeded)
			s.only(flags, want, func(h crowd.Host) bool { return h.Deploys > 0 })
		})
	}
}

func TestABadChoiceIsNamedAndStartsNothing(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(2, "db").Add(3, "web")}, func(s site) {
		for flags, want := range map[string]string{
			"--node web1,web9":        "has no node web9",
			"--skip web9":             "has no node web9",
			"--node role:cache":       "has the role cache",
			"--node db":               "write role:db",
			"--node web1 --skip web1": "--skip leaves no host",
			"--skip role:web,role:db": "--skip leaves no host",
			"--node web1, web2":       "with commas and no blanks",
			"--node role:":            "lacks a name",
			"--skip 'web1;reboot'":    "can't contain",
		} {
			for _, command := range []string{"os patch", "os reboot --all", "deploy", "os status"} {
				answer := s.Say(scene.Ann, command+" "+flags+" @web")
				if answer.Run != "" {
					s.ends(answer.Run, runs.Failed, want)
				} else {
					s.says(answer.Text, want)
				}
			}
		}
		s.mostOut(0)
	})
}

func TestAScheduleChoosesHostsAndLeavesADeadOneOut(t *testing.T) {
	const nightly = `schedules: [{name: nightly, cluster: web, cron: "0 3 * * *", command: "os patch --node role:web --skip web2"}]` + "\n"
	onSite(t, setup{hosts: crowd.New().Add(2, "db").Add(10, "web"), budget: "3", more: nightly}, func(s site) {
		s.Change("web5", isDown)
		s.Sleep(19 * time.Hour)
		s.allPatchedBut("db1 db2 web2 web5")
		s.See(`Left out: web5 \(unreachable\), web2 \(--skip\)`)
	})
}

func TestACheckNamesWhatIsWrongWithTheRollOfAConfig(t *testing.T) {
	schedule := func(flags string) string {
		return `schedules: [{name: nightly, cluster: web, cron: "0 3 * * *", command: "os patch ` + flags + `"}]` + "\n"
	}
	hosts := crowd.New().Add(3, "web").Add(1, "lb")
	onSite(t, setup{hosts: hosts}, func(s site) {
		for want, bad := range map[string]setup{
			`max_unavailable: "0" would let no host`: {budget: "0"},
			`"0%" would let no host`:                 {budget: "0%"},
			`"150%" is more than all hosts`:          {budget: "150%"},
			`"-1" isn't a number of hosts`:           {budget: "-1"},
			`"a few" isn't a number of hosts`:        {budget: "a few"},
			`on: "lb2" isn't a host of any cluster`:  {roll: `drain: [{name: leave, on: lb2, run: [drain]}]`},
			`on: "role:web" isn't a host of any`:     {roll: `drain: [{name: leave, on: "role:web", run: [drain]}]`},
			`{NODE} can't be part of a script`:       {roll: `drain: [{name: leave, run: [sh, -c, "drain {NODE}"]}]`},
			`@web has no host web9`:                  {more: schedule("--skip web9")},
			`no host of @web has the role db`:        {more: schedule("--node role:db")},
			`--skip leaves no host`:                  {more: schedule("--skip role:web")},
		} {
			bad.hosts = hosts
			if err := s.TryReload(bad.config()); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("the error is %v, want %q", err, want)
			}
		}
	})
}
