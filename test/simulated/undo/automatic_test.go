package undo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// This file plays nights with `os.on_failure: undo`.

const (
	selfHealing = `
  - {name: web, hosts: [<web1>, <web2>], os: {on_failure: undo}, roll: {` + drains + `}}`
	quietNights = `
schedules:
  - {name: night, cluster: web, cron: "0 10 * * *", command: os patch, report: daily}
  - {name: report, cron: "0 7 1 * *", command: daily, channel: ` + scene.Prod + `}`
	watching = "\nwatch: {every: 10m}"
)

// undos returns the undos that alsbot has requested by itself, the oldest first.
func (m team) undos() []runs.Run {
	all := slices.DeleteFunc(m.Runs(), func(r runs.Run) bool { return r.By != runs.System })
	slices.Reverse(all)
	return all
}

// took checks the packages and the end of each such undo.
func (m team) took(want ...string) {
	m.t.Helper()
	var got []string
	for _, r := range m.undos() {
		got = append(got, cmp.Or(strings.Join(r.Request.Args[1:], " "), "all")+" "+string(r.State))
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("alsbot has taken the steps %q, want %q", got, want)
	}
}

// night plays the hours around the next scheduled patch. They have to bring one message, which mentions the approvers.
// meanwhile may act from the patch's start on.
func (m team) night(meanwhile func(), patterns ...string) workspace.Message {
	m.t.Helper()
	all := m.posted(func() {
		m.SleepUntil(time.Now().Add(14 * time.Hour).Truncate(day).Add(10 * time.Hour))
		if meanwhile != nil {
			meanwhile()
		}
		m.Sleep(2 * time.Hour)
	})
	if len(all) != 1 || len(mentioning(all, leads)) != 1 {
		m.t.Fatalf("the night has %d messages, and %d mention the approvers", len(all), len(mentioning(all, leads)))
	}
	m.says(all[0].Text(), patterns...)
	m.t.Log(all[0].Text())
	return all[0]
}

// untilFirstUndoIsJudged returns once the first undo has put its packages back, while alsbot still waits for the services.
func (m team) untilFirstUndoIsJudged() {
	for range 600 {
		m.Sleep(time.Second)
		if undos := m.undos(); len(undos) > 0 && slices.ContainsFunc(undos[0].Steps, func(s runs.StepRecord) bool {
			return s.Step.Turn.Phase == turn.Compare && !s.Started.IsZero()
		}) {
			return
		}
	}
	m.t.Fatal("no undo has come to its comparison")
}

func (m team) hasButtons(message workspace.Message, want ...string) {
	m.t.Helper()
	if got := message.Buttons(); !slices.Equal(got, want) {
		m.t.Errorf("the buttons are %q, want %q", got, want)
	}
}

func TestABadNightEndsWithAWorkingServer(t *testing.T) {
	play(t, selfHealing+quietNights+watching, func(m team) {
		m.publish("2", "curl", "nginx", "openssl")
		outcome := m.night(nil, "nginx 2 broke nginx on web1, and was undone", "runs again", `Held back: nginx 2\.`, "web2 lacks 2 other")
		m.has("web1", "2 1 2")
		m.has("web2", "1 1 1")
		m.took("nginx succeeded")
		patch := m.ended(m.last("night"), runs.Failed)
		m.says(m.undos()[0].Request.Reason, patch.ID)
		m.hasButtons(outcome, "Install the other 2 now…", "Log")

		m.PressOn(scene.Ann, outcome.Buttons()[0], outcome)
		m.Sleep(time.Minute)
		m.ended(m.Runs()[0], runs.Awaiting)
		m.ended(m.finish(m.Runs()[0]), runs.Succeeded)
		m.has("web2", "2 1 2")
		m.VerifyAudit()
	})
}

func TestAFailureWithoutTheUndoIsToldOnce(t *testing.T) {
	sweep.Slow(t)
	play(t, pool+quietNights+watching, func(m team) {
		m.publish("2", "nginx")
		failure := m.night(nil, "nginx didn't come back on web1", "Held back: nginx 2")
		m.hasButtons(failure, "Undo on web1", "Log", "Retry")
		if above, _, _ := strings.Cut(failure.Text(), "Details"); strings.Contains(above, "os undo") || strings.Contains(above, "roll.ignore") {
			t.Errorf("the message spells out a button's command, or names roll.ignore above the repair")
		}
		m.took()
		further := m.posted(func() {
			m.must(m.Web.StopService("web1", "cron"))
			m.Sleep(time.Hour)
		})
		if len(further) != 1 || !strings.Contains(further[0].Text(), "cron") {
			t.Errorf("the loss of a further service has brought %d messages", len(further))
		}
	})
}

func TestTwoBadPackagesTakeTwoNights(t *testing.T) {
	sweep.Nightly(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.onlyBad("nginx", "openssl")
		m.publish("2", "curl", "nginx", "openssl")
		m.night(nil, "openssl 2 broke nginx", "undo of nginx 2 didn't help")
		m.night(nil, "nginx 2 broke nginx")
		m.has("web2", "1 1 1")
		m.Sleep(3 * day)
		m.took("nginx failed", "openssl succeeded", "nginx succeeded")
		m.has("web1", "2 1 1")
		m.has("web2", "2 1 1")
	})
}

func TestAlsbotStopsAndCallsAPerson(t *testing.T) {
	sweep.Nightly(t)
	for name, one := range map[string]struct {
		before, between func(team)
		steps           []string
		web1            string
		says, button    string
	}{
		"no step helps": {
			before: func(m team) { m.addBad("linux-image-generic") }, steps: []string{"nginx failed", "openssl failed", "all failed"},
			web1: "1 1 1 2", says: "nginx 2 didn't help.*openssl 2 didn't help.*curl 2 didn't help.*nothing more can go back", button: "Log",
		},
		"a database server": {
			before: func(m team) { m.addBad("postgresql-15") }, steps: []string{"nginx failed", "openssl failed", "all failed"},
			web1: "1 1 1 2", says: "postgresql-15 is a database server", button: "Undo on web1",
		},
		"nothing was kept": {
			before: func(m team) {
				m.Reload(configOf(strings.Replace(selfHealing, "undo}", "undo, undo_within: 0}", 1) + quietNights))
			},
			web1: "2 2 2", says: "can't undo this", button: "Log",
		},
		"a freeze begins": {
			between: func(m team) {
				m.Reload(configOf(selfHealing + quietNights + "\nfreezes: [{from: 2027-01-09, to: 2027-01-10, reason: sale}]"))
			},
			steps: []string{"nginx failed", "openssl void"}, web1: "2 1 2", says: "has stopped.*frozen", button: "Undo on web1",
		},
		"the config takes it back": {
			between: func(m team) { m.Reload(configOf(pool + quietNights)) },
			steps:   []string{"nginx failed", "openssl failed"}, web1: "2 1 2", says: "no longer has os.on_failure", button: "Undo on web1",
		},
		"the host dies": {
			between: func(m team) { m.Web.SetDown("web1", true) },
			steps:   []string{"nginx failed"}, web1: "2 1 2", says: "can't log in to web1", button: "Check again",
		},
		"somebody cancels": {
			between: func(m team) { m.Say(scene.Ann, "cancel "+m.undos()[0].ID) },
			steps:   []string{"nginx cancelled"}, web1: "2 1 2", says: "cancelled by", button: "Undo on web1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, selfHealing+quietNights, func(m team) {
				m.onlyBad("curl")
				m.publish("2", "curl", "nginx", "openssl")
				var meanwhile func()
				if one.before != nil {
					one.before(m)
				} else {
					meanwhile = func() { m.untilFirstUndoIsJudged(); one.between(m) }
				}
				m.says(m.night(meanwhile, one.says).Buttons()[0], "^"+one.button+"$")
				m.Sleep(2 * day)
				m.took(one.steps...)
				m.has("web1", one.web1+" without nginx drained")
				m.has("web2", "1 1 1")
			})
		})
	}
}

// addBad gives web1 a further package, whose update breaks nginx.
func (m team) addBad(name string) {
	all, err := m.Web.Packages("web1")
	m.must(err)
	bad := node.Package{Name: name, Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"}
	m.must(m.Web.SetPackages("web1", append(all, bad)))
}

// afterThePatchHasFailed acts between the failure of the patch and the plan of the first undo, while alsbot reads the host's packages.
func (m team) afterThePatchHasFailed(act func()) func() {
	return func() {
		m.Web.Takes(20*time.Second, apt.ReadCommand(apt.Proof, nil)...)
		for range 600 {
			if m.Sleep(time.Second); m.last("night").Verifying() {
				act()
				return
			}
		}
		m.t.Fatal("the patch was never seen at its verification")
	}
}

func TestNothingIsUndoneOnAHostThatSomebodyHasRepaired(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.publish("2", "nginx")
		outcome := m.night(m.afterThePatchHasFailed(func() { m.repair("web1"); m.repair("web2") }), "has since been repaired")
		m.has("web1", "1 2 1 drained")
		m.PressOn(scene.Ann, outcome.Buttons()[0], outcome)
		m.Sleep(time.Minute)
		m.ended(m.finish(m.Runs()[0]), runs.Succeeded)
		m.has("web1", "1 2 1")
		m.has("web2", "1 2 1")
	})
}

func TestAStepThatHangsCallsPeople(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.publish("2", "nginx")
		m.Web.Takes(5*time.Hour, apt.UndoCommand(apt.PutBack, []string{"nginx.service"}, nil)...)
		m.night(nil, "has failed on web1, and its undo hasn't ended")
	})
}

func TestOnlyAnApprovalThatSaysSoCoversTheUndo(t *testing.T) {
	sweep.Slow(t)
	for config, steps := range map[string][]string{pool: nil, selfHealing: {"nginx succeeded"}} {
		t.Run(fmt.Sprint(steps), func(t *testing.T) {
			play(t, config, func(m team) {
				m.publish("2", "nginx")
				r := m.request("os patch --at 14:00")
				if request, _ := m.Offering(scene.Bob, "Approve", r.ID); strings.Contains(request.Text(), "undoes its updates") != (steps != nil) {
					m.t.Errorf("the request is wrong about the undo: %s", request.Text())
				}
				m.finish(r)
				m.Reload(configOf(selfHealing))
				if all := m.posted(func() { m.Sleep(8 * time.Hour) }); len(all) != 1 || len(mentioning(all, scene.Bob)) != 1 {
					m.t.Errorf("there are %d new messages, and %d mention Bob", len(all), len(mentioning(all, scene.Bob)))
				}
				m.ended(m.Run(r.ID), runs.Failed, "didn't come back")
				m.took(steps...)
				if told := strings.Count(m.Transcript(), "and was undone"); told != len(steps) {
					m.t.Errorf("the channel shows the outcome %d times", told)
				}
			})
		})
	}
}

func TestNoUndoFollowsACancelOrAnOlderFailure(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing, func(m team) {
		m.publish("2", "nginx")
		r := m.request("os patch")
		m.Press(scene.Bob, "Approve", r.ID)
		m.Sleep(20 * time.Second)
		m.Say(scene.Ann, "cancel "+r.ID)
		m.ended(m.finish(m.Run(r.ID)), runs.Cancelled)
		m.publish("2", "openssl")
		m.do("os patch", runs.Failed)
		m.took()
		m.has("web1", "1 2 2 without nginx drained")
	})
}

func TestTheUndoComesBeforeTheRunsThatWait(t *testing.T) {
	sweep.Slow(t)
	const more = "\nprocedures: [{name: slow, summary: take long, effect: change, steps: [{name: wait, on: web2, run: [touch, slow]}]}]"
	play(t, selfHealing+quietNights+more, func(m team) {
		m.publish("2", "nginx")
		m.Web.Takes(time.Hour, "touch", "slow")
		m.Sleep(time.Hour + 10*time.Second)
		slow := m.request("slow")
		m.Sleep(10 * time.Minute)
		m.has("web1", "1 1 1")
		m.ended(m.Run(slow.ID), runs.Running)
	})
}
