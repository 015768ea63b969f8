package baseline

import (
	"maps"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
)

// This file has the parts on which services listen: TCP ports, and Unix sockets.

// Port is a TCP port on which a service listens.
type Port struct {
	Number int  `json:"number"`
	Public bool `json:"public,omitempty"` // Public is false if only the host itself can connect.
}

// firstRandomPort is the lowest port that Linux gives to a program which asks for any.
const firstRandomPort = 32768

// listener is a TCP socket that accepts connections.
type listener struct {
	Port
	address netip.Addr // address is the zero value if the socket listens on all addresses.
	unit    string
}

// holder is a process that has a listening socket open.
type holder struct {
	port            Port   // port is set for TCP.
	path            string // path is set for a Unix socket.
	cgroup, program string
}

var (
	// listenLine matches a line of ss. Its groups are the local address, and what ss says about the owner.
	listenLine     = regexp.MustCompile(`^LISTEN +\d+ +\d+ +(\S+:\d{1,5}) +\S+ *(.*)$`)
	loopback       = regexp.MustCompile(`^(127\.|\[::1]|\[::ffff:127\.)`)
	ownerService   = regexp.MustCompile(`/([^/ ]+\.service)`)
	ownerContainer = regexp.MustCompile(`/docker[-/]([0-9a-f]{64})`)
	ownerProcess   = regexp.MustCompile(`,pid=(\d+),`)
)

// portOf reads a local address of ss.
func portOf(address string) Port {
	number, _ := strconv.Atoi(address[strings.LastIndex(address, ":")+1:]) // No service has port 0.
	return Port{Number: number, Public: !loopback.MatchString(address)}
}

// unitIn returns the service or the container to which a cgroup belongs, or "".
func (l Observation) unitIn(cgroup string) string {
	if m := ownerContainer.FindStringSubmatch(cgroup); m != nil {
		return l.containerWithID(m[1])
	}
	if m := ownerService.FindStringSubmatch(cgroup); m != nil {
		return m[1]
	}
	return ""
}

// readPorts reads the outputs of ss.
func (l *Observation) readPorts(all sections) {
	for _, line := range all["holders"] {
		switch f := strings.SplitN(line, " ", 4); {
		case len(f) < 4:
		case f[0] == "tcp":
			l.holders = append(l.holders, holder{port: portOf(f[1]), cgroup: f[2], program: f[3]})
		default:
			l.holders = append(l.holders, holder{path: f[1], cgroup: f[2], program: f[3]})
		}
	}

	byPID := map[string]string{}
	for _, u := range l.units {
		byPID[u.properties["MainPID"]] = u.Name
	}

	namesOwners := false
	for _, line := range all["ports"] {
		m := listenLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		_, cgroup, _ := strings.Cut(m[2], "cgroup:")
		found := listener{Port: portOf(m[1]), address: listenAddress(m[1]), unit: l.unitIn(cgroup)}
		for _, process := range ownerProcess.FindAllStringSubmatch(m[2], -1) {
			if unit := byPID[process[1]]; unit != "" {
				found.unit = unit
			}
		}

		if slices.Contains(dockerUnits, found.unit) {
			found.unit = l.ownerOfPort(found.Number, found.unit)
		}
		if slices.ContainsFunc(l.holders, func(h holder) bool { return h.port == found.Port && h.isOfLogin() }) {
			found.unit = ""
		}

		namesOwners = namesOwners || strings.Contains(m[2], ".slice/") || strings.Contains(m[2], "pid=")
		l.listeners = append(l.listeners, found)
	}

	if all["ports"] == nil || (len(l.listeners) > 0 && !namesOwners) {
		l.Gaps = append(l.Gaps, NoPorts)
	}
}

func (l Observation) portsOf(unit string) (ports []Port) {
	public := map[int]bool{}
	for _, on := range l.listeners {
		if on.unit == unit && on.Number < firstRandomPort {
			public[on.Number] = public[on.Number] || on.Public
		}
	}
	for _, number := range slices.Sorted(maps.Keys(public)) {
		ports = append(ports, Port{Number: number, Public: public[number]})
	}
	return ports
}

func (b *Baseline) takePorts(l Observation, _ Rules) {
	for i, s := range b.Services {
		b.Services[i].Ports = l.portsOf(s.Name)
	}
}

// lacksPort reports whether a port is known not to listen as widely as it did.
func (l Observation) lacksPort(port Port) bool {
	serves := func(on listener) bool { return on.Number == port.Number && (on.Public || !port.Public) }
	return !slices.ContainsFunc(l.listeners, serves) && !slices.Contains(l.Gaps, NoPorts)
}

func (b Baseline) comparePorts(l Observation, ignore Patterns) (losses []Loss) {
	for s := range b.back(l, ignore) {
		for _, port := range s.Ports {
			if l.lacksPort(port) && !ignore.hasPort(port.Number) {
				losses = append(losses, Loss{Kind: PortClosed, Name: s.Name, Port: port.Number, MayBeSlow: l.lacksPort(Port{Number: port.Number})})
			}
		}
	}
	return losses
}

var (
	// passingSockets has the directories whose sockets belong to logins or to systemd, or get any name.
	passingSockets = Patterns{"/tmp", "/var/tmp", "/dev/shm", "/run/user", "/run/systemd", "/run/passenger*", "/home/*/.*", "/root/.*"}
	// startsOthers has the services whose sockets come and go with the programs of people, of jobs, or of Apache's modules.
	startsOthers = Patterns{"ssh", "sshd", "cron", "atd", "apache2"}
	// changing matches the pieces of a socket's name that may be new after each start, such as a process ID.
	changing = regexp.MustCompile(`[0-9a-f]{8,}|\d{2,}`)
)

// maxSockets limits the sockets of one service.
const maxSockets = 50

// socketPattern returns the path of a socket in a form that stays the same across starts.
func socketPattern(file string) string {
	return printed.Printable(changing.ReplaceAllString(belowRun(file), "*"), 250)
}

// belowRun spells a path below /var/run with the present name of that directory.
func belowRun(file string) string {
	if rest, isOldName := strings.CutPrefix(file, "/var/run/"); isOldName {
		return "/run/" + rest
	}
	return file
}

func (l *Observation) readSockets(all sections) {
	for _, file := range all["sockets"] {
		if pattern := socketPattern(file); strings.HasPrefix(pattern, "/") && !passingSockets.hasPath(pattern) {
			l.sockets = append(l.sockets, pattern)
		}
	}
	l.sockets = slices.Compact(slices.Sorted(slices.Values(l.sockets)))
}

// takeSockets leaves out the services that have a socket for each guest, such as Docker and libvirt.
func (b *Baseline) takeSockets(l Observation, _ Rules) {
	var taken, dirs []string
	for _, h := range l.holders {
		i := b.index(l.unitIn(h.cgroup))
		pattern := socketPattern(h.path)
		if i < 0 || !slices.Contains(l.sockets, pattern) {
			continue
		}

		s := &b.Services[i]
		if len(s.Sockets) < maxSockets && !slices.Concat(Unsafe, ofSystemd, startsOthers).HasUnit(s.Name) {
			s.Sockets = union(s.Sockets, []string{pattern})
			taken = append(taken, pattern)
			dirs = append(dirs, path.Dir(pattern))
		}
	}

	for _, other := range l.sockets {
		if slices.Contains(dirs, path.Dir(other)) && !slices.Contains(taken, other) && len(b.Neighbours) < maxSockets {
			b.Neighbours = append(b.Neighbours, other)
		}
	}
}

// compareSockets takes a new socket beside a missing one as a sign that the service has moved it, and isn't just slow.
func (b Baseline) compareSockets(l Observation, ignore Patterns) (losses []Loss) {
	isNew := func(socket string) bool {
		has := func(s Service) bool { return slices.Contains(s.Sockets, socket) }
		return !slices.Contains(b.Neighbours, socket) && !slices.ContainsFunc(b.Services, has)
	}

	for s := range b.back(l, ignore) {
		for _, socket := range s.Sockets {
			if slices.Contains(l.sockets, socket) || ignore.hasPath(socket) || slices.Contains(l.Gaps, NoPorts) {
				continue
			}
			hasMoved := slices.ContainsFunc(l.sockets, func(other string) bool { return path.Dir(other) == path.Dir(socket) && isNew(other) })
			losses = append(losses, Loss{Kind: SocketGone, Name: s.Name, Detail: socket, MayBeSlow: !hasMoved})
		}
	}

	return losses
}
