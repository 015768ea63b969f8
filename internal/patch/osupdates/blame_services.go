package osupdates

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file ties a service to the packages of a run: those that own it, its modules and extensions, and what it loads.

// runtimes has the packages that start containers, and have no process afterwards.
var runtimes = map[string]bool{"runc": true, "crun": true}

// ties has what a host has said about its services before and after an installation.
type ties struct {
	blame   *machine.Blame
	kept    apt.UndoFacts
	modules apt.Search
}

// usage has the kept packages of one service. loaded includes the extensions.
type usage struct{ owners, extensions, loaded []string }

// unitsOf returns the units of the host that a service needs. A container has its own files, and needs only Docker.
func unitsOf(service string) []string {
	if baseline.IsContainer(service) {
		return []string{"docker.service", "containerd.service"}
	}
	return []string{service}
}

func (t ties) usageOf(service string) (u usage) {
	if baseline.IsContainer(service) {
		u.owners = slices.DeleteFunc(slices.Clone(t.blame.Kept), func(name string) bool { return !runtimes[name] })
	}

	for _, unit := range unitsOf(service) {
		u.owners = append(u.owners, t.kept.Owners[unit]...)
		u.extensions = append(u.extensions, t.kept.Extensions[unit]...)
		u.loaded = append(u.loaded, t.kept.Loaded[unit]...)
	}

	for _, hit := range t.modules.Hits {
		if (apt.Process{Code: t.kept.Programs[service]}).Interprets(hit.Contents.Languages) {
			u.extensions = append(u.extensions, KeptOfSource(*t.blame, hit.Source)...)
		}
	}

	u.loaded = append(u.loaded, u.extensions...)
	shared := t.sharedSources()
	u.extensions = slices.DeleteFunc(u.extensions, func(name string) bool { return shared[t.sourceOf(name)] })
	return u
}

func (t ties) sourceOf(name string) string { return cmp.Or(t.blame.Sources[name], name) }

// sharedSources returns the sources that have a service, a program or a shared library in use. They go back with all their packages,
// so none of them is a mere extension.
func (t ties) sharedSources() map[string]bool {
	shared := map[string]bool{}
	for unit, names := range t.kept.Loaded {
		for _, name := range names {
			shared[t.sourceOf(name)] = shared[t.sourceOf(name)] || !slices.Contains(t.kept.Extensions[unit], name)
		}
	}
	for _, name := range slices.Concat(slices.Collect(maps.Values(t.kept.Owners))...) {
		shared[t.sourceOf(name)] = true
	}
	return shared
}

// blameFirst puts the packages of a service into the first step of the repair of what is lost.
func (t ties) blameFirst(lost, service string) {
	b, u := t.blame, t.usageOf(service)
	b.Owners = prose.Unique(append(b.Owners, u.owners...))
	b.Extensions = prose.Unique(append(b.Extensions, u.extensions...))
	b.Loaded = prose.Unique(append(b.Loaded, u.loaded...))
	b.Uses[lost] = prose.Unique(slices.Concat(b.Uses[lost], u.owners, u.loaded))
}

// blameLater puts them among what the lost service or site loads.
func (t ties) blameLater(lost, service string) {
	b, u := t.blame, t.usageOf(service)
	b.Loaded = prose.Unique(slices.Concat(b.Loaded, u.owners, u.loaded))
	b.Uses[lost] = prose.Unique(slices.Concat(b.Uses[lost], u.owners, u.loaded))
}

// blameSite blames the services behind a lost site, and then its web server. Of mere guesses, only PHP is good enough to go first.
func (t ties) blameSite(site, server string, behind []string, isGuess bool) {
	hasFirst := false
	for _, service := range behind {
		if isGuess && !baseline.IsPHP(service) {
			t.blameLater(site, service)
		} else {
			t.blameFirst(site, service)
			hasFirst = true
		}
	}

	if !hasFirst {
		t.blameFirst(site, server)
		return
	}

	u := t.usageOf(server)
	t.blame.Servers = prose.Unique(slices.Concat(t.blame.Servers, u.owners, u.extensions))
	t.blameLater(site, server)
}
