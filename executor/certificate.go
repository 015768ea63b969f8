package executor

import (
	"bytes"
	"math"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

func sameKey(a, b ssh.PublicKey) bool { return bytes.Equal(a.Marshal(), b.Marshal()) }

// plainKey returns the key that a certificate is for. A key that is no certificate is returned unchanged.
func plainKey(key ssh.PublicKey) ssh.PublicKey {
	parsed, _ := ssh.ParsePublicKey(key.Marshal()) // A key of the agent is only bytes until it is parsed.
	if cert, ok := parsed.(*ssh.Certificate); ok {
		return cert.Key
	}
	return key
}

// certificateProblem says why a certificate isn't valid, or returns "" if it is valid. kind is the expected kind: ssh.UserCert or
// ssh.HostCert. The text is a clause that follows the certificate's name.
func certificateProblem(cert *ssh.Certificate, kind uint32, now time.Time) string {
	switch {
	case cert.CertType != kind && kind == ssh.UserCert:
		return "is for a host, not for a user"
	case cert.CertType != kind:
		return "is for a user, not for a host"
	case now.Before(certificateTime(cert.ValidAfter)):
		return "isn't valid before " + certificateTime(cert.ValidAfter).Format(certificateLayout)
	case !now.Before(certificateTime(cert.ValidBefore)):
		return "expired at " + certificateTime(cert.ValidBefore).Format(certificateLayout)
	}

	return ""
}

const certificateLayout = "2006-01-02 15:04 MST"

// certificateTime converts a time of a certificate. It maps "forever", which would overflow a time.Time, to a year in the far future.
func certificateTime(seconds uint64) time.Time {
	const farFuture = math.MaxInt64 >> 24
	return time.Unix(int64(min(seconds, farFuture)), 0).UTC()
}

// validUntil describes the end of a certificate's validity, as words that follow "valid".
func validUntil(cert *ssh.Certificate) string {
	if cert.ValidBefore == ssh.CertTimeInfinity {
		return "for ever"
	}
	return "until " + certificateTime(cert.ValidBefore).Format(certificateLayout)
}

// principals lists the users or hosts that a certificate is for.
func principals(cert *ssh.Certificate) string {
	if len(cert.ValidPrincipals) == 0 {
		return "no name"
	}
	return quoted(strings.Join(cert.ValidPrincipals, ", "))
}
