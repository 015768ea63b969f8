package hostbackup

import (
	"cmp"
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strings"

	"alsbot/backups"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// host is what look.sh has found on one host.
type host struct {
	site
	// obstacle is set if nothing can be done on the host.
	obstacle obstacle

	mount   backups.Mount
	servers []server
	// unpackIn is the directory for restored files. room and homeRoom are the bytes that alsbot may write there and in the home.
	unpackIn       string
	room, homeRoom int64
}

// server is a PostgreSQL cluster, or the MariaDB server.
type server struct {
	source.Part
	obstacle obstacle
	retired  bool // The server is stopped, and isn't meant to start at boot. pg_upgradecluster leaves the old one like this.
	room     int64
	// databases has all names, and closed those that accept no connections.
	databases, closed []string
}

func readHost(c model.Cluster, name string, rs model.Results) host {
	res, _ := rs.Of(probeLook, name)
	seen := model.KeyValues(res.Output)
	h := host{site: siteOf(c, name), mount: archives.ReadMount(seen), unpackIn: seen["local"],
		room: prose.ParseBytes(seen["room"]), homeRoom: prose.ParseBytes(seen["homeroom"])}
	switch {
	case !res.OK() || res.Cut || seen["complete"] == "" || !path.IsAbs(seen["real"]):
		h.obstacle = obstacleOf(res)
		return h
	case seen["writable"] == "no":
		h.obstacle = obstacle{"alsbot's login user can't write to " + c.BackupDir,
			model.Advise("Give that directory to the user, or set backup.directory to one that alsbot may create.")}
	}
	h.dir = seen["real"]
	h.servers = readServers(res.Output)
	return h
}

var serverLine = regexp.MustCompile(`^server=(?:(postgresql) ([0-9.]+/[\w.-]+)|(mariadb) -) (\w+) (\d+)$`)

func readServers(output []byte) (all []server) {
	for _, line := range printed.Lines(output) {
		if m := serverLine.FindStringSubmatch(line); m != nil {
			s := server{Part: source.Part{Kind: source.Kind(m[1] + m[3]), Server: m[2]}, retired: m[4] == "retired", room: prose.ParseBytes(m[5])}
			if m[4] != "online" {
				s.obstacle = obstacle{s.Name() + " isn't running", model.Advise("Start it. If it is unused, write manual into its start.conf.")}
			}
			all = append(all, s)
		} else if len(all) > 0 {
			all[len(all)-1].read(line)
		}
	}
	return all
}

// read takes one of the lines that follow the server's own.
func (s *server) read(line string) {
	switch key, value, _ := strings.Cut(line, "="); key {
	case "refusal":
		s.obstacle = obstacle{s.Name() + " doesn't answer: " + printed.Quotation(value, maxQuoted),
			model.Advise("Check that it runs, and that its local superuser can log in through the socket without a password.")}
	case "database":
		encoded, isOpen, _ := strings.Cut(value, " ")
		name, err := hex.DecodeString(encoded)
		if err != nil || len(name) == 0 {
			s.obstacle = obstacle{"the list of databases couldn't be read", model.Advise("Try again.")}
			return
		}
		s.databases = append(s.databases, string(name))
		if isOpen != "true" {
			s.closed = append(s.closed, string(name))
		}
	}
}

func (h host) serversOf(kind source.Kind) []server {
	return slices.DeleteFunc(slices.Clone(h.servers), func(s server) bool { return s.Kind != kind })
}

// serverFor returns the server into which a part is restored: the named one, the one that it came from, or the only one.
func (h host) serverFor(part source.Part, named string) (server, obstacle) {
	if h.obstacle.isSet() || part.Kind == source.Paths {
		return server{Part: part, room: h.room}, h.obstacle
	}
	all := slices.DeleteFunc(h.serversOf(part.Kind), func(s server) bool { return s.retired })
	var names []string
	for _, s := range all {
		typed := strings.Replace(s.Server, "/", "-", 1)
		if (named != "" && typed == named) || (named == "" && (s.Server == part.Server || len(all) == 1)) {
			return s, obstacle{}
		}
		names = append(names, typed)
	}
	switch {
	case len(all) == 0:
		return server{}, obstacle{h.host + " has no " + part.Kind.Title(), model.Advise("Install it there, or choose another host with --node.")}
	case part.Kind != source.PostgreSQL:
		return server{}, obstacle{"--server is only for PostgreSQL", model.Advise("Leave it out.").NeedingOtherWords()}
	}
	return server{}, obstacle{h.host + " has no PostgreSQL " + cmp.Or(named, part.Server),
		model.Advise("Choose with --server: %s.", prose.List(names)).NeedingOtherWords()}
}
