package recovery

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
)

// This file reads the names that alsbot has given to files.

var (
	// The groups are the beginning, what stands between, the time, the mark of a suspect file, and the extension.
	copyName = regexp.MustCompile(`^(helion-export|alsbot-backup)-([\w.-]+)-(\d{8}T\d{6}Z)(?:-before-[a-z0-9]+)?` +
		`((?:-[a-z0-9]{10})?\.suspect)?(\.[A-Za-z0-9]{1,16})(?:\.age)?$`)
	endsInID = regexp.MustCompile(`^(.+)-([a-z0-9]{10})$`)
	// This is what follows the host in the name of a source's file. The groups are the slug of the series, and the run.
	sourceName = regexp.MustCompile(`^([a-z0-9_-]*)-[0-9a-f]{8}-([a-z0-9]{10})(?:\.dump|\.sql|\.sql\.gz|\.tgz|\.restic)$`)
)

// parsed is what the name of a copy, or of an export, shows.
type parsed struct {
	cluster    string
	id         string // id is "" in the usual name of an export.
	host, slug string // 1.3.0 has put neither into names.
	at         time.Time
	isSuspect  bool
	isExport   bool
	// isBeforeRestore is true for the export that a restore has made first.
	isBeforeRestore bool
}

func parseCopyName(cfg *config.Config, name string) (n parsed, ok bool) {
	m := copyName.FindStringSubmatch(name)
	if m == nil {
		return n, false
	}

	at, err := time.Parse(archives.ExportTime, m[3])
	n = parsed{at: at, isSuspect: m[4] != "", isExport: m[1] == "helion-export" && m[5] == ".tgz"}
	n.isBeforeRestore = strings.Contains(name, m[3]+"-"+backups.BeforeRestore)
	if err != nil || !offsite.IsPast(at) {
		return parsed{}, false
	}

	about := m[2]
	if _, isCluster := cfg.Cluster(about); !isCluster && endsInID.MatchString(about) {
		parts := endsInID.FindStringSubmatch(about)
		about, n.id = parts[1], parts[2]
	}

	// Clusters and hosts may have dashes in their names, so the config says where each ends. The longest names win.
	for end := len(about); end > 0; end = strings.LastIndexByte(about[:end], '-') {
		c, isCluster := cfg.Cluster(about[:end])
		rest := strings.TrimPrefix(about[end:], "-")
		n.host, n.slug = cutHost(c, rest)
		if isCluster && (rest == "" || n.host != "") && (c.IsHosts() || m[1] == "helion-export") {
			n.cluster = c.Name
			n.isExport = n.isExport && !c.IsHosts()
			return n, true
		}
	}

	return parsed{}, false
}

// cutHost returns the cluster's host with which a name begins, and the rest of the name.
func cutHost(c config.Cluster, name string) (host, rest string) {
	hosts := c.HostNames()
	for end := strings.LastIndexByte(name, '-'); end > 0; end = strings.LastIndexByte(name[:end], '-') {
		if slices.Contains(hosts, name[:end]) {
			return name[:end], name[end+1:]
		}
	}
	return "", ""
}
