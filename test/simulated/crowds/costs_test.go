package crowds

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

var (
	fleetHosts  = flag.Int("fleet", 40, "how many hosts TestEachCommandOnAFleet has")
	historyDays = flag.Int("days", 8, "how many days pass in TestEachCommandOnAFleet before the first command")
	program     = flag.String("alsbot", "", "the program for the command line; by default, the test builds it")
)

// nights gives each host two series of backups, and the schedules of the README.
const nights = `watch: {every: 12h}
defaults: {backup: {sources: [{postgresql: a}]}}
schedules:
  - {name: backup, cluster: web, cron: "0 3 * * *", command: backup, report: daily}
  - {name: patching, cluster: web, cron: "0 1 * * Thu", command: os patch}
  - {name: updates, cluster: web, cron: "30 6 * * *", command: os status, report: daily}
  - {name: report, cron: "0 7 * * *", command: daily, channel: ` + scene.Prod + `}
`

// These commands are measured in each interface. BACKUP and ROLL stand for the IDs of earlier runs.
var (
	everydayReads = []string{
		"status", "problems", "clusters", "nodes", "daily", "help", "schedule list", "audit", "changes", "runs", "runs failed",
		"run BACKUP", "run ROLL", "output ROLL", "os status", "os status library3", "backups", "backups --all", "backups --node web2",
	}
	// The simulated hosts can't restore or undo, so those two plans end after their first reading of the hosts.
	everydayPlans = []string{
		"plan backup", "plan backups prune", "plan backups verify latest", "plan restore latest --node web2 --of a",
		"plan os patch", "plan os undo ROLL", "plan os reboot --all", "plan deploy",
	}
)

// `make bench` reads the lines with "cost" from the log. The simulated Slack fails the test if it couldn't deliver a message.
func TestEachCommandOnAFleet(t *testing.T) {
	sweep.Nightly(t)
	terminal := newCommandLine(t, builtProgram(t))
	onSite(t, setup{hosts: crowd.New().Add(*fleetHosts, "web"), budget: "25%", more: nights}, func(s site) {
		s.Sleep(time.Duration(*historyDays) * 24 * time.Hour)
		ids := strings.NewReplacer("BACKUP", s.lastRunOf("backups take"), "ROLL", s.lastRunOf("os patch"))
		for i := range *fleetHosts { // New updates have appeared.
			s.Change(fmt.Sprint("web", i+1), func(h *crowd.Host) { h.Patched = false })
		}

		inEachInterface := func(commands []string) {
			for _, command := range commands {
				typed := ids.Replace(command)
				s.measureInSlack(command, func() { s.typeInSlack(typed) })
				s.measure("terminal", command, func() execution { return terminal.do(s, typed) })
				s.measure("JSON", command, func() execution { return terminal.do(s, "--json "+typed) })
			}
		}
		s.Change("web3", isDown)
		inEachInterface(everydayReads)
		s.Change("web3", isUp)
		inEachInterface(everydayPlans)

		s.measure("Slack", "Home", func() execution { return execution{shown: s.Home(scene.Ann)} })
		s.measure("metrics", "a scrape", func() execution { return execution{shown: string(s.Get("/metrics"))} })
		for _, operation := range []string{"os patch", "os undo", "backups restore"} {
			s.measure("Slack", "the form of "+operation, func() execution { return execution{shown: s.formOf(operation)} })
		}
		for _, command := range []string{"os patch", "os reboot --all"} {
			s.measureInSlack("the request of "+command, func() { s.typeInSlack(command) })
		}
		inEachInterface([]string{"approvals"})
		s.measure("schedules", "an idle hour", func() execution { s.Sleep(time.Hour); return execution{} })
		s.measure("schedules", "a day", func() execution { s.Sleep(24 * time.Hour); return execution{} })
	})
}

func builtProgram(t *testing.T) string {
	if *program != "" {
		return *program
	}

	path := filepath.Join(t.TempDir(), "alsbot")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, "alsbot/cmd/alsbot").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

// lastRunOf returns the ID of the newest run of a command that has succeeded with work on the hosts.
func (s site) lastRunOf(command string) string {
	s.t.Helper()
	for _, r := range s.Runs() {
		if strings.HasPrefix(r.Text, command) && r.State == runs.Succeeded && len(r.Steps) > 0 {
			return r.ID
		}
	}
	s.t.Fatalf("no run of %s has succeeded:\n%s", command, s.Transcript())
	return ""
}

// typeInSlack has Ann type a command, and waits for its answer. Unlike Say, it reads no runs, which would count as alsbot's cost.
func (s site) typeInSlack(command string) {
	s.t.Helper()
	if _, err := s.Slack.Say(s.t.Context(), scene.Ann, scene.Prod, "/als "+command); err != nil {
		s.t.Fatal(err)
	}
	s.Sleep(20 * time.Second)
}

// formOf has Ann open the form and choose an operation, and returns the form's text.
func (s site) formOf(operation string) string {
	s.t.Helper()
	s.typeInSlack("")
	form, _ := s.Slack.Modal(scene.Ann)
	if _, err := s.Slack.PressView(s.t.Context(), scene.Ann, form.ID, "operation", operation); err != nil {
		s.t.Fatal(err)
	}
	s.Sleep(5 * time.Second)

	form, _ = s.Slack.Modal(scene.Ann)
	return form.Text()
}

// measureInSlack is measure for an act whose answer is the new messages that Ann sees.
func (s site) measureInSlack(what string, act func()) {
	s.t.Helper()
	messages := func() []workspace.Message {
		return slices.Concat(s.Slack.Messages(scene.Approve), s.Slack.Messages(scene.Prod), s.Slack.Ephemerals(scene.Ann, scene.Prod))
	}
	isOld := map[string]bool{}
	for _, m := range messages() {
		isOld[m.TS] = true
	}

	s.measure("Slack", what, func() (answer execution) {
		act()
		for _, m := range messages() {
			if !isOld[m.TS] {
				answer.shown += m.Text() + "\n"
			}
		}
		return answer
	})
}

// measure logs the processor time of this process and of the command line during an act, what this process has allocated, and the answer.
func (s site) measure(where, what string, act func() execution) {
	s.t.Helper()
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	start := s.processorTime()

	answer := act()

	processor := s.processorTime() - start + answer.processor
	runtime.ReadMemStats(&after)
	s.t.Logf("cost|%s|%s|%f s|%d bytes allocated|%d bytes shown\n%.1500s",
		where, what, processor.Seconds(), after.TotalAlloc-before.TotalAlloc, len(answer.shown), answer.shown)
}

// processorTime returns the processor time that this process has used so far.
func (s site) processorTime() time.Duration {
	var use syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &use); err != nil {
		s.t.Fatal(err)
	}
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}
