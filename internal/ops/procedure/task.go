package procedure

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// FillExpect returns the expectation with the placeholders of one of alsbot's own procedures filled in.
func FillExpect(e model.Expect, values model.Placeholders) *model.Expect {
	literal := model.Placeholders{}
	for name, all := range values {
		literal[name] = []string{regexp.QuoteMeta(strings.Join(all, " "))}
	}

	e.Match = literal.Fill(e.Match)
	e.Else = values.Fill(e.Else)
	e.Also = slices.Clone(e.Also)
	for i, also := range e.Also {
		e.Also[i] = *FillExpect(also, values)
	}

	return &e
}

// placeholders returns the values of a request's placeholders. Before the checks have run, rs is nil.
func (p Procedure) placeholders(r model.Request, c model.Cluster, rs model.Results) (model.Placeholders, error) {
	values := model.Placeholders{}
	for i, param := range p.Params {
		values["{"+param.Name+"}"] = []string{r.Arg(i)}
	}

	values["{RUN}"] = []string{c.Run}
	values["{CLUSTER}"] = []string{c.Name}
	if p.Words == nil {
		return values, nil
	}

	own, err := p.Words(r, c, rs)
	maps.Copy(values, own)
	return values, err
}

// steps returns the steps of tasks, node by node. part begins their keys.
func (p Procedure) steps(part string, tasks []model.Task, c model.Cluster, values model.Placeholders) ([]model.Step, error) {
	steps, err := tasksOn(c, part, tasks, values)
	for i := range steps {
		if part != "step" { // Checks and verifications only read. Their failure must not stop the run: the plan or the verdict reports it.
			steps[i].Tolerate, steps[i].Repeatable = true, true
		}
		// Only some people may request this read, so the text of a failure must not quote its output.
		if e := steps[i].Expect; e != nil && len(p.Who) > 0 && p.Effect == model.Read {
			steps[i].Expect = &model.Expect{Exit: e.Exit, Match: e.Match, Private: true}
		}
	}

	return steps, err
}

// taskKey returns the key of a task's steps. A task that is both a check and a verification gets a different key for each use.
func taskKey(t model.Task, part string) string {
	if t.Key != "" && part == "verify" {
		return t.Key + "-after"
	}
	return cmp.Or(t.Key, part+":"+t.Name)
}

// tasksOn returns one step for each task and node, with the placeholders filled in.
func tasksOn(c model.Cluster, part string, tasks []model.Task, values model.Placeholders) ([]model.Step, error) {
	var out []model.Step
	for _, t := range tasks {
		var nodes []string
		for _, on := range values.Expand(t.On) {
			some, err := taskNodes(c, on)
			if err != nil {
				return nil, err
			}
			nodes = append(nodes, some...)
		}

		var argv []string
		for _, word := range t.Run {
			argv = append(argv, values.Expand(word)...)
		}

		for _, node := range nodes {
			s := model.StepID{Key: taskKey(t, part), Label: t.Name}.Step(node, argv)
			s.Expect = &t.Expect
			s.Limit = t.Limit
			s.Always = t.Always
			s.Tolerate = t.Tolerate
			s.Secret = t.Secret
			if t.Key != "" {
				s.Expect = FillExpect(t.Expect, values)
			} else if part != "check" && part != "verify" { // alsbot's own tasks have keys, and only their verdict reads Expect.
				s = roll.WithConduct(s, t)
			}

			out = append(out, s)
			if t.Produces != "" {
				out = append(out, readingStep(t, s, values.Fill(t.Produces)))
			}
		}
	}

	return out, nil
}

// taskNodes returns the nodes that core, all, role:NAME or an IP stands for, as
// steps name them.
func taskNodes(c model.Cluster, on string) ([]string, error) {
	if c.IsHosts() {
		return hostsOf(c, on)
	}

	var nodes []string
	role, byRole := strings.CutPrefix(on, "role:")
	if on == model.Core {
		return []string{model.Core}, nil
	}

	// With no node named, this only refuses a cluster whose list of nodes is unknown.
	if err := c.RequireListedNode(""); err != nil {
		return nil, err
	}

	switch {
	case on == "all":
		for _, ip := range c.NodeNames() {
			nodes = append(nodes, c.StepNode(ip))
		}
	case byRole:
		for _, n := range c.NodesWith(role) {
			nodes = append(nodes, c.StepNode(n.IP))
		}
	default:
		if err := c.RequireNode(on); err != nil {
			return nil, err
		}
		nodes = []string{c.StepNode(on)}
	}

	if len(nodes) == 0 {
		return nil, model.Refuse(model.Advise("To see the roles of each node, type %s.", c.Command("nodes")),
			"no node of @%s has the role %s", c.Name, role)
	}
	return nodes, nil
}
