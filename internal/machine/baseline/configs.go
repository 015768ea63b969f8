package baseline

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// This file has the part that is about the configs of the programs which can test theirs.

// configTest is the result of the test of a service's config. The zero value is a test that didn't run.
type configTest struct {
	passed   bool
	status   string
	said     []string
	packages []string
	// isGuessed is true if the options were taken from the title of the process, so that they may be wrong.
	isGuessed bool
}

// rejections says how each program rejects a config: by an exit status, and by a line whose last group is the complaint. Any other
// failure means that the test couldn't be run. configs.sh has the command of each program.
var rejections = []struct {
	program, status string
	line            *regexp.Regexp
	// ofOptions is true if wrong options can cause the complaint.
	ofOptions bool
}{
	{"nginx", "1", regexp.MustCompile(`\[emerg] (?:\d+#\d+: )?(.*)`), false},
	{"sshd", "255", regexp.MustCompile(`^(/.*)`), false},
	{"sshd", "255", regexp.MustCompile(`^(.+)`), true},
	{"sshd", "1", regexp.MustCompile(`^(command-line.*|sshd: no hostkeys.*)`), true},
	{"apache2", "1", regexp.MustCompile(`(Syntax error.*|Configuration error.*|Could not open configuration.*)`), false},
	{"haproxy", "1", regexp.MustCompile(`\[ALERT].*? : (.*)`), false},
	{"postgres", "1", regexp.MustCompile(`(?:LOG|FATAL|postgres): +(.*)`), false},
}

// beside matches lines that say nothing against a config: mere warnings, and what only the service's unit provides.
var beside = regexp.MustCompile(`Deprecated option|Unsupported option|bind\(\) to .* failed \(13:|Missing privilege separation`)

// complaint returns why a service's program rejects its config. It returns "" if it doesn't, or if the test couldn't be run.
func (u Unit) complaint() string {
	for _, rejection := range rejections {
		if rejection.program != u.Program || rejection.status != u.config.status || rejection.ofOptions && u.config.isGuessed {
			continue
		}
		for _, line := range u.config.said {
			if m := rejection.line.FindStringSubmatch(line); m != nil && !beside.MatchString(line) {
				return printed.Printable(strings.TrimRight(m[1], ":. \r"), 200)
			}
		}
	}

	return ""
}

// readPrograms reads the tests of the configs. A line "runs UNIT PROGRAM" begins each service's lines.
func (l *Observation) readPrograms(all sections) {
	var u *Unit
	for _, line := range all["programs"] {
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
		case word == "guessed":
			u.config.isGuessed = true
		case word == "status":
			u.config.status = rest
			u.config.passed = rest == "0"
		case word == "said":
			u.config.said = append(u.config.said, rest)
		case word == "owner" && owner != nil && !slices.Contains(u.config.packages, owner[1]):
			u.config.packages = append(u.config.packages, owner[1])
		}
	}

	for _, u := range l.units {
		hasConfig := u.Program != "" && u.Program != "alsbot" && !l.servesOneConnection(*u)
		if hasConfig && u.runs() && !u.config.passed && u.complaint() == "" {
			l.Untested = append(l.Untested, u.Name)
		}
	}
}

func (b Baseline) compareConfigs(l Observation, ignore Patterns) (losses []Loss) {
	for s, u := range b.back(l, ignore) {
		if s.ConfigPassed && u.complaint() != "" {
			losses = append(losses, Loss{Kind: ConfigFails, Name: s.Name, Detail: u.complaint()})
		}
	}
	return losses
}

func (l Observation) precheckConfigs(rules Rules) (found []RestartRisk) {
	for _, u := range l.units {
		if complaint := u.complaint(); complaint != "" && u.runs() && !rules.Ignore.hasUnit(*u) {
			found = append(found,
				RestartRisk{Kind: BadConfig, Name: u.Name, Complaint: complaint, Units: l.restarters(u.Name), Packages: u.config.packages})
		}
	}
	return found
}

// restarters returns the services whose restart would restart a unit.
func (l Observation) restarters(unit string) (names []string) {
	for _, u := range l.units {
		if u.isService() && u.IsActive() && slices.ContainsFunc(l.RestartsWith(u.Name), func(other Unit) bool { return other.Name == unit }) {
			names = append(names, u.Name)
		}
	}
	return names
}
