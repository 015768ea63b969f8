package model

import (
	"slices"
	"time"

	"alsbot/internal/machine"
)

// This file has the data of the operations on the images of Compose stacks.

// Images is what the config and the store say about the images of a cluster. It is read for each plan, and isn't stored.
type Images struct {
	// Exclude is stacks.exclude. ExcludeOn contains, by host, the patterns of the other clusters that list the same machine.
	Exclude   []string
	ExcludeOn map[string][]string
	// Known contains the last reading of each host, and Holds the images that are held back, by digest.
	Known map[string]machine.ImageReading
	Holds map[string]machine.ImageHold
	// Test is nil without --tested-on.
	Test *ImageTest

	// Updated contains the stacks that the run which `stacks undo` names may have changed.
	Updated []StackChange
	// IsAutomatic is true if alsbot requested that undo by itself.
	IsAutomatic bool
}

// ImageTest says what runs on the cluster that --tested-on names.
type ImageTest struct {
	On  string
	For time.Duration
	// Services contains the services of the hosts that were just read. Those of a host that isn't healthy have just failed.
	Services []machine.ServiceImage
	// IsPartial is true if some host couldn't be read.
	IsPartial bool
}

// HostImages is the reading of one host.
type HostImages struct {
	Host string `json:"host"`
	machine.ImageReading
}

// ImagePlan is what a plan found on its hosts, and which images it changes there.
type ImagePlan struct {
	Hosts   []HostImages  `json:"hosts,omitempty"`
	Changes []StackChange `json:"changes,omitempty"`
	// Remaining is set in the plan of an undo. It contains the update's other stacks, which keep their new images.
	Remaining []StackChange `json:"remaining,omitempty"`
}

// StackChange gives some services of one stack on one host other images.
type StackChange struct {
	Host   string        `json:"host"`
	Stack  string        `json:"stack"`
	Images []ImageChange `json:"images"`

	// Compose is the stack's command, and Up are the arguments that start Services as they ran. Running lists those of them that are
	// meant to last. The others run once before them, as a migration does.
	Compose  []string `json:"compose"`
	Up       []string `json:"up"`
	Services []string `json:"services"`
	Running  []string `json:"running"`

	// Paths are the stack's folder and its first Compose file. Their owners may have the logins for its registries.
	Paths []string `json:"paths,omitempty"`
	// Containers contains the names of the stack's containers.
	Containers []string `json:"containers,omitempty"`

	// Series names the backups that the turn takes of the stack. In an undo, Backup is the ID under which `restore` finds them.
	Series []string `json:"series,omitempty"`
	Backup string   `json:"backup,omitempty"`
}

// ImageChange moves one tag of a stack from one digest to another.
type ImageChange struct {
	Tag      string   `json:"tag"`
	Services []string `json:"services"`
	From     string   `json:"from"`
	To       string   `json:"to"`
}

// Software returns the images that the plan brings to its hosts, as tags with digests. p may be nil.
func (p *ImagePlan) Software() (images []Software) {
	if p == nil {
		return nil
	}

	for _, change := range p.Changes {
		for _, image := range change.Images {
			images = append(images, Software{Name: image.Tag, Version: image.To})
		}
	}
	return SortedSoftware(images)
}

// ChangeOf returns the plan's change of one stack on one host.
func (p *ImagePlan) ChangeOf(host, stack string) (StackChange, bool) {
	i := slices.IndexFunc(p.Changes, func(change StackChange) bool { return change.Host == host && change.Stack == stack })
	if i < 0 {
		return StackChange{}, false
	}
	return p.Changes[i], true
}

// ImageResult is what a run saw of its hosts at its end, and what became of its changes.
type ImageResult struct {
	Hosts  []HostImages  `json:"hosts,omitempty"`
	Stacks []StackResult `json:"stacks,omitempty"`
}

// StackResult is what became of a StackChange that a run has carried out, or has begun to.
type StackResult struct {
	Host  string `json:"host"`
	Stack string `json:"stack"`
	// Images contains the changes with their versions, such as "app 1.4 → 1.5".
	Images []string `json:"images,omitempty"`

	// HasPassed is true if the host passed its checks afterwards. IsBlamed is true if it failed them, probably because of this stack.
	HasPassed bool `json:"has_passed,omitempty"`
	IsBlamed  bool `json:"is_blamed,omitempty"`
	// Repair is the command that a blamed stack needs next, or "" if alsbot knows none.
	Repair string `json:"repair,omitempty"`
}
