package baseline

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/text/printed"
)

// Observation is what a host has said about the parts of a baseline at one moment.
type Observation struct {
	// Unread says, as a clause, why the host gave no usable answer. Nothing else is known then.
	Unread string
	// Gaps has what can't be compared on this host.
	Gaps []Gap
	// Untested has the running services whose config couldn't be tested. Only PrecheckCommand tests any.
	Untested []string
	// Disks has the local filesystems that can be written. Only GlanceCommand reads them.
	Disks []Disk

	boot            string
	units           []*Unit           // units has those of systemd, sorted by name, and then the containers.
	byName          map[string]*Unit  // byName has each unit under its aliases too.
	owners          map[string]string // owners has the packages of the files that were asked for.
	containers      []container       // containers also has those that have no unit.
	hasDocker       bool              // hasDocker is true if Docker has listed its containers.
	replaced        replacements
	listeners       []listener
	addresses       []hostAddress
	forwards        map[string]bool // forwards has the settings of forwarding that were read.
	holders         []holder
	users           map[string]user // The key is the user's ID.
	sockets         []string        // sockets has the paths of the Unix sockets that listen.
	sites           Sites
	unasked         []string                     // unasked has the names in the web servers' configs for which no request was sent.
	repeats         map[SiteRequest][]HTTPStatus // repeats has the answers to the requests that were sent again.
	redirects       map[SiteRequest]string       // redirects has the paths at which requests failed after a redirect.
	passes          map[string][]string          // passes has the targets of each site whose config was read.
	targets         []string                     // targets has those of all configs.
	scripts         map[string][]string          // scripts has, for the units that were asked about, the packages that could have disabled them.
	hasSites        bool                         // hasSites is true if the host has asked its sites.
	tables          []Table
	mounts          map[string]string       // mounts has the type of each mounted filesystem, by its mount point.
	mountTables     map[string][]mountEntry // mountTables has the mounts of the host, and of each container by its process ID.
	automounts      []string                // automounts has the directories in which filesystems are mounted on demand.
	fstab           []string                // fstab has the mount points that /etc/fstab mounts at boot.
	passphraseDisks []string                // passphraseDisks has the encrypted disks that may ask for a passphrase at boot.
}

// Gap is a reason why something can't be compared on a host.
type Gap string

// The gaps. With the first two, nothing is compared.
const (
	NoSystemd   Gap = "systemd"
	TooMany     Gap = "size" // The host has more units and mounts than an answer can hold.
	NoPorts     Gap = "ss"
	NoMounts    Gap = "findmnt"
	DockerHangs Gap = "docker-hangs"
	DockerFails Gap = "docker"
	NoFirewall  Gap = "firewall"
	NoSites     Gap = "sites"
)

// sections has the lines of an answer, by the name in the line "host:NAME" above them. A section that is missing is nil.
type sections map[string][]string

// Read reads the output of InspectCommand, PrecheckCommand or GlanceCommand.
func Read(output []byte) Observation {
	all := sections{}
	section := ""
	for _, line := range printed.Lines(output) {
		if name, begins := strings.CutPrefix(line, "host:"); begins && !strings.Contains(name, " ") {
			section = name
			line = ""
		}
		all[section] = append(all[section], line)
	}

	if all["no-systemd"] != nil {
		return Observation{Gaps: []Gap{NoSystemd}, Disks: readDisks(all)}
	}

	l := Observation{byName: map[string]*Unit{}, owners: map[string]string{}}
	seconds, err := strconv.ParseInt(strings.Join(all["clock"], ""), 10, 64)
	l.readUnits(all["units"], time.Unix(seconds, 0))
	if err != nil || all["end"] == nil || len(l.units) == 0 {
		return Observation{Unread: "the answer is incomplete"}
	}

	l.Disks, l.boot = readDisks(all), printed.Printable(strings.Join(all["boot"], ""), 40)
	l.readExits(all["exits"])
	l.markBootSet()
	l.replaced = readReplacements(all["replaced"])
	l.readScripts(all["owners"])
	for _, line := range all["owners"] {
		if m := ownerLine.FindStringSubmatch(line); m != nil {
			l.owners[strings.TrimPrefix(m[2], "/usr")] = m[1]
		}
	}

	for _, p := range parts {
		if p.read != nil {
			p.read(&l, all)
		}
	}

	return l
}

// ownerLine matches a line of `dpkg-query -S`. Its groups are the package and the file.
var ownerLine = regexp.MustCompile(`^([a-z0-9][a-z0-9+.-]{0,199})(?::[a-z0-9-]+)?: (/.*)$`)

// HasUnits reports whether systemd has answered.
func (l Observation) HasUnits() bool { return len(l.units) > 0 }

// Unit returns the unit that has a name or an alias.
func (l Observation) Unit(name string) Unit {
	if u := l.byName[name]; u != nil {
		return *u
	}
	return Unit{}
}

// Running returns the short names of the services that run.
func (l Observation) Running() (names []string) {
	for _, u := range l.units {
		if u.runs() && u.isService() {
			names = append(names, Short(u.Name))
		}
	}
	return names
}

// RestartsWith returns a service, and the active services that systemd restarts with it.
func (l Observation) RestartsWith(name string) []Unit {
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
func (l *Observation) readUnits(lines []string, now time.Time) {
	found := map[string]*Unit{}
	for block := range strings.SplitSeq(strings.Join(lines, "\n"), "\n\n") {
		u := &Unit{properties: map[string]string{}, age: unknownAge}
		for line := range strings.SplitSeq(block, "\n") {
			key, value, _ := strings.Cut(line, "=")
			u.properties[key] = value
		}

		// A start in the future means that the clock was set back. The unit then counts as old.
		since, err := time.Parse("Mon 2006-01-02 15:04:05 MST", u.properties["ActiveEnterTimestamp"])
		if err == nil && !since.After(now) {
			u.age = now.Sub(since)
		}

		u.since = since
		if names := u.units("Id"); len(names) == 1 && !IsContainer(names[0]) {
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
func (l *Observation) markBootSet() {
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
