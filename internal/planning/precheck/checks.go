package precheck

import (
	_ "embed" // The directive go:embed needs this import.
	"errors"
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
	Key:  "ssh",
	Name: "every node is reachable by SSH without a password",
	Why:  "kato connects there during its work, and would hang at a prompt",
	Fix:  model.Advise("Copy its key there: %s for each of them, as the system user, on NODE.", model.Typed("ssh-copy-id IP")),
	probes: func(c model.Cluster, node string) []model.Step {
		var others []string
		for _, ip := range c.NodeNames() {
			if c.StepNode(ip) != node && kato.IsIP(ip) {
				others = append(others, ip)
			}
		}
		return []model.Step{probeSSH.Probe(node,
			SSHScript.Command(others...)).Tolerated().WithLimit(time.Minute + time.Duration(len(others))*12*time.Second)}
	},
	read: func(c model.Cluster, node string, rs model.Results) model.Finding {
		r, ok := rs.Of(probeSSH, node)
		seen := model.KeyValues(r.Output)
		// The script lists as "bad" all nodes where SSH failed, and as "down" those of them to which it could not connect.
		bad, said := seen["bad"]
		down := nodesIn(seen["down"])
		switch {
		case len(down) > 0:
			return withSubjects(unseen(model.Stop, model.NodeName(node)+" can't connect to "+prose.List(down)+" by SSH, and kato needs that",
				model.Advise("Check that the node is up, and that sshd is running there.")), down)
		case !ok || !r.OK() || !said:
			return unseen(model.Warn, "alsbot couldn't check whether "+model.NodeName(node)+" reaches the other nodes by SSH",
				model.Advise("Try %s on %s by hand.", model.Typed("ssh IP true"), model.NodeName(node)))
		case strings.TrimSpace(bad) != "":
			away := nodesIn(bad)
			o := withSubjects(problem(model.Stop, model.NodeName(node)+" can't reach "+prose.List(away)+" by SSH without a password yet"), away)
			if node == model.Core {
				o.Fix = model.Advise("To set it up, type %s.", c.Command("ssh", "setup"))
			}
			return o
		}
		return model.Finding{}
	},
}

// nodesIn returns the IP addresses in a node's output. It drops all other words, because the result is shown to people.
func nodesIn(text string) []string {
	return slices.DeleteFunc(strings.Fields(text), func(word string) bool { return !kato.IsIP(word) })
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
		if f, bad := failure.Why(r, failure.CleanExit); bad && r.Trouble != "" {
			return unseen(f.Level, f.Text, f.Fix)
		}
		return problem(model.Stop, "sudo on "+model.NodeName(node)+" asks for a password first")
	},
}

// FreeDisk checks that so many bytes of disk are free.
func FreeDisk(need int64) Check {
	return FreeResource("disk", "free", need, model.Stop, "archives and versions are unpacked there, and a full disk would interrupt this",
		model.Advise("Make room on NODE."))
}

// FreeMemory checks that so many bytes of memory are free.
func FreeMemory(need int64) Check {
	return FreeResource("memory", "memory", need, model.Warn, "processes that restart may be killed when memory runs out",
		model.Advise("Stop roles on NODE that you don't need right now."))
}

// FreeResource returns a check that at least need bytes of a resource are free. The argument "what" names the resource in messages,
// and key names it in the output of SpaceProbe.
func FreeResource(what, key string, need int64, level model.Level, why string, fix model.Advice) Check {
	return Check{
		Name: "enough " + what + " is free", Key: "free-" + what, Why: why, Fix: fix,
		probes: func(_ model.Cluster, node string) []model.Step { return []model.Step{SpaceProbe(node)} },
		read: func(_ model.Cluster, node string, rs model.Results) model.Finding {
			r, ok := rs.Of(SpaceID, node)
			if !ok || r.Trouble != "" {
				why := prose.TextOrNone(printed.Printable(r.Trouble, 160))
				return unseen(model.Stop, model.NodeName(node)+" didn't report its free "+what+": "+why, r.Fix.AsSentence())
			}

			free, err := strconv.ParseInt(model.KeyValues(r.Output)[key], 10, 64)
			switch {
			case err != nil:
				return unseen(model.Warn, "the free "+what+" of "+model.NodeName(node)+" couldn't be read",
					model.Advise("Check with %s and %s on the node.", model.Typed("df"), model.Typed("free")))
			case free < need:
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
		return problem(model.Warn, "alsbot found no node with the filesystem role")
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
	read: func(c model.Cluster, _ string, rs model.Results) model.Finding {
		status, err := probe.ReadStatus(c, rs, probe.RolesID)
		if err != nil {
			f := model.FindingOf(model.Stop, err)
			f.Key = unseenKey
			return f
		}
		bad, _ := probe.Unhealthy(status)
		if len(bad) > 0 {
			o := withSubjects(problem(model.Stop, "not all roles are running, "+prose.List(byNodeIfSilent(status))), bad)
			// Roles that are only starting or stopping change by themselves, so an approval doesn't depend on that warning.
			o.Volatile = probe.OnlyMoving(status)
			if slices.ContainsFunc(status.Nodes(model.AnyRole), status.Silent) {
				o.Nodes = slices.DeleteFunc(status.Nodes(model.AnyRole), func(node string) bool { return !status.Silent(node) })
				o.Fix = probe.StatusAdvice(c, status).And(model.Advise("If a node is permanently gone, take it out of the cluster: run %s on the core.",
					model.Typed("kato node remove --skip-detach IP")))
			}
			return o
		}
		if more := probe.UnlistedNodes(c.Nodes, status); len(more) > 0 {
			return problem(model.Stop, "kato's status has nodes that its list lacks, "+prose.List(more))
		}
		// Without a list of nodes, there is nothing to compare the status with.
		if c.CoreIP() == model.Core {
			return model.Finding{}
		}
		absent, missing := status.Lacks(c.Nodes)
		if unseen := append(absent, missing...); len(unseen) > 0 {
			return withSubjects(problem(model.Stop, "kato's status doesn't show "+prose.List(unseen)), unseen)
		}
		return model.Finding{}
	},
}

// byNodeIfSilent returns a clause for each node that doesn't answer, and for each role that is down on the other nodes.
func byNodeIfSilent(status kato.Status) []string {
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
		on, err := probe.ReadStep(rs, probe.MaintenanceID, kato.ReadBool)
		switch {
		case err != nil:
			return unseen(model.Warn, "alsbot couldn't check whether maintenance mode is on: "+err.Error(),
				model.Advise("To check, type %s.", c.Command("maintenance", "status")))
		case on:
			return problem(model.Warn, "maintenance mode is on")
		}
		return model.Finding{}
	},
}

// NoOtherJob checks the processes of a node, since kato has no lock. A run of
// alsbot itself is no conflict: runs of one cluster wait for each other.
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
		r, _ := rs.Of(probeJobs, node)
		jobs, err := kato.ReadJobs(r.Output)
		if !r.OK() || r.Cut {
			err = errors.New("alsbot found no processes")
		}
		switch {
		// A run of alsbot is at work on the cluster, so the job may be its own. This request waits for it and is planned again.
		case c.Busy != "":
			return model.Finding{}
		case err != nil && len(jobs) == 0:
			return unseen(model.Warn, "alsbot couldn't check whether another kato job is running on "+model.NodeName(node),
				model.Advise("Check with %s there.", model.Typed("ps -ef")))
		case len(jobs) > 0:
			return model.Finding{Level: model.Stop, Volatile: true,
				Text: fmt.Sprintf("`kato %s` is already running on %s, as process %d", jobs[0].Command, model.NodeName(node), jobs[0].PID)}
		}
		return model.Finding{}
	},
}

// NoOtherJobs returns the need on the node where kato will run and on the
// core: from there kato works on all nodes.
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
	n := Need{Check: NoOtherJob, Node: model.Core, Warn: true}
	n.Why = "it may need maintenance mode"
	n.Fix = model.Advise("If it does, turn the mode on again: type %s.", model.Typed("maintenance on @CLUSTER"))
	return n
}()
