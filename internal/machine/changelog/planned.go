package changelog

import (
	"slices"
	"time"
)

// Planned is what a run's first plan knows of its packages besides the new versions. No digest covers it.
type Planned struct {
	// Packages contains each change of a package once.
	Packages []Package `json:"packages"`
	// Groups contains one group for each set of nodes that get the same packages.
	Groups []Group `json:"groups"`
	// Sources contains what the changelogs named when the plan was made, the longest waiting fix first.
	Sources []SourceVersion `json:"sources"`
}

// Package is one change of a package. A package that is new to its node has neither an old version nor a span.
type Package struct {
	Name string `json:"name"`
	Old  string `json:"old,omitempty"`
	New  string `json:"new"`
	Span Span   `json:"span,omitzero"`
}

// Group contains nodes that get the same packages, and the indexes of those packages in Planned.Packages.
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

// Add adds a node with its packages. The node joins the group of the nodes that get the same packages, if there is one.
func (p *Planned) Add(node string, packages []Package) {
	var indexes []int
	for _, pkg := range packages {
		if !slices.Contains(p.Packages, pkg) {
			p.Packages = append(p.Packages, pkg)
		}
		indexes = append(indexes, slices.Index(p.Packages, pkg))
	}

	group := slices.IndexFunc(p.Groups, func(g Group) bool { return slices.Equal(g.Packages, indexes) })
	if group < 0 {
		group = len(p.Groups)
		p.Groups = append(p.Groups, Group{Packages: indexes})
	}

	p.Groups[group].Nodes = append(p.Groups[group].Nodes, node)
}

// Only returns a copy that contains for each node only the packages for which stays is true, and only the sources of those packages.
func (p *Planned) Only(stays func(node, name string) bool) *Planned {
	rest := &Planned{}
	for _, group := range p.Groups {
		for _, node := range group.Nodes {
			var staying []Package
			for _, pkg := range p.On(node) {
				if stays(node, pkg.Name) {
					staying = append(staying, pkg)
				}
			}
			rest.Add(node, staying)
		}
	}

	for _, source := range p.Sources {
		isOfSource := func(pkg Package) bool { return slices.Contains(source.Packages, pkg.Name) }
		if slices.ContainsFunc(rest.Packages, isOfSource) {
			rest.Sources = append(rest.Sources, source)
		}
	}

	return rest
}

// NamesCVEs reports whether the changelog of any package names a CVE. p may be nil.
func (p *Planned) NamesCVEs() bool {
	if p == nil {
		return false
	}
	return slices.ContainsFunc(p.Sources, func(s SourceVersion) bool { return s.Fixes != nil && len(s.Fixes.CVEs) > 0 })
}

// Together returns the CVEs that the changelogs of all packages name. The result is partial if any changelog is partial or unknown.
func (p *Planned) Together() (total Fixes) {
	var lists [][]string
	for _, source := range p.Sources {
		if source.Fixes != nil {
			lists = append(lists, source.Fixes.CVEs)
			total.Partial = total.Partial || source.Fixes.Partial || !source.Fixes.IsKnown()
		}
	}

	total.CVEs = Union(lists...)
	return total
}

// WaitingSince returns since when the fix of a package has been waiting, or the zero time if it is no security update.
func (p *Planned) WaitingSince(pkg Package) time.Time {
	for _, source := range p.Sources {
		if slices.Contains(source.Packages, pkg.Name) && !source.Waiting.IsZero() {
			return source.Waiting
		}
	}
	return time.Time{}
}

// Installation is what one audit entry records of a run's packages. It contains either hosts with the packages that each of them got, or
// what the changelogs of those packages name.
type Installation struct {
	Hosts    []Host    `json:"hosts,omitempty"`
	Packages []Package `json:"packages,omitempty"`
	// Fixes is indexed by Span.Key. If a changelog has no date, its Since is when alsbot first saw the security update.
	Fixes map[string]Fixes `json:"fixes,omitempty"`
}

// Host is a host with the time at which its installation ended.
type Host struct {
	Name string    `json:"name"`
	Time time.Time `json:"time"`
}
