package everyday

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

var badNginx = node.Package{Name: "nginx", Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"}

// only returns the one message of a run in a channel.
func (m team) only(channel, id string) workspace.Message {
	m.t.Helper()
	m.Sleep(time.Minute)
	all := m.about(channel, id)
	if len(all) != 1 {
		m.t.Fatalf("run %s has %d messages:\n%s", id, len(all), m.Transcript())
	}
	return all[0]
}

func TestAChangeIsOneMessage(t *testing.T) {
	play(t, "", func(m team) {
		id := m.ask(scene.Ann, "restart nginx --node web1")
		request := m.only(scene.Prod, id)
		if !slices.ContainsFunc(m.Slack.Record(), func(call workspace.Call) bool {
			return call.Method == "chat.postMessage" && strings.Contains(call.Params["blocks"], "S0LEADS")
		}) {
			t.Error("the request was posted without its mention, and an edit notifies nobody")
		}
		m.Stop()
		m.Start()
		m.Press(scene.Bob, "Approve", id)
		m.Ended(id, runs.Succeeded)
		result := m.only(scene.Prod, id)
		if result.TS != request.TS || slices.Contains(result.Buttons(), "Approve") {
			t.Errorf("the request hasn't become the result:\n%s", m.Transcript())
		}
		m.matches(result.Text(), `^✅ Restarted nginx on web1.*@bob approved.*What was approved`)
	})
}

func TestARequestThatEndsWithoutARunIsOneMessage(t *testing.T) {
	play(t, "", func(m team) {
		for _, tt := range []struct {
			end   func(id string)
			state runs.State
			says  string
		}{
			{func(id string) { m.Press(scene.Bob, "Reject", id) }, runs.Rejected, "(?i)rejected"},
			{func(id string) { m.Press(scene.Ann, "Cancel", id) }, runs.Cancelled, "(?i)cancelled"},
			{func(string) { m.Sleep(2 * time.Hour) }, runs.Expired, "(?i)expired"},
		} {
			id := m.ask(scene.Ann, "restart nginx @production")
			m.only(scene.Prod, id)
			tt.end(id)
			m.Ended(id, tt.state)
			m.matches(m.only(scene.Prod, id).Text(), tt.says)
			m.lacks(m.only(scene.Prod, id).Text(), `\[Approve\]`)
		}
	})
}

func TestARequestThatSlackGetsLateIsOneMessage(t *testing.T) {
	play(t, "", func(m team) {
		m.Say(scene.Ann, "whoami") // alsbot knows Ann's groups from now on.
		m.SlackDown(true)
		m.Say(scene.Ann, "restart nginx @production")
		id := m.Runs()[0].ID
		m.Do("cancel " + id)
		m.SlackDown(false)
		m.Sleep(10 * time.Minute)
		m.matches(m.only(scene.Prod, id).Text(), "(?i)cancelled")
	})
}

func TestNoGreenApprovalStandsBesideAFailure(t *testing.T) {
	sweep.Slow(t)
	for name, approvals := range map[string]string{"in one channel": scene.Prod, "in two channels": scene.Approve} {
		t.Run(name, func(t *testing.T) {
			play(t, ", approvals: "+approvals, func(m team) {
				m.offer("web1 web2", badNginx)
				id := m.ask(scene.Ann, "os patch @production")
				m.Press(scene.Bob, "Approve", id)
				m.Ended(id, runs.Failed)
				m.Sleep(time.Minute)
				card := m.about(approvals, id)[0]
				m.matches(card.Text(), `^❌ The service nginx didn't come back on web1.*@bob approved`)
				m.lacks(m.Transcript(), "✅ Approved")
				link := "/archives/" + scene.Prod + "/p" + strings.Replace(m.about(scene.Prod, id)[0].TS, ".", "", 1)
				if strings.Contains(string(card.Blocks), link) != (approvals != scene.Prod) {
					m.t.Errorf("the link %s is wrong in %s", link, card.Blocks)
				}
			})
		})
	}
}

func TestARequestSaysWhatToExpect(t *testing.T) {
	sweep.Slow(t)
	libc := fix("libc6")
	libc.Reboot = true
	play(t, "", func(m team) {
		for _, tt := range []struct {
			update node.Package
			flags  string
			want   string
		}{
			{libc, "", `Expect 2 reboots, for libc6\..*A host reboots only if it asks for that`},
			{libc, "--no-reboot", `Expect a restart of [^.]*nginx`},
			{fix("nginx"), "", `Expect a restart of nginx\..*A host reboots only if it asks for that`},
			{fix("tzdata"), "", `Expect no restart\.`},
		} {
			m.offer("web1 web2", tt.update)
			id := m.ask(scene.Ann, "os patch @production "+tt.flags)
			request := m.only(scene.Prod, id).Text()
			m.matches(request, tt.want)
			if count := strings.Count(request, "install the packages"); count != 1 {
				t.Errorf("the step that both hosts share stands %d times:\n%s", count, request)
			}
			m.Say(scene.Ann, "cancel "+id)
		}
	})
}

func TestARequestOfALSSaysWhatToExpect(t *testing.T) {
	t.Parallel()
	playWith(t, bubble.Options{}, func(m team) {
		for ip := range m.Nodes.Addresses() {
			m.must(m.Nodes.SetPackages(ip, []node.Package{fix("linux-image-generic")}))
		}
		m.ask(scene.Ann, "os patch")
		m.See(`Expect 4 reboots, for the kernel\..*The whole cluster is down while the core reboots`)
	})
}
