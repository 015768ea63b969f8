package executor

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// DSA proves neither a login nor a host. The SSH library can't parse such keys, so this file recognizes them, and words the refusals.
// A user certificate for another kind of key still works if its authority has DSA, because only the host judges that signature.

// ErrDSAKey is the cause of an Error about a login key of the type DSA.
var ErrDSAKey = errors.New("the login key is a DSA key")

const dsaType = "ssh-dss"

func isDSA(key ssh.PublicKey) bool { return strings.HasPrefix(key.Type(), dsaType) }

// withDSA returns a key that is of DSA, or a certificate that has such a key or authority. It returns nil for other bytes.
func withDSA(blob []byte) ssh.PublicKey {
	var key struct {
		Type string
		Rest []byte `ssh:"rest"`
	}
	const authority = "\x00\x00\x00\x07" + dsaType // A key inside a certificate begins with the length of its type.
	if ssh.Unmarshal(blob, &key) != nil || !strings.HasPrefix(key.Type, dsaType) && !bytes.Contains(blob, []byte(authority)) {
		return nil
	}
	return &agent.Key{Format: key.Type, Blob: blob}
}

// parsePublicKey reads a line as in authorized_keys.
func parsePublicKey(text []byte) (ssh.PublicKey, error) {
	key, _, _, _, err := ssh.ParseAuthorizedKey(text)
	if fields := strings.Fields(string(text)); err != nil && len(fields) > 1 {
		blob, unread := base64.StdEncoding.DecodeString(fields[1])
		if ofDSA := withDSA(blob); unread == nil && ofDSA != nil {
			return ofDSA, nil
		}
	}
	return key, err
}

// isDSAFile reports whether a file has a DSA key: a private one in either format, a public one, or its certificate.
func isDSAFile(text []byte) bool {
	block, _ := pem.Decode(text)
	if block == nil {
		public, err := parsePublicKey(text)
		return err == nil && isDSA(public)
	}
	if block.Type == "DSA PRIVATE KEY" {
		return true
	}

	// In OpenSSH's own format, the public half is never encrypted.
	var own struct {
		Cipher, KDF, Options string
		Count                uint32
		Public               []byte
		Rest                 []byte `ssh:"rest"`
	}
	err := ssh.Unmarshal(bytes.TrimPrefix(block.Bytes, []byte("openssh-key-v1\x00")), &own)
	return err == nil && withDSA(own.Public) != nil
}

// refuseDSALogin returns the error for a login with DSA. file is "" for the keys of an agent, and cause is a clause about the key.
func refuseDSALogin(file, cause string) *Error {
	return keyError(file, cause+", and alsbot doesn't log in with DSA, which is weak", ErrDSAKey).
		advised("make a key with %s, add its public half to authorized_keys on each host, and use it in place of the DSA key",
			"ssh-keygen -t ecdsa")
}

// certifiedSigner offers a certificate that the library can't parse.
type certifiedSigner struct {
	ssh.AlgorithmSigner
	certificate ssh.PublicKey
}

func (s certifiedSigner) PublicKey() ssh.PublicKey { return s.certificate }

// certifies reports whether a certificate, parsed or not, is for a key. It has that key's numbers after its own type and its nonce.
func certifies(certificate, key ssh.PublicKey) bool {
	var cert struct {
		Type, Nonce string
		Rest        []byte `ssh:"rest"`
	}
	numbers := key.Marshal()[min(4+len(key.Type()), len(key.Marshal())):]
	return isCertificate(certificate) && ssh.Unmarshal(certificate.Marshal(), &cert) == nil && bytes.HasPrefix(cert.Rest, numbers)
}

func isCertificate(key ssh.PublicKey) bool { return strings.Contains(key.Type(), "-cert") }

// hostsOfDSALine returns the hosts of a line of known_hosts, and whether that line has a DSA key.
func hostsOfDSALine(line string) (hosts string, isOfDSA bool) {
	fields := lineFields(line)
	if len(fields) > 0 && (fields[0] == "@revoked" || fields[0] == "@cert-authority") {
		fields = fields[1:]
	}
	if len(fields) < 3 || fields[0][0] == '#' || fields[0][0] == '@' || !strings.HasPrefix(fields[1], dsaType) {
		return "", false
	}
	return fields[0], true
}

// refuseDSA returns the error for a host that can only be proved by DSA.
func refuseDSA(addr, cause string) *Error {
	e := &Error{Kind: HostKey, Doing: "connecting to " + addr, Cause: cause + ", and DSA no longer proves a host" + sentNothing}
	return e.advised("if it has no other host key, make one with %s on that host; then check its key, and run %s", "ssh-keygen -A", trustCommand)
}
