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

// alsbot accepts DSA neither for a login nor as a host key. The SSH library can't parse such keys, so this file recognizes them and
// builds the errors.
// A user certificate for another kind of key still works if its authority has DSA, because only the host judges that signature.

// ErrDSAKey is the cause of an Error about a login key of the type DSA.
var ErrDSAKey = errors.New("the login key is a DSA key")

const dsaType = "ssh-dss"

func isDSA(key ssh.PublicKey) bool { return strings.HasPrefix(key.Type(), dsaType) }

// keyInvolvingDSA returns blob as a key if it is a DSA key, a certificate for a DSA key, or a certificate whose authority has a DSA key.
// For any other bytes, it returns nil.
func keyInvolvingDSA(blob []byte) ssh.PublicKey {
	var key struct {
		Type string
		Rest []byte `ssh:"rest"`
	}
	if err := ssh.Unmarshal(blob, &key); err != nil {
		return nil
	}

	const authority = "\x00\x00\x00\x07" + dsaType // A key inside a certificate begins with the length of its type.
	if !strings.HasPrefix(key.Type, dsaType) && !bytes.Contains(blob, []byte(authority)) {
		return nil
	}
	return &agent.Key{Format: key.Type, Blob: blob}
}

// parsePublicKey parses a line in the format of authorized_keys. Unlike the library, it also accepts keys that involve DSA.
func parsePublicKey(text []byte) (ssh.PublicKey, error) {
	key, _, _, _, err := ssh.ParseAuthorizedKey(text)
	if err == nil {
		return key, nil
	}
	if dsaKey := parseDSALine(text); dsaKey != nil {
		return dsaKey, nil
	}
	return nil, err
}

// parseDSALine returns the key of a line "TYPE BASE64" if that key involves DSA, and nil for any other line.
func parseDSALine(text []byte) ssh.PublicKey {
	fields := strings.Fields(string(text))
	if len(fields) < 2 {
		return nil
	}

	blob, err := base64.StdEncoding.DecodeString(fields[1])
	if err != nil {
		return nil
	}
	return keyInvolvingDSA(blob)
}

// isDSAFile reports whether a file contains a DSA key: a private key in either format, a public key, or its certificate.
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
	var opensshKey struct {
		Cipher, KDF, Options string
		Count                uint32
		Public               []byte
		Rest                 []byte `ssh:"rest"`
	}
	err := ssh.Unmarshal(bytes.TrimPrefix(block.Bytes, []byte("openssh-key-v1\x00")), &opensshKey)
	return err == nil && keyInvolvingDSA(opensshKey.Public) != nil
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

// certifies reports whether a certificate, parsed or not, is for key. It compares the encoded forms: a certificate contains the numbers
// of its key right after its own type and its nonce.
func certifies(certificate, key ssh.PublicKey) bool {
	if !isCertificate(certificate) {
		return false
	}

	var cert struct {
		Type, Nonce string
		Rest        []byte `ssh:"rest"`
	}
	if err := ssh.Unmarshal(certificate.Marshal(), &cert); err != nil {
		return false
	}

	const lengthPrefix = 4 // An encoded key begins with the length of its type, followed by the type.
	encoded := key.Marshal()
	numbers := encoded[min(lengthPrefix+len(key.Type()), len(encoded)):]
	return bytes.HasPrefix(cert.Rest, numbers)
}

func isCertificate(key ssh.PublicKey) bool { return strings.Contains(key.Type(), "-cert") }

// hostsOfDSALine returns the hosts of a line of known_hosts, and whether that line contains a DSA key.
func hostsOfDSALine(line string) (hosts string, isOfDSA bool) {
	fields := lineFields(line)
	if len(fields) > 0 && isKnownMarker(fields[0]) {
		fields = fields[1:]
	}
	if len(fields) < 3 {
		return "", false
	}

	hosts, keyType := fields[0], fields[1]
	isCommentOrMarker := hosts[0] == '#' || hosts[0] == '@'
	if isCommentOrMarker || !strings.HasPrefix(keyType, dsaType) {
		return "", false
	}
	return hosts, true
}

// isKnownMarker reports whether the first field of a line of known_hosts is one of the two markers that OpenSSH defines.
func isKnownMarker(field string) bool {
	return field == "@revoked" || field == "@cert-authority"
}

// refuseDSA returns the error for a host that can prove its identity only with DSA. cause is a clause that says what uses DSA.
func refuseDSA(addr, cause string) *Error {
	e := &Error{Kind: HostKey, Doing: "connecting to " + addr, Cause: cause + ", and DSA no longer proves a host" + sentNothing}
	return e.advised("if it has no other host key, make one with %s on that host; then check its key, and run %s",
		"ssh-keygen -A", trustCommand)
}
