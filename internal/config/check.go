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

// maxSocketPath is how many bytes Linux accepts as the path of a socket.
const maxSocketPath = 107

// check reports every value that isn't allowed. If several checks of one key fail, only the first is reported.
func (r *report) check(c *Config) {
	if c.HasSlack() {
		c.Slack.check(r)
	}
	if c.Slack.Mode == "http" {
		r.checkListenAddress("http.listen", c.HTTP.Listen)
	}

	r.checkListenAddress("admin.listen", c.Admin.Listen)
	r.required("admin.socket", c.Admin.Socket)
	if n := len(c.Admin.Socket); n > maxSocketPath {
		r.add("admin.socket", "has %d bytes, and a socket path can have at most %d: use a shorter one, such as /run/alsbot/alsbot.sock", n,
			maxSocketPath)
	}

	c.Store.check(r)
	r.checkS3(c)
	r.checkLocalUsers("admin.users", c.Admin.Users)
	c.Access.check(r, "access")
	r.checkApproval(c)
	if len(c.Clusters) == 0 {
		r.add("clusters", "there is none: alsbot needs at least one cluster")
	}

	clusterNames := make([]string, 0, len(c.Clusters))
	for i, cl := range c.Clusters {
		key := at("clusters", i)
		r.checkName(key, "clusters", cl.Name)
		clusterNames = append(clusterNames, cl.Name)
		cl.check(r, key)
		cl.checkIncremental(r, key+".backup", c.S3)
	}

	r.checkFormerNames(c.Clusters)
	r.checkGroups(c, clusterNames)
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
		s.check(r, at("schedules", i), c, clusterNames)
	}
}

// check checks the section `slack`: the tokens that its mode needs, the slash command, and the URL of the API.
func (s Slack) check(r *report) {
	r.oneOf("slack.mode", s.Mode, "socket", "http")
	because := ""
	if r.slackKey != "slack" { // The config has no section `slack`, so the message names the key that needs the tokens.
		because = ", because " + r.origin(r.slackKey) + " needs Slack"
	}

	r.requireSecret("slack.bot_token", s.BotToken, because)
	switch s.Mode {
	case "socket":
		r.requireSecret("slack.app_token", s.AppToken, " in socket mode")
	case "http":
		r.requireSecret("slack.signing_secret", s.SigningSecret, " in http mode")
	}

	r.match("slack.command", s.Command, commandForm,
		"isn't a slash command: use a slash and up to 31 lower-case letters, digits, - or _, such as /als")

	u, err := url.Parse(s.APIURL)
	switch {
	case err != nil || !isBaseURL(u):
		r.add("slack.api_url", "%s isn't a URL: write it like https://slack.com/api/", shown(s.APIURL))
	case !isSecureURL(u):
		r.add("slack.api_url", "%s should begin with https:// (http:// only to this host)", shown(s.APIURL))
	case !strings.HasSuffix(u.Path, "/"):
		r.add("slack.api_url", "%s should end in /", shown(s.APIURL))
	}
}

// isBaseURL reports whether a URL has a host, but no login, query or fragment.
func isBaseURL(u *url.URL) bool {
	return u.Host != "" && u.User == nil && u.RawQuery == "" && u.Fragment == ""
}

// isSecureURL reports whether a URL uses HTTPS, or uses HTTP to the alsbot host itself.
func isSecureURL(u *url.URL) bool {
	if u.Scheme == "http" {
		return isLoopback(u.Hostname())
	}
	return u.Scheme == "https"
}

// isLoopback reports whether host is the alsbot host itself.
func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}

// check checks the section `store`, which says where alsbot keeps its own records.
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

// checkLocalUsers checks the map from local users to Slack user IDs. It removes the names that stand for unidentified users.
func (r *report) checkLocalUsers(key string, users map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(users)) {
		r.match(join(key, name), users[name], userForm, "isn't a Slack user ID (U… or W…)")
		if strings.HasPrefix(name, "(") { // A name such as "(unknown account)" stands for anyone whom alsbot can't identify.
			r.warn(join(key, name), "isn't a user on this host, so alsbot ignores it")
			delete(users, name)
		} else if !accountForm().MatchString(name) {
			r.warn(join(key, name), "doesn't look like a user on this host: write the name that `id -un` prints")
		}
	}
}

func (a Access) check(r *report, key string) {
	r.checkMemberIDs(key+".viewer", a.Viewer)
	r.checkMemberIDs(key+".operator", a.Operator)
	r.checkMemberIDs(key+".approver", a.Approver)
}

// checkMemberIDs checks that each element of a list is a Slack user ID, a user group's ID, or "*".
func (r *report) checkMemberIDs(key string, ids []string) {
	for i, id := range ids {
		if id != "*" && !memberForm().MatchString(id) {
			r.add(at(key, i), `%s is neither a Slack user ID (U… or W…), nor a user group's (S…), nor "*" for everyone`, shown(id))
		}
	}
}

// check checks the schedule at key. clusters contains the names of all clusters.
func (s Schedule) check(r *report, key string, c *Config, clusters []string) {
	r.checkName(key, "schedules", s.Name)
	r.checkChannel(key+".channel", s.Channel)
	r.oneOf(key+".report", s.Report, ReportChannel, ReportDaily, ReportBoth, ReportChanges)
	groups := slices.Sorted(maps.Keys(c.Groups))
	_, isGroup := c.Group(s.Cluster)
	coversSeveralClusters := s.Cluster == "" || isGroup

	switch {
	// A report on several clusters has no cluster's channel to fall back on.
	case s.Daily() && coversSeveralClusters:
		if c.HasSlack() {
			r.required(key+".channel", s.Channel)
		}
	case s.Cluster == "":
		r.add(key+".cluster", "is required, except for the command daily")
	case isGroup || slices.Contains(clusters, s.Cluster): // The name is known.
	case len(groups) > 0:
		r.add(key+".cluster", "%s is neither a cluster nor a group%s; the groups are: %s", shown(s.Cluster),
			suggest(s.Cluster, slices.Concat(clusters, groups)), strings.Join(groups, ", "))
	default:
		r.checkClusterName(key+".cluster", s.Cluster, clusters)
	}

	if strings.TrimSpace(s.Command) == "" {
		r.add(key+".command", `is required, such as "export cluster"`)
	}
	if _, err := window.ParseZone(s.Timezone); err != nil {
		r.add(key+".timezone", "%v", err)
	}

	r.checkCron(key+".cron", s.Cron)
	s.checkPing(r, key+".ping")
}

// The checks below are shared by several keys.

// match reports a value that doesn't match a regular expression. complaint is the clause that follows the value in the message.
func (r *report) match(key, value string, form func() *regexp.Regexp, complaint string) {
	if !form().MatchString(value) {
		r.add(key, "%s %s", shown(value), complaint)
	}
}

// unique reports a value that an earlier call has already passed for the same list. list is any text that identifies the list.
func (r *report) unique(key, list, value string) {
	entry := [2]string{list, value}
	if r.listed[entry] {
		r.add(key, "%s appears twice", shown(value))
	}
	r.listed[entry] = true
}

const notAName = "isn't a name: use up to 64 lower-case letters, digits, dots, - and _, with a letter or digit first"

// checkName checks that the name of the list element at key has the usual form, and is unique in the list.
func (r *report) checkName(key, list, name string) {
	r.match(key+".name", name, nameForm, notAName)
	r.unique(key+".name", list, name)
}

// checkClusterName reports a name that isn't among the configured clusters. If there are no clusters at all, it reports nothing,
// because that mistake is already reported.
func (r *report) checkClusterName(key, name string, clusters []string) {
	if len(clusters) > 0 && !slices.Contains(clusters, name) {
		r.add(key, "%s isn't configured%s; the clusters are: %s", shown(name), suggest(name, clusters), strings.Join(clusters, ", "))
	}
}

func (r *report) required(key, value string) {
	if value == "" {
		r.add(key, "is required")
	}
}

// requireSecret reports a secret that isn't set. when is a clause that follows "is required", such as " in socket mode", or is empty.
func (r *report) requireSecret(key string, value Secret, when string) {
	if value == "" {
		r.add(key, "is required%s; set it in the file or, better, in %s", when, envName(key))
	}
}

// oneOf reports a value that isn't among the choices, and suggests the nearest choice.
func (r *report) oneOf(key, value string, choices ...string) {
	if !slices.Contains(choices, value) {
		r.add(key, "%s should be one of %s%s", shown(value), strings.Join(choices, ", "), suggest(value, choices))
	}
}

// checkListenAddress checks an address to listen on. Without a host, it means all addresses.
func (r *report) checkListenAddress(key, addr string) {
	host, port, err := net.SplitHostPort(addr)
	const lowestPort = 0 // With port 0, the system chooses a free port.
	isValidHost := host == "" || isHost(host)
	if err != nil || !isPort(port, lowestPort) || !isValidHost {
		r.add(key, "%s isn't an address to listen on: write it like 127.0.0.1:8080", shown(addr))
	}
}

// checkHostPort checks an address to dial.
func (r *report) checkHostPort(key, addr string) {
	if !isHostPort(addr) {
		r.add(key, "%s should be a host and a port, such as 10.0.0.10:22", shown(addr))
	}
}

func isHostPort(addr string) bool {
	host, port, err := net.SplitHostPort(addr)
	const lowestPort = 1
	return err == nil && isPort(port, lowestPort) && isHost(host)
}

// isHost reports whether a text is an IP address or has the form of a host name.
func isHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || hostForm().MatchString(host)
}

func isPort(port string, lowest uint64) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n >= lowest
}

// isCleanPath reports whether file is an absolute path without . and .. parts or doubled slashes, and has only the characters
// that pathForm allows.
func isCleanPath(file string) bool {
	return strings.HasPrefix(file, "/") && path.Clean(file) == file && pathForm().MatchString(file)
}
