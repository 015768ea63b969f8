package model

import (
	"time"

	"alsbot/internal/text/prose"
)

// These flags keep only the updates or patches that have been running on another cluster.
const (
	FlagTestedOn  = "tested-on"
	FlagTestedFor = "tested-for"
)

// TestedFlags are the flags of the operations that install software.
var TestedFlags = []Flag{
	{Name: FlagTestedOn, Kind: KindCluster, Label: "Tested on cluster", Help: "install only what runs on a healthy machine of this cluster"},
	{Name: FlagTestedFor, Kind: KindDuration, Label: "Tested for", Help: "install only what has run on that cluster for this long, such as 2d"},
}

// MaxWitnesses is for how many nodes of a cluster alsbot records since when each version has been running.
const MaxWitnesses = 50

// Witness is what a reading has seen of the software on one node.
type Witness struct {
	Node    string // Node is the name that steps use.
	Release string
	// Runs has all that is installed. The value is false for what waits for a restart or a reboot. Runs is nil if the node wasn't read.
	Runs map[Software]bool
}

// Tested is what another cluster has run for long enough. Only a run's first plan with work has the fields that aren't stored.
type Tested struct {
	On  string        `json:"on"`
	For time.Duration `json:"for,omitempty"`
	// Since is when the last of the planned versions began to run there.
	Since time.Time `json:"since,omitzero"`
	// Unsure has the planned source packages that may not run there yet. They count from their installation.
	Unsure []string `json:"unsure,omitempty"`

	// Known is true if some node of that cluster was read, and is healthy. Otherwise nothing counts as tested.
	Known bool `json:"known"`
	// Partial is true if the cluster may have nodes whose software was never read.
	Partial bool `json:"-"`
	// Releases has the cluster's software by the release of its nodes. For patches, the only key is kato's version.
	Releases map[string]Trials `json:"-"`
}

// Trials is the software of a cluster's nodes that have the same release.
type Trials struct {
	Passed map[Software]Trial
	Has    map[string]bool // Has has the names of all that is installed, in any version.
}

// Trial says on which healthy node a version has been running the longest.
type Trial struct {
	Node  string
	Since time.Time
}

// Passed reports whether a version has run for long enough on a release.
func (t *Tested) Passed(release string, one Software) bool {
	_, passed := t.Releases[release].Passed[one]
	return passed
}

// Lacks reports whether the cluster is known to have no version of a package on a release, so that it will never test one.
func (t *Tested) Lacks(release, name string) bool {
	return t.Known && !t.Partial && !t.Releases[release].Has[name]
}

// LeftOut returns the warning that some updates or patches stay out of a run. It has nothing of the other cluster's state, which
// the run's readers may not be allowed to see.
func (t *Tested) LeftOut(key string, names []string, run string) Finding {
	f := Finding{Level: Warn, Key: key, Text: "Left out as untested: " + prose.UpToThree(names)}
	if !t.Known {
		f.Fix = Advise("Check %s, then type %s.", Cluster{Name: t.On}.Command("status"), Typed("retry "+run))
	}
	return f
}

// Nothing says that no update or patch of a request has passed.
func (t *Tested) Nothing() string {
	switch {
	case !t.Known:
		return "alsbot can't confirm any test on @" + t.On
	case t.For > 0:
		return "nothing that was requested has run on @" + t.On + " for " + prose.Duration(t.For)
	}
	return "nothing that was requested has run on @" + t.On
}
