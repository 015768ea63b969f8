package changelog

import (
	"slices"
	"time"
)

// Planned is what a run's first plan knows of its packages besides the new versions. No digest covers it.
type Planned struct {
	// Packages has each change of a package once.
	Packages []Package `json:"packages"`
	// Groups has the nodes that get the same packages.
	Groups []Group `json:"groups"`
	// Sources has what the changelogs named when the plan was made, the longest waiting fix first.
	Sources []SourceVersion `json:"sources"`
}

// Package is one change of a package. A package that is new to its node has neither an old version nor a span.
type Package struct {
	Name string `json:"name"`
	Old  string `json:"old,omitempty"`
	New  string `json:"new"`
	Span Span   `json:"span,omitzero"`
}

// Group has some nodes, and the indexes of their packages in Planned.Packages.
type Group struct {
	Nodes    []string `json:"nodes"`
	Packages []int    `json:"packages"`
}

// SourceVersion is a new version of a source package, on any node.
type SourceVersion struct {
	Name     string   `json:"name"`
	Version  string   `json:"version"`
	Packages []string `json:"packages"`
	// Fixes is nil for a package that is new to its nodes, and if os.changelogs is off.
	Fixes *Fixes `json:"fixes,omitempty"`
	// Waiting is since when the fix has been waiting. It is zero unless this is a security update.
	Waiting time.Time `json:"waiting,omitzero"`
	// Dated is true if Waiting comes from the changelog. Otherwise it is when alsbot first saw the update.
	Dated bool `json:"dated,omitempty"`
}

// On returns the packages of one node.
func (p *Planned) On(node string) (packages []Package) {
	for _, group := range p.Groups {
		if slices.Contains(group.Nodes, node) {
			for _, i := range group.Packages {
				packages = append(packages, p.Packages[i])
			}
		}
	}
	return packages
}

// Add adds a node with its packages.
func (p *Planned) Add(node string, packages []Package) {
	var indexes []int
	for _, one := range packages {
		if !slices.Contains(p.Packages, one) {
			p.Packages = append(p.Packages, one)
		}
		indexes = append(indexes, slices.Index(p.Packages, one))
	}

	at := slices.IndexFunc(p.Groups, func(g Group) bool { return slices.Equal(g.Packages, indexes) })
	if at < 0 {
		at = len(p.Groups)
		p.Groups = append(p.Groups, Group{Packages: indexes})
	}

	p.Groups[at].Nodes = append(p.Groups[at].Nodes, node)
}

// Only returns the plan with only the packages for which stays is true.
func (p *Planned) Only(stays func(node, name string) bool) *Planned {
	rest := &Planned{}
	for _, group := range p.Groups {
		for _, node := range group.Nodes {
			rest.Add(node, slices.DeleteFunc(p.On(node), func(one Package) bool { return !stays(node, one.Name) }))
		}
	}

	for _, source := range p.Sources {
		if slices.ContainsFunc(rest.Packages, func(one Package) bool { return slices.Contains(source.Packages, one.Name) }) {
			rest.Sources = append(rest.Sources, source)
		}
	}

	return rest
}

// NamesCVEs reports whether the changelog of any package names a CVE. p may be nil.
func (p *Planned) NamesCVEs() bool {
	return p != nil && slices.ContainsFunc(p.Sources, func(s SourceVersion) bool { return s.Fixes != nil && len(s.Fixes.CVEs) > 0 })
}

// Together returns what the changelogs of all packages name.
func (p *Planned) Together() (all Fixes) {
	var lists [][]string
	for _, source := range p.Sources {
		if source.Fixes != nil {
			lists = append(lists, source.Fixes.CVEs)
			all.Partial = all.Partial || source.Fixes.Partial || !source.Fixes.IsKnown()
		}
	}
	all.CVEs = Union(lists...)
	return all
}

// WaitingSince returns since when the fix of a package has been waiting, or the zero time if it is no security update.
func (p *Planned) WaitingSince(one Package) time.Time {
	for _, source := range p.Sources {
		if slices.Contains(source.Packages, one.Name) && !source.Waiting.IsZero() {
			return source.Waiting
		}
	}
	return time.Time{}
}

// Installation is what one audit entry records of a run's packages. It has either hosts with the packages that each has got, or
// what the changelogs of those packages name.
type Installation struct {
	Hosts    []Host    `json:"hosts,omitempty"`
	Packages []Package `json:"packages,omitempty"`
	// Fixes has the keys of spans. Since is when alsbot first saw a security update, if its changelog has no date.
	Fixes map[string]Fixes `json:"fixes,omitempty"`
}

// Host is a host with the end of its installation.
type Host struct {
	Name string    `json:"name"`
	Time time.Time `json:"time"`
}
