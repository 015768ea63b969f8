//go:build full

package bench_test

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/patch/apt"
	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// countingKept is a roll whose drain notes how many debs the host has kept so far.
const countingKept = `roll:
  observe: 1s
  drain: [{name: count, run: [sh, -c, 'note $(sudo find /var/cache/alsbot/kept -name "*.deb" | wc -l)']}]
  undrain: [{name: join, run: ["true"]}]
`

// keepAndUndo measures the way back with all updates that Debian has today for a host with nginx, Apache and PostgreSQL.
// Each of its rows takes a minute or two and uses up a host, so each is measured once.
func keepAndUndo(b *testing.B, f *figures) {
	const suite = "bookworm"
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 2, Systemd: suite, Servers: true, Cluster: countingKept,
		Config: "approval: {effects: [destroy]}"})
	web1, web2 := bot.Nodes[0], bot.Nodes[1]
	before, updates := web1.Versions(), web1.DebianUpdates(suite)
	bot.Publish(hostbed.Security, updates...)
	var packages []apt.Package
	var replaced []string
	for _, p := range updates {
		packages = append(packages, apt.Package{Name: p.Name, Version: p.Version, New: before[p.Name] == ""})
		if before[p.Name] != "" {
			replaced = append(replaced, p.Name)
		}
	}
	if len(replaced) == 0 {
		b.Fatal("Debian has no update for the host today")
	}

	// The processor time of a host is that of its cgroup, so it includes what systemd does for the packages.
	used := func(n *hostbed.Node) float64 {
		microseconds, err := strconv.ParseFloat(n.Run(`sed -n 's/^usage_usec //p' /sys/fs/cgroup/cpu.stat`), 64)
		must(b, err)
		return microseconds / 1e6
	}
	// A command that the test starts on a host is outside that cgroup.
	processorTime := func(argv []string) (took float64, output string) {
		cmd, began := web2.Command(argv...), used(web2)
		printed, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%v: %s", err, printed)
		}
		return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds() + used(web2) - began, string(printed)
	}
	download := apt.InstallCommand(apt.Download, packages)
	processorTime(apt.InstallCommand(apt.Check, packages))
	processorTime(download)
	idle, _ := processorTime(download)
	keeping, report := processorTime(apt.Keeping(download, replaced))
	if kept := strings.Count(report, " kept\n"); kept != len(replaced) {
		b.Fatalf("%d of %d packages were kept:\n%s", kept, len(replaced), report)
	}
	installing, _ := processorTime(apt.InstallCommand(apt.Install, packages))
	f.updates.add(fmt.Sprintf("keeping the old versions of %d real packages, processor time", len(replaced)), seconds, keeping-idle)(
		"their installation", installing, goal{most: 0.4})

	// This waits for the message, as a person does. Polling the run's record would take processor time from the host.
	carryOut := func(command string) (id string, took, processor float64) {
		began := used(web1)
		took = timed(1, func() {
			id = bot.Ask(command + " --node web1")
			bot.Shown(id, "  (succeeded|failed) · ")
		})
		if r := bot.End(id); r.State != runs.Succeeded {
			b.Fatalf("%s has %s: %s", command, r.State, r.Why())
		}
		return id, took, used(web1) - began
	}
	id, patch, patchProcessor := carryOut("os patch --no-reboot")
	if drained, want := bot.Journal(), fmt.Sprint("web1 ", len(replaced)); drained != want {
		b.Fatalf("the drain has noted %q, and %d packages should have been kept before it", drained, len(replaced))
	}
	_, undo, undoProcessor := carryOut("os undo " + id)
	left := web1.Versions()
	maps.DeleteFunc(left, func(name, version string) bool { return before[name] == "" || before[name] == version })
	if len(left) > 0 {
		b.Logf("the undo has left out %v", left)
	}
	const beside = "the `os patch` that it takes back"
	what := fmt.Sprintf("`os undo` of %d of them, the host's processor time", len(replaced)-len(left))
	f.updates.add(what, seconds, undoProcessor)(beside, patchProcessor, goal{most: 1.2})
	f.updates.add("… from the command to the result", seconds, undo)(beside, patch, goal{most: 1.2})
}
