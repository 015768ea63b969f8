//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// The law of backups: after any backup that alsbot calls verified, the loss of the host and the advised commands give the same rows,
// files, owners and modes, and the same running containers.

// followMissing types `restore --missing`, and pastes what it advises, until it has no more advice.
func (s site) followMissing() {
	s.t.Helper()
	const enoughRounds = 4
	for range enoughRounds {
		r := s.End(s.Ask(lacksOnWeb1))
		hasAdvice := len(r.Next.Commands) > 0 && strings.HasPrefix(r.Next.Commands[0], "sudo ")
		waitsForContainers := hasAdvice && r.State == runs.Unconfirmed
		if !waitsForContainers {
			s.ends(r.ID, runs.Succeeded)
		}
		if !hasAdvice {
			return
		}

		s.follow(r)
		for _, name := range strings.Fields(s.web1.Run(`docker ps --format '{{.Names}}' -f name=-db- | grep -v chat || true`)) {
			s.web1.AwaitDatabase(name)
		}
	}
	s.t.Fatal("the advice doesn't end")
}

func homelabOf(n *hostbed.Node) string {
	return n.Run(`cd /home/ann; find appdata homelab | sort | xargs stat -c '%n %u:%g %a'; docker exec notes-app-1 cat /config/settings /data/30`)
}

func TestAVerifiedBackupBringsABusyHostBack(t *testing.T) {
	sweep.Nightly(t)
	s := newStackSite(t, "sources: ["+allStacks+"], "+encryptedCopies(t))
	n := s.web1
	startBank(n)
	startChat(n)
	startHomelab(n)

	bank := inBank.run(n, "bank", bankState)
	writeToBank(n)
	writeToChat(n)
	rewrite(n, "/srv/ledger/data", "0.4")
	n.Run(`systemd-run -q -u log-writer sh -c 'while :; do seq 2000; sleep 0.01; done >>/srv/site/access.log'`)
	stacks, homelab, containers := n.DataOfStacks(), homelabOf(n), runningContainers(n)
	messages := messagesOf(n)

	night := s.do("backup", runs.Succeeded)
	s.ends(runs.NewID(night.ID+"/backups fetch"), runs.Succeeded)
	s.equal("the writers", n.Run("systemctl is-active bank-writer chat-writer file-writer log-writer | uniq"), "active")
	s.equal("the chat's health", n.Run("docker ps -qf health=unhealthy"), "")
	n.Run("systemctl stop bank-writer chat-writer file-writer log-writer")

	s.wipe()
	n.Run("rm -r /opt/bank /opt/chat /home/ann/appdata /home/ann/homelab")
	s.followMissing()

	s.equal("the containers", runningContainers(n), containers)
	s.equal("the five stacks", n.DataOfStacks(), stacks)
	s.equal("the bank", inBank.run(n, "bank", bankState), bank)
	s.equal("ann's files", homelabOf(n), homelab)
	s.equal("the rewritten file", generationsIn(n, "/srv/ledger/data"), "200")
	if got := messagesOf(n); got < messages {
		t.Errorf("the chat has %d messages, and had %d before its backup", got, messages)
	}
	s.keepsSecrets()
}

// Noise is a fault too.
func TestHostsAtWorkStayVerifiedForTenNights(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	const sources = "sources: [{paths: [/etc]}, {paths: [/var/log, /var/www], skip_shares: true}, "

	tenNights := func(s site) {
		s.web1.Run(`systemd-run -q sh -c 'while :; do seq 2000 >>/var/log/busy.log; logger busy; sleep 0.01; done'`)
		for range 10 {
			s.quietly("backup")
		}
		s.says("OK", "nagios", "backup")
	}

	t.Run("stock", func(t *testing.T) {
		s := newSite(t, 1, sources+"{postgresql: all}, {mariadb: all}]")
		stock(s.web1)
		tenNights(s)
	})
	t.Run("in use", func(t *testing.T) {
		o := options(1, sources+"{paths: [/srv], skip_shares: true}]")
		o.Databases, o.InUse = false, true
		tenNights(siteWith(t, o))
	})
	t.Run("stacks", func(t *testing.T) { tenNights(newStackSite(t, sources+allStacks+"]")) })
}
