package precheck

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

var checkSpace = nodescript.Load("als/check_room.sh")

// SSHScript tries SSH without a password to each of its arguments, and prints the addresses that failed.
var SSHScript = nodescript.Load("als/check_ssh.sh")

// No text of a finding may end in "password". A colon would follow it, and the bot masks the word after "password:".

// These IDs identify the probes of the checks. Other packages read the result of SpaceProbe by SpaceID.
var (
	probeSSH  = model.StepID{Key: "ssh", Label: "see that every node is reached by SSH"}
	probeSudo = model.StepID{Key: "sudo", Label: "see that sudo asks nothing"}
	SpaceID   = model.StepID{Key: "room", Label: "measure free disk and memory"}
	probeJobs = model.StepID{Key: "jobs", Label: "see what kato is doing"}
)

// CoreReaches checks that a node, usually the core, reaches all other nodes by SSH without a password.
var CoreReaches = Check{
	Key:    "ssh",
	Name:   "every node is reachable by SSH without a password",
	Why:    "kato connects there during its work, and would hang at a prompt",
	Fix:    model.Advise("Copy its key there: %s for each of them, as the system user, on NODE.", model.Typed("ssh-copy-id IP")),
	probes: sshProbes,
	read:   readSSH,
}

// sshProbes returns the probe in which a node tries SSH to each other node of the cluster.
func sshProbes(c model.Cluster, node string) []model.Step {
	var others []string
	for _, ip := range c.NodeNames() {
		if c.StepNode(ip) != node && kato.IsIP(ip) {
			others = append(others, ip)
		}
	}

	const limitPerNode = 12 * time.Second
	limit := time.Minute + time.Duration(len(others))*limitPerNode
	return []model.Step{probeSSH.Probe(node, SSHScript.Command(others...)).Tolerated().WithLimit(limit)}
}

// readSSH judges whether a node reached all other nodes by SSH without a password, which kato needs.
// It returns the problem, or an empty finding if there is none.
func readSSH(c model.Cluster, node string, rs model.Results) model.Finding {
	result, ran := rs.Of(probeSSH, node)
	values := model.KeyValues(result.Output)
	name := model.NodeName(node)

	// The script lists as "bad" all nodes where SSH failed, and as "down" those of them to which it could not connect.
	if down := nodesIn(values["down"]); len(down) > 0 {
		finding := unchecked(model.Stop, name+" can't connect to "+prose.List(down)+" by SSH, and kato needs that",
			model.Advise("Check that the node is up, and that sshd is running there."))
		return withSubjects(finding, down)
	}

	failedList, hasList := values["bad"]
	if !ran || !result.OK() || !hasList {
		return unchecked(model.Warn, "alsbot couldn't check whether "+name+" reaches the other nodes by SSH",
			model.Advise("Try %s on %s by hand.", model.Typed("ssh IP true"), name))
	}
	if strings.TrimSpace(failedList) == "" {
		return model.Finding{}
	}

	failed := nodesIn(failedList)
	finding := violation(model.Stop, name+" can't reach "+prose.List(failed)+" by SSH without a password yet")
	if node == model.Core {
		finding.Fix = model.Advise("To set it up, type %s.", c.Command("ssh", "setup"))
	}
	return withSubjects(finding, failed)
}

// nodesIn returns the IP addresses in a node's output. It drops all other words, because the result is shown to people.
func nodesIn(text string) (ips []string) {
	for word := range strings.FieldsSeq(text) {
		if kato.IsIP(word) {
			ips = append(ips, word)
		}
	}
	return ips
}

// SudoAsksNothing checks that sudo needs no password.
var SudoAsksNothing = Check{
	Key:  "sudo",
	Name: "sudo asks for no password",
	Why:  "commands that need root would hang at a prompt",
	Fix: model.Advise("Add a file to /etc/sudoers.d there, owned by root with mode 0440, " +
		"that lets the system user (usually helion) run ALL as root with the tag NOPASSWD. Remove it afterwards."),
	probes: func(_ model.Cluster, node string) []model.Step {
		return []model.Step{probeSudo.Probe(node, []string{"sudo", "-n", "true"}).Tolerated()}
	},
	read: func(_ model.Cluster, node string, rs model.Results) model.Finding {
		r, ok := rs.Of(probeSudo, node)
		if ok && r.OK() {
			return model.Finding{}
		}
		// Trouble means that the probe has no exit status, so sudo didn't refuse it.
		if why, failed := failure.Why(r, failure.CleanExit); failed && r.Trouble != "" {
			return unchecked(why.Level, why.Text, why.Fix)
		}
		return violation(model.Stop, "sudo on "+model.NodeName(node)+" asks for a password first")
	},
}

// FreeDisk returns the check that at least need bytes of disk are free. A shortage stops the plan.
func FreeDisk(need int64) Check {
	return FreeResource("disk", "free", need, model.Stop, "archives and versions are unpacked there, and a full disk would interrupt this",
		model.Advise("Make room on NODE."))
}

// FreeMemory returns the check that at least need bytes of memory are free. A shortage is only a warning.
func FreeMemory(need int64) Check {
	return FreeResource("memory", "memory", need, model.Warn, "processes that restart may be killed when memory runs out",
		model.Advise("Stop roles on NODE that you don't need right now."))
}

// FreeResource returns a check that at least need bytes of a resource are free. The argument "what" names the resource in messages,
// and key names it in the output of SpaceProbe. level is that of the finding for a shortage. why and fix are as in Check.
func FreeResource(what, key string, need int64, level model.Level, why string, fix model.Advice) Check {
	return Check{
		Name: "enough " + what + " is free", Key: "free-" + what, Why: why, Fix: fix,
		probes: func(_ model.Cluster, node string) []model.Step { return []model.Step{SpaceProbe(node)} },
		read: func(_ model.Cluster, node string, rs model.Results) model.Finding {
			r, ok := rs.Of(SpaceID, node)
			// Trouble says why the step has no exit status, such as a timeout.
			if !ok || r.Trouble != "" {
				trouble := prose.TextOrNone(printed.Printable(r.Trouble, 160))
				return unchecked(model.Stop, model.NodeName(node)+" didn't report its free "+what+": "+trouble, r.Fix.AsSentence())
			}

			free, err := strconv.ParseInt(model.KeyValues(r.Output)[key], 10, 64)
			switch {
			case err != nil:
				return unchecked(model.Warn, "the free "+what+" of "+model.NodeName(node)+" couldn't be read",
					model.Advise("Check with %s and %s on the node.", model.Typed("df"), model.Typed("free")))
			case free < need:
				// Volatile means that the problem changes by itself, so approvals ignore it unless it stops the plan.
				return model.Finding{Level: level,
					Text:     fmt.Sprintf("%s has %s of free %s, but needs %s", model.NodeName(node), prose.Size(free), what, prose.Size(need)),
					Volatile: true}
			}

			return model.Finding{}
		},
	}
}

// SpaceProbe returns the probe of a node's free disk and memory.
func SpaceProbe(node string) model.Step {
	return SpaceID.Probe(node, checkSpace.Command()).Tolerated()
}

// FilesystemNode checks that a cluster of several nodes has a node with the filesystem role.
var FilesystemNode = Check{
	Key:  "filesystem-role",
	Name: "a node has the filesystem role",
	Why:  "exports run on that node; without it they run on the core",
	Fix: model.Advise("If files of the filesystem service are missing from exports, add the role to their node: type %s.",
		model.Typed("role add filesystem --node IP @CLUSTER")),
	read: func(c model.Cluster, _ string, _ model.Results) model.Finding {
		if _, ok := c.NodeWith("filesystem"); ok || c.Micro() {
			return model.Finding{}
		}
		return violation(model.Warn, "alsbot found no node with the filesystem role")
	},
}

// RolesDown is the key of the finding that roles aren't running.
const RolesDown = "roles-down"

// RolesRun checks that all roles run, and that kato's status agrees with its list of nodes.
var RolesRun = Check{
	Key:    RolesDown,
	Name:   "all roles are running",
	Why:    "kato may start such roles, skip them, or stop at them",
	Fix:    model.Advise("Start the ones you need: type %s.", model.Typed("start ROLE --node IP @CLUSTER")),
	probes: func(c model.Cluster, _ string) []model.Step { return []model.Step{probe.Roles(c)} },
	read:   readRolesRun,
}

// readRolesRun checks before a change that all roles run, and that kato's status agrees with its list of nodes.
// It returns the first problem, or an empty finding if there is none.
func readRolesRun(c model.Cluster, _ string, rs model.Results) model.Finding {
	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		finding := model.FindingOf(model.Stop, err)
		// This key says that the precondition couldn't be checked, and not that it is violated.
		finding.Key = uncheckedKey
		return finding
	}

	if unhealthy, _ := probe.Unhealthy(status); len(unhealthy) > 0 {
		return withSubjects(rolesDownFinding(c, status), unhealthy)
	}
	if unlisted := probe.UnlistedNodes(c.Nodes, status); len(unlisted) > 0 {
		return violation(model.Stop, "kato's status has nodes that its list lacks, "+prose.List(unlisted))
	}

	// Without a list of nodes, there is nothing to compare the status with.
	if c.CoreIP() == model.Core {
		return model.Finding{}
	}
	absentNodes, missingRoles := status.Lacks(c.Nodes)
	if lacking := slices.Concat(absentNodes, missingRoles); len(lacking) > 0 {
		return withSubjects(violation(model.Stop, "kato's status doesn't show "+prose.List(lacking)), lacking)
	}
	return model.Finding{}
}

// rolesDownFinding returns the finding for a status in which some roles don't run. If nodes don't answer, it has advice about those.
func rolesDownFinding(c model.Cluster, status kato.Status) model.Finding {
	finding := violation(model.Stop, "not all roles are running, "+prose.List(describeUnhealthy(status)))
	// Roles that are only starting or stopping change by themselves, so an approval doesn't depend on that warning.
	finding.Volatile = probe.OnlyMoving(status)

	for _, node := range status.Nodes(model.AnyRole) {
		if status.Silent(node) {
			finding.Nodes = append(finding.Nodes, node)
		}
	}
	if len(finding.Nodes) > 0 {
		removeNode := model.Advise("If a node is permanently gone, take it out of the cluster: run %s on the core.",
			model.Typed("kato node remove --skip-detach IP"))
		finding.Fix = probe.StatusAdvice(c, status).And(removeNode)
	}

	return finding
}

// describeUnhealthy returns a clause for each node that doesn't answer, and for each role that is down on the other nodes.
func describeUnhealthy(status kato.Status) []string {
	var nodes, roles []string
	for _, node := range status.Nodes(model.AnyRole) {
		if status.Silent(node) {
			nodes = append(nodes, model.NodeName(node)+" is unreachable")
		} else {
			roles = append(roles, probe.UnhealthyOn(status, node)...)
		}
	}
	return append(nodes, roles...)
}

// NotInMaintenance checks that maintenance mode is off.
var NotInMaintenance = Check{
	Key:  "maintenance",
	Name: "maintenance mode is off",
	Why:  "the controller refuses changes, including those of an import",
	Fix:  model.Advise("To turn it off, type %s.", model.Typed("maintenance off @CLUSTER")),
	probes: func(c model.Cluster, _ string) []model.Step {
		return []model.Step{probe.Maintenance(c, probe.MaintenanceID).Tolerated()}
	},
	read: func(c model.Cluster, _ string, rs model.Results) model.Finding {
		isOn, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
		switch {
		case err != nil:
			return unchecked(model.Warn, "alsbot couldn't check whether maintenance mode is on: "+err.Error(),
				model.Advise("To check, type %s.", c.Command("maintenance", "status")))
		case isOn:
			return violation(model.Warn, "maintenance mode is on")
		}
		return model.Finding{}
	},
}

// NoOtherJob checks in the processes of a node that no other kato job runs, because kato has no lock. A run of alsbot itself is no
// conflict: the runs of one cluster wait for each other.
var NoOtherJob = Check{
	Key:    "kato-busy",
	Name:   "no other kato job is running",
	OnNode: true,
	Why:    "kato has no lock, and two kato jobs at once interfere",
	Fix:    model.Advise("Wait until it ends. To see who started it, run %s on NODE.", model.Typed("ps -ef")),
	probes: func(_ model.Cluster, node string) []model.Step {
		return []model.Step{probeJobs.Probe(node, []string{"ps", "-e", "-ww", "-o", "pid=", "-o", "args="}).Tolerated()}
	},
	read: func(c model.Cluster, node string, rs model.Results) model.Finding {
		// A run of alsbot is at work on the cluster, so a job may be its own. This request waits for that run and is planned again.
		if c.Busy != "" {
			return model.Finding{}
		}

		// A job in the readable part of the list counts, even if the rest can't be read.
		r, _ := rs.Of(probeJobs, node)
		jobs, err := kato.ReadJobs(r.Output)
		if len(jobs) > 0 {
			return model.Finding{Level: model.Stop, Volatile: true,
				Text: fmt.Sprintf("`kato %s` is already running on %s, as process %d", jobs[0].Command, model.NodeName(node), jobs[0].PID)}
		}

		isComplete := err == nil && r.OK() && !r.Cut
		if !isComplete {
			return unchecked(model.Warn, "alsbot couldn't check whether another kato job is running on "+model.NodeName(node),
				model.Advise("Check with %s there.", model.Typed("ps -ef")))
		}
		return model.Finding{}
	},
}

// NoOtherJobs returns the preconditions that no other kato job is running: on the node where kato will run, and on the core, from which
// kato works on all nodes.
func NoOtherJobs(node string) []Need {
	needs := []Need{{Check: NoOtherJob, Node: node}}
	if node != model.Core {
		needs = append(needs, Need{Check: NoOtherJob, Node: model.Core})
	}
	return needs
}

// NoneNeedsMaintenance warns if a kato job runs on the core, because somebody may have turned maintenance mode on for that job. It
// doesn't stop the plan, because the job may hang.
var NoneNeedsMaintenance = func() Need {
	need := Need{Check: NoOtherJob, Node: model.Core, Warn: true}
	need.Why = "it may need maintenance mode"
	need.Fix = model.Advise("If it does, turn the mode on again: type %s.", model.Typed("maintenance on @CLUSTER"))
	return need
}()
