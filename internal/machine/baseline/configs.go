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
	output   []string
	packages []string
	// isGuessed is true if the options were taken from the title of the process, so that they may be wrong.
	isGuessed bool
}

// rejections says how each program rejects a config: by an exit status, and by a line whose last group is the complaint. Any other
// failure means that the test couldn't be run. configs.sh has the command of each program.
var rejections = []struct {
	program, status string
	line            *regexp.Regexp
	// dependsOnOptions is true if wrong options can cause the complaint.
	dependsOnOptions bool
}{
	{"nginx", "1", regexp.MustCompile(`\[emerg] (?:\d+#\d+: )?(.*)`), false},
	{"sshd", "255", regexp.MustCompile(`^(/.*)`), false},
	{"sshd", "255", regexp.MustCompile(`^(.+)`), true},
	{"sshd", "1", regexp.MustCompile(`^(command-line.*|sshd: no hostkeys.*)`), true},
	{"apache2", "1", regexp.MustCompile(`(Syntax error.*|Configuration error.*|Could not open configuration.*)`), false},
	{"haproxy", "1", regexp.MustCompile(`\[ALERT].*? : (.*)`), false},
	{"postgres", "1", regexp.MustCompile(`(?:LOG|FATAL|postgres): +(.*)`), false},
}

// harmlessLine matches lines that don't show a broken config: mere warnings, and complaints about what only the service's unit provides.
var harmlessLine = regexp.MustCompile(`Deprecated option|Unsupported option|bind\(\) to .* failed \(13:|Missing privilege separation`)

// complaint returns why a service's program rejects its config, such as the error that `nginx -t` prints.
// It returns "" if the config passed, or if the test couldn't be run.
func (u Unit) complaint() string {
	for _, rejection := range rejections {
		if rejection.program != u.Program || rejection.status != u.config.status {
			continue
		}
		// The complaint may be about the guessed options, and not about the config.
		if rejection.dependsOnOptions && u.config.isGuessed {
			continue
		}

		for _, line := range u.config.output {
			if m := rejection.line.FindStringSubmatch(line); m != nil && !harmlessLine.MatchString(line) {
				return printed.Printable(strings.TrimRight(m[1], ":. \r"), 200)
			}
		}
	}

	return ""
}

// readConfigTests reads the results of the config tests, and lists the running services whose config couldn't be tested in Untested.
// A line "runs UNIT PROGRAM" begins the lines of each service.
func (obs *Observation) readConfigTests(output sections) {
	var u *Unit
	for _, line := range output["programs"] {
		word, rest, _ := strings.Cut(line, " ")
		if word == "runs" {
			name, program, _ := strings.Cut(rest, " ")
			u = obs.byName[name]
			rest = program
		}

		if u == nil {
			continue
		}

		switch word {
		case "runs":
			u.Program = rest
		case "guessed":
			u.config.isGuessed = true
		case "status":
			u.config.status = rest
			u.config.passed = rest == "0"
		case "said":
			u.config.output = append(u.config.output, rest)
		case "owner":
			if m := ownerLine.FindStringSubmatch(rest); m != nil {
				u.config.packages = union(u.config.packages, []string{m[1]})
			}
		}
	}

	for _, u := range obs.units {
		// Program is set only for alsbot, and for the programs that can test their config.
		hasConfig := u.Program != "" && u.Program != "alsbot" && !obs.servesOneConnection(*u)
		hasResult := u.config.passed || u.complaint() != ""
		if hasConfig && u.runs() && !hasResult {
			obs.Untested = append(obs.Untested, u.Name)
		}
	}
}

// compareConfigs returns a loss for each running service whose config passed its test in the baseline, and fails it now.
func (b Baseline) compareConfigs(obs Observation, ignore Patterns) (losses []Loss) {
	for s, u := range b.upAgain(obs, ignore) {
		if s.ConfigPassed && u.complaint() != "" {
			losses = append(losses, Loss{Kind: ConfigFails, Name: s.Name, Detail: u.complaint()})
		}
	}
	return losses
}

// precheckConfigs returns a risk for each running service whose config fails its test, so that it wouldn't start again.
func (obs Observation) precheckConfigs(rules Rules) (risks []RestartRisk) {
	for _, u := range obs.units {
		complaint := u.complaint()
		if complaint == "" || !u.runs() || rules.Ignore.hasUnit(*u) {
			continue
		}

		risks = append(risks,
			RestartRisk{Kind: BadConfig, Name: u.Name, Complaint: complaint, Units: obs.restarters(u.Name), Packages: u.config.packages})
	}
	return risks
}

// restarters returns the active services whose restart would restart a unit, including the unit itself.
func (obs Observation) restarters(unit string) (names []string) {
	isTheUnit := func(other Unit) bool { return other.Name == unit }
	for _, u := range obs.units {
		if !u.isService() || !u.IsActive() {
			continue
		}
		if slices.ContainsFunc(obs.RestartsWith(u.Name), isTheUnit) {
			names = append(names, u.Name)
		}
	}
	return names
}
