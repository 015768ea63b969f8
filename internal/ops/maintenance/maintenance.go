// Package maintenance has the operations that show and switch maintenance mode, in which applications keep running but nobody
// can deploy or change them.
package maintenance

import (
	"strconv"

	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/internal/judge"
	"alsbot/internal/kernel"
	"alsbot/internal/precheck"
	"alsbot/internal/probe"
	"alsbot/internal/prose"
)

const familyMaintenance = "maintenance"

const maintenanceDetail = "In maintenance mode, applications keep running, but no one can deploy or change anything. " +
	"The controller answers with HTTP status 503.\n" +
	"The mode stays on until someone turns it off."

// Status is the operation `maintenance status`.
var Status = kernel.Operation{
	Name: "maintenance status", Shell: []string{"config get cloud_controller_ng maintenance_mode"}, Family: familyMaintenance,
	Effect:  kernel.FixedEffect(kernel.Read),
	Summary: "show whether maintenance mode is on", Detail: maintenanceDetail,
	Listing: kernel.Listing{Topic: kernel.TopicStartStop, Rank: 60, Text: "whether it is on or off"},
	Example: "maintenance status @prod",
	Plan: func(r kernel.Request, c kernel.Cluster, _ kernel.Results) (kernel.Plan, error) {
		return kernel.NewReadPlan(r, probe.Maintenance(c, probe.MaintenanceID)), nil
	},
	Judge: func(_ kernel.Request, c kernel.Cluster, _ kernel.Plan, rs kernel.Results) kernel.Verdict {
		on, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
		if err != nil {
			return probe.UnreadVerdict(probe.ModeUnread(err))
		}
		v := kernel.Verdict{Outcome: kernel.Succeeded, Whole: true, Summary: "Maintenance mode is " + prose.OnOff(on) + ".", Concern: on,
			Data: kernel.Data{Maintenance: prose.OnOff(on)}}
		if on {
			v.Next = kernel.Offer("When the work is done, type %s.", c.Command("maintenance", "off"))
		}
		return v
	},
}

// On is the operation `maintenance on`.
var On = maintenanceSwitch("on", true).
	WithListing(kernel.TopicStartStop, 40, "block changes to apps")

// Off is the operation `maintenance off`.
var Off = maintenanceSwitch("off", false).
	WithListing(kernel.TopicStartStop, 50, "allow changes to apps")

// maintenanceSwitch returns `maintenance on` or `off`. It is proven by reading
// the mode again.
func maintenanceSwitch(word string, on bool) kernel.Operation {
	var undo func(kernel.Request, kernel.Cluster, kernel.Plan) []string
	if on {
		undo = kernel.UndoneBy("maintenance off")
	}
	return kernel.Operation{
		Name: "maintenance " + word, Family: familyMaintenance, Effect: kernel.FixedEffect(kernel.Change), Resumes: !on, SetsMode: word,
		Shell:   []string{"config set cloud_controller_ng maintenance_mode " + strconv.FormatBool(on)},
		Summary: "turn maintenance mode " + word, Detail: maintenanceDetail, Proof: "a new check shows that the mode is " + word + ".",
		Example: "maintenance " + word + " @prod",
		Asks:    "Turn maintenance mode " + word + " for {@}",
		Shows:   kernel.FixedShows("maintenance status"),
		Undo:    undo,
		EarlierWants: func(kernel.Request, kernel.Cluster, kernel.Plan) []state.Want {
			return []state.Want{judge.ModeWant(word)}
		},
		Checks: func(_ kernel.Request, c kernel.Cluster) ([]kernel.Step, error) {
			steps := []kernel.Step{probe.Maintenance(c, probe.MaintenanceID)}
			if !on {
				steps = append(steps, precheck.NoneNeedsMaintenance.Probes(c)...)
			}
			return steps, nil
		},
		Plan: func(r kernel.Request, c kernel.Cluster, rs kernel.Results) (kernel.Plan, error) {
			p := kernel.NewPlan(r, kernel.Change)
			was, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
			if err != nil {
				p.Findings.Add(probe.ModeUnread(err))
				return p, nil
			}
			judge.SetWants(&p, c, rs, "maintenance mode is "+word+" already", judge.ModeWant(word))
			if p.Nothing != "" {
				return p, nil
			}
			p.Facts = []kernel.Fact{{Key: "maintenance", Name: "maintenance mode", Value: prose.OnOff(was)}}
			p.Steps = []kernel.Step{probe.SetMaintenance(c, on)}
			p.Verify = []kernel.Step{probe.Maintenance(c, probe.MaintenanceAfterID)}
			if !on {
				precheck.Apply(&p, c, []precheck.Need{precheck.NoneNeedsMaintenance}, rs)
			}
			return p, nil
		},
		Judge: judge.ByWants(func(_ kernel.Request, c kernel.Cluster, _ kernel.Plan, _ kernel.Results, _ state.State) judge.Wording {
			end := judge.Wording{Done: "Maintenance mode is " + word, Again: kernel.ReadOutput}
			if on {
				end.Next = kernel.Offer("When the work is done, type %s.", c.Command("maintenance", "off"))
			}
			return end
		}),
	}
}
