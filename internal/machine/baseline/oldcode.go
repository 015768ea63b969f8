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

// This file finds the installed versions with which services haven't started yet. If such a start has failed on another host, that
// is a hazard.

// OldCode says that some services still run the files which an installed version has replaced.
type OldCode struct {
	// Version is the installed version, as "NAME VERSION".
	Version string   `json:"version"`
	Source  string   `json:"source,omitempty"`
	Units   []string `json:"units"`
	// Back has what the package and the others of its source were before, each as NAME=VERSION. It is empty if that is unknown.
	Back []string `json:"back,omitempty"`
}

// Package returns the name in the version.
func (o OldCode) Package() string {
	name, _, _ := strings.Cut(o.Version, " ")
	return name
}

// IsOf reports whether a unit, or another instance of its template, is among the services.
func (o OldCode) IsOf(unit string) bool {
	template, _, _ := strings.Cut(unit, "@")
	return slices.ContainsFunc(o.Units, func(own string) bool { return own == unit || strings.HasPrefix(own, template+"@") })
}

// FailedRestart says that a host has failed when some services started with a version.
type FailedRestart struct {
	OldCode
	// Where names that host for the readers of Cluster, which is the cluster that has to avoid the same restart.
	Where   string `json:"where"`
	Cluster string `json:"cluster"`
	Run     string `json:"run"`
}

// Limits for one look, because its old code is stored with each turn.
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

// replacements has the facts of replaced.sh. No path has /usr in front, and no package has the host's own architecture in its name.
type replacements struct {
	native    string
	users     map[string][]string // users has the units that run each replaced file.
	programs  map[string][]string // programs has the paths of each such unit's programs.
	owners    map[string]string
	installed map[string]installed
	upgrades  []upgrade // upgrades has the oldest first.
}

type installed struct{ version, source string }

type upgrade struct {
	name, from, to string
	at             int64
}

func readReplacements(lines []string) replacements {
	r := replacements{users: map[string][]string{}, programs: map[string][]string{}, owners: map[string]string{},
		installed: map[string]installed{}}
	dated := 0
	for _, line := range lines {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "native":
			r.native = words[1]
		case words[0] == "file":
			r.users[words[1]] = words[2:]
		case words[0] == "program" && len(words) == 3:
			r.programs[words[2]] = append(r.programs[words[2]], words[1])
		case haveLine.MatchString(line):
			r.installed[r.nameOf(words[1]+":"+words[2])] = installed{version: words[3], source: words[4]}
		case upgradeLine.MatchString(line):
			r.upgrades = append(r.upgrades, upgrade{name: r.nameOf(words[1]), from: words[2], to: words[3]})
		case words[0] == "upgrade": // It has a line with its time too.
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

func (r replacements) nameOf(qualified string) string {
	return strings.TrimSuffix(strings.TrimSuffix(qualified, ":all"), ":"+r.native)
}

// ownerOf returns the package that has a file, or else the most similar file with another version in its path.
func (r replacements) ownerOf(path string) string {
	if owner, isOwned := r.owners[path]; isOwned {
		return owner
	}

	owner, longest := "", 0
	pattern := versionInPath.ReplaceAllString(path, "*")
	for _, other := range slices.Sorted(maps.Keys(r.owners)) {
		same := 0
		for same < min(len(path), len(other)) && path[same] == other[same] {
			same++
		}
		if same > longest && versionInPath.ReplaceAllString(other, "*") == pattern {
			owner, longest = r.owners[other], same
		}
	}

	return owner
}

// before returns the version that a package had when a service started, or "" if the log doesn't lead to the installed one.
func (r replacements) before(name string, started time.Time) (version string) {
	for _, u := range slices.Backward(r.upgrades) {
		if u.name != name {
			continue
		}
		if u.to != cmp.Or(version, r.installed[name].version) || version != "" && (started.IsZero() || u.at <= started.Unix()) {
			break
		}
		version = u.from
	}
	return version
}

// rollbackPackages returns OldCode.Back. The packages of one source usually need each other in the same version.
func (r replacements) rollbackPackages(name string, started time.Time) (back []string) {
	was := r.before(name, started)
	if was == "" || was == r.installed[name].version {
		return nil
	}

	for other, has := range r.installed {
		if has == r.installed[name] && r.before(other, started) == was {
			back = append(back, other+"="+was)
		}
	}

	slices.Sort(back)
	return back[:min(len(back), maxBack)]
}

// OldCode returns the old code in a look from PrecheckCommand. The versions that the fewest services load come first.
func (l Observation) OldCode() (all []OldCode) {
	r := l.replaced
	users := map[string][]string{}
	for path, units := range r.users {
		if name := r.ownerOf(path); r.installed[name].version != "" {
			users[name] = union(users[name], units)
		}
	}

	byUse := func(a, b string) int { return cmp.Or(len(users[a])-len(users[b]), strings.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(users), byUse) {
		for _, u := range l.units {
			if !u.runs() || !slices.Contains(users[name], u.Name) {
				continue
			}
			o := OldCode{Version: name + " " + r.installed[name].version, Source: r.installed[name].source, Back: r.rollbackPackages(name, u.since)}
			i := slices.IndexFunc(all, func(other OldCode) bool { return other.Version == o.Version && slices.Equal(other.Back, o.Back) })
			if i < 0 {
				i, all = len(all), append(all, o)
			}
			all[i].Units = append(all[i].Units, u.Name)
		}
	}

	return all[:min(len(all), maxOldCode)]
}

// FailedRestartRisks returns a hazard for each service of a host whose restart would repeat one that has failed.
func FailedRestartRisks(old []OldCode, failed []FailedRestart) (found []RestartRisk) {
	for _, o := range old {
		for _, unit := range o.Units {
			same := slices.IndexFunc(failed, func(f FailedRestart) bool { return f.Version == o.Version && f.IsOf(unit) })
			if same < 0 {
				continue
			}

			cause := failed[same]
			cause.Source, cause.Units = o.Source, []string{unit}
			if len(cause.Back) > 0 && len(o.Back) > 0 { // The failed host has none if a downgrade would be unsafe.
				cause.Back = o.Back
			}

			i := slices.IndexFunc(found, func(h RestartRisk) bool { return h.Name == unit })
			if i < 0 {
				i, found = len(found), append(found, RestartRisk{Kind: BadRestart, Name: unit, Units: []string{unit}})
			}

			found[i].Causes = append(found[i].Causes, cause)
		}
	}

	return found
}

// precheckRestarts returns the hazards of the kind BadRestart. A package is no hazard if its update would replace all their causes.
func (l Observation) precheckRestarts(rules Rules) []RestartRisk {
	if len(rules.FailedRestarts) == 0 {
		return nil
	}

	found := FailedRestartRisks(l.OldCode(), rules.FailedRestarts)
	for i := range found {
		h := &found[i]
		h.Units = l.restarters(h.Name)
		for _, unit := range h.Units {
			h.Packages = union(h.Packages, l.replaced.packagesOf(l.Unit(unit)))
		}
		h.Packages = slices.DeleteFunc(h.Packages, func(name string) bool {
			return !slices.ContainsFunc(h.Causes, func(f FailedRestart) bool { return f.Source != l.replaced.installed[name].source })
		})
	}

	return found
}

// packagesOf returns the packages whose scripts restart a service: that of its unit, and that of a program with a related name.
// The package of a shell or an interpreter restarts nothing.
func (r replacements) packagesOf(u Unit) (names []string) {
	stem := func(name string) string { return name[:strings.IndexAny(name+"-", "-@.")] }
	owner := r.owners[u.file()]
	if owner != "" {
		names = append(names, owner)
	}

	for _, program := range r.programs[u.Name] {
		if name := r.ownerOf(program); name != "" && (stem(name) == stem(u.Name) || stem(name) == stem(owner)) {
			names = append(names, name)
		}
	}

	return names
}
