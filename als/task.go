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
type Task struct {
	Name string // unique among the tasks beside it
	// Key is that of its steps; "" is made of Name. Checks with the same key read one answer.
	Key string `json:",omitempty"`
	// On is core, all, role:NAME or an IP.
	On     string
	Run    []string
	Expect Expect
	Limit  time.Duration // 0 is the default of Step.Limit

	Level    Level  // of the finding of a check that isn't met
	Why, Fix string // of that finding

	Always, Tolerate bool          // of a step: see Step
	Secret           string        // of a step: see Step
	Patience         time.Duration // of a verification: how long it is repeated until it is met
	Produces         string        // the file that it makes, which is a backup; "" is none
}

// Expect says how a command has to end.
type Expect struct {
	Exit  int    `json:"exit,omitempty"`
	Match string `json:"match,omitempty"` // a regular expression for a part of the output, where ^ and $ match at each line; "" is any output
	// Private is true if not everyone may see the output.
	Private bool `json:"private,omitempty"`
	// Else says what it means if this isn't met, and Fix what to do. In it {HERE} stands for the node and {key} for
	// what the command has printed as key=value. "" says what differs.
	Else string `json:"else,omitempty"`
	Fix  string `json:"fix,omitempty"`
	// Also has further expectations. Only the first that isn't met is told.
	Also []Expect `json:"also,omitempty"`
	// Then is the command to type once a verification is as expected.
	Then string `json:"then,omitempty"`
	// Counts is true of a step whose failure is the run's, though the steps after it still run.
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
		if reads := part != "step"; reads { // what can't be read is judged
			steps[i].Tolerate, steps[i].Repeatable = true, true
		}
		if e := steps[i].Expect; e != nil && len(p.Who) > 0 && p.Effect == Read {
			steps[i].Expect = &Expect{Exit: e.Exit, Match: e.Match, Private: true}
		}
	}
	return steps, err
}

// key returns the key of a task's steps. What verifies a procedure has another one than the same look before it.
func (t Task) key(part string) string {
	if t.Key != "" && part == "verify" {
		return t.Key + "-after"
	}
	return cmp.Or(t.Key, part+":"+t.Name)
}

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
