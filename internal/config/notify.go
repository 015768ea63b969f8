package config

import (
	"net/netip"
	"net/url"
	"slices"

	"alsbot/internal/config/mailurl"
)

// Notify is a target for notifications outside Slack: a webhook or mail addresses.
type Notify struct {
	Name     string   `koanf:"name"`
	URL      Secret   `koanf:"url"`      // URL is https://… for a webhook, and smtps://… or smtp://… for mail: see Mail.
	On       []string `koanf:"on"`       // On lists the events that the target receives.
	Clusters []string `koanf:"clusters"` // An empty list means all clusters.
}

// The events that a target can receive. The end of a run is an event too, if Notify.On lists its final state.
const (
	OnMissed    = "missed"     // a schedule missed its time
	OnOverdue   = "overdue"    // a cluster's last verified backup is too old
	OnSlackAway = "slack_away" // Slack can't be reached

	OnUnreachable = "unreachable" // a cluster's core can't be reached
	OnRolesDown   = "roles_down"  // roles of a cluster don't run

	OnDaily = "daily" // a schedule made the daily report
)

var (
	defaultEvents = []string{"failed", "lost", "unconfirmed", OnMissed, OnOverdue, OnSlackAway, OnUnreachable, OnRolesDown, onProblem}
	events        = append(slices.Clone(defaultEvents), OnDaily)
)

// onProblem is the event for all problems that have no event of their own.
const onProblem = "problem"

// Notified returns the names of the webhooks and mail targets that receive an event, such as "failed", on a cluster. An empty cluster
// matches all clusters, and an empty event matches any event.
func (c *Config) Notified(event, cluster string) (names []string) {
	for _, n := range c.Notify {
		receivesEvent := slices.Contains(n.On, event)
		if event == "" {
			receivesEvent = len(n.On) > 0
		}

		coversCluster := cluster == "" || len(n.Clusters) == 0 || slices.Contains(n.Clusters, cluster)
		if receivesEvent && coversCluster {
			names = append(names, n.Name)
		}
	}
	return names
}

// hasDailyReportFor reports whether a schedule makes a daily report on one of the clusters that a webhook or mail target covers.
func (c *Config) hasDailyReportFor(target Notify) bool {
	for _, s := range c.Schedules {
		if !s.Daily() {
			continue
		}

		isCovered := func(cluster string) bool { return c.ScheduleCovers(s, cluster) }
		// An empty list means all clusters.
		if len(target.Clusters) == 0 || slices.ContainsFunc(target.Clusters, isCovered) {
			return true
		}
	}

	return false
}

// Pings reports whether a schedule has a monitor to ping.
func (c *Config) Pings(schedule string) bool {
	return slices.ContainsFunc(c.Schedules, func(s Schedule) bool { return s.Name == schedule && s.Ping != "" })
}

// Mail is where and how mail is sent.
type Mail = mailurl.Mail

// Mail parses the target's URL, such as smtps://USER:PASSWORD@HOST:PORT/?from=ADDRESS&to=ADDRESS,ADDRESS. ok is false if the URL isn't
// for mail. The error doesn't show the URL.
func (n Notify) Mail() (m Mail, ok bool, err error) { return mailurl.Parse(n.URL.Reveal(), isHost) }

// checkNotify checks the list `notify`, whose entries are the webhooks and mail addresses that get notifications outside Slack.
func (r *report) checkNotify(c *Config) {
	for i, n := range c.Notify {
		key := at("notify", i)
		r.checkName(key, "notify", n.Name)
		r.requireSecret(key+".url", n.URL, "")
		if problem := problemOfTarget(n); problem != "" {
			r.add(key+".url", "%s (the value isn't shown)", problem)
		}
		for k, event := range n.On {
			r.oneOf(at(key+".on", k), event, events...)
		}
		r.checkClusterList(c, key+".clusters", n.Clusters)
	}
}

// problemOfTarget says what is wrong with the URL of a webhook or mail target, without showing the URL. It returns "" if the URL is valid.
func problemOfTarget(n Notify) string {
	_, isMail, err := n.Mail()
	if err != nil {
		return err.Error()
	}
	if isMail {
		return ""
	}

	u, err := url.Parse(n.URL.Reveal())
	if err != nil || u.Host == "" || !isSecureURL(u) {
		return "should begin with https:// for a webhook (http:// only to this host), or with smtps:// or smtp:// for mail"
	}
	return ""
}

// checkPing checks that a schedule's ping URL uses HTTPS, and has a private IP address only if ping_private allows that.
func (s Schedule) checkPing(r *report, key string) {
	if s.Ping == "" {
		return
	}

	u, err := url.Parse(s.Ping.Reveal())
	if err != nil || u.Host == "" || u.Scheme != "https" {
		r.add(key, "should be a URL that begins with https:// (the value isn't shown)")
		return
	}

	ip, err := netip.ParseAddr(u.Hostname())
	isPrivateIP := err == nil && !IsPublic(ip)
	if isPrivateIP && !s.PingPrivate {
		r.add(key, "leads to %s, an address of your own network: to allow that, set ping_private: true", ip)
	}
}

// internalNetworks lists internal networks that netip doesn't call private: carrier-grade NAT, and the ranges that a gateway translates
// to any IPv4 address.
var internalNetworks = []netip.Prefix{
	netip.MustParsePrefix("100.64.0.0/10"),
	netip.MustParsePrefix("64:ff9b::/96"),
	netip.MustParsePrefix("64:ff9b:1::/48"),
	netip.MustParsePrefix("2002::/16"),
}

// IsPublic reports whether an address is on the internet, not on this host or in a private network.
func IsPublic(ip netip.Addr) bool {
	ip = ip.Unmap()
	if !ip.IsGlobalUnicast() || ip.IsPrivate() {
		return false
	}

	containsIP := func(network netip.Prefix) bool { return network.Contains(ip.WithZone("")) }
	return !slices.ContainsFunc(internalNetworks, containsIP)
}
