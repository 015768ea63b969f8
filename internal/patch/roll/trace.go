package roll

import (
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
)

// Trace is what the steps of one turn have done to its machine so far.
type Trace struct {
	Drained   bool // A drain step may have reached the node.
	Changed   bool // A step that changes the machine may have reached it.
	Healthy   bool // The node has passed its checks after the work.
	Relapsed  bool // The node has failed a check or lost a service outside its turn.
	InService bool // The undrain steps have succeeded. Without such steps, the node is in service once it is healthy.
	// Rebooted is true if the node has shown a new boot ID. RebootDue is true if it has asked for a reboot, and hasn't had it.
	Rebooted, RebootDue bool
	// Rebooting is true from the order to reboot until the node has passed its checks.
	Rebooting bool
	// RebootPromised is true if the turn is to reboot the node where that is needed, and hasn't yet.
	RebootPromised bool
	// BootID is the ID that the node had before its reboot was ordered, or "".
	BootID string
}

// TraceOf returns what the steps of one turn have done. It needs no output in the results.
func TraceOf(steps []model.Step, rs model.Results) (t Trace) {
	hasUndrain := false
	for _, s := range steps {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		begun := ran && !r.NotBegun
		switch s.Turn.Phase {
		case turn.Drain:
			t.Drained = t.Drained || begun
		case turn.Work:
			t.Changed = t.Changed || begun && changes(s, r)
		case turn.Others, turn.Compare:
			t.Relapsed = t.Relapsed || r.Services.Relapsed
		case turn.Healthy:
			t.Healthy = passed(s, r, ran)
			t.Relapsed = t.Relapsed || r.Services.Relapsed
		case turn.Undrain:
			hasUndrain = true
			t.InService = undrainPassed(steps, rs)
		case turn.Baseline, turn.Pause:
		}

		if s.Reboots {
			t.addReboot(s, r.Reboot)
			t.Rebooting = t.Rebooting || r.Reboot.State == turn.Ordered || r.Reboot.State == turn.Rebooted
		}
	}

	t.Rebooting = t.Rebooting && !t.Healthy
	t.InService = t.InService || t.Healthy && !hasUndrain
	return t
}

func (t *Trace) addReboot(s model.Step, reboot turn.Reboot) {
	switch reboot.State {
	case turn.Rebooted:
		t.Rebooted = true
	case turn.Needless:
	case turn.RebootExcluded, turn.Withheld, turn.Yielded:
		t.RebootDue = s.If != ""
	case turn.Ordered, turn.Refused:
		t.RebootDue = s.If != "" // A reboot with a condition gets this far only if the node has asked for it.
		t.RebootPromised = true
		t.BootID = reboot.From
	default:
		t.RebootPromised = true
	}
}

// changes reports whether a step of the work, once it has begun, may have changed its machine.
func changes(s model.Step, r model.Result) bool {
	if s.Reboots {
		// A procedure's command may do more than reboot, so it counts even if it has failed.
		refusedOwn := r.Reboot.State == turn.Refused && s.Key != stepReboot.Key
		return r.Reboot.State == turn.Ordered || r.Reboot.State == turn.Rebooted || refusedOwn
	}
	// A step with patience is repeatable too, because it runs until it ends as expected, but it may change things.
	return !s.Repeatable || s.Patience > 0
}
