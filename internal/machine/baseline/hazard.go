package baseline

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Hazard is a reason why a restart or a reboot would harm a host.
type Hazard struct {
	Kind HazardKind `json:"kind"`
	// Name is a service, a mount point or an encrypted disk.
	Name string `json:"name"`

	// The other fields are set for BadConfig. Complaint is what the test has said.
	Complaint string `json:"complaint,omitempty"`
	// Units has the services whose restart would restart this one, itself included.
	Units []string `json:"units,omitempty"`
	// Packages has the packages of the service's program and unit. Their installation restarts it.
	Packages []string `json:"packages,omitempty"`
}

// HazardKind is the kind of a hazard.
type HazardKind string

// The kinds of hazard, the worst first.
const (
	BadConfig  HazardKind = "config"     // A running service fails the test of its config.
	NotEnabled HazardKind = "disabled"   // No boot would start a lasting service.
	HandMount  HazardKind = "mount"      // No boot is known to mount a filesystem.
	Passphrase HazardKind = "passphrase" // An encrypted disk may ask for its passphrase at boot.
)

// ForbidsReboot reports whether a reboot is certain to lose a service. The other hazards are only warnings.
func (h Hazard) ForbidsReboot() bool { return h.Kind == BadConfig || h.Kind == NotEnabled }

// Is reports whether two hazards are the same, whatever their details.
func (h Hazard) Is(other Hazard) bool { return h.Kind == other.Kind && h.Name == other.Name }

// Hazards returns the hazards in a look from ForeseeCommand, the worst first.
func (l Look) Hazards(ignore Patterns) []Hazard {
	var configs, others []Hazard
	for _, u := range l.units {
		if !u.runs() || ignore.HasUnit(u.Names()...) {
			continue
		}
		if complaint := u.complaint(); complaint != "" {
			configs = append(configs,
				Hazard{Kind: BadConfig, Name: u.Name, Complaint: complaint, Units: l.restarters(u.Name), Packages: u.config.packages})
		}
		if l.isLasting(*u) && l.isStartedByHand(*u) {
			others = append(others, Hazard{Kind: NotEnabled, Name: u.Name})
		}
	}
	for _, m := range l.lastingMounts() {
		if m.ByHand && !ignore.hasMount(m.Point) {
			others = append(others, Hazard{Kind: HandMount, Name: m.Point})
		}
	}
	for _, disk := range l.prompts {
		if !ignore.match(disk) {
			others = append(others, Hazard{Kind: Passphrase, Name: disk})
		}
	}
	return append(configs, others...)
}

// restarters returns the services whose restart would restart a unit.
func (l Look) restarters(unit string) (names []string) {
	for _, u := range l.units {
		if u.isService() && u.IsActive() && slices.ContainsFunc(l.RestartsWith(u.Name), func(other Unit) bool { return other.Name == unit }) {
			names = append(names, u.Name)
		}
	}
	return names
}

// configTest is the result of the test of a service's config. The zero value is a test that didn't run.
type configTest struct {
	passed   bool
	status   string
	said     []string
	packages []string
}

// rejections says how each program rejects a config: by an exit status, and by a line whose last group is the complaint. Any other
// failure means that the test couldn't be run. foresee.sh has the command of each row.
var rejections = map[string]struct {
	status string
	line   *regexp.Regexp
}{
	"nginx":    {"1", regexp.MustCompile(`\[emerg] (?:\d+#\d+: )?(.*)`)},
	"sshd":     {"255", regexp.MustCompile(`^(/.*)`)},
	"apache2":  {"1", regexp.MustCompile(`(Syntax error.*|Configuration error.*|Could not open configuration.*)`)},
	"haproxy":  {"1", regexp.MustCompile(`\[ALERT].*? : (.*)`)},
	"postgres": {"1", regexp.MustCompile(`(?:LOG|FATAL|postgres): +(.*)`)},
}

// beside matches lines that say nothing against a config: mere warnings, and privileges that only the service's unit grants.
var beside = regexp.MustCompile(`Deprecated option|Unsupported option|bind\(\) to .* failed \(13:`)

// complaint returns why a service's program rejects its config. It returns "" if it doesn't, or if the test couldn't be run.
func (u Unit) complaint() string {
	rejection, known := rejections[u.Program]
	if !known || u.config.status != rejection.status {
		return ""
	}
	for _, line := range u.config.said {
		if m := rejection.line.FindStringSubmatch(line); m != nil && !beside.MatchString(line) {
			return printed.Printable(strings.TrimRight(m[1], ":. "), 200)
		}
	}
	return ""
}

// readPrograms reads the tests of the configs. A line "runs UNIT PROGRAM" begins each service's lines.
func (l *Look) readPrograms(lines []string) {
	var u *Unit
	for _, line := range lines {
		word, rest, _ := strings.Cut(line, " ")
		if word == "runs" {
			name, program, _ := strings.Cut(rest, " ")
			u = l.byName[name]
			rest = program
		}
		switch owner := ownerLine.FindStringSubmatch(rest); {
		case u == nil:
		case word == "runs":
			u.Program = rest
		case word == "status":
			u.config = configTest{status: rest, passed: rest == "0"}
		case word == "said":
			u.config.said = append(u.config.said, rest)
		case word == "owner" && owner != nil && !slices.Contains(u.config.packages, owner[1]):
			u.config.packages = append(u.config.packages, owner[1])
		}
	}
}

// asksNobody matches the options of crypttab with which a boot needs no person.
var asksNobody = regexp.MustCompile(`(^|,)(noauto|keyscript|tpm2-device)\b`)

// readCrypttab reads lines with the name, the key and the options of each encrypted disk.
func (l *Look) readCrypttab(lines []string) {
	for _, line := range lines {
		name, rest, _ := strings.Cut(line, " ")
		key, options, _ := strings.Cut(rest, " ")
		if name != "" && slices.Contains([]string{"", "none", "-"}, key) && !asksNobody.MatchString(options) {
			l.prompts = append(l.prompts, printed.Printable(name, 80))
		}
	}
}
