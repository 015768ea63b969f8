//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// The worker's server is the sshd of web2, because a test host can reach no other port of another.
func TestAWorkerThatHitsItsStartLimitInAnotherHostsTurnIsStarted(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief)
	s.web1.Forward("127.0.0.1:6379", func() string { return s.Nodes[1].Address })
	s.web1.Write("/etc/systemd/system/worker.service", "[Unit]\nStartLimitIntervalSec=1h\n[Service]\nRestart=always\n"+
		"Environment=LD_PRELOAD="+libraryFile+"\n"+
		"ExecStart=/bin/bash -c 'while read -r </dev/tcp/127.0.0.1/6379; do sleep 2; done; exit 1'"+enabled)
	s.web1.Run("systemctl enable --now worker")
	s.publishDoing("2", "[ $(hostname) != web2 ] || { systemctl stop ssh; sleep 20; systemctl start ssh; }")

	id := s.Approve(s.Ask("os patch"))
	s.Shown(id, "Started worker on web1")
	s.web1.Run("journalctl -u worker | grep 'Start request repeated too quickly'; systemctl is-active worker")
	started := starts(s.web1, "worker")
	s.Restart()

	s.green(s.ends(id, runs.Succeeded), "Started worker, which had stopped on web1 during another host's turn")
	if starts(s.web1, "worker") != started {
		t.Error("the worker was started again")
	}
	s.have("libshop", "2", "2")
	status := s.ask("status")
	s.green(status)
	if strings.Contains(status, "held back") {
		t.Errorf("the fix is suspect:\n%s", status)
	}
}
