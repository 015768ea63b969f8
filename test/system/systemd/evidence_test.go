//go:build full

package systemd

import (
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

const askForCVE = "os status CVE-2026-1234"

// withFix gives an update a changelog that names the ID of askForCVE.
func withFix(p hostbed.Package) hostbed.Package {
	p.Changelog = hostbed.Entry(p.Name, p.Version, hostbed.Security, 1, "Fix CVE-2026-1234.")
	return p
}

func TestAFixInAPythonModuleRunsOnlyAfterGunicornsRestart(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief)
	module := func(version string) hostbed.Package {
		return hostbed.Package{Name: "python3-shop", Version: version, Contents: map[string]string{
			"/usr/lib/python3/dist-packages/shop.py": "def application(_, start):\n start('200 OK', [])\n return [b'" + version + "']\n"}}
	}
	serves := func(want string) {
		t.Helper()
		if got := s.web1.Run("curl -s http://127.0.0.1:8000/"); got != want {
			t.Fatalf("gunicorn serves version %q, want %s", got, want)
		}
	}
	s.Install(module("1"))
	s.web1.Write("/etc/systemd/system/shop.service",
		"[Service]\nType=notify\nUser=nobody\nExecStart=/usr/bin/gunicorn shop\n[Install]\nWantedBy=multi-user.target\n")
	s.web1.Run(`systemctl enable --now shop; systemd-run --unit=report --service-type=exec python3 -c "import signal; signal.pause()"`)
	serves("1")
	s.Publish(hostbed.Security, withFix(module("2")))

	s.web1.Run("apt-get -qq update; NEEDRESTART_SUSPEND=1 apt-get -qq install python3-shop")
	s.warns(s.ask(askForCVE), "may not run yet on web1", "shop started before python3-shop", "restart shop.service")
	s.green(s.ask("os status"))
	serves("1")

	s.green(s.patch("restart shop.service --node web1"))
	serves("2")
	s.warns(s.ask(askForCVE), "report started before", "Let the job end")
	s.web1.Run("systemctl stop report")
	s.green(s.ask(askForCVE), "the fix runs on web1, in python3-shop. Other packages may be affected")
}

func TestWhatAlsbotLeavesAloneKeepsAFixFromRunning(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	guest := s.spawn(`systemd-run --scope --slice=machine --unit='machine-qemu\x2d1\x2dguest' sleep infinity`)
	login := s.spawn(`systemd-run --scope --slice=user-0 --unit=session-77 sleep infinity`)
	// alsbot's own connection keeps the old libwrap, which must not count.
	s.Publish(hostbed.Security, withFix(s.library("2")), withFix(s.rebuilt("libwrap0")))

	s.green(s.patch("os patch"))
	s.warns(s.ask(askForCVE), "doesn't run yet on web1", "machine-qemu-1-guest", "session-77", "by hand")

	s.web1.Run(`kill -9 "$1"; kill -9 "$2"`, guest, login)
	s.green(s.ask(askForCVE), "the fix runs on web1, in libshop and")
}
