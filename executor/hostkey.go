package executor

import (
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
	xknownhosts "golang.org/x/crypto/ssh/knownhosts"
)

// certificateAlgorithms are all types of host certificates. An authority may sign a key of any type, whatever the type of its own key.
var certificateAlgorithms = []string{
	ssh.CertAlgoED25519v01, ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01,
	ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01, ssh.CertAlgoRSAv01,
}

// errCertificate is the cause of an Error about a host certificate that doesn't prove the host's identity. The host may still have a
// key that known_hosts lists.
var errCertificate = errors.New("the host certificate isn't valid")

const sentNothing = ": alsbot sent nothing"

// authorities returns the keys of the @cert-authority lines for an address. As
// for ssh, a line without a port counts for every port.
func (k knownHosts) authorities(addr string) (keys []ssh.PublicKey) {
	host, _, _ := net.SplitHostPort(addr)
	entries := append(k.HostKeys(addr), k.HostKeys(net.JoinHostPort(host, "22"))...)
	for _, key := range entries {
		if key.Cert {
			keys = append(keys, key.PublicKey)
		}
	}
	return keys
}

// keyAlgorithms returns the algorithms of the plain keys that the file contains for an address. It leaves out those of certificates.
func (k knownHosts) keyAlgorithms(addr string) []string {
	isForCertificate := func(algo string) bool { return algo == "" || strings.Contains(algo, "-cert-") }
	return slices.DeleteFunc(k.HostKeyAlgorithms(addr), isForCertificate)
}

// checkHost accepts only a key that is in the file, or a certificate of an authority that is in the file. Its error ends the
// handshake before alsbot has sent a login or a command.
func (k knownHosts) checkHost(addr string, key ssh.PublicKey) error {
	if cert, ok := key.(*ssh.Certificate); ok && len(k.authorities(addr)) > 0 {
		return k.checkCertificate(addr, cert)
	}

	key = plainKey(key)
	err := k.HostKeyCallback()(addr, noAddr{}, key)
	if err == nil {
		return nil
	}

	shown := key.Type() + " " + ssh.FingerprintSHA256(key)
	e := &Error{Kind: HostKey, Doing: "connecting to " + addr, Cause: err.Error(), Err: err}
	e = e.advised(trustHint, trustCommand)

	switch {
	case knownhosts.IsHostKeyChanged(err):
		e.Cause = fmt.Sprintf("HOST KEY CHANGED: alsbot sent nothing; the host shows %s, which isn't the key in %s", shown, k.path)
	case knownhosts.IsHostUnknown(err) && k.hasDSAKeyFor(addr):
		return refuseDSA(addr, k.path+" has only a DSA key for it")
	// The host may be named on one of the lines that can't be parsed.
	case knownhosts.IsHostUnknown(err) && len(k.unread) > 0:
		e.Cause = fmt.Sprintf("no readable line of %s names this host: alsbot sent nothing; the host shows %s; unreadable: %s", k.path,
			shown, k.unreadText())
		e = e.advised("correct those lines, or compare the key with the node's own console and run %s", trustCommand)
	case knownhosts.IsHostUnknown(err):
		e.Cause = fmt.Sprintf("its host key isn't in %s: alsbot sent nothing; the host shows %s", k.path, shown)
		e = e.advised("compare that with the node's own console, then run %s", trustCommand)
	}

	return e
}

// hasDSAKeyFor reports whether the file contains a DSA key for an address.
func (k knownHosts) hasDSAKeyFor(addr string) bool {
	return k.dsaHosts != nil && len(k.dsaHosts.HostKeys(addr)) > 0
}

// checkCertificate accepts a valid certificate for the host from one of its authorities.
func (k knownHosts) checkCertificate(addr string, cert *ssh.Certificate) error {
	refuse := func(problem string, cause error) *Error {
		return &Error{Kind: HostKey, Doing: "connecting to " + addr, Err: cause,
			Cause: "its host certificate " + problem + sentNothing}
	}

	// Only a revocation of the host's key or of its authority matters in this loop. The other checks follow.
	for _, key := range []ssh.PublicKey{cert.Key, cert.SignatureKey} {
		err := k.HostKeyCallback()(addr, noAddr{}, key)
		if revoked, ok := errors.AsType[*xknownhosts.RevokedError](err); ok {
			return refuse(fmt.Sprintf("has the key or authority %s, which is revoked in %s", ssh.FingerprintSHA256(key), k.path), revoked).
				advised("find out why, then give the host a new key and certificate")
		}
	}

	isSigningKey := func(key ssh.PublicKey) bool { return sameKey(key, cert.SignatureKey) }
	if !slices.ContainsFunc(k.authorities(addr), isSigningKey) {
		return refuse(fmt.Sprintf("is signed by %s, which isn't its authority in %s", ssh.FingerprintSHA256(cert.SignatureKey), k.path),
			errCertificate).advised("find out why; if that authority is yours, add a @cert-authority line for it")
	}

	const renew = "give the host a new certificate, and reload its sshd"
	if problem := certificateProblem(cert, ssh.HostCert, time.Now()); problem != "" {
		return refuse(problem, errCertificate).advised(renew)
	}

	host, _, _ := net.SplitHostPort(addr)
	if len(cert.ValidPrincipals) == 0 {
		return refuse("has no principals, so it could pass for every host of its authority", errCertificate).
			advised("sign the host's key again with %s, and reload its sshd",
				"ssh-keygen -s AUTHORITY -I NAME -h -n "+strings.ToLower(host)+" KEY.pub")
	}

	coversHost := func(principal string) bool { return covers(principal, host) }
	if !slices.ContainsFunc(cert.ValidPrincipals, coversHost) {
		return refuse(fmt.Sprintf("is for %s, not for %s", principals(cert), strings.ToLower(host)), errCertificate).
			advised("use one of those names in the config, or " + renew)
	}

	// The library checks the signature and the options. It knows no wildcards, so it gets one of the certificate's own principals.
	if err := new(ssh.CertChecker).CheckCert(cert.ValidPrincipals[0], cert); err != nil {
		return refuse("isn't valid ("+visible(err.Error())+")", errCertificate).advised(renew)
	}
	return nil
}

// covers reports whether a principal of a certificate stands for a host. As for ssh, the principal may contain the wildcards * and ?,
// and is matched against the host's name in lower case.
func covers(principal, host string) bool {
	isMatch, _ := path.Match(onlyWildcards.Replace(principal), strings.ToLower(host)) // The escaped pattern is valid.
	return isMatch || principal == host
}

// onlyWildcards escapes the special characters of path.Match, except for * and ?.
var onlyWildcards = strings.NewReplacer(`\`, `\\`, `[`, `\[`)

// noAddr stands in for the remote address that the library's callback requires. It matches no line of known_hosts, so only the
// host's name is looked up.
type noAddr struct{}

func (noAddr) Network() string { return "tcp" }
func (noAddr) String() string  { return "0.0.0.0:0" }
