package problems

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/sim/scene"
	"alsbot/sim/troubles"
	"alsbot/sim/workspace"
)

var toldOfSlack = troubles.Options{Edits: []string{`EVENTS\]`, "slack_away, EVENTS]"}}

// hooksAbout returns how many of the webhook's messages have a text.
func (m team) hooksAbout(text string) int {
	return len(slices.DeleteFunc(m.Post.Hooks(), func(hook string) bool { return !strings.Contains(hook, text) }))
}

func TestARefusedTokenReachesPeopleWithoutSlack(t *testing.T) {
	playQuickly(t, toldOfSlack, func(m team) {
		began := time.Now()
		var mends []func()
		for _, method := range []string{"auth.test", "users.info", "usergroups.users.list", "chat.postMessage", "chat.update"} {
			mends = append(mends, m.Slack.Fail(method, math.MaxInt, workspace.Refused("token_expired")))
		}
		m.Sleep(20 * time.Minute) // Nobody types anything, and no message waits.
		m.lists("alsbot:token:slack.bot_token", "needs you")
		answer := m.Say(scene.Ann, "os status @production").Text
		if m.contains("the answer", answer, "doesn't accept alsbot's token"); strings.Contains(answer, "in a minute") {
			t.Errorf("the answer is %q", answer)
		}
		m.Stop()
		m.Start()
		m.Sleep(time.Hour)
		m.contains("the answer after a start", m.Say(scene.Ann, "status").Text, "doesn't accept alsbot's token")
		for _, mend := range mends {
			mend()
		}
		m.Sleep(20 * time.Minute)
		m.lists()
		_, mails := m.heard(began)
		if len(mails) != 2 || m.hooksAbout("Slack") != 2 || m.hooksAbout("token_expired") != 1 {
			t.Fatalf("people hear:\n%s\n%q", m.transcript(nil, mails), m.Post.Hooks())
		}
		m.contains("the first mail", mails[0].Body, "slack.bot_token", "alsbot check --connect")
		m.contains("the second mail", mails[1].Subject, "accepts alsbot's token again")
	})
}

func TestAPassingErrorOfSlackIsNoProblem(t *testing.T) {
	playQuickly(t, toldOfSlack, func(m team) {
		began := time.Now()
		m.Slack.Fail("auth.test", 1, workspace.Refused("invalid_auth"))
		m.Slack.Fail("auth.test", 1, workspace.Status(503))
		m.Sleep(time.Hour)
		m.Slack.Fail("auth.test", 3, workspace.Refused("internal_error"))
		m.Sleep(time.Hour)
		m.lists()
		m.hears(began)
	})
}
