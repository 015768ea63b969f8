package values_test

import (
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/logs"
	"alsbot/internal/ops/roles"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/present/mask"
	"alsbot/internal/text/shell"
)

// oddNames returns seeded names of some pieces. Every tenth name has the greatest length.
func oddNames(first, pieces string, longest int) (names []string) {
	r := rand.New(rand.NewPCG(3, 4))
	for i := range 300 {
		name := pick(r, first)
		for range r.IntN(8) {
			name += pick(r, pieces)
		}
		if i%10 == 0 {
			name += strings.Repeat("z", longest-len(name))
		}
		names = append(names, name)
	}
	return names
}

func oddUnits() []string {
	return append(oddNames(`a¦Z¦7¦_¦:¦\x2e¦site@a`, `b¦-¦--¦_¦.¦:¦\x2d¦\xc3\xa4¦token¦passwd¦api_key`, 247),
		`site@my\x2dshop`, strings.Repeat("u", 67))
}

func oddContainers() []string { return oddNames("a¦Z¦7", "b¦-¦--¦_¦.¦1¦secret", 201) }

// copied returns what a person copies from a message with a command.
func copied(command string) string {
	return strings.Split(mask.Cleaner{}.Line(model.Advise("Run %s there.", model.Typed(command)).Text), "`")[1]
}

// pasted has commands, each with the words that a shell must make of it.
type pasted map[string][]string

// check has a real shell print the words of each command.
func (p pasted) check(t *testing.T, program string) {
	t.Helper()
	var commands []string
	var script strings.Builder
	for command := range p {
		commands = append(commands, command)
		script.WriteString(`printf '%s\0' ` + copied(command) + "; printf '\\1'\n")
	}
	sh := exec.CommandContext(t.Context(), program)
	sh.Dir, sh.Stdin = t.TempDir(), strings.NewReader(script.String())
	out, err := sh.CombinedOutput()
	answers := strings.Split(string(out), "\x00\x01")
	for i, command := range commands {
		if got := strings.Split(answers[i], "\x00"); !slices.Equal(got, p[command]) {
			t.Fatalf("%s splits %s into %q, want %q (error: %v)", program, copied(command), got, p[command], err)
		}
	}
}

func TestOfferedShellCommandsNameTheirUnitOrContainer(t *testing.T) {
	enable := func(unit string) string {
		return baseline.RestartRisk{Kind: baseline.NotEnabled, Name: unit + ".service"}.Words("").Command
	}
	all := pasted{enable("-a"): {"systemctl", "enable", "--", "-a"}}
	for _, unit := range oddUnits() {
		all[enable(unit)] = []string{"systemctl", "enable", unit}
	}
	for _, name := range oddContainers() {
		loss := baseline.Loss{Part: baseline.PartContainers, Kind: baseline.Stopped, Name: name + ".container"}
		all[loss.Words("", "web1").Command] = []string{"docker", "start", name}
		restartRisk := baseline.RestartRisk{Kind: baseline.NoPolicy, Name: loss.Name}
		all[restartRisk.Words("").Command] = []string{"docker", "update", "--restart", "unless-stopped", name}
	}
	all.check(t, "sh")
}

func TestAnyNameSurvivesAMessageAndAShell(t *testing.T) {
	const pieces = "a¦/¦ ¦  ¦\t¦\nb¦\n\n ¦\r¦'¦\"¦`¦\\¦$¦*¦~¦=¦:¦#¦!¦%¦&amp;¦<¦|¦;¦{a,b}¦ä¦a\u0308¦\u00a0¦\u202e¦\xff¦”¦password¦token¦--"
	all := pasted{}
	for _, name := range append(oddNames(pieces, pieces, 255), "", "passwd=1:4.13~deb12u1", "/srv/my token: a") {
		all["ls "+shell.Names(name, name)] = []string{"ls", name, name}
	}
	all.check(t, "sh")
	all["ls "+shell.Names("a\n")] = []string{"ls", "a\n"}
	all.check(t, "bash")
}

func TestQuotedFreeTextIsStillMasked(t *testing.T) {
	if got := copied(shell.Quote(`stop --reason "it's password=hunter2"`)); strings.Contains(got, "hunter2") {
		t.Errorf("the message has %s", got)
	}
}

func TestOfferedCommandsAreAccepted(t *testing.T) {
	catalogue := model.Catalogue{logs.Logs, roles.Restart}.For(model.HostsCluster)
	web := model.Cluster{Name: "web"}
	web.Kind = model.HostsCluster
	check := func(command, want string) {
		t.Helper()
		r, err := grammar.Parse("`"+copied(command)+"`", catalogue)
		if err != nil || r.Arg(0) != want || r.Flag(model.FlagNode) != "web1" || r.Cluster != "web" {
			t.Fatalf("%s is read as %q with the error %v", command, r.Args, err)
		}
	}
	log := func(name string) string {
		return string(failedhost.Action{Verb: failedhost.Log, Cluster: "web", Service: name, Hosts: []string{"web1"}}.Command())
	}
	for _, unit := range oddUnits() {
		check(log(unit+".service"), unit)
		check(strings.Join(roll.OfferRestart(web, unit+".service", "web1").Offers, ""), unit+".service")
	}
	for _, name := range oddContainers() {
		check(log(name+".container"), name+".container")
	}
}
