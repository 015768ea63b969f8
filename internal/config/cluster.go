package config

import (
	"cmp"
	"maps"
	"net/netip"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config/window"
	"alsbot/internal/text/hostform"
)

func (c Cluster) check(r *report, p string) {
	c.checkKind(r, p)
	if c.User != "" || len(c.Hosts) == 0 || slices.ContainsFunc(c.Hosts, func(h Host) bool { return h.User == "" }) {
		r.required(p+".user", c.User)
		r.login(p+".user", c.User)
	}

	r.required(p+".known_hosts", c.KnownHosts)
	r.addresses(p+".addresses", c.Addresses)
	c.checkNodes(r, p+".nodes")
	c.checkSharable(r, p)
	c.checkKeepOnHost(r, p+".backup.keep_on_host")
	r.checkEncrypt(p+".backup", c.Backup.AgeRecipients, c.Backup.Encrypt)
}

// checkSharable checks the optional keys that `defaults` may have too.
func (c Cluster) checkSharable(r *report, p string) {
	c.checkRoll(r, p+".roll")
	c.checkOS(r, p+".os")
	c.Approval.check(r, p+".approval")
	if c.RunAs != "" {
		r.login(p+".run_as", c.RunAs)
	}
	if !isKato(c.Kato) {
		r.add(p+".kato", "%s should be a clean absolute path such as /home/helion/bin/kato, or one word", shown(c.Kato))
	}

	r.oneOf(p+".generation", c.Generation, "auto", "als10", "als11", "als13")
	c.Bastions.check(r, p+".via")
	if !isRunsDir(c.RunsDir) {
		r.add(p+".runs_dir", "%s should be a clean path under the login user's home or an absolute one, of letters, digits and _./+@=-",
			shown(c.RunsDir))
	}
	if _, err := window.ParseZone(c.Zone); err != nil {
		r.add(p+".zone", "%v", err)
	}

	r.oneOf(p+".reads", c.Reads, ReadsPrivate, ReadsChannel)
	c.Access.check(r, p+".access")
	r.channel(p+".channel", c.Channel)
	if c.Approvals != c.Channel { // The default of Approvals is Channel, which is checked already.
		r.channel(p+".approvals", c.Approvals)
	}

	c.Backup.check(r, p+".backup")
	c.checkSources(r, p+".backup.sources")
	c.checkIgnore(r, p+".backup.ignore")
}

// checkFormerNames checks that what is on record under a former name belongs to one cluster. Another cluster
// may have taken that name: only the records tell whether that is right.
func (r *report) checkFormerNames(all []Cluster) {
	before := map[string]string{}
	for i, c := range all {
		p := at("clusters", i) + ".formerly"
		switch name := c.Formerly; {
		case name == "":
			continue
		case !nameForm().MatchString(name):
			r.add(p, "%s isn't a name: write the cluster's former one, such as prod", shown(name))
		case name == c.Name:
			r.add(p, "%s is still the name of a cluster in the config: remove this line", shown(name))
		case before[name] != "":
			r.add(p, "%s is also the former name of %s: remove one of the two lines", shown(name), before[name])
		}

		before[c.Formerly] = c.Name
	}
}

func (b Backup) check(r *report, p string) {
	if b.Directory != "" && !isClean(b.Directory) {
		r.add(p+".directory", "%s should be a clean absolute path, such as /mnt/nas", shown(b.Directory))
	}

	b.Fetch.check(r, p+".fetch")
	b.checkAge(r, p)
	b.Restic.check(r, p+".restic")
	for f, n := range reflect.ValueOf(b.Keep).Fields() {
		if n.CanInt() && n.Int() < 0 {
			r.add(p+".keep."+f.Tag.Get("koanf"), "%d is negative: write how many to keep, or 0", n.Int())
		}
	}

	if b.KeepOnHost != nil && *b.KeepOnHost < 1 {
		r.add(p+".keep_on_host", "%d is too few, because the newest backup always stays: write 1 or more, or remove this key", *b.KeepOnHost)
	}
	if b.MaxAge <= 0 {
		r.add(p+".max_age", "must be more than zero, such as 26h")
	}
	if b.Band <= 0 || b.Band > 1 {
		r.add(p+".band", "%v isn't a fraction of the usual size: write a number up to 1, such as 0.5", b.Band)
	}
	if b.MaxPause != 0 && (b.MaxPause < time.Second || b.MaxPause > time.Hour) {
		r.add(p+".max_pause", "must be between 1s and 1h, such as 15s. Write 0 for no locks and no pauses")
	}
	if b.MaxSize <= 0 {
		r.add(p+".max_size", "must be more than zero, such as 1TiB")
	}
}

func (r *report) addresses(p string, addresses map[string]string) {
	for _, node := range slices.Sorted(maps.Keys(addresses)) {
		if _, err := netip.ParseAddr(node); err != nil {
			r.add(join(p, node), "%s isn't a node's IP address", shown(node))
		}
		r.hostPort(join(p, node), addresses[node])
	}
}

// checkNodes checks which nodes a cluster's core may name.
func (c Cluster) checkNodes(r *report, p string) {
	for i, entry := range c.Nodes {
		network, err := netip.ParsePrefix(entry)
		switch {
		case err == nil && network != network.Masked():
			r.add(at(p, i), "%s should be a network, such as %s", shown(entry), network.Masked())
		case err == nil && network.Addr().Is4In6(), err != nil && !isHost(entry):
			r.add(at(p, i), "%s should be an IP address, a network such as 10.0.0.0/24, or a host name", shown(entry))
		}
	}
}

func (r *report) login(p, name string) {
	if !hostform.IsUser(name) {
		r.add(p, "%s isn't a login name", shown(name))
	}
}

func (r *report) channel(p, id string) {
	if id != "" && !channelForm().MatchString(id) {
		r.add(p, "%s isn't a channel ID (C…); Slack shows it at the end of the channel's details. Names don't work", shown(id))
	}
}

// isKato allows one word, which the login shell looks up, or a clean path.
func isKato(kato string) bool {
	if strings.Contains(kato, "/") {
		return isClean(kato)
	}
	return pathForm().MatchString(kato) && kato[0] != '-' && kato[0] != '.'
}

// isRunsDir allows a clean path, absolute or below the home directory.
func isRunsDir(dir string) bool {
	if strings.HasPrefix(dir, "/") {
		return isClean(dir) && dir != "/"
	}
	return pathForm().MatchString(dir) && path.Clean(dir) == dir && dir[0] != '-' &&
		dir != "." && dir != ".." && !strings.HasPrefix(dir, "../")
}

// Now returns the present time in the cluster's zone.
func (c Cluster) Now() time.Time {
	zone, _ := time.LoadLocation(c.Zone) // The checks have already loaded the zone.
	return time.Now().In(cmp.Or(zone, time.UTC))
}
