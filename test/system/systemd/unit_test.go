//go:build full

package systemd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// underUnit starts alsbot under its own unit on web1, with copies in /srv/copies.
func underUnit(t *testing.T) (site, *hostbed.Bed) {
	t.Helper()
	bed := hostbed.NewSystemd(t, suite, "web1")
	s := site{t: t, web1: bed.Nodes[0]}
	for path, from := range map[string]string{"/usr/bin/alsbot": hostbot.Program(t), "/etc/alsbot/key": bed.IdentityFile,
		"/etc/alsbot/known_hosts": bed.KnownHosts, "/etc/systemd/system/alsbot.service": "../../../deploy/alsbot.service"} {
		content, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		s.web1.Write(path, string(content))
	}
	s.web1.Write("/etc/alsbot/config.yaml", fmt.Sprintf(`
store: {path: /var/lib/alsbot/alsbot.db}
admin: {socket: /run/alsbot/alsbot.sock}
approval: {effects: [destroy]}
clusters:
  - name: web
    kind: hosts
    user: %s
    identity_file: /etc/alsbot/key
    known_hosts: /etc/alsbot/known_hosts
    hosts: [{name: web1, address: %q}]
    backup: {sources: [{paths: [/etc/nginx]}], encrypt: false, fetch: /srv/copies}
`, hostbed.User, s.web1.Address))
	s.web1.Run(`useradd --system alsbot; mkdir -m 700 /srv/copies; chown -R alsbot /etc/alsbot /srv/copies; chmod 600 /etc/alsbot/*
		chmod 755 /usr/bin/alsbot; systemctl enable --now alsbot || ! journalctl -u alsbot`)
	return s, bed
}

// The host is a container, in which the unit's sandbox shows alsbot another boot ID than its logins see.
func TestUnderItsUnitAlsbotKnowsItsHost(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	s, bed := underUnit(t)
	bed.Install(hostbed.Package{Name: "app", Version: "1"})
	bed.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2", Reboot: true})

	const reason = "alsbot runs (on it|there)"
	for _, step := range []struct{ command, says string }{{"os patch", reason}, {"os status", reason}, {"status", "needs a reboot by hand"}} {
		answer := s.web1.Run("alsbot do " + step.command + " 2>&1 || :")
		s.says(answer, step.says)
		if strings.Contains(answer, "os reboot") {
			t.Errorf("%s advises a reboot that alsbot wouldn't do:\n%s", step.command, answer)
		}
	}
	if reboots := bed.Reboots(); len(reboots) > 0 {
		t.Errorf("alsbot has rebooted %q", reboots)
	}
}
