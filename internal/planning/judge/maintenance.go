package judge

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
)

// DesiredMode returns the desired state that maintenance mode is "on" or "off".
func DesiredMode(value string) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: subjectMode}, Value: value}
}

// WithMaintenance surrounds a plan's steps with turning maintenance mode on and off. If the mode was on already, it stays on.
// Otherwise a step in between reads the mode, as a record that it was on. If the checks couldn't read the mode, ok is false, and the
// plan gets a finding and loses its steps.
func WithMaintenance(c model.Cluster, p *model.Plan, rs model.Results) (ok bool) {
	wasOn, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
	if err != nil {
		p.Findings = append(p.Findings, probe.ModeUnread(err))
		p.Steps = nil
		return false
	}

	p.Verify = append(p.Verify, probe.Maintenance(c, probe.MaintenanceAfterID))
	if wasOn {
		p.Facts = append(p.Facts, model.Fact{Key: "maintenance", Name: "maintenance mode", Value: "on already; it stays on"})
		return true
	}

	p.Facts = append(p.Facts, model.Fact{Key: "maintenance", Name: "maintenance mode", Value: "off; on meanwhile, then off again"})
	turnOn := probe.SetMaintenance(c, true)
	readMeanwhile := probe.Maintenance(c, probe.MaintenanceDuringID)
	readMeanwhile.Tolerate = true
	turnOff := probe.SetMaintenance(c, false)
	turnOff.Always = true

	p.Steps = slices.Concat([]model.Step{turnOn, readMeanwhile}, p.Steps, []model.Step{turnOff})
	return true
}

// DesiredModes returns what a plan must achieve if its steps switch maintenance mode: the mode is on during the run and off afterwards.
// It returns nil if the plan has no step that turns the mode off, because the mode was already on.
func DesiredModes(p model.Plan) []state.Desired {
	turnOffKey := probe.MaintenanceSwitchID(false).Key
	if !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == turnOffKey }) {
		return nil
	}

	// If the mode isn't seen to be on meanwhile, the run is unconfirmed, but hasn't failed.
	meanwhile := state.Desired{Subject: state.Subject{Kind: subjectModeDuring}, Value: "on", MissIsUnconfirmed: true}
	return []state.Desired{DesiredMode("off"), meanwhile}
}
