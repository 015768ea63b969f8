package als

import (
	"slices"
	"strconv"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// Maintenance mode: the controller refuses changes, and applications keep
// running.

const familyMaintenance = "maintenance"

var (
	probeMaintenance       = stepID{"maintenance", "read maintenance mode"}
	probeMaintenanceDuring = stepID{"maintenance-during", "see that maintenance mode is on"}
	probeMaintenanceAfter  = stepID{"maintenance-after", "read maintenance mode again"}
)

const maintenanceDetail = "In maintenance mode, applications keep running, but no one can deploy or change anything: " +
	"the controller answers 503.\n" +
	"It stays on until someone turns it off."

var opMaintenanceStatus = Operation{
	Name: "maintenance status", Shell: []string{"config get cloud_controller_ng maintenance_mode"}, Family: familyMaintenance,
	Effect:  always(Read),
	Summary: "show whether maintenance mode is on", Detail: maintenanceDetail,
	Listing: Listing{Topic: TopicStartStop, Rank: 60, Text: "on or off"},
	Example: "maintenance status @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, c.probeMaintenance(probeMaintenance)), nil
	},
	Judge: func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		on, err := readStep(rs, probeMaintenance, kato.ReadBool)
		if err != nil {
			return nothingRead(modeUnread(err))
		}
		v := Verdict{Outcome: Succeeded, Whole: true, Summary: "Maintenance mode is " + onOff(on) + ".", Concern: on,
			Data: Data{Maintenance: onOff(on)}}
		if on {
			v.Next = offer("When the work is done, type %s.", c.command("maintenance", "off"))
		}
		return v
	},
}

var opMaintenanceOn = maintenanceSwitch("on", true).
	listed(TopicStartStop, 40, "block changes to apps")

var opMaintenanceOff = maintenanceSwitch("off", false).
	listed(TopicStartStop, 50, "allow changes to apps")

// maintenanceSwitch returns `maintenance on` or `off`. It is proven by reading
// the mode again.
func maintenanceSwitch(word string, on bool) Operation {
	var undo func(Request, Cluster, Plan) []string
	if on {
		undo = undoneBy("maintenance off")
	}
	return Operation{
		Name: "maintenance " + word, Family: familyMaintenance, Effect: always(Change), Resumes: !on, SetsMode: word,
		Shell:   []string{"config set cloud_controller_ng maintenance_mode " + strconv.FormatBool(on)},
		Summary: "turn maintenance mode " + word, Detail: maintenanceDetail, Proof: "a new check shows that the mode is " + word + ".",
		Example:      "maintenance  " + word + " @prod",
		Asks:         "Turn maintenance mode " + word + " for {@}",
		Shows:        shows("maintenance status"),
		Undo:         undo,
		EarlierWants: func(Request, Cluster, Plan) []state.Want { return []state.Want{mode(word)} },
		Checks: func(_ Request, c Cluster) ([]Step, error) {
			steps := []Step{c.probeMaintenance(probeMaintenance)}
			if !on {
				steps = append(steps, NoneNeedsMaintenance.Probes(c)...)
			}
			return steps, nil
		},
		Plan: func(r Request, c Cluster, rs Results) (Plan, error) {
			p := newPlan(r, Change)
			was, err := readStep(rs, probeMaintenance, kato.ReadBool)
			if err != nil {
				p.Findings.add(modeUnread(err))
				return p, nil
			}
			if p.want(c, rs, "maintenance mode is "+word+" already", mode(word)); p.Nothing != "" {
				return p, nil
			}
			p.Facts = []Fact{{"maintenance", "maintenance mode", onOff(was)}}
			p.Steps = []Step{setMaintenance(c, on)}
			p.Verify = []Step{c.probeMaintenance(probeMaintenanceAfter)}
			if !on {
				p.checkNeeds(c, []Need{NoneNeedsMaintenance}, rs)
			}
			return p, nil
		},
		Judge: judged(func(_ Request, c Cluster, _ Plan, _ Results, _ state.State) ending {
			end := ending{done: "Maintenance mode is " + word, again: ReadOutput}
			if on {
				end.next = offer("When the work is done, type %s.", c.command("maintenance", "off"))
			}
			return end
		}),
	}
}

func mode(value string) state.Want {
	return state.Want{Subject: state.Subject{Kind: factMode}, Value: value}
}

// NoneNeedsMaintenance holds that kato does nothing on the core for which somebody may have
// turned maintenance mode on. It only warns: kato may hang.
var NoneNeedsMaintenance = func() Need {
	n := Need{noOtherJob, Core, true}
	n.Why = "it may need maintenance mode"
	n.Fix = Advise("If it does, turn the mode on again: type %s.", Typed("maintenance on @CLUSTER"))
	return n
}()

func (c Cluster) probeMaintenance(id stepID) Step {
	return c.probe(id, "config", "get", "cloud_controller_ng", "maintenance_mode")
}

// modeUnread returns the finding for a maintenance mode that could not be
// read.
func modeUnread(err error) Finding {
	f := findingOf(Stop, err)
	if f.Fix.Empty() {
		f.Fix = Advise("Run %s on the core by hand and see what it prints.", Typed("kato config get cloud_controller_ng maintenance_mode"))
	}
	return f
}

func setMaintenance(c Cluster, on bool) Step {
	return switchMaintenance(on).on(Core,
		c.kato("config", "set", "cloud_controller_ng", "maintenance_mode", strconv.FormatBool(on))).within(probeLimit)
}

// switchMaintenance returns the ID of the step that turns maintenance mode on
// or off.
func switchMaintenance(on bool) stepID {
	return stepID{"maintenance-" + onOff(on), "turn maintenance mode " + onOff(on)}
}

// SetsMaintenance reports whether a step sets maintenance mode, and to which
// value.
func SetsMaintenance(s Step) (on, ok bool) {
	for _, on := range []bool{true, false} {
		if s.ResultKey() == switchMaintenance(on).key {
			return on, true
		}
	}
	return false, false
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// withMaintenance surrounds a plan's steps with turning maintenance mode on and off. If the mode was on already, it stays
// on. A step in between reads the mode, as a record that it was on. ok is false if the checks couldn't read the mode.
func withMaintenance(c Cluster, p *Plan, rs Results) (ok bool) {
	was, err := readStep(rs, probeMaintenance, kato.ReadBool)
	if err != nil {
		p.Findings, p.Steps = append(p.Findings, modeUnread(err)), nil
		return false
	}
	p.Verify = append(p.Verify, c.probeMaintenance(probeMaintenanceAfter))
	if was {
		p.Facts = append(p.Facts, Fact{"maintenance", "maintenance mode", "on already; it stays on"})
		return true
	}
	p.Facts = append(p.Facts, Fact{"maintenance", "maintenance mode", "off; on meanwhile, then off again"})
	meanwhile, off := c.probeMaintenance(probeMaintenanceDuring), setMaintenance(c, false)
	meanwhile.Tolerate, off.Always = true, true
	p.Steps = append(append([]Step{setMaintenance(c, true), meanwhile}, p.Steps...), off)
	return true
}

// modeWants wants what withMaintenance is for: the mode is on meanwhile and off afterwards. If it was on
// before, it is no business of the run.
func modeWants(p Plan) []state.Want {
	if !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ResultKey() == switchMaintenance(false).key }) {
		return nil
	}
	meanwhile := state.Want{Subject: state.Subject{Kind: factMeanwhile}, Value: "on", Doubt: true}
	return []state.Want{mode("off"), meanwhile}
}
