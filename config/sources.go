package config

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"
)

// defaultSourceDirectory is where hosts keep the backups of their sources, unless backup.directory is set.
const defaultSourceDirectory = "/var/backups/alsbot"

// Source is one entry of backup.sources. Exactly one of its first three keys is set. Each key also takes one value without a list.
type Source struct {
	PostgreSQL []string `koanf:"postgresql"` // The one word "all" stands for all databases.
	MariaDB    []string `koanf:"mariadb"`
	Paths      []string `koanf:"paths"`
	Exclude    []string `koanf:"exclude"`
	On         []string `koanf:"on"`
}

// completeSources gives a cluster with sources its directory. An ALS cluster inherits no sources from `defaults`.
func (r *report) completeSources(c *Config) {
	for i := range c.Clusters {
		backup := &c.Clusters[i].Backup
		if !c.Clusters[i].IsHosts() && r.isInherited(at("clusters", i)+".backup.sources") {
			backup.Sources = nil
		}
		if len(backup.Sources) > 0 {
			backup.Directory = cmp.Or(backup.Directory, defaultSourceDirectory)
		}
	}
}

func (c Cluster) checkSources(r *report, list string) {
	if len(c.Backup.Sources) > 0 && !c.IsHosts() {
		r.add(list, "is only for clusters with `kind: hosts`: remove it. On ALS, `export cluster` takes the backup")
		return
	}
	for i, s := range c.Backup.Sources {
		p := at(list, i)
		if min(len(s.PostgreSQL), 1)+min(len(s.MariaDB), 1)+min(len(s.Paths), 1) != 1 {
			r.add(p, "needs exactly one of postgresql, mariadb and paths: write it like {postgresql: all} or {paths: [/etc]}")
		}
		r.checkDatabases(p+".postgresql", s.PostgreSQL, s.Exclude)
		r.checkDatabases(p+".mariadb", s.MariaDB, s.Exclude)
		for k, one := range s.Paths {
			r.checkSourcePath(at(p+".paths", k), one, c.Backup.Directory)
		}
		for k, pattern := range s.Exclude {
			if _, err := path.Match(pattern, ""); err != nil || !isSourceName(pattern) {
				r.add(at(p+".exclude", k), `%s isn't a pattern: write it like "*.log"`, shown(pattern))
			}
		}
		if len(c.Hosts) > 0 && !slices.Equal(s.On, []string{onAll}) { // `defaults` has no hosts.
			c.checkFor(r, p+".on", s.On)
		}
	}
}

func isSourceName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, unicode.IsControl)
}

func (r *report) checkDatabases(p string, names, exclude []string) {
	switch isAll := slices.Contains(names, onAll); {
	case isAll && len(names) > 1:
		r.add(p, "has `all` beside names: write only all, or only the names")
	case !isAll && len(names) > 0 && len(exclude) > 0:
		r.add(p, "lists its databases, so exclude has no use: remove exclude, or write all")
	}
	for i, name := range names {
		if !isSourceName(name) {
			r.add(at(p, i), "%s isn't the name of a database: write it on one line", shown(name))
		}
	}
}

func (r *report) checkSourcePath(p, name, directory string) {
	switch clean := path.Clean(name); {
	case !path.IsAbs(name) || !isSourceName(name):
		r.add(p, "%s should be an absolute path, such as /var/www", shown(name))
	case clean == "/":
		r.add(p, "would include /proc and every mounted disk: list the directories, such as [/etc, /home]")
	case directory != "" && strings.HasPrefix(clean+"/", directory+"/"):
		r.add(p, "%s is in the directory that holds the backups: remove it, or change backup.directory", shown(name))
	}
}
