package config

// FilesOnHost returns keep_on_host, or 0 if that isn't set.
func (b Backup) FilesOnHost() int {
	if b.KeepOnHost == nil {
		return 0
	}
	return *b.KeepOnHost
}

// KeepOnHostNow returns the keep_on_host that applies to a cluster, or 0. While the key of its copies may exist only on the alsbot host,
// no backup is left to those copies.
func (c *Config) KeepOnHostNow(cl Cluster) int {
	if c.Admin.KeysUnsaved && len(cl.Backup.AgeRecipients) > 0 {
		return 0
	}
	return cl.Backup.FilesOnHost()
}

// checkKeepOnHost checks what keep_on_host needs from the other keys. It is only for whole clusters, because `defaults` may leave those
// keys to them.
func (c Cluster) checkKeepOnHost(r *report, p string) {
	remove := "remove this key"
	if r.isInherited(p) {
		remove = "move this key to the clusters that need it"
	}

	switch {
	case c.Backup.FilesOnHost() < 1:
	case len(c.Backup.Fetch) == 0:
		r.add(p, "removes only files that have copies, and %s has no location for copies: set its backup.fetch, or %s", c.Name, remove)
	case c.Backup.Keep == Keep{}:
		r.add(p, "is a part of retention, which backup.keep turns off for %s: set a number there, such as daily: 7, or %s", c.Name, remove)
	}
}

// warnKeepOnHost warns of a missing key. That is no error, because only the service's environment may have the key.
func (c *Config) warnKeepOnHost(p string, cl Cluster) {
	if b := cl.Backup; b.FilesOnHost() > 0 && len(b.AgeRecipients) > 0 && b.AgeIdentity == "" {
		c.warnf("%s: removes nothing while alsbot can't read the encrypted copies of %s: set backup.age_identity", p, cl.Name)
	}
}
