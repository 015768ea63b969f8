package model

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// OSReading is what a run has read of the operating system's updates.
type OSReading struct {
	// Earlier has, by release, the package versions that the runs before a retry were to install, and that a node has.
	Earlier map[string][]Software `json:"earlier,omitempty"`
	// Nodes has the nodes that the run was about, in the cluster's order.
	Nodes []OSNode `json:"nodes"`
	// Partial is true if the run was only about some nodes. An earlier reading still holds for the other nodes.
	Partial bool      `json:"partial,omitempty"`
	At      time.Time `json:"at,omitzero"` // See RoleCount.At.
}

// OSNode is the state of one node's operating system.
type OSNode struct {
	Node    string `json:"node"`
	Release string `json:"release,omitempty"` // such as "Ubuntu 22.04"
	// Unknown says, as a clause, why the updates aren't known; "" if they are. The counts mean nothing then.
	Unknown string `json:"unknown,omitempty"`
	// Unsupported is true if the release gets no more security updates. Such a node is never up to date.
	Unsupported bool `json:"unsupported,omitempty"`
	// Security and Other count the updates that `os patch` and `os patch --all` can install. Security also counts
	// SuspectSecurity.
	Security int `json:"security"`
	Other    int `json:"other"`
	// SuspectSecurity counts the security updates that stay out because they, or versions that they need, are suspect or were undone.
	// Nobody has chosen to go without them, so monitoring counts them as missing.
	SuspectSecurity int `json:"suspect_security,omitempty"`
	// Held counts the remaining updates that are held back, and HeldSecurity the security updates among them.
	Held         int `json:"held,omitempty"`
	HeldSecurity int `json:"held_security,omitempty"`
	// Unread counts the other updates whose changelogs aren't known. They may be security updates.
	Unread int `json:"unread,omitempty"`
	// Unsorted names the archives without a security suite from which updates are waiting. Other counts those updates.
	Unsorted []string `json:"unsorted,omitempty"`
	// Unrefreshed names the sources that couldn't be refreshed. The counts lack what is new there.
	Unrefreshed []string `json:"unrefreshed,omitempty"`
	// Names has the packages of the first MaxOSNames security updates. Those of SuspectSecurity come last.
	Names  []string   `json:"names,omitempty"`
	Reboot RebootNeed `json:"reboot"`
	// OldCode has the first MaxOSNames services and processes that run files which an update has replaced.
	OldCode []string `json:"old_code,omitempty"`
	// OldCodeUnknown says, as a clause, why OldCode may be incomplete.
	OldCodeUnknown string `json:"old_code_unknown,omitempty"`
	// Newer has the packages that a run was to install, and that the node had in a newer version by then.
	Newer []string `json:"newer,omitempty"`
	// ListsAge is how old the package lists were when they were read.
	ListsAge time.Duration `json:"lists_age,omitempty"`

	// The other fields go into the machine's record, and aren't stored with a run. SecurityNames has the packages of all security
	// updates, also of those that are held back.
	SecurityNames  []string `json:"-"`
	RebootFor      []string `json:"-"`
	RebootBlockers []string `json:"-"`
	BootID         string   `json:"-"`
	// RebootRepeated is true if the run has rebooted the node for the reason that it still gives.
	RebootRepeated bool `json:"-"`
	// Purged has the packages of old kernels that the run has removed. It is nil if no purge has run on the node.
	Purged []string `json:"-"`
	// Unlisted is true if the run hasn't asked for the node's updates.
	Unlisted bool `json:"-"`
	// Processes is nil if the node's processes weren't read.
	Processes *machine.Processes `json:"-"`
	Fixes     machine.FixReading `json:"-"`
	// Changed has the planned packages that the run has installed on the node. It is nil if the run can't tell.
	Changed []string `json:"-"`
	// Untouched has the planned packages that an installation is known to have left as they were.
	Untouched []string `json:"-"`
	// Suspects has the suspect versions that the node has or is offered, and SuspectsInstalled those that it has.
	Suspects          []string `json:"-"`
	SuspectsInstalled []string `json:"-"`
	// Pins has the versions in alsbot's file of pins. It is nil if the node wasn't read.
	Pins []string `json:"-"`
	// PinStamp changes with what those pins depend on.
	PinStamp string `json:"-"`
	// Blame is set if the node has failed after it got packages.
	Blame *machine.Blame `json:"-"`
	// SupportEnd is when the node's release gets its last updates.
	SupportEnd time.Time `json:"-"`
	// LacksLists is true if the node's updates are unknown because it couldn't refresh its package lists.
	LacksLists bool `json:"-"`
}

// WithSuspectsHeld returns a node as screens for people count it: its suspect security updates are among those that are held back.
func (n OSNode) WithSuspectsHeld() OSNode {
	if n.SuspectSecurity == 0 {
		return n
	}
	n.Security = max(n.Security-n.SuspectSecurity, 0)
	n.Held += n.SuspectSecurity
	n.HeldSecurity += n.SuspectSecurity
	n.SuspectSecurity = 0
	n.Names = n.Names[:min(len(n.Names), n.Security)]
	return n
}

// CVEReading says how far the fix of one CVE has come on each node.
type CVEReading struct {
	ID string `json:"id"`
	// Nodes is left out in a cluster's row of a read on a group, which keeps only Counts.
	Nodes  map[FixState][]string `json:"nodes,omitempty"`
	Counts map[FixState]int      `json:"counts"`
	// RunsIn has the source packages whose fix runs. Another package may have the same flaw, and no fix.
	RunsIn []string `json:"runs_in,omitempty"`
}

// FixStates lists the states of a fix, the worst first.
var FixStates = []FixState{FixWaiting, FixInstalled, FixUnsure, FixUnknown, FixUnnamed, FixRuns}

// Clause says on which nodes a fix has the state.
func (s FixState) Clause(nodes string) string {
	return map[FixState]string{
		FixWaiting:   "the fix is waiting on ",
		FixInstalled: "the fix is installed and doesn't run yet on ",
		FixUnsure:    "the fix is installed and may not run yet on ",
		FixUnknown:   "the answer is unknown on ",
		FixUnnamed:   "no changelog names this ID on ",
		FixRuns:      "the fix runs on ",
	}[s] + nodes
}

// Sentences says how far the fix has come, the worst first. nodes names the nodes that have a state.
func (r CVEReading) Sentences(nodes func(FixState) string) (sentences []string) {
	for _, state := range FixStates {
		switch {
		case r.Counts[state] == 0:
		case len(sentences) == 0:
			sentences = append(sentences, r.ID+": "+state.Clause(nodes(state)))
		default:
			sentences = append(sentences, prose.Capitalized(state.Clause(nodes(state))))
		}
	}

	if len(r.RunsIn) > 0 && r.Counts[FixRuns] > 0 {
		sentences[len(sentences)-1] += ", in " + prose.Series(r.RunsIn)
		sentences = append(sentences, "Other packages may be affected too")
	}

	return sentences
}

// FixState is how far the fix of a CVE has come on a node.
type FixState string

// The states of a fix.
const (
	FixRuns      FixState = "runs"
	FixInstalled FixState = "installed" // The fix is installed, and doesn't run yet.
	FixUnsure    FixState = "unsure"    // The fix is installed, and nothing proves that it runs.
	FixWaiting   FixState = "waiting"
	FixUnnamed   FixState = "unnamed" // No changelog names the ID, which doesn't mean that the node is safe.
	FixUnknown   FixState = "unknown"
)

// RebootNeed returns what the node has said about a reboot, for its record.
func (n OSNode) RebootNeed() machine.RebootNeed {
	return machine.RebootNeed{Needed: n.Reboot == RebootNeeded, NotNeeded: n.Reboot == RebootNotNeeded, Reason: n.RebootFor, BootID: n.BootID,
		Blockers: n.RebootBlockers, Repeated: n.RebootRepeated}
}

// MaxOSNames limits OSNode.Names, because a reading is stored with each run.
const MaxOSNames = 10

// RebootNeed says whether a node needs a reboot.
type RebootNeed string

// The answers to whether a node needs a reboot.
const (
	RebootNeeded    RebootNeed = "yes"
	RebootNotNeeded RebootNeed = "no"
	RebootUnknown   RebootNeed = "unknown"
)
