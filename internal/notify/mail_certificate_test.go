package notify_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/wneessen/go-mail"

	"alsbot/internal/config"
	"alsbot/internal/notify"
	"alsbot/sim/sweep"
)

// relay is an address of this host for which alsbot makes no exception.
const relay = "127.0.0.2"

// ownCertificate returns the TLS config of a relay that has signed its certificate itself, and that certificate's file.
func ownCertificate(t *testing.T) (*tls.Config, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	self := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{net.ParseIP(relay)}}
	der, err := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}, file
}

// tlsRelay starts a mail server with TLS from the start (smtps) or after STARTTLS (smtp).
func tlsRelay(t *testing.T, scheme string, secure *tls.Config) *mailServer {
	t.Helper()
	l, err := net.Listen("tcp", relay+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	m := &mailServer{Listener: l, tls: secure}
	if scheme == "smtps" {
		m.Listener = tls.NewListener(l, secure)
	} else {
		m.answer = func(line string) string {
			if strings.HasPrefix(line, "EHLO") && m.counted("STARTTLS") == 0 {
				return "250-here\r\n250 STARTTLS"
			}
			return ""
		}
	}
	go func() {
		for c, err := m.Accept(); err == nil; c, err = m.Accept() {
			go m.serve(c)
		}
	}()
	return m
}

func tryMail(t *testing.T, scheme string, server *mailServer, more string) (result error) {
	t.Helper()
	url := scheme + "://" + server.Addr().String() + "/?from=alsbot@example.com&to=ann@example.com" + more
	notify.Try(t.Context(), &config.Config{Notify: []config.Notify{{Name: "oncall", URL: config.Secret(url)}}}, "x",
		func(_ string, err error) { result = err })
	if _, mails := server.heard(); (len(mails) == 1) != (result == nil) {
		t.Errorf("%s: %d mails, and the result is %v", url, len(mails), result)
	}
	return result
}

func TestARelayWithItsOwnCertificate(t *testing.T) {
	t.Parallel()
	secure, ca := ownCertificate(t)
	_, other := ownCertificate(t)
	for _, scheme := range []string{"smtp", "smtps"} {
		for more, want := range map[string]string{
			"":                  "add &ca=/path/to/ca.pem to the URL. To accept any certificate, add &verify=no",
			"&verify=no":        "",
			"&ca=" + ca:         "",
			"&ca=" + other:      "doesn't fit the file that ca names",
			"&ca=" + ca + ".x":  "can't read the file that ca names",
			"&ca=" + os.DevNull: "has no certificate",
		} {
			err := tryMail(t, scheme, tlsRelay(t, scheme, secure), more)
			if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s, %q: %v, want %q", scheme, more, err, want)
			}
		}
	}
	if err := tryMail(t, "smtp", takeMail(t, relay, nil), "&ca="+ca); !strings.Contains(fmt.Sprint(err), "offers no encryption") {
		t.Errorf("with a CA and without TLS: %v", err)
	}
}

// A relay that looks up its clients or scans mail may take longer than go-mail waits by default.
func TestASlowRelay(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	server := takeMail(t, relay, func(line string) string {
		if strings.HasPrefix(line, "RCPT") {
			time.Sleep(mail.DefaultTimeout + time.Second/2)
		}
		return ""
	})
	if err := tryMail(t, "smtp", server, ""); err != nil {
		t.Error(err)
	}
}
