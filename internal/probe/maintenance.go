package probe

import (
	"strconv"

	"alsbot/internal/kernel"
	"alsbot/internal/prose"
)

// The IDs of the probes of maintenance mode: before, during and after a change.
var (
	MaintenanceID       = kernel.StepID{Key: "maintenance", Label: "read maintenance mode"}
	MaintenanceDuringID = kernel.StepID{Key: "maintenance-during", Label: "see that maintenance mode is on"}
	MaintenanceAfterID  = kernel.StepID{Key: "maintenance-after", Label: "read maintenance mode again"}
)

// Maintenance returns the probe that reads whether maintenance mode is on.
func Maintenance(c kernel.Cluster, id kernel.StepID) kernel.Step {
	return Kato(c, id, "config", "get", "cloud_controller_ng", "maintenance_mode")
}

// ModeUnread returns the finding for a maintenance mode that could not be
// read.
func ModeUnread(err error) kernel.Finding {
	f := kernel.FindingOf(kernel.Stop, err)
	if f.Fix.Empty() {
		f.Fix = kernel.Advise("Run %s on the core by hand and see what it prints.",
			kernel.Typed("kato config get cloud_controller_ng maintenance_mode"))
	}
	return f
}

// SetMaintenance returns the step that turns maintenance mode on or off.
func SetMaintenance(c kernel.Cluster, on bool) kernel.Step {
	return MaintenanceSwitchID(on).Step(kernel.Core,
		c.KatoArgv("config", "set", "cloud_controller_ng", "maintenance_mode", strconv.FormatBool(on))).WithLimit(kernel.ProbeLimit)
}

// MaintenanceSwitchID returns the ID of the step that turns maintenance mode on
// or off.
func MaintenanceSwitchID(on bool) kernel.StepID {
	return kernel.StepID{Key: "maintenance-" + prose.OnOff(on), Label: "turn maintenance mode " + prose.OnOff(on)}
}

// SetsMaintenance reports whether a step sets maintenance mode, and to which
// value.
func SetsMaintenance(s kernel.Step) (on, ok bool) {
	for _, on := range []bool{true, false} {
		if s.ResultKey() == MaintenanceSwitchID(on).Key {
			return on, true
		}
	}
	return false, false
}
