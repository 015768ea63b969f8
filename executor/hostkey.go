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

// certificateAlgorithms are all types of host certificates. An authority may sign
// a key of any type, whatever its own is.
var certificateAlgorithms = []string{
	ssh.CertAlgoED25519v01, ssh.CertAlgoECDSA256v01, ssh.CertAlgoECDSA384v01, ssh.CertAlgoECDSA521v01,
	ssh.CertAlgoRSASHA512v01, ssh.CertAlgoRSASHA256v01, ssh.CertAlgoRSAv01,
}

// errCertificate is the cause of an Error about a host certificate that proves
// nothing. The host may still have a key that known_hosts lists.
var errCertificate = errors.New("the host certificate isn't valid")

const sentNothing = ": alsbot sent nothing"

// authorities returns the keys of the @cert-authority lines for an address. As
// for ssh, a line without a port counts for every port.
func (k knownHosts) authorities(addr string) (all []ssh.PublicKey) {
	host, _, _ := net.SplitHostPort(addr)
	for _, key := range append(k.HostKeys(addr), k.HostKeys(net.JoinHostPort(host, "22"))...) {
		if key.Cert {
			all = append(all, key.PublicKey)
		}
	}
	return all
}

// keyAlgorithms returns the algorithms of the plain keys that the file has for an address.
func (k knownHosts) keyAlgorithms(addr string) []string {
	return slices.DeleteFunc(k.HostKeyAlgorithms(addr), func(algo string) bool { return algo == "" || strings.Contains(algo, "-cert-") })
}

// checkHost accepts only a key in the file, or a certificate of an authority in
// the file. Anything else ends the handshake before anything is sent.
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
	case knownhosts.IsHostUnknown(err) && k.ofDSA != nil && len(k.ofDSA.HostKeys(addr)) > 0:
		return refuseDSA(addr, k.path+" has only a DSA key for it")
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

// checkCertificate accepts a valid certificate for the host from one of its authorities.
func (k knownHosts) checkCertificate(addr string, cert *ssh.Certificate) error {
	refuse := func(problem string, cause error) *Error {
		return &Error{Kind: HostKey, Doing: "connecting to " + addr, Err: cause,
			Cause: "its host certificate " + problem + sentNothing}
	}

	for _, key := range []ssh.PublicKey{cert.Key, cert.SignatureKey} {
		if revoked, ok := errors.AsType[*xknownhosts.RevokedError](k.HostKeyCallback()(addr, noAddr{}, key)); ok {
			return refuse(fmt.Sprintf("has the key or authority %s, which is revoked in %s", ssh.FingerprintSHA256(key), k.path), revoked).
				advised("find out why, then give the host a new key and certificate")
		}
	}

	if !slices.ContainsFunc(k.authorities(addr), func(key ssh.PublicKey) bool { return sameKey(key, cert.SignatureKey) }) {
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

	if !slices.ContainsFunc(cert.ValidPrincipals, func(name string) bool { return covers(name, host) }) {
		return refuse(fmt.Sprintf("is for %s, not for %s", principals(cert), strings.ToLower(host)), errCertificate).
			advised("use one of those names in the config, or " + renew)
	}

	// The library checks the signature and the options. It knows no wildcards, so it gets one of the certificate's own principals.
	if err := new(ssh.CertChecker).CheckCert(cert.ValidPrincipals[0], cert); err != nil {
		return refuse("isn't valid ("+visible(err.Error())+")", errCertificate).advised(renew)
	}
	return nil
}

// covers reports whether a principal of a certificate stands for a host. As for ssh, it may have * and ?, and names are in lower case.
func covers(principal, host string) bool {
	isMatch, _ := path.Match(onlyWildcards.Replace(principal), strings.ToLower(host)) // The escaped pattern is valid.
	return isMatch || principal == host
}

var onlyWildcards = strings.NewReplacer(`\`, `\\`, `[`, `\[`)

// noAddr stands in for the remote address that the library's callback requires. It matches no line of known_hosts, so only the
// host's name is looked up.
type noAddr struct{}

func (noAddr) Network() string { return "tcp" }
func (noAddr) String() string  { return "0.0.0.0:0" }
