package config

import (
	"path"
	"strings"

	"alsbot/internal/model/coverage"
)

// checkIgnore checks backup.ignore.
func (c Cluster) checkIgnore(r *report, list string) {
	if len(c.Backup.Ignore) > 0 && c.Core != "" && !r.isInherited(list) {
		r.warn(list, "has no effect, because it is only for clusters with `kind: hosts`: remove it")
		return
	}

	for i, entry := range c.Backup.Ignore {
		p := at(list, i)
		host, pattern := coverage.SplitEntry(entry)
		_, isListed := c.Host(host)
		switch _, err := path.Match(pattern, ""); {
		case err != nil, !isSourceName(pattern), pattern == "/":
			r.add(p, "%s names no data: write a path such as /srv/cache, or the name of a database, a container or a volume", shown(entry))
		case r.warnOfList(p, entry):
		case host != "" && !isListed && len(c.Hosts) > 0 && !r.isInherited(list):
			r.warn(p, "has no effect, because the cluster has no host %s: correct the name before the colon", shown(host))
		case strings.Contains(pattern, "/") && !strings.ContainsAny(pattern[:1], "/*0123456789"):
			r.warn(p, "matches no directory: write an absolute path")
		}
	}
}
