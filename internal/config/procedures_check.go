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
	onForm        = form(`^(core|all|role:[a-z0-9][a-z0-9_-]{0,63})$`)
	// placeholderForm matches {NAME} and ${NAME}. Its groups are the dollar sign and the name.
	placeholderForm = form(`(\$?)\{([A-Z][A-Z0-9_]*)\}`)
)

// paramKinds are the kinds that a procedure's param may have: the catalogue's kinds of values, and one_of and backup.
var paramKinds = []string{"name", "role", "ip", "path", "archive", "version", "seconds", kindOneOf, kindBackup}

const (
	kindOneOf  = "one_of"
	kindBackup = "backup"
)

// builtinPlaceholders are the names that {NAME} may have besides those of a procedure's params.
var builtinPlaceholders = []string{"RUN", "CLUSTER"}

// checkProcedures checks the list `procedures`, whose entries are commands that the config defines, each with its params and steps.
func (r *report) checkProcedures(c *Config) {
	hosts := c.allHostNames()
	for i, proc := range c.Procedures {
		key := at("procedures", i)
		r.match(key+".name", proc.Name, procedureForm, "isn't a command: use one to four words of lower-case letters, digits and -")
		r.unique(key+".name", "procedures", proc.Name)
		r.required(key+".summary", proc.Summary)
		r.oneOf(key+".effect", proc.Effect, "read", "change", "restart", "destroy")
		if proc.Parallel && proc.Effect != "read" {
			r.add(key+".parallel",
				"is only for procedures with the effect read, because a change must stop at the first node that fails: remove it")
		}

		r.checkClusterList(c, key+".clusters", proc.Clusters)
		r.checkMemberIDs(key+".who", proc.Who)
		params := r.checkParams(key+".params", proc.Params)
		r.checkBackupParam(key, proc)
		if len(proc.Steps) == 0 {
			r.add(key+".steps", "is required: a procedure needs at least one step")
		}

		r.checkRolling(key, proc)
		commands := commandChecker{report: r, params: params, hosts: hosts}
		commands.checkProcedure(key, proc)
		r.checkFit(c, key, proc)
	}
}

// checkProcedure checks the commands of the procedure at key: its checks, its steps and its verifications.
func (c *commandChecker) checkProcedure(key string, proc Procedure) {
	for i, check := range proc.Checks {
		checkKey := at(key+".checks", i)
		c.check(checkKey, key+".checks", check.Name, check.On, check.Run)
		c.checkExpect(checkKey, check.Expect)
		c.oneOf(checkKey+".level", check.Level, "stop", "warn")
	}

	for i, step := range proc.Steps {
		stepKey := at(key+".steps", i)
		c.checkStep(stepKey, key+".steps", step, proc.Effect)
		if step.Secret != "" && proc.Effect == "read" {
			c.add(stepKey+".secret", "can't be sent: the steps of a procedure that only reads have no stdin")
		}
	}

	for i, verification := range proc.Verify {
		verifyKey := at(key+".verify", i)
		c.check(verifyKey, key+".verify", verification.Name, verification.On, verification.Run)
		c.checkExpect(verifyKey, verification.Expect)
	}
}

// checkStep checks the step at key of a procedure or a hook that has the given effect. The step's name must be unique in list.
func (c *commandChecker) checkStep(key, list string, step Step, effect string) {
	c.check(key, list, step.Name, step.On, step.Run)
	c.checkProduces(key, step, effect)
	c.checkExpect(key, step.Expect)
	c.checkPatience(key, step)
	c.refuseFor(key, step)
}

// checkHooks checks the list `hooks`, whose entries add steps before and after one of alsbot's commands.
func (r *report) checkHooks(c *Config) {
	commands := commandChecker{report: r, hosts: c.allHostNames()}
	for i, hook := range c.Hooks {
		key := at("hooks", i)
		r.required(key+".around", hook.Around)
		r.oneOf(key+".on_failure", hook.OnFailure, HookStops, HookWarns)
		r.checkClusterList(c, key+".clusters", hook.Clusters)
		commands.checkHookSteps(key+".before", hook.Around, hook.Before)
		commands.checkHookSteps(key+".after", hook.Around, hook.After)
	}
}

// checkHookSteps checks the steps in the list at listKey, which run before or after the command that around names.
func (c *commandChecker) checkHookSteps(listKey, around string, steps []Step) {
	for i, step := range steps {
		key := at(listKey, i)

		// Secrets and results are found by name, so names must be unique among all hooks of one command.
		c.checkStep(key, "hooks around "+around, step, "change")
		if step.Reboots {
			c.add(key+".reboots", "can't be set in a hook: write a procedure with `roll: true`")
		}
	}
}

// checkParams checks the params of a procedure, which are in the list at listKey. It returns them by name.
func (r *report) checkParams(listKey string, params []Param) map[string]Param {
	byName := map[string]Param{}
	for i, param := range params {
		key := at(listKey, i)
		if _, isDuplicate := byName[param.Name]; isDuplicate || slices.Contains(builtinPlaceholders, param.Name) {
			r.add(key+".name", "%s is taken", shown(param.Name))
		}

		r.match(key+".name", param.Name, paramForm, "isn't a param's name: use capitals, digits and _")
		byName[param.Name] = param
		r.oneOf(key+".kind", param.Kind, paramKinds...)
		if (param.Kind == kindOneOf) != (len(param.Values) > 0) {
			r.add(key+".values", "goes with the kind one_of: set both or neither")
		}

		for k, value := range param.Values {
			r.match(at(key+".values", k), value, valueForm, "isn't a value: use letters, digits, dots, - and _")
		}

		r.checkRegexp(key+".pattern", param.Pattern)
	}

	return byName
}

func (r *report) checkRegexp(key, expr string) {
	if _, err := regexp.Compile(expr); err != nil {
		r.add(key, "%s isn't a regular expression: %v", shown(expr), err)
	}
}

// commandChecker checks the commands of a procedure, of the hooks, or of a roll.
type commandChecker struct {
	*report
	params map[string]Param
	hosts  []string // hosts contains the names of the plain hosts of all clusters.
	// forNode is true for the steps of a roll, in which {NODE} and {ADDRESS} stand for the node whose turn it is.
	forNode bool
}

// check checks the keys `name`, `on` and `run` of the command at key. The name must be unique in list.
func (c *commandChecker) check(key, list, name, on string, run []string) {
	c.match(key+".name", name, taskForm, "isn't a name: use up to 40 letters, digits, blanks, dots, - and _")
	c.unique(key+".name", list, name)
	c.checkOn(key+".on", on)
	if len(run) == 0 || run[0] == "" {
		c.add(key+".run", "is required: the command and its arguments, such as [pg_isready, -h, db1]")
		return
	}

	for i := range run {
		c.checkPlaceholders(at(key+".run", i), run, i)
	}

	if operator := shellOperator(run); operator != "" {
		c.warn(key+".run", "has %s, which only a shell understands, and no shell reads this command. "+
			"If you need one, write [sh, -c, 'THE WHOLE COMMAND']", shown(operator))
	}
}

// operatorForm matches the words with which a shell joins commands or redirects them, such as && and 2>/dev/null.
var operatorForm = form(`^(\|[|&]?|&&?|;|[0-9&]?>>?([^=\s]\S*)?|<{1,3}|</[^>\s]+)$`)

// shellOperator returns the first word of a command that is an operator of the shell, or "". run must not be empty.
func shellOperator(run []string) string {
	hasFindExec := slices.ContainsFunc(run, func(word string) bool { return word == "-exec" || word == "-execdir" })

	// A whole command line may stand in the place of the program's name.
	words := slices.Concat(strings.Fields(run[0]), run[1:])
	for _, word := range words {
		if word == ";" && hasFindExec { // The semicolon ends the option -exec of find, and needs no shell.
			continue
		}
		if operatorForm().MatchString(word) {
			return word
		}
	}

	return ""
}

// checkProduces checks a step's key `produces`, which names the backup file that the step makes. effect says what the step's procedure
// does, such as read. Two runs must not make the same file, because the later run would replace the backup of the earlier run.
func (c *commandChecker) checkProduces(key string, s Step, effect string) {
	key += ".produces"
	if s.Produces == "" {
		return
	}

	// The path is checked as if it were the first argument of a command, where placeholders are allowed.
	c.checkPlaceholders(key, []string{"", s.Produces}, 1)
	switch {
	case effect == "read":
		c.add(key, "can't be set: a procedure that only reads makes no file")
	case !strings.HasPrefix(s.Produces, "/") || filepath.Clean(s.Produces) != s.Produces:
		c.add(key, "%s isn't a clean absolute path", shown(s.Produces))
	case !strings.Contains(s.Produces, "{RUN}"):
		c.add(key, "%s needs {RUN} in it, or each run would replace the file of the one before", shown(s.Produces))
	}
}

// shells take a script as the argument behind -c.
var shells = []string{"sh", "bash", "dash", "ksh", "zsh"}

// checkPlaceholders checks the {NAME} placeholders in run[i], which is the word of a command at key. Each name must be known, and no
// param may reach the text of a shell script.
func (c *commandChecker) checkPlaceholders(key string, run []string, i int) {
	isScript := isShellScript(run, i)
	for _, match := range placeholderForm().FindAllStringSubmatch(run[i], -1) {
		placeholder, name := match[0], match[2]
		hasDollar := match[1] != ""

		_, isDeclared := c.params[name]
		// In the steps that surround the work on one node, such as drain, these two names stand for that node.
		namesNode := name == "NODE" || name == "ADDRESS"
		isNodeParam := c.forNode && namesNode && !hasDollar
		isParam := isDeclared || isNodeParam
		known := isParam || slices.Contains(builtinPlaceholders, name)

		switch {
		case !known && isScript && hasDollar: // The name is a shell variable, not a parameter.
		case !known:
			names := append(slices.Sorted(maps.Keys(c.params)), builtinPlaceholders...)
			c.add(key, "{%s} isn't a param%s", name, suggest(name, names))
		case i == 0:
			c.add(key, "%s can't be the command itself: write the command's name", placeholder)
		case isScript && (isParam || hasDollar):
			c.add(key,
				"%s can't be part of a script, where a shell would read it: write [sh, -c, SCRIPT, name, \"{%s}\"], and \"$1\" in the script",
				placeholder, name)
		}
	}
}

// isShellScript reports whether run[i] is a script for a shell: it follows an option such as -c or -ec, and an earlier word is a shell.
func isShellScript(run []string, i int) bool {
	if i < 2 {
		return false
	}

	option := run[i-1]
	if !strings.HasPrefix(option, "-") || !strings.HasSuffix(option, "c") {
		return false
	}

	isShell := func(program string) bool { return slices.Contains(shells, filepath.Base(program)) }
	return slices.ContainsFunc(run[:i-1], isShell) // The shell may follow a wrapper such as sudo.
}

// checkOn checks the key `on`, which says where a command runs.
func (c *commandChecker) checkOn(key, on string) {
	if match := placeholderForm().FindStringSubmatch(on); match != nil {
		placeholder, name := match[0], match[2]
		param, known := c.params[name]
		isIPParam := known && param.Kind == "ip" && on == placeholder
		isRoleParam := known && param.Kind == "role" && on == "role:"+placeholder
		if !isIPParam && !isRoleParam {
			c.add(key, "%s isn't a place: write {PARAM} with a param of kind ip, or role:{PARAM} with one of kind role", shown(on))
		}
		return
	}

	_, err := netip.ParseAddr(on)
	isIP := err == nil
	switch {
	case isIP, onForm().MatchString(on), slices.Contains(c.hosts, on): // The value is valid.
	case len(c.hosts) > 0:
		c.add(key, "%s isn't a place%s: write all, role:NAME, or a host's name", shown(on), suggest(on, c.hosts))
	default:
		c.add(key, "%s isn't a place: write core, all, role:NAME, or a node's IP", shown(on))
	}
}

func (c *commandChecker) checkExpect(key string, e Expect) {
	if e.Exit < 0 || e.Exit > 255 {
		c.add(key+".expect.exit", "%d isn't an exit status: use 0 to 255", e.Exit)
	}
	c.checkRegexp(key+".expect.match", e.Match)
}
