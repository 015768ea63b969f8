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

// Observation is what a host reported about the parts of a baseline at one moment.
type Observation struct {
	// Unread says, as a clause, why the host gave no usable answer. Nothing else is known then.
	Unread string
	// Gaps says what can't be compared on this host.
	Gaps []Gap
	// Untested contains the running services whose config couldn't be tested. Only PrecheckCommand tests configs.
	Untested []string
	// Disks contains the local filesystems that can be written. Only GlanceCommand reads them.
	Disks []Disk

	boot            string            // boot is the boot ID. Only GlanceCommand reads it.
	units           []*Unit           // units contains those of systemd, sorted by name, and then the containers.
	byName          map[string]*Unit  // byName contains each unit under its aliases too.
	owners          map[string]string // owners contains the package of each file that was asked about.
	containers      []container       // containers includes those that have no unit.
	hasDocker       bool              // hasDocker is true if Docker listed its containers.
	replaced        replacements
	listeners       []listener
	addresses       []hostAddress
	forwards        map[string]bool // forwards says for each setting of forwarding that was read whether it is on.
	holders         []holder
	users           map[string]user // The key is the user's ID.
	sockets         []string        // sockets contains the path patterns of the Unix sockets that listen.
	sites           Sites
	unaskedSites    []string                     // unaskedSites contains the names in the web servers' configs that got no request.
	repeats         map[SiteRequest][]HTTPStatus // repeats contains the answers to the requests that were sent again.
	redirects       map[SiteRequest]string       // redirects contains the paths at which requests failed after a redirect.
	siteTargets     map[string][]string          // siteTargets says where the requests of each site go, if its config was read.
	allTargets      []string                     // allTargets contains the targets in all configs of the web servers.
	disablers       map[string][]string          // disablers lists, by unit, the packages that could have disabled it, if that was asked.
	hasSites        bool                         // hasSites is true if the host sent requests to its sites.
	tables          []Table
	mounts          map[string]string       // mounts contains the type of each mounted filesystem, by its mount point.
	mountTables     map[string][]mountEntry // mountTables contains the mounts of the host, and of each container by its process ID.
	automounts      []string                // automounts contains the directories in which filesystems are mounted on demand.
	fstab           []string                // fstab contains the mount points that /etc/fstab mounts at boot.
	passphraseDisks []string                // passphraseDisks contains the encrypted disks that may ask for a passphrase at boot.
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

// sections contains the lines of a script's output, by the name in the line "host:NAME" above them. A missing section is nil.
type sections map[string][]string

// splitSections divides a script's output into its sections. Each section begins with an empty line in place of its heading, so that
// a section without content isn't nil.
func splitSections(output []byte) sections {
	bySection := sections{}
	section := ""
	for _, line := range printed.Lines(output) {
		if name, isHeading := strings.CutPrefix(line, "host:"); isHeading && !strings.Contains(name, " ") {
			section = name
			line = ""
		}
		bySection[section] = append(bySection[section], line)
	}

	return bySection
}

// Read parses what a host printed about its services, ports, mounts and so on, for InspectCommand, PrecheckCommand or GlanceCommand.
// If the output is incomplete, only Unread is set. For a host without systemd, the result has only that fact and the disks.
func Read(output []byte) Observation {
	bySection := splitSections(output)
	if bySection["no-systemd"] != nil {
		return Observation{Gaps: []Gap{NoSystemd}, Disks: readDisks(bySection)}
	}

	incomplete := Observation{Unread: "the answer is incomplete"}
	seconds, err := strconv.ParseInt(strings.Join(bySection["clock"], ""), 10, 64)
	if err != nil || bySection["end"] == nil {
		return incomplete
	}

	obs := Observation{byName: map[string]*Unit{}, owners: map[string]string{}}
	obs.readUnits(bySection["units"], time.Unix(seconds, 0))
	if !obs.HasUnits() {
		return incomplete
	}

	obs.Disks = readDisks(bySection)
	obs.boot = printed.Printable(strings.Join(bySection["boot"], ""), 40)
	obs.readExits(bySection["exits"])
	obs.markBootSet()
	obs.replaced = readReplacements(bySection["replaced"])
	obs.readDisablers(bySection["owners"])
	obs.readOwners(bySection["owners"])

	// Each part of the baseline, such as the containers or the firewall, reads its own sections.
	for _, p := range parts {
		if p.read != nil {
			p.read(&obs, bySection)
		}
	}

	return obs
}

// readOwners reads which package owns each file. It drops /usr from the paths, as Unit.file does.
func (obs *Observation) readOwners(lines []string) {
	for _, line := range lines {
		if m := ownerLine.FindStringSubmatch(line); m != nil {
			obs.owners[strings.TrimPrefix(m[2], "/usr")] = m[1]
		}
	}
}

// ownerLine matches a line of `dpkg-query -S`. Its groups are the package and the file.
var ownerLine = regexp.MustCompile(`^([a-z0-9][a-z0-9+.-]{0,199})(?::[a-z0-9-]+)?: (/.*)$`)

// HasUnits reports whether systemd answered.
func (obs Observation) HasUnits() bool { return len(obs.units) > 0 }

// Unit returns the unit that has a name or an alias. If there is none, it returns the zero Unit, for which Exists is false.
func (obs Observation) Unit(name string) Unit {
	if u := obs.byName[name]; u != nil {
		return *u
	}
	return Unit{}
}

// Running returns the short names of the services that run.
func (obs Observation) Running() (names []string) {
	for _, u := range obs.units {
		if u.runs() && u.isService() {
			names = append(names, Short(u.Name))
		}
	}
	return names
}

// RestartsWith returns a service, and the active services that systemd restarts with it.
func (obs Observation) RestartsWith(name string) []Unit {
	restarted := []Unit{obs.Unit(name)}
	seen := map[string]bool{restarted[0].Name: true}

	// The list grows during the loop, because each unit may restart further units.
	for i := 0; i < len(restarted); i++ {
		for _, follower := range restarted[i].unitsIn("RequiredBy", "BoundBy", "ConsistsOf") {
			if u := obs.Unit(follower); u.IsActive() && !seen[u.Name] {
				seen[u.Name] = true
				restarted = append(restarted, u)
			}
		}
	}

	return slices.DeleteFunc(restarted, func(u Unit) bool { return !u.isService() })
}

// readUnits reads the output of `systemctl show`, in which an empty line ends each unit. now is the time on the host.
func (obs *Observation) readUnits(lines []string, now time.Time) {
	units := map[string]*Unit{}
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
		if names := u.unitsIn("Id"); len(names) == 1 && !IsContainer(names[0]) {
			u.Name = names[0]
			units[u.Name] = u
		}
	}

	for _, name := range slices.Sorted(maps.Keys(units)) {
		obs.units = append(obs.units, units[name])
		for _, alias := range units[name].Names() {
			obs.byName[alias] = units[name]
		}
	}
}

// markBootSet sets Boots for each unit that a boot would start: the default target, and all that it starts directly or through others.
func (obs *Observation) markBootSet() {
	startedBy := map[string][]*Unit{}
	for _, u := range obs.units {
		for _, starter := range u.starters() {
			startedBy[starter] = append(startedBy[starter], u)
		}
	}

	queue := []*Unit{obs.byName["default.target"]}
	for len(queue) > 0 {
		u := queue[0]
		queue = queue[1:]
		if u == nil || u.Boots || !u.is("LoadState", "loaded") {
			continue
		}

		u.Boots = true
		queue = append(queue, startedBy[u.Name]...)
	}
}
