package executor

import (
	"bytes"
	"crypto/dsa"  //nolint:staticcheck // Releases have logged in with such keys.
	"crypto/sha1" //nolint:gosec // SSH defines DSA only with this hash.
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"io"
	"math/big"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// This file keeps logins with DSA keys working, which the SSH library has dropped. The library only passes a login's public key on, so
// such a key stays bytes. It has to parse a host's key, so DSA no longer proves a host.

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

// readDSA reads a private key if that is of DSA. No release could sign with one in OpenSSH's own format.
func readDSA(text []byte) (_ keyFile, isOfDSA bool) {
	block, _ := pem.Decode(text)
	if block == nil {
		return keyFile{}, false
	}
	var plain struct {
		Version       int
		P, Q, G, Y, X *big.Int
	}
	if _, err := asn1.Unmarshal(block.Bytes, &plain); err == nil && block.Type == "DSA PRIVATE KEY" && plain.Q.BitLen() == 8*dsaNumberSize {
		s := dsaSigner{&dsa.PrivateKey{X: plain.X}}
		s.key.Parameters, s.key.Y = dsa.Parameters{P: plain.P, Q: plain.Q, G: plain.G}, plain.Y
		return keyFile{public: s.PublicKey(), signer: s}, true
	}
	var own struct {
		Cipher, KDF, Options string
		Count                uint32
		Public               []byte
		Rest                 []byte `ssh:"rest"`
	}
	if ssh.Unmarshal(bytes.TrimPrefix(block.Bytes, []byte("openssh-key-v1\x00")), &own) != nil {
		return keyFile{}, false
	}
	public := withDSA(own.Public)
	return keyFile{public: public, whyAgent: "it is a DSA key in OpenSSH's own format"}, public != nil
}

// dsaNumberSize is the size of each of the two numbers in a signature (RFC 4253, section 6.6).
const dsaNumberSize = 20

type dsaSigner struct{ key *dsa.PrivateKey }

func (s dsaSigner) PublicKey() ssh.PublicKey {
	return &agent.Key{Format: dsaType, Blob: ssh.Marshal(struct {
		Type       string
		P, Q, G, Y *big.Int
	}{dsaType, s.key.P, s.key.Q, s.key.G, s.key.Y})}
}

func (s dsaSigner) Sign(rand io.Reader, data []byte) (*ssh.Signature, error) {
	digest := sha1.Sum(data) //nolint:gosec // SSH defines DSA only with this hash.
	first, second, err := dsa.Sign(rand, s.key, digest[:])
	if err != nil {
		return nil, err
	}
	return &ssh.Signature{Format: dsaType,
		Blob: slices.Concat(first.FillBytes(make([]byte, dsaNumberSize)), second.FillBytes(make([]byte, dsaNumberSize)))}, nil
}

// SignWithAlgorithm has only one algorithm to choose from.
func (s dsaSigner) SignWithAlgorithm(rand io.Reader, data []byte, _ string) (*ssh.Signature, error) {
	return s.Sign(rand, data)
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
