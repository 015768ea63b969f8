package config

import (
	"maps"
	"net"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/config/window"
)

var (
	nameForm    = form(`^[a-z0-9][a-z0-9._-]{0,63}$`)
	commandForm = form(`^/[a-z0-9_-]{1,31}$`)
	memberForm  = form(`^[UWS][A-Z0-9]{2,}$`)
	userForm    = form(`^[UW][A-Z0-9]{2,}$`)
	accountForm = form(`^([^\s:,=()]+|uid [0-9]+)$`)
	channelForm = form(`^[CGD][A-Z0-9]{2,}$`)
	hostForm    = form(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?$`)
	pathForm    = form(`^[A-Za-z0-9_./+@=-]+$`)
)

// socketMost is how many bytes Linux takes as the path of a socket.
const socketMost = 107

// check reports every value that isn't allowed. Of several checks of one key, the first that fails counts.
func (r *report) check(c *Config) {
	if c.HasSlack() {
		c.Slack.check(r)
	}
	if c.Slack.Mode == "http" {
		r.listen("http.listen", c.HTTP.Listen)
	}

	r.listen("admin.listen", c.Admin.Listen)
	r.required("admin.socket", c.Admin.Socket)
	if n := len(c.Admin.Socket); n > socketMost {
		r.add("admin.socket", "has %d bytes, and a socket path can have at most %d: use a shorter one, such as /run/alsbot/alsbot.sock", n,
			socketMost)
	}

	c.Store.check(r)
	r.checkS3(c)
	r.users("admin.users", c.Admin.Users)
	c.Access.check(r, "access")
	r.checkApproval(c)
	if len(c.Clusters) == 0 {
		r.add("clusters", "there is none: alsbot needs at least one cluster")
	}

	names := make([]string, 0, len(c.Clusters))
	for i, cl := range c.Clusters {
		p := at("clusters", i)
		r.name(p, "clusters", cl.Name)
		names = append(names, cl.Name)
		cl.check(r, p)
		cl.checkIncremental(r, p+".backup", c.S3)
	}

	r.checkFormerNames(c.Clusters)
	r.checkGroups(c, names)
	c.Monitoring.NewRelic.check(r, "monitoring.newrelic")
	for i, f := range c.Freezes {
		r.checkFreeze(c, f, at("freezes", i))
	}

	r.checkNotices(c)
	r.checkNotify(c)
	c.Watch.check(r)
	r.checkDelegates(c)
	r.checkProcedures(c)
	r.checkHooks(c)
	r.oneOf("log.format", c.Log.Format, "text", "json")
	for i, s := range c.Schedules {
		s.check(r, at("schedules", i), c, names)
	}
}

func (s Slack) check(r *report) {
	r.oneOf("slack.mode", s.Mode, "socket", "http")
	because := ""
	if r.slackKey != "slack" {
		because = ", because " + r.origin(r.slackKey) + " needs Slack"
	}

	r.secret("slack.bot_token", s.BotToken, because)
	switch s.Mode {
	case "socket":
		r.secret("slack.app_token", s.AppToken, " in socket mode")
	case "http":
		r.secret("slack.signing_secret", s.SigningSecret, " in http mode")
	}

	r.match("slack.command", s.Command, commandForm,
		"isn't a slash command: use a slash and up to 31 lower-case letters, digits, - or _, such as /als")
	u, err := url.Parse(s.APIURL)
	switch {
	case err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "":
		r.add("slack.api_url", "%s isn't a URL: write it like https://slack.com/api/", shown(s.APIURL))
	case u.Scheme != "https" && (u.Scheme != "http" || !loopback(u.Hostname())):
		r.add("slack.api_url", "%s should begin with https:// (http:// only to this host)", shown(s.APIURL))
	case !strings.HasSuffix(u.Path, "/"):
		r.add("slack.api_url", "%s should end in /", shown(s.APIURL))
	}
}

// loopback reports whether host is the alsbot host itself.
func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

func (s Store) check(r *report) {
	r.oneOf("store.engine", s.Engine, "bolt", "etcd")
	r.required("store.path", s.Path)
	s.Etcd.check(r, s.Engine == "etcd")
	s.checkOutput(r)
	s.Snapshots.check(r)
	if s.KeepRuns <= 0 {
		r.add("store.keep_runs", "must be more than zero, such as 90d")
	}
}

// users checks the map from local users to Slack user IDs. It removes the names that stand for unidentified users.
func (r *report) users(p string, users map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(users)) {
		r.match(join(p, name), users[name], userForm, "isn't a Slack user ID (U… or W…)")
		if strings.HasPrefix(name, "(") { // A name such as "(unknown account)" stands for anyone whom alsbot can't identify.
			r.warn(join(p, name), "isn't a user on this host, so alsbot ignores it")
			delete(users, name)
		} else if !accountForm().MatchString(name) {
			r.warn(join(p, name), "doesn't look like a user on this host: write the name that `id -un` prints")
		}
	}
}

func (a Access) check(r *report, p string) {
	r.ids(p+".viewer", a.Viewer)
	r.ids(p+".operator", a.Operator)
	r.ids(p+".approver", a.Approver)
}

// ids checks that each element of a list is a Slack user ID, a user group's ID, or "*".
func (r *report) ids(p string, ids []string) {
	for i, id := range ids {
		if id != "*" && !memberForm().MatchString(id) {
			r.add(at(p, i), `%s is neither a Slack user ID (U… or W…), nor a user group's (S…), nor "*" for everyone`, shown(id))
		}
	}
}

func (s Schedule) check(r *report, p string, c *Config, clusters []string) {
	r.name(p, "schedules", s.Name)
	r.channel(p+".channel", s.Channel)
	r.oneOf(p+".report", s.Report, ReportChannel, ReportDaily, ReportBoth, ReportChanges)
	groups := slices.Sorted(maps.Keys(c.Groups))

	switch _, isGroup := c.Group(s.Cluster); {
	// A report on several clusters has no cluster's channel to fall back on.
	case s.Daily() && (s.Cluster == "" || isGroup):
		if c.HasSlack() {
			r.required(p+".channel", s.Channel)
		}
	case s.Cluster == "":
		r.add(p+".cluster", "is required, except for the command daily")
	case isGroup || slices.Contains(clusters, s.Cluster):
	case len(groups) > 0:
		r.add(p+".cluster", "%s is neither a cluster nor a group%s; the groups are: %s", shown(s.Cluster),
			suggest(s.Cluster, slices.Concat(clusters, groups)), strings.Join(groups, ", "))
	default:
		r.cluster(p+".cluster", s.Cluster, clusters)
	}

	if strings.TrimSpace(s.Command) == "" {
		r.add(p+".command", `is required, such as "export cluster"`)
	}
	if _, err := window.ParseZone(s.Timezone); err != nil {
		r.add(p+".timezone", "%v", err)
	}

	r.cron(p+".cron", s.Cron)
	s.checkPing(r, p+".ping")
}

// The checks below are shared by several keys.

// match checks that a value has a form. complaint is the clause that follows the value in the message.
func (r *report) match(p, value string, form func() *regexp.Regexp, complaint string) {
	if !form().MatchString(value) {
		r.add(p, "%s %s", shown(value), complaint)
	}
}

// unique checks that no value before it in a list is the same.
func (r *report) unique(p, list, value string) {
	if r.listed[[2]string{list, value}] {
		r.add(p, "%s appears twice", shown(value))
	}
	r.listed[[2]string{list, value}] = true
}

const notAName = "isn't a name: use up to 64 lower-case letters, digits, dots, - and _, with a letter or digit first"

// name checks that the name of a list's element has the usual form, and is unique in the list.
func (r *report) name(p, list, name string) {
	r.match(p+".name", name, nameForm, notAName)
	r.unique(p+".name", list, name)
}

// cluster checks the name of a cluster. With no clusters at all, that problem is
// already reported.
func (r *report) cluster(p, name string, clusters []string) {
	if len(clusters) > 0 && !slices.Contains(clusters, name) {
		r.add(p, "%s isn't configured%s; the clusters are: %s", shown(name), suggest(name, clusters), strings.Join(clusters, ", "))
	}
}

func (r *report) required(p, value string) {
	if value == "" {
		r.add(p, "is required")
	}
}

func (r *report) secret(p string, value Secret, when string) {
	if value == "" {
		r.add(p, "is required%s; set it in the file or, better, in %s", when, envName(p))
	}
}

func (r *report) oneOf(p, value string, words ...string) {
	if !slices.Contains(words, value) {
		r.add(p, "%s should be one of %s%s", shown(value), strings.Join(words, ", "), suggest(value, words))
	}
}

// listen checks an address to listen on. Without a host it means all
// addresses.
func (r *report) listen(p, addr string) {
	host, port, err := net.SplitHostPort(addr)
	const lowestPort = 0 // With port 0, the system chooses a free port.
	if err != nil || !isPort(port, lowestPort) || host != "" && !isHost(host) {
		r.add(p, "%s isn't an address to listen on: write it like 127.0.0.1:8080", shown(addr))
	}
}

// hostPort checks an address to dial.
func (r *report) hostPort(p, addr string) {
	if !isHostPort(addr) {
		r.add(p, "%s should be a host and a port, such as 10.0.0.10:22", shown(addr))
	}
}

func isHostPort(addr string) bool {
	host, port, err := net.SplitHostPort(addr)
	const lowestPort = 1
	return err == nil && isPort(port, lowestPort) && isHost(host)
}

func isHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || hostForm().MatchString(host)
}

func isPort(port string, least uint64) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n >= least
}

// isClean reports whether p is an absolute path without . and .. parts or
// doubled slashes.
func isClean(p string) bool {
	return strings.HasPrefix(p, "/") && path.Clean(p) == p && pathForm().MatchString(p)
}
