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

// DefaultSourceDirectory is where hosts keep the backups of their sources, unless backup.directory is set.
const DefaultSourceDirectory = "/var/backups/alsbot"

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

// byKind returns the databases, paths or projects that the entry lists, by kind. It omits the kinds whose key isn't set.
func (s Source) byKind() map[source.Kind][]string {
	namesByKind := map[source.Kind][]string{
		source.PostgreSQL: s.PostgreSQL,
		source.MariaDB:    s.MariaDB,
		source.MySQL:      s.MySQL,
		source.Paths:      s.Paths,
		source.Compose:    s.Compose,
	}
	maps.DeleteFunc(namesByKind, func(_ source.Kind, names []string) bool { return len(names) == 0 })
	return namesByKind
}

// Resolved returns the entry in the form that operations use. The word "all" becomes nil, and paths are clean, sorted and distinct.
func (s Source) Resolved() source.Source {
	nilIfAll := func(words []string) []string {
		if slices.Equal(words, []string{onAll}) {
			return nil
		}
		return words
	}

	resolved := source.Source{
		Kind:        source.Paths,
		Exclude:     s.Exclude,
		On:          nilIfAll(s.On),
		Container:   s.Container,
		SkipShares:  s.SkipShares,
		Incremental: s.Incremental,
	}
	for kind, names := range s.byKind() {
		if kind != source.Paths {
			resolved.Kind, resolved.Names = kind, nilIfAll(names)
			return resolved
		}
	}

	for _, name := range s.Paths {
		resolved.Names = append(resolved.Names, path.Clean(name))
	}

	slices.Sort(resolved.Names)
	resolved.Names = slices.Compact(resolved.Names)
	return resolved
}

// completeSources gives each cluster that lists databases or paths in backup.sources the default backup.directory, if it has none.
// It also removes the sources that an ALS cluster inherited from `defaults`, because only plain hosts can have them.
func (r *report) completeSources(c *Config) {
	for i := range c.Clusters {
		backup := &c.Clusters[i].Backup
		if !c.Clusters[i].IsHosts() && r.isInherited(at("clusters", i)+".backup.sources") {
			backup.Sources = nil
		}
		if len(backup.Sources) > 0 {
			backup.Directory = cmp.Or(backup.Directory, DefaultSourceDirectory)
		}
	}
}

// checkSources checks backup.sources, the list at listKey of the databases, paths and Compose projects that plain hosts back up.
func (c Cluster) checkSources(r *report, listKey string) {
	if len(c.Backup.Sources) > 0 && !c.IsHosts() {
		r.add(listKey, "is only for clusters with `kind: hosts`: remove it. On ALS, `export cluster` takes the backup")
		return
	}

	known := c.knownSelectors()
	for i, s := range c.Backup.Sources {
		c.checkSource(r, at(listKey, i), s, known)
	}

	// A series is one thing that is backed up on one host, such as a database.
	if least := c.leastSeries(); least > source.MaxSeries {
		r.warn(listKey, "has at least %d series, and `backup` takes at most %d: divide the cluster", least, source.MaxSeries)
	}
}

// checkSource checks the entry of backup.sources at key, which names some databases, paths or Compose projects to back up.
func (c Cluster) checkSource(r *report, key string, s Source, known selectorSet) {
	if len(s.byKind()) != 1 {
		r.add(key, "needs exactly one of postgresql, mariadb, mysql, paths and compose: write it like {postgresql: all} or {paths: [/etc]}")
	}

	for kind, names := range s.byKind() {
		// Only the kinds of databases have servers.
		if kind.HasServers() {
			r.checkDatabases(key+"."+string(kind), names, s.Exclude)
		}
	}

	r.checkContainer(key+".container", s)
	r.checkStacks(key+".compose", s.Compose)
	if s.SkipShares && len(s.Paths) == 0 {
		r.add(key+".skip_shares", "is only for paths: remove it. A stack's shares always stay out")
	}
	if s.Incremental && len(s.Paths)+len(s.Compose) == 0 {
		r.add(key+".incremental", "is only for paths and compose: remove it. A database gets a full dump")
	}

	for i, name := range s.Paths {
		r.checkSourcePath(at(key+".paths", i), name, c.Backup.Directory)
	}

	for i, pattern := range s.Exclude {
		patternKey := at(key+".exclude", i)
		if _, err := path.Match(pattern, ""); err != nil || !isSourceName(pattern) {
			r.add(patternKey, `%s isn't a pattern: write it like "*.log"`, shown(pattern))
		}
		r.warnOfPattern(patternKey, pattern)
	}

	if len(c.Hosts) > 0 && !slices.Equal(s.On, []string{onAll}) { // `defaults` has no hosts.
		c.checkNodeSelectors(r, key+".on", s.On, known)
	}
}

var containerID = form(`^([0-9a-f]{12}|[0-9a-f]{64})$`)

// checkContainer checks the key `container` of a source, which names the Docker container of a database server.
func (r *report) checkContainer(key string, s Source) {
	switch {
	case s.Container == "":
	case len(s.Compose) > 0:
		r.add(key, "is only for databases: remove it. A stack's database containers are found each night")
	case len(s.Paths) > 0:
		r.add(key, "is only for databases: remove it, and list the volume's path on the host, as `backups` offers it")
	case !source.IsContainerName(s.Container):
		r.add(key, "%s isn't the name of a container: write one name as `docker ps` shows it, such as shop-db-1", shown(s.Container))
	case containerID().MatchString(s.Container):
		r.warn(key, "looks like an ID, and alsbot finds a container only by its name: write the name that `docker ps` shows")
	}
}

// checkStacks checks the key `compose` of a source, which lists projects of Docker Compose, or is the one word "all".
func (r *report) checkStacks(key string, names []string) {
	if slices.Contains(names, onAll) && len(names) > 1 {
		r.add(key, "has `all` beside names: write only all, or only the names")
	}

	for i, name := range names {
		probablyMeansAll := slices.Contains([]string{onAll, "true", "yes", "1"}, strings.ToLower(name))
		switch {
		case !source.IsContainerName(name):
			r.add(at(key, i), "%s isn't the name of a project: write all, or names as `docker compose ls` shows them", shown(name))
		case name != onAll && probablyMeansAll:
			r.warn(at(key, i), "names one project called %s: for all projects, write all", shown(name))
		}
	}
}

// leastSeries counts the things that the config names to back up (series), such as one database on one host. The cluster may have more,
// because the databases and projects that "all" stands for are known only on the hosts.
func (c Cluster) leastSeries() (count int) {
	var sources []source.Source
	for _, entry := range c.Backup.Sources {
		sources = append(sources, entry.Resolved())
	}

	index := source.IndexOf(sources)
	for _, host := range c.Hosts {
		count += leastSeriesOfHost(index.On(host.Name, host.Roles))
	}
	return count
}

// leastSeriesOfHost counts the distinct things that the sources of one host name (series), such as a database or a set of paths.
// It is a lower bound, because only the host knows which databases "all" stands for.
func leastSeriesOfHost(sources []source.Source) int {
	names := map[string]bool{}
	for _, s := range sources {
		for _, part := range s.Named() {
			names[part.Name()] = true
		}
		if s.Kind.HasServers() { // The accounts of a database server are a series of their own.
			accounts := source.Part{Kind: s.Kind, Server: source.ServerIn(s.Container), Accounts: true}
			names[accounts.Name()] = true
		}
	}

	return len(names)
}

// warnOfList warns of a single value that contains commas, and so was probably meant as a list. It reports whether it warned.
func (r *report) warnOfList(key, value string) bool {
	parts := listSeparator().Split(value, -1)
	if len(parts) <= 1 {
		return false
	}

	for i, part := range parts {
		parts[i] = strconv.Quote(part)
	}
	r.warn(key, "is one value with a comma in it: for several, write [%s]", strings.Join(parts, ", "))
	return true
}

var listSeparator = form(` *, *`)

// warnOfPattern warns of a pattern in `exclude` that probably doesn't match what was meant: it contains commas, or begins with ./.
func (r *report) warnOfPattern(key, pattern string) {
	if r.warnOfList(key, pattern) {
		return
	}
	if rest, ok := strings.CutPrefix(pattern, "./"); ok {
		r.warn(key, "begins with ./ and matches nothing: write %s, or the file's absolute path", strconv.Quote(rest))
	}
}

// isSourceName reports whether a text can name a database or a path: it isn't empty, and contains no control character.
func isSourceName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, unicode.IsControl)
}

// checkDatabases checks a source's list of databases at key, which has names or the one word "all". exclude is the source's `exclude`.
func (r *report) checkDatabases(key string, names, exclude []string) {
	switch isAll := slices.Contains(names, onAll); {
	case isAll && len(names) > 1:
		r.add(key, "has `all` beside names: write only all, or only the names")
	case !isAll && len(names) > 0 && len(exclude) > 0:
		r.add(key, "lists its databases, so exclude has no use: remove exclude, or write all")
	}

	for i, name := range names {
		if !isSourceName(name) {
			r.add(at(key, i), "%s isn't the name of a database: write it on one line", shown(name))
		}

		probablyMeansAll := strings.EqualFold(name, onAll) || slices.Contains([]string{"*", "%", "true", "yes", "1"}, strings.ToLower(name))
		switch {
		case name == onAll:
		case r.warnOfList(at(key, i), name): // One warning is enough.
		case probablyMeansAll:
			r.warn(at(key, i), "names one database called %s: for all databases, write all", shown(name))
		case strings.Contains(name, "*"):
			r.warn(at(key, i), "is no pattern, and names one database called %s: write each name, or all with exclude", shown(name))
		}
	}
}

// checkSourcePath checks one path that a source backs up. backupDir is backup.directory, which must not contain the path.
func (r *report) checkSourcePath(key, name, backupDir string) {
	switch clean := path.Clean(name); {
	case !path.IsAbs(name) || !isSourceName(name):
		r.add(key, "%s should be an absolute path, such as /var/www", shown(name))
	case clean == "/":
		r.add(key, "would include /proc and every mounted disk: list the directories, such as [/etc, /home]")
	case backupDir != "" && strings.HasPrefix(clean+"/", backupDir+"/"):
		r.add(key, "%s is in the directory that holds the backups: remove it, or change backup.directory", shown(name))
	case r.warnOfList(key, name): // One warning is enough.
	case strings.ContainsAny(name, "*?"):
		upToWildcard := name[:strings.IndexAny(name, "*?")+1]
		r.warn(key, "is no pattern, and names one path with that character: write each path, or %s with exclude", path.Dir(upToWildcard))
	}
}
