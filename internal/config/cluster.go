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

// check checks the cluster at key.
func (c Cluster) check(r *report, key string) {
	c.checkKind(r, key)

	// The cluster needs no user if each of its hosts has one.
	hasHostWithoutUser := slices.ContainsFunc(c.Hosts, func(h Host) bool { return h.User == "" })
	needsUser := len(c.Hosts) == 0 || hasHostWithoutUser
	if needsUser || c.User != "" {
		r.required(key+".user", c.User)
		r.checkLogin(key+".user", c.User)
	}

	r.required(key+".known_hosts", c.KnownHosts)
	r.checkAddresses(key+".addresses", c.Addresses)
	c.checkNodes(r, key+".nodes")
	c.checkSharable(r, key)
	c.checkKeepOnHost(r, key+".backup.keep_on_host")
	r.checkEncrypt(key+".backup", c.Backup.AgeRecipients, c.Backup.Encrypt)
}

// checkSharable checks those optional keys of a cluster that the section `defaults` may also set for all clusters.
func (c Cluster) checkSharable(r *report, key string) {
	c.checkRoll(r, key+".roll")
	c.checkOS(r, key+".os")
	c.Stacks.check(r, key+".stacks")
	c.Approval.check(r, key+".approval")
	if c.RunAs != "" {
		r.checkLogin(key+".run_as", c.RunAs)
	}
	if !isKato(c.Kato) {
		r.add(key+".kato", "%s should be a clean absolute path such as /home/helion/bin/kato, or one word", shown(c.Kato))
	}

	r.oneOf(key+".generation", c.Generation, "auto", "als10", "als11", "als13")
	c.Bastions.check(r, key+".via")
	if !isRunsDir(c.RunsDir) {
		r.add(key+".runs_dir", "%s should be a clean path under the login user's home or an absolute one, of letters, digits and _./+@=-",
			shown(c.RunsDir))
	}
	if _, err := window.ParseZone(c.Zone); err != nil {
		r.add(key+".zone", "%v", err)
	}

	r.oneOf(key+".reads", c.Reads, ReadsPrivate, ReadsChannel)
	c.Access.check(r, key+".access")
	r.checkChannel(key+".channel", c.Channel)
	if c.Approvals != c.Channel { // The default of Approvals is Channel, which is checked already.
		r.checkChannel(key+".approvals", c.Approvals)
	}

	c.Backup.check(r, key+".backup")
	c.checkSources(r, key+".backup.sources")
	c.checkIgnore(r, key+".backup.ignore")
}

// checkFormerNames checks the key `formerly`, with which a renamed cluster keeps the records under its old name. No two clusters may claim
// the same former name. Another cluster may have that name now, because only the records in the store show whether that is right.
func (r *report) checkFormerNames(clusters []Cluster) {
	presentNameOf := map[string]string{} // The keys are the former names that were seen so far.
	for i, c := range clusters {
		key := at("clusters", i) + ".formerly"
		switch name := c.Formerly; {
		case name == "":
			continue
		case !nameForm().MatchString(name):
			r.add(key, "%s isn't a name: write the cluster's former one, such as prod", shown(name))
		case name == c.Name:
			r.add(key, "%s is still the name of a cluster in the config: remove this line", shown(name))
		case presentNameOf[name] != "":
			r.add(key, "%s is also the former name of %s: remove one of the two lines", shown(name), presentNameOf[name])
		}

		presentNameOf[c.Formerly] = c.Name
	}
}

// check checks a cluster's section `backup` at key: its directories, encryption keys, retention and limits.
func (b Backup) check(r *report, key string) {
	if b.Directory != "" && !isCleanPath(b.Directory) {
		r.add(key+".directory", "%s should be a clean absolute path, such as /mnt/nas", shown(b.Directory))
	}

	b.Fetch.check(r, key+".fetch")
	b.checkAge(r, key)
	b.Restic.check(r, key+".restic")
	for field, count := range reflect.ValueOf(b.Keep).Fields() {
		if count.CanInt() && count.Int() < 0 {
			r.add(key+".keep."+field.Tag.Get("koanf"), "%d is negative: write how many to keep, or 0", count.Int())
		}
	}

	if b.KeepOnHost != nil && *b.KeepOnHost < 1 {
		r.add(key+".keep_on_host", "%d is too few, because the newest backup always stays: write 1 or more, or remove this key",
			*b.KeepOnHost)
	}
	if b.MaxAge <= 0 {
		r.add(key+".max_age", "must be more than zero, such as 26h")
	}
	if b.Band <= 0 || b.Band > 1 {
		r.add(key+".band", "%v isn't a fraction of the usual size: write a number up to 1, such as 0.5", b.Band)
	}
	isPauseInRange := b.MaxPause >= time.Second && b.MaxPause <= time.Hour
	if b.MaxPause != 0 && !isPauseInRange {
		r.add(key+".max_pause", "must be between 1s and 1h, such as 15s. Write 0 for no locks and no pauses")
	}
	if b.MaxSize <= 0 {
		r.add(key+".max_size", "must be more than zero, such as 1TiB")
	}
}

// checkAddresses checks the map from the IP addresses of nodes to the host and port at which alsbot reaches each node.
func (r *report) checkAddresses(key string, addresses map[string]string) {
	for _, node := range slices.Sorted(maps.Keys(addresses)) {
		if _, err := netip.ParseAddr(node); err != nil {
			r.add(join(key, node), "%s isn't a node's IP address", shown(node))
		}
		r.checkHostPort(join(key, node), addresses[node])
	}
}

// checkNodes checks the list of the machines that an ALS cluster may report as its nodes. An entry is an IP address, a network or a name.
func (c Cluster) checkNodes(r *report, key string) {
	for i, entry := range c.Nodes {
		network, err := netip.ParsePrefix(entry)
		isNetwork := err == nil
		switch {
		case isNetwork && network != network.Masked():
			r.add(at(key, i), "%s should be a network, such as %s", shown(entry), network.Masked())
		case isNetwork && network.Addr().Is4In6(), !isNetwork && !isHost(entry):
			r.add(at(key, i), "%s should be an IP address, a network such as 10.0.0.0/24, or a host name", shown(entry))
		}
	}
}

func (r *report) checkLogin(key, name string) {
	if !hostform.IsUser(name) {
		r.add(key, "%s isn't a login name", shown(name))
	}
}

func (r *report) checkChannel(key, id string) {
	if id != "" && !channelForm().MatchString(id) {
		r.add(key, "%s isn't a channel ID (C…); Slack shows it at the end of the channel's details. Names don't work", shown(id))
	}
}

// isKato reports whether a text is a valid value of the key `kato`: one word, which the login shell looks up, or a clean path.
func isKato(kato string) bool {
	if strings.Contains(kato, "/") {
		return isCleanPath(kato)
	}
	return pathForm().MatchString(kato) && kato[0] != '-' && kato[0] != '.'
}

// isRunsDir reports whether dir is a valid value of runs_dir: a clean path that is absolute, or is below the home directory.
func isRunsDir(dir string) bool {
	if strings.HasPrefix(dir, "/") {
		return isCleanPath(dir) && dir != "/"
	}

	isWellFormed := pathForm().MatchString(dir) && path.Clean(dir) == dir && dir[0] != '-'
	isBelowHome := dir != "." && dir != ".." && !strings.HasPrefix(dir, "../")
	return isWellFormed && isBelowHome
}

// Now returns the present time in the cluster's zone.
func (c Cluster) Now() time.Time {
	zone, _ := time.LoadLocation(c.Zone) // The checks have already loaded the zone.
	return time.Now().In(cmp.Or(zone, time.UTC))
}
