package executor_test

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

// asClusters returns copies of a target, each with a known_hosts file of its own, so that they share no connection.
func asClusters(t *testing.T, node executor.Target, count int) (all []executor.Target) {
	for range count {
		cluster := node
		cluster.KnownHosts = copyOf(t, node.KnownHosts, 0o644)
		all = append(all, cluster)
	}
	return all
}

// readAll reads all targets at once, and returns the errors.
func readAll(ctx context.Context, x *executor.Executor, targets []executor.Target) []error {
	errs := make([]error, len(targets))
	var reads sync.WaitGroup
	for i, node := range targets {
		reads.Go(func() { _, errs[i] = x.Exec(ctx, node, sh("true"), io.Discard) })
	}
	reads.Wait()
	return errs
}

func TestHandshakesWithOneServerAreLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.handle = replying("ALSB1 NONCE begin\n")
		var unfinished atomic.Int64
		s.config.PublicKeyCallback = func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) {
			if unfinished.Add(1) >= 10 {
				t.Error("sshd would drop connections")
			}
			time.Sleep(time.Second)
			unfinished.Add(-1)
			return nil, nil
		}
		x := newExecutor(t)
		inMemory(x, s, nil)
		must(t, errors.Join(readAll(t.Context(), x, asClusters(t, s.target(), 50))...))
	})
}

func TestADroppedConnectionIsTriedAgain(t *testing.T) {
	t.Parallel()
	for drops, want := range map[int64]executor.Kind{4: "", 1000: executor.Unreachable} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.handle = replying("ALSB1 NONCE begin\n")
			x := newExecutor(t)
			var dials atomic.Int64
			executor.DialWith(x, func(context.Context, string) (net.Conn, error) {
				ours, theirs := pipe()
				if dials.Add(1) > drops {
					go s.serve(theirs)
					return ours, nil
				}
				go func() {
					_, _ = theirs.Read(make([]byte, 256))
					_, _ = io.WriteString(theirs, "Exceeded MaxStartups\r\n")
					_ = theirs.Close()
				}()
				return ours, nil
			})
			_, err := x.Exec(t.Context(), s.target(), sh("true"), io.Discard)
			if kind(err) != want || dials.Load() != 5 {
				t.Errorf("with %d drops, after %d connections: %v", drops, dials.Load(), err)
			}
		})
	}
}

func TestLoginsThatWaitForADeadServerShareItsFailure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		x := newExecutor(t)
		inMemory(x, s, silentAfter(0))
		for _, err := range readAll(t.Context(), x, asClusters(t, s.target(), 50)) {
			checkRefused(t, err, executor.Unreachable, "handshake didn't finish")
		}
		if s.dials.Load() != 1 {
			t.Errorf("%d connections", s.dials.Load())
		}
	})
}

// refusingServer returns a server of some version that accepts keys only once accepts is true.
func refusingServer(t *testing.T, version string) (s *server, x *executor.Executor, accepts *atomic.Bool) {
	accepts = new(atomic.Bool)
	s = newServer(t)
	s.handle = replying("ALSB1 NONCE begin\n")
	s.config.ServerVersion = "SSH-2.0-OpenSSH_" + version
	s.config.PublicKeyCallback = func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) {
		if !accepts.Load() {
			return nil, errors.New("unknown key")
		}
		return nil, nil
	}
	x = newExecutor(t)
	inMemory(x, s, nil)
	return s, x, accepts
}

func TestARefusedKeyIsRemembered(t *testing.T) {
	t.Parallel()
	for name, mend := range map[string]func(*testing.T, *server){
		"for a while":          func(*testing.T, *server) { time.Sleep(15 * time.Second) },
		"until the key is new": func(t *testing.T, s *server) { writeKey(t, s.identity, "ecdsa") },
	} {
		synctest.Test(t, func(t *testing.T) {
			s, x, accepts := refusingServer(t, "10.0p2 Debian-7")
			for _, err := range readAll(t.Context(), x, asClusters(t, s.target(), 20)) {
				checkRefused(t, err, executor.Denied, "doesn't accept the key")
			}
			accepts.Store(true)
			_, err := x.Exec(t.Context(), s.target(), sh("true"), io.Discard)
			checkRefused(t, err, executor.Denied, "asks this host again after 15s")
			if s.dials.Load() != 1 {
				t.Errorf("%s: %d connections", name, s.dials.Load())
			}
			mend(t, s)
			if _, err = x.Exec(t.Context(), s.target(), sh("true"), io.Discard); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestAServerWithoutPenaltiesIsAskedAgainAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, x, accepts := refusingServer(t, "9.7p1")
		_, err := x.Exec(t.Context(), s.target(), sh("true"), io.Discard)
		checkRefused(t, err, executor.Denied)
		accepts.Store(true)
		_, err = x.Exec(t.Context(), s.target(), sh("true"), io.Discard)
		must(t, err)
	})
}

// sshd also has a penalty for a client that leaves without a login, as alsbot does when it doesn't know the host key.
func TestAnUnknownHostKeyIsRememberedUntilItIsTrusted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, x, accepts := refusingServer(t, "9.8p1")
		accepts.Store(true)
		node := s.target()
		node.KnownHosts = empty(t)
		for range 20 {
			_, err := x.Exec(t.Context(), node, sh("true"), io.Discard)
			checkRefused(t, err, executor.HostKey, "its host key isn't in")
		}
		if s.dials.Load() != 1 {
			t.Errorf("%d connections", s.dials.Load())
		}
		write(t, node.KnownHosts, read(t, s.known), 0o600)
		_, err := x.Exec(t.Context(), node, sh("true"), io.Discard)
		must(t, err)
	})
}

func TestASlowLoginGetsAMinute(t *testing.T) {
	t.Parallel()
	for _, takes := range []time.Duration{16 * time.Second, 55 * time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.handle = replying("ALSB1 NONCE begin\n")
			s.loginTakes = takes
			x := newExecutor(t)
			inMemory(x, s, nil)
			_, err := x.Exec(t.Context(), s.target(), sh("true"), io.Discard)
			if takes < time.Minute {
				must(t, err)
				return
			}
			checkRefused(t, err, executor.Unreachable, "the login didn't finish within 60s", "PAM")
			behind := s.target()
			behind.Via = "ops@" + s.addr
			_, err = x.Exec(t.Context(), behind, sh("true"), io.Discard)
			checkRefused(t, err, executor.Unreachable, "via the bastion ops@", "the login didn't finish within 60s")
		})
	}
}

func TestACallThatGivesUpDuringALoginSendsNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.loginTakes = 40 * time.Second
		s.handle = func(*server, string, ssh.Channel) (int, bool) {
			t.Error("the command has arrived")
			return 0, true
		}
		x := newExecutor(t)
		inMemory(x, s, nil)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		if _, err := x.Run(ctx, s.target(), executor.Command{ID: "a", Argv: sh("true")}, newSink()); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		time.Sleep(time.Minute)
	})
}
