package crowds

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file has runs for later whose hosts die, or change in the config.

// night is the time of the schedules of smallTeam. The patch asks 24 hours before, which is three hours after a test begins.
var night = bubble.Monday.Truncate(24 * time.Hour).Add(36 * time.Hour)

// smallTeam has web1, web2 and db1, and a backup before a command that asks for approval.
func smallTeam(command string) setup {
	return setup{hosts: crowd.New().Add(2, "web").Add(1, "db"), more: `defaults: {backup: {sources: [{postgresql: all}]}}
schedules:
  - {name: backup, cluster: web, cron: "0 12 * * Tue", command: backup, catch_up: 6h}
  - {name: weekly, cluster: web, cron: "0 12 * * Tue", command: ` + command + `, ask: 24h}
`}
}

// weekly waits until some time after the time of asking, checks the state of the schedule's newest run, and returns that run.
func (s site) weekly(after time.Duration, want runs.State) string {
	s.t.Helper()
	s.SleepUntil(night.Add(after - 24*time.Hour))
	for _, r := range s.Runs() {
		if r.By.ID == "weekly" {
			if r.State != want {
				s.t.Fatalf("the run is %s, want %s:\n%s", r.State, want, s.Transcript())
			}
			return r.ID
		}
	}
	s.t.Fatal("the schedule has no run")
	return ""
}

const justAsked, nextMorning = 4*time.Hour + time.Minute, 26 * time.Hour

// edit reloads the test's config with a replacement in its clusters.
func (s site) edit(pattern, replacement string) {
	config := s.setup.config()
	all := config.Clusters
	config.Clusters = func(b *bubble.Bubble) string {
		return regexp.MustCompile(pattern).ReplaceAllString(all(b), replacement)
	}
	s.Reload(config)
}

// listAllBut reloads the test's config without the hosts that match a pattern.
func (s site) listAllBut(hosts string) { s.edit(`\{name: (`+hosts+`), address[^}]*\}(, )?`, "") }

func (s site) leftOut(r runs.Run, want string) {
	s.t.Helper()
	if got := strings.Join(r.LeftOut(), " "); got != want {
		s.t.Errorf("left out: %q, want %q", got, want)
	}
}

// pressOffer has Ann press the first button of a run that has ended. The answer has the newest run.
func (s site) pressOffer(id string) bubble.Answer {
	s.t.Helper()
	for _, m := range s.Slack.Messages(scene.Prod) {
		if strings.Contains(string(m.Blocks), `"value":"`+id+` 0"`) {
			answer := s.PressOn(scene.Ann, m.Buttons()[0], m)
			s.Sleep(10 * time.Second)
			answer.Run = s.Runs()[0].ID
			return answer
		}
	}
	s.t.Fatalf("run %s offers nothing:\n%s", id, s.Transcript())
	return bubble.Answer{}
}

func wasChanged(h crowd.Host) bool { return h.Downloads+h.Installs+h.Reboots+h.Deploys > 0 }

func TestAnApprovalForLaterOutlastsAChangeOfHosts(t *testing.T) {
	sweep.Slow(t)
	for _, command := range []string{"os patch", "os reboot --all", "deploy"} {
		t.Run(command, func(t *testing.T) {
			onSite(t, setup{hosts: crowd.New().Add(6, "web"), budget: "50%", roll: crowd.Roll + ", pause: 1s"}, func(s site) {
				s.listAllBut("web[456]")
				id := s.ask(command + " --at 30m")
				s.listAllBut("web[56]") // The request is still open.
				s.approve(id)
				s.Sleep(time.Minute)
				s.listAllBut("web3")
				for _, host := range []string{"web3", "web5", "web6"} {
					s.Change(host, isDown)
				}
				r := s.ends(id, runs.Succeeded, "web3 has left the config", "web4, web5 and web6 are new")
				s.only("changed", "web1 web2", wasChanged)
				s.leftOut(r, "")
				s.VerifyAudit()
			})
		})
	}
}

func TestNewHostsDoNotRaiseAnApprovedBudget(t *testing.T) {
	sweep.Slow(t)
	onSite(t, setup{hosts: crowd.New().Add(11, "web"), budget: "25%"}, func(s site) {
		s.listAllBut("web[1-7]")
		id := s.start("os patch --at 10m")
		s.Sleep(time.Minute)
		s.listAllBut("")
		s.ends(id, runs.Succeeded)
		s.only("changed", "web8 web9 web10 web11", wasChanged)
		s.mostOut(1)
	})
}

func TestAnApprovalDoesNotFollowANameToAnotherMachine(t *testing.T) {
	onSite(t, setup{hosts: crowd.New().Add(3, "web")}, func(s site) {
		s.listAllBut("web3")
		id := s.start("os patch --at 10m")
		s.Sleep(time.Minute)
		s.edit(`web2, address[^}]*\}, \{name: web3`, "web2")
		s.ends(id, runs.Succeeded, "web2 has another address or host key")
		s.only("changed", "web1", wasChanged)
	})
}

func TestARetiredHostEndsOnlyARequestForNowOrForItAlone(t *testing.T) {
	sweep.Slow(t)
	for _, row := range []struct {
		flags, changed string
		state          runs.State
	}{{"", "", runs.Void}, {"--node web2 --at 10m", "", runs.Void}, {"--node web1,web2 --at 10m", "web1", runs.Succeeded}} {
		onSite(t, setup{hosts: crowd.New().Add(2, "web")}, func(s site) {
			id := s.ask("os patch " + row.flags)
			s.listAllBut("web2")
			s.ends(s.approve(id), row.state, "web2 has left the config")
			s.only("changed", row.changed, wasChanged)
		})
	}
}

func TestAScheduleAsksWithoutADeadHost(t *testing.T) {
	sweep.Slow(t)
	for _, command := range []string{"os patch --all", "os reboot --all", "deploy"} {
		t.Run(command, func(t *testing.T) {
			onSite(t, smallTeam(command), func(s site) {
				s.Change("web2", isDown)
				s.weekly(2*time.Hour, runs.Planned)
				s.Stop()
				s.Start()
				s.weekly(4*time.Hour-time.Minute, runs.Planned)
				id := s.weekly(justAsked, runs.Awaiting)
				_, warnings, _ := strings.Cut(s.message(scene.Approve, id), "⚠️")
				first, _, _ := strings.Cut(warnings, "⚠️")
				s.says(first, "Left out: web2 (unreachable), web1 (last working host of its role)")
				s.approve(id)
				s.leftOut(s.ends(s.weekly(nextMorning, runs.Succeeded), runs.Succeeded, command+" --node web1,web2"), "web1 web2")
				s.only("changed", "db1", wasChanged)
				if text := s.Transcript(); strings.Contains(text, "missed its run") {
					s.t.Errorf("the time counts as missed:\n%s", text)
				}

				if early := s.ends(s.pressOffer(id).Run, runs.Failed, "web2 is unreachable"); len(early.Offers()) > 0 {
					s.t.Errorf("a button takes out the last web server: %q", early.Offers())
				}
				s.Change("web2", isUp)
				s.ends(s.approve(s.pressOffer(id).Run), runs.Succeeded)
				s.only("changed", "web1 web2 db1", wasChanged)
				s.VerifyAudit()
			})
		})
	}
}

func TestWhatFollowsTheApprovalWithoutADeadHost(t *testing.T) {
	sweep.Nightly(t)
	for name, row := range map[string]struct {
		event            func(site)
		state            runs.State
		changed, leftOut string
	}{
		"it is back":           {func(s site) { s.Change("web2", isUp) }, runs.Succeeded, "db1", "web1 web2"},
		"it is retired":        {func(s site) { s.listAllBut("web2") }, runs.Succeeded, "db1", "web1"},
		"the other is retired": {func(s site) { s.listAllBut("db1") }, runs.Void, "", "web1 web2"},
		"a pause":              {func(s site) { s.Say(scene.Ann, "schedule pause weekly") }, runs.Cancelled, "", "web1 web2"},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, smallTeam("os patch"), func(s site) {
				s.Change("web2", isDown)
				s.approve(s.weekly(justAsked, runs.Awaiting))
				s.Sleep(time.Hour)
				row.event(s)
				s.leftOut(s.Run(s.weekly(nextMorning, row.state)), row.leftOut)
				s.only("changed", row.changed, wasChanged)
			})
		})
	}
}

func TestAShortAskWaitsHalfItsTimeForADeadHost(t *testing.T) {
	with := smallTeam("os patch --node db1")
	with.more = strings.Replace(with.more, "24h", "2h", 1)
	onSite(t, with, func(s site) {
		s.Change("web2", isDown)
		s.weekly(23*time.Hour-time.Minute, runs.Planned)
		id := s.weekly(23*time.Hour+time.Minute, runs.Awaiting)
		s.says(s.message(scene.Approve, id), "web2 is unreachable")
		s.ends(s.approve(id), runs.Succeeded)
		s.only("changed", "db1", wasChanged)
	})
}

func TestARetryAsksWithoutAHostThatDiedWhileTheRequestWasOpen(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, smallTeam("os patch"), func(s site) {
		id := s.weekly(6*time.Hour, runs.Awaiting)
		s.Change("web2", isDown)
		s.ends(s.approve(id), runs.Void, "web2 is unreachable")
		s.ask("retry " + id)
		s.approve(s.weekly(6*time.Hour+20*time.Minute, runs.Awaiting))
		s.weekly(nextMorning, runs.Succeeded)
		s.only("changed", "db1", wasChanged)
	})
}

func TestAHostThatDiesAfterTheApprovalNeedsRoomOrAPerson(t *testing.T) {
	sweep.Nightly(t)
	for _, budget := range []string{"1", "2"} {
		with := smallTeam("os patch")
		with.budget = budget
		onSite(t, with, func(s site) {
			id := s.approve(s.weekly(time.Hour, runs.Awaiting))
			s.Sleep(time.Hour)
			s.Change("web2", isDown)
			s.SleepUntil(night.Add(5 * time.Hour))
			if budget == "1" {
				s.only("changed", "", wasChanged)
				s.See("didn't start.*web2 is unreachable")
				id = s.approve(s.pressOffer(s.pressOffer(id).Run).Run)
			}
			s.leftOut(s.ends(id, runs.Succeeded), "web1 web2")
			s.only("changed", "db1", wasChanged)
		})
	}
}

func TestAButtonOutlastsItsTime(t *testing.T) {
	for _, more := range []string{"", "approval: {effects: [destroy]}\n"} {
		onSite(t, setup{hosts: crowd.New().Add(2, "web").Add(1, "db"), more: more}, func(s site) {
			s.Change("web2", isDown)
			id := s.ends(s.ask("os patch --at 1h"), runs.Failed, "--skip web1,web2").ID
			s.Sleep(6 * time.Hour)
			answer := s.pressOffer(id)
			s.Sleep(10 * time.Minute)
			s.only("changed", "", wasChanged)
			if more != "" { // Nobody would have seen that the run starts by day.
				s.says(answer.Text, "To start it now", "os patch --skip web1,web2 @web")
				return
			}
			s.says(answer.Text, "this request is for now")
			s.ends(s.approve(answer.Run), runs.Succeeded)
			s.only("changed", "db1", wasChanged)
		})
	}
}

func TestAskingWithoutADeadHostDoesNotSpreadWhatKilledIt(t *testing.T) {
	sweep.Nightly(t)
	onSite(t, smallTeam("os patch"), func(s site) {
		s.breakWeb1()
		s.Change("web1", isDown)
		s.ends(s.weekly(nextMorning, runs.Succeeded), runs.Succeeded, "held back as suspect")
		s.only("updated", "web1", gotTheUpdate)
	})
}
