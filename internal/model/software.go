package model

import (
	"cmp"
	"slices"
)

// FlagLike names an earlier run. The request then installs exactly the patches or package versions that the earlier run proved.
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

// Proof is what a successful run installed and verified. It doesn't name the run's cluster, because it becomes part of requests
// on other clusters, whose readers may not be allowed to see the run's cluster.
type Proof struct {
	Run string `json:"run"`
	// Releases contains the software by the release on which it was installed. That is kato's version for patches, and a name such as
	// "Debian 12" for packages. A release that couldn't be read is "".
	Releases map[string][]Software `json:"releases"`
}

// Software returns the patches or package versions that the run installed and verified, on any release, sorted and without duplicates.
func (p Proof) Software() (software []Software) {
	for _, ofRelease := range p.Releases {
		software = append(software, ofRelease...)
	}
	return SortedSoftware(software)
}

// SortedSoftware sorts a list in place by name and version, as text, and returns it without duplicates.
func SortedSoftware(list []Software) []Software {
	slices.SortFunc(list, func(a, b Software) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})
	return slices.Compact(list)
}

// Inventory is what a reading found of the patches or the packages of a cluster.
type Inventory struct {
	// Installed contains the patches that are on every node that needs them. For packages, it contains each version that some node has.
	Installed []Software
	// Partly contains the patches that only some nodes have, and Missing the patches that no node is known to have.
	Partly, Missing []Software
	// Whole is true if the reading contains every missing patch, or every package of every node.
	Whole bool
	// Witnesses contains an entry for each of the cluster's first MaxWitnesses nodes, if the reading is about packages.
	Witnesses []Witness
}
