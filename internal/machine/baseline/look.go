package baseline

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/text/printed"
)

// Look is what a host has said about its services, ports and mounts at one moment.
type Look struct {
	// Unread says, as a clause, why the host gave no usable answer. Nothing else is known then.
	Unread string
	// Gaps has what can't be compared on this host.
	Gaps []Gap
	// FullDisks has the filesystems that are nearly full. Only GlanceCommand reads them.
	FullDisks []Disk

	units     []*Unit          // units is sorted by name.
	byName    map[string]*Unit // byName has each unit under its aliases too.
	listeners []listener
	mounts    map[string]string // mounts has the type of each mounted filesystem, by its mount point.
	automatic []string          // automatic has the directories in which filesystems are mounted on demand.
	fstab     []string          // fstab has the mount points that /etc/fstab mounts at boot.
	prompts   []string          // prompts has the encrypted disks that may ask for a passphrase at boot.
	owners    map[string]string // owners has the packages of the files that were asked for.
}

// Gap is a reason why something can't be compared on a host.
type Gap string

// The gaps. With the first two, nothing is compared.
const (
	NoSystemd Gap = "systemd"
	TooMany   Gap = "size" // The host has more units and mounts than an answer can hold.
	NoPorts   Gap = "ss"
	NoMounts  Gap = "findmnt"
)

// listener is a TCP socket that accepts connections.
type listener struct {
	Port
	unit string
}

// Read reads the output of LookCommand, ForeseeCommand or GlanceCommand.
func Read(output []byte) Look {
	parts := map[string][]string{}
	part := ""
	for _, line := range printed.Lines(output) {
		if name, begins := strings.CutPrefix(line, "host:"); begins && !strings.Contains(name, " ") {
			part = name
			line = ""
		}
		parts[part] = append(parts[part], line)
	}
	if parts["no-systemd"] != nil {
		return Look{Gaps: []Gap{NoSystemd}, FullDisks: fullDisks(parts["disks"])}
	}
	l := Look{byName: map[string]*Unit{}, mounts: map[string]string{}, owners: map[string]string{}}
	seconds, err := strconv.ParseInt(strings.Join(parts["clock"], ""), 10, 64)
	l.readUnits(parts["units"], time.Unix(seconds, 0))
	if err != nil || parts["end"] == nil || len(l.units) == 0 {
		return Look{Unread: "the answer is incomplete"}
	}
	l.FullDisks = fullDisks(parts["disks"])
	l.markBootSet()
	l.readPorts(parts["ports"])
	l.readMounts(parts["mounts"], parts["fstab"])
	l.readCrypttab(parts["crypttab"])
	l.readPrograms(parts["programs"])
	for _, line := range parts["owners"] {
		if m := ownerLine.FindStringSubmatch(line); m != nil {
			l.owners[strings.TrimPrefix(m[2], "/usr")] = m[1]
		}
	}
	return l
}

// ownerLine matches a line of `dpkg-query -S`. Its groups are the package and the file.
var ownerLine = regexp.MustCompile(`^([a-z0-9][a-z0-9+.-]{0,199})(?::[a-z0-9-]+)?: (/.*)$`)

// HasUnits reports whether systemd has answered.
func (l Look) HasUnits() bool { return len(l.units) > 0 }

// Unit returns the unit that has a name or an alias.
func (l Look) Unit(name string) Unit {
	if u := l.byName[name]; u != nil {
		return *u
	}
	return Unit{}
}

// Running returns the short names of the services that run.
func (l Look) Running() (names []string) {
	for _, u := range l.units {
		if u.runs() {
			names = append(names, Short(u.Name))
		}
	}
	return names
}

// RestartsWith returns a service, and the active services that systemd restarts with it.
func (l Look) RestartsWith(name string) []Unit {
	all := []Unit{l.Unit(name)}
	seen := map[string]bool{all[0].Name: true}
	for i := 0; i < len(all); i++ {
		for _, follower := range all[i].units("RequiredBy", "BoundBy", "ConsistsOf") {
			if u := l.Unit(follower); u.IsActive() && !seen[u.Name] {
				seen[u.Name] = true
				all = append(all, u)
			}
		}
	}
	return slices.DeleteFunc(all, func(u Unit) bool { return !u.isService() })
}

// readUnits reads the output of `systemctl show`, in which an empty line ends each unit. now is the time on the host.
func (l *Look) readUnits(lines []string, now time.Time) {
	found := map[string]*Unit{}
	for block := range strings.SplitSeq(strings.Join(lines, "\n"), "\n\n") {
		u := &Unit{properties: map[string]string{}, age: math.MaxInt64}
		for line := range strings.SplitSeq(block, "\n") {
			key, value, _ := strings.Cut(line, "=")
			u.properties[key] = value
		}
		// A start in the future means that the clock was set back. The unit then counts as old.
		since, err := time.Parse("Mon 2006-01-02 15:04:05 MST", u.properties["ActiveEnterTimestamp"])
		if err == nil && !since.After(now) {
			u.age = now.Sub(since)
		}
		if names := u.units("Id"); len(names) == 1 {
			u.Name = names[0]
			found[u.Name] = u
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		l.units = append(l.units, found[name])
		for _, alias := range found[name].Names() {
			l.byName[alias] = found[name]
		}
	}
}

// markBootSet marks the default target, and all units that it starts directly or through others.
func (l *Look) markBootSet() {
	starts := map[string][]*Unit{}
	for _, u := range l.units {
		for _, starter := range u.starters() {
			starts[starter] = append(starts[starter], u)
		}
	}
	for queue := []*Unit{l.byName["default.target"]}; len(queue) > 0; queue = queue[1:] {
		if u := queue[0]; u != nil && !u.Boots && u.is("LoadState", "loaded") {
			u.Boots = true
			queue = append(queue, starts[u.Name]...)
		}
	}
}

var (
	// listenLine matches a line of ss. Its groups are the local address, the port, and what ss says about the owner.
	listenLine   = regexp.MustCompile(`^LISTEN +\d+ +\d+ +(\S+):(\d{1,5}) +\S+ *(.*)$`)
	loopback     = regexp.MustCompile(`^(127\.|\[::1]|\[::ffff:127\.)`)
	ownerCgroup  = regexp.MustCompile(`cgroup:\S*?/([^/ ]+\.service)`)
	ownerProcess = regexp.MustCompile(`,pid=(\d+),`)
)

// readPorts reads the output of ss. lines is nil if the host has no ss.
func (l *Look) readPorts(lines []string) {
	byPID := map[string]string{}
	for _, u := range l.units {
		byPID[u.properties["MainPID"]] = u.Name
	}
	namesOwners := false
	for _, line := range lines {
		m := listenLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		number, _ := strconv.Atoi(m[2]) // The pattern has matched a few digits.
		found := listener{Port: Port{Number: number, Public: !loopback.MatchString(m[1])}}
		if cgroup := ownerCgroup.FindStringSubmatch(m[3]); cgroup != nil {
			found.unit = cgroup[1]
		}
		for _, process := range ownerProcess.FindAllStringSubmatch(m[3], -1) {
			if unit := byPID[process[1]]; unit != "" {
				found.unit = unit
			}
		}
		namesOwners = namesOwners || strings.Contains(m[3], ".slice/") || strings.Contains(m[3], "pid=")
		l.listeners = append(l.listeners, found)
	}
	if lines == nil || (len(l.listeners) > 0 && !namesOwners) {
		l.Gaps = append(l.Gaps, NoPorts)
	}
}

// MaxMounts limits the mounts of a baseline, which is stored with each turn.
const MaxMounts = 500

// readMounts reads the outputs of findmnt. mounted is nil if the host has no findmnt.
func (l *Look) readMounts(mounted, fstab []string) {
	for _, line := range mounted {
		switch point, kind := mountLine(line); {
		case kind == "autofs":
			l.automatic = append(l.automatic, point)
		case strings.HasPrefix(point, "/"):
			l.mounts[point] = kind
		}
	}
	for _, line := range fstab {
		if point, when := mountLine(line); when == "auto" {
			l.fstab = append(l.fstab, strings.TrimSuffix(point, "/"))
		}
	}
	if mounted == nil || len(l.lastingMounts()) > MaxMounts {
		l.Gaps = append(l.Gaps, NoMounts)
		l.mounts = nil
	}
}

// mountLine splits a line of findmnt, which writes a blank in a path as \x20.
func mountLine(line string) (point, rest string) {
	point, rest, _ = strings.Cut(line, " ")
	if plain, err := strconv.Unquote(`"` + point + `"`); err == nil {
		point = plain
	}
	return printed.Printable(point, 250), rest
}
