package machine

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
)

// ShownItem is an open item of one node, with what a screen needs to know besides the record. Package openitem describes it in text.
type ShownItem struct {
	Node string `json:"node"` // Node is "" for an item of the whole cluster.
	Item
	// Count is the number of security updates that `os patch` can install, or 0 if that is unknown.
	Count int `json:"count,omitempty"`
	// Oldest is the security fix that has waited longest for the action that would close the item, or nil.
	Oldest *Fix `json:"oldest,omitempty"`
	// RunText and RunState are the command and the state of the item's run, as long as alsbot keeps that run.
	RunText  string `json:"run_text,omitempty"`
	RunState string `json:"run_state,omitempty"`
	// AtWork is true while the item's run is still running. The item is work in progress then, and no problem.
	AtWork bool `json:"at_work,omitempty"`
	// Rebooting is true while that run waits for the node to return from a reboot that the run ordered.
	Rebooting bool `json:"rebooting,omitempty"`
	// Acknowledged is true if a person acknowledged the item's run.
	Acknowledged bool `json:"acknowledged,omitempty"`
	// ByHand is true if alsbot's command for this kind of item doesn't apply, as with a reboot of a host in os.never_reboot.
	ByHand bool `json:"by_hand,omitempty"`
	// RunsAlsbot is true if the reboot is left to a person because alsbot runs on the node.
	RunsAlsbot bool `json:"runs_alsbot,omitempty"`
	// Foreign is true if another cluster drained the node, with steps that this cluster can't undo. Abandoned is true if that
	// cluster no longer lists the node. Otherwise DrainedAs is the node's name there, if this cluster's viewers may read it.
	Foreign   bool `json:"foreign,omitempty"`
	Abandoned bool `json:"abandoned,omitempty"`
	DrainedAs Name `json:"drained_as,omitzero"`
	// Undone is true if an update is suspect only because somebody undid it.
	Undone bool `json:"undone,omitempty"`
	// Unproven is true if suspect updates are probably innocent, and the node gets them once more before any other.
	Unproven bool `json:"unproven,omitempty"`
	// Together contains the packages of suspect updates that went back together, and that a person has to try one by one.
	Together []string `json:"together,omitempty"`
	// OfOldCode is true if the item's run didn't install the suspect updates, and only restarted services with them.
	OfOldCode bool `json:"of_old_code,omitempty"`
	// RestartRisk is set if the restart or the reboot that would close the item failed on another host. Corrected contains the packages
	// among the risk's causes for which the node is offered a newer version.
	RestartRisk *baseline.RestartRisk `json:"hazard,omitempty"`
	Corrected   []string              `json:"corrected,omitempty"`
	// Sources contains the source of each package of suspect updates whose source has another name.
	Sources map[string]string `json:"-"`
	// Spread contains the other hosts that have the suspect updates too.
	Spread []Spread `json:"-"`
	// Leak is set for a pin that doesn't hold.
	Leak Leak `json:"leak,omitzero"`
	// OfUndo is true if the item's run is an undo.
	OfUndo bool `json:"of_undo,omitempty"`
	// Schedule names the schedule that patches the cluster, for an item that `os patch` would end.
	Schedule string `json:"schedule,omitempty"`
	// Rollback is set if the node is out of service after a suspect update. Its first step is then the next step of the item.
	Rollback *RollbackPlan `json:"way_back,omitempty"`
	// Next is the command to type next.
	Next string `json:"next,omitempty"`
	// Forecast says whether the schedules will close the item in time. The items that a run's plan reads don't have it.
	Forecast ItemForecast `json:"-"`
}

// ItemForecast is what package forecast decided about an item.
type ItemForecast struct {
	// Plan says in a clause when the item will end. It is "" unless the schedules will end the item in time.
	Plan string
	// Why says why the schedules won't end the item in time, and Do is the command that helps. Both may be "".
	Why, Do string
}

// BySource returns the package versions with which a host failed, as "SOURCE VERSION" and each once. For example, libc6 becomes glibc,
// because screens name every fix by its source package.
func (s ShownItem) BySource() (versions []string) {
	for _, subject := range s.Subjects {
		name, version, _ := strings.Cut(subject, " ")
		sourceVersion := strings.TrimSpace(cmp.Or(s.Sources[name], name) + " " + version)
		if !slices.Contains(versions, sourceVersion) {
			versions = append(versions, sourceVersion)
		}
	}
	return versions
}

// OutOfService reports whether a run began a turn on the item's node, and didn't complete that turn with success.
func (s ShownItem) OutOfService() bool { return s.Kind == Drained || s.Kind == Unfinished }

// IsUnhealthy is Kind.IsUnhealthy, as a filter for lists.
func (s ShownItem) IsUnhealthy() bool { return s.Kind.IsUnhealthy() }

// IsUnhealthy reports whether such an item keeps its node from counting as healthy, even if the node passes its checks.
// The other kinds are about patches.
func (k Kind) IsUnhealthy() bool {
	return k == Drained || k == Unfinished || k == FailedService || k == LeftOut
}
