package baseline

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file finds the installed versions with which services haven't started yet. If such a start failed on another host, a restart
// is a risk.

// OldCode says that some services still run the files which an installed version replaced.
type OldCode struct {
	// Version is the installed version, as "NAME VERSION".
	Version string   `json:"version"`
	Source  string   `json:"source,omitempty"`
	Units   []string `json:"units"`
	// Back contains the earlier version of the package and of the others of its source, each as NAME=VERSION.
	// It is empty if that version is unknown.
	Back []string `json:"back,omitempty"`
}

// Package returns the package's name in Version.
func (o OldCode) Package() string {
	name, _, _ := strings.Cut(o.Version, " ")
	return name
}

// IsOf reports whether a unit, or another instance of its template, is among Units.
func (o OldCode) IsOf(unit string) bool {
	template, _, _ := strings.Cut(unit, "@")
	return slices.ContainsFunc(o.Units, func(listed string) bool { return listed == unit || strings.HasPrefix(listed, template+"@") })
}

// FailedRestart says that a host failed when some services started with a version.
type FailedRestart struct {
	OldCode
	// Where names the failed host for the readers of Cluster, which is the cluster that has to avoid the same restart.
	Where   string `json:"where"`
	Cluster string `json:"cluster"`
	Run     string `json:"run"`
}

// These limit the old code of one observation, because it is stored with each turn.
const (
	maxOldCode = 100
	maxBack    = 30
)

// Names and versions come from a host and become parts of advised commands, so only these forms are accepted.
const (
	packageWord = `([a-z0-9][a-z0-9+.-]{0,199})`
	versionWord = `([A-Za-z0-9][A-Za-z0-9.+:~-]{0,199})`
)

var (
	haveLine    = regexp.MustCompile(`^have ` + packageWord + ` ` + packageWord + ` ` + versionWord + ` ` + packageWord + `$`)
	upgradeLine = regexp.MustCompile(`^upgrade (\S+) ` + versionWord + ` ` + versionWord + ` `)
	// versionInPath matches what replaced.sh leaves open when it searches for the successor of a file.
	versionInPath = regexp.MustCompile(`[0-9][^/]*/|[0-9][0-9.]*`)
)

// replacements contains the facts of replaced.sh. No path has /usr in front, and no package has the host's own architecture in its name.
type replacements struct {
	architecture string              // architecture is the host's own.
	unitsByFile  map[string][]string // unitsByFile contains the units that run each replaced file.
	programs     map[string][]string // programs contains the paths of the programs of each such unit.
	owners       map[string]string   // owners contains the package of each file.
	installed    map[string]installed
	upgrades     []upgrade // upgrades is sorted with the oldest first.
}

// installed is the present version of a package, with the name of its source package.
type installed struct{ version, source string }

// upgrade is an entry of dpkg's log. at is its time in Unix seconds, or 0 if that is unknown.
type upgrade struct {
	name, from, to string
	at             int64
}

// readReplacements reads which services still run files that an upgrade replaced, and which packages and versions those files are from.
// The lines are from replaced.sh. The times of the upgrades come in separate lines "at", in the same order as the upgrades.
func readReplacements(lines []string) replacements {
	r := replacements{
		unitsByFile: map[string][]string{},
		programs:    map[string][]string{},
		owners:      map[string]string{},
		installed:   map[string]installed{},
	}
	dated := 0 // dated counts the upgrades whose time was read.

	for _, line := range lines {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "native":
			r.architecture = words[1]
		case words[0] == "file":
			r.unitsByFile[words[1]] = words[2:]
		case words[0] == "program" && len(words) == 3:
			r.programs[words[2]] = append(r.programs[words[2]], words[1])
		case haveLine.MatchString(line):
			r.installed[r.nameOf(words[1]+":"+words[2])] = installed{version: words[3], source: words[4]}
		case upgradeLine.MatchString(line):
			r.upgrades = append(r.upgrades, upgrade{name: r.nameOf(words[1]), from: words[2], to: words[3]})
		case words[0] == "upgrade": // A malformed upgrade has a line "at" too, so it needs an entry.
			r.upgrades = append(r.upgrades, upgrade{})
		case words[0] == "at" && dated < len(r.upgrades):
			r.upgrades[dated].at, _ = strconv.ParseInt(words[1], 10, 64) // Without a time, only the last upgrade counts.
			dated++
		case ownerLine.MatchString(line):
			r.owners[strings.TrimPrefix(words[1], "/usr")] = r.nameOf(strings.TrimSuffix(words[0], ":"))
		}
	}

	return r
}

// nameOf returns the name in NAME:ARCHITECTURE. It keeps the architecture only if that is a foreign one.
func (r replacements) nameOf(qualified string) string {
	return strings.TrimSuffix(strings.TrimSuffix(qualified, ":all"), ":"+r.architecture)
}

// ownerOf returns the package that owns a file. An upgrade may have renamed the file, as from libfoo.so.1.2 to libfoo.so.1.3.
// So if no package owns the path, it returns the owner of the most similar file whose path differs only in version numbers, or "".
func (r replacements) ownerOf(path string) string {
	if owner, isOwned := r.owners[path]; isOwned {
		return owner
	}

	owner, longestPrefix := "", 0
	pattern := versionInPath.ReplaceAllString(path, "*")
	for _, other := range slices.Sorted(maps.Keys(r.owners)) {
		commonPrefix := 0
		for commonPrefix < min(len(path), len(other)) && path[commonPrefix] == other[commonPrefix] {
			commonPrefix++
		}
		if commonPrefix > longestPrefix && versionInPath.ReplaceAllString(other, "*") == pattern {
			owner, longestPrefix = r.owners[other], commonPrefix
		}
	}

	return owner
}

// versionBefore returns the version that a package had when a service started. It returns "" if dpkg's log doesn't lead to the
// installed version. It always goes back by the last upgrade, and by earlier upgrades only if they came after the start.
func (r replacements) versionBefore(name string, started time.Time) (version string) {
	for _, entry := range slices.Backward(r.upgrades) {
		if entry.name != name {
			continue
		}
		// Going backward, each upgrade must end at the version that was reached so far. At first, that is the installed version.
		if entry.to != cmp.Or(version, r.installed[name].version) {
			break
		}

		isLastUpgrade := version == ""
		cameAfterStart := !started.IsZero() && entry.at > started.Unix()
		if !isLastUpgrade && !cameAfterStart {
			break
		}
		version = entry.from
	}

	return version
}

// rollbackPackages returns, as NAME=VERSION, what to install to take a package back to its version when a service started. It includes
// the other packages of the same source, because they usually need each other in the same version. It returns nil if that is unknown.
func (r replacements) rollbackPackages(name string, started time.Time) (back []string) {
	earlier := r.versionBefore(name, started)
	if earlier == "" || earlier == r.installed[name].version {
		return nil
	}

	for other, current := range r.installed {
		// Equal entries have the same source package and the same version.
		if current == r.installed[name] && r.versionBefore(other, started) == earlier {
			back = append(back, other+"="+earlier)
		}
	}

	slices.Sort(back)
	return back[:min(len(back), maxBack)]
}

// OldCode returns the installed package versions that some services haven't loaded yet, because they still run the replaced files.
// An example is an nginx that wasn't restarted after an upgrade of libssl. The observation must be from PrecheckCommand.
// The versions that the fewest services load come first.
func (obs Observation) OldCode() (oldCode []OldCode) {
	unitsByPackage := obs.replaced.unitsByPackage()
	fewestUnitsFirst := func(a, b string) int {
		return cmp.Or(len(unitsByPackage[a])-len(unitsByPackage[b]), strings.Compare(a, b))
	}

	for _, name := range slices.SortedFunc(maps.Keys(unitsByPackage), fewestUnitsFirst) {
		current := obs.replaced.installed[name]
		version := name + " " + current.version
		for _, u := range obs.units {
			if !u.runs() || !slices.Contains(unitsByPackage[name], u.Name) {
				continue
			}

			// Services share an entry only if they started with the same earlier version.
			back := obs.replaced.rollbackPackages(name, u.since)
			i := slices.IndexFunc(oldCode, func(o OldCode) bool { return o.Version == version && slices.Equal(o.Back, back) })
			if i < 0 {
				i = len(oldCode)
				oldCode = append(oldCode, OldCode{Version: version, Source: current.source, Back: back})
			}
			oldCode[i].Units = append(oldCode[i].Units, u.Name)
		}
	}

	return oldCode[:min(len(oldCode), maxOldCode)]
}

// unitsByPackage returns, for each installed package, the units that still run a file which the package replaced.
func (r replacements) unitsByPackage() map[string][]string {
	byPackage := map[string][]string{}
	for path, units := range r.unitsByFile {
		if name := r.ownerOf(path); r.installed[name].version != "" {
			byPackage[name] = union(byPackage[name], units)
		}
	}
	return byPackage
}

// FailedRestartRisks returns a risk for each service whose restart would load a package version with which it failed on another host.
// oldCode lists the versions that are installed on this host, but that its services haven't loaded yet.
func FailedRestartRisks(oldCode []OldCode, failed []FailedRestart) (risks []RestartRisk) {
	for _, code := range oldCode {
		for _, unit := range code.Units {
			match := slices.IndexFunc(failed, func(f FailedRestart) bool { return f.Version == code.Version && f.IsOf(unit) })
			if match < 0 {
				continue
			}

			cause := failed[match]
			cause.Source = code.Source
			cause.Units = []string{unit}
			// Back lists the versions for a downgrade. This host's own list is preferred, unless the failed host's list is empty.
			// That list is empty if a downgrade would be unsafe.
			if len(cause.Back) > 0 && len(code.Back) > 0 {
				cause.Back = code.Back
			}

			i := slices.IndexFunc(risks, func(risk RestartRisk) bool { return risk.Name == unit })
			if i < 0 {
				i = len(risks)
				risks = append(risks, RestartRisk{Kind: BadRestart, Name: unit, Units: []string{unit}})
			}

			risks[i].Causes = append(risks[i].Causes, cause)
		}
	}

	return risks
}

// precheckRestarts warns before a change about the services whose restart would load a version with which another host failed.
// Each risk names the units whose restart, and the packages whose update, would restart such a service.
func (obs Observation) precheckRestarts(rules Rules) []RestartRisk {
	if len(rules.FailedRestarts) == 0 {
		return nil
	}

	risks := FailedRestartRisks(obs.OldCode(), rules.FailedRestarts)
	for i := range risks {
		risk := &risks[i]
		risk.Units = obs.restarters(risk.Name)
		for _, unit := range risk.Units {
			risk.Packages = union(risk.Packages, obs.replaced.packagesOf(obs.Unit(unit)))
		}

		// An update of a package is no risk if it would replace all the versions that cause the risk.
		risk.Packages = slices.DeleteFunc(risk.Packages, func(name string) bool {
			source := obs.replaced.installed[name].source
			return risk.isCausedOnlyBy(source)
		})
	}

	return risks
}

// isCausedOnlyBy reports whether all causes of a risk are versions of one source package.
func (risk RestartRisk) isCausedOnlyBy(source string) bool {
	for _, cause := range risk.Causes {
		if cause.Source != source {
			return false
		}
	}
	return true
}

// stem returns the name of a package or a unit up to its first "-", "@" or ".".
func stem(name string) string {
	if end := strings.IndexAny(name, "-@."); end >= 0 {
		return name[:end]
	}
	return name
}

// packagesOf returns the packages whose scripts restart a service: the package of its unit file, and the package of its program if
// that has a related name. The package of a shell or an interpreter restarts nothing.
func (r replacements) packagesOf(u Unit) (names []string) {
	owner := r.owners[u.file()]
	if owner != "" {
		names = append(names, owner)
	}

	for _, program := range r.programs[u.Name] {
		name := r.ownerOf(program)
		isRelated := stem(name) == stem(u.Name) || stem(name) == stem(owner)
		if name != "" && isRelated {
			names = append(names, name)
		}
	}

	return names
}
