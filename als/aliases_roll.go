package als

import (
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/roll"
	"alsbot/als/internal/turn"
)

// These types describe a roll, which works on one node after the other.
type (
	// Reboot is the record of a step that reboots its node.
	Reboot = turn.Reboot
	// RebootState says how far a reboot has come.
	RebootState = turn.RebootState
	// NodeProgress is what a roll has done to one node.
	NodeProgress = turn.Progress
	// RollsLeft is what earlier rolls have left on a cluster.
	RollsLeft = turn.Left
)

// The phases of a node's turn, in their order.
const (
	PhaseOthers  = turn.Others
	PhaseDrain   = turn.Drain
	PhaseWork    = turn.Work
	PhaseHealthy = turn.Healthy
	PhaseUndrain = turn.Undrain
	PhasePause   = turn.Pause
)

// The states of a node's turn.
const (
	TurnUntouched = turn.Untouched
	TurnBegun     = turn.Begun
	TurnDone      = turn.Done
)

// The states of a reboot.
const (
	RebootOrdered  = turn.Ordered
	RebootRefused  = turn.Refused
	RebootProved   = turn.Rebooted
	RebootNeedless = turn.Needless
	RebootSpared   = turn.Spared
)

// FindingUnwell is the key of the finding that stops a roll because a node isn't healthy.
const FindingUnwell = roll.FindingUnwell

// RollProgress says what a roll has done to each of its nodes, in their order. It returns nil for a plan that is no roll.
func RollProgress(p Plan, rs Results) []NodeProgress { return roll.Progress(p, rs) }

// HealthProbes returns the probes for a step of the phase PhaseOthers or PhaseHealthy.
func HealthProbes(c Cluster, p Plan, s Step) []Step { return roll.HealthProbes(c, p, s) }

// Unhealthy says, as a clause, why the results of HealthProbes don't let a step end. It returns "" if they do.
func Unhealthy(c Cluster, p Plan, s Step, rs Results) string { return roll.Unhealthy(c, p, s, rs) }

// BootProbe returns the probe whose output BootID reads.
func BootProbe(node string) Step { return roll.BootProbe(node) }

// BootID returns the boot ID in the output of BootProbe, or "" if there is no well-formed one.
func BootID(output []byte) string { return turn.BootID(output) }

// RebootOrder returns the command of a step that reboots, in a form that a node obeys only while it has a certain boot ID.
func RebootOrder(s Step, bootID string) []string { return roll.RebootOrder(s, bootID) }

// RebootWanted reports whether a step has to reboot its node, given the results of the steps before it.
func RebootWanted(s Step, rs Results) bool { return roll.RebootWanted(s, rs) }

// MayReboot reports whether alsbot may reboot a node that has a certain boot ID.
func MayReboot(c Cluster, node, bootID string) bool { return roll.MayReboot(c, node, bootID) }

// GoodExit returns the exit status with which a step succeeds.
func GoodExit(s Step) int { return roll.GoodExit(s) }

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
func Unmet(s Step, r Result) string { return roll.Unmet(s, r) }

// NodeName returns how a sentence names a node: by its name or IP, or as "the core".
func NodeName(node string) string { return kernel.NodeName(node) }
