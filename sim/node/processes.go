package node

import (
	"fmt"
	"os"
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
	fmt.Println("    1 /sbin/init\n  812 /usr/sbin/sshd -D")
	line := "%5d ruby /home/" + t.s.User + "/bin/kato %s\n"
	if job := t.all["busy@"+t.node]; job != "" || t.node == t.s.Core && t.all["busy"] != "" {
		if job == "" {
			job = t.all["busy"]
		}
		fmt.Printf(line, 4712, jobCommands[job])
	}
	for _, p := range processesUnder(t.root) {
		if _, args, ok := strings.Cut(p.commandLine(), "\x00"); ok && strings.Contains(p.env, "\x00"+toolEnv+"=kato\x00") {
			fmt.Printf(line, p.pid, strings.ReplaceAll(args, "\x00", " "))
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
		for _, p := range processesUnder(dir) {
			nothing = 0
			_ = syscall.Kill(p.pid, syscall.SIGKILL)
		}
		if nothing == 0 && time.Now().After(until) {
			return fmt.Errorf("processes of the nodes in %s don't end", dir)
		}
	}
	return nil
}

// docker answers `docker ps -q`: a DEA that runs has a container of each app.
func (t *tool) docker() int {
	dea := t.s.Nodes[t.node].Roles["dea"]
	for i, app := range t.s.Data.Apps {
		if dea != nil && dea.Now(time.Now()) == "RUNNING" && (dea.Restarts == 0 || t.value("redeploy") != app) {
			fmt.Printf("%012x\n", i+1)
		}
	}
	return 0
}
