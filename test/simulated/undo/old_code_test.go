package undo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file plays restarts for an update that somebody else has installed: nginx can't start with openssl 2.

const (
	downgrades = "sudo apt-get install --allow-downgrades openssl=1"
	endangered = "restart of nginx on web2 would load openssl 2, with which web1"
)

// installs puts a version of a library on some hosts as apt does, which restarts nothing.
func (m team) installs(name, version string, on ...string) {
	for _, host := range on {
		path := m.Web.Path(host, "/var/log/dpkg.log")
		log, _ := os.ReadFile(path) // The first installation finds none.
		m.edit(name, func(p *node.Package) {
			log = fmt.Appendf(log, "2027-01-09 06:00:00 upgrade %s:amd64 %s %s\n", name, p.Installed, version)
			p.Installed = version
		}, host)
		m.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, log, 0o644), m.Web.ReplaceLibrary(host, name)))
	}
}

// badRuntime publishes openssl 2, and installs it on some hosts. All versions of nginx are good.
func (m team) badRuntime(harm string, on ...string) {
	m.edit("nginx", func(p *node.Package) { p.Bad = "" })
	m.edit("openssl", func(p *node.Package) { p.Bad, p.Harm = "2", harm+"=nginx" })
	m.publish("2", "openssl")
	m.installs("openssl", "2", on...)
}

// nginxRunsOld checks the packages whose old code nginx runs on a host.
func (m team) nginxRunsOld(host string, want ...string) {
	m.t.Helper()
	old, err := m.Web.OldCode(host)
	m.must(err)
	if !slices.Equal(old["nginx"], want) {
		m.t.Fatalf("nginx on %s runs old code of %q, want %q", host, old["nginx"], want)
	}
}

// reads returns all that people see after a command.
func (m team) reads(command string) (text string) {
	for _, message := range m.posted(func() { text = m.Say(scene.Ann, command).Text; m.Sleep(time.Minute) }) {
		text += message.Text() + fmt.Sprintln(message.Buttons())
	}
	m.t.Log(text)
	return text
}

func TestARestartForAnotherInstallerCostsOneHost(t *testing.T) {
	sweep.Nightly(t)
	play(t, strings.Replace(selfHealing, "<web2>", "<web2>, <web3>", 1)+quietNights, func(m team) {
		m.badRuntime("breaks", "web1", "web2")
		m.publish("2", "curl")
		m.hasButtons(m.night(nil, "nginx ran the code from before openssl 2", `Held back: openssl 2\.`, downgrades),
			"Log", "Restart nginx on web1", "Retry")
		m.took()
		m.says(m.reads("daily"), downgrades)
		m.Stop()
		m.Start()
		m.Sleep(day)
		m.has("web1", "2 1 2 without nginx drained")

		m.installs("openssl", "1", "web1")
		started := m.do(m.first(m.finish(m.request("status"))), runs.Succeeded)
		m.publish("2", "nginx")
		m.do(m.first(started), runs.Succeeded, endangered)
		m.Sleep(day)
		m.has("web1", "2 2 1")
		m.has("web2", "2 1 2")
		m.has("web3", "2 2 1")
		m.says(m.reads("status"), "1 of 3 hosts needs you", "nginx must not restart with openssl 2", downgrades)
		m.says(m.reads("os status"), endangered, downgrades)
		m.says(m.reads("daily"), "@web: a "+endangered, downgrades)
		m.do("os reboot --all --node web2", runs.Succeeded, endangered)
		m.nginxRunsOld("web2", "openssl")

		m.installs("openssl", "1", "web2")
		m.Sleep(day)
		m.has("web2", "2 2 1")
		m.nginxRunsOld("web2")
		m.says(m.reads("daily"), "all is well")
	})
}

func TestEachKindOfRestartNamesTheOldCode(t *testing.T) {
	sweep.Nightly(t)
	for command, harm := range map[string]string{"os patch": "breaks", "os patch --no-reboot": "loops", "os reboot --all": "breaks",
		"restart nginx": "breaks"} {
		t.Run(command, func(t *testing.T) {
			play(t, pool, func(m team) {
				m.badRuntime(harm, "web1", "web2")
				failed := m.do(command, runs.Failed, "before openssl 2", downgrades)
				m.installs("openssl", "1", "web1")
				m.do(failed.Offers()[1], runs.Succeeded)
				m.do("retry "+failed.ID, runs.Succeeded, endangered)
				m.has("web1", "1 1 1")
				m.nginxRunsOld("web2", "openssl")
			})
		})
	}
}

func TestEarlierApprovalsLeaveAFailedRestartOut(t *testing.T) {
	sweep.Slow(t)
	for command, want := range map[string]string{"os patch": "2 1 2", "os reboot --all": "1 1 2", "restart nginx": "1 1 2"} {
		t.Run(command, func(t *testing.T) {
			play(t, twoClusters, func(m team) {
				m.badRuntime("breaks", "web1", "web2")
				m.publish("2", "curl", "nginx")
				m.edit("curl", func(p *node.Package) { p.Reboot = true })
				later := m.finish(m.request(command + " @production --at 12:00"))
				failed := m.do("restart nginx @staging", runs.Failed)
				m.says(m.Say(scene.Ann, "acknowledge "+failed.ID).Text, "still hold back openssl 2")
				m.Sleep(4 * time.Hour)
				m.ended(m.Run(later.ID), runs.Succeeded, endangered)
				m.has("web2", want)
				m.nginxRunsOld("web2", "openssl")
			})
		})
	}
}

// nginx also runs old code of zlib, which is innocent and gets no newer version.
func TestACorrectedRuntimeLeadsToTheRestart(t *testing.T) {
	sweep.Nightly(t)
	play(t, pool+quietNights, func(m team) {
		for _, host := range hosts {
			all, err := m.Web.Packages(host)
			m.must(errors.Join(err, m.Web.SetPackages(host, append(all, node.Package{Name: "zlib1g", Installed: "1", Candidate: "2"}))))
		}
		m.badRuntime("breaks", hosts...)
		m.installs("zlib1g", "2", hosts...)
		m.night(nil, "zlib1g 2", "openssl 2")
		m.publish("3", "openssl")
		m.says(m.reads("os status"), "Update openssl on web1")
		m.says(m.reads("status"), "Update openssl on web1")
		m.Sleep(day)
		m.has("web1", "1 1 3 2")
		m.has("web2", "1 1 3 2")
		m.nginxRunsOld("web2")
		m.says(m.reads("daily"), "all is well")
	})
}

func TestAFailedRestartEndsWhenItsHostWorks(t *testing.T) {
	sweep.Nightly(t)
	play(t, twoClusters+"\n  - {name: shops, hosts: [<shop=web1>]}", func(m team) {
		m.badRuntime("breaks", "web1", "web2")
		m.do("os patch @staging", runs.Failed)
		m.do("os patch @production", runs.Succeeded, endangered)
		m.says(m.reads("status @shops"), downgrades)
		m.edit("openssl", func(p *node.Package) { p.Bad = "" })
		m.do("restart nginx @shops", runs.Succeeded)
		m.do("os patch @staging", runs.Succeeded)
		m.do("os patch @production", runs.Succeeded)
		m.nginxRunsOld("web2")
	})
}

func TestATypedRestartIsWarnedAndObeyed(t *testing.T) {
	sweep.Nightly(t)
	play(t, strings.Replace(pool, "<web2>", "<web2>, <web3>", 1), func(m team) {
		m.badRuntime("breaks", hosts...)
		m.do("os patch", runs.Failed)
		m.Reload(configOf(strings.Replace(pool, "<web1>", "<web3>", 1)))
		m.do("os patch", runs.Succeeded, "would load openssl 2")
		m.says(m.reads("status"), "2 of 2 hosts need you")
		m.edit("openssl", func(p *node.Package) { p.Bad = "" })
		typed := m.request("restart nginx --node web2")
		m.says(typed.Plan.Warnings()[0].Text, endangered, "anyway")
		m.ended(m.finish(typed), runs.Succeeded)
		m.nginxRunsOld("web2")
		m.do("os patch", runs.Succeeded)
		m.nginxRunsOld("web3")
	})
}

func TestOldCodeAndTheServicesOwnUpdateAreBothSuspect(t *testing.T) {
	sweep.Nightly(t)
	t.Run("old code", func(t *testing.T) {
		play(t, selfHealing+quietNights, func(m team) {
			m.badRuntime("breaks", "web1", "web2")
			m.publish("2", "curl", "nginx")
			m.night(nil, "before openssl 2", downgrades)
			m.took("nginx failed")
			m.installs("openssl", "1", "web1")
			m.do(m.first(m.finish(m.request("status"))), runs.Succeeded)
			m.Sleep(day)
			m.has("web1", "2 2 1")
			m.has("web2", "2 1 2")
		})
	})
	t.Run("own update", func(t *testing.T) {
		play(t, selfHealing+quietNights, func(m team) {
			m.publish("2", "curl", "nginx", "openssl")
			m.installs("openssl", "2", "web1", "web2")
			m.night(nil, `Held back: nginx 2\.`)
			m.took("nginx succeeded")
			m.Sleep(day)
			m.has("web2", "2 1 2")
			m.nginxRunsOld("web2")
		})
	})
}

func TestOldCodeOfAnEarlierRunIsUndone(t *testing.T) {
	sweep.Nightly(t)
	play(t, strings.Replace(pool, "roll:", "os: {never_restart: [nginx]}, roll:", 1), func(m team) {
		m.badRuntime("breaks")
		earlier := m.do("os patch", runs.Succeeded)
		m.Reload(configOf(pool))
		m.publish("2", "curl")
		m.do(m.first(m.do("os patch", runs.Failed, "os undo "+earlier.ID+" openssl")), runs.Succeeded)
		m.has("web1", "2 1 1")
		m.has("web2", "1 1 1")
	})
}

// alsbot itself has found the version bad, and only the other host got it from somebody else.
func TestNeitherAPatchNorAnUndoRestartsIntoAHeldVersion(t *testing.T) {
	sweep.Nightly(t)
	play(t, twoClusters, func(m team) {
		m.publish("3", "nginx")
		earlier := m.do("os patch @production", runs.Succeeded)
		m.badRuntime("breaks", "web2")
		m.do("os patch openssl @staging", runs.Failed)
		m.do("os patch @production", runs.Succeeded, endangered)
		m.do("os undo "+earlier.ID+" @production", runs.Failed, endangered)
		m.nginxRunsOld("web2", "openssl")
	})
}

func TestASiteIsLostByTheOldCodeOfItsServices(t *testing.T) {
	sweep.Nightly(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.badRuntime("breaks", "web1", "web2")
		m.edit("openssl", func(p *node.Package) { p.Harm = "500=site" })
		m.publish("2", "curl")
		m.night(nil, node.SiteName, ", nginx ran the code from before openssl 2", `Held back: openssl 2\.`, downgrades)
		m.took()
		m.installs("openssl", "1", "web1")
		m.do(m.first(m.finish(m.request("status"))), runs.Succeeded)
		m.Sleep(day)
		m.has("web1", "2 1 1")
		m.has("web2", "2 1 2")
		m.nginxRunsOld("web2", "openssl")
	})
}

// nginx neither belongs to curl nor loads it, and its old code of openssl is innocent.
func TestInnocentOldCodeDoesNotClearAnUpdateThatHasBrokenAService(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.edit("curl", func(p *node.Package) { p.Bad, p.Harm = "2", "breaks=nginx" })
		m.publish("2", "curl", "openssl")
		m.installs("openssl", "2", "web1", "web2")
		m.night(nil, "curl 2 broke nginx on web1, and was undone")
		m.Sleep(day)
		m.has("web2", "1 1 2")
		m.nginxRunsOld("web2")
	})
}
