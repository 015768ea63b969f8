//go:build full

package bench_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

const rollSize = 40

// quarterAtOnce is the roll of the benchmark.
const quarterAtOnce = `roll:
  max_unavailable: 25%
  healthy: [{name: it answers, run: [note, check]}]
`

// playbook does in Ansible what `os patch` does with quarterAtOnce.
const playbook = `- hosts: all
  gather_facts: false
  serial: [1, "25%"]
  tasks:
    - apt: {upgrade: dist, update_cache: true}
    - command: note check
`

// rollOfRealHosts measures `os patch` on 40 hosts with real apt, from the request to the result, beside Ansible with the same budget.
// A roll takes more than a minute, so each is measured once.
func rollOfRealHosts(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: rollSize, Cluster: quarterAtOnce, Config: "approval: {effects: [destroy]}"})
	bot.Install(hostbed.Package{Name: "app", Version: "1"})
	version := 1
	publish := func(postinst string) {
		version++
		bot.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: fmt.Sprint(version), Postinst: postinst})
	}
	// This waits for the message, as a person does. Polling the run's record would take processor time from the hosts.
	patch := func() {
		if result := bot.Shown(bot.Ask("os patch"), "  (succeeded|failed) · "); !strings.Contains(result, "succeeded") {
			b.Fatal(result)
		}
	}
	allHaveIt := func() {
		for _, n := range bot.Nodes {
			if has := n.Versions()["app"]; has != fmt.Sprint(version) {
				b.Fatalf("%s has app %s, want %d", n.Name, has, version)
			}
		}
	}
	ansible := ansibleOn(b, bot.Bed)
	path := filepath.Join(b.TempDir(), "patch.yaml")
	must(b, os.WriteFile(path, []byte(playbook), 0o600))
	compare := func(name, postinst string, most float64) {
		bot.End(bot.Ask("status")) // Both programs begin with warm connections.
		publish(postinst)
		ours := timed(1, patch)
		allHaveIt()

		publish(postinst)
		timeOf(b, ansible("ansible", "all", "-m", "ping"))
		theirs := timeOf(b, ansible("ansible-playbook", path))
		allHaveIt()

		f.updates.add(name, seconds, ours)("Ansible, module `apt` with `serial: [1, \"25%\"]`", theirs, goal{most: most})
	}

	compare("`os patch` on 40 hosts with real apt, 25 % at once, 10 s for each installation", "sleep 10", 1)
	for i := 4; i < rollSize; i += 5 {
		bot.Nodes[i].Write("/etc/slow", "")
	}
	compare("… with 30 s on every fifth host, and 5 s on the others", "if [ -e /etc/slow ]; then sleep 30; else sleep 5; fi", 0.55)
}

// rollWithComparison measures what the comparison adds to a roll of four hosts with real systemd, in which nginx restarts.
func rollWithComparison(b *testing.B, f *figures) {
	o := hostbot.Options{Program: f.bin, Hosts: 4, Systemd: "bookworm", Config: "approval: {effects: [destroy]}"}
	bot := hostbot.Start(b, o)
	version := 1
	bot.Install(hostbed.Package{Name: "app", Version: "1"})
	roll := func(keys string) float64 {
		o.Cluster = keys
		bot.Reconfigure(o)
		version++
		bot.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: fmt.Sprint(version), Postinst: "systemctl restart nginx"})
		bot.End(bot.Ask("status"))
		time.Sleep(baseline.UsualObservation) // A roll waits for services that have only just started, as after the roll before.
		return timed(1, func() {
			if r := bot.End(bot.Ask("os patch")); r.State != runs.Succeeded || len(r.Steps) == 0 {
				b.Fatalf("os patch has %s: %s", r.State, r.Why())
			}
		})
	}
	for range rounds() {
		without := roll(`roll: {ignore: ["*"]}`)
		with := roll("")
		f.updates.add("`os patch` on 4 hosts with real systemd, nginx restarts", seconds, with)("`roll.ignore: [\"*\"]`", without, goal{})
		added := (with - without - baseline.UsualObservation.Seconds()) / float64(o.Hosts)
		f.updates.add("… added for each host, besides the first host's 30 s", seconds, added)("the limit", 2, goal{most: 1})
	}
}

// rollOfManyHosts measures a roll of 1,000 simulated hosts beside one of 100. The figures are those of a test's process, so they
// include the simulated hosts and Slack, and no SSH.
func rollOfManyHosts(b *testing.B, f *figures) {
	program := filepath.Join(b.TempDir(), "crowds")
	timeOf(b, exec.Command("go", "test", "-c", "-vet=off", "-o", program, "../simulated/crowds"))

	// Linux counts this process's peak of memory as that of its child too, so the peak of the earlier parts has to go.
	debug.FreeOSMemory()
	must(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600))

	roll := func(hosts int) (processor, memory float64) {
		cmd := exec.Command(program, "-test.run", "^TestARollOfManyHosts$", "-hosts", fmt.Sprint(hosts))
		cmd.Env = append(os.Environ(), "GOGC=100")
		timeOf(b, cmd)
		usage, _ := cmd.ProcessState.SysUsage().(*syscall.Rusage)
		return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), float64(usage.Maxrss) / 1024
	}
	mebibytes := func(value float64) string { return fmt.Sprintf("%.0f MiB", value) }
	for range rounds() {
		few, _ := roll(100)
		many, memory := roll(1000)
		f.growth.add("`os patch` on 1,000 simulated hosts, processor time", seconds, many)("100 hosts", few, goal{most: 15})
		f.sizes.add("most memory for `os patch` on 1,000 simulated hosts", mebibytes, memory)("the limit", 300, goal{most: 1})
	}
}
