package executor

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"
)

// alsbot limits every wait itself: ssh.ClientConfig.Timeout covers TCP only,
// and a silent server would hold the caller forever.
const (
	dialTimeout      = 10 * time.Second
	handshakeTimeout = 30 * time.Second
)

const (
	trustCommand = "alsbot trust CLUSTER"
	trustHint    = "find out why; if the node was really rebuilt, check its key and run %s"
)

// endpoint is the part of a Target that its connection depends on. Targets with
// the same endpoint share a connection.
type endpoint Target

func (t Target) endpoint() endpoint {
	t.Name = ""
	t.RunAs = ""
	t.RunsDir = ""
	return endpoint(t)
}

// dial makes an SSH connection. Its errors are of type *Error, without a node's name.
func (p *pool) dial(ctx context.Context, ep endpoint) (*ssh.Client, *activityConn, error) {
	l, err := readLogin(ctx, ep.IdentityFile)
	if err != nil {
		return nil, nil, err
	}
	defer l.close()
	hosts, err := p.knownHosts(ep.KnownHosts)
	if err == nil {
		err = hosts.checkRevoked(ep.Addr)
	}
	if err != nil {
		return nil, nil, err
	}
	// Offer only the key types that known_hosts can verify. Otherwise the node would present its best key, which may be unknown.
	listed := hosts.keyAlgorithms(ep.Addr)
	if len(hosts.authorities(ep.Addr)) == 0 {
		return p.handshake(ctx, ep, l, hosts, listed)
	}
	client, nc, err := p.handshake(ctx, ep, l, hosts, slices.Concat(certificateAlgorithms, listed))
	if errors.Is(err, errCertificate) && len(listed) > 0 { // a key that is listed for the host needs no certificate
		return p.handshake(ctx, ep, l, hosts, listed)
	}
	return client, nc, err
}

// handshake connects, checks the host's key, which is of one of these types, and logs in.
func (p *pool) handshake(ctx context.Context, ep endpoint, l *login, hosts knownHosts, types []string) (*ssh.Client, *activityConn, error) {
	raw, err := p.open(ctx, ep)
	if err != nil {
		return nil, nil, err
	}
	nc := &activityConn{Conn: raw, born: time.Now(), reading: make(chan struct{}, 1)}
	nc.touch()

	// A connection through a bastion has no deadlines, but it can be closed.
	shake, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	stop := context.AfterFunc(shake, func() { _ = nc.Close() })
	conn, channels, requests, err := ssh.NewClientConn(nc, ep.Addr, &ssh.ClientConfig{
		Config:            ep.algorithms(),
		User:              ep.User,
		Auth:              []ssh.AuthMethod{ssh.PublicKeys(l.signers...)},
		HostKeyCallback:   func(_ string, _ net.Addr, key ssh.PublicKey) error { return hosts.checkHost(ep.Addr, key) },
		HostKeyAlgorithms: types,
	})
	if err == nil && !stop() { // The connection was closed just as the handshake ended.
		err = context.Cause(shake)
	}
	if err == nil {
		return ssh.NewClient(conn, channels, requests), nc, nil
	}
	_ = nc.Close()
	if refusal := l.refusal(ep, err); refusal != nil && kindOf(err) == "" {
		return nil, nil, refusal
	}
	return nil, nil, handshakeError(ep, hosts, errors.Is(shake.Err(), context.DeadlineExceeded), err)
}

// algorithms returns what alsbot offers the endpoint: the library's choice, or
// everything that the library knows.
func (ep endpoint) algorithms() (c ssh.Config) {
	if ep.Legacy {
		good, bad := ssh.SupportedAlgorithms(), ssh.InsecureAlgorithms()
		c.KeyExchanges = append(good.KeyExchanges, bad.KeyExchanges...)
		c.Ciphers = append(good.Ciphers, bad.Ciphers...)
		c.MACs = append(good.MACs, bad.MACs...)
	}
	return c
}
