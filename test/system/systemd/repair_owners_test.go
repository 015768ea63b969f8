//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file has the repairs that depend on whose a service is, and on who has changed it.

// withChangedScript returns an update that does no harm, and whose postinst differs from that of the version before.
func withChangedScript(name string) hostbed.Package {
	p := tool(name, "2")
	p.Postinst = "true"
	return p
}

func TestAPackageWithOtherScriptsStopsNoStep(t *testing.T) {
	sweep.Nightly(t)
	for name, one := range map[string]struct{ command, undone string }{
		"the unit calls the script":  {"/bin/sh /usr/lib/jobs/run", "jobs"},
		"the team's script calls it": {"/bin/sh -c '. /usr/lib/job*/run'", "jobs other"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlainSite(t, 1, brief+undoing)
			jobs := func(version, script string) hostbed.Package {
				return hostbed.Package{Name: "jobs", Version: version, Postinst: "systemctl try-restart own || true",
					Contents: map[string]string{"/usr/lib/jobs/run": script + "\n"}}
			}
			s.Install(jobs("1", serves), tool("aside", "1"), tool("other", "1"))
			s.web1.Write("/etc/systemd/system/own.service", "[Service]\nExecStart="+one.command+enabled)
			s.onEach("systemctl enable --now own")
			s.Publish(hostbed.Security, jobs("2", "exit 1"), withChangedScript("aside"), tool("other", "2"))
			s.outcome(s.request("os patch"), "broke own on web1, and was undone")
			s.equal(s.downgraded(), strings.Fields(one.undone)...)
			s.onEach("systemctl is-active own")
		})
	}
}

func TestADeployDuringTheTurnLosesNoService(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief+undoing)
	// The old release ends with an error, as many apps do when they are stopped.
	s.web1.Write("/etc/systemd/system/shop@.service", "[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/false"+enabled)
	s.serve("retired")
	s.onEach("systemctl enable --now shop@8081")
	slow := tool("slow", "2")
	slow.Postinst = hostbed.SlowPostinst
	s.Install(tool("slow", "1"))
	s.Publish(hostbed.Security, slow)
	id := s.request("os patch")
	s.Await("dpkg", func() bool { return s.web1.Has(hostbed.PostinstBegan) })
	s.web1.Run("systemctl enable --now shop@8082; systemctl disable --now shop@8081 retired; touch " + hostbed.PostinstMayEnd)
	s.green(s.ends(id, runs.Succeeded), "shop@8081 was stopped and disabled on web1", "retired was stopped and disabled")
	s.nothingIsUndoneOrHeld()
	s.onEach("! systemctl is-active shop@8081 retired")
}

func TestAScriptThatDisablesAServiceReachesOneHost(t *testing.T) {
	sweep.Nightly(t)
	for _, unit := range []string{"shop", "own"} {
		t.Run(unit, func(t *testing.T) {
			s := newPlainSite(t, 2, brief)
			s.Install(shop("1", serves), tool("other", "1"))
			s.serve("own")
			update := shop("2", serves)
			update.Postinst += "\nsystemctl disable --now " + unit
			s.Publish(hostbed.Security, update, tool("other", "2"))
			s.says(s.firstOffer(s.fails("os patch", unit+" didn't come back on web1")), " shop --node web1 ")
			s.have("shop", "2", "1")
		})
	}
}

func TestAnUndoBringsCapabilitiesBack(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, brief+undoing)
	const program = "/usr/lib/shop/the server"
	server := func(version string) hostbed.Package {
		p := shop(version, `exec '`+program+`' -MSocket -e 'socket S, AF_INET, SOCK_STREAM, 0; `+
			`bind S, pack_sockaddr_in(81, INADDR_ANY) or die $!; listen S, 1; sleep'`)
		p.Contents[program] = s.read("/usr/bin/perl")
		p.Postinst = "chmod 755 '" + program + "'; " + p.Postinst
		return p
	}
	s.Install(server("1"))
	s.web1.Run(`setcap cap_net_bind_service=+ep "$1"; systemctl reset-failed shop; systemctl restart shop`, program)
	s.Publish(hostbed.Security, server("2"))
	s.outcome(s.request("os patch"), "shop 2 broke shop on web1, and was undone")
	s.onEach("systemctl is-active shop")
}

// The wiki has no package. It needs the new version of the library, once that has converted its data.
func TestAStepThatCostsAServiceIsPutBack(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief+undoing)
	library := func(version string) hostbed.Package {
		p := s.library(version)
		p.File = "/usr/share/libshop"
		return p
	}
	s.Install(library("1.1"))
	s.serve("wiki", "ExecStartPre=/bin/sh -c 'if grep -q 2 /usr/share/libshop; then touch /tmp/converted; else [ ! -e /tmp/converted ]; fi'")
	s.serve("worker", "ExecStartPre=/bin/test ! -e /etc/typo")
	s.web1.Write("/etc/typo", "")
	s.Publish(hostbed.Security, library("2"))
	id := s.request("os patch")
	s.outcome(id, "worker on web1 failed", "The undo of libshop 2 cost wiki, so alsbot has installed that update again")
	s.onEach("systemctl is-active wiki")
	s.have("libshop", "2")

	s.says(s.firstOffer(id), "^logs worker ")
	s.web1.Run("rm /etc/typo; systemctl reset-failed worker; systemctl start worker")
	s.patch("retry " + id)
	s.green(s.ask("status"))
}
