package als

import (
	_ "embed" // the scripts that run on a node
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
)

//go:embed node/check_room.sh
var checkRoom string

//go:embed node/check_ssh.sh
var checkSSH string

// No finding ends in "password": the bot masks the word after "password:".

var (
	probeSSH  = stepID{"ssh", "see that every node is reached by SSH"}
	probeSudo = stepID{"sudo", "see that sudo asks nothing"}
	probeRoom = stepID{"room", "measure free disk and memory"}
	probeJobs = stepID{"jobs", "see what kato is doing"}
)

var coreReaches = Check{
	Key:  "ssh",
	Name: "every node is reachable by SSH without a password",
	Why:  "kato connects there during its work, and would hang at a prompt",
	Fix:  Advise("Copy its key there: %s for each of them, as the system user, on NODE.", Typed("ssh-copy-id IP")),
	probes: func(c Cluster, node string) []Step {
		var others []string
		for _, ip := range c.ips() {
			if c.at(ip) != node && kato.IsIP(ip) {
				others = append(others, ip)
			}
		}
		return []Step{probeSSH.probe(node,
			script(checkSSH, "alsbot-ssh", others...)).tolerated().within(time.Minute + time.Duration(len(others))*12*time.Second)}
	},
	read: func(c Cluster, node string, rs Results) Finding {
		r, ok := rs.find(probeSSH, node)
		seen := keyValues(r.Output)
		bad, said := seen["bad"]
		down := nodesIn(seen["down"])
		switch {
		case len(down) > 0:
			return unseen(Stop, nodeWords(node)+" can't connect to "+list(down)+" by SSH, and kato needs that",
				Advise("Check that the node is up, and that sshd is running there.")).about(down)
		case !ok || !r.OK() || !said:
			return unseen(Warn, "alsbot couldn't check whether "+nodeWords(node)+" reaches the other nodes by SSH",
				Advise("Try %s on %s by hand.", Typed("ssh IP true"), nodeWords(node)))
		case strings.TrimSpace(bad) != "":
			away := nodesIn(bad)
			o := problem(Stop, nodeWords(node)+" can't reach "+list(away)+" by SSH without a password yet").about(away)
			if node == Core {
				o.Fix = Advise("To set it up, type %s.", c.command("ssh", "setup"))
			}
			return o
		}
		return Finding{}
	},
}

// nodesIn returns the addresses that a node lists. They stand in sentences, so nothing else gets there.
func nodesIn(text string) []string {
	return slices.DeleteFunc(strings.Fields(text), func(word string) bool { return !kato.IsIP(word) })
}

var sudoAsksNothing = Check{
	Key:  "sudo",
	Name: "sudo asks for no password",
	Why:  "commands that need root would hang at a prompt",
	Fix: Advise("Add a file to /etc/sudoers.d there, owned by root with mode 0440, " +
		"that lets the system user (usually helion) run ALL as root with the tag NOPASSWD. Remove it afterwards."),
	probes: func(_ Cluster, node string) []Step {
		return []Step{probeSudo.probe(node, []string{"sudo", "-n", "true"}).tolerated()}
	},
	read: func(_ Cluster, node string, rs Results) Finding {
		r, ok := rs.find(probeSudo, node)
		if ok && r.OK() {
			return Finding{}
		}
		if f, bad := whyFailed(r, cleanExit); bad && r.Trouble != "" {
			return unseen(f.Level, f.Text, f.Fix)
		}
		return problem(Stop, "sudo on "+nodeWords(node)+" asks for a password first")
	},
}

// freeDisk checks that so many bytes of disk are free.
func freeDisk(need int64) Check {
	return room("disk", "free", need, Stop, "archives and versions are unpacked there, and a full disk would interrupt this",
		Advise("Make room on NODE."))
}

// freeMemory checks that so many bytes of memory are free.
func freeMemory(need int64) Check {
	return room("memory", "memory", need, Warn, "processes that restart may be killed when memory runs out",
		Advise("Stop roles on NODE that you don't need right now."))
}

func room(what, key string, need int64, level Level, why string, fix Advice) Check {
	return Check{
		Name: "enough " + what + " is free", Key: "free-" + what, Why: why, Fix: fix,
		probes: func(_ Cluster, node string) []Step { return []Step{roomProbe(node)} },
		read: func(_ Cluster, node string, rs Results) Finding {
			r, ok := rs.find(probeRoom, node)
			if !ok || r.Trouble != "" {
				return unseen(Stop, nodeWords(node)+" didn't report its free "+what+": "+orNoneText(kato.Printable(r.Trouble, 160)), r.Fix.sentence())
			}
			free, err := strconv.ParseInt(keyValues(r.Output)[key], 10, 64)
			switch {
			case err != nil:
				return unseen(Warn, "the free "+what+" of "+nodeWords(node)+" couldn't be read",
					Advise("Check with %s and %s on the node.", Typed("df"), Typed("free")))
			case free < need:
				return Finding{Level: level,
					Text: fmt.Sprintf("%s has %s of free %s, but needs %s", nodeWords(node), size(free), what, size(need)), Volatile: true}
			}
			return Finding{}
		},
	}
}

// roomProbe returns the probe of a node's free disk and memory.
func roomProbe(node string) Step {
	return probeRoom.probe(node, script(checkRoom, "alsbot-room")).tolerated()
}

var filesystemNode = Check{
	Key:  "filesystem-role",
	Name: "a node has the filesystem role",
	Why:  "exports run on that node; without it they run on the core",
	Fix: Advise("If files of the filesystem service are missing from exports, add the role to their node: type %s.",
		Typed("role add filesystem --node IP @CLUSTER")),
	read: func(c Cluster, _ string, _ Results) Finding {
		if _, ok := c.NodeWith("filesystem"); ok || c.Micro() {
			return Finding{}
		}
		return problem(Warn, "alsbot found no node with the filesystem role")
	},
}

// RolesDown is the key of the finding that roles aren't running.
const RolesDown = "roles-down"

var rolesRun = Check{
	Key:    RolesDown,
	Name:   "all roles are running",
	Why:    "kato may start such roles, skip them, or stop at them",
	Fix:    Advise("Start the ones you need: type %s.", Typed("start ROLE --node IP @CLUSTER")),
	probes: func(c Cluster, _ string) []Step { return []Step{c.probeRoles()} },
	read: func(c Cluster, _ string, rs Results) Finding {
		status, err := c.status(rs, probeRoles)
		if err != nil {
			f := findingOf(Stop, err)
			f.Key = unseenKey
			return f
		}
		bad, _ := unhealthy(status)
		if len(bad) > 0 {
			o := problem(Stop, "not all roles are running, "+list(byNodeIfSilent(status, bad))).about(bad)
			o.Volatile = onlyMoving(status)
			if slices.ContainsFunc(status.Nodes(""), status.Silent) {
				o.Fix = statusAdvice(c, status).And(Advise("If a node is gone for good, take it out of the cluster: run %s on the core.",
					Typed("kato node remove --skip-detach IP")))
			}
			return o
		}
		if more := strangers(c.Nodes, status); len(more) > 0 {
			return problem(Stop, "kato's status has nodes that its list lacks, "+list(more))
		}
		if c.CoreIP() == Core { // no list of nodes to hold it against
			return Finding{}
		}
		absent, missing := status.Lacks(c.Nodes)
		if unseen := append(absent, missing...); len(unseen) > 0 {
			return problem(Stop, "kato's status doesn't show "+list(unseen)).about(unseen)
		}
		return Finding{}
	},
}

// byNodeIfSilent replaces the roles of each node that doesn't answer by one clause about that node.
func byNodeIfSilent(status kato.Status, roles []string) (clauses []string) {
	for _, node := range status.Nodes("") {
		if status.Silent(node) {
			clauses = append(clauses, nodeWords(node)+" is unreachable")
			roles = slices.DeleteFunc(slices.Clone(roles), func(role string) bool { return strings.Contains(role, " on "+nodeWords(node)+" is ") })
		}
	}
	return append(clauses, roles...)
}

var notInMaintenance = Check{
	Key:  "maintenance",
	Name: "maintenance mode is off",
	Why:  "the controller refuses changes, including those of an import",
	Fix:  Advise("To turn it off, type %s.", Typed("maintenance off @CLUSTER")),
	probes: func(c Cluster, _ string) []Step {
		return []Step{c.probeMaintenance(probeMaintenance).tolerated()}
	},
	read: func(c Cluster, _ string, rs Results) Finding {
		on, err := readStep(rs, probeMaintenance, kato.ReadBool)
		switch {
		case err != nil:
			return unseen(Warn, "alsbot couldn't check whether maintenance mode is on: "+err.Error(),
				Advise("To check, type %s.", c.command("maintenance", "status")))
		case on:
			return problem(Warn, "maintenance mode is on")
		}
		return Finding{}
	},
}

// noOtherJob checks the processes of a node, since kato has no lock. A run of
// alsbot itself is no conflict: runs of one cluster wait for each other.
var noOtherJob = Check{
	Key:  "kato-busy",
	Name: "no other kato job is running there",
	Why:  "kato has no lock, and two kato jobs at once interfere",
	Fix:  Advise("Wait until it ends. To see who started it, run %s on NODE.", Typed("ps -ef")),
	probes: func(_ Cluster, node string) []Step {
		return []Step{probeJobs.probe(node, []string{"ps", "-e", "-ww", "-o", "pid=", "-o", "args="}).tolerated()}
	},
	read: func(c Cluster, node string, rs Results) Finding {
		r, _ := rs.find(probeJobs, node)
		jobs, err := kato.ReadJobs(r.Output)
		if !r.OK() || r.Cut {
			err = errors.New("alsbot found no processes")
		}
		switch {
		case c.Busy != "":
			return Finding{}
		case err != nil && len(jobs) == 0:
			return unseen(Warn, "alsbot couldn't check whether another kato job is running on "+nodeWords(node),
				Advise("Check with %s there.", Typed("ps -ef")))
		case len(jobs) > 0:
			return Finding{Level: Stop, Text: fmt.Sprintf("`kato %s` is already running on %s, as process %d", jobs[0].Command, nodeWords(node),
				jobs[0].PID), Volatile: true}
		}
		return Finding{}
	},
}

// noOtherJobs returns the need on the node where kato will run and on the
// core: from there kato works on all nodes.
func noOtherJobs(node string) []Need {
	needs := []Need{{Check: noOtherJob, Node: node}}
	if node != Core {
		needs = append(needs, Need{Check: noOtherJob, Node: Core})
	}
	return needs
}
