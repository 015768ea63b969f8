package config

import (
	"net/netip"
	"net/url"
	"slices"

	"alsbot/internal/config/mailurl"
)

// Notify is a target beyond Slack: a webhook or mail addresses.
type Notify struct {
	Name     string   `koanf:"name"`
	URL      Secret   `koanf:"url"`      // URL is https://… for a webhook, and smtps://… or smtp://… for mail: see Mail.
	On       []string `koanf:"on"`       // On lists the events that the target receives.
	Clusters []string `koanf:"clusters"` // An empty list means all clusters.
}

// The events that a target can receive. A run's end is an event if its state is
// in the list.
const (
	OnMissed    = "missed"     // a schedule missed its time
	OnOverdue   = "overdue"    // a cluster's last verified backup is too old
	OnSlackAway = "slack_away" // Slack can't be reached

	OnUnreachable = "unreachable" // a cluster's core can't be reached
	OnRolesDown   = "roles_down"  // roles of a cluster don't run

	OnDaily = "daily" // a schedule has made the daily report
)

var (
	defaultEvents = []string{"failed", "lost", "unconfirmed", OnMissed, OnOverdue, OnSlackAway, OnUnreachable, OnRolesDown, onProblem}
	events        = append(slices.Clone(defaultEvents), OnDaily)
)

// onProblem is the event of the problems that have none of their own.
const onProblem = "problem"

// Notified returns the names of the targets that receive an event on a cluster. An empty cluster matches all clusters, and an empty
// event matches any event.
func (c *Config) Notified(event, cluster string) (names []string) {
	for _, n := range c.Notify {
		wantsEvent := slices.Contains(n.On, event) || event == "" && len(n.On) > 0
		wantsCluster := cluster == "" || len(n.Clusters) == 0 || slices.Contains(n.Clusters, cluster)
		if wantsEvent && wantsCluster {
			names = append(names, n.Name)
		}
	}
	return names
}

// reportsTo reports whether a schedule makes a daily report on one of a target's clusters.
func (c *Config) reportsTo(n Notify) bool {
	return slices.ContainsFunc(c.Schedules, func(s Schedule) bool {
		covers := func(cluster string) bool { return c.ScheduleCovers(s, cluster) }
		return s.Daily() && (len(n.Clusters) == 0 || slices.ContainsFunc(n.Clusters, covers))
	})
}

// Pings reports whether a schedule has a monitor to ping.
func (c *Config) Pings(schedule string) bool {
	return slices.ContainsFunc(c.Schedules, func(s Schedule) bool { return s.Name == schedule && s.Ping != "" })
}

// Mail is where and how mail is sent.
type Mail = mailurl.Mail

// Mail reads a URL such as smtps://USER:PASSWORD@HOST:PORT/?from=ADDRESS&to=ADDRESS,ADDRESS. ok is false if it isn't one of mail.
// The error doesn't show the URL.
func (n Notify) Mail() (m Mail, ok bool, err error) { return mailurl.Parse(n.URL.Reveal(), isHost) }

func (r *report) checkNotify(c *Config) {
	for i, n := range c.Notify {
		p := at("notify", i)
		r.checkName(p, "notify", n.Name)
		r.requireSecret(p+".url", n.URL, "")
		if what := problemOfTarget(n); what != "" {
			r.add(p+".url", "%s (the value isn't shown)", what)
		}
		for k, event := range n.On {
			r.oneOf(at(p+".on", k), event, events...)
		}
		r.checkClusterList(c, p+".clusters", n.Clusters)
	}
}

// problemOfTarget says what is wrong with a target's URL, without showing it.
func problemOfTarget(n Notify) string {
	_, isMail, err := n.Mail()
	if err != nil {
		return err.Error()
	}
	if isMail {
		return ""
	}

	u, err := url.Parse(n.URL.Reveal())
	if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !isLoopback(u.Hostname())) {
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
