package undo

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/patch/apt"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// This file has the rules about when and where alsbot pins. test/system/systemd shows what the real unattended-upgrades makes of them.

func (m team) write(path, text string) {
	m.must(os.MkdirAll(filepath.Dir(path), 0o700))
	m.must(os.WriteFile(path, []byte(text), 0o600))
}

// unattended lets some hosts look as if unattended-upgrades were on.
func (m team) unattended(on ...string) {
	for _, host := range on {
		bin := filepath.Join(m.Web.Home(host), "bin")
		m.must(os.MkdirAll(bin, 0o700))
		m.must(os.Symlink("/bin/false", filepath.Join(bin, "unattended-upgrade")))
		m.write(m.Web.Path(host, "/etc/apt/apt.conf.d/20auto-upgrades"), `APT::Periodic::Unattended-Upgrade "1";`)
	}
}

func (m team) pinned(want string) {
	m.t.Helper()
	m.says(m.pins("web1")+","+m.pins("web2")+","+m.pins("web3"), "^"+want+"$")
}

// audit stops alsbot, and returns its audit log.
func (m team) audit() (text string) {
	m.ViewStore(func(tx store.Tx) error {
		return auditlog.EachEntry(tx, func(e auditlog.Entry) bool {
			text += e.Action + " " + e.Detail + "\n"
			return true
		})
	})
	return text
}

func TestPinsFollowTheHeldVersions(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.unattended("web2", "web3")
		m.Web.SetDown("web2", true)
		failed := m.breakStaging()
		m.Say(scene.Ann, `freeze --until "in 2h" --reason sale @production`)
		m.See("(?i)fr(ozen|eeze)")
		m.Web.SetDown("web2", false)
		m.Sleep(6 * time.Minute)
		m.pinned(",nginx,")
		m.Reload(configOf(twoClusters + "\n  - {name: new, hosts: [<web3>, <shop=web2>]}"))
		m.Sleep(time.Second)
		m.pinned(",nginx,nginx")
		m.do("os status @production", runs.Succeeded, "(?i)held back")

		// Any call would write the file again.
		m.must(os.Remove(m.Web.Path("web3", "/etc/apt/preferences.d/00-alsbot-undone.pref")))
		m.Sleep(3 * time.Hour)
		m.pinned(",nginx,")
		m.do("os status @new", runs.Succeeded)
		m.pinned(",nginx,nginx")

		m.repair("web1")
		m.do("retry "+failed.ID, runs.Succeeded)
		m.pinned(",,")
		if log := m.audit(); strings.Count(log, "\npinned ") != 2 || strings.Count(log, "\nunpinned ") != 2 {
			t.Errorf("the audit log should have one pin and one lift for each of two machines:\n%s", log)
		}
		m.VerifyAudit()
	})
}

func TestReadsOfAnotherInstallationLeaveThePins(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.unattended("web2")
		m.breakStaging()
		m.pinned(",nginx,")
		m.AsAnotherInstallation(func() {
			for _, read := range []string{"os status @production", "status @production", "os status @production", "daily"} {
				m.Say(scene.Ann, read)
				m.Sleep(2 * time.Hour)
				m.pinned(",nginx,")
			}
		})
	})
}

func TestTheResultWaitsForThePinsAcrossARestart(t *testing.T) {
	sweep.Nightly(t)
	play(t, pool+"\n  - {name: other, hosts: [<web3>]}", func(m team) {
		m.unattended("web1", "web2")
		m.publish("2", "nginx")
		m.Web.Takes(20*time.Second, apt.PinCommand(nil, false)...)
		id := m.request("os patch @web").ID
		m.Press(scene.Bob, "Approve", id)
		for !slices.ContainsFunc(m.Run(id).Steps, runs.StepRecord.HasFailed) {
			m.Sleep(time.Second)
		}
		m.Sleep(10 * time.Second)
		m.ended(m.Run(id), runs.Running)
		m.Stop()
		m.Start()
		for !m.Run(id).State.Final() {
			m.Sleep(time.Second)
		}
		m.pinned(",nginx,")
		m.says(m.audit(), "failed .*\npinned web2: nginx 2\n") // The newest entry is the first.
		m.Start()

		m.downgrade("web1")
		m.unattended("web3")
		m.Say(scene.Ann, "status @web")
		m.Say(scene.Ann, "os status @all")
		m.Sleep(10 * time.Minute)
		m.pinned("nginx,nginx,nginx")
	})
}

func TestAPinThatDoesNotHoldNeedsSomebody(t *testing.T) {
	sweep.Nightly(t)
	play(t, twoClusters+nightly+"\nwatch: {every: 30m}", func(m team) {
		m.unattended("web2")
		rival := m.Web.Path("web2", "/etc/apt/preferences")
		m.write(rival, "Package: nginx\nPin: version *\nPin-Priority: 900\n")
		m.do(m.first(m.breakStaging()), runs.Succeeded)
		m.Sleep(3 * time.Hour)
		const leak = "pin against nginx 2 doesn't hold on web2, because a pin in /etc/apt/preferences beats it"
		if n := strings.Count(m.Transcript(), leak); n != 1 {
			t.Errorf("the pin was announced %d times", n)
		}
		m.do("daily @production", runs.Succeeded)
		m.See("(?s)Daily report.*" + leak + ".*To do: Run sudo mv")
		m.do("status @production", runs.Succeeded, "web2: works; the pin against nginx 2 doesn't hold", "sudo mv")
		m.must(os.Rename(rival, rival+".d/00-local-preferences"))
		if text := m.do("status @production", runs.Succeeded).Verdict.Summary; strings.Contains(text, "pin") {
			t.Errorf("after the cure, status says: %s", text)
		}
	})
}

func TestTheAlertOffersTheUndoOnAHostThatTheRunNeverReached(t *testing.T) {
	sweep.Nightly(t)
	play(t, "\n  - {name: web, hosts: [<web1>, <web2>, <web3>], os: {on_failure: undo}}\nwatch: {every: 5m}", func(m team) {
		m.publish("2", "curl", "nginx")
		failed := m.do("os patch", runs.Failed)
		m.Sleep(10 * time.Minute)
		m.do("os patch", runs.Succeeded)
		m.do("os undo "+failed.ID+" --node web2", runs.Failed, "installed nothing")

		m.edit("nginx", func(p *node.Package) { p.Installed = "2" }, "web2", "web3")
		m.must(m.Web.StopService("web2", "nginx"))
		m.Sleep(15 * time.Minute)
		m.has("web2", "2 2 1 without nginx")
		undo := "os undo " + failed.ID + " nginx --node web2 @web"
		if alert := m.See("@web: nginx failed on web2"); !strings.Contains(string(alert.Blocks), undo) {
			t.Errorf("the alert doesn't offer the undo: %s", alert.Text())
		}
		for _, screen := range []string{"status", "os status", "daily @web"} {
			m.says(m.first(m.finish(m.request(screen))), undo)
		}
		m.do(undo, runs.Succeeded)
		m.has("web2", "2 1 1")
		m.do("os undo "+failed.ID, runs.Succeeded)
		m.has("web2", "2 1 1")
		m.has("web3", "2 1 1")
	})
}

func TestOneUndoRepairsTheFailedHostAndAHostThatTheRunNeverReached(t *testing.T) {
	sweep.Nightly(t)
	for bad, want := range map[string]runs.State{"2": runs.Succeeded, "1 2": runs.Failed} {
		t.Run("nginx "+bad+" is bad", func(t *testing.T) {
			play(t, "\n  - {name: web, hosts: [<web1>, <web2>, <web3>], roll: {"+drains+"}}", func(m team) {
				m.publish("2", "nginx")
				failed := m.do("os patch", runs.Failed)
				m.edit("nginx", func(p *node.Package) { p.Installed, p.Bad = "2", bad }, "web2")
				m.must(m.Web.StopService("web2", "nginx"))
				m.Web.SetDown("web3", true)
				m.do("os undo "+failed.ID, want)
				m.has("web1", "1 1 1")
				if want == runs.Succeeded {
					m.has("web2", "1 1 1")
				}
			})
		})
	}
}
