package node

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// jobCommands are the command lines of another user's jobs, for the fault
// busy.
var jobCommands = map[string]string{"export": "data export --cluster /mnt/nas/by-hand.tgz", "import": "data import --cluster /mnt/nas/by-hand.tgz",
	"upgrade": "node upgrade --cluster", "patch": "patch install"}

// ps lists processes as `ps -e -o pid= -o args=` does: those of every system,
// each kato on this node, and the job of the fault busy. That job is on the
// core unless the fault names another node. ps reveals nothing about the host.
func (t *tool) ps() int {
	if slices.Contains(t.args, "axeww") {
		return t.supervised()
	}
	t.say("    1 /sbin/init\n  812 /usr/sbin/sshd -D\n")
	line := "%5d ruby /home/" + t.s.User + "/bin/kato %s\n"
	if job := t.all["busy@"+t.node]; job != "" || t.node == t.s.Core && t.all["busy"] != "" {
		if job == "" {
			job = t.all["busy"]
		}
		t.say(line, 4712, jobCommands[job])
	}
	katos := t.katos(t.root)
	for _, pid := range slices.Sorted(maps.Keys(katos)) {
		t.say(line, pid, katos[pid])
	}
	return 0
}

// katoProcesses finds each kato that is a process on a node: see setting.katos.
func katoProcesses(root string) map[int]string {
	found := map[int]string{}
	for _, p := range processesUnder(root) {
		if _, args, ok := strings.Cut(p.commandLine(), "\x00"); ok && strings.Contains(p.env, "\x00"+toolEnv+"=kato\x00") {
			found[p.pid] = strings.ReplaceAll(args, "\x00", " ")
		}
	}
	return found
}

// supervised lists supervisord and the processes of the node's roles as `ps axeww -o pid= -o ppid= -o args=` does. A
// process gets a new ID at each start of its role. Servers that overwrite their title show no environment, as real ones.
func (t *tool) supervised() int {
	const supervisord = 900
	t.say("    1     0 /sbin/init\n%5d     1 /usr/bin/python /usr/bin/supervisord -n HOME=/home/%s\n", supervisord, t.s.User)
	listed := map[string]bool{}
	for i, r := range allRoles() {
		role := t.machine().Roles[r.name]
		if role == nil || !slices.Contains([]string{"RUNNING", "STARTING"}, role.Now(clock())) {
			continue
		}
		for j, name := range r.processes {
			command := "ruby bin/server SUPERVISOR_ENABLED=1 SUPERVISOR_PROCESS_NAME=" + name + " SUPERVISOR_GROUP_NAME=" + name
			if strings.Contains(name, "nginx") || strings.HasSuffix(name, "_redis") {
				command = name + ": master process"
			}
			if !listed[name] {
				t.say("%5d %5d %s\n", 1000+role.Restarts*200+i*10+j, supervisord, command)
			}
			listed[name] = true
		}
	}
	return 0
}

// process is a process of the host.
type process struct {
	pid int
	env string // with NUL round each variable
}

// commandLine returns the words with NUL between them, or "" if the process has ended.
func (p process) commandLine() string {
	argv, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.pid))
	return strings.TrimSuffix(string(argv), "\x00")
}

// processesUnder returns the processes whose HOME is under dir: those of a node, or of a cluster.
func processesUnder(dir string) (found []process) {
	entries, _ := os.ReadDir("/proc") // a glob would also list the directory of each process
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		env, _ := os.ReadFile("/proc/" + e.Name() + "/environ") // empty if it has ended or isn't ours
		if p := (process{pid, "\x00" + string(env)}); strings.Contains(p.env, "\x00HOME="+dir+"/") {
			found = append(found, p)
		}
	}
	return found
}

// parentsFirst sorts processes so that each comes before its children. A parent that outlived its child could record that end, which
// no loss of power allows. The order of the IDs doesn't ensure this, because they wrap around.
func parentsFirst(all []process) []process {
	parents := map[int]int{}
	for _, p := range all {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid)) // A process that has ended has no parent.
		_, rest, _ := strings.Cut(string(status), "\nPPid:\t")
		parent, _, _ := strings.Cut(rest, "\n")
		parents[p.pid], _ = strconv.Atoi(parent)
	}
	depth := func(p process) (n int) {
		for pid := p.pid; pid != 0 && n <= len(all); pid = parents[pid] {
			n++
		}
		return n
	}
	slices.SortFunc(all, func(a, b process) int { return depth(a) - depth(b) })
	return all
}

// reapTime is how long killed processes may take to disappear.
const reapTime = 30 * time.Second

// reap ends every process started on the nodes under dir, including one in a
// session of its own.
func reap(dir string) error {
	// The next round finds a process that forks during this one. A process
	// between two programs briefly has no environment. So only two empty
	// rounds in a row mean that none is left.
	for nothing, until := 0, time.Now().Add(reapTime); nothing < 2; time.Sleep(time.Millisecond) {
		nothing++
		for _, p := range parentsFirst(processesUnder(dir)) {
			nothing = 0
			_ = syscall.Kill(p.pid, syscall.SIGKILL)
		}
		if nothing == 0 && time.Now().After(until) {
			return fmt.Errorf("processes of the nodes in %s don't end", dir)
		}
	}
	return nil
}

// listApps answers `docker ps -q` on a node without stacks: a DEA that runs has a container of each app.
func (t *tool) listApps() int {
	dea := t.s.Nodes[t.node].Roles["dea"]
	for i, app := range t.s.Data.Apps {
		if dea != nil && dea.Now(clock()) == "RUNNING" && (dea.Restarts == 0 || t.value("redeploy") != app) {
			t.say("%012x\n", i+1)
		}
	}
	return 0
}
