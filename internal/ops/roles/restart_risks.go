package roles

import (
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
)

// heedFailedRestarts protects the hosts on which restarting a service would load a package version with which another host failed.
// If a person typed the command and sees the warning, such a host is restarted anyway, and its risks count as accepted. For a schedule,
// a retry, or a request from before the failure, the host is removed from work. In both cases, the plan gets a finding.
func heedFailedRestarts(p *model.Plan, c model.Cluster, prechecked roll.Precheck, work *roll.Work) {
	risky := roll.Precheck{}
	var restartedAnyway, leftOut []string
	work.Accepted = map[string][]baseline.RestartRisk{}

	for _, t := range work.Turns {
		// t is one host's part of the work, and its only step is the restart. Other risks, such as a broken config, aren't handled here.
		var risks []baseline.RestartRisk
		for _, risk := range roll.BlockingRisks(turn.Roll{}, t.Steps[0], prechecked[t.Node].RestartRisks) {
			if risk.Kind == baseline.BadRestart {
				risks = append(risks, risk)
			}
		}

		risky[t.Node] = baseline.Check{RestartRisks: risks}
		if len(risks) == 0 {
			continue
		}

		if c.IsSeen(suspect.FindingKey, t.Node) && !c.History.Rolls.Retry {
			restartedAnyway = append(restartedAnyway, t.Node)
			work.Accepted[t.Node] = risks
		} else {
			leftOut = append(leftOut, t.Node)
		}
	}

	isLeftOut := func(t roll.Turn) bool { return slices.Contains(leftOut, t.Node) }
	work.Turns = slices.DeleteFunc(slices.Clone(work.Turns), isLeftOut)

	warnings := risky.Findings(restartedAnyway, func(string, baseline.RestartRisk) string { return "This run restarts it anyway" })
	for i := range warnings { // People see a finding with this key also where no approval is needed.
		warnings[i].Key, warnings[i].Fix = suspect.FindingKey, model.Advice{}
	}

	exclusions := risky.Findings(leftOut, func(string, baseline.RestartRisk) string { return "This run doesn't restart it there" })
	p.Findings = slices.Concat(warnings, exclusions, p.Findings)
}
