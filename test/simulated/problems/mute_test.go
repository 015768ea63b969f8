package problems

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/nagios"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/troubles"
)

func (m team) version(host, name string) string {
	all, err := m.Web.Packages(host)
	m.Must(err)
	for _, p := range all {
		if p.Name == name {
			return p.Installed
		}
	}
	return ""
}

func TestTheOtherHostsGoOnWhileAMutedOneIsOff(t *testing.T) {
	options := troubles.Options{MailOnly: true, Edits: []string{`<web1>, <db1>`, `<web1>, <web2>, <db1>`}}
	play(t, options, func(m team) {
		m.contains("the answer", m.Do("mute web2 --for 6d").Text, "web2 @production is muted until")
		began := time.Now()
		m.Web.SetDown("web2", true)
		m.Release("curl", "")
		var reports string
		for range 4 {
			reports += m.morningSays("nothing needs you", "Known until 17 Jan: web2 is unreachable")
			if r := m.last("backup"); r.State != runs.Succeeded {
				t.Errorf("the backup is %s: %s", r.State, r.Why())
			}
		}
		m.hears(began)
		m.contains("the reports", reports, "Installed on @production: curl")
		if got := m.version("web1", "curl") + " " + m.version("db1", "curl") + " " + m.version("web2", "curl"); got != "1.1 1.1 1" {
			t.Errorf("web1, db1 and web2 have %s. The patch says: %s", got, m.last("weekly").Why())
		}
		if f := m.finding("roles", "production"); f.State != nagios.OK || !strings.Contains(f.Text, "known until 17 Jan: web2 is unreachable") {
			t.Errorf("Nagios says %+v", f)
		}

		m.Sleep(54 * time.Hour)
		m.hears(began, "web2 is unreachable")
	})
}

func TestAPatchSparesTheLastWorkingHostOfAMutedOnesRole(t *testing.T) {
	options := troubles.Options{MailOnly: true, NoBackups: true, Edits: []string{`<web1>, <db1>`, `<web1 web>, <web2 web>, <db1>`}}
	play(t, options, func(m team) {
		m.Do("mute web2 --for 30d")
		m.Web.SetDown("web2", true)
		m.Release("curl", "")
		for range 3 {
			m.Morning()
		}
		if got := m.version("web1", "curl") + " " + m.version("db1", "curl"); got != "1 1.1" {
			t.Errorf("web1 and db1 have %s. The patch says: %s", got, m.last("weekly").Why())
		}
		m.morningSays("needs you", "web1")
	})
}

func TestTheButtonMutesOneProblemAndUnmuteBringsItBack(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Fill("db1", 99)
		m.Sleep(15 * time.Minute)
		m.PressOn(scene.Ann, "Mute…", m.hears(began, "99 % full")[0])
		m.See("has muted db1:disk:/ @production until")
		m.lists("db1:disk:/", "known")
		if text := textOf(m.screen("status @production")); worstIcon(text) != "" || !strings.Contains(text, "known until") {
			t.Errorf("`status` says:\n%s", text)
		}

		began = time.Now()
		m.Must(m.Web.StopService("db1", "cron"))
		m.Sleep(15 * time.Minute)
		m.hears(began, "cron")

		m.Say(scene.Ann, "unmute db1:disk")
		m.Sleep(10 * time.Minute)
		m.lists("db1:service:cron", "urgent", "db1:disk:/", "needs you")
		if messages, mails := m.Heard(began); len(mails) != 2 {
			t.Errorf("people hear:\n%s", m.transcript(messages, mails))
		}
		m.contains("the audit log", m.Do("audit").Pre, "muted", "unmuted")
	})
}

func TestTheButtonsMuteEndsWithItsOutage(t *testing.T) {
	playQuickly(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Web.SetDown("web1", true)
		m.Sleep(15 * time.Minute)
		m.PressOn(scene.Ann, "Mute…", m.hears(began, "web1 is unreachable")[0])
		m.Sleep(time.Minute)
		m.See("has muted web1 @production until it is solved")
		if alert := m.See("Known until it is solved"); len(alert.Buttons()) > 0 {
			t.Errorf("the muted alert has the buttons %q", alert.Buttons())
		}

		m.Web.SetDown("web1", false)
		m.Sleep(10 * time.Minute)
		m.lists()

		began = time.Now()
		m.Web.SetDown("web1", true)
		m.Sleep(15 * time.Minute)
		if again := m.hears(began, "web1 is unreachable")[0]; !mentionsApprovers(again) {
			t.Errorf("the next outage calls nobody: %s", again.Blocks)
		}
	})
}

func TestAMuteIsListedWhileAllIsWell(t *testing.T) {
	play(t, troubles.Options{NoBackups: true}, func(m team) {
		const line = "web1 is muted until 17 Jan"
		m.Do("mute web1 --for 6d")
		m.contains("the refusal", m.Do("mute db1 --until-solved").Text, "has no problem now")

		m.morningSays("all is well", line)
		m.contains("Home", m.Home(scene.Ann), line)
		m.contains("`problems`", m.Say(scene.Ann, "problems").Text, "All is well", line)
	})
}

func TestARefusedMuteNamesTheChoicesAndChangesNothing(t *testing.T) {
	hidden := []string{`name: staging, hosts`, "name: staging, access: {viewer: [" + scene.Bob + "], operator: [" + scene.Bob + "], approver: [" + scene.Bob + "]}, hosts"}
	playQuickly(t, troubles.Options{Edits: hidden}, func(m team) {
		for _, host := range []string{"web1", "db1", "stage1"} {
			m.Fill(host, 99)
		}
		m.Sleep(15 * time.Minute)
		for command, want := range map[string][]string{
			"mute web9 --for 2d":           {"there is no problem or host", "mute db1:disk:/", "mute web1 "},
			"mute disk --for 2d":           {"fits 2 subjects", "mute db1:disk:/", "mute web1:disk:/"},
			"mute stage1:disk:/ --for 2d":  {"there is no problem or host"},
			"mute web1":                    {"needs either --for or --until", "mute web1 --for 14d"},
			"mute web1 --for 400d":         {"a year at most"},
			"mute web1 --until 2026-12-24": {"is past"},
			"mute web1 web9 --for 2d":      {"web9"},
			"mute 'web1;reboot' --for 2d":  {"subject"},
			"unmute web1":                  {"there is no mute"},
		} {
			answer := m.Say(scene.Ann, command).Text
			m.contains(command, answer, want...)
			if strings.Contains(answer, "staging") {
				t.Errorf("%s names the hidden cluster: %s", command, answer)
			}
		}
		m.contains("unmute", m.Do("unmute web1").Text, "there is no mute")
	})
}
