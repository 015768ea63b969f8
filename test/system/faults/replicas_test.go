//go:build full

package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"alsbot/store/etcdtest"
)

// replicas are several bots that share an etcd of three members. The testbed asks
// the one that serves.
type replicas struct {
	*testbed
	etcd *etcdtest.Cluster
	env  []string

	mu    sync.Mutex
	all   []*replica
	asked *replica // the one that the testbed asks
}

// replica is a bot that starts again when it ends, as under systemd, until it is
// killed.
type replica struct {
	dir    string
	killed atomic.Bool
	bot    atomic.Pointer[os.Process]
	gone   chan struct{}
}

func newReplicas(t *testing.T, o options, lease time.Duration) *replicas {
	s := &replicas{testbed: newTestbed(t, o), etcd: etcdtest.Start(t, 3)}
	s.env = []string{
		"ALSBOT_STORE__ENGINE=etcd", "ALSBOT_STORE__ETCD__ENDPOINTS=" + strings.Join(s.etcd.Endpoints(), ","),
		"ALSBOT_STORE__ETCD__LEASE=" + lease.String(),
	}
	ctx, stop := context.WithCancel(context.Background())
	balanced := make(chan struct{})
	go func() {
		defer close(balanced)
		s.balance(ctx)
	}()
	t.Cleanup(func() {
		stop()
		<-balanced
		for _, r := range s.all {
			r.kill()
		}
	})
	for range 3 {
		s.join()
	}
	s.serving(nil)
	return s
}

// join starts one more replica.
func (s *replicas) join() {
	s.t.Helper()
	r := &replica{dir: tempDir(s.t), gone: make(chan struct{})}
	s.mu.Lock()
	s.all = append(s.all, r)
	s.mu.Unlock()
	started := make(chan error, 1)
	go func() {
		defer close(r.gone)
		for !r.killed.Load() {
			bot := exec.Command(s.opts.binary, "serve", "--config", s.config)
			bot.Env = append(append(environ(), s.env...), "ALSBOT_STORE__PATH="+filepath.Join(r.dir, "alsbot.db"), "ALSBOT_ADMIN__SOCKET="+r.socket())
			bot.Stderr = &lockedWriter{h: s.testbed}
			bot.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			err := bot.Start()
			if err == nil {
				r.bot.Store(bot.Process)
			}
			select {
			case started <- err:
			default:
			}
			if err != nil {
				return
			}
			_ = bot.Wait() // however it ends, it starts again
			time.Sleep(200 * time.Millisecond)
		}
	}()
	must(s.t, <-started)
}

func (r *replica) socket() string { return filepath.Join(r.dir, "s") }

func (r *replica) signal(sig syscall.Signal) { _ = r.bot.Load().Signal(sig) }

func (r *replica) kill() {
	r.killed.Store(true)
	for {
		r.signal(syscall.SIGKILL)
		select {
		case <-r.gone:
			return
		case <-time.After(100 * time.Millisecond): // it was just starting again
		}
	}
}

// leave kills a replica for good.
func (s *replicas) leave(r *replica) {
	r.kill()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other *replica) bool { return other == r })
}

// balance has the testbed ask the replica that serves, until ctx ends.
func (s *replicas) balance(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		s.mu.Lock()
		all := slices.Clone(s.all)
		s.mu.Unlock()
		for _, r := range all {
			if !r.serves(ctx) {
				continue
			}
			link := s.socket() + ".new"
			if os.Symlink(r.socket(), link) == nil && os.Rename(link, s.socket()) == nil {
				s.mu.Lock()
				s.asked = r
				s.mu.Unlock()
			}
			break
		}
	}
}

// serves reports whether the replica answers for the bot.
func (r *replica) serves(ctx context.Context) bool {
	client := &http.Client{Timeout: time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", r.socket())
		},
	}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://alsbot/runs?n=1", nil)
	if err != nil {
		return false
	}
	resp, err := client.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// serving waits until a replica serves, and another one than not.
func (s *replicas) serving(not *replica) *replica {
	s.t.Helper()
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		s.mu.Lock()
		r := s.asked
		s.mu.Unlock()
		if r != nil && r != not && r.serves(s.t.Context()) && s.slack.Sockets() > 0 {
			return r
		}
	}
	s.t.Fatal("no replica serves")
	return nil
}

// judged is how a run is checked that several replicas may have carried.
func (s *replicas) judged(id string) error {
	if _, err := s.checkRunAndCount(id); err != nil {
		r, _ := s.run(id)
		return fmt.Errorf("%w\nit is %s: %s", err, r.State, r.Why())
	}
	return s.checkAudit()
}

// replicaKilled kills the replica that serves in the middle of a run. Another one
// takes over. A trial is a kill.
func replicaKilled(t *testing.T, r *report) {
	s := newReplicas(t, options{oracle: oracle{Min: time.Second, Max: 15 * time.Second, Bytes: 64 << 10}}, 10*time.Second)
	var took []time.Duration
	for range r.n {
		serving, id := s.serving(nil), s.ask(0)
		time.Sleep(time.Duration(rand.Int64N(int64(time.Second))))
		began := time.Now()
		s.leave(serving)
		s.serving(nil)
		took = append(took, time.Since(began))
		s.join()
		r.trial(s.judged(id))
	}
	r.atMost("takeover p99", percentile(took, 99), 15*time.Second)
}

// replicaPaused stops the replica that serves for longer than its lease, in the
// middle of a run, and lets it go on when another one serves.
func replicaPaused(t *testing.T, r *report) {
	s := newReplicas(t, options{oracle: oracle{Min: time.Second, Max: 5 * time.Second}}, 3*time.Second)
	for range r.n {
		serving, id := s.serving(nil), s.ask(0)
		time.Sleep(time.Duration(rand.Int64N(int64(time.Second))))
		paused := serving.bot.Load()
		serving.signal(syscall.SIGSTOP)
		next := s.serving(serving)
		_ = paused.Signal(syscall.SIGCONT)
		err := s.judged(id)
		for until := time.Now().Add(patience); serving.bot.Load() == paused; time.Sleep(20 * time.Millisecond) {
			if time.Now().After(until) {
				t.Fatal("a replica that has lost its lease goes on")
			}
		}
		if now := s.serving(nil); now != next {
			err = errors.Join(err, errors.New("the paused replica serves again"))
		}
		r.trial(errors.Join(err, s.judged(s.ask(0))))
	}
}

// etcdTrouble is what happens to etcd during a run. Without a quorum, commands are
// refused.
type etcdTrouble struct {
	name   string
	quorum bool
	begin  func(s *replicas)
	end    func(s *replicas)
}

var etcdTroubles = []etcdTrouble{
	{"a member killed", true, func(s *replicas) { s.etcd.Members[0].Kill() }, func(s *replicas) { s.etcd.Members[0].Start(s.t) }},
	{"a member cut off", true, func(s *replicas) { s.etcd.Members[1].Signal(syscall.SIGSTOP) }, func(s *replicas) { s.etcd.Members[1].Signal(syscall.SIGCONT) }},
	{
		"the quorum lost", false,
		func(s *replicas) {
			s.etcd.Members[1].Signal(syscall.SIGSTOP)
			s.etcd.Members[2].Signal(syscall.SIGSTOP)
		},
		func(s *replicas) {
			s.etcd.Members[1].Signal(syscall.SIGCONT)
			s.etcd.Members[2].Signal(syscall.SIGCONT)
		},
	},
	{
		"all killed", false,
		func(s *replicas) {
			for _, m := range s.etcd.Members {
				m.Kill()
			}
		},
		func(s *replicas) {
			for _, m := range s.etcd.Members {
				m.Start(s.t)
			}
		},
	},
}

// etcdFails breaks etcd in the middle of a run, for longer than a lease. A trial is
// a trouble.
func etcdFails(t *testing.T, r *report) {
	const lease = 3 * time.Second
	s := newReplicas(t, options{oracle: oracle{Min: time.Second, Max: 8 * time.Second}}, lease)
	var refused []time.Duration
	for i := range r.n {
		trouble := etcdTroubles[i%len(etcdTroubles)]
		id := s.accepted()
		trouble.begin(s)
		var err error
		if trouble.quorum {
			err = s.judged(s.accepted())
		} else {
			var took time.Duration
			took, err = s.refuses()
			refused = append(refused, took)
			time.Sleep(5 * time.Second)
		}
		trouble.end(s)
		s.etcd.Ready(t)
		next := s.accepted()
		// Before etcd 3.4.31 and 3.5.13, a leader that wakes can revoke every lease (etcd's issue 15247).
		// The serving replica then ends within one lease, and cuts off its answers. So the runs are judged after that time.
		time.Sleep(lease)
		s.serving(nil)
		if err := errors.Join(err, s.judged(id), s.judged(next)); err != nil {
			r.trial(fmt.Errorf("%s: %w", trouble.name, err))
		} else {
			r.trial(nil)
		}
	}
	r.atMost("refused p95", percentile(refused, 95), 3*time.Second)
}

// refuses asks for a run that cannot be written down.
func (s *replicas) refuses() (time.Duration, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	began := time.Now()
	ack, err := s.slack.Say(ctx, ann, channelOf(0), "/als patch update @c0")
	if err != nil || !strings.Contains(ack.Text, "etcd") {
		err = fmt.Errorf("without a quorum, the answer was %q, %v", ack.Text, err)
	}
	return time.Since(began), err
}

// accepted asks until a run is accepted: etcd may be choosing a leader.
func (s *replicas) accepted() string {
	for until := time.Now().Add(patience); ; time.Sleep(time.Second) {
		s.serving(nil)
		id, err := s.tryAsk(0)
		if err == nil {
			return id
		}
		if time.Now().After(until) {
			s.t.Fatal(err)
		}
	}
}
