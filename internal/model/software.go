package model

import "slices"

// FlagLike names an earlier run. The request then takes exactly the patches or package versions that this run has proved.
const FlagLike = "like"

// Software is one of kato's patches, or one version of a package.
type Software struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"` // A patch has no version.
}

// String returns the name of a patch, or the name and the version of a package with a blank between them.
func (s Software) String() string {
	if s.Version == "" {
		return s.Name
	}
	return s.Name + " " + s.Version
}

// Proof is what a successful run has installed and verified. It doesn't name the run's cluster, because it becomes part of requests
// on other clusters, whose readers may not be allowed to see that one.
type Proof struct {
	Run string `json:"run"`
	// Releases has the software by the release on which it was installed. That is kato's version for patches, and a name such as
	// "Debian 12" for packages. A release that couldn't be read is "".
	Releases map[string][]Software `json:"releases"`
}

// Software returns what the run has proved on any release, sorted.
func (p Proof) Software() (all []Software) {
	for _, some := range p.Releases {
		all = append(all, some...)
	}
	return SortedSoftware(all)
}

// SortedSoftware sorts a list as text, and removes its duplicates.
func SortedSoftware(list []Software) []Software {
	slices.SortFunc(list, func(a, b Software) int {
		return slices.Compare([]string{a.Name, a.Version}, []string{b.Name, b.Version})
	})
	return slices.Compact(list)
}

// Inventory is what a reading has seen of the patches or the packages of a cluster.
type Inventory struct {
	// Installed has what every node that needs it has. For packages, it has each version that some node has.
	Installed []Software
	// Partly has the patches that only some nodes have, and Missing those that no node is known to have.
	Partly, Missing []Software
	// Whole is true if the reading has every missing patch, or every package of every node.
	Whole bool
	// Witnesses has an entry for each of the cluster's first MaxWitnesses nodes, if the reading is one of packages.
	Witnesses []Witness
}
