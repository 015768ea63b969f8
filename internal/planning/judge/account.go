package judge

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// stepFailure describes the first step that failed, with advice, and returns the names of the other steps that failed. The result
// "bad" is false if every step that ran has succeeded.
func stepFailure(p model.Plan, rs model.Results) (first model.Finding, others []string, bad bool) {
	for _, step := range p.Steps {
		result, ran := rs.Find(step.ResultKey(), step.Node)
		cause, failed := failure.Why(result, failure.CleanExitOf(katoCommandOf(step)))
		switch {
		case !ran || !failed:
		// A tolerated step is left out here, because the missed wants report its effect.
		case bad && !step.Tolerate:
			others = append(others, step.Name)
		case bad:
		case wasCancelled(result): // The run's message says who cancelled it.
			bad = true
		// The step has no exit status, for example after a timeout. If it hung at a prompt, the text about the prompt says more.
		case result.Trouble != "" && !cause.AtPrompt:
			first = model.Finding{Text: `The run stopped at "` + step.Name + `": ` + printed.Printable(result.Trouble, 200), Fix: cause.Fix}
			bad = true
		default:
			first = model.Finding{Text: prose.Capitalized(cause.Text), Fix: cause.Fix}
			bad = true
		}
	}

	return first, others, bad
}

// katoCommandOf returns the command of kato that a step runs, such as "kato patch install"; "" if it runs something else.
func katoCommandOf(s model.Step) string {
	if len(s.Argv) < 2 || s.IsScript() || s.Argv[0] != "kato" && !strings.HasSuffix(s.Argv[0], "/kato") {
		return ""
	}
	words := 2
	if len(s.Argv) > 2 && slices.Contains([]string{"patch", "data", "node", "role", "config"}, s.Argv[1]) {
		words = 3
	}
	return "kato " + strings.Join(s.Argv[1:words], " ")
}

// katoClaimedSuccess reports whether kato ran, and each of its steps ended with status 0 and without a word of failure.
func katoClaimedSuccess(p model.Plan, rs model.Results) (claimed bool) {
	for _, s := range p.Steps {
		if katoCommandOf(s) == "" {
			continue
		}
		r, ran := rs.Find(s.ResultKey(), s.Node)
		if !ran || failure.Occurred(r, failure.CleanExit) || kato.MentionsFailure(r.Output) {
			return false
		}
		claimed = true
	}

	return claimed
}

var probeFailedRoleLog = model.StepID{Key: "fallen-log", Label: "read the log of the role that is down"}

// LogProbes returns the probe of the log of a role that didn't come up, or none. Conclude quotes the log's last error if it
// gets the result.
func LogProbes(v model.Verdict, c model.Cluster) []model.Step {
	on, fell := firstRoleDown(v.Found.Misses)
	if !fell {
		return nil
	}

	name := on.Role
	// No process is named after these two roles, so supervisord's own log is read.
	if on.Role == "base" || on.Role == "primary" {
		name = "supervisord"
	}

	tail := probe.LogTailScript.Command(name, "200")
	return []model.Step{probeFailedRoleLog.Probe(c.StepNode(on.Node), tail).Tolerated().WithLimit(probe.SupervisedLimit)}
}

// firstRoleDown returns the first role that should run, and is known not to.
func firstRoleDown(misses []state.Miss) (model.RoleOnNode, bool) {
	for _, m := range misses {
		if m.Desired.Subject.Kind == model.SubjectRole && m.Desired.Value == "running" &&
			!slices.Contains([]string{"", Unreachable, RoleAbsent}, m.Found.Value) {
			return model.RoleOnNode{Role: m.Desired.Subject.Name, Node: m.Desired.Subject.Node}, true
		}
	}
	return model.RoleOnNode{}, false
}

// lastLogError quotes the last error that LogProbes has found; "" if there is none.
func lastLogError(rs model.Results, misses []state.Miss) string {
	r, _ := rs.Of(probeFailedRoleLog, model.AnyNode)
	if on, fell := firstRoleDown(misses); fell && r.OK() && kato.LastError(r.Output) != "" {
		return "Last error in " + on.Role + "'s log: " + kato.LastError(r.Output)
	}
	return ""
}
