package problems

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/troubles"
	"alsbot/store"
)

func TestADeadServiceCallsOnceAndItsButtonStartsIt(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Must(m.Web.StopService("web1", "nginx"))
		m.Sleep(5 * time.Minute)
		m.hears(began)
		m.Sleep(3 * time.Hour)
		alert := m.hears(began, "nginx")[0]
		if !mentionsApprovers(alert) || len(alert.Buttons()) != 3 {
			t.Errorf("the alert is %s", alert.Blocks)
		}
		m.lists("web1:service:nginx", "urgent")

		m.PressOn(scene.Ann, alert.Buttons()[1], alert)
		m.Sleep(time.Minute)
		m.approveAll()
		m.Sleep(20 * time.Minute)
		m.contains("the thread", m.thread(alert), "has recovered", "nginx on web1 came back")
		m.lists()
	})
}

func TestWhoIsMentioned(t *testing.T) {
	for name, tt := range map[string]struct{ host, mention, want string }{
		"staging": {host: "stage1"},
		"nobody":  {host: "web1", mention: ", mention: []"},
		"others":  {host: "web1", mention: ", mention: [U0CAROL]", want: "U0CAROL"},
	} {
		t.Run(name, func(t *testing.T) {
			playQuickly(t, troubles.Options{Edits: []string{"every: WATCH", "$0" + tt.mention}}, func(m team) {
				began := time.Now()
				m.Web.SetDown(tt.host, true)
				m.Sleep(20 * time.Minute)
				if alert := m.hears(began, "unreachable")[0]; mentionsApprovers(alert) || !strings.Contains(string(alert.Blocks), tt.want) {
					t.Errorf("the alert is %s", alert.Blocks)
				}
			})
		})
	}
}

func TestAFlappingServiceKeepsItsThreadUntilItStaysDown(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		flap := func(down time.Duration) {
			m.Must(m.Web.StopService("web1", "nginx"))
			m.Sleep(down)
			m.Must(m.Web.StartService("web1", "nginx"))
			m.Sleep(10 * time.Minute)
		}
		for range 4 {
			flap(10 * time.Minute)
		}
		alert := m.hears(began, "nginx", "has recovered")[0]
		if ends := strings.Count(m.thread(alert), "has recovered"); ends != 4 {
			t.Errorf("the thread has %d ends:\n%s", ends, m.thread(alert))
		}
		began = time.Now()
		m.Must(m.Web.StopService("web1", "nginx"))
		m.Sleep(40 * time.Minute)
		if again := m.hears(began, "nginx")[0]; !mentionsApprovers(again) {
			t.Errorf("the lasting return mentions nobody: %s", again.Blocks)
		}
	})
}

// alsbot stops after each check. While Slack is away, the message waits in the store.
func TestRestartsNeitherRepeatNorLoseAnAlert(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		restarts := func() {
			for range 4 {
				m.Sleep(6 * time.Minute)
				m.Stop()
				m.Start()
			}
		}
		m.Fill("db1", 99)
		m.SlackDown(true)
		m.Sleep(11 * time.Minute)
		m.Stop()
		m.SlackDown(false)
		m.Start()
		restarts()
		m.Fill("db1", 50)
		restarts()
		m.hears(began, "the disk / on db1 is 99 % full", "there is room again")
	})
}

func TestARenamedClusterKeepsItsAlertsAndMutes(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Fill("db1", 99)
		m.Fill("web1", 99)
		m.Sleep(15 * time.Minute)
		alert := m.hears(began, "on db1 is 99 % full")[0]
		m.Do("mute web1:disk --for 2d")
		m.Sleep(time.Minute)

		m.Edits = []string{"production", "live", "name: live\n", "$0    formerly: production\n"}
		m.Reload(m.Config())
		m.Sleep(time.Minute)
		began = time.Now()
		m.Sleep(30 * time.Minute)
		m.lists("db1:disk:/", "needs you", "web1:disk:/", "known")
		m.Fill("db1", 50)
		m.Sleep(10 * time.Minute)
		m.hears(began, "Solved on @live: there is room again in / on db1.")
		m.contains("the thread", m.thread(alert), "there is room again")
	})
}

func TestWhatFollowsFromADeadHostIsInItsThreadAndIsMadeUp(t *testing.T) {
	play(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Web.SetDown("web1", true)
		m.morningSays("web1 is unreachable")
		failed := m.last("backup")
		m.Web.SetDown("web1", false)
		m.Sleep(time.Hour)
		alert := m.hears(began, "web1 is unreachable", "has recovered")[0]
		m.contains("the thread", m.thread(alert), failed.ID)
		if again := m.last("backup"); failed.State != runs.Failed || again.State != runs.Succeeded {
			t.Errorf("the backup of the night is %s, and the one after the host's return is %s", failed.State, again.State)
		}
		m.lists()
		if hooks := m.Post.Hooks(); len(hooks) != 2 {
			t.Errorf("the webhook has heard %q", hooks)
		}
	})
}

func TestAScheduledReadIsTriedAgainBeforeAnybodyHears(t *testing.T) {
	play(t, troubles.Options{NoBackups: true}, func(m team) {
		m.SleepUntil(time.Now().Truncate(troubles.Day).Add(29*time.Hour + 20*time.Minute))
		began := time.Now()
		m.Must(m.Web.Fault("apt", "offline"))
		m.Sleep(30 * time.Minute)
		m.Must(m.Web.Fault("apt", ""))
		m.morningSays("all is well")
		m.hears(began)
		if !slices.ContainsFunc(m.RunsSince(began), func(r runs.Run) bool { return r.State == runs.Failed }) {
			t.Error("no read has failed")
		}
	})
}

// Without the fields that later releases have added, the alerts are as 1.6.0 has stored them.
func TestTheOpenAlertsOfAnEarlierReleaseAreNeitherRepeatedNorLost(t *testing.T) {
	play(t, troubles.Options{}, func(m team) {
		m.Do("schedule pause backup")
		m.Web.SetDown("stage1", true)
		m.Must(m.Web.StopService("web1", "nginx"))
		m.Morning()
		m.UpdateStore(func(tx store.Tx) error { return errors.Join(asIn160(tx, "production"), asIn160(tx, "staging")) })

		began, hooks := time.Now(), len(m.Post.Hooks())
		m.Start()
		m.Sleep(3 * time.Hour)
		m.hears(began)

		m.Web.SetDown("stage1", false)
		m.Sleep(time.Hour)
		m.Must(m.Web.StartService("web1", "nginx"))
		m.Sleep(time.Hour)
		m.Do("backup @production")
		m.Sleep(time.Hour)

		_, mails := m.heard(began)
		ends := []string{"@staging is reachable again", "nginx on web1 came back", "no backup is overdue"}
		m.contains("the mail", m.transcript(nil, mails), ends...)
		m.contains("the webhook", strings.Join(m.Post.Hooks()[hooks:], "\n"), ends...)
		if len(mails) != len(ends) {
			t.Errorf("people hear:\n%s", m.transcript(m.heard(began)))
		}
		m.See(`Solved\.\s+It was: @production: nginx failed`)
	})
}

func asIn160(tx store.Tx, cluster string) error {
	all, err := problemstore.Alerts(tx, cluster)
	isHook := func(target string) bool { return target == "hook" }
	for _, a := range all {
		a.About, a.Shown, a.Posted = nil, nil, 0
		a.Sent, a.Informed = slices.DeleteFunc(a.Sent, isHook), slices.DeleteFunc(a.Informed, isHook)
		err = errors.Join(err, problemstore.AlertsBucket.Put(tx, cluster+"/"+a.ID, a))
	}
	return err
}

// The fix is released on Monday, so the night's backup, the staging patch and the read of the updates all meet the absent host.
func TestAHostThatIsAwayForANightMakesTwoMessages(t *testing.T) {
	for _, host := range []string{"web1", "db1", "stage1"} {
		t.Run(host, func(t *testing.T) {
			play(t, troubles.Options{}, func(m team) {
				m.Release("curl", "")
				m.SleepUntil(time.Now().Truncate(troubles.Day).Add(21 * time.Hour))
				began := time.Now()
				m.Web.SetDown(host, true)
				m.Morning()
				m.Sleep(time.Hour)
				m.Web.SetDown(host, false)
				m.Morning()
				m.hears(began, "unreachable", "after")
			})
		})
	}
}
