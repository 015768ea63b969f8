package judge

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
)

// DesiredMode wants maintenance mode to be "on" or "off".
func DesiredMode(value string) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: subjectMode}, Value: value}
}

// WithMaintenance surrounds a plan's steps with turning maintenance mode on and off. If the mode was on already, it stays
// on. A step in between reads the mode, as a record that it was on. ok is false if the checks couldn't read the mode.
func WithMaintenance(c model.Cluster, p *model.Plan, rs model.Results) (ok bool) {
	was, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
	if err != nil {
		p.Findings = append(p.Findings, probe.ModeUnread(err))
		p.Steps = nil
		return false
	}

	p.Verify = append(p.Verify, probe.Maintenance(c, probe.MaintenanceAfterID))
	if was {
		p.Facts = append(p.Facts, model.Fact{Key: "maintenance", Name: "maintenance mode", Value: "on already; it stays on"})
		return true
	}

	p.Facts = append(p.Facts, model.Fact{Key: "maintenance", Name: "maintenance mode", Value: "off; on meanwhile, then off again"})
	meanwhile := probe.Maintenance(c, probe.MaintenanceDuringID)
	off := probe.SetMaintenance(c, false)
	meanwhile.Tolerate = true
	off.Always = true
	p.Steps = append(append([]model.Step{probe.SetMaintenance(c, true), meanwhile}, p.Steps...), off)
	return true
}

// DesiredModes returns the wants of WithMaintenance: the mode is on during the run and off afterwards. It returns none if the mode
// was already on.
func DesiredModes(p model.Plan) []state.Desired {
	if !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == probe.MaintenanceSwitchID(false).Key }) {
		return nil
	}
	meanwhile := state.Desired{Subject: state.Subject{Kind: subjectModeDuring}, Value: "on", MissIsUnconfirmed: true}
	return []state.Desired{DesiredMode("off"), meanwhile}
}
