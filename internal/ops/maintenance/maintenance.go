// Package maintenance contains the operations that show and switch maintenance mode, in which applications keep running but nobody
// can deploy or change them.
package maintenance

import (
	"strconv"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

const familyMaintenance = "maintenance"

const maintenanceDetail = "In maintenance mode, applications keep running, but no one can deploy or change anything. " +
	"The controller answers with HTTP status 503.\n" +
	"The mode stays on until someone turns it off."

// Status is the operation `maintenance status`.
var Status = model.Operation{
	Name: "maintenance status", Shell: []string{"config get cloud_controller_ng maintenance_mode"}, Family: familyMaintenance,
	Effect:  model.FixedEffect(model.Read),
	Summary: "show whether maintenance mode is on", Detail: maintenanceDetail,
	Listing: model.HelpListing{Topic: model.TopicStartStop, Rank: 60, Text: "whether it is on or off"},
	Example: "maintenance status @prod",
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		return model.NewReadPlan(r, probe.Maintenance(c, probe.MaintenanceID)), nil
	},
	Judge: func(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		on, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
		if err != nil {
			return probe.UnreadVerdict(probe.ModeUnread(err))
		}

		v := model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "Maintenance mode is " + prose.OnOff(on) + ".", Concern: on,
			Data: model.Data{Maintenance: prose.OnOff(on)}}
		if on {
			v.Next = model.Offer("When the work is done, type %s.", c.Command("maintenance", "off"))
		}
		return v
	},
}

// On is the operation `maintenance on`.
var On = maintenanceSwitch("on", true).
	WithListing(model.TopicStartStop, 40, "block changes to apps")

// Off is the operation `maintenance off`.
var Off = maintenanceSwitch("off", false).
	WithListing(model.TopicStartStop, 50, "allow changes to apps")

// maintenanceSwitch returns the operation `maintenance on` or `maintenance off`. word is "on" or "off", to match on. The operation
// verifies its effect by reading the mode again.
func maintenanceSwitch(word string, on bool) model.Operation {
	return model.Operation{
		Name: "maintenance " + word, Family: familyMaintenance, Effect: model.FixedEffect(model.Change), Resumes: !on,
		Shell:   []string{"config set cloud_controller_ng maintenance_mode " + strconv.FormatBool(on)},
		Summary: "turn maintenance mode " + word, Detail: maintenanceDetail, Proof: "a new check shows that the mode is " + word + ".",
		Example: "maintenance " + word + " @prod",
		Asks:    "Turn maintenance mode " + word + " for {@}",
		Shows:   model.FixedShows("maintenance status"),
		Checks: func(_ model.Request, c model.Cluster) ([]model.Step, error) {
			steps := []model.Step{probe.Maintenance(c, probe.MaintenanceID)}
			if !on {
				steps = append(steps, precheck.NoneNeedsMaintenance.Probes(c)...)
			}
			return steps, nil
		},
		Plan: func(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
			p := model.NewPlan(r, model.Change)
			wasOn, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
			if err != nil {
				p.Findings.Add(probe.ModeUnread(err))
				return p, nil
			}

			judge.SetDesiredState(&p, c, rs, "maintenance mode is "+word+" already", judge.DesiredMode(word))
			// SetDesiredState sets Nothing if the mode is as requested already.
			if p.Nothing != "" {
				return p, nil
			}

			p.Facts = []model.Fact{{Key: "maintenance", Name: "maintenance mode", Value: prose.OnOff(wasOn)}}
			p.Steps = []model.Step{probe.SetMaintenance(c, on)}
			p.Verify = []model.Step{probe.Maintenance(c, probe.MaintenanceAfterID)}
			if !on {
				precheck.Apply(&p, c, []precheck.Need{precheck.NoneNeedsMaintenance}, rs)
			}

			return p, nil
		},
		Judge: judge.ByDesiredState(func(_ model.Request, c model.Cluster, _ model.Plan, _ model.Results, _ state.State) judge.Wording {
			wording := judge.Wording{Done: "Maintenance mode is " + word, Again: model.ReadOutput}
			if on {
				wording.Next = model.Offer("When the work is done, type %s.", c.Command("maintenance", "off"))
			}
			return wording
		}),
	}
}
