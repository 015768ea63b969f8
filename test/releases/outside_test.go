package releases

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/builtin"
	"alsbot/sim/sweep"
)

// facts are what the documents of a release offer to people and programs, one a line.
type facts map[string]bool

func (f facts) add(format string, args ...any) { f[fmt.Sprintf(format, args...)] = true }

// The commands, flags, metrics and checks of the last release are still there.
func TestOutsideStays(t *testing.T) {
	sweep.Slow(t)
	s := play(t, lastRelease)
	s.start()
	now := s.outside()

	// A command may have flags that it takes only on plain hosts.
	for _, catalogue := range []model.Catalogue{builtin.Operations, builtin.Operations.For(model.HostsCluster)} {
		for _, op := range catalogue {
			help, err := grammar.Help(catalogue, op.Name)
			s.check(err)
			now.catalogue(op.Name, help)
		}
	}

	manifest, _ := s.cli("manifest")
	now.installed([]byte(text(t, "../../deploy/alsbot.service")), []byte(manifest))

	for _, fact := range lines(t, filepath.Join(lastRelease, "outside.txt")) {
		if !now[fact] && !s.accepts(fact) {
			t.Errorf("no longer so: %s", fact)
		}
	}
}

// outside looks at the program and its running bot as others see them.
func (s *stage) outside() facts {
	f := facts{}
	s.commands(f)
	s.plugin(f)
	s.statuses(f)
	s.metrics(f) // some are there once a run has ended
	return f
}

// statuses adds what scripts and systemd read: how the program ends.
func (s *stage) statuses(f facts) {
	damaged := s.path("damaged.yaml")
	config, err := os.ReadFile(s.Config)
	s.check(err)
	s.check(os.WriteFile(damaged, []byte(strings.NewReplacer("alsbot.db", "damaged.db", "alsbot.sock", "damaged.sock").Replace(string(config))), 0o600))
	s.check(os.WriteFile(s.path("damaged.db"), []byte(strings.Repeat("no store", 8<<10)), 0o600))
	for _, args := range [][]string{
		{"version"}, {"runs"}, {"runs", "--nonsense"}, {"nonsense"}, {"output", "nonsense"}, {"do", "nonsense"}, {"do", "version @prod"},
		{"serve"}, {"serve", "--config", damaged}, {"serve", "--config", s.path("none.yaml")},
	} {
		cmd := s.command(args...)
		if !slices.Contains(args, "--config") {
			cmd.Args = append(cmd.Args, "--config", s.Config)
		}
		_ = cmd.Run() // the status is what counts
		f.add("exit %s: %d", strings.Join(args, " "), cmd.ProcessState.ExitCode())
	}
}

// installed adds what the unit and the app's manifest hold that others refer to.
func (f facts) installed(unit, manifest []byte) {
	for _, line := range regexp.MustCompile(`(?m)^(User|EnvironmentFile|\w+Directory)=.*`).FindAll(unit, -1) {
		f.add("unit %s", line)
	}
	for _, start := range regexp.MustCompile(`(?m)^ExecStart=\S+(.*)`).FindAllSubmatch(unit, -1) {
		for _, word := range strings.Fields(string(start[1])) {
			f.add("unit starts with %s", word)
		}
	}
	for _, m := range regexp.MustCompile(`"?callback_id"?: "?([\w-]+)`).FindAllSubmatch(manifest, -1) {
		f.add("shortcut %s", m[1])
	}
}

// accepts reports whether the program still takes a flag that its help no longer shows.
func (s *stage) accepts(fact string) bool {
	m := regexp.MustCompile(`^command alsbot (.*?) ?(?:-\w, )?(--[\w-]+) value=(true|false)$`).FindStringSubmatch(fact)
	if m == nil {
		return false
	}
	args := append(strings.Fields(m[1]), m[2])
	if m[3] == "true" {
		args = append(args, "1")
	}
	return s.command(append(args, "--help")...).Run() == nil
}

// cli runs the command line and returns what it prints and its exit status.
func (s *stage) cli(args ...string) (out string, status int) {
	b, err := s.command(append(args, "--config", s.Config)...).Output()
	var ended *exec.ExitError
	if err != nil && !errors.As(err, &ended) {
		s.t.Fatal(err)
	}
	if ended != nil {
		status = ended.ExitCode()
	}
	return string(b), status
}

var (
	subcommand = regexp.MustCompile(`(?m)^  ([a-z]+) +\S`)
	flag       = regexp.MustCompile(`(?m)^ +(-\w, )?--([\w-]+)( \S+)?  `)
)

// commands adds the subcommands of the program with their flags.
func (s *stage) commands(f facts, path ...string) {
	help, _ := s.cli(append(slices.Clone(path), "--help")...)
	name := strings.Join(append([]string{"alsbot"}, path...), " ")
	help = strings.Replace(help, "\nEvery day:\n", "\nAvailable Commands:\n", 1) // The first group begins the list of alsbot's own.
	_, subs, _ := strings.Cut(help, "Available Commands:\n")
	subs, flags, _ := strings.Cut(subs+help, "\nFlags:\n")
	for _, m := range flag.FindAllStringSubmatch(flags, -1) {
		f.add("command %s %s--%s value=%t", name, m[1], m[2], m[3] != "")
	}
	if !strings.Contains(help, "Available Commands:\n") || path != nil && path[0] == "completion" {
		return
	}
	for _, m := range subcommand.FindAllStringSubmatch(subs, -1) {
		f.add("command %s %s", name, m[1])
		s.commands(f, append(slices.Clone(path), m[1])...)
	}
}

// catalogue adds a command that people type, with the flags that its help names.
func (f facts) catalogue(name, help string) {
	f.add("type %s", name)
	for _, flag := range regexp.MustCompile(`--[a-z][a-z0-9-]*`).FindAllString(help, -1) {
		f.add("type %s %s", name, flag)
	}
}

var series = regexp.MustCompile(`(?m)^(alsbot_\w+)(\{[^}]*\})? `)

// metrics adds the names of metrics with their labels.
func (s *stage) metrics(f facts) {
	status, answer, err := s.request("GET", "/metrics", "")
	s.check(err)
	if status != http.StatusOK {
		s.t.Errorf("GET /metrics: %d", status)
	}
	for _, m := range series.FindAllStringSubmatch(string(answer), -1) {
		labels := regexp.MustCompile(`="(\\.|[^"\\])*"`).ReplaceAllString(m[2], "")
		f.add("metric %s%s", m[1], labels)
	}
}

// plugin adds what Nagios reads: the status and the names of the performance data.
func (s *stage) plugin(f facts) {
	for _, check := range []string{"backup", "patches", "roles", "alsbot", "health", "nonsense"} {
		out, status := s.cli("nagios", check, "--cluster", "prod")
		f.add("nagios %s ends with %d", check, status)
		_, perf, _ := strings.Cut(out, "|")
		for _, value := range strings.Fields(perf) {
			label, _, _ := strings.Cut(value, "=")
			f.add("nagios %s has %s", check, label)
		}
	}
}
