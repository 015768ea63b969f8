package probe

import (
	"strconv"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// The IDs of the probes of maintenance mode: before, during and after a change.
var (
	MaintenanceID       = model.StepID{Key: "maintenance", Label: "read maintenance mode"}
	MaintenanceDuringID = model.StepID{Key: "maintenance-during", Label: "see that maintenance mode is on"}
	MaintenanceAfterID  = model.StepID{Key: "maintenance-after", Label: "read maintenance mode again"}
)

// Maintenance returns the probe that reads whether maintenance mode is on.
func Maintenance(c model.Cluster, id model.StepID) model.Step {
	return Kato(c, id, "config", "get", "cloud_controller_ng", "maintenance_mode")
}

// ModeUnread returns the finding that maintenance mode could not be read. err is the error of that reading.
func ModeUnread(err error) model.Finding {
	finding := model.FindingOf(model.Stop, err)
	if finding.Fix.Empty() {
		finding.Fix = model.Advise("Run %s on the core by hand and see what it prints.",
			model.Typed("kato config get cloud_controller_ng maintenance_mode"))
	}
	return finding
}

// SetMaintenance returns the step that turns maintenance mode on or off.
func SetMaintenance(c model.Cluster, on bool) model.Step {
	argv := c.KatoArgv("config", "set", "cloud_controller_ng", "maintenance_mode", strconv.FormatBool(on))
	return MaintenanceSwitchID(on).Step(model.Core, argv).WithLimit(model.ProbeLimit)
}

// MaintenanceSwitchID returns the ID of the step that turns maintenance mode on
// or off.
func MaintenanceSwitchID(on bool) model.StepID {
	return model.StepID{Key: "maintenance-" + prose.OnOff(on), Label: "turn maintenance mode " + prose.OnOff(on)}
}

// SetsMaintenance reports in ok whether a step sets maintenance mode. on is true if the step turns the mode on.
func SetsMaintenance(s model.Step) (on, ok bool) {
	turnsOn := s.ResultKey() == MaintenanceSwitchID(true).Key
	turnsOff := s.ResultKey() == MaintenanceSwitchID(false).Key
	return turnsOn, turnsOn || turnsOff
}
