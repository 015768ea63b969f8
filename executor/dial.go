package executor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"
	"golang.org/x/crypto/ssh"
)

// alsbot limits every wait itself: ssh.ClientConfig.Timeout covers TCP only,
// and a silent server would hold the caller forever.
const (
	dialTimeout      = 10 * time.Second
	handshakeTimeout = 30 * time.Second
)

// A busy sshd drops new connections at random (MaxStartups). alsbot tries such a connection again, and doubles the pause each time.
// It stops early if the rate of connections allows no further attempt.
const (
	redials          = 4
	firstRedialPause = 100 * time.Millisecond
)

const (
	trustCommand = "alsbot trust CLUSTER"
	trustHint    = "find out why; if the node was really rebuilt, check its key and run %s"
)

// endpoint is the part of a Target that its connection depends on. Targets with the same endpoint share a connection.
type endpoint Target

// endpoint returns the target without the fields that don't affect its connection.
func (t Target) endpoint() endpoint {
	t.Name = ""
	t.cluster = ""
	t.RunAs = ""
	t.RunsDir = ""
	return endpoint(t)
}

// dial makes an SSH connection: it reads the keys and known_hosts, waits until the sshd can take another handshake, and logs in.
// Its errors are of type *Error, without a node's name.
func (p *pool) dial(ctx context.Context, ep endpoint) (*ssh.Client, *activityConn, error) {
	l, err := readLogin(ctx, Target(ep))
	if err != nil {
		return nil, nil, err
	}
	defer l.close()

	hosts, err := p.knownHosts(ep.KnownHosts)
	if err != nil {
		return nil, nil, err
	}
	if err := hosts.checkRevoked(ep.Addr); err != nil {
		return nil, nil, err
	}

	var client *ssh.Client
	var nc *activityConn
	d := p.doorTo(ep)
	err = d.admit(ctx, newLoginInputs(ep, l, hosts), func() (err error) {
		client, nc, err = p.logInWithRedials(ctx, d, ep, l, hosts)
		return err
	})
	return client, nc, err
}

// logInWithRedials logs in, and tries again after a pause if a busy sshd dropped the connection. It stops after the last of the redials,
// or when d, which limits the rate of connections to this sshd, allows no further connection without a wait.
func (p *pool) logInWithRedials(
	ctx context.Context, d *door, ep endpoint, l *login, hosts knownHosts,
) (client *ssh.Client, nc *activityConn, err error) {
	pauses := backoff.ExponentialBackOff{InitialInterval: firstRedialPause, RandomizationFactor: 0.5, Multiplier: 2,
		MaxInterval: time.Second}
	attempt := func() (struct{}, error) { // An error of this function makes Retry call it again.
		client, nc, err = p.logIn(ctx, ep, l, hosts)
		if wasDropped(err) && d.mayConnectNow() {
			return struct{}{}, err
		}
		return struct{}{}, nil
	}

	// The result is that of the last attempt, also if ctx ends during a pause.
	_, _ = backoff.Retry(ctx, attempt, backoff.WithBackOff(&pauses), backoff.WithMaxTries(1+redials))
	return client, nc, err
}

// wasDropped reports whether the server closed the connection of this attempt before it showed its host key. The remembered error of
// an earlier attempt doesn't count, and neither does the error of a bastion.
func wasDropped(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	return e.dropped && !e.repeated && e.bastion == ""
}

// logIn makes one attempt to log in. If known_hosts contains an authority for the host, logIn asks for a host certificate first, and
// falls back to the host's listed keys if the certificate is invalid.
func (p *pool) logIn(ctx context.Context, ep endpoint, l *login, hosts knownHosts) (*ssh.Client, *activityConn, error) {
	// Offer only the key types that known_hosts can verify. Otherwise the node would present its best key, which may be unknown.
	listed := hosts.keyAlgorithms(ep.Addr)
	if len(hosts.authorities(ep.Addr)) == 0 {
		return p.handshake(ctx, ep, l, hosts, listed)
	}

	client, nc, err := p.handshake(ctx, ep, l, hosts, slices.Concat(certificateAlgorithms, listed))
	if errors.Is(err, errCertificate) && len(listed) > 0 { // A key that is listed for the host needs no certificate.
		return p.handshake(ctx, ep, l, hosts, listed)
	}
	return client, nc, err
}

// handshake connects, checks the host's key, and logs in. hostKeyTypes are the algorithms of the host keys that alsbot asks for.
func (p *pool) handshake(
	ctx context.Context, ep endpoint, l *login, hosts knownHosts, hostKeyTypes []string,
) (*ssh.Client, *activityConn, error) {
	raw, err := p.open(ctx, ep)
	if err != nil {
		return nil, nil, err
	}

	nc := &activityConn{Conn: raw, opened: time.Now(), reading: make(chan struct{}, 1)}
	nc.touch()

	// A connection through a bastion has no deadlines, but it can be closed.
	handshakeCtx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	stopWatching := context.AfterFunc(handshakeCtx, func() { _ = nc.Close() })

	var keyShown atomic.Bool
	checkHost := func(_ string, _ net.Addr, key ssh.PublicKey) error {
		keyShown.Store(true)
		return hosts.checkHost(ep.Addr, key)
	}

	greeted := &greetedConn{Conn: nc}
	conn, channels, requests, err := ssh.NewClientConn(greeted, ep.Addr, &ssh.ClientConfig{
		Config:            ep.algorithms(),
		User:              ep.User,
		Auth:              []ssh.AuthMethod{ssh.PublicKeys(l.signers...)},
		HostKeyCallback:   checkHost,
		HostKeyAlgorithms: hostKeyTypes,
	})
	if err == nil && !stopWatching() { // The connection was closed just as the handshake ended.
		err = context.Cause(handshakeCtx)
	}
	if err == nil {
		return ssh.NewClient(conn, channels, requests), nc, nil
	}

	_ = nc.Close()
	server := versionOf(greeted.greeting())
	failure := l.refusal(ep, server, err)
	isExplained := kindOf(err) != "" // checkHost has returned an *Error.
	// refusal returns nil if the handshake failed at another step than the login.
	if failure == nil || isExplained {
		timedOut := errors.Is(handshakeCtx.Err(), context.DeadlineExceeded)
		failure = handshakeError(ep, hosts, timedOut, err)
	}

	// These two facts decide whether alsbot dials again at once, and whether it remembers a refusal for a while.
	failure.dropped = failure.symptom == closesEarly && !keyShown.Load()
	failure.penalized = server.hasPenalties()
	return nil, nil, failure
}

// greetedConn keeps the first bytes from a server, which contain its version. The library reports the version only after a login.
type greetedConn struct {
	net.Conn
	mu    sync.Mutex
	first []byte
}

// Read reads from the connection, and keeps a copy of the first 32 bytes.
func (g *greetedConn) Read(p []byte) (int, error) {
	const keep = 32
	n, err := g.Conn.Read(p)

	g.mu.Lock()
	defer g.mu.Unlock()
	g.first = append(g.first, p[:min(n, keep-len(g.first))]...)
	return n, err
}

func (g *greetedConn) greeting() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return string(g.first)
}

// serverVersion is the major and the minor version of OpenSSH. It is nil for another server.
type serverVersion []int

// versionOf parses the version in a server's greeting. It returns nil if the server isn't OpenSSH.
func versionOf(greeting string) serverVersion {
	var major, minor int
	if _, err := fmt.Sscanf(greeting, "SSH-2.0-OpenSSH_%d.%d", &major, &minor); err != nil {
		return nil
	}
	return serverVersion{major, minor}
}

// hasPenalties reports whether the server may block an address after failed logins (PerSourcePenalties), as OpenSSH does since 9.8.
func (v serverVersion) hasPenalties() bool { return slices.Compare(v, serverVersion{9, 8}) >= 0 }

// lacksEd25519 reports whether the server is an OpenSSH before 6.5, which knows no Ed25519 keys.
func (v serverVersion) lacksEd25519() bool {
	return v != nil && slices.Compare(v, serverVersion{6, 5}) < 0
}

// algorithms returns the algorithms that alsbot offers the endpoint: the library's defaults, followed by two key exchanges that are
// safe but slow. With Legacy, alsbot offers every algorithm that the library knows.
func (ep endpoint) algorithms() (c ssh.Config) {
	c.SetDefaults()
	c.KeyExchanges = append(c.KeyExchanges, ssh.KeyExchangeDH16SHA512, ssh.KeyExchangeDHGEXSHA256)
	if ep.Legacy {
		secure, insecure := ssh.SupportedAlgorithms(), ssh.InsecureAlgorithms()
		c.KeyExchanges = append(secure.KeyExchanges, insecure.KeyExchanges...)
		c.Ciphers = append(secure.Ciphers, insecure.Ciphers...)
		c.MACs = append(secure.MACs, insecure.MACs...)
	}
	return c
}
