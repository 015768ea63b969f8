package starter

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
)

// withScriptsOf gives a new plan the texts of alsbot's scripts with which its run has started. A run is planned again after its hooks,
// and an update of alsbot in the meantime is no change of the cluster.
func withScriptsOf(started, now model.Plan) model.Plan {
	now.Steps = withTextsOf(started.Steps, now.Steps)
	now.Health = withTextsOf(started.Health, now.Health)
	return now
}

func withTextsOf(started, now []model.Step) []model.Step {
	texts := map[use]string{}
	for _, s := range started {
		if text, isScript := s.Script(); isScript {
			texts[useOf(s)] = text
		}
	}

	now = slices.Clone(now)
	for i, s := range now {
		if !nodescript.IsOwn(s.Argv) {
			continue
		}
		if text, found := texts[useOf(s)]; found {
			now[i].Argv = slices.Clone(s.Argv)
			now[i].Argv[2] = text
		}
	}

	return now
}

// use identifies a script in a plan. It has the names of the options, because an earlier text may not know a new one.
type use struct{ step, node, script, options string }

func useOf(s model.Step) use {
	u := use{step: s.ResultKey(), node: s.Node, script: s.Argv[3]}
	for _, arg := range s.Argv[4:] {
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "--") {
			u.options += name
		}
	}
	return u
}
