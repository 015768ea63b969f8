package node

import (
	"os"
	"slices"
	"strings"
	"time"
)

// systemTools returns the commands that restart a node and show its services.
func systemTools() map[string]func(*tool) int {
	return map[string]func(*tool) int{
		"shutdown": (*tool).shutdown, "reboot": (*tool).reboot, "systemctl": (*tool).systemctl, "journalctl": (*tool).journalctl,
		"ss": (*tool).ss, "nft": (*tool).nft, "ldd": (*tool).ldd, "perl": (*tool).perl, "busctl": (*tool).unsimulated,
		"ip": (*tool).ip, "poweroff": (*tool).unsimulated, "halt": (*tool).unsimulated,
	}
}

// units returns the services of every node.
func units(root string) (names []string) {
	for _, d := range daemonsOf(root)[1:] {
		names = append(names, d.name)
	}
	slices.Sort(names)
	return names
}

// unsimulated takes the place of a real command that must never run.
func (t *tool) unsimulated() int {
	return t.fail(1, "%s: a simulated node can't do that", strings.Join(append([]string{t.name}, t.args...), " "))
}

// shutdown reboots at once, whatever time it is given.
func (t *tool) shutdown() int {
	if !slices.Contains(t.args, "-r") && !slices.Contains(t.args, "--reboot") {
		return t.unsimulated()
	}
	return t.reboot()
}

func (t *tool) reboot() int {
	if !t.mayMount() {
		return t.fail(1, "%s: Need to be root", t.name)
	}
	if err := os.WriteFile(t.disk.path(orderPrefix+t.node), nil, 0o600); err != nil {
		return t.fail(1, "%s: %s", t.name, err)
	}
	return 0
}

// failed reports whether a service has failed.
func (t *tool) failed(unit string) bool {
	return unit == "nginx" && t.is("unhealthy") || hasEnded(t.root, unit)
}

func (t *tool) systemctl() int {
	words := slices.DeleteFunc(slices.Clone(t.args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
	switch {
	case slices.Equal(words, []string{"reboot"}):
		return t.reboot()
	case slices.Contains(words, "*.service"):
		return t.showAllUnits()
	case len(words) > 0 && words[0] == "reset-failed":
		return 0
	case len(words) > 0 && slices.Contains([]string{"show", "start", "try-restart", "restart", "daemon-reexec"}, words[0]):
		return t.manageServices(words[0], words[1:])
	case len(words) < 2 || words[0] != "is-active":
		return t.unsimulated()
	}

	// The command succeeds if any of its units is active.
	lowest := 4
	for _, unit := range words[1:] {
		state, status := t.activeState(strings.TrimSuffix(unit, ".service"))
		if !slices.Contains(t.args, "-q") {
			t.say("%s\n", state)
		}
		lowest = min(lowest, status)
	}
	return lowest
}

// activeState returns what `systemctl is-active` prints for one unit, and its exit status.
func (t *tool) activeState(unit string) (state string, status int) {
	switch {
	case !slices.Contains(units(t.root), unit):
		return "inactive", 4
	case t.failed(unit):
		return "failed", 3
	}
	return "active", 0
}

// journalctl prints the journal of the service that -u or --unit names.
func (t *tool) journalctl() int {
	var unit string
	for i, arg := range t.args {
		if name, is := strings.CutPrefix(arg, "--unit="); is {
			unit = name
		} else if (arg == "-u" || arg == "--unit") && i+1 < len(t.args) {
			unit = t.args[i+1]
		}
	}
	if unit = strings.TrimSuffix(unit, ".service"); !slices.Contains(units(t.root), unit) {
		t.say("-- No entries --\n")
		return 0
	}
	lines := []string{"systemd[1]: Starting " + unit + ".service...", "systemd[1]: Started " + unit + ".service."}
	if t.failed(unit) {
		lines = append(lines[:1], unit+"[731]: can't listen on port 80: Address already in use",
			"systemd[1]: "+unit+".service: Failed with result 'exit-code'.")
	}
	for _, line := range lines {
		t.say("%s %s %s\n", clock().UTC().Format(time.Stamp), t.node, line)
	}
	return 0
}
