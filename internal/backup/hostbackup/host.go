package hostbackup

import (
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// host is what the inspection by look.sh found on one host.
type host struct {
	hostRun
	// blocker is set if nothing can be done on the host.
	blocker blocker

	isOwn   bool // This is the alsbot host.
	hasZstd bool
	mount   backups.Mount
	servers []server
	facts   *facts   // facts is empty unless the inspection asked Docker.
	absent  []string // absent contains the paths that the inspection was asked to check, and that don't exist.
	// unpackIn is the directory for restored files.
	// space and homeSpace are the bytes that alsbot may write there and in the home directory.
	unpackIn         string
	space, homeSpace int64
}

// server is a PostgreSQL cluster, the server of MariaDB or MySQL, or one of those in a container.
type server struct {
	source.Part
	blocker blocker
	retired bool // The server is stopped, and isn't meant to start at boot. pg_upgradecluster leaves the old one like this.
	space   int64
	// directory is the real path of the data directory, for a server that runs on the host itself.
	directory string
	// databases contains the names of all databases, and closed those that accept no connections.
	databases, closed []string
	notes             source.Notes // notes names the tables that would keep a restore from replacing the inspected database.
	// tables counts the tables of each database, if the inspection was asked to.
	tables map[string]int64
	rows   map[string]rowCount
	// version is the version that the server reports. It is set only if alsbot requires a minimum version of the server's kind.
	version string
	replication

	// The remaining fields are for a server in a container. neighbors contains the running containers if the server's container is absent.
	// folders contains the folders of the server's data directory if the login is limited.
	state              containerState
	login              login
	neighbors, folders []string
}

// readHost parses the output of the script that inspects a host before a backup or a restore: its backup directory, its free space and its
// database servers. If the host can't be used, the returned host's blocker says why.
func readHost(c model.Cluster, name string, rs model.Results) host {
	res, _ := rs.Of(probeInspect, name)
	seen := model.KeyValues(res.Output)
	h := host{hostRun: newHostRun(c, name), mount: archives.ReadMount(seen), unpackIn: seen["local"], facts: readFacts(res),
		space: prose.ParseBytes(seen["room"]), homeSpace: prose.ParseBytes(seen["homeroom"])}

	isComplete := res.OK() && !res.Cut && seen["complete"] != ""
	// The value "real" is the backup directory, with its links resolved.
	if !isComplete || !path.IsAbs(seen["real"]) {
		h.blocker = blockerOf(res)
		return h
	}
	if seen["writable"] == "no" {
		h.blocker = blocker{"alsbot's login user can't write to " + c.BackupDir,
			model.Advise("Give that directory to the user, or set backup.directory to one that alsbot may create.")}
	}

	h.dir = seen["real"]
	h.hasZstd = seen["zstd"] != ""
	// The kernel's boot ID shows whether this is the machine on which alsbot itself runs.
	if bootID := seen["boot"]; bootID != "" {
		h.isOwn = bootID == c.OwnBootID || bootID == c.SystemdBootID
	}
	for _, line := range printed.Lines(res.Output) {
		h.read(line)
	}

	return h
}

// serverLine matches the line that begins the facts of a server. Its groups are the server's kind, name, state and free space.
var serverLine = regexp.MustCompile(`^server=(\w+) (?:-|((?:[0-9.]+|docker)/[\w.-]+)) (\w+) (\d+)$`)

// read adds one line of the inspection's output to the host. The lines after a server's line belong to that server.
func (h *host) read(line string) {
	if absent, ok := strings.CutPrefix(line, "absent="); ok {
		h.absent = append(h.absent, absent)
		return
	}
	if s, ok := readServerLine(line); ok {
		h.servers = append(h.servers, s)
		return
	}
	if len(h.servers) > 0 {
		h.servers[len(h.servers)-1].read(line)
	}
}

// readServerLine parses the line with which a host's inspection begins the facts of a database server, and reports false for any other
// line. An example is "server=postgresql 15/main online 1000", which ends with the free bytes. A server that isn't online gets a blocker.
func readServerLine(line string) (server, bool) {
	m := serverLine.FindStringSubmatch(line)
	if m == nil || !source.Kind(m[1]).HasServers() {
		return server{}, false
	}

	state := m[3]
	s := server{Kind: source.Kind(m[1]), Server: m[2], retired: state == "retired", space: prose.ParseBytes(m[4]),
		tables: map[string]int64{}, rows: map[string]rowCount{}}
	if s.Container() != "" {
		s.state = containerState(state)
		s.blocker = s.state.blocker(s.Part, "")
	} else if state != "online" {
		s.blocker = blocker{s.Name() + " isn't running", s.howToStart()}
	}
	return s, true
}

// howToStart is the advice for a cluster of PostgreSQL that is stopped.
func (s server) howToStart() model.Advice {
	start := model.Typed("sudo pg_ctlcluster " + shell.Names(s.Server) + " start")
	return model.Advise("To start it, run %s there. If it is unused, write manual into its start.conf.", start)
}

// read adds one KEY=VALUE line of the inspection's output to the server that the line is about.
func (s *server) read(line string) {
	switch key, value, _ := strings.Cut(line, "="); key {
	case "version":
		s.readVersion(value)
	case "datadir":
		s.directory = fromHex(value)
	case "login":
		s.login = readLogin(value)
	case "tables":
		s.readTables(value)
	case "socket":
		s.login.socket = value
	case "folder":
		s.folders = append(s.folders, value)
	case "neighbour":
		if source.IsContainerName(value) {
			s.neighbors = append(s.neighbors, value)
		}
	case "note", "more":
		addNote(&s.notes, line)
	case "refusal":
		s.readRefusal(value)
	case "database":
		s.readDatabase(value)
	default:
		s.replication.read(key, value)
	}
}

// readVersion records the server's version, and sets a blocker if that version is too old for alsbot.
func (s *server) readVersion(version string) {
	s.version = version
	if oldest := s.Kind.Traits().Oldest; s.isOlderThan(oldest) {
		s.blocker = blocker{s.product() + " runs there, and alsbot needs " + s.Kind.Title() + " " + oldest + " or newer",
			model.Advise("Upgrade it, or back it up with a procedure that produces a file.")}
	}
}

// readTables records the size of one database. The value contains the database's name in hex, its number of tables, and its rows.
func (s *server) readTables(value string) {
	encodedName, counts, _ := strings.Cut(value, " ")
	tables, rows, _ := strings.Cut(counts, " ")
	tableCount, err := strconv.ParseInt(tables, 10, 64)
	if err != nil {
		return
	}

	name := fromHex(encodedName)
	s.tables[name] = tableCount
	s.rows[name] = readRowCount(rows)
}

// readRefusal sets the server's blocker from the error with which the server refused a connection.
func (s *server) readRefusal(refusal string) {
	if s.Container() != "" && s.state != containerOnline {
		s.blocker = s.state.blocker(s.Part, refusal)
	}
	if s.blocker.isSet() { // The container's state, or the server's age, explains the refusal.
		return
	}

	checkServer := model.Advise("Check that it runs, and that its local superuser can log in through the socket without a password.")
	s.blocker = blocker{s.Name() + " doesn't answer: " + printed.Quotation(refusal, maxQuoted), allowLogin(refusal).Or(checkServer)}
}

// readDatabase adds one database to the server. The value contains the database's name in hex, and whether it accepts connections.
func (s *server) readDatabase(value string) {
	encodedName, isOpen, _ := strings.Cut(value, " ")
	name, err := hex.DecodeString(encodedName)
	if err != nil || len(name) == 0 {
		s.blocker = blocker{"the list of databases couldn't be read", model.Advise("Try again.")}
		return
	}

	s.databases = append(s.databases, string(name))
	if isOpen != "true" {
		s.closed = append(s.closed, string(name))
	}
}

var versionNumber = regexp.MustCompile(`^(\d+\.\d+)(\.\d+)?`)

// release returns the first two numbers of the server's version, or "" if they are unknown.
func (s server) release() string {
	if m := versionNumber.FindStringSubmatch(s.version); m != nil {
		return m[1]
	}
	return ""
}

// isOlderThan reports whether the server's version is known, and is older than a release such as "10.4".
func (s server) isOlderThan(release string) bool {
	numbers := func(release string) []int64 {
		major, minor, _ := strings.Cut(release, ".")
		return []int64{prose.ParseBytes(major), prose.ParseBytes(minor)}
	}
	return s.release() != "" && slices.Compare(numbers(s.release()), numbers(release)) < 0
}

// isPercona reports whether the server is Percona's build of MySQL.
func (s server) isPercona() bool { return strings.Contains(s.version, "Percona") }

// product names the server with its version.
func (s server) product() string {
	title := s.Kind.Title()
	if s.isPercona() {
		title = "Percona Server"
	}
	return strings.TrimSpace(title + " " + versionNumber.FindString(s.version))
}

// isUntested reports whether alsbot works with the server although no test covers it.
func (s server) isUntested() bool {
	tested := s.Kind.Traits().Tested
	if len(tested) == 0 { // Only a kind whose other versions are uncertain lists the tested ones.
		return false
	}
	return s.isPercona() || !slices.Contains(tested, s.release())
}
