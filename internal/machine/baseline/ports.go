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

// firstRandomPort is the lowest port that Linux gives to a program which asks for any free port.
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

// portOf returns the port of a local ADDRESS:PORT from ss. If there is no valid number, Number is 0, which no service has.
func portOf(address string) Port {
	number, _ := strconv.Atoi(address[strings.LastIndex(address, ":")+1:])
	return Port{Number: number, Public: !loopback.MatchString(address)}
}

// unitOfCgroup returns the service or the container to which a cgroup belongs, or "".
func (obs Observation) unitOfCgroup(cgroup string) string {
	if m := ownerContainer.FindStringSubmatch(cgroup); m != nil {
		return obs.containerWithID(m[1])
	}
	if m := ownerService.FindStringSubmatch(cgroup); m != nil {
		return m[1]
	}
	return ""
}

// readPorts reads the listening TCP sockets, and the service of each, from the output of ss.
// If ss is missing, or names no owner of any socket, it notes in Gaps that the ports can't be compared.
func (obs *Observation) readPorts(output sections) {
	obs.readHolders(output["holders"])

	unitByPID := map[string]string{}
	for _, u := range obs.units {
		unitByPID[u.properties["MainPID"]] = u.Name
	}

	namesOwners := false
	for _, line := range output["ports"] {
		m := listenLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		local, ownerText := m[1], m[2]
		socket := listener{Port: portOf(local), address: listenAddress(local)}
		socket.unit = obs.unitListeningOn(socket.Port, ownerText, unitByPID)
		obs.listeners = append(obs.listeners, socket)

		if strings.Contains(ownerText, ".slice/") || strings.Contains(ownerText, "pid=") {
			namesOwners = true
		}
	}

	lacksOwners := len(obs.listeners) > 0 && !namesOwners
	if output["ports"] == nil || lacksOwners {
		obs.Gaps = append(obs.Gaps, NoPorts)
	}
}

// readHolders reads lines "KIND ADDRESS CGROUP PROGRAM", one for each listening socket that a process other than systemd has open.
func (obs *Observation) readHolders(lines []string) {
	for _, line := range lines {
		fields := strings.SplitN(line, " ", 4)
		if len(fields) < 4 {
			continue
		}

		process := holder{cgroup: fields[2], program: fields[3]}
		if fields[0] == "tcp" {
			process.port = portOf(fields[1])
		} else {
			process.path = fields[1]
		}
		obs.holders = append(obs.holders, process)
	}
}

// unitListeningOn returns the service or container that owns a listening port. It returns "" if that is unknown, or if the port belongs
// to a program of a login. ownerText is what ss prints about the socket's processes and cgroup, and unitByPID has the main processes.
func (obs Observation) unitListeningOn(port Port, ownerText string, unitByPID map[string]string) string {
	if slices.ContainsFunc(obs.holders, func(h holder) bool { return h.port == port && h.isOfLogin() }) {
		return ""
	}

	// The main process of a unit counts more than the socket's cgroup.
	_, cgroup, _ := strings.Cut(ownerText, "cgroup:")
	unit := obs.unitOfCgroup(cgroup)
	for _, process := range ownerProcess.FindAllStringSubmatch(ownerText, -1) {
		if name := unitByPID[process[1]]; name != "" {
			unit = name
		}
	}

	if slices.Contains(dockerUnits, unit) {
		return obs.ownerOfPort(port.Number, unit)
	}
	return unit
}

// portsOf returns the TCP ports of a unit in ascending order, without random ports. A port is public if any of its sockets is.
func (obs Observation) portsOf(unit string) (ports []Port) {
	isPublic := map[int]bool{}
	for _, socket := range obs.listeners {
		if socket.unit == unit && socket.Number < firstRandomPort {
			isPublic[socket.Number] = isPublic[socket.Number] || socket.Public
		}
	}

	for _, number := range slices.Sorted(maps.Keys(isPublic)) {
		ports = append(ports, Port{Number: number, Public: isPublic[number]})
	}
	return ports
}

func (b *Baseline) takePorts(obs Observation, _ Rules) {
	for i, s := range b.Services {
		b.Services[i].Ports = obs.portsOf(s.Name)
	}
}

// lacksPort reports whether a port is known not to listen. A public port also counts as missing if it now listens only on loopback.
func (obs Observation) lacksPort(port Port) bool {
	if slices.Contains(obs.Gaps, NoPorts) {
		return false
	}

	for _, socket := range obs.listeners {
		isReachable := socket.Public || !port.Public
		if socket.Number == port.Number && isReachable {
			return false
		}
	}
	return true
}

// comparePorts returns a loss for each TCP port on which a service listened before a change, and no longer does although it runs.
func (b Baseline) comparePorts(obs Observation, ignore Patterns) (losses []Loss) {
	for s := range b.upAgain(obs, ignore) {
		for _, port := range s.Ports {
			if obs.lacksPort(port) && !ignore.hasPort(port.Number) {
				// If the port already listens on loopback, the service isn't just slow.
				mayBeSlow := obs.lacksPort(Port{Number: port.Number})
				losses = append(losses, Loss{Kind: PortClosed, Name: s.Name, Port: port.Number, MayBeSlow: mayBeSlow})
			}
		}
	}
	return losses
}

var (
	// transientSocketDirs lists the directories whose sockets belong to logins or to systemd, or get random names.
	transientSocketDirs = Patterns{"/tmp", "/var/tmp", "/dev/shm", "/run/user", "/run/systemd", "/run/passenger*", "/home/*/.*", "/root/.*"}
	// programLaunchers lists the services whose sockets come and go with the programs of people, of jobs, or of Apache's modules.
	programLaunchers = Patterns{"ssh", "sshd", "cron", "atd", "apache2"}
	// variablePiece matches the pieces of a socket's name that may be new after each start, such as a process ID.
	variablePiece = regexp.MustCompile(`[0-9a-f]{8,}|\d{2,}`)
)

// maxSockets limits the sockets of one service.
const maxSockets = 50

// socketPattern returns the path of a socket in a form that stays the same across starts.
func socketPattern(file string) string {
	return printed.Printable(variablePiece.ReplaceAllString(withoutVarRun(file), "*"), 250)
}

// withoutVarRun replaces /var/run at the start of a path by /run, which is the present name of that directory.
func withoutVarRun(file string) string {
	if rest, isOldName := strings.CutPrefix(file, "/var/run/"); isOldName {
		return "/run/" + rest
	}
	return file
}

// readSockets reads the paths of the listening Unix sockets as sorted patterns. It leaves out abstract and transient sockets.
func (obs *Observation) readSockets(output sections) {
	for _, file := range output["sockets"] {
		if pattern := socketPattern(file); strings.HasPrefix(pattern, "/") && !transientSocketDirs.hasPath(pattern) {
			obs.sockets = append(obs.sockets, pattern)
		}
	}
	obs.sockets = slices.Compact(slices.Sorted(slices.Values(obs.sockets)))
}

// takeSockets records the Unix sockets on which each service listens, so that they can be checked after a change. It leaves out the
// services whose sockets come and go, such as Docker and libvirt, which have a socket for each guest.
// It records the other sockets in the same directories as Neighbours, so that they aren't taken for new sockets later.
func (b *Baseline) takeSockets(obs Observation, _ Rules) {
	leftOut := slices.Concat(Unsafe, systemdHelpers, programLaunchers)
	var taken, dirs []string
	for _, process := range obs.holders {
		i := b.index(obs.unitOfCgroup(process.cgroup))
		pattern := socketPattern(process.path)
		if i < 0 || !slices.Contains(obs.sockets, pattern) {
			continue
		}

		s := &b.Services[i]
		if len(s.Sockets) < maxSockets && !leftOut.HasUnit(s.Name) {
			s.Sockets = union(s.Sockets, []string{pattern})
			taken = append(taken, pattern)
			dirs = append(dirs, path.Dir(pattern))
		}
	}

	for _, other := range obs.sockets {
		isNeighbor := slices.Contains(dirs, path.Dir(other)) && !slices.Contains(taken, other)
		if isNeighbor && len(b.Neighbours) < maxSockets {
			b.Neighbours = append(b.Neighbours, other)
		}
	}
}

// compareSockets returns a loss for each Unix socket on which a service listened before a change, and no longer does although it runs.
func (b Baseline) compareSockets(obs Observation, ignore Patterns) (losses []Loss) {
	// NoPorts means that the host has no usable ss, so its sockets are unknown.
	if slices.Contains(obs.Gaps, NoPorts) {
		return nil
	}

	for s := range b.upAgain(obs, ignore) {
		for _, socket := range s.Sockets {
			if slices.Contains(obs.sockets, socket) || ignore.hasPath(socket) {
				continue
			}

			// A new socket beside the missing one is a sign that the service moved its socket, and isn't just slow.
			hasMoved := slices.ContainsFunc(obs.sockets, func(other string) bool {
				return path.Dir(other) == path.Dir(socket) && !b.knowsSocket(other)
			})
			losses = append(losses, Loss{Kind: SocketGone, Name: s.Name, Detail: socket, MayBeSlow: !hasMoved})
		}
	}

	return losses
}

// knowsSocket reports whether a socket belongs to a service of the baseline, or is among Neighbours.
func (b Baseline) knowsSocket(socket string) bool {
	ownsSocket := func(s Service) bool { return slices.Contains(s.Sockets, socket) }
	return slices.Contains(b.Neighbours, socket) || slices.ContainsFunc(b.Services, ownsSocket)
}
