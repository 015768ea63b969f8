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

// host is what look.sh has found on one host.
type host struct {
	hostRun
	// blocker is set if nothing can be done on the host.
	blocker blocker

	isOwn   bool // This is the alsbot host.
	mount   backups.Mount
	servers []server
	facts   *facts   // facts has nothing unless the look has asked Docker.
	absent  []string // absent has the paths that were asked for, and don't exist.
	// unpackIn is the directory for restored files. room and homeSpace are the bytes that alsbot may write there and in the home.
	unpackIn         string
	space, homeSpace int64
}

// server is a PostgreSQL cluster, the server of MariaDB or MySQL, or one of those in a container.
type server struct {
	source.Part
	blocker blocker
	retired bool // The server is stopped, and isn't meant to start at boot. pg_upgradecluster leaves the old one like this.
	space   int64
	// directory is the real path of the data of a host's own server.
	directory string
	// databases has all names, and closed those that accept no connections.
	databases, closed []string
	notes             source.Notes // notes has the tables that would break a switch of the database that was asked for.
	// tables counts the tables of each database, if the look was asked to.
	tables map[string]int64
	rows   map[string]rowCount
	// version is what the server calls itself, if its kind has an oldest version.
	version string
	replication

	// The remaining fields are for a server in a container. neighbours has the running containers if its own is absent, and folders
	// has those of its data directory if the login is limited.
	state               containerState
	login               login
	neighbours, folders []string
}

func readHost(c model.Cluster, name string, rs model.Results) host {
	res, _ := rs.Of(probeInspect, name)
	seen := model.KeyValues(res.Output)
	h := host{hostRun: siteOf(c, name), mount: archives.ReadMount(seen), unpackIn: seen["local"], facts: readFacts(res),
		space: prose.ParseBytes(seen["room"]), homeSpace: prose.ParseBytes(seen["homeroom"])}

	switch {
	case !res.OK() || res.Cut || seen["complete"] == "" || !path.IsAbs(seen["real"]):
		h.blocker = blockerOf(res)
		return h
	case seen["writable"] == "no":
		h.blocker = blocker{"alsbot's login user can't write to " + c.BackupDir,
			model.Advise("Give that directory to the user, or set backup.directory to one that alsbot may create.")}
	}

	h.dir = seen["real"]
	h.isOwn = seen["boot"] != "" && (seen["boot"] == c.OwnBootID || seen["boot"] == c.SystemdBootID)
	for _, line := range printed.Lines(res.Output) {
		h.read(line)
	}

	return h
}

var serverLine = regexp.MustCompile(`^server=(\w+) (?:-|((?:[0-9.]+|docker)/[\w.-]+)) (\w+) (\d+)$`)

func (h *host) read(line string) {
	m := serverLine.FindStringSubmatch(line)
	switch absent, isAbsent := strings.CutPrefix(line, "absent="); {
	case isAbsent:
		h.absent = append(h.absent, absent)
	case m != nil && source.Kind(m[1]).HasServers():
		s := server{Kind: source.Kind(m[1]), Server: m[2], retired: m[3] == "retired", space: prose.ParseBytes(m[4]),
			tables: map[string]int64{}, rows: map[string]rowCount{}}
		if s.Container() != "" {
			s.state = containerState(m[3])
			s.blocker = s.state.blocker(s.Part, "")
		} else if m[3] != "online" {
			s.blocker = blocker{s.Name() + " isn't running", s.howToStart()}
		}
		h.servers = append(h.servers, s)
	case len(h.servers) > 0:
		h.servers[len(h.servers)-1].read(line)
	}
}

// howToStart is the advice for a cluster of PostgreSQL that is stopped.
func (s server) howToStart() model.Advice {
	start := model.Typed("sudo pg_ctlcluster " + shell.Names(s.Server) + " start")
	return model.Advise("To start it, run %s there. If it is unused, write manual into its start.conf.", start)
}

// read takes one of the lines that follow the server's own.
func (s *server) read(line string) {
	switch key, value, _ := strings.Cut(line, "="); key {
	case "version":
		s.version = value
		if oldest := s.Kind.Traits().Oldest; s.isOlderThan(oldest) {
			s.blocker = blocker{s.product() + " runs there, and alsbot needs " + s.Kind.Title() + " " + oldest + " or newer",
				model.Advise("Upgrade it, or back it up with a procedure that produces a file.")}
		}
	case "datadir":
		s.directory = fromHex(value)
	case "login":
		s.login = readLogin(value)
	case "tables":
		encoded, count, _ := strings.Cut(value, " ")
		count, rows, _ := strings.Cut(count, " ")
		if n, err := strconv.ParseInt(count, 10, 64); err == nil {
			s.tables[fromHex(encoded)] = n
			s.rows[fromHex(encoded)] = readRowCount(rows)
		}
	case "socket":
		s.login.socket = value
	case "folder":
		s.folders = append(s.folders, value)
	case "neighbour":
		if source.IsContainerName(value) {
			s.neighbours = append(s.neighbours, value)
		}
	case "note", "more":
		addNote(&s.notes, line)
	case "refusal":
		if s.Container() != "" && s.state != containerOnline {
			s.blocker = s.state.blocker(s.Part, value)
		}
		if s.blocker.isSet() { // The container's state, or the server's age, explains the refusal.
			return
		}
		s.blocker = blocker{s.Name() + " doesn't answer: " + printed.Quotation(value, maxQuoted),
			allowLogin(value).Or(
				model.Advise("Check that it runs, and that its local superuser can log in through the socket without a password."))}
	case "database":
		encoded, isOpen, _ := strings.Cut(value, " ")
		name, err := hex.DecodeString(encoded)
		if err != nil || len(name) == 0 {
			s.blocker = blocker{"the list of databases couldn't be read", model.Advise("Try again.")}
			return
		}
		s.databases = append(s.databases, string(name))
		if isOpen != "true" {
			s.closed = append(s.closed, string(name))
		}
	default:
		s.replication.read(key, value)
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

func (s server) isOlderThan(release string) bool {
	numbers := func(release string) []int64 {
		major, minor, _ := strings.Cut(release, ".")
		return []int64{prose.ParseBytes(major), prose.ParseBytes(minor)}
	}
	return s.release() != "" && slices.Compare(numbers(s.release()), numbers(release)) < 0
}

// isFork reports whether the server is Percona's build of MySQL.
func (s server) isFork() bool { return strings.Contains(s.version, "Percona") }

// product names the server with its version.
func (s server) product() string {
	title := s.Kind.Title()
	if s.isFork() {
		title = "Percona Server"
	}
	return strings.TrimSpace(title + " " + versionNumber.FindString(s.version))
}

// isUntested reports whether alsbot works with the server although no test covers it.
func (s server) isUntested() bool {
	tested := s.Kind.Traits().Tested
	return len(tested) > 0 && (s.isFork() || !slices.Contains(tested, s.release()))
}
