//go:build full

package bench_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// updatesOfEach measures `os status` on 50 hosts with real apt, beside one host and beside Ansible. All hosts share this machine's
// processors. So a second row makes apt wait as long as it would work on a real host, where it has a processor of its own.
func updatesOfEach(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: fleetSize})
	bot.Install(hostbed.Package{Name: "app", Version: "1"})
	bot.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2"})
	status := func(command string, hosts int) float64 {
		return timed(1, func() {
			r := bot.End(bot.Ask(command))
			if r.State != runs.Succeeded || len(r.Verdict.Data.OS.Nodes) != hosts || r.Verdict.Data.OS.Nodes[hosts-1].Security != 1 {
				b.Fatalf("%s has %s: %s", command, r.State, r.Why())
			}
		})
	}
	status("os status", fleetSize) // This dials every host and refreshes its lists.
	command := ansibleOn(b, bot.Bed)
	ansible := func(arguments string, flags ...string) float64 {
		var out strings.Builder
		cmd := command("ansible", append([]string{"all", "-m", "apt", "-a", arguments}, flags...)...)
		cmd.Stdout = &out
		took := timeOf(b, cmd)
		if n := strings.Count(out.String(), "| CHANGED"); n != fleetSize {
			b.Fatalf("Ansible has found a change on %d hosts:\n%s", n, &out)
		}
		return took
	}
	ansible("update_cache=true")
	for range rounds() {
		beside := f.updates.add("`os status` on 50 hosts with real apt, fresh lists", seconds, status("os status", fleetSize))
		beside("one host", status("os status --node web1", 1), goal{})
		beside("Ansible, module `apt` in check mode", ansible("upgrade=dist", "--check"), goal{most: 1})
	}
	for _, n := range bot.Nodes {
		n.Run("mv /usr/bin/apt-get /usr/bin/apt-get.quick")
		n.Write("/usr/bin/apt-get", "#!/bin/sh\nsleep 2\nexec apt-get.quick \"$@\"\n")
	}
	for range rounds() {
		beside := f.updates.add("… if each call of apt-get takes 2 s more", seconds, status("os status", fleetSize))
		beside("one host", status("os status --node web1", 1), goal{most: 2})
	}
}

// ansibleOn returns a function that makes a command of Ansible for all hosts at once, with pipelining and warm connections.
func ansibleOn(b *testing.B, bed *hostbed.Bed) func(program string, args ...string) *exec.Cmd {
	b.Helper()
	dir, err := os.MkdirTemp("", "ansible-") // The path of a socket has to be short.
	must(b, err)
	b.Cleanup(func() { _ = os.RemoveAll(dir) })
	var inventory strings.Builder
	for _, n := range bed.Nodes {
		fmt.Fprintf(&inventory, "%s ansible_host=%s ansible_python_interpreter=/usr/bin/python3\n", n.Name,
			strings.Replace(n.Address, ":", " ansible_port=", 1))
	}
	must(b, os.WriteFile(filepath.Join(dir, "hosts"), []byte(inventory.String()), 0o600))
	return func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(program, append(args, "-i", filepath.Join(dir, "hosts"), "-f", fmt.Sprint(fleetSize), "--become",
			"-u", hostbed.User, "--private-key", bed.IdentityFile)...)
		cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "ANSIBLE_HOME="+dir, "ANSIBLE_PIPELINING=true", "ANSIBLE_TIMEOUT=120",
			"ANSIBLE_SSH_ARGS=-F /dev/null -o ControlMaster=auto -o ControlPersist=10m -o UserKnownHostsFile="+bed.KnownHosts)
		return cmd
	}
}
