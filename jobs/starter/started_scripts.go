package starter

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
)

// withScriptsOf returns a new plan with the texts of alsbot's scripts that the started plan of its run contains. A run is planned again
// after its hooks, and an update of alsbot in the meantime is no change of the cluster.
func withScriptsOf(started, replanned model.Plan) model.Plan {
	replanned.Steps = withTextsOf(started.Steps, replanned.Steps)
	replanned.Health = withTextsOf(started.Health, replanned.Health)
	return replanned
}

// These are the positions in the argv of a step that runs a script.
const (
	scriptTextArg  = 2
	scriptNameArg  = 3
	firstScriptArg = 4
)

// withTextsOf returns a copy of the replanned steps. Each step that runs one of alsbot's scripts gets the script's text from the
// matching started step.
func withTextsOf(started, replanned []model.Step) []model.Step {
	texts := map[scriptUse]string{}
	for _, s := range started {
		if text, isScript := s.Script(); isScript {
			texts[scriptUseOf(s)] = text
		}
	}

	steps := slices.Clone(replanned)
	for i, s := range steps {
		if !nodescript.IsOwn(s.Argv) {
			continue
		}
		if text, found := texts[scriptUseOf(s)]; found {
			steps[i].Argv = slices.Clone(s.Argv)
			steps[i].Argv[scriptTextArg] = text
		}
	}

	return steps
}

// scriptUse identifies one use of a script in a plan. It includes the names of the options, because an earlier text of the script may
// not know a new option.
type scriptUse struct{ step, node, script, options string }

// scriptUseOf returns the identity of a step's script. The step must run a script.
func scriptUseOf(s model.Step) scriptUse {
	use := scriptUse{step: s.ResultKey(), node: s.Node, script: s.Argv[scriptNameArg]}
	for _, arg := range s.Argv[firstScriptArg:] {
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "--") {
			use.options += name
		}
	}
	return use
}
