// Package mailurl reads the URL that says where and how mail is sent.
package mailurl

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"alsbot/internal/config/source"
)

// Mail is where and how mail is sent.
type Mail struct {
	Host, Port string
	TLS        bool // TLS encrypts from the first byte. Otherwise STARTTLS is used if the server offers it.
	User       *url.Userinfo
	From       string
	To         []string
	Helo       string // Helo is the name with which alsbot greets the server. The default is the host's name.
	CAFile     string // CAFile contains the authorities for the server's certificate. The default is the system's.
	AnyCert    bool   // AnyCert skips the verification of the server's certificate.
}

// Addr returns the server's host and port.
func (m Mail) Addr() string { return net.JoinHostPort(m.Host, m.Port) }

var errMail = errors.New("should look like smtps://USER:PASSWORD@mail.example.com/?from=alsbot@example.com&to=oncall@example.com")

// Parse reads a URL such as smtps://USER:PASSWORD@HOST:PORT/?from=ADDRESS&to=ADDRESS,ADDRESS. The query may also contain helo=NAME, and
// ca=FILE or verify=no. isHost checks the names of hosts. ok is false if the text isn't a URL for mail. The error doesn't show the URL.
func Parse(text string, isHost func(string) bool) (m Mail, ok bool, err error) {
	u, err := url.Parse(text)
	if err != nil {
		return Mail{}, false, nil
	}
	if u.Scheme != "smtp" && u.Scheme != "smtps" {
		return Mail{}, false, nil
	}

	m = Mail{Host: u.Hostname(), Port: cmp.Or(u.Port(), "587"), User: u.User}
	if u.Scheme == "smtps" {
		m.TLS = true
		m.Port = cmp.Or(u.Port(), "465")
	}

	// A mistake in ca or verify has a more precise message, so it is reported first, even if the rest of the query is malformed.
	query, queryErr := url.ParseQuery(u.RawQuery)
	if err := m.readTrust(query); err != nil {
		return Mail{}, true, err
	}
	if queryErr != nil {
		return Mail{}, true, errMail
	}

	m.Helo = query.Get("helo")
	query.Del("helo")

	hasValidHosts := isHost(m.Host) && (m.Helo == "" || isHost(m.Helo))
	hasOtherKeys := len(query) != 2 // Only from and to may be left in the query.
	hasPath := strings.Trim(u.Path, "/") != ""
	if !hasValidHosts || hasOtherKeys || hasPath {
		return Mail{}, true, errMail
	}

	from, err := mail.ParseAddress(query.Get("from"))
	if err != nil {
		return Mail{}, true, errMail
	}
	to, err := mail.ParseAddressList(query.Get("to"))
	if err != nil {
		return Mail{}, true, errMail
	}

	m.From = from.Address
	for _, recipient := range to {
		if !slices.Contains(m.To, recipient.Address) {
			m.To = append(m.To, recipient.Address)
		}
	}

	return m, true, nil
}

// readTrust sets CAFile and AnyCert from the keys ca and verify of a URL's query, and removes those keys from the query.
func (m *Mail) readTrust(query url.Values) error {
	defer query.Del("ca")
	defer query.Del("verify")

	m.CAFile = source.InHome(query.Get("ca"))
	switch strings.ToLower(query.Get("verify")) {
	case "", "yes", "true":
	case "no", "false":
		m.AnyCert = true
	default:
		return errors.New("should have verify=no or verify=yes")
	}

	switch {
	case query.Has("ca") && !filepath.IsAbs(m.CAFile):
		return errors.New("should have an absolute path in ca, such as ca=/etc/alsbot/mail-ca.pem")
	case query.Has("ca") && m.AnyCert:
		return errors.New("has both ca and verify=no, which would ignore that file: remove one of them")
	}

	return nil
}

// CAs reads the certificates of CAFile. Without a CAFile it returns nil, which stands for the system's certificates.
func (m Mail) CAs() (*x509.CertPool, error) {
	if m.CAFile == "" {
		return nil, nil
	}

	text, err := source.Read(m.CAFile)
	if err != nil {
		return nil, fmt.Errorf("alsbot can't read the file that ca names: %w. Correct the path, or let alsbot's user read it", err)
	}

	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s, which ca names, has no certificate in PEM form: convert it with `openssl x509 -inform der`", m.CAFile)
	}
	return pool, nil
}
