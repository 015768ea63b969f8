package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Call is one run of a program on the host whose files are below Root.
type Call struct {
	Root, Program  string
	Args, Env      []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	options  map[string][]string // options has the values of each given option. An option without a value has "".
	operands []string
}

// program is a simulated program.
type program struct {
	run func(*Call) error
	// options lists the options that the program accepts. A colon follows each option that takes a value.
	options  string
	operands int // operands is the largest number of other arguments.
}

func programs() map[string]program {
	return map[string]program{
		"pg_lsclusters": {(*Call).listClusters, "-h", 0},
		"initdb":        {(*Call).initdb, "-D: -A: -E: --locale: --no-sync", 0},
		"pg_ctl":        {(*Call).control, "-D: -l: -s -w -t: -o:", 1},
		"postgres":      {(*Call).showSetting, "-C: -c:", 0},
		"psql":          {(*Call).psql, "-X -A -t -q -w -b -1 -v: -f: -d:", 0},
		"pg_dump":       {(*Call).dump, "-w -F: -Z: -d: --lock-wait-timeout:", 0},
		"pg_dumpall":    {(*Call).dumpRoles, "-w --roles-only", 0},
		"pg_restore":    {(*Call).restore, "-w -v -e -l -C -s -L: -f: -d: --no-owner --no-tablespaces", 1},
	}
}

// Programs returns the names of the simulated programs.
func Programs() []string { return slices.Sorted(maps.Keys(programs())) }

// statusError ends a program that has already printed why it fails.
type statusError int

func (s statusError) Error() string { return fmt.Sprint("exit status ", int(s)) }

var errUnsimulated = errors.New("the simulated PostgreSQL can't do that")

// Run runs the program, and returns its exit status. A host without a server has none of the programs.
func (c *Call) Run() int {
	p, exists := programs()[c.Program]
	if !exists || !On(c.Root).has(contentsFile) {
		c.complain("%s: not found", c.Program)
		return 127
	}
	err := c.parse(p)
	if err == nil {
		err = p.run(c)
	}
	if status, printed := errors.AsType[statusError](err); printed || err == nil {
		return int(status)
	}
	c.complain("%s: error: %s", c.Program, err)
	return 1
}

// parse divides the arguments into options and operands, as getopt_long does.
func (c *Call) parse(p program) error {
	known := strings.Fields(p.options)
	c.options = map[string][]string{}
	for args := c.Args; len(args) > 0; {
		arg := args[0]
		args = args[1:]
		if len(arg) < 2 || arg[0] != '-' {
			c.operands = append(c.operands, arg)
			continue
		}
		name, value := arg[:2], arg[2:]
		if name == "--" {
			name, value, _ = strings.Cut(arg, "=")
		}
		switch takesValue := slices.Contains(known, name+":"); {
		case takesValue && value != "":
		case takesValue && len(args) > 0:
			value, args = args[0], args[1:]
		case !slices.Contains(known, name):
			return fmt.Errorf("%w: option %s", errUnsimulated, name)
		case value != "": // Several options share one dash.
			value, args = "", append([]string{"-" + value}, args...)
		}
		c.options[name] = append(c.options[name], value)
	}
	if len(c.operands) > p.operands {
		return fmt.Errorf("too many command-line arguments (first is %q)", c.operands[p.operands])
	}
	return nil
}

func (c *Call) has(option string) bool { return len(c.options[option]) > 0 }

func (c *Call) value(option string) string {
	if values := c.options[option]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

func (c *Call) getenv(name string) string {
	for _, variable := range c.Env {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}
	return ""
}

// say prints a line. A process whose reader is gone ends by a signal, so there is no error to handle.
func (c *Call) say(format string, args ...any) { _, _ = fmt.Fprintf(c.Stdout, format+"\n", args...) }

func (c *Call) complain(format string, args ...any) {
	_, _ = fmt.Fprintf(c.Stderr, format+"\n", args...)
}

// read returns the contents of a file. The names "" and "-" stand for the standard input.
func (c *Call) read(file string) ([]byte, error) {
	if file == "" || file == "-" {
		return io.ReadAll(c.Stdin)
	}
	return os.ReadFile(file)
}

// socketLink takes the place of the socket of a server that pg_ctl has started. It is a link to the server's data directory.
const socketLink = "sim.PGSQL.5432"

// connect calls use with a session on the server and the database that the environment names. Other clients wait meanwhile.
func (c *Call) connect(use func(*session) error) error {
	if cluster := c.getenv("PGCLUSTER"); cluster != "" && cluster != "15/main" {
		return fmt.Errorf("cluster %s does not exist", cluster)
	}
	server, sockets := On(c.Root), "/var/run/postgresql"
	if host := c.getenv("PGHOST"); host != "" {
		server, sockets = Server{filepath.Join(host, socketLink)}, host
	}
	refused := fmt.Sprintf("connection to server on socket %q failed", sockets+"/.s.PGSQL.5432")
	if !server.has(pidFile) {
		return fmt.Errorf("%s: No such file or directory", refused)
	}
	return server.locked(func(contents *Contents) error {
		s := &session{Contents: contents, call: c, server: server, name: cmp.Or(c.value("-d"), c.getenv("PGDATABASE"), superuser)}
		var err error
		if s.db, err = contents.database(s.name); err != nil {
			return fmt.Errorf("%s: FATAL:  %w", refused, err)
		}
		return use(s)
	})
}
