package als

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
)

// Task is one command of a procedure or a hook, on one node or several. {PARAM}
// in On and Run stands for an argument, {RUN} for the run's ID and {CLUSTER} for
// the cluster's name.
//
// The names and the order of the fields are hashed into Operation.Definition. Changing them voids open requests.
type Task struct {
	Name string // Name must be unique within its list of tasks.
	// Key is the key of the task's steps. If it is empty, the key is made from Name. Checks with the same key run only once.
	Key string `json:",omitempty"`
	// On is core, all, role:NAME or an IP.
	On     string
	Run    []string
	Expect Expect
	Limit  time.Duration // 0 means the default of Step.Limit.

	// Level, Why and Fix apply only to a check. They go into the finding if the check fails.
	Level    Level
	Why, Fix string

	// Always, Tolerate and Secret apply only to a step, and mean the same as in Step.
	Always, Tolerate bool
	Secret           string
	// Patience applies only to a verification. It says how long alsbot repeats the verification until it is met.
	Patience time.Duration
	// Produces is the path of a file that the step makes, and that alsbot records as a backup. It may be empty.
	Produces string
}

// Expect says how a command has to end.
type Expect struct {
	Exit int `json:"exit,omitempty"`
	// Match is a regular expression that a part of the output must match. ^ and $ match at each line. "" accepts any output.
	Match string `json:"match,omitempty"`
	// Private is true if not everyone may see the output.
	Private bool `json:"private,omitempty"`
	// Else says what is wrong if the expectation isn't met, and Fix says what to do then. In Else, {HERE} stands for the node,
	// and {key} for what the command has printed as key=value. Without Else, alsbot reports the status or the pattern.
	Else string `json:"else,omitempty"`
	Fix  string `json:"fix,omitempty"`
	// Also has further expectations. alsbot reports only the first that isn't met.
	Also []Expect `json:"also,omitempty"`
	// Then is the command that people should type after the verification has succeeded.
	Then string `json:"then,omitempty"`
	// Counts makes the failure of a tolerated step a failure of the run. The steps after it still run.
	Counts bool `json:"counts,omitempty"`
}

// filled returns the expectation with the placeholders of one of alsbot's own procedures filled in.
func (e Expect) filled(w placeholders) *Expect {
	literal := placeholders{}
	for name, all := range w {
		literal[name] = []string{regexp.QuoteMeta(strings.Join(all, " "))}
	}
	e.Match, e.Else, e.Also = literal.fill(e.Match), w.fill(e.Else), slices.Clone(e.Also)
	for i, also := range e.Also {
		e.Also[i] = *also.filled(w)
	}
	return &e
}

func (e Expect) matches(out []byte) bool {
	pattern, err := regexp.Compile("(?m)" + e.Match)
	return err == nil && pattern.MatchString(strings.Join(kato.Lines(out), "\n"))
}

// placeholders are the words that {NAME} stands for in a task.
type placeholders map[string][]string

// in returns a word with its placeholders filled in. One that is nothing but a placeholder becomes all of its words.
func (w placeholders) in(word string) []string {
	if all, whole := w[word]; whole {
		return all
	}
	return []string{w.fill(word)}
}

func (w placeholders) fill(text string) string {
	var pairs []string
	for name, all := range w {
		pairs = append(pairs, name, strings.Join(all, " "))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// wordsFor returns what stands for the placeholders of a request. Before the checks, there are no results.
func (p Procedure) wordsFor(r Request, c Cluster, rs Results) (placeholders, error) {
	w := placeholders{}
	for i, param := range p.Params {
		w["{"+param.Name+"}"] = []string{r.Arg(i)}
	}
	w["{RUN}"], w["{CLUSTER}"] = []string{c.Run}, []string{c.Name}
	if p.Words == nil {
		return w, nil
	}
	own, err := p.Words(r, c, rs)
	maps.Copy(w, own)
	return w, err
}

// steps returns the steps of tasks, node by node. part begins their keys.
func (p Procedure) steps(part string, tasks []Task, c Cluster, w placeholders) ([]Step, error) {
	steps, err := tasksOn(c, part, tasks, w)
	for i := range steps {
		if reads := part != "step"; reads { // A failed read must not stop the run: the plan or the verdict reports it.
			steps[i].Tolerate, steps[i].Repeatable = true, true
		}
		if e := steps[i].Expect; e != nil && len(p.Who) > 0 && p.Effect == Read {
			steps[i].Expect = &Expect{Exit: e.Exit, Match: e.Match, Private: true}
		}
	}
	return steps, err
}

// key returns the key of a task's steps. A task that is both a check and a verification gets a different key for each use.
func (t Task) key(part string) string {
	if t.Key != "" && part == "verify" {
		return t.Key + "-after"
	}
	return cmp.Or(t.Key, part+":"+t.Name)
}

// tasksOn returns one step for each task and node, with the placeholders filled in.
func tasksOn(c Cluster, part string, tasks []Task, w placeholders) ([]Step, error) {
	var out []Step
	for _, t := range tasks {
		var nodes []string
		for _, on := range w.in(t.On) {
			some, err := taskNodes(c, on)
			if err != nil {
				return nil, err
			}
			nodes = append(nodes, some...)
		}
		var argv []string
		for _, word := range t.Run {
			argv = append(argv, w.in(word)...)
		}
		for _, node := range nodes {
			s := stepID{t.key(part), t.Name}.on(node, argv)
			s.Expect, s.Limit, s.Always, s.Tolerate, s.Secret = &t.Expect, t.Limit, t.Always, t.Tolerate, t.Secret
			if t.Key != "" {
				s.Expect = t.Expect.filled(w)
			}
			out = append(out, s)
			if t.Produces != "" {
				out = append(out, t.reading(s, w.fill(t.Produces)))
			}
		}
	}
	return out, nil
}

// taskNodes returns the nodes that core, all, role:NAME or an IP stands for, as
// steps name them.
func taskNodes(c Cluster, on string) ([]string, error) {
	var nodes []string
	role, byRole := strings.CutPrefix(on, "role:")
	if on == Core {
		return []string{Core}, nil
	}
	if err := c.reaches(""); err != nil {
		return nil, err
	}
	switch {
	case on == "all":
		for _, ip := range c.ips() {
			nodes = append(nodes, c.at(ip))
		}
	case byRole:
		for _, n := range c.NodesWith(role) {
			nodes = append(nodes, c.at(n.IP))
		}
	default:
		if err := c.hasNode(on); err != nil {
			return nil, err
		}
		nodes = []string{c.at(on)}
	}
	if len(nodes) == 0 {
		return nil, refuse(Advise("To see the roles of each node, type %s.", c.command("nodes")), "no node of @%s has the role %s", c.Name, role)
	}
	return nodes, nil
}
