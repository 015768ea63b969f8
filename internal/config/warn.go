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

// warnOfFilesAndVariables warns of what the config was read from: files with loose permissions, variables that were ignored, and
// `scratch` in the section `defaults`. path is the config file.
func (c *Config) warnOfFilesAndVariables(r *reader, path string) {
	configHasSecrets := false
	c.eachSecret(func(key string, s Secret) {
		key = r.origin(key)
		hasOwnFile := r.isFromFile[key]
		setInConfigFile := strings.HasPrefix(r.places[key], path+":")
		if s != "" && setInConfigFile && !hasOwnFile {
			configHasSecrets = true
		}
	})

	c.warnFile(path, configHasSecrets)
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

// warnNoAgent warns of clusters that have no SSH key to log in with, if there is no SSH agent either. Only the running bot sees its own
// environment, so the warning has to appear in its log.
func (c *Config) warnNoAgent(environ []string) {
	const agentPrefix = "SSH_AUTH_SOCK="
	namesAgent := func(variable string) bool { return strings.HasPrefix(variable, agentPrefix) && variable != agentPrefix }
	if slices.ContainsFunc(environ, namesAgent) {
		return
	}

	lacksKey := func(h Host) bool { return h.IdentityFile == "" && !h.Identities.namesKeys() }
	for i, cl := range c.Clusters {
		hasKey := cl.IdentityFile != "" || cl.Identities.namesKeys()
		needsKey := !cl.IsHosts() || slices.ContainsFunc(cl.Hosts, lacksKey)
		if needsKey && !hasKey {
			c.warnf("%s.identity_file: neither it nor SSH_AUTH_SOCK is set: alsbot can't log in to %s", at("clusters", i), cl.Name)
		}
	}
}

// warnOfOddSettings adds a warning for each setting that is odd, but may be intended.
func (c *Config) warnOfOddSettings() {
	c.eachSecret(c.warnSecret)
	if len(c.members()) == 0 && c.HasSlack() {
		c.warnf("access: no one can do anything until viewer, operator and approver name someone")
	}

	for i := range c.Clusters {
		c.warnCluster(i)
	}

	c.warnProcedures()
	c.warnWatch()
	if c.AnyApproval() && c.HasSlack() {
		c.warnUsers()
	}

	c.warnEffects("approval.effects", c.Approval.Effects)
	c.warnSchedules()
	c.warnNotify()
	c.warnUnencrypted()
}

// warnCluster warns of the odd settings of the cluster at index i.
func (c *Config) warnCluster(i int) {
	cl := c.Clusters[i]
	key := at("clusters", i)
	c.warnZone(key+".zone", cl.Zone)
	c.warnSharedMachines(i)
	if cl.Channel == "" && c.HasSlack() {
		c.warnf("%s.channel: isn't set: reports of %s can't be posted", key, cl.Name)
	}

	c.warnApproval(key, cl)
	c.warnKeepOnHost(key+".backup.keep_on_host", cl)
	if len(cl.Hosts) > machine.MaxHosts {
		c.warnf("%s.hosts: %s has %d hosts, and a roll takes up to %d: choose hosts with --node, or divide the cluster",
			key, cl.Name, len(cl.Hosts), machine.MaxHosts)
	}

	// Rehearsals wipe a scratch cluster. Without a list of allowed nodes, its core may name the nodes of another cluster.
	if cl.Scratch && len(cl.Nodes) == 0 {
		c.warnf("%s.nodes: is empty: if %s was cloned from another cluster, a rehearsal could wipe that one", key, cl.Name)
	}
}

// warnSchedules warns of schedules that leave their successes to a daily report that no schedule makes. It also warns of time zones that
// are probably not the intended ones.
func (c *Config) warnSchedules() {
	hasDailyReport := slices.ContainsFunc(c.Schedules, Schedule.Daily)
	for i, s := range c.Schedules {
		if s.Report == ReportDaily && !hasDailyReport {
			c.warnf("%s.report: successful runs of %s aren't reported, because no schedule has the command daily", at("schedules", i), s.Name)
		}
		if cl, _ := c.Cluster(s.Cluster); s.Timezone != cl.Zone { // warnCluster has checked the cluster's zone.
			c.warnZone(at("schedules", i)+".timezone", s.Timezone)
		}
	}
}

// warnNotify warns of webhooks and mail targets that receive no events, or wait for a daily report that no schedule makes.
func (c *Config) warnNotify() {
	for i, n := range c.Notify {
		if len(n.On) == 0 {
			c.warnf("%s.on: is empty: %s gets no messages", at("notify", i), n.Name)
		}
		if slices.Contains(n.On, OnDaily) && !c.hasDailyReportFor(n) {
			c.warnf("%s.on: %s gets no daily report, because no schedule makes one for its clusters: "+
				`add {name: morning, cron: "0 8 * * *", command: daily} to schedules`, at("notify", i), n.Name)
		}
	}
}

// warnUnencrypted warns if alsbot reaches S3 on another host without encryption, or if other hosts can reach the admin listener.
func (c *Config) warnUnencrypted() {
	if u, err := url.Parse(c.S3.Endpoint); err == nil && u.Scheme == "http" && !isLoopback(u.Hostname()) {
		c.warnf("s3.endpoint: %s has no encryption: anyone on the network path can read archives that aren't encrypted", c.S3.Endpoint)
	}
	if host, _, _ := net.SplitHostPort(c.Admin.Listen); !isLoopback(host) {
		c.warnf("admin.listen: %s can be reached from other hosts, without encryption or password", c.Admin.Listen)
	}
}

// intendedZones maps the names of zones without summer time to the zones that people probably mean by them.
var intendedZones = map[string]string{"EST": "America/New_York", "MST": "America/Denver", "HST": "Pacific/Honolulu"}

// warnZone warns of a time zone that is probably not the intended one. EST has no summer time, and the sign in Etc/GMT+2 is reversed:
// that zone is behind UTC.
func (c *Config) warnZone(path, name string) {
	intended := intendedZones[name]
	if strings.HasPrefix(name, "Etc/GMT") {
		intended = strings.NewReplacer("+", "-", "-", "+").Replace(name)
	}
	if intended == "" || intended == name {
		return
	}

	zone, err := window.ParseZone(name)
	if err != nil {
		return // The checks report an unknown zone.
	}
	offset := time.Now().In(zone).Format("-07:00")
	c.warnf("%s: %s is UTC%s all year. If that's not what you mean, write %s", path, name, offset, intended)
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

// warnFile warns of a file of the config that other users can change, or that contains secrets and that everyone can read.
func (c *Config) warnFile(path string, hasSecrets bool) {
	info, err := os.Stat(path)
	if path == "" || err != nil || !info.Mode().IsRegular() {
		return
	}

	const (
		writableByGroupOrOthers = 0o022
		readableByOthers        = 0o004
	)
	if info.Mode().Perm()&writableByGroupOrOthers != 0 {
		c.warnf("%s: others can change it and give themselves access: run chmod go-w %s", path, shell.Names(path))
	}
	if info.Mode().Perm()&readableByOthers != 0 && hasSecrets {
		c.warnf("%s: everyone on this host can read it, and it has secrets in it: run %s", path, commandToHideFile(path, info))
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

// commandToHideFile returns the shell command that makes a file unreadable for other users. The service can read a file that root owns
// only through the file's group, so the command also sets that group if necessary.
func commandToHideFile(path string, info os.FileInfo) string {
	owner, hasOwner := info.Sys().(*syscall.Stat_t)
	isOwnedByRoot := hasOwner && owner.Uid == 0
	group := serviceGroup()
	if isOwnedByRoot && group != "" && group != fmt.Sprint(owner.Gid) {
		return fmt.Sprintf("sudo chgrp alsbot %s && sudo chmod g+r,o-rwx %[1]s", shell.Names(path))
	}
	return "chmod o-rwx " + shell.Names(path)
}

// Maskable is how many characters a secret needs, so that it is masked wherever it is shown. A shorter secret would be found in
// many words.
const Maskable = 6

// tokenPrefixes contains how each of Slack's tokens begins, by key. They reveal tokens that were swapped.
var tokenPrefixes = map[string]string{"slack.app_token": "xapp-", "slack.bot_token": "xoxb-"}

// warnSecret warns of a Slack token with the wrong prefix, and of any secret that is too short to be masked.
func (c *Config) warnSecret(key string, s Secret) {
	if s != "" && !strings.HasPrefix(s.Reveal(), tokenPrefixes[key]) {
		c.warnf("%s: doesn't begin with %s: Slack will probably refuse it", key, tokenPrefixes[key])
	}
	if s != "" && len(s) < Maskable {
		c.warnf("%s: has fewer than %d characters, so alsbot can't mask it in messages and output", key, Maskable)
	}
}

// members returns the entries of all lists of viewers, operators and approvers, both the general lists and those of the clusters.
func (c *Config) members() []string {
	ids := slices.Concat(c.Access.Viewer, c.Access.Operator, c.Access.Approver)
	for _, cl := range c.Clusters {
		ids = append(ids, slices.Concat(cl.Access.Viewer, cl.Access.Operator, cl.Access.Approver)...)
	}
	return ids
}
