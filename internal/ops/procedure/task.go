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

// FillExpect returns a copy of e, which says how a command of a built-in procedure must end, with placeholders such as {PATH} filled in.
// Match is a regular expression, so the values are quoted there. Else is the message for a failure, and Also contains further expectations.
func FillExpect(e model.Expect, values model.Placeholders) *model.Expect {
	quoted := model.Placeholders{}
	for name, words := range values {
		quoted[name] = []string{regexp.QuoteMeta(strings.Join(words, " "))}
	}

	e.Match = quoted.Fill(e.Match)
	e.Else = values.Fill(e.Else)
	e.Also = slices.Clone(e.Also)
	for i, also := range e.Also {
		e.Also[i] = *FillExpect(also, values)
	}

	return &e
}

// placeholders returns the values that a procedure's commands can use: the request's arguments, such as {PATH}, and {RUN} and {CLUSTER}.
// A built-in procedure adds more with p.Words, which may need rs, the results of the checks. Before the checks have run, rs is nil.
// If p.Words refuses the request, its error is returned together with the values that are known.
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

	further, err := p.Words(r, c, rs)
	maps.Copy(values, further)
	return values, err
}

// steps turns some of the procedure's tasks into the steps of a plan, one for each task and node. part is "check", "step" or "verify".
// It says what the tasks are for, and begins the keys of the steps.
func (p Procedure) steps(part string, tasks []model.Task, c model.Cluster, values model.Placeholders) ([]model.Step, error) {
	steps, err := tasksOn(c, part, tasks, values)
	if err != nil {
		return nil, err
	}

	isRestrictedRead := len(p.Who) > 0 && p.Effect == model.Read
	for i := range steps {
		// Checks and verifications only read. Their failure must not stop the run: the plan or the verdict reports it.
		if part != "step" {
			steps[i].Tolerate, steps[i].Repeatable = true, true
		}

		// Who lists the only people who may request this procedure and read its output,
		// so the text of a failure must not quote that output.
		if expect := steps[i].Expect; expect != nil && isRestrictedRead {
			steps[i].Expect = &model.Expect{Exit: expect.Exit, Match: expect.Match, Private: true}
		}
	}

	return steps, nil
}

// taskKey returns the key of a task's steps. part says what the task is for, such as "check" or "verify". A task that is both a check
// and a verification gets a different key for each use.
func taskKey(t model.Task, part string) string {
	if t.Key != "" && part == "verify" {
		return t.Key + "-after"
	}
	return cmp.Or(t.Key, part+":"+t.Name)
}

// tasksOn returns one step for each task and node, with the placeholders filled in. A step that produces a file is followed by a step
// that reads the file. part says what the tasks are for, such as "check", "step" or "verify".
func tasksOn(c model.Cluster, part string, tasks []model.Task, values model.Placeholders) ([]model.Step, error) {
	var steps []model.Step
	for _, t := range tasks {
		var nodes []string
		for _, on := range values.Expand(t.On) {
			matching, err := taskNodes(c, on)
			if err != nil {
				return nil, err
			}
			nodes = append(nodes, matching...)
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

			// Only the tasks of alsbot's own procedures have keys, and their Expect has placeholders that only the verdict reads.
			// A step of the config may also reboot its node, or be repeated until it ends as expected, which WithConduct sets up.
			isBuiltIn := t.Key != ""
			onlyReads := part == "check" || part == "verify"
			if isBuiltIn {
				s.Expect = FillExpect(t.Expect, values)
			} else if !onlyReads {
				s = roll.WithConduct(s, t)
			}

			steps = append(steps, s)
			if t.Produces != "" {
				steps = append(steps, readingStep(t, s, values.Fill(t.Produces)))
			}
		}
	}

	return steps, nil
}

// taskNodes returns the nodes that a task's `on` stands for, as steps name them. on is "core", "all", "role:NAME" or a single node.
func taskNodes(c model.Cluster, on string) ([]string, error) {
	if c.IsHosts() {
		return hostsOf(c, on)
	}
	if on == model.Core {
		return []string{model.Core}, nil
	}

	// With no node named, this only refuses a cluster whose list of nodes is unknown.
	if err := c.RequireListedNode(""); err != nil {
		return nil, err
	}

	var nodes []string
	role, byRole := strings.CutPrefix(on, "role:")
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
