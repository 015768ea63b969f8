package config

import (
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	procedureForm = form(`^[a-z][a-z0-9-]{0,31}( [a-z0-9][a-z0-9-]{0,31}){0,3}$`)
	paramForm     = form(`^[A-Z][A-Z0-9_]{0,31}$`)
	taskForm      = form(`^[A-Za-z0-9][A-Za-z0-9 ._-]{0,39}$`)
	valueForm     = form(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	placeForm     = form(`^(core|all|role:[a-z0-9][a-z0-9_-]{0,63})$`)
	insertForm    = form(`(\$?)\{([A-Z][A-Z0-9_]*)\}`)
)

// kinds are the catalogue's kinds of values, one_of and backup.
var kinds = []string{"name", "role", "ip", "path", "archive", "version", "seconds", kindOneOf, kindBackup}

const (
	kindOneOf  = "one_of"
	kindBackup = "backup"
)

// inserts are what {…} may stand for besides a procedure's params.
var inserts = []string{"RUN", "CLUSTER"}

func (r *report) checkProcedures(c *Config) {
	hosts := c.allHostNames()
	for i, proc := range c.Procedures {
		p := at("procedures", i)
		r.match(p+".name", proc.Name, procedureForm, "isn't a command: use one to four words of lower-case letters, digits and -")
		r.unique(p+".name", "procedures", proc.Name)
		r.required(p+".summary", proc.Summary)
		r.oneOf(p+".effect", proc.Effect, "read", "change", "restart", "destroy")
		if proc.Parallel && proc.Effect != "read" {
			r.add(p+".parallel", "is only for procedures with the effect read, because a change must stop at the first node that fails: remove it")
		}

		r.checkClusterList(c, p+".clusters", proc.Clusters)
		r.checkMemberIDs(p+".who", proc.Who)
		known := r.checkParams(p+".params", proc.Params)
		r.checkBackupParam(p, proc)
		if len(proc.Steps) == 0 {
			r.add(p+".steps", "is required: a procedure needs at least one step")
		}

		r.checkRolling(p, proc)
		tasks := tasks{report: r, params: known, hosts: hosts}
		for k, t := range proc.Checks {
			tasks.check(at(p+".checks", k), p+".checks", t.Name, t.On, t.Run)
			tasks.expect(at(p+".checks", k), t.Expect)
			r.oneOf(at(p+".checks", k)+".level", t.Level, "stop", "warn")
		}

		for k, t := range proc.Steps {
			tasks.check(at(p+".steps", k), p+".steps", t.Name, t.On, t.Run)
			tasks.produces(at(p+".steps", k), t, proc.Effect)
			tasks.expect(at(p+".steps", k), t.Expect)
			r.checkPatience(at(p+".steps", k), t)
			r.refuseFor(at(p+".steps", k), t)
			if t.Secret != "" && proc.Effect == "read" {
				r.add(at(p+".steps", k)+".secret", "can't be sent: the steps of a procedure that only reads have no stdin")
			}
		}

		for k, t := range proc.Verify {
			tasks.check(at(p+".verify", k), p+".verify", t.Name, t.On, t.Run)
			tasks.expect(at(p+".verify", k), t.Expect)
		}

		r.checkFit(c, p, proc)
	}
}

func (r *report) checkHooks(c *Config) {
	tasks := tasks{report: r, hosts: c.allHostNames()}
	for i, h := range c.Hooks {
		p := at("hooks", i)
		r.required(p+".around", h.Around)
		r.oneOf(p+".on_failure", h.OnFailure, HookStops, HookWarns)
		r.checkClusterList(c, p+".clusters", h.Clusters)
		check := func(list string, steps []Step) {
			for k, t := range steps {
				// Secrets and results are found by name, so names must be unique among all hooks of one command.
				tasks.check(at(list, k), "hooks around "+h.Around, t.Name, t.On, t.Run)
				tasks.produces(at(list, k), t, "change")
				tasks.expect(at(list, k), t.Expect)
				r.checkPatience(at(list, k), t)
				r.refuseFor(at(list, k), t)
				if t.Reboots {
					r.add(at(list, k)+".reboots", "can't be set in a hook: write a procedure with `roll: true`")
				}
			}
		}

		check(p+".before", h.Before)
		check(p+".after", h.After)
	}
}

// checkParams returns the params by name.
func (r *report) checkParams(p string, params []Param) map[string]Param {
	known := map[string]Param{}
	for i, param := range params {
		p := at(p, i)
		if _, twice := known[param.Name]; twice || slices.Contains(inserts, param.Name) {
			r.add(p+".name", "%s is taken", shown(param.Name))
		}

		r.match(p+".name", param.Name, paramForm, "isn't a param's name: use capitals, digits and _")
		known[param.Name] = param
		r.oneOf(p+".kind", param.Kind, kinds...)
		if (param.Kind == kindOneOf) != (len(param.Values) > 0) {
			r.add(p+".values", "goes with the kind one_of: set both or neither")
		}

		for k, v := range param.Values {
			r.match(at(p+".values", k), v, valueForm, "isn't a value: use letters, digits, dots, - and _")
		}

		r.pattern(p+".pattern", param.Pattern)
	}

	return known
}

func (r *report) pattern(p, expr string) {
	if _, err := regexp.Compile(expr); err != nil {
		r.add(p, "%s isn't a regular expression: %v", shown(expr), err)
	}
}

// tasks checks the commands of one procedure.
type tasks struct {
	*report
	params map[string]Param
	hosts  []string // hosts has the names of the plain hosts of all clusters.
	// forNode is true for the steps of a roll, in which {NODE} and {ADDRESS} stand for the node whose turn it is.
	forNode bool
}

// check checks the name, the `on` and the words of one command. The name must be unique in list.
func (t *tasks) check(p, list, name, on string, run []string) {
	t.match(p+".name", name, taskForm, "isn't a name: use up to 40 letters, digits, blanks, dots, - and _")
	t.unique(p+".name", list, name)
	t.place(p+".on", on)
	if len(run) == 0 || run[0] == "" {
		t.add(p+".run", "is required: the command and its arguments, such as [pg_isready, -h, db1]")
		return
	}

	for i, word := range run {
		t.word(at(p+".run", i), run, i, word)
	}

	if operator := shellOperator(run); operator != "" {
		t.warn(p+".run", "has %s, which only a shell understands, and no shell reads this command. "+
			"If you need one, write [sh, -c, 'THE WHOLE COMMAND']", shown(operator))
	}
}

// operatorForm matches the words with which a shell joins commands or redirects them, such as && and 2>/dev/null.
var operatorForm = form(`^(\|[|&]?|&&?|;|[0-9&]?>>?([^=\s]\S*)?|<{1,3}|</[^>\s]+)$`)

// shellOperator returns the first word of a command that is an operator of the shell, or "".
func shellOperator(run []string) string {
	endsWithSemicolon := slices.ContainsFunc(run, func(word string) bool { return word == "-exec" || word == "-execdir" })
	// A whole command line may stand in the place of the program's name.
	for _, word := range slices.Concat(strings.Fields(run[0]), run[1:]) {
		if word == ";" && endsWithSemicolon { // find takes this word itself.
			continue
		}
		if operatorForm().MatchString(word) {
			return word
		}
	}

	return ""
}

// produces checks the file that a step makes. Two runs must not make the same one: the
// later would replace the backup of the earlier.
func (t *tasks) produces(p string, s Step, effect string) {
	p += ".produces"
	if s.Produces == "" {
		return
	}

	// The path is checked as if it were the first argument of a command, where placeholders are allowed.
	t.word(p, []string{"", s.Produces}, 1, s.Produces)
	switch {
	case effect == "read":
		t.add(p, "can't be set: a procedure that only reads makes no file")
	case !strings.HasPrefix(s.Produces, "/") || filepath.Clean(s.Produces) != s.Produces:
		t.add(p, "%s isn't a clean absolute path", shown(s.Produces))
	case !strings.Contains(s.Produces, "{RUN}"):
		t.add(p, "%s needs {RUN} in it, or each run would replace the file of the one before", shown(s.Produces))
	}
}

// shells take a script as the argument behind -c.
var shells = []string{"sh", "bash", "dash", "ksh", "zsh"}

// word checks the {NAME} placeholders in word i of a command. Each must be known, and no param may reach the text of a shell script.
func (t *tasks) word(p string, run []string, i int, word string) {
	isShell := func(program string) bool { return slices.Contains(shells, filepath.Base(program)) }
	afterDashC := i > 1 && strings.HasPrefix(run[i-1], "-") && strings.HasSuffix(run[i-1], "c")
	isScript := afterDashC && slices.ContainsFunc(run[:i-1], isShell) // The shell may follow a wrapper such as sudo.
	for _, m := range insertForm().FindAllStringSubmatch(word, -1) {
		name := m[2]
		hasDollar := m[1] != ""
		_, isParam := t.params[name]
		isParam = isParam || t.forNode && !hasDollar && (name == "NODE" || name == "ADDRESS")
		known := isParam || slices.Contains(inserts, name)

		switch {
		case !known && isScript && hasDollar: // The name is a shell variable, not a parameter.
		case !known:
			t.add(p, "{%s} isn't a param%s", name, suggest(name, append(slices.Sorted(maps.Keys(t.params)), inserts...)))
		case i == 0:
			t.add(p, "%s can't be the command itself: write the command's name", m[0])
		case isScript && (isParam || hasDollar):
			t.add(p, "%s can't be part of a script, where a shell would read it: write [sh, -c, SCRIPT, name, \"{%s}\"], and \"$1\" in the script", m[0], name)
		}
	}
}

// place checks where a command runs.
func (t *tasks) place(p, on string) {
	// In a placeholder such as {NODE}, m[0] is the whole placeholder, and m[2] is the param's name.
	if m := insertForm().FindStringSubmatch(on); m != nil {
		param, known := t.params[m[2]]
		switch {
		case known && param.Kind == "ip" && on == m[0]:
		case known && param.Kind == "role" && on == "role:"+m[0]:
		default:
			t.add(p, "%s isn't a place: write {PARAM} with a param of kind ip, or role:{PARAM} with one of kind role", shown(on))
		}
		return
	}

	switch _, err := netip.ParseAddr(on); {
	case err == nil, placeForm().MatchString(on), slices.Contains(t.hosts, on):
	case len(t.hosts) > 0:
		t.add(p, "%s isn't a place%s: write all, role:NAME, or a host's name", shown(on), suggest(on, t.hosts))
	default:
		t.add(p, "%s isn't a place: write core, all, role:NAME, or a node's IP", shown(on))
	}
}

func (t *tasks) expect(p string, e Expect) {
	if e.Exit < 0 || e.Exit > 255 {
		t.add(p+".expect.exit", "%d isn't an exit status: use 0 to 255", e.Exit)
	}
	t.pattern(p+".expect.match", e.Match)
}
