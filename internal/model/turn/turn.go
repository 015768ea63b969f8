// Package turn contains the stored data of a roll. A roll works on a few nodes at a time, and a turn is all that it does for one
// node. Package roll makes and reads these values.
package turn

import (
	"regexp"
	"slices"

	"alsbot/internal/machine/baseline"
)

// Phase is a part of a node's turn.
type Phase string

// The phases, in their order.
const (
	Others   Phase = "others" // alsbot checks that enough other nodes are healthy.
	Drain    Phase = "drain"
	Baseline Phase = "baseline" // alsbot records what runs on a plain host.
	Work     Phase = "work"     // The operation's own steps run, and the node may reboot.
	Compare  Phase = "compare"  // alsbot waits until the host is back at its baseline.
	Healthy  Phase = "healthy"  // alsbot waits until the node is healthy.
	Undrain  Phase = "undrain"
	Pause    Phase = "pause"
)

// Part says to which node's turn a step belongs. The step itself may run on another node.
type Part struct {
	Node  string `json:"node"`
	Phase Phase  `json:"phase"`
}

// Disturbs reports whether a step may take its node out of service.
func (p Part) Disturbs() bool { return p.Phase == Drain || p.Phase == Work }

// Waits reports whether alsbot carries out the step itself, and sends no command for it.
func (p Part) Waits() bool {
	return slices.Contains([]Phase{Others, Baseline, Compare, Healthy, Pause}, p.Phase)
}

// Guard says what becomes of a step that would lose a service.
type Guard string

// The guards.
const (
	StopsTurn    Guard = "stop"   // The turn fails before the step, whose arguments name a unit, or packages as NAME=VERSION.
	ExemptsUnits Guard = "exempt" // The step gets the units that it must not restart as further arguments.
	SkipsReboot  Guard = "skip"   // The turn goes on without its reboot.
)

// Roll marks a plan as a guarded roll: one that checks the health of the nodes, and that a freeze stops between two nodes.
type Roll struct {
	// Earlier is what an earlier run achieved, if this plan continues that run.
	Earlier []Progress `json:"earlier,omitempty"`
	// Drained contains the nodes that were drained before the run.
	Drained []string `json:"drained,omitempty"`
	// ExcludedFromReboot contains the nodes that were to reboot in any case, and that alsbot must not reboot.
	ExcludedFromReboot []string `json:"spared,omitempty"`

	// Budget is how many nodes may be out of service at once. Use AtOnce, because 0 means 1.
	Budget int `json:"budget,omitempty"`
	// Assumed says how many hosts were out in the first plan, for each role that a turn leaves with fewer than half of its hosts.
	Assumed map[string]int `json:"assumed,omitempty"`
	// Named contains the hosts that --node names one by one, and Skipped those of --skip and of SkippedAs.
	Named   []string `json:"named,omitempty"`
	Skipped []string `json:"skipped,omitempty"`
	// LeftOut contains the hosts that the request is about and that get no turn: they are skipped, unfit, or stay drained.
	// Absences says why each unfit host is unfit.
	LeftOut  []string           `json:"left_out,omitempty"`
	Absences map[string]Absence `json:"absences,omitempty"`
	// HostChanges contains the hosts that get no turn because the config changed. They are neither skipped nor left out.
	HostChanges HostChanges `json:"host_changes,omitzero"`
	// Ailing contains the nodes that may have their turns while they are unhealthy, although the turn puts them into service.
	Ailing []string `json:"ailing,omitempty"`
	// Needed contains the nodes at which the same command stopped before. The roll doesn't go on without them.
	Needed []string `json:"needed,omitempty"`
	// First contains the hosts that get unproven versions. No other host gets a turn with work until they have passed.
	First []string `json:"first,omitempty"`
	// Trials contains, by host, the images that its turn brings. Two hosts don't get the same image at once until one has passed with it.
	Trials map[string][]string `json:"trials,omitempty"`
	// Elsewhere contains the nodes that another cluster drained, and that stay drained after their turns.
	Elsewhere []string `json:"elsewhere,omitempty"`
	// Alone contains the nodes that run steps for the turns of others, such as a load balancer. No other turn runs during theirs.
	Alone []string `json:"alone,omitempty"`
	// OwnHost is the node that alsbot runs on, if its turn may reboot it. It is among Alone.
	OwnHost string `json:"own_host,omitempty"`
	// Command is the request without its hosts, cluster and time. It is the start of the command that catches up on LeftOut.
	Command string `json:"command,omitempty"`

	// Compares is true if each turn compares its host with a baseline. Other rolls compare only a host that a failed run left behind.
	Compares bool `json:"compares,omitempty"`
	// Lacking contains the hosts that weren't back at the baseline of an earlier run when the plan was made.
	Lacking []string `json:"lacking,omitempty"`
	// Rescues is true if all turns are those of failed hosts that an undo brings back. Such turns take nothing out of service.
	Rescues bool `json:"rescues,omitempty"`
	// Unit is the service that the roll exists to restart, or "".
	Unit string `json:"unit,omitempty"`
	// Revives contains, by host, the services that are down, and that have to run after the host's turn.
	Revives map[string][]string `json:"revives,omitempty"`
	// RevivesSites contains the same for sites.
	RevivesSites map[string]baseline.Sites `json:"revives_sites,omitempty"`
	// Accepted contains, by host, the restart risks that approvers were warned of, and that keep no host from rebooting.
	Accepted map[string][]baseline.RestartRisk `json:"accepted,omitempty"`
	// Noted contains the services that ran when the plan was made. A run is planned again when it starts.
	Noted []Noted `json:"noted,omitempty"`
	// Sites contains the sites that answered when the plan was made.
	Sites []NotedSites `json:"sites,omitempty"`
}

// NotedSites is a group of hosts whose sites give the same answers.
type NotedSites struct {
	Hosts []string       `json:"hosts"`
	Sites baseline.Sites `json:"sites"`
}

// SitesOn returns the sites that answered on a host when the roll started.
func (r *Roll) SitesOn(host string) baseline.Sites {
	for _, group := range r.Sites {
		if slices.Contains(group.Hosts, host) {
			return group.Sites
		}
	}
	return nil
}

// Noted is a group of hosts that run the same services and containers.
type Noted struct {
	Hosts    []string `json:"hosts"`
	Services []string `json:"services"`
}

// NotedOn returns the services that ran on a host when the roll started.
func (r *Roll) NotedOn(host string) []string {
	for _, group := range r.Noted {
		if slices.Contains(group.Hosts, host) {
			return group.Services
		}
	}
	return nil
}

// Absence is the reason why a host is unfit for a turn.
type Absence string

// The reasons why a host is unfit.
const (
	Unreachable Absence = ""
	Unhealthy   Absence = "unhealthy"
	AptFails    Absence = "apt"
	NoBackup    Absence = "backup"
	RoleIsShort Absence = "role"
	Down        Absence = "down" // The host was unreachable when its schedule asked for approval.
	LastOfRole  Absence = "last" // The host was the last to work in a role of an unreachable host.
)

// SkippedAs returns the hosts that alsbot skipped by itself for the reason why. That is Down for an unreachable host, or LastOfRole for
// the last working host in the role of an unreachable one. r may be nil.
func (r *Roll) SkippedAs(why Absence) []string {
	if r == nil {
		return nil
	}

	var hosts []string
	for _, host := range r.Skipped {
		if r.Absences[host] == why {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// ForNode separates the two parts in the key of a step that one node runs for another: the task, and the node for which the step runs.
// No task has ForNode in its name.
const ForNode = "@"

// These are the keys of the facts and findings that change when a roll leaves a host out.
const (
	KeyOrder    = "roll-order"
	KeyLeftOut  = "roll-left-out"
	KeyMinority = "roll-minority"
)

// AtOnce returns how many nodes may be out of service at once. It is 1 for a plan that is no guarded roll, whose Roll is nil.
func (r *Roll) AtOnce() int {
	if r == nil {
		return 1
	}
	return max(r.Budget, 1)
}

// Reboot is the record of a step that reboots its node.
type Reboot struct {
	State RebootState `json:"state"`
	// From is the boot ID that the node had before. It is stored before the order is sent.
	From string `json:"from,omitempty"`
}

// RebootState says how far a reboot has come.
type RebootState string

// The states of a reboot.
const (
	Ordered        RebootState = "ordered" // The order may have reached the node, which has shown no new boot ID since.
	Refused        RebootState = "refused" // The order failed or never began, and the node still had its boot ID.
	Rebooted       RebootState = "rebooted"
	Needless       RebootState = "needless" // The node didn't say that it needs a reboot.
	RebootExcluded RebootState = "spared"   // The node is the alsbot host.
	Withheld       RebootState = "withheld" // A service wouldn't have started again.
	Yielded        RebootState = "gave_way" // The node is the alsbot host, and other runs were working for too long.
)

var bootLine = regexp.MustCompile(`(?m)^boot=([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\r?$`)

// BootID returns the boot ID in the output of a probe. It returns "" for anything but a well-formed ID, such as an error text.
func BootID(output []byte) string {
	if match := bootLine.FindSubmatch(output); match != nil {
		return string(match[1])
	}
	return ""
}

// State says how far a node's turn has come.
type State string

// The states of a turn.
const (
	Untouched State = "untouched"
	Begun     State = "begun" // In a run that ended, the roll stopped at this node.
	Done      State = "done"
	LeftOut   State = "left_out" // The host was unfit when its turn came, and the roll went on without it.
)

// Progress is what a roll did to one node so far.
type Progress struct {
	Node  string `json:"node"`
	State State  `json:"state"`
	// Drained is true from the first drain step until the last undrain step has succeeded.
	Drained bool `json:"drained,omitempty"`
	// Worked is true once all of the operation's own steps have succeeded.
	Worked bool `json:"worked,omitempty"`
	// Reboot is the node's last reboot in this roll, and RebootKey is the key of its step.
	Reboot    Reboot `json:"reboot,omitzero"`
	RebootKey string `json:"reboot_key,omitempty"`
}

// Left is what earlier rolls mean for a new request, beside the records of the machines.
type Left struct {
	// Drained contains the nodes that any roll drained and none undrained. Plans read the records instead.
	Drained []string `json:"drained,omitempty"`
	// Run is the last run that a retry continues and that began its roll, unless its work is to be repeated. Nodes is its progress.
	Run   string     `json:"run,omitempty"`
	Nodes []Progress `json:"nodes,omitempty"`
	// Retry is true if the request is a retry.
	Retry bool `json:"retry,omitempty"`

	// The other fields are read anew for each plan. Command is the request as the items of machines name it.
	Command string `json:"-"`
	// Completed is true if Run is another retry, which succeeded on all its nodes.
	Completed bool `json:"-"`
	// Continued contains the IDs of all runs that a retry continues, and AtWork those of the open runs that have items on the cluster.
	Continued []string `json:"-"`
	AtWork    []string `json:"-"`
	// FailedHosts contains the hosts that the roll exists to bring back. They count as out of service, whatever their checks say.
	FailedHosts []string `json:"-"`
}
