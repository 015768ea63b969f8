package executor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
)

// KeyStatus says whether a known_hosts file contains a key.
type KeyStatus string

// These are the values of KeyStatus.
const (
	Trusted KeyStatus = "trusted"
	Unknown KeyStatus = "unknown" // known_hosts has no key for this host.
	Changed KeyStatus = "changed" // known_hosts has a different key for this host.
)

// HostKeyOf is a key that a host offers.
type HostKeyOf struct {
	Addr        string
	Type        string
	Fingerprint string // Fingerprint begins with "SHA256:".
	Status      KeyStatus
	Line        string // Line is the entry for known_hosts, without a newline.
	// Note says which authority vouches for the key, or why the host's certificate doesn't count.
	Note string
}

// keyFamilies lists the algorithms of each type of plain host key. A handshake shows only one key, so each type needs a connection.
var keyFamilies = [][]string{
	{ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521}, {ssh.KeyAlgoED25519},
	{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoRSA},
}

var errKeySeen = errors.New("the key was shown")

// Effort says how many connections HostKeys makes. sshd and firewalls hold each of them against the caller's address.
type Effort int

// These are the efforts.
const (
	// EachKey makes a connection for each type of key.
	EachKey Effort = iota
	// OneKey returns the key that a login would be shown. If the host has no key of a listed type, that is the first of its keys.
	OneKey
	// BeforeLogin is OneKey for a caller that logs in next. If known_hosts has keys for the host, HostKeys logs in and returns those
	// keys. The executor keeps that connection for later calls.
	BeforeLogin
)

// HostKeys asks a node for its host keys without logging in: each handshake ends when the node has shown a key. For a node with a
// valid certificate, the only result is that certificate, which is trusted. The node's bastions have to be trusted already.
// The file KnownHosts need not exist yet.
func (x *Executor) HostKeys(ctx context.Context, t Target, effort Effort) ([]HostKeyOf, error) {
	keys, err := x.hostKeys(ctx, t.endpoint(), effort)
	return keys, withNode(t, err)
}

// hostKeys asks a host for its keys, and says for each whether known_hosts trusts it. A host with a valid certificate gives only that
// certificate. effort says how many connections this may cost. The errors lack the node's name.
func (x *Executor) hostKeys(ctx context.Context, ep endpoint, effort Effort) (keys []HostKeyOf, err error) {
	hosts, err := readKnown(ep.KnownHosts)
	if errors.Is(err, os.ErrNotExist) {
		hosts.HostKeyDB, err = knownhosts.NewDB()
	}
	if err != nil {
		return nil, &Error{Kind: Setup, Doing: "reading known_hosts", Cause: err.Error(), Err: err, Next: "fix " + ep.KnownHosts}
	}
	if err := hosts.checkRevoked(ep.Addr); err != nil {
		return nil, err
	}

	cert, note, err := x.validCertificate(ctx, ep, hosts)
	if err != nil {
		return nil, err
	}
	if cert != nil {
		return []HostKeyOf{{Addr: ep.Addr, Type: cert.Type(), Fingerprint: ssh.FingerprintSHA256(cert.Key), Status: Trusted,
			Line: knownhosts.Line([]string{ep.Addr}, cert.Key), Note: note}}, nil
	}

	// Each element of families costs one connection, in which the host shows one key of those types.
	families := keyFamilies
	switch effort {
	// The caller logs in next, so that login can verify the keys that known_hosts lists.
	case BeforeLogin:
		listed, err := x.listedKeys(ctx, ep, hosts)
		if err != nil {
			return nil, err
		}
		if len(listed) > 0 {
			return listed, nil
		}
		families = [][]string{slices.Concat(keyFamilies...)}
	// One connection asks for the key that a login would be shown.
	case OneKey:
		// A host that is about to be trusted may have a revoked key of any type, so all its keys are checked.
		listed := hosts.keyAlgorithms(ep.Addr)
		mustCheckEachKey := len(listed) == 0 && bytes.Contains(hosts.text, []byte("@revoked"))
		if !mustCheckEachKey {
			listedFirst := append(listed, slices.Concat(keyFamilies...)...)
			families = [][]string{listedFirst}
		}
	case EachKey:
	}

	keys, err = x.offeredKeys(ctx, ep, hosts, families)
	if err != nil {
		return nil, err
	}

	// The note says why the host's certificate doesn't count, if one was expected.
	keys[0].Note = note
	return keys, nil
}

// offeredKeys makes one handshake for each family of algorithms, and returns the keys that the host shows, with their status in
// known_hosts. It returns at least one key, or an error. A host needn't have a key of each family.
func (x *Executor) offeredKeys(ctx context.Context, ep endpoint, hosts knownHosts, families [][]string) ([]HostKeyOf, error) {
	var keys []HostKeyOf
	var lastErr error
	for _, types := range families {
		raw, err := x.pool.open(ctx, ep)
		if err != nil {
			return nil, err
		}

		key, err := offeredKey(ctx, raw, ep, types)
		if err != nil {
			lastErr = err
			continue
		}

		status, err := hosts.statusOf(ep.Addr, key)
		if err != nil {
			return nil, err
		}

		keys = append(keys, HostKeyOf{
			Addr: ep.Addr, Type: key.Type(), Fingerprint: ssh.FingerprintSHA256(key), Status: status,
			Line: knownhosts.Line([]string{ep.Addr}, key),
		})
	}

	if len(keys) == 0 {
		return nil, lastErr
	}
	return keys, nil
}

// listedKeys returns the plain keys that known_hosts contains for a host, after a login has checked the host against them. It returns
// no keys if none are listed, or if the host shows another key.
func (x *Executor) listedKeys(ctx context.Context, ep endpoint, hosts knownHosts) (keys []HostKeyOf, _ error) {
	usable := slices.Concat(keyFamilies...)
	for _, key := range hosts.HostKeys(ep.Addr) {
		status, _ := hosts.statusOf(ep.Addr, key.PublicKey) // The lookup fails for a key that another line revokes.
		isUsablePlainKey := !key.Cert && slices.Contains(usable, key.Type())
		if status == Trusted && isUsablePlainKey {
			keys = append(keys, HostKeyOf{Addr: ep.Addr, Type: key.Type(), Fingerprint: ssh.FingerprintSHA256(key.PublicKey),
				Status: Trusted,
				Line:   knownhosts.Line([]string{ep.Addr}, key.PublicKey)})
		}
	}

	if len(keys) == 0 {
		return nil, nil
	}

	_, _, err := x.pool.get(ctx, ep)
	kind := kindOf(err)
	switch {
	case err == nil, kind == Denied, kind == Setup: // The caller's own login reports what is wrong with the user's key.
		return keys, nil
	case kind == HostKey:
		return nil, nil
	}

	return nil, err
}

// validCertificate returns a host's certificate if known_hosts contains an authority for the host, and the certificate is valid.
// Otherwise the certificate is nil. The note says who signed the certificate, or why a host with an authority has no valid one.
func (x *Executor) validCertificate(ctx context.Context, ep endpoint, hosts knownHosts) (_ *ssh.Certificate, note string, _ error) {
	if len(hosts.authorities(ep.Addr)) == 0 {
		return nil, "", nil
	}

	raw, err := x.pool.open(ctx, ep)
	if err != nil {
		return nil, "", err
	}

	key, err := offeredKey(ctx, raw, ep, certificateAlgorithms)
	if kindOf(err) == Unreachable {
		return nil, "", err
	}

	cert, ok := key.(*ssh.Certificate)
	if !ok {
		return nil, "it shows no host certificate", nil
	}

	var e *Error
	err = hosts.checkCertificate(ep.Addr, cert)
	if errors.Is(err, errCertificate) && errors.As(err, &e) {
		return nil, strings.TrimSuffix(e.Cause, sentNothing) + "; " + e.Next, nil
	}
	if err != nil {
		return nil, "", err
	}

	authority := ssh.FingerprintSHA256(cert.SignatureKey)
	return cert, fmt.Sprintf("its host certificate is signed by %s, and valid %s", authority, validUntil(cert)), nil
}

// offeredKey starts a handshake on raw, and returns the host key of one of these types that the host shows. It closes raw.
func offeredKey(ctx context.Context, raw net.Conn, ep endpoint, types []string) (ssh.PublicKey, error) {
	defer raw.Close() //nolint:errcheck // it has served its purpose

	handshakeCtx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	stopWatching := context.AfterFunc(handshakeCtx, func() { _ = raw.Close() })
	defer stopWatching()

	var key ssh.PublicKey
	config := &ssh.ClientConfig{
		Config: ep.algorithms(),
		User:   ep.User,
		HostKeyCallback: func(_ string, _ net.Addr, k ssh.PublicKey) error {
			key = k
			return errKeySeen
		},
		HostKeyAlgorithms: types,
	}

	_, _, _, err := ssh.NewClientConn(raw, ep.Addr, config)
	if key == nil {
		timedOut := errors.Is(handshakeCtx.Err(), context.DeadlineExceeded)
		return nil, handshakeError(ep, knownHosts{}, timedOut, err)
	}
	return key, nil
}

// statusOf compares a host's plain key with the file. It returns an error for a key that is revoked.
func (k knownHosts) statusOf(addr string, key ssh.PublicKey) (KeyStatus, error) {
	err := k.HostKeyCallback()(addr, noAddr{}, key)
	switch {
	case err == nil:
		return Trusted, nil
	case knownhosts.IsHostUnknown(err):
		return Unknown, nil
	case knownhosts.IsHostKeyChanged(err):
		for _, known := range k.HostKeys(addr) {
			if !known.Cert && known.Type() == key.Type() {
				return Changed, nil
			}
		}
		return Unknown, nil // The host is known, but only with another type of key.
	}

	return "", fmt.Errorf("looking up %s in %s: %w", addr, k.path, err)
}
