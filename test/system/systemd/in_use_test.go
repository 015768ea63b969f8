//go:build full

package systemd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file holds three laws on a server in use:
//
//  1. No service that worked when the repair began is down when it ends.
//  2. If one restart cures the loss, nothing is undone or held.
//  3. With one bad package, every fix outside the step that helped arrives without a person. If the bad package is the service's own
//     or its extension, that step has no other service's package and no shared library.

func newInUse(t *testing.T, keys string) site {
	t.Helper()
	return newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: keys, InUse: true})
}

// stillWork is the first law, for the services and sites of web1.
func (s site) stillWork(before []string) {
	s.t.Helper()
	now := s.web1.Working()
	if lost := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return slices.Contains(now, name) }); len(lost) > 0 {
		s.t.Errorf("web1 has lost %q", lost)
	}
}

// downgraded returns the packages that apt has taken back on web1, by apt's own history.
func (s site) downgraded() []string {
	return strings.Fields(s.web1.Run(`sed -n 's/^Downgrade: //p' /var/log/apt/history.log 2>/dev/null |
		sed 's/:[^ ]* ([^)]*),*//g' | tr ' ' '\n' | sort -u`))
}

// nothingIsUndoneOrHeld is the second law.
func (s site) nothingIsUndoneOrHeld() {
	s.t.Helper()
	if undone := s.downgraded(); len(undone) > 0 {
		s.t.Errorf("these went back: %q", undone)
	}
	if status := s.ask("os status"); strings.Contains(strings.ToLower(status), "held back") {
		s.t.Errorf("something is held back: %s", status)
	}
}

// badExtensionAmong is the third law. Nobody types anything in its two nights.
func (s site) badExtensionAmong(keys string, updates []hostbed.Package) {
	if s.t.Logf("Debian has %d updates today", len(updates)); len(updates) == 0 {
		s.t.Fatal("the test needs a root that lacks some")
	}
	before := s.web1.Working()
	s.Publish(hostbed.Security, append(slices.Clone(updates), s.Cart("2", false))...)
	s.nightly(keys + undoing)
	s.outcome(s.night(time.Time{}), "broke shop.example.com on web1, and was undone", "Held back: php-cart")
	s.stillWork(before)
	undone := s.downgraded()
	if slices.ContainsFunc(undone, func(name string) bool { return !strings.HasPrefix(name, "php") }) {
		s.t.Errorf("more than PHP's packages went back: %q", undone)
	}
	if second := s.ends(s.night(time.Now()), runs.Succeeded); strings.Contains(second, "Ask the maintainer") && len(undone) > 1 {
		s.t.Errorf("one of the packages that went back together is called the cause: %s", second)
	}
	has := s.web1.Versions()
	for _, p := range updates {
		if has[p.Name] != p.Version && !slices.Contains(undone, p.Name) {
			s.t.Errorf("%s %s hasn't arrived", p.Name, p.Version)
		}
	}
	s.have("php-cart", "1")
	s.stillWork(before)
}

func TestABadExtensionAmongAllUpdatesOfAServerInUse(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, "")
	s.badExtensionAmong("roll: {observe: 10s}\n", s.web1.DebianUpdates(suite))
}

func TestABadExtensionAmongAFewUpdatesHoldsNoLibrary(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, "")
	var updates []hostbed.Package
	for _, name := range []string{"libssl3", "openssl", "libexpat1", "zlib1g", "dovecot-core", "dovecot-imapd", "nginx"} {
		updates = append(updates, s.web1.Repack(name, ""))
	}
	s.badExtensionAmong(asInitWrites, updates)
}

func TestTheHealthyNightOfAServerInUse(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, undoing)
	before := s.web1.Working()
	s.Publish(hostbed.Security, s.web1.DebianUpdates(suite)...)
	s.patch("os patch")
	s.stillWork(before)
	s.nothingIsUndoneOrHeld()
}

func TestOneRestartCuresAnAppThatNeverReconnects(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, undoing)
	before, php := s.web1.Working(), starts(s.web1, "php8.2-fpm")
	s.Publish(hostbed.Security, s.web1.Repack("postgresql-15", ""))
	id := s.request("os patch", "If a site fails, alsbot restarts app or php8.2-fpm once")
	s.green(s.ends(id, runs.Succeeded), "Restarted app on web1, which brought app.example.com back")
	s.stillWork(before)
	s.nothingIsUndoneOrHeld()
	if starts(s.web1, "php8.2-fpm") != php {
		t.Error("PHP was restarted for the site of another service")
	}
}

// The app's old version can't start once the new one has run.
func TestAWorkersTypoCostsNoOtherService(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, brief+undoing)
	s.Install(app("wiki", "1", "[ ! -e /tmp/converted ] && "+serves), tool("other", "1"))
	s.serve("worker", "ExecStartPre=/bin/test ! -e /etc/typo")
	s.web1.Write("/etc/typo", "")
	before := slices.DeleteFunc(s.web1.Working(), func(name string) bool { return name == "worker.service" })
	s.Publish(hostbed.Security, s.library("2"), app("wiki", "2", "touch /tmp/converted; "+serves), tool("other", "2"))
	id := s.request("os patch")
	s.outcome(id, "web1 needs you", "wiki belongs to the service wiki, which works")
	s.stillWork(before)
	s.have("wiki", "2")

	s.says(s.firstOffer(id), "^logs worker ")
	s.web1.Run("rm /etc/typo; systemctl reset-failed worker; systemctl start worker")
	s.patch("retry " + id)
	s.have("libshop", "2")
	s.have("other", "2")
}

// Release 1.6.0 begins the repair.
func TestARepairThatAnEarlierReleaseHasBegunGoesOn(t *testing.T) {
	sweep.Nightly(t)
	s := newInUse(t, brief+undoing)
	s.BeginAs(hostbot.Released(t, "216014b9"))
	before := s.web1.Working()
	s.Publish(hostbed.Security, s.Cart("2", false))
	s.Publish(hostbed.Security, s.web1.Repack("nginx", ""), s.web1.Repack("nginx-common", ""), s.web1.Repack("rsyslog", ""))
	id := s.request("os patch")
	s.Await("the first undo", func() bool { return len(s.downgraded()) > 0 })
	s.Become(hostbot.Program(t))
	s.outcome(id, "php-cart 2 broke shop.example.com on web1, and was undone")
	s.equal(s.downgraded(), "php-cart")
	s.stillWork(before)
}
