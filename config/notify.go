package config

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
)

// Notify is a target beyond Slack: a webhook or mail addresses.
type Notify struct {
	Name     string   `koanf:"name"`
	URL      Secret   `koanf:"url"`      // URL is https://… for a webhook, and smtps://… or smtp://… for mail: see Mail.
	On       []string `koanf:"on"`       // On lists the events that the target receives.
	Clusters []string `koanf:"clusters"` // An empty list means all clusters.
}

// The events that a target can hear of. A run's end is an event if its state is
// in the list.
const (
	OnMissed    = "missed"     // a schedule missed its time
	OnOverdue   = "overdue"    // a cluster's last verified backup is too old
	OnSlackAway = "slack_away" // Slack can't be reached

	OnUnreachable = "unreachable" // a cluster's core can't be reached
	OnRolesDown   = "roles_down"  // roles of a cluster don't run
)

var (
	defaultEvents = []string{"failed", "lost", "unconfirmed", OnMissed, OnOverdue, OnSlackAway}
	// watchEvents go only to targets that list them: most clusters have another monitor that already pages for these.
	watchEvents = []string{OnUnreachable, OnRolesDown}
	events      = slices.Concat(defaultEvents, watchEvents)
)

// Notified returns the names of the targets that receive an event on a cluster. An empty cluster matches all clusters, and an empty
// event matches any event.
func (c *Config) Notified(event, cluster string) (names []string) {
	for _, n := range c.Notify {
		hears := slices.Contains(n.On, event) || event == "" && len(n.On) > 0
		if hears && (cluster == "" || len(n.Clusters) == 0 || slices.Contains(n.Clusters, cluster)) {
			names = append(names, n.Name)
		}
	}
	return names
}

// Pings reports whether a schedule has a monitor to ping.
func (c *Config) Pings(schedule string) bool {
	return slices.ContainsFunc(c.Schedules, func(s Schedule) bool { return s.Name == schedule && s.Ping != "" })
}

// Mail is where and how mail is sent.
type Mail struct {
	Host, Port string
	TLS        bool // TLS encrypts from the first byte. Otherwise STARTTLS is used if the server offers it.
	User       *url.Userinfo
	From       string
	To         []string
	Helo       string // Helo is the name with which alsbot greets the server. The default is the host's name.
	CAFile     string // CAFile has the authorities for the server's certificate. The default is the system's.
	AnyCert    bool   // AnyCert skips the verification of the server's certificate.
}

// Addr returns the server's host and port.
func (m Mail) Addr() string { return net.JoinHostPort(m.Host, m.Port) }

var errMail = errors.New("should look like smtps://USER:PASSWORD@mail.example.com/?from=alsbot@example.com&to=oncall@example.com")

// Mail reads a URL such as
// smtps://USER:PASSWORD@HOST:PORT/?from=ADDRESS&to=ADDRESS,ADDRESS. It may also have
// helo=NAME, and ca=FILE or verify=no. ok is false if it isn't one of mail. The error doesn't
// show the URL.
func (n Notify) Mail() (m Mail, ok bool, err error) {
	u, err := url.Parse(n.URL.Reveal())
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" {
		return Mail{}, false, nil
	}
	m = Mail{Host: u.Hostname(), Port: cmp.Or(u.Port(), "587"), User: u.User}
	if u.Scheme == "smtps" {
		m.TLS, m.Port = true, cmp.Or(u.Port(), "465")
	}
	q, err := url.ParseQuery(u.RawQuery)
	from, badFrom := mail.ParseAddress(q.Get("from"))
	to, badTo := mail.ParseAddressList(q.Get("to"))
	m.Helo = q.Get("helo")
	q.Del("helo")
	if err := m.readTrust(q); err != nil {
		return Mail{}, true, err
	}
	if err != nil || badFrom != nil || badTo != nil || !isHost(m.Host) || len(q) != 2 || m.Helo != "" && !isHost(m.Helo) ||
		strings.Trim(u.Path, "/") != "" {
		return Mail{}, true, errMail
	}
	m.From = from.Address
	for _, a := range to {
		if !slices.Contains(m.To, a.Address) {
			m.To = append(m.To, a.Address)
		}
	}
	return m, true, nil
}

// readTrust takes ca and verify out of a URL's query.
func (m *Mail) readTrust(q url.Values) error {
	defer q.Del("ca")
	defer q.Del("verify")
	m.CAFile = inHome(q.Get("ca"))
	switch strings.ToLower(q.Get("verify")) {
	case "", "yes", "true":
	case "no", "false":
		m.AnyCert = true
	default:
		return errors.New("should have verify=no or verify=yes")
	}
	switch {
	case q.Has("ca") && !filepath.IsAbs(m.CAFile):
		return errors.New("should have an absolute path in ca, such as ca=/etc/alsbot/mail-ca.pem")
	case q.Has("ca") && m.AnyCert:
		return errors.New("has both ca and verify=no, which would ignore that file: remove one of them")
	}
	return nil
}

// CAs reads the certificates of CAFile. Without one it returns nil, which stands for the system's.
func (m Mail) CAs() (*x509.CertPool, error) {
	if m.CAFile == "" {
		return nil, nil
	}
	text, err := read(m.CAFile)
	if err != nil {
		return nil, fmt.Errorf("alsbot can't read the file that ca names: %w. Correct the path, or let alsbot's user read it", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s, which ca names, has no certificate in PEM form: convert it with `openssl x509 -inform der`", m.CAFile)
	}
	return pool, nil
}

func (r *report) checkNotify(targets []Notify, clusters []string) {
	for i, n := range targets {
		p := at("notify", i)
		r.name(p, "notify", n.Name)
		r.secret(p+".url", n.URL, "")
		if what := problemOfTarget(n); what != "" {
			r.add(p+".url", "%s (the value isn't shown)", what)
		}
		for k, event := range n.On {
			r.oneOf(at(p+".on", k), event, events...)
		}
		for k, cluster := range n.Clusters {
			r.cluster(at(p+".clusters", k), cluster, clusters)
		}
	}
}

// problemOfTarget says what is wrong with a target's URL, without showing it.
func problemOfTarget(n Notify) string {
	if _, ok, err := n.Mail(); err != nil {
		return err.Error()
	} else if ok {
		return ""
	}
	u, err := url.Parse(n.URL.Reveal())
	if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !loopback(u.Hostname())) {
		return "should begin with https:// for a webhook (http:// only to this host), or with smtps:// or smtp:// for mail"
	}
	return ""
}

func (s Schedule) checkPing(r *report, p string) {
	if s.Ping == "" {
		return
	}
	u, err := url.Parse(s.Ping.Reveal())
	if err != nil || u.Host == "" || u.Scheme != "https" {
		r.add(p, "should be a URL that begins with https:// (the value isn't shown)")
		return
	}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && !s.PingPrivate && !IsPublic(ip) {
		r.add(p, "leads to %s, an address of your own network: to allow that, set ping_private: true", ip)
	}
}

// inner lists internal networks that netip doesn't call private: carrier-grade NAT, and the ranges that a gateway translates to any
// IPv4 address.
var inner = []netip.Prefix{netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("64:ff9b::/96"),
	netip.MustParsePrefix("64:ff9b:1::/48"), netip.MustParsePrefix("2002::/16")}

// IsPublic reports whether an address is on the internet, not on this host or in
// a network of one's own.
func IsPublic(ip netip.Addr) bool {
	ip = ip.Unmap()
	return ip.IsGlobalUnicast() && !ip.IsPrivate() &&
		!slices.ContainsFunc(inner, func(n netip.Prefix) bool { return n.Contains(ip.WithZone("")) })
}
