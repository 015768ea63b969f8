package executor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"alsbot/internal/text/hostform"
)

// keyEnd ends each file name in Target.viaKeys. No file name contains it.
const keyEnd = "\x00"

// Through returns the target with a key file for each bastion of Via, in the same
// order. "" stands for the keys of the SSH agent.
func (t Target) Through(identityFiles ...string) Target {
	t.viaKeys = ""
	for _, file := range identityFiles {
		t.viaKeys += file + keyEnd
	}
	return t
}

// Bastions returns the bastions that lead to a target, the nearest to alsbot first. Each bastion is reached through the bastions
// before it. They share the target's known_hosts, and their host keys are checked like those of any other host.
func (t Target) Bastions() ([]Target, error) {
	// Via lists the bastions, as in "ops@gate:22,ops@inner:22". Without it, alsbot connects directly.
	if t.Via == "" {
		return nil, nil
	}

	hops := strings.Split(t.Via, ",")
	keyFiles := strings.Split(t.viaKeys, keyEnd)
	keyFiles = keyFiles[:len(keyFiles)-1] // The text after the last keyEnd is empty.
	_, identities := t.offered()
	var bastions []Target
	var earlierKeyFiles []string

	for i, hop := range hops {
		user, addr, hasUser := hostform.CutUser(hop)
		_, _, err := net.SplitHostPort(addr)
		if !hasUser || user == "" || err != nil {
			return nil, &Error{Kind: Setup, Doing: "reading via", Cause: fmt.Sprintf("%q isn't user@host:port", hop),
				Next: "correct via in the config"}
		}

		bastion := Target{Name: "bastion " + hop, Addr: addr, User: user, IdentityFile: t.IdentityFile, KnownHosts: t.KnownHosts,
			Via: strings.Join(hops[:i], ","), Legacy: t.Legacy, cluster: t.cluster}
		// A bastion without a key file of its own uses that of the target.
		if i < len(keyFiles) {
			bastion.IdentityFile = keyFiles[i]
		}

		bastions = append(bastions, bastion.Through(earlierKeyFiles...).Offering(identities[i], identities[:i]...))
		earlierKeyFiles = append(earlierKeyFiles, bastion.IdentityFile)
	}

	return bastions, nil
}

// open opens the byte stream to the sshd at ep: over TCP, or through the SSH connection to the last bastion of ep. The pool shares that
// connection like any other. Either way, open keeps to the rate of connections that ep's sshd allows. The errors are of type *Error.
func (p *pool) open(ctx context.Context, ep endpoint) (net.Conn, error) {
	bastions, err := Target(ep).Bastions()
	if err != nil {
		return nil, err
	}

	d := p.doorTo(ep)
	if len(bastions) == 0 {
		return d.connect(ctx, ep, "", func() (net.Conn, error) { return p.tcp(ctx, ep.Addr) })
	}

	last := bastions[len(bastions)-1]
	login := last.User + "@" + last.Addr
	for {
		c, warm, err := p.get(ctx, last.endpoint())
		// err is an *Error, which already explains why alsbot can't log in to the bastion.
		if kindOf(err) != "" {
			return nil, atBastion(login, err)
		}
		if err != nil {
			return nil, dialError(ep.Addr, login, err)
		}

		nc, err := d.connect(ctx, ep, login, func() (net.Conn, error) { return c.forward(ctx, ep.Addr) })
		switch {
		case err == nil:
			return nc, nil
		// alsbot gave up waiting for the bastion to finish the login.
		case !c.isLoggedIn() && c.gaveUpAfter.Load() != 0:
			return nil, atBastion(login, slowLoginError(c, err))
		case warm && !c.alive(): // The connection to the bastion had died unnoticed. Try again with a new connection.
		default:
			return nil, err
		}
	}
}

// atBastion returns a copy of err that names the bastion at which the error arose. login is that bastion's user@host:port.
// An error that already names an earlier bastion, or that is no *Error, is returned unchanged.
func atBastion(login string, err error) error {
	const via = "via the bastion "
	var e *Error
	if !errors.As(err, &e) || strings.HasPrefix(e.Doing, via) {
		return err
	}

	named := *e
	named.Doing = via + login + ": " + e.Doing
	_, named.bastion, _ = hostform.CutUser(login)
	return &named
}
