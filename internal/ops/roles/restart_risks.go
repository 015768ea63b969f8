package roles

import (
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
)

// heedFailedRestarts deals with the hosts on which a restart would load a version that another host has failed with. A person who
// types the command is warned and obeyed. A schedule, a retry and a request from before the failure leave those hosts out.
func heedFailedRestarts(p *model.Plan, c model.Cluster, prechecked roll.Precheck, w *roll.Work) {
	inTheWay := roll.Precheck{}
	var obeyed, leftOut []string
	w.Accepted = map[string][]baseline.RestartRisk{}
	for _, t := range w.Turns {
		risks := slices.DeleteFunc(roll.BlockingRisks(turn.Roll{}, t.Steps[0], prechecked[t.Node].RestartRisks), func(h baseline.RestartRisk) bool {
			return h.Kind != baseline.BadRestart
		})
		inTheWay[t.Node] = baseline.Check{RestartRisks: risks}

		switch {
		case len(risks) == 0:
		case c.IsSeen(suspect.FindingKey, t.Node) && !c.History.Rolls.Retry:
			obeyed = append(obeyed, t.Node)
			w.Accepted[t.Node] = risks
		default:
			leftOut = append(leftOut, t.Node)
		}
	}

	w.Turns = slices.DeleteFunc(slices.Clone(w.Turns), func(t roll.Turn) bool { return slices.Contains(leftOut, t.Node) })
	warnings := inTheWay.Findings(obeyed, func(string, baseline.RestartRisk) string { return "This run restarts it anyway" })
	for i := range warnings { // People see a finding with this key also where no approval is needed.
		warnings[i].Key, warnings[i].Fix = suspect.FindingKey, model.Advice{}
	}

	others := inTheWay.Findings(leftOut, func(string, baseline.RestartRisk) string { return "This run doesn't restart it there" })
	p.Findings = slices.Concat(warnings, others, p.Findings)
}
