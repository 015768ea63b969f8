package hostbackup

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
)

// This file decides which of a host's facts stand for data.

const (
	postgreSQL = string(source.PostgreSQL)
	mariaDB    = string(source.MariaDB)
	mySQL      = string(source.MySQL)
)

// rehearsalPrefix begins the names of the throw-away containers.
const rehearsalPrefix = "alsbot-rehearsal-"

var productOfProcess = map[string]string{
	"postgres": postgreSQL, "postmaster": postgreSQL, "mariadbd": mariaDB, "mysqld": mySQL,
	"mongod": coverage.MongoDB, "redis-server": coverage.Redis, "valkey-server": coverage.Redis,
}

// productOfImage recognizes a container in which no server runs at the moment.
var productOfImage = map[string]string{
	"postgres": postgreSQL, "postgresql": postgreSQL, "postgis": postgreSQL, "pgvector": postgreSQL, "timescaledb": postgreSQL,
	"mariadb": mariaDB, "mysql": mySQL, "mysql-server": mySQL, "percona-server": mySQL,
	"mongo": coverage.MongoDB, "mongodb": coverage.MongoDB, "redis": coverage.Redis, "valkey": coverage.Redis,
}

var (
	// usualDataTarget matches the directories in which the well-known images keep their data.
	usualDataTarget = regexp.MustCompile(`^/(var/lib/(postgresql(/data)?|mysql)|data(/db|/configdb)?|bitnami/.*)$`)
	// ofSystem matches the paths that containers mount to watch or to use their host.
	ofSystem = regexp.MustCompile(`^/(var|var/lib|var/lib/docker(/volumes|/containers)?|usr|etc/(timezone|localtime|hosts|resolv\.conf))?$|` +
		`^/(proc|sys|dev|run|tmp|boot|snap|var/(log|cache|tmp)|(usr/)?(s?bin|lib(32|64|exec)?)|usr/(share|src))(/|$)`)
	// tooOld matches the images of servers that no source can dump.
	tooOld            = regexp.MustCompile(`(^|/)(mysql(-server)?:5|mariadb:(5|10\.[0-3]))\b`)
	ofAnonymousVolume = regexp.MustCompile(`/[0-9a-f]{64}/_data$`)
)

// addServers adds the databases of the servers that alsbot can reach with the host's own programs, and of the containers
// that it has logged in to.
func (f *facts) addServers() {
	// pg_upgradecluster leaves a retired server beside the new one.
	hasSuccessor := slices.ContainsFunc(f.host.serversOf(source.PostgreSQL, ""), func(s server) bool { return !s.retired })
	for i, s := range f.host.servers {
		store := f.stores[i]
		directory := f.Real(store.directory)
		f.addLive(directory)
		isRunning := f.claimProcesses(s, directory)
		item := coverage.Item{Kind: coverage.Database, Product: string(s.Kind), Server: s.Server}
		if s.Container() != "" {
			item.Server, item.Container = "", s.Container()
		}

		switch {
		case s.retired && hasSuccessor, s.blocker.isSet() && !isRunning && !store.hasDatabases:
		case s.isOlderThan(s.Kind.Traits().Oldest):
			f.Items = append(f.Items, coverage.Item{Kind: coverage.Server, Product: item.Product})
		case s.blocker.isSet():
			item.IsLocked, item.IsStopped = isRunning, !isRunning
			f.Items = append(f.Items, item)
		default:
			for _, name := range slices.Concat(s.databases, s.hiddenDatabases()) {
				isUnused := name == "postgres" && store.hasEmptyDefault
				if !isUnused && !restoreDatabaseName.MatchString(name) && !slices.Contains(s.closed, name) {
					item.Database = strings.ToValidUTF8(name, "?")
					f.Items = append(f.Items, item)
				}
			}
		}
	}
}

// claimProcesses removes the processes of a server from the list, and reports whether it had any.
func (f *facts) claimProcesses(s server, directory string) bool {
	isGuessed := s.Server == "" && s.blocker.isSet() // MariaDB tells its directory only after a login.
	before := len(f.processes)
	f.processes = slices.DeleteFunc(f.processes, func(p process) bool {
		isOwn := p.where == "host" && s.Kind.StandsFor(source.Kind(p.product)) && (isGuessed || p.directory == directory)
		if isOwn {
			f.addLive(p.directory)
		}
		return isOwn
	})
	return len(f.processes) < before
}

func (f *facts) addLive(directory string) {
	if path.IsAbs(directory) && !ofSystem.MatchString(directory) && !slices.Contains(f.Live, directory) {
		f.Live = append(f.Live, directory)
	}
}

// addServer adds a server that no source can dump, with the directories of the host that have its data.
// Redis replaces its file in one step, so an archive can save it.
func (f *facts) addServer(item coverage.Item, directories ...string) {
	item.Kind = coverage.Server
	for _, directory := range directories {
		if item.Product != coverage.Redis {
			f.addLive(f.Real(directory))
		} else if !ofSystem.MatchString(directory) && !ofAnonymousVolume.MatchString(directory) && isListable(directory) {
			item.Path, item.IsEmpty = directory, !f.hasData(directory)
		}
	}

	if !slices.Contains(f.Items, item) {
		f.Items = append(f.Items, item)
	}
}

// addContainers adds the database servers in Docker's containers.
func (f *facts) addContainers() {
	if f.docker == dockerOff {
		f.addServer(coverage.Item{Product: coverage.Docker})
	}

	for _, c := range f.containers {
		servers := slices.DeleteFunc(slices.Clone(f.processes), func(p process) bool { return p.where != "/"+c.name })
		if len(servers) == 0 && c.product() != "" {
			servers = []process{{product: c.product()}}
		}

		for _, p := range servers {
			switch directories := c.dataOf(p); {
			case strings.HasPrefix(c.name, rehearsalPrefix), p.where == "" && !slices.ContainsFunc(directories, f.isUsed):
			case source.Kind(p.product).HasServers() && isLastingName(c.name) && !tooOld.MatchString(c.image):
				f.addDatabasesIn(c.name, p, directories)
			default:
				f.addServer(coverage.Item{Product: p.product, Container: taskOfSwarm.ReplaceAllString(c.name, "")}, directories...)
			}
		}
	}
}

// addDatabasesIn adds a container's server as a whole, unless addServers has added its databases. Its dump covers its directories.
func (f *facts) addDatabasesIn(container string, p process, directories []string) {
	for _, directory := range directories {
		f.addLive(f.Real(directory))
	}
	asked := f.host.serversOf(source.Kind(p.product), container)
	item := coverage.Item{Kind: coverage.Database, Product: p.product, Container: container, IsStopped: p.where == ""}
	item.IsLocked = len(asked) > 0 && !item.IsStopped
	if (len(asked) == 0 || asked[0].blocker.isSet()) && !slices.Contains(f.Items, item) {
		f.Items = append(f.Items, item)
	}
}

func (f *facts) hasData(place string) bool {
	return f.places[place] == placeData || f.places[place] == placeShare
}

// isUsed reports whether a place has data or a server's files. A container that only runs a client has neither.
func (f *facts) isUsed(place string) bool {
	return f.hasData(place) || slices.ContainsFunc(f.marked, func(p process) bool { return source.IsWithin(p.directory, f.Real(place)) })
}

// product returns what the name of the container's image stands for, or "".
func (c container) product() string {
	name, _, _ := strings.Cut(path.Base(c.image), ":")
	name, _, _ = strings.Cut(name, "@")
	return productOfImage[name]
}

// dataOf returns the directories of the host that have the data of a server in the container.
func (c container) dataOf(p process) (directories []string) {
	isKnown := p.directory != "" && p.product != coverage.MongoDB
	if !isKnown {
		for _, m := range c.mounts {
			if m.isWritable && c.product() != "" && usualDataTarget.MatchString(m.target) {
				directories = append(directories, m.source)
			}
		}
		return directories
	}

	switch m := c.mountOf(p.directory); {
	case m.source == "":
		return nil
	case c.product() == "": // In the image of an application, the mount may have other data too.
		return []string{m.source + strings.TrimPrefix(p.directory, m.target)}
	default:
		return []string{m.source}
	}
}

// mountOf returns the innermost writable mount that has a directory of the container, or the zero value.
func (c container) mountOf(directory string) (innermost containerMount) {
	for _, m := range c.mounts {
		if m.isWritable && source.IsWithin(directory, m.target) && len(m.target) > len(innermost.target) {
			innermost = m
		}
	}
	return innermost
}

// addProcesses adds the servers that are left. All but MongoDB work in their data directory.
func (f *facts) addProcesses() {
	for _, p := range f.processes {
		item := coverage.Item{Product: p.product}
		switch {
		case strings.Contains(p.directory, "/.alsbot-"): // This is the server of a rehearsal.
		case p.where == "guest" && f.docker != dockerSilent:
			item.IsGuest = true
			f.addServer(item)
		case p.where != "host":
		case p.product == coverage.MongoDB:
			f.addServer(item)
		case p.product == coverage.Redis:
			f.addServer(item, p.directory)
		default:
			item.Server = p.directory
			f.addServer(item, p.directory)
		}
	}
}

// ofSystemService matches the directories of services whose state a host can do without, or that are found in another way.
var ofSystemService = regexp.MustCompile(`^/var/lib/(private/)?(` +
	`alsbot|apt|dpkg|ucf|snapd?|flatpak|PackageKit|unattended-upgrades|update-.*|ubuntu-.*|landscape|cloud|systemd|dbus|polkit-1|fwupd|` +
	`udisks2|upower|colord|AccountsService|[gl].*dm3?|bluetooth|alsa|boltd|tpm.*|NetworkManager|dhcp(cd5?)?|misc|chrony|ntp(sec)?|` +
	`unbound|nfs|rpcbind|sss|sudo|logrotate|rsyslog|syslog-ng|fail2ban|crowdsec|clamav|spamassassin|amavis|rspamd|postgrey|postfix|` +
	`exim4|dovecot|nginx|apache2|php|haproxy|varnish|caddy|munin.*|monit|collectd|netdata|zabbix.*|nagios.*|snmp|smartmontools|vnstat|` +
	`rasdaemon|irqbalance|tailscale|zerotier-one|waagent|amazon|google|vmware|qemu|filebeat|promtail|alloy|vector|telegraf|puppet|` +
	`docker|containerd|containers|kubelet|lx[cd].*|incus.*|postgresql|mysql.*|redis|valkey|mongo(db)?)$|` +
	`^/opt/(containerd|cni|aws|google|microsoft|digitalocean|datadog-.*|puppetlabs|CrowdStrike|Elastic|splunkforwarder)$|^/home/alsbot`)

// mailDirectories have people's mail. Only cron and the system's programs write to systemMailboxes, so those don't count as data.
var (
	mailDirectories = []string{"/var/mail", "/var/vmail"}
	systemMailboxes = []string{"/var/mail/root", "/var/mail/mail", "/var/mail/nobody", "/var/mail/www-data", "/var/mail/alsbot"}
)

// addFiles adds the places with data that are in a root, are a volume or a mount of a container, have mail, or belong to a stack or
// a service.
func (f *facts) addFiles() {
	users := map[string][]string{}
	found := map[string]coverage.Item{}
	for _, c := range f.containers {
		hasServer := slices.ContainsFunc(f.processes, func(p process) bool { return p.where == "/"+c.name }) || c.product() != ""
		for _, m := range c.mounts {
			users[m.source] = append(users[m.source], c.name)
			switch {
			case m.isBind && (m.isWritable || !source.IsWithin(m.source, "/etc")):
				found[m.source] = coverage.Item{}
			case ofAnonymousVolume.MatchString(m.source) && !hasServer && !strings.HasPrefix(c.name, rehearsalPrefix):
				found[m.source] = coverage.Item{Target: m.target, Container: c.name}
			}
		}
	}

	for _, s := range f.stacks(nil) {
		for _, p := range s.places {
			if p.Container == "" {
				found[cmp.Or(p.Link, p.Path)] = coverage.Item{}
			}
		}
	}

	for _, place := range mailDirectories {
		found[place] = coverage.Item{}
	}

	for place, unit := range f.services {
		if !ofSystemService.MatchString(place) {
			found[place] = coverage.Item{Service: unit}
		}
	}

	for _, v := range f.volumes {
		if !ofAnonymousVolume.MatchString(v.mountpoint) {
			found[v.directory] = coverage.Item{Volume: v.Name}
		}
	}

	isTaken := map[string]bool{}
	for _, item := range f.Items {
		isTaken[item.Path] = true
	}

	for _, place := range slices.Sorted(maps.Keys(f.places)) {
		item, isFound := found[place]
		isInRoot := slices.ContainsFunc(coverage.Roots, func(root string) bool {
			return source.IsWithin(place, root) || source.IsWithin(place, f.Real(root))
		})
		if !isInRoot && !isFound || ofSystem.MatchString(f.Real(place)) {
			continue
		}

		f.addMarked(place, item.Volume)
		item.Kind, item.Path = coverage.Files, place
		item.IsShare = f.places[place] == placeShare
		for !isListable(item.Path) {
			item.Path = path.Dir(item.Path)
		}

		if len(users[place]) == 1 {
			item.Container = users[place][0]
		}

		if f.hasData(place) && !isTaken[item.Path] {
			isTaken[item.Path] = true
			f.Items = append(f.Items, item)
		}
	}
}

// addStacks says of each item whether the backup of a stack would have it. An archive of a running MongoDB is no backup.
func (f *facts) addStacks() {
	all := f.stacks(nil)
	for i, item := range f.Items {
		c, _ := f.containerOf("", "", item.Container)
		switch {
		case item.IsShare:
		case item.Kind == coverage.Files:
			f.Items[i].Stack = stackOfPath(all, f.Real(item.Path))
		case item.Kind == coverage.Database, item.Product == coverage.Redis:
			f.Items[i].Stack = c.stack
		case item.Container == "" && !slices.ContainsFunc(f.processes, func(p process) bool { return p.directory == item.Server }):
			f.Items[i].Stack = stackOfPath(all, item.Server) // The data directory has no server.
		}
	}
}

// addMarked adds the data directories in a place whose server isn't known, as after `docker compose down`.
func (f *facts) addMarked(place, volume string) {
	for _, p := range f.marked {
		isIn := func(directory string) bool { return source.IsWithin(p.directory, directory) }
		if isIn(f.Real(place)) && !slices.ContainsFunc(f.Live, isIn) {
			f.addServer(coverage.Item{Product: p.product, Server: p.directory, Volume: volume}, p.directory)
		}
	}
}

// isListable reports whether the config can name a path.
func isListable(name string) bool {
	return utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}
