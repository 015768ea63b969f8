package baseline

import (
	"slices"
)

// RestartRisk is a reason why a restart or a reboot would harm a host. Each risk keeps alsbot from rebooting unasked.
type RestartRisk struct {
	Kind RiskKind `json:"kind"`
	// Name is a unit, a container, a program, a mount point or an encrypted disk.
	Name string `json:"name"`
	// Port and User are set for a program.
	Port int    `json:"port,omitempty"`
	User string `json:"user,omitempty"`

	// Complaint is the error message of a failed config test.
	Complaint string `json:"complaint,omitempty"`
	// Units contains the service that wouldn't start again, and the services whose restart would restart it.
	Units []string `json:"units,omitempty"`
	// Packages contains the packages whose installation would take the service or the container down.
	Packages []string `json:"packages,omitempty"`
	// Causes has at least one entry for the kind BadRestart. Package failedhost has the words for that kind.
	Causes []FailedRestart `json:"causes,omitempty"`
}

// RiskKind is the kind of a restart risk.
type RiskKind string

// The kinds of restart risk, the worst first.
const (
	BadConfig  RiskKind = "config"     // A running service fails the test of its config.
	BadRestart RiskKind = "restart"    // A restart would load a version with which another host failed.
	NotEnabled RiskKind = "disabled"   // No boot would start a unit that is meant to last.
	NoPolicy   RiskKind = "policy"     // Docker wouldn't start a container again.
	ByLogin    RiskKind = "login"      // A login started a program, and nothing would start it again.
	ByUser     RiskKind = "user"       // No boot would start a service of a user's systemd.
	HandMount  RiskKind = "mount"      // No boot is known to mount a filesystem.
	Passphrase RiskKind = "passphrase" // An encrypted disk may ask for its passphrase at boot.
)

// riskKinds lists all kinds, the worst first.
var riskKinds = []RiskKind{BadConfig, BadRestart, NotEnabled, NoPolicy, ByLogin, ByUser, HandMount, Passphrase}

// ForbidsRestart reports whether a restart of the service would take it down, and not only a reboot.
func (risk RestartRisk) ForbidsRestart() bool {
	return risk.Kind == BadConfig || risk.Kind == BadRestart
}

// Versions returns the versions of a risk's causes, without duplicates.
func (risk RestartRisk) Versions() (versions []string) {
	for _, cause := range risk.Causes {
		versions = union(versions, []string{cause.Version})
	}
	return versions
}

// EndsWith reports whether a change of packages removes the risk that a restart loads a version with which another host failed.
// replaces reports whether the change replaces one such version, and must be true for all. A risk without such versions never ends so.
func (risk RestartRisk) EndsWith(replaces func(FailedRestart) bool) bool {
	for _, cause := range risk.Causes {
		if !replaces(cause) {
			return false
		}
	}
	return len(risk.Causes) > 0
}

// Is reports whether two risks are the same, whatever their details.
func (risk RestartRisk) Is(other RestartRisk) bool {
	return risk.Kind == other.Kind && risk.Name == other.Name && risk.Port == other.Port
}

// maxRisks limits the risks of one part, because they are stored with plans and turns.
const maxRisks = 500

// RestartRisks returns the reasons why a restart or a reboot would harm a host, the worst first.
// Examples are a config that fails its test, and a service that no boot starts. The observation must be from PrecheckCommand.
func (obs Observation) RestartRisks(rules Rules) (risks []RestartRisk) {
	risks = obs.precheckRestarts(rules)
	for _, p := range parts {
		if p.precheck != nil && !rules.Ignore.hasPart(p.name) {
			ofPart := p.precheck(obs, rules)
			risks = append(risks, ofPart[:min(len(ofPart), maxRisks)]...)
		}
	}

	slices.SortStableFunc(risks, func(a, b RestartRisk) int { return slices.Index(riskKinds, a.Kind) - slices.Index(riskKinds, b.Kind) })
	return risks
}

// Precheck returns what a plan says about a host: its restart risks, and what can't be compared or tested there.
func (obs Observation) Precheck(rules Rules) Check {
	check := Check{RestartRisks: obs.RestartRisks(rules), Gaps: obs.GapsFor(rules.Ignore)}
	check.UnaskedSites, check.BrokenSites = obs.uncomparableSites(rules.Ignore)

	for _, name := range obs.Untested {
		if !rules.Ignore.hasPart(PartConfigs) && !rules.Ignore.hasUnit(obs.Unit(name)) {
			check.Untested = append(check.Untested, name)
		}
	}
	return check
}

// GapsFor returns the reasons why something can't be compared on a host, such as a Docker that doesn't answer. It leaves out those
// about a part of the baseline, such as the containers, that roll.ignore excludes.
func (obs Observation) GapsFor(ignore Patterns) (gaps []Gap) {
	for _, gap := range obs.Gaps {
		isIgnored := slices.ContainsFunc(parts, func(p part) bool {
			isAboutPart := p.gaps[gap] != ""
			return isAboutPart && ignore.hasPart(p.name)
		})
		if !isIgnored {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}
