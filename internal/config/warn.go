package config

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/user"
	"slices"
	"strings"
	"syscall"
	"time"

	"alsbot/internal/config/window"
	"alsbot/internal/machine"
	"alsbot/internal/text/shell"
)

// warnSources warns of the files and variables that the config came from.
func (c *Config) warnSources(r *reader, path string) {
	secrets := false
	c.eachSecret(func(key string, s Secret) {
		key = r.origin(key)
		hasOwnFile := r.isFromFile[key]
		setInConfigFile := strings.HasPrefix(r.places[key], path+":")
		secrets = secrets || s != "" && !hasOwnFile && setInConfigFile
	})

	c.warnFile(path, secrets)
	if r.shared != nil && r.shared.Scratch {
		c.warnf("defaults.scratch: lets rehearsals wipe every ALS cluster, also one that is added later: set it for each cluster instead")
	}

	for _, file := range slices.Sorted(maps.Keys(c.secretFiles)) {
		const hasSecrets = true
		c.warnFile(file, hasSecrets)
	}

	if names := strings.Join(r.emptyVariables, ", "); names != "" {
		c.warnf("environment: alsbot ignores %s, because they are empty. For an empty value, write it in the file", names)
	}
	if names := strings.Join(r.platformVariables, ", "); names != "" {
		c.warnf("environment: alsbot ignores %s, which a container platform set. "+
			"To remove them, set enableServiceLinks: false or rename the service", names)
	}
}

// warnNoAgent warns of clusters that have nothing to log in with. Only the bot sees its own
// environment, so its log has to say this.
func (c *Config) warnNoAgent(environ []string) {
	const agent = "SSH_AUTH_SOCK="
	if slices.ContainsFunc(environ, func(v string) bool { return strings.HasPrefix(v, agent) && v != agent }) {
		return
	}
	for i, cl := range c.Clusters {
		lacksKey := func(h Host) bool { return h.IdentityFile == "" && !h.Identities.namesKeys() }
		if cl.IdentityFile == "" && !cl.Identities.namesKeys() && (!cl.IsHosts() || slices.ContainsFunc(cl.Hosts, lacksKey)) {
			c.warnf("%s.identity_file: neither it nor SSH_AUTH_SOCK is set: alsbot can't log in to %s", at("clusters", i), cl.Name)
		}
	}
}

// warn collects settings that are odd but may be intended.
func (c *Config) warn() {
	c.eachSecret(c.warnSecret)
	if len(c.members()) == 0 && c.HasSlack() {
		c.warnf("access: no one can do anything until viewer, operator and approver name someone")
	}

	for i, cl := range c.Clusters {
		p := at("clusters", i)
		c.warnZone(p+".zone", cl.Zone)
		c.warnSharedMachines(i)
		if cl.Channel == "" && c.HasSlack() {
			c.warnf("%s.channel: isn't set: reports of %s can't be posted", p, cl.Name)
		}

		c.warnApproval(p, cl)
		c.warnKeepOnHost(p+".backup.keep_on_host", cl)
		if len(cl.Hosts) > machine.MaxHosts {
			c.warnf("%s.hosts: %s has %d hosts, and a roll takes up to %d: choose hosts with --node, or divide the cluster",
				p, cl.Name, len(cl.Hosts), machine.MaxHosts)
		}

		// Rehearsals wipe a scratch cluster. Without a list of allowed nodes, its core may name those of another cluster.
		if cl.Scratch && len(cl.Nodes) == 0 {
			c.warnf("%s.nodes: is empty: if %s was cloned from another cluster, a rehearsal could wipe that one", p, cl.Name)
		}
	}

	c.warnProcedures()
	c.warnWatch()
	if c.AnyApproval() && c.HasSlack() {
		c.warnUsers()
	}

	c.warnEffects("approval.effects", c.Approval.Effects)
	daily := slices.ContainsFunc(c.Schedules, Schedule.Daily)
	for i, s := range c.Schedules {
		if s.Report == ReportDaily && !daily {
			c.warnf("%s.report: successful runs of %s aren't reported, because no schedule has the command daily", at("schedules", i), s.Name)
		}
		if cl, _ := c.Cluster(s.Cluster); s.Timezone != cl.Zone {
			c.warnZone(at("schedules", i)+".timezone", s.Timezone)
		}
	}

	for i, n := range c.Notify {
		if len(n.On) == 0 {
			c.warnf("%s.on: is empty: %s gets no messages", at("notify", i), n.Name)
		}
		if slices.Contains(n.On, OnDaily) && !c.hasDailyReportFor(n) {
			c.warnf("%s.on: %s gets no daily report, because no schedule makes one for its clusters: "+
				`add {name: morning, cron: "0 8 * * *", command: daily} to schedules`, at("notify", i), n.Name)
		}
	}

	if u, err := url.Parse(c.S3.Endpoint); err == nil && u.Scheme == "http" && !isLoopback(u.Hostname()) {
		c.warnf("s3.endpoint: %s has no encryption: anyone on the network path can read archives that aren't encrypted", c.S3.Endpoint)
	}
	if host, _, _ := net.SplitHostPort(c.Admin.Listen); !isLoopback(host) {
		c.warnf("admin.listen: %s can be reached from other hosts, without encryption or password", c.Admin.Listen)
	}
}

// meant has the zones that people probably mean who write names without summer time.
var meant = map[string]string{"EST": "America/New_York", "MST": "America/Denver", "HST": "Pacific/Honolulu"}

// warnZone warns of a zone that is probably another one than was meant: Etc/GMT+2 is behind UTC.
func (c *Config) warnZone(path, name string) {
	probably := meant[name]
	if strings.HasPrefix(name, "Etc/GMT") {
		probably = strings.NewReplacer("+", "-", "-", "+").Replace(name)
	}
	if zone, err := window.ParseZone(name); err == nil && probably != "" && probably != name {
		c.warnf("%s: %s is UTC%s all year. If that's not what you mean, write %s", path, name, time.Now().In(zone).Format("-07:00"), probably)
	}
}

// warnUsers warns of local users who have no Slack identity, or whose identity may be another person's.
func (c *Config) warnUsers() {
	if len(c.Admin.Users) == 0 {
		c.warnf("admin.users: is empty: alsbot can't stop people from approving their own command-line requests in Slack. " +
			"Map each Unix user to a Slack user ID there")
	}
	if id := c.Admin.Users["root"]; id != "" {
		c.warnf("admin.users.root: everyone who logs in as root, and every service of root's, counts as %s: map the users who log in", id)
	}
}

func (c *Config) warnf(format string, args ...any) {
	c.Warnings = append(c.Warnings, fmt.Sprintf(format, args...))
}

// warnFile warns of a config file that others can read or change.
func (c *Config) warnFile(path string, secrets bool) {
	info, err := os.Stat(path)
	if path == "" || err != nil || !info.Mode().IsRegular() {
		return
	}
	if info.Mode().Perm()&0o022 != 0 {
		c.warnf("%s: others can change it and give themselves access: run chmod go-w %s", path, shell.Names(path))
	}
	if info.Mode().Perm()&0o004 != 0 && secrets {
		c.warnf("%s: everyone on this host can read it, and it has secrets in it: run %s", path, closingCommand(path, info))
	}
}

// serviceGroup returns the ID of the group that alsbot's package makes for its service, or "".
func serviceGroup() string {
	group, err := user.LookupGroup("alsbot")
	if err != nil {
		return ""
	}
	return group.Gid
}

// closingCommand returns the command that hides a file from other users. The service reads a file of root's only through its group.
func closingCommand(path string, info os.FileInfo) string {
	owner, hasOwner := info.Sys().(*syscall.Stat_t)
	if group := serviceGroup(); hasOwner && owner.Uid == 0 && group != "" && group != fmt.Sprint(owner.Gid) {
		return fmt.Sprintf("sudo chgrp alsbot %s && sudo chmod g+r,o-rwx %[1]s", shell.Names(path))
	}
	return "chmod o-rwx " + shell.Names(path)
}

// Maskable is how many characters a secret needs to be masked wherever it is shown: a
// shorter one would be found in many words.
const Maskable = 6

// tokenPrefixes show tokens that were swapped.
var tokenPrefixes = map[string]string{"slack.app_token": "xapp-", "slack.bot_token": "xoxb-"}

func (c *Config) warnSecret(key string, s Secret) {
	if s != "" && !strings.HasPrefix(s.Reveal(), tokenPrefixes[key]) {
		c.warnf("%s: doesn't begin with %s: Slack will probably refuse it", key, tokenPrefixes[key])
	}
	if s != "" && len(s) < Maskable {
		c.warnf("%s: has fewer than %d characters, so alsbot can't mask it in messages and output", key, Maskable)
	}
}

// members returns everyone whom a list of access names.
func (c *Config) members() []string {
	all := slices.Concat(c.Access.Viewer, c.Access.Operator, c.Access.Approver)
	for _, cl := range c.Clusters {
		all = append(all, slices.Concat(cl.Access.Viewer, cl.Access.Operator, cl.Access.Approver)...)
	}
	return all
}
