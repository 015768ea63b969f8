package executor_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

// firewall stands for `ufw limit ssh` in front of a server, whose address is no loopback address.
type firewall struct {
	mu       sync.Mutex
	isOff    bool
	upAt     time.Time   // Before upAt, nothing listens behind the firewall.
	attempts []time.Time // attempts has alsbot's own attempts.
	counted  []time.Time
	refusals int
}

// admits counts a connection as the rule does, and reports whether the connection reaches sshd.
func (f *firewall) admits() bool {
	now := time.Now()
	f.counted = append(slices.DeleteFunc(f.counted, func(at time.Time) bool { return now.Sub(at) > 30*time.Second }), now)
	if !f.isOff && len(f.counted) >= 6 {
		f.counted = append(f.counted, now)
		f.refusals++
		return false
	}
	return !now.Before(f.upAt)
}

// before returns a dial function that reaches s through the firewall.
func (f *firewall) before(s *server) func(context.Context, string) (net.Conn, error) {
	return func(context.Context, string) (net.Conn, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.attempts = append(f.attempts, time.Now())
		if !f.admits() {
			return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
		}
		ours, theirs := pipe()
		go s.serve(theirs)
		return ours, nil
	}
}

// busiest returns the most attempts that alsbot has made within 30 s.
func (f *firewall) busiest() (most int) {
	for i, first := range f.attempts {
		for n, at := range f.attempts[i:] {
			if at.Sub(first) <= 30*time.Second {
				most = max(most, n+1)
			}
		}
	}
	return most
}

// limitedServer returns a server behind a firewall. Its sshd starts after some time.
func limitedServer(t *testing.T, down time.Duration) (*server, *firewall, *executor.Executor) {
	s := newServer(t)
	s.handle = replying("ALSB1 NONCE begin\n")
	f := &firewall{upAt: time.Now().Add(down)}
	x := newExecutor(t)
	executor.DialWith(x, f.before(s))
	return s, f, x
}

func ask(t *testing.T, x *executor.Executor, node executor.Target) error {
	_, err := x.Exec(t.Context(), node, sh("true"), io.Discard)
	return err
}

// awaitNode asks as the step of a reboot does, until the node answers.
func awaitNode(t *testing.T, x *executor.Executor, node executor.Target) {
	t.Helper()
	for range 100 {
		began := time.Now()
		err := ask(t, x, node)
		if err == nil {
			return
		}
		checkRefused(t, err, executor.Unreachable, "refused")
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the error came after %v", took)
		}
		time.Sleep(3 * time.Second)
	}
	t.Fatal("alsbot is locked out")
}

// throughBastion returns the target of s behind a bastion without a limit. The firewall is between the two.
func throughBastion(t *testing.T, x *executor.Executor, s *server, f *firewall) executor.Target {
	bastion := newServer(t)
	bastion.forward = f.before(s)
	inMemory(x, bastion, nil)
	write(t, s.known, read(t, s.known)+"gate"+read(t, bastion.known)[len("node"):], 0o644)
	node := s.target()
	node.Via = "ops@gate:22"
	return node
}

func TestAHostThatRebootsIsAskedBelowTheRate(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"direct", "behind a bastion", "its bastion reboots"} {
		for _, down := range []time.Duration{time.Second, 21 * time.Second, 94 * time.Second} {
			synctest.Test(t, func(t *testing.T) {
				s, f, x := limitedServer(t, 0)
				node := s.target()
				switch way {
				case "behind a bastion":
					node = throughBastion(t, x, s, f)
				case "its bastion reboots":
					s.forward = (&firewall{isOff: true}).before(s)
					node.Via = "ops@" + s.addr
				}
				must(t, ask(t, x, node))
				time.Sleep(time.Second)
				f.upAt = time.Now().Add(down)
				s.hangUp()
				synctest.Wait()
				awaitNode(t, x, node)
				if late := time.Since(f.upAt); late > 11*time.Second || f.busiest() > 4 {
					t.Errorf("%s, down for %v: noticed after %v, with %d attempts in 30 s", way, down, late, f.busiest())
				}
			})
		}
	}
}

func TestACallBetweenTwoAttemptsGetsTheLastError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, f, x := limitedServer(t, time.Second)
		checkRefused(t, ask(t, x, s.target()), executor.Unreachable, "connection refused")
		time.Sleep(4 * time.Second)
		began := time.Now()
		err := ask(t, x, s.target())
		checkRefused(t, err, executor.Unreachable, "connection refused", "that was 4s ago, and alsbot can ask this host again in 7s")
		failure, _ := errors.AsType[*executor.Error](err)
		if said := failure.NoContact("web1"); said != "web1 refuses connections" || time.Since(began) > 0 || len(f.attempts) != 1 {
			t.Errorf("%q after %v and %d attempts", said, time.Since(began), len(f.attempts))
		}
		time.Sleep(7 * time.Second)
		must(t, ask(t, x, s.target()))
	})
}

func TestALockOutByOtherProgramsEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, f, x := limitedServer(t, 0)
		for range 10 {
			f.admits()
		}
		awaitNode(t, x, s.target())
		if took := time.Since(f.upAt); took > 35*time.Second {
			t.Error(took)
		}
	})
}

func TestEveryKindOfConnectionCounts(t *testing.T) {
	t.Parallel()
	for name, connect := range map[string]func(*testing.T, *server, *executor.Executor){
		"a login": func(t *testing.T, s *server, x *executor.Executor) {
			must(t, ask(t, x, s.target()))
			s.hangUp()
		},
		"a refused key": func(t *testing.T, s *server, x *executor.Executor) {
			s.config.PublicKeyCallback = func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) { return nil, errors.New("no") }
			checkRefused(t, ask(t, x, s.target()), executor.Denied)
		},
		"a dropped connection": func(t *testing.T, s *server, x *executor.Executor) {
			s.cutAfter.Store(1)
			checkRefused(t, ask(t, x, s.target()), executor.Unreachable, "closed the connection")
		},
		"host keys": func(t *testing.T, s *server, x *executor.Executor) {
			_, err := x.HostKeys(t.Context(), s.target(), executor.EachKey)
			must(t, err)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, f, x := limitedServer(t, 0)
			for range 15 {
				connect(t, s, x)
				time.Sleep(3 * time.Second)
			}
			if f.busiest() != 5 {
				t.Errorf("%s: %d attempts in 30 s", name, f.busiest())
			}
		})
	}
}

func TestManyClustersShareAServer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		isOff    bool
		down     time.Duration
		others   int // Other programs have just made this many connections.
		refusals int
		takes    time.Duration
	}{
		{isOff: true},
		{isOff: true, down: 25 * time.Second},
		{refusals: 1, takes: 62 * time.Second},
		{others: 2, refusals: 1, takes: 62 * time.Second},
		{down: 25 * time.Second, refusals: 1, takes: 62 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, f, x := limitedServer(t, c.down)
			f.isOff = c.isOff
			clusters := asClusters(t, s.target(), 12)
			for i := range clusters {
				clusters[i].IdentityFile = copyOf(t, s.identity, 0o600)
			}
			for time.Until(f.upAt) > 2*time.Second {
				for _, err := range readAll(t.Context(), x, clusters) {
					checkRefused(t, err, executor.Unreachable, "connection refused")
				}
				time.Sleep(3 * time.Second)
			}
			if f.busiest() > 4 {
				t.Errorf("%+v: %d attempts in 30 s", c, f.busiest())
			}
			time.Sleep(11 * time.Second)
			for range c.others {
				f.admits()
			}
			began := time.Now()
			must(t, errors.Join(readAll(t.Context(), x, clusters)...))
			if took := time.Since(began); took > c.takes+time.Second || f.refusals != c.refusals {
				t.Errorf("%+v: it took %v, with %d refusals", c, took, f.refusals)
			}
		})
	}
}

func TestLoopbackHasNoRate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, f, x := limitedServer(t, time.Hour)
		node := s.target()
		node.Addr = "127.0.0.1:22"
		for range 10 {
			checkRefused(t, ask(t, x, node), executor.Unreachable)
		}
		if f.busiest() != 10 {
			t.Errorf("%d attempts", f.busiest())
		}
	})
}
