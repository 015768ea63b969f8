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

// stepFailure describes the first step that failed, with advice, and returns the names of the other steps that failed.
// anyFailed is false if every step that ran succeeded.
func stepFailure(p model.Plan, rs model.Results) (first model.Finding, others []string, anyFailed bool) {
	for _, step := range p.Steps {
		result, ran := rs.Find(step.ResultKey(), step.Node)
		why, failed := failure.Why(result, failure.CleanExitOf(katoCommandOf(step)))
		if !ran || !failed {
			continue
		}

		switch {
		case !anyFailed:
			first = describeFailedStep(step, result, why)
			anyFailed = true
		// The plan continues after a tolerated step. It is left out of others, because the check of the cluster's state reports its effect.
		case !step.Tolerate:
			others = append(others, step.Name)
		}
	}

	return first, others, anyFailed
}

// describeFailedStep returns the text and the advice for a step that failed. They are empty for a cancelled step, because the run's
// message says who cancelled it.
func describeFailedStep(step model.Step, result model.Result, why failure.Cause) model.Finding {
	switch {
	case wasCancelled(result):
		return model.Finding{}
	// The step has no exit status, for example after a timeout. If it hung at a prompt, the text about the prompt says more.
	case result.Trouble != "" && !why.AtPrompt:
		return model.Finding{Text: `The run stopped at "` + step.Name + `": ` + printed.Printable(result.Trouble, 200), Fix: why.Fix}
	}
	return model.Finding{Text: prose.Capitalized(why.Text), Fix: why.Fix}
}

// katoCommandOf returns the command of kato that a step runs, such as "kato patch install". It returns "" if the step runs something else.
func katoCommandOf(s model.Step) string {
	if len(s.Argv) < 2 || s.IsScript() {
		return ""
	}
	if program := s.Argv[0]; program != "kato" && !strings.HasSuffix(program, "/kato") {
		return ""
	}

	command := "kato " + s.Argv[1]
	hasSubcommands := slices.Contains([]string{"patch", "data", "node", "role", "config"}, s.Argv[1])
	if hasSubcommands && len(s.Argv) > 2 {
		command += " " + s.Argv[2]
	}
	return command
}

// katoClaimedSuccess reports whether kato, the cluster's administration tool, ran in a plan and claimed success every time.
// Each of its steps must have ended with status 0 and without a word of failure.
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

// LogProbes returns the step that reads the log of the first role that didn't come up after a run, or none if no role is known to be down.
// If the run's results include that step, the verdict quotes the log's last error.
func LogProbes(v model.Verdict, c model.Cluster) []model.Step {
	role, isDown := firstRoleDown(v.Found.Misses)
	if !isDown {
		return nil
	}

	logName := role.Role
	// No process is named after these two roles, so supervisord's own log is read.
	if role.Role == "base" || role.Role == "primary" {
		logName = "supervisord"
	}

	const lineCount = "200"
	tail := probe.LogTailScript.Command(logName, lineCount)
	return []model.Step{probeFailedRoleLog.Probe(c.StepNode(role.Node), tail).Tolerated().WithLimit(probe.SupervisedLimit)}
}

// firstRoleDown returns the first role that should run after a change, and is known not to. The bool is false if there is none.
// misses lists where the cluster differs from the state that the change was to bring about.
func firstRoleDown(misses []state.Miss) (model.RoleOnNode, bool) {
	for _, miss := range misses {
		subject := miss.Desired.Subject
		shouldRun := subject.Kind == model.SubjectRole && miss.Desired.Value == "running"
		// A role has no value if it couldn't be read.
		isKnownToBeDown := !slices.Contains([]string{"", Unreachable, RoleAbsent}, miss.Found.Value)
		if shouldRun && isKnownToBeDown {
			return model.RoleOnNode{Role: subject.Name, Node: subject.Node}, true
		}
	}
	return model.RoleOnNode{}, false
}

// lastLogError quotes the last error in the log of the first role that didn't come up. It returns "" if there is none, or no log was read.
func lastLogError(rs model.Results, misses []state.Miss) string {
	role, isDown := firstRoleDown(misses)
	log, _ := rs.Of(probeFailedRoleLog, model.AnyNode)
	if !isDown || !log.OK() {
		return ""
	}

	lastError := kato.LastError(log.Output)
	if lastError == "" {
		return ""
	}
	return "Last error in " + role.Role + "'s log: " + lastError
}
