package baseline

import (
	"slices"
)

// RestartRisk is a reason why a restart or a reboot would harm a host. Each hazard keeps alsbot from rebooting unasked.
type RestartRisk struct {
	Kind RiskKind `json:"kind"`
	// Name is a unit, a container, a program, a mount point or an encrypted disk.
	Name string `json:"name"`
	// Port and User are set for a program.
	Port int    `json:"port,omitempty"`
	User string `json:"user,omitempty"`

	// Complaint is what the test of a config has said.
	Complaint string `json:"complaint,omitempty"`
	// Units has the services whose restart would restart the one that wouldn't start, itself included.
	Units []string `json:"units,omitempty"`
	// Packages has the packages whose installation would lose the service or the container.
	Packages []string `json:"packages,omitempty"`
	// Causes has at least one entry for the kind BadRestart, whose words package failedhost has.
	Causes []FailedRestart `json:"causes,omitempty"`
}

// RiskKind is the kind of a hazard.
type RiskKind string

// The kinds of hazard, the worst first.
const (
	BadConfig  RiskKind = "config"     // A running service fails the test of its config.
	BadRestart RiskKind = "restart"    // A restart would load a version with which another host has failed.
	NotEnabled RiskKind = "disabled"   // No boot would start a unit that is meant to last.
	NoPolicy   RiskKind = "policy"     // Docker wouldn't start a container again.
	ByLogin    RiskKind = "login"      // Nothing would start a program again that a login has started.
	ByUser     RiskKind = "user"       // No boot would start a service of a user's systemd.
	HandMount  RiskKind = "mount"      // No boot is known to mount a filesystem.
	Passphrase RiskKind = "passphrase" // An encrypted disk may ask for its passphrase at boot.
)

var riskKinds = []RiskKind{BadConfig, BadRestart, NotEnabled, NoPolicy, ByLogin, ByUser, HandMount, Passphrase}

// ForbidsRestart reports whether a restart would lose the service, and not only a reboot.
func (h RestartRisk) ForbidsRestart() bool { return h.Kind == BadConfig || h.Kind == BadRestart }

// Versions returns the versions of a hazard's causes.
func (h RestartRisk) Versions() (versions []string) {
	for _, cause := range h.Causes {
		versions = union(versions, []string{cause.Version})
	}
	return versions
}

// EndsWith reports whether a hazard has causes, and a change of packages replaces all of them.
func (h RestartRisk) EndsWith(replaces func(FailedRestart) bool) bool {
	return len(h.Causes) > 0 && !slices.ContainsFunc(h.Causes, func(cause FailedRestart) bool { return !replaces(cause) })
}

// Is reports whether two hazards are the same, whatever their details.
func (h RestartRisk) Is(other RestartRisk) bool {
	return h.Kind == other.Kind && h.Name == other.Name && h.Port == other.Port
}

// maxRisks limits the hazards of one part, because they are stored with plans and turns.
const maxRisks = 500

// RestartRisks returns the hazards in a look from PrecheckCommand, the worst first.
func (l Observation) RestartRisks(rules Rules) (found []RestartRisk) {
	found = l.precheckRestarts(rules)
	for _, p := range parts {
		if p.precheck != nil && !rules.Ignore.hasPart(p.name) {
			own := p.precheck(l, rules)
			found = append(found, own[:min(len(own), maxRisks)]...)
		}
	}
	slices.SortStableFunc(found, func(a, b RestartRisk) int { return slices.Index(riskKinds, a.Kind) - slices.Index(riskKinds, b.Kind) })
	return found
}

// Precheck returns what a plan says about a host: its hazards, and what can't be compared or tested there.
func (l Observation) Precheck(rules Rules) Check {
	check := Check{RestartRisks: l.RestartRisks(rules), Gaps: l.GapsFor(rules.Ignore)}
	check.UnaskedSites, check.BrokenSites = l.unseenSites(rules.Ignore)
	for _, name := range l.Untested {
		if !rules.Ignore.hasPart(PartConfigs) && !rules.Ignore.hasUnit(l.Unit(name)) {
			check.Untested = append(check.Untested, name)
		}
	}
	return check
}

// GapsFor returns the gaps in the parts that aren't ignored.
func (l Observation) GapsFor(ignore Patterns) []Gap {
	return slices.DeleteFunc(slices.Clone(l.Gaps), func(gap Gap) bool {
		return slices.ContainsFunc(parts, func(p part) bool { return p.gaps[gap] != "" && ignore.hasPart(p.name) })
	})
}
