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
	{Name: FlagTestedFor, Kind: KindDuration, Label: "Tested for", Help: "with --tested-on: only what has run there for this long, such as 2d"},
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

	// Unknown says, as a predicate about that cluster, why nothing counts as tested; "" if its state is known.
	Unknown string `json:"-"`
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

// LeftOut says that some updates or patches stay out because they haven't passed.
func (t *Tested) LeftOut(names []string) string {
	text := "Left out as untested: " + prose.UpToThree(names)
	if t.Unknown != "" {
		text += ". @" + t.On + " " + t.Unknown
	}
	return text
}

// Nothing says that no update or patch has passed.
func (t *Tested) Nothing() string {
	text := "nothing that is waiting has run on @" + t.On
	if t.For > 0 {
		text += " for " + prose.Duration(t.For)
	}
	return text
}
