package executor

import (
	"time"

	"golang.org/x/crypto/ssh"
)

// exitTap wraps a connection to signal when a session's exit status arrives. Session.Wait can't signal that, because it also waits
// for the end of the output.
type exitTap struct {
	ssh.Conn
	exited chan struct{}
}

// OpenChannel opens a channel as ssh.Conn does, and closes tap.exited when the channel's exit status arrives.
func (tap *exitTap) OpenChannel(name string, data []byte) (ssh.Channel, <-chan *ssh.Request, error) {
	ch, in, err := tap.Conn.OpenChannel(name, data)
	if err != nil {
		return ch, in, err
	}

	out := make(chan *ssh.Request, 16)
	go func() {
		defer close(out)
		signaled := false
		for r := range in {
			isExit := r.Type == "exit-status" || r.Type == "exit-signal"
			if isExit && !signaled {
				signaled = true
				close(tap.exited)
			}
			out <- r
		}
	}()

	return ch, out, nil
}

// exitGrace is how long the output of a session may stay open after its exit status, if no more output arrives.
const exitGrace = 500 * time.Millisecond

// closeAfterExit closes a session whose command has exited while something else keeps its output open, such as a background process
// of a login profile. By then the command's own output is in a pipe on the node, and the node sends that output before it answers a
// later request. So if no output arrives before the answer to a keepalive request, the output is complete.
func (s *stream) closeAfterExit(exited, sessionEnded <-chan struct{}, client *ssh.Client, session *ssh.Session) {
	select {
	case <-exited:
	case <-sessionEnded:
		return
	}

	tick := time.NewTicker(exitGrace)
	defer tick.Stop()

	for {
		select {
		case <-tick.C:
		case <-sessionEnded:
			return
		}

		readsBefore := s.reads.Load()
		if _, _, err := client.SendRequest("keepalive@openssh.com", true, nil); err != nil {
			return // The connection is dead, so all its sessions end.
		}

		// The counter rises at the start and at the end of each read, so it is odd during a read.
		readWasWaiting := readsBefore%2 == 1
		if readWasWaiting && s.reads.Load() == readsBefore { // The same read still waits, so no output has arrived.
			_ = session.Close()
			return
		}
	}
}
