package osupdates

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file finds the packages of a run that a service uses: those that own it, its modules and extensions, and those that it loads.

// containerRuntimes contains the packages that start containers, and that have no process afterwards.
var containerRuntimes = map[string]bool{"runc": true, "crun": true}

// serviceBlamer adds the packages of lost services to a host's blame. It works from what the host reported about its services before
// the installation (kept) and after it (modules).
type serviceBlamer struct {
	blame   *machine.Blame
	kept    apt.UndoFacts
	modules apt.Search
}

// servicePackages contains the kept packages that one service uses. loaded includes the extensions.
type servicePackages struct{ owners, extensions, loaded []string }

// unitsOf returns the units of the host that a service needs. A container has its own files, and needs only Docker.
func unitsOf(service string) []string {
	if baseline.IsContainer(service) {
		return []string{"docker.service", "containerd.service"}
	}
	return []string{service}
}

// packagesUsedBy returns the packages of the run that own a service or a container, that extend it, and that it loads. For PHP-FPM,
// a PHP module is an extension, and libssl is only loaded. Only packages whose old versions were kept for an undo count.
func (s serviceBlamer) packagesUsedBy(service string) (used servicePackages) {
	if baseline.IsContainer(service) {
		for _, name := range s.blame.Kept {
			if containerRuntimes[name] {
				used.owners = append(used.owners, name)
			}
		}
	}

	for _, unit := range unitsOf(service) {
		used.owners = append(used.owners, s.kept.Owners[unit]...)
		used.extensions = append(used.extensions, s.kept.Extensions[unit]...)
		used.loaded = append(used.loaded, s.kept.Loaded[unit]...)
	}

	// A module for an interpreted language extends each service that runs an interpreter of that language.
	process := apt.Process{Code: s.kept.Programs[service]}
	for _, hit := range s.modules.Hits {
		if process.Interprets(hit.Contents.Languages) {
			used.extensions = append(used.extensions, KeptOfSource(*s.blame, hit.Source)...)
		}
	}

	used.loaded = append(used.loaded, used.extensions...)
	shared := s.sharedSources()
	used.extensions = slices.DeleteFunc(used.extensions, func(name string) bool { return shared[s.sourceOf(name)] })
	return used
}

// sourceOf returns the name of the source of a package.
func (s serviceBlamer) sourceOf(name string) string { return cmp.Or(s.blame.Sources[name], name) }

// sharedSources returns the source packages that provide more than plugins: a service, a program or a shared library that is in use.
// An undo takes such a source back with all its packages, so none of these packages counts as a mere extension.
func (s serviceBlamer) sharedSources() map[string]bool {
	shared := map[string]bool{}
	for unit, names := range s.kept.Loaded {
		for _, name := range names {
			if !slices.Contains(s.kept.Extensions[unit], name) {
				shared[s.sourceOf(name)] = true
			}
		}
	}

	for _, names := range s.kept.Owners {
		for _, name := range names {
			shared[s.sourceOf(name)] = true
		}
	}
	return shared
}

// blameFirst makes the packages of a service the main suspects for a lost service or site, so that a repair begins with them.
func (s serviceBlamer) blameFirst(lost, service string) {
	b := s.blame
	used := s.packagesUsedBy(service)
	b.Owners = prose.Unique(append(b.Owners, used.owners...))
	b.Extensions = prose.Unique(append(b.Extensions, used.extensions...))
	b.Loaded = prose.Unique(append(b.Loaded, used.loaded...))
	b.Uses[lost] = prose.Unique(slices.Concat(b.Uses[lost], used.owners, used.loaded))
}

// blameLater makes the packages of a service lesser suspects for a lost service or site. They all count as merely loaded, so that a
// repair reaches them in a later step.
func (s serviceBlamer) blameLater(lost, service string) {
	b := s.blame
	used := s.packagesUsedBy(service)
	b.Loaded = prose.Unique(slices.Concat(b.Loaded, used.owners, used.loaded))
	b.Uses[lost] = prose.Unique(slices.Concat(b.Uses[lost], used.owners, used.loaded))
}

// blameSite chooses the suspect packages for a website that stopped working. Its backends, such as PHP-FPM, come before its web server.
// isGuess is true if the backends are only guessed. Among guessed backends, only PHP is likely enough to be a main suspect.
// If no backend is a main suspect, the web server is.
func (s serviceBlamer) blameSite(site, server string, backends []string, isGuess bool) {
	hasMainSuspect := false
	for _, service := range backends {
		if isGuess && !baseline.IsPHP(service) {
			s.blameLater(site, service)
		} else {
			s.blameFirst(site, service)
			hasMainSuspect = true
		}
	}

	if !hasMainSuspect {
		s.blameFirst(site, server)
		return
	}

	used := s.packagesUsedBy(server)
	s.blame.Servers = prose.Unique(slices.Concat(s.blame.Servers, used.owners, used.extensions))
	s.blameLater(site, server)
}
