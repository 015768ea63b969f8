package model

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// OSReading is what a run read of the operating system's updates.
type OSReading struct {
	// Earlier contains, by release, the package versions that the runs before a retry were to install, and that are installed on a node.
	Earlier map[string][]Software `json:"earlier,omitempty"`
	// Nodes contains the nodes that the run was about, in the cluster's order.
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
	// Nobody chose to go without them, so monitoring counts them as missing.
	SuspectSecurity int `json:"suspect_security,omitempty"`
	// Held counts the remaining updates that are held back, and HeldSecurity the security updates among them.
	Held         int `json:"held,omitempty"`
	HeldSecurity int `json:"held_security,omitempty"`
	// Unread counts the other updates whose changelogs aren't known. They may be security updates.
	Unread int `json:"unread,omitempty"`
	// Unsorted names the archives without a security suite from which updates are waiting. Other counts those updates.
	Unsorted []string `json:"unsorted,omitempty"`
	// Unrefreshed names the package sources that couldn't be refreshed. The counts lack the new updates of those sources.
	Unrefreshed []string `json:"unrefreshed,omitempty"`
	// Names contains the packages of the first MaxOSNames security updates. The packages that SuspectSecurity counts come last.
	Names  []string   `json:"names,omitempty"`
	Reboot RebootNeed `json:"reboot"`
	// OldCode contains the first MaxOSNames services and processes that run files which an update replaced.
	OldCode []string `json:"old_code,omitempty"`
	// OldCodeUnknown says, as a clause, why OldCode may be incomplete.
	OldCodeUnknown string `json:"old_code_unknown,omitempty"`
	// Newer contains the packages that a run was to install, and that the node had in a newer version by then.
	Newer []string `json:"newer,omitempty"`
	// ListsAge is how old the package lists were when they were read.
	ListsAge time.Duration `json:"lists_age,omitempty"`

	// The other fields go into the machine's record, and aren't stored with a run. SecurityNames contains the packages of all security
	// updates, including the updates that are held back.
	SecurityNames  []string `json:"-"`
	RebootFor      []string `json:"-"`
	RebootBlockers []string `json:"-"`
	BootID         string   `json:"-"`
	// RebootRepeated is true if the run rebooted the node, and the node still asks for a reboot for the same reason.
	RebootRepeated bool `json:"-"`
	// Purged contains the packages of old kernels that the run removed. It is nil if no purge ran on the node.
	Purged []string `json:"-"`
	// Unlisted is true if the run didn't ask for the node's updates.
	Unlisted bool `json:"-"`
	// Processes is nil if the node's processes weren't read.
	Processes *machine.Processes `json:"-"`
	Fixes     machine.FixReading `json:"-"`
	// Changed contains the planned packages that the run installed on the node. It is nil if that is unknown.
	Changed []string `json:"-"`
	// Untouched contains the planned packages that an installation is known to have left as they were.
	Untouched []string `json:"-"`
	// Suspects contains the suspect versions that are installed on the node or offered to it, and SuspectsInstalled the installed ones.
	Suspects          []string `json:"-"`
	SuspectsInstalled []string `json:"-"`
	// Pins contains the versions in alsbot's file of pins. It is nil if the node wasn't read.
	Pins []string `json:"-"`
	// PinStamp changes whenever something changes that the pins depend on.
	PinStamp string `json:"-"`
	// Blame is set if the node failed after it got packages.
	Blame *machine.Blame `json:"-"`
	// SupportEnd is when the node's release gets its last updates.
	SupportEnd time.Time `json:"-"`
	// LacksLists is true if the node's updates are unknown because it couldn't refresh its package lists.
	LacksLists bool `json:"-"`
}

// WithSuspectsHeld returns the node's counts of updates as people are shown them. Security updates that stay out because their versions
// broke a host or were undone move from the installable updates to those that are held back. Monitoring counts them as missing instead.
func (n OSNode) WithSuspectsHeld() OSNode {
	if n.SuspectSecurity == 0 {
		return n
	}

	n.Security = max(n.Security-n.SuspectSecurity, 0)
	n.Held += n.SuspectSecurity
	n.HeldSecurity += n.SuspectSecurity
	n.SuspectSecurity = 0
	// Names lists the suspect packages last, so this cuts them off.
	n.Names = n.Names[:min(len(n.Names), n.Security)]
	return n
}

// CVEReading contains the state of one CVE's fix on each node.
type CVEReading struct {
	ID string `json:"id"`
	// Nodes is left out in a cluster's row of a read on a group, which keeps only Counts.
	Nodes  map[FixState][]string `json:"nodes,omitempty"`
	Counts map[FixState]int      `json:"counts"`
	// RunsIn contains the source packages whose fix runs. Another package may have the same flaw, and no fix.
	RunsIn []string `json:"runs_in,omitempty"`
}

// FixStates lists the states of a fix, the worst first.
var FixStates = []FixState{FixWaiting, FixInstalled, FixUnsure, FixUnknown, FixUnnamed, FixRuns}

// fixClauses contains the beginning of the clause for each state. The names of nodes follow it.
var fixClauses = map[FixState]string{
	FixWaiting:   "the fix is waiting on ",
	FixInstalled: "the fix is installed and doesn't run yet on ",
	FixUnsure:    "the fix is installed and may not run yet on ",
	FixUnknown:   "the answer is unknown on ",
	FixUnnamed:   "no changelog names this ID on ",
	FixRuns:      "the fix runs on ",
}

// Clause returns a clause that says that the fix is in state s on these nodes.
func (s FixState) Clause(nodes string) string { return fixClauses[s] + nodes }

// Sentences says where the fix of a CVE stands, as in "CVE-2026-1234: the fix is waiting on web1". There is a sentence for each state
// that some node is in, the worst state first. nodesIn returns the words for the nodes that are in a state.
func (r CVEReading) Sentences(nodesIn func(FixState) string) (sentences []string) {
	for _, state := range FixStates {
		if r.Counts[state] == 0 {
			continue
		}

		clause := state.Clause(nodesIn(state))
		if len(sentences) == 0 {
			sentences = append(sentences, r.ID+": "+clause)
		} else {
			sentences = append(sentences, prose.Capitalized(clause))
		}
	}

	// RunsIn names the packages whose fix runs. FixRuns is the last of FixStates, so the last sentence is about that state.
	if len(r.RunsIn) > 0 && r.Counts[FixRuns] > 0 {
		sentences[len(sentences)-1] += ", in " + prose.Series(r.RunsIn)
		sentences = append(sentences, "Other packages may be affected too")
	}

	return sentences
}

// FixState says whether the fix of a CVE is waiting, installed or running on a node.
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

// RebootNeed returns what the node reported about a reboot, in the form that alsbot stores for each machine. If the need is unknown,
// both Needed and NotNeeded are false.
func (n OSNode) RebootNeed() machine.RebootNeed {
	return machine.RebootNeed{
		Needed:    n.Reboot == RebootNeeded,
		NotNeeded: n.Reboot == RebootNotNeeded,
		Reason:    n.RebootFor,
		BootID:    n.BootID,
		Blockers:  n.RebootBlockers,
		Repeated:  n.RebootRepeated,
	}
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
