package config

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"alsbot/internal/model/source"
)

// defaultSourceDirectory is where hosts keep the backups of their sources, unless backup.directory is set.
const defaultSourceDirectory = "/var/backups/alsbot"

// Source is one entry of backup.sources. Exactly one of its first five keys is set. Each key also takes one value without a list.
type Source struct {
	PostgreSQL []string `koanf:"postgresql"` // The one word "all" stands for all databases.
	MariaDB    []string `koanf:"mariadb"`
	MySQL      []string `koanf:"mysql"`
	Paths      []string `koanf:"paths"`
	Compose    []string `koanf:"compose" json:",omitempty"` // The one word "all" stands for all projects of Docker Compose.
	Exclude    []string `koanf:"exclude"`
	On         []string `koanf:"on"`
	// Container is the name of the Docker container in which the database server runs.
	Container string `koanf:"container" json:",omitempty"`
	// SkipShares keeps the mounts of file servers below the paths out of the archive.
	SkipShares bool `koanf:"skip_shares" json:",omitempty"`
	// Incremental sends the files to the repository of backup.restic.
	Incremental bool `koanf:"incremental" json:",omitempty"`
}

// byKind returns the names of the keys that are set.
func (s Source) byKind() map[source.Kind][]string {
	all := map[source.Kind][]string{source.PostgreSQL: s.PostgreSQL, source.MariaDB: s.MariaDB, source.MySQL: s.MySQL,
		source.Paths: s.Paths, source.Compose: s.Compose}
	maps.DeleteFunc(all, func(_ source.Kind, names []string) bool { return len(names) == 0 })
	return all
}

// Resolved returns the entry as operations take it.
func (s Source) Resolved() source.Source {
	unlessAll := func(words []string) []string {
		if slices.Equal(words, []string{onAll}) {
			return nil
		}
		return words
	}

	one := source.Source{Kind: source.Paths, Exclude: s.Exclude, On: unlessAll(s.On), Container: s.Container, SkipShares: s.SkipShares,
		Incremental: s.Incremental}
	for kind, names := range s.byKind() {
		if kind != source.Paths {
			one.Kind, one.Names = kind, unlessAll(names)
			return one
		}
	}

	for _, name := range s.Paths {
		one.Names = append(one.Names, path.Clean(name))
	}

	slices.Sort(one.Names)
	one.Names = slices.Compact(one.Names)
	return one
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
		if len(s.byKind()) != 1 {
			r.add(p, "needs exactly one of postgresql, mariadb, mysql, paths and compose: write it like {postgresql: all} or {paths: [/etc]}")
		}

		for kind, names := range s.byKind() {
			if kind.HasServers() {
				r.checkDatabases(p+"."+string(kind), names, s.Exclude)
			}
		}

		r.checkContainer(p+".container", s)
		r.checkStacks(p+".compose", s.Compose)
		if s.SkipShares && len(s.Paths) == 0 {
			r.add(p+".skip_shares", "is only for paths: remove it. A stack's shares always stay out")
		}
		if s.Incremental && len(s.Paths)+len(s.Compose) == 0 {
			r.add(p+".incremental", "is only for paths and compose: remove it. A database gets a full dump")
		}

		for k, one := range s.Paths {
			r.checkSourcePath(at(p+".paths", k), one, c.Backup.Directory)
		}

		for k, pattern := range s.Exclude {
			if _, err := path.Match(pattern, ""); err != nil || !isSourceName(pattern) {
				r.add(at(p+".exclude", k), `%s isn't a pattern: write it like "*.log"`, shown(pattern))
			}
			r.warnOfPattern(at(p+".exclude", k), pattern)
		}

		if len(c.Hosts) > 0 && !slices.Equal(s.On, []string{onAll}) { // `defaults` has no hosts.
			c.checkFor(r, p+".on", s.On)
		}
	}

	if least := c.leastSeries(); least > source.MaxSeries {
		r.warn(list, "has at least %d series, and `backup` takes at most %d: divide the cluster", least, source.MaxSeries)
	}
}

var containerID = form(`^([0-9a-f]{12}|[0-9a-f]{64})$`)

func (r *report) checkContainer(p string, s Source) {
	switch {
	case s.Container == "":
	case len(s.Compose) > 0:
		r.add(p, "is only for databases: remove it. A stack's database containers are found each night")
	case len(s.Paths) > 0:
		r.add(p, "is only for databases: remove it, and list the volume's path on the host, as `backups` offers it")
	case !source.IsContainerName(s.Container):
		r.add(p, "%s isn't the name of a container: write one name as `docker ps` shows it, such as shop-db-1", shown(s.Container))
	case containerID().MatchString(s.Container):
		r.warn(p, "looks like an ID, and alsbot finds a container only by its name: write the name that `docker ps` shows")
	}
}

func (r *report) checkStacks(p string, names []string) {
	if slices.Contains(names, onAll) && len(names) > 1 {
		r.add(p, "has `all` beside names: write only all, or only the names")
	}

	for i, name := range names {
		switch {
		case !source.IsContainerName(name):
			r.add(at(p, i), "%s isn't the name of a project: write all, or names as `docker compose ls` shows them", shown(name))
		case name != onAll && slices.Contains([]string{onAll, "true", "yes", "1"}, strings.ToLower(name)):
			r.warn(at(p, i), "names one project called %s: for all projects, write all", shown(name))
		}
	}
}

// leastSeries counts the series that the config alone tells.
func (c Cluster) leastSeries() (count int) {
	for _, h := range c.Hosts {
		names := map[string]bool{}
		for _, entry := range c.Backup.Sources {
			if s := entry.Resolved(); s.IsOn(h.Name, h.Roles) {
				for _, part := range append(s.Named(), source.Part{Kind: s.Kind, Server: source.ServerIn(s.Container), Accounts: true}) {
					if s.Kind.HasServers() || !part.Accounts {
						names[part.Name()] = true
					}
				}
			}
		}

		count += len(names)
	}

	return count
}

// warnOfList warns of one value that has several, with commas between them. It reports whether it has warned.
func (r *report) warnOfList(p, value string) bool {
	parts := listSeparator().Split(value, -1)
	for i, part := range parts {
		parts[i] = strconv.Quote(part)
	}
	if len(parts) > 1 {
		r.warn(p, "is one value with a comma in it: for several, write [%s]", strings.Join(parts, ", "))
	}
	return len(parts) > 1
}

var listSeparator = form(` *, *`)

func (r *report) warnOfPattern(p, pattern string) {
	if rest, ok := strings.CutPrefix(pattern, "./"); !r.warnOfList(p, pattern) && ok {
		r.warn(p, "begins with ./ and matches nothing: write %s, or the file's absolute path", strconv.Quote(rest))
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
		switch {
		case name == onAll, r.warnOfList(at(p, i), name):
		case strings.EqualFold(name, onAll), slices.Contains([]string{"*", "%", "true", "yes", "1"}, strings.ToLower(name)):
			r.warn(at(p, i), "names one database called %s: for all databases, write all", shown(name))
		case strings.Contains(name, "*"):
			r.warn(at(p, i), "is no pattern, and names one database called %s: write each name, or all with exclude", shown(name))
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
	case r.warnOfList(p, name):
	case strings.ContainsAny(name, "*?"):
		r.warn(p, "is no pattern, and names one path with that character: write each path, or %s with exclude",
			path.Dir(name[:strings.IndexAny(name, "*?")+1]))
	}
}
