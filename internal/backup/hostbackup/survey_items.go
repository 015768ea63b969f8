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
	// systemPath matches the paths of the host's system, which containers mount to watch or to use their host.
	systemPath = regexp.MustCompile(
		`^/(var|var/lib|var/lib/docker(/volumes|/containers)?|usr|etc/(timezone|localtime|hosts|resolv\.conf))?$|` +
			`^/(proc|sys|dev|run|tmp|boot|snap|var/(log|cache|tmp)|(usr/)?(s?bin|lib(32|64|exec)?)|usr/(share|src))(/|$)`)
	// tooOldImage matches the images of servers that no source can dump.
	tooOldImage = regexp.MustCompile(`(^|/)(mysql(-server)?:5|mariadb:(5|10\.[0-3]))\b`)
	// anonymousVolumeDirectory matches the directory of a volume without a name.
	anonymousVolumeDirectory = regexp.MustCompile(`/[0-9a-f]{64}/_data$`)
)

// addServers adds databases to the survey, which lists a host's data that may need a backup. It covers the servers that alsbot can reach
// with the host's own programs, and the containers that it logged in to. A server whose databases couldn't be listed is added as a whole.
func (f *facts) addServers() {
	hasPostgresInUse := slices.ContainsFunc(f.host.serversOf(source.PostgreSQL, ""), func(s server) bool { return !s.retired })
	for i, srv := range f.host.servers {
		store := f.stores[i]
		directory := f.Real(store.directory)
		f.addLiveDirectory(directory)
		isRunning := f.claimProcesses(srv, directory)

		isSuperseded := srv.retired && hasPostgresInUse // pg_upgradecluster leaves a retired server beside the new one.
		isStoppedAndEmpty := srv.blocker.isSet() && !isRunning && !store.hasDatabases
		if isSuperseded || isStoppedAndEmpty {
			continue
		}

		item := coverage.Item{Kind: coverage.Database, Product: string(srv.Kind), Server: srv.Server}
		if srv.Container() != "" {
			item.Server, item.Container = "", srv.Container()
		}

		switch {
		case srv.isOlderThan(srv.Kind.Traits().Oldest):
			f.Items = append(f.Items, coverage.Item{Kind: coverage.Server, Product: item.Product})
		// The server is stopped, or it runs and refused the login, which counts as locked.
		case srv.blocker.isSet():
			item.IsLocked, item.IsStopped = isRunning, !isRunning
			f.Items = append(f.Items, item)
		default:
			f.addDatabasesOf(srv, store, item)
		}
	}
}

// addDatabasesOf adds an item for each database of a server that needs a backup. item describes the server, and is copied for each.
func (f *facts) addDatabasesOf(srv server, store serverStore, item coverage.Item) {
	for _, name := range slices.Concat(srv.databases, srv.hiddenDatabases()) {
		isUnusedDefault := name == "postgres" && store.hasEmptyDefault
		isFromRestore := restoreDatabaseName.MatchString(name)
		isClosed := slices.Contains(srv.closed, name)
		if isUnusedDefault || isFromRestore || isClosed {
			continue
		}

		item.Database = strings.ToValidUTF8(name, "?")
		f.Items = append(f.Items, item)
	}
}

// claimProcesses removes the processes of one of the host's servers from the facts, so that they aren't added again as unknown servers.
// directory is the server's data directory. It reports whether the server had any process.
func (f *facts) claimProcesses(srv server, directory string) (isRunning bool) {
	isDirectoryUnknown := srv.Server == "" && srv.blocker.isSet() // MariaDB reports its directory only after a login.

	var others []process
	for _, proc := range f.processes {
		isOfKindOnHost := proc.where == "host" && srv.Kind.StandsFor(source.Kind(proc.product))
		matchesDirectory := isDirectoryUnknown || proc.directory == directory
		if isOfKindOnHost && matchesDirectory {
			f.addLiveDirectory(proc.directory)
			isRunning = true
		} else {
			others = append(others, proc)
		}
	}

	f.processes = others
	return isRunning
}

// addLiveDirectory records once that a directory contains a database server's own files. A path of the system, such as /var, isn't
// recorded.
func (f *facts) addLiveDirectory(directory string) {
	if !path.IsAbs(directory) || systemPath.MatchString(directory) {
		return
	}
	if !slices.Contains(f.Live, directory) {
		f.Live = append(f.Live, directory)
	}
}

// addUndumpableServer adds a server that alsbot can't dump, such as MongoDB, to the list of a host's data. directories contains its data on
// the host. Redis replaces its file in one step, so an archive can save it. Its item therefore gets the path, if the config can name that.
func (f *facts) addUndumpableServer(item coverage.Item, directories ...string) {
	item.Kind = coverage.Server
	for _, directory := range directories {
		if item.Product != coverage.Redis {
			f.addLiveDirectory(f.Real(directory))
			continue
		}

		isLastingDataPath := !systemPath.MatchString(directory) && !anonymousVolumeDirectory.MatchString(directory)
		if isLastingDataPath && isListable(directory) {
			item.Path, item.IsEmpty = directory, !f.hasData(directory)
		}
	}

	if !slices.Contains(f.Items, item) {
		f.Items = append(f.Items, item)
	}
}

// addContainers adds the database servers in Docker's containers to the list of a host's data that may need a backup.
// It skips the throw-away containers of test restores, and a stopped server without data.
func (f *facts) addContainers() {
	if f.docker == dockerOff {
		f.addUndumpableServer(coverage.Item{Product: coverage.Docker})
	}

	for _, c := range f.containers {
		if c.isOfRehearsal() {
			continue
		}

		for _, proc := range f.serversIn(c) {
			directories := c.dataOf(proc)
			// For a container in which no server runs, serversIn only guesses the product from the image.
			isRunning := proc.where != ""
			if !isRunning && !slices.ContainsFunc(directories, f.isUsed) {
				continue
			}

			canBeDumped := source.Kind(proc.product).HasServers() && isLastingName(c.name) && !tooOldImage.MatchString(c.image)
			if canBeDumped {
				f.addDatabasesIn(c.name, proc, directories)
			} else {
				lastingName := taskOfSwarm.ReplaceAllString(c.name, "")
				f.addUndumpableServer(coverage.Item{Product: proc.product, Container: lastingName}, directories...)
			}
		}
	}
}

func (c container) isOfRehearsal() bool { return strings.HasPrefix(c.name, rehearsalPrefix) }

// serversIn returns the database servers that run in a container. If none runs and the container's image is that of a server,
// it returns one process that has only a product.
func (f *facts) serversIn(c container) (servers []process) {
	for _, proc := range f.processes {
		if proc.where == "/"+c.name {
			servers = append(servers, proc)
		}
	}

	if len(servers) == 0 && c.product() != "" {
		return []process{{product: c.product()}}
	}
	return servers
}

// addDatabasesIn adds a container's database server as one item to the list of a host's data. It doesn't if alsbot logged in to the server,
// and so lists its databases one by one. directories contains the server's data on the host. They need no backup of files, because
// the server's dump covers them.
func (f *facts) addDatabasesIn(container string, proc process, directories []string) {
	for _, directory := range directories {
		f.addLiveDirectory(f.Real(directory))
	}

	servers := f.host.serversOf(source.Kind(proc.product), container)
	triedLogin := len(servers) > 0
	if triedLogin && !servers[0].blocker.isSet() {
		return
	}

	// An empty where means that no server runs in the container. A running server that refused the login is locked.
	item := coverage.Item{Kind: coverage.Database, Product: proc.product, Container: container, IsStopped: proc.where == ""}
	item.IsLocked = triedLogin && !item.IsStopped
	if !slices.Contains(f.Items, item) {
		f.Items = append(f.Items, item)
	}
}

// hasData reports whether the script found data at a path. A share isn't read, and counts as having data.
func (f *facts) hasData(place string) bool {
	return f.places[place] == placeData || f.places[place] == placeShare
}

// isUsed reports whether a place contains data or a server's files. The place of a container that only runs a client has neither.
func (f *facts) isUsed(place string) bool {
	isWithinPlace := func(found process) bool { return source.IsWithin(found.directory, f.Real(place)) }
	return f.hasData(place) || slices.ContainsFunc(f.dataDirectories, isWithinPlace)
}

// product returns the database product that the name of the container's image stands for, or "".
func (c container) product() string {
	name, _, _ := strings.Cut(path.Base(c.image), ":")
	name, _, _ = strings.Cut(name, "@")
	return productOfImage[name]
}

// dataOf returns the directories of the host that contain the data of a server in the container.
func (c container) dataOf(proc process) []string {
	worksInDataDirectory := proc.directory != "" && proc.product != coverage.MongoDB
	if !worksInDataDirectory {
		return c.usualDataMounts()
	}

	switch mount := c.mountOf(proc.directory); {
	case mount.source == "":
		return nil
	case c.product() == "": // In the image of an application, the mount may contain other data too.
		return []string{mount.source + strings.TrimPrefix(proc.directory, mount.target)}
	default:
		return []string{mount.source}
	}
}

// usualDataMounts returns the directories of the host that are mounted where a well-known database image keeps its data.
// It returns nil for a container of any other image.
func (c container) usualDataMounts() (directories []string) {
	if c.product() == "" {
		return nil
	}

	for _, mount := range c.mounts {
		if mount.isWritable && usualDataTarget.MatchString(mount.target) {
			directories = append(directories, mount.source)
		}
	}
	return directories
}

// mountOf returns the innermost writable mount that contains a directory of the container, or the zero value.
func (c container) mountOf(directory string) (innermost containerMount) {
	for _, mount := range c.mounts {
		containsDirectory := mount.isWritable && source.IsWithin(directory, mount.target)
		if containsDirectory && len(mount.target) > len(innermost.target) {
			innermost = mount
		}
	}
	return innermost
}

// addProcesses adds the remaining database processes to the list of a host's data, as servers that alsbot can't dump. They run on the host
// itself, or in a guest such as another container system. All but MongoDB have their data directory as their working directory.
func (f *facts) addProcesses() {
	for _, proc := range f.processes {
		item := coverage.Item{Product: proc.product}
		switch {
		case strings.Contains(proc.directory, "/.alsbot-"): // This is the server of a rehearsal.
		case proc.where == "guest" && f.docker != dockerSilent: // While Docker doesn't answer, its containers look like guests too.
			item.IsGuest = true
			f.addUndumpableServer(item)
		// addContainers covers the servers in Docker.
		case proc.where != "host":
		case proc.product == coverage.MongoDB:
			f.addUndumpableServer(item)
		case proc.product == coverage.Redis:
			f.addUndumpableServer(item, proc.directory)
		default:
			item.Server = proc.directory
			f.addUndumpableServer(item, proc.directory)
		}
	}
}

// systemServiceDirectory matches the directories of services whose state a host can do without, or that the survey finds by other means.
var systemServiceDirectory = regexp.MustCompile(`^/var/lib/(private/)?(` +
	`alsbot|apt|dpkg|ucf|snapd?|flatpak|PackageKit|unattended-upgrades|update-.*|ubuntu-.*|landscape|cloud|systemd|dbus|polkit-1|fwupd|` +
	`udisks2|upower|colord|AccountsService|[gl].*dm3?|bluetooth|alsa|boltd|tpm.*|NetworkManager|dhcp(cd5?)?|misc|chrony|ntp(sec)?|` +
	`unbound|nfs|rpcbind|sss|sudo|logrotate|rsyslog|syslog-ng|fail2ban|crowdsec|clamav|spamassassin|amavis|rspamd|postgrey|postfix|` +
	`exim4|dovecot|nginx|apache2|php|haproxy|varnish|caddy|munin.*|monit|collectd|netdata|zabbix.*|nagios.*|snmp|smartmontools|vnstat|` +
	`rasdaemon|irqbalance|tailscale|zerotier-one|waagent|amazon|google|vmware|qemu|filebeat|promtail|alloy|vector|telegraf|puppet|` +
	`docker|containerd|containers|kubelet|lx[cd].*|incus.*|postgresql|mysql.*|redis|valkey|mongo(db)?)$|` +
	`^/opt/(containerd|cni|aws|google|microsoft|digitalocean|datadog-.*|puppetlabs|CrowdStrike|Elastic|splunkforwarder)$|^/home/alsbot`)

// mailDirectories contain people's mail. Only cron and the system's programs write to systemMailboxes, so those don't count as data.
var (
	mailDirectories = []string{"/var/mail", "/var/vmail"}
	systemMailboxes = []string{"/var/mail/root", "/var/mail/mail", "/var/mail/nobody", "/var/mail/www-data", "/var/mail/alsbot"}
)

// addFiles adds folders and files to the list of a host's data that may need a backup. It takes those with data that are in a root such as
// /var/www, are a volume or a mount of a container, contain mail, or belong to a Compose stack or a service.
func (f *facts) addFiles() {
	candidates := f.fileCandidates()
	mountedBy := map[string][]string{}
	for _, c := range f.containers {
		for _, mount := range c.mounts {
			mountedBy[mount.source] = append(mountedBy[mount.source], c.name)
		}
	}

	hasItem := map[string]bool{}
	for _, item := range f.Items {
		hasItem[item.Path] = true
	}

	for _, place := range slices.Sorted(maps.Keys(f.places)) {
		item, isCandidate := candidates[place]
		mayHaveData := isCandidate || f.isInRoot(place)
		if !mayHaveData || systemPath.MatchString(f.Real(place)) {
			continue
		}

		f.addOrphanedDataDirectories(place, item.Volume)
		item.Kind, item.Path = coverage.Files, place
		item.IsShare = f.places[place] == placeShare
		for !isListable(item.Path) { // The nearest folder that the config can name stands for the place.
			item.Path = path.Dir(item.Path)
		}
		if containers := mountedBy[place]; len(containers) == 1 {
			item.Container = containers[0]
		}

		if f.hasData(place) && !hasItem[item.Path] {
			hasItem[item.Path] = true
			f.Items = append(f.Items, item)
		}
	}
}

// isInRoot reports whether a path is within one of coverage.Roots, or within the directory that such a root links to.
func (f *facts) isInRoot(place string) bool {
	return slices.ContainsFunc(coverage.Roots, func(root string) bool {
		return source.IsWithin(place, root) || source.IsWithin(place, f.Real(root))
	})
}

// fileCandidates returns the paths that may contain data because of who uses them: containers, stacks, mail and services.
// Each path has an item with what is known about its user. Of several users, the last one counts.
func (f *facts) fileCandidates() map[string]coverage.Item {
	candidates := map[string]coverage.Item{}
	for _, c := range f.containers {
		isApplication := len(f.serversIn(c)) == 0 && !c.isOfRehearsal()
		for _, mount := range c.mounts {
			isReadOnlyConfig := !mount.isWritable && source.IsWithin(mount.source, "/etc")
			switch {
			case mount.isBind && !isReadOnlyConfig:
				candidates[mount.source] = coverage.Item{}
			case isApplication && anonymousVolumeDirectory.MatchString(mount.source):
				candidates[mount.source] = coverage.Item{Target: mount.target, Container: c.name}
			}
		}
	}

	for _, s := range f.stacks(nil) {
		for _, place := range s.places {
			if place.Container == "" {
				candidates[cmp.Or(place.Link, place.Path)] = coverage.Item{}
			}
		}
	}

	for _, directory := range mailDirectories {
		candidates[directory] = coverage.Item{}
	}

	for directory, unit := range f.services {
		if !systemServiceDirectory.MatchString(directory) {
			candidates[directory] = coverage.Item{Service: unit}
		}
	}

	for _, v := range f.volumes {
		if !anonymousVolumeDirectory.MatchString(v.mountpoint) {
			candidates[v.directory] = coverage.Item{Volume: v.Name}
		}
	}

	return candidates
}

// assignStacks marks each of a host's databases and folders with the Compose stack whose backup would save it. A running server without
// a dump gets no stack, unless it is Redis: an archive of a running MongoDB is no backup.
func (f *facts) assignStacks() {
	stacks := f.stacks(nil)
	for i, item := range f.Items {
		switch {
		case item.IsShare: // The backup of a stack leaves shares out.
		case item.Kind == coverage.Files:
			f.Items[i].Stack = stackOfPath(stacks, f.Real(item.Path))
		case item.Kind == coverage.Database, item.Product == coverage.Redis:
			c, _ := f.containerOf("", "", item.Container)
			f.Items[i].Stack = c.stack
		case item.Container == "" && !f.hasProcessIn(item.Server): // This is a data directory without a running server.
			f.Items[i].Stack = stackOfPath(stacks, item.Server)
		}
	}
}

// hasProcessIn reports whether a database server works in a directory.
func (f *facts) hasProcessIn(directory string) bool {
	return slices.ContainsFunc(f.processes, func(proc process) bool { return proc.directory == directory })
}

// addOrphanedDataDirectories adds the database directories within a folder whose server isn't known, as after `docker compose down`,
// to the list of a host's data. place is that folder, and volume is its name as a Docker volume, or "".
func (f *facts) addOrphanedDataDirectories(place, volume string) {
	for _, found := range f.dataDirectories {
		if !source.IsWithin(found.directory, f.Real(place)) {
			continue
		}

		isOfKnownServer := slices.ContainsFunc(f.Live, func(live string) bool { return source.IsWithin(found.directory, live) })
		if !isOfKnownServer {
			f.addUndumpableServer(coverage.Item{Product: found.product, Server: found.directory, Volume: volume}, found.directory)
		}
	}
}

// isListable reports whether the config can name a path.
func isListable(name string) bool {
	return utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}
