// Package storage has the operations on the disks of a node: they prepare a volume, move data to it, and turn on quotas.
package storage

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Relocation: `kato relocate` moves data to another filesystem. kato stops the
// node's roles first and starts none of them again, so the plan does.

var placeProbe = nodescript.Load("als/place_probe.sh")

var dataProbe = nodescript.Load("als/data_probe.sh")

const familyStorage = "storage"

var (
	probePlace      = model.StepID{Key: "place", Label: "look at the new place"}
	probePlaceAfter = model.StepID{Key: "place-after", Label: "look at the new place again"}
	stepStopNode    = model.StepID{Key: "node-stop", Label: "stop the node's roles"}
	stepStartNode   = model.StepID{Key: "node-start", Label: "start the node's roles"}
	stepRelocate    = model.StepID{Key: "relocate", Label: "relocate"}
	probeData       = model.StepID{Key: "data", Label: "measure what is to move"}
	stepBefore      = model.StepID{Key: "data-before", Label: "measure it before the move"}
	stepAfter       = model.StepID{Key: "data-moved", Label: "measure it at the new place"}
	probeDataAfter  = model.StepID{Key: "data-after", Label: "look at the old place again"}
)

// dataStep returns the step that measures the first directory that exists. It
// may take long on a big disk, so it tolerates a failure: the move is possible
// without a figure.
func dataStep(id model.StepID, node string, places ...string) model.Step {
	return id.Probe(node, dataProbe.Command(places...)).Tolerated().WithLimit(10 * time.Minute)
}

// RelocateServices is the operation `relocate services`.
var RelocateServices = relocateOp("services", "move the data services' files on a node to another filesystem", "/mnt/ebs/services --node 10.0.0.11").
	WithListing(model.TopicSetup, 50, "move service data")

// RelocateDroplets is the operation `relocate droplets`.
var RelocateDroplets = relocateOp("droplets", "move the applications' droplets on a controller to another filesystem",
	"/mnt/ebs/droplets --node 10.0.0.10").
	WithListing(model.TopicSetup, 60, "move app droplets")

// RelocateContainers is the operation `relocate containers`.
var RelocateContainers = relocateOp("containers", "move the containers on a DEA to another filesystem",
	"/mnt/containers --node 10.0.0.12").
	WithListing(model.TopicSetup, 70, "move DEA containers")

// relocateOp returns a relocation. It is proven by measuring both places and
// by a new status.
func relocateOp(what, summary, example string) model.Operation {
	return model.Operation{
		Name: "relocate " + what, Family: familyStorage, Effect: model.FixedEffect(model.Restart), Survey: true,
		Summary: summary,
		Detail: "alsbot first checks that the data fits. " +
			"It then stops all roles on the node, moves the data, and starts the roles again, even after a failure.\n" +
			"The filesystem must be mounted already. " +
			"`storage prepare` formats and mounts an empty volume, and `quota enable` turns quotas on.\n" +
			"If PATH has a subdirectory named " + what + ", the data goes there.",
		Proof: "the new location has as much data as the old one had, the old location is empty or links to the new one, and a " +
			"new `kato status` shows the roles running.",
		Example: "relocate " + what + " " + example + " @prod",
		Asks:    "Move the " + what + " of {target} to {PATH}",
		Params: []model.Param{{Name: "PATH", Kind: model.KindPath,
			Help: "an existing directory on the node: empty, or with a subdirectory named " + what}},
		Flags: model.NodeFlag("the node; required if several nodes have this data"),
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			ip, err := dataNode(r, c)
			if err != nil {
				return nil, err
			}
			probes := []model.Step{probePlace.Probe(c.StepNode(ip), placeProbe.Command(r.Arg(0), what)), probe.Roles(c),
				dataStep(probeData, c.StepNode(ip), precheck.DataDirs(what)...)}
			return append(probes, precheck.Probes(c, precheck.NoOtherJobs(c.StepNode(ip)))...), nil
		},
		Plan:  planRelocate,
		Judge: judge.ByDesiredState(relocateWording),
		Holds: checkRolesStopped,
	}
}

// dataRoles maps each operation to the roles whose nodes hold what it moves.
var dataRoles = map[string][]string{
	"relocate services":   archives.Services,
	"relocate droplets":   {"controller"},
	"relocate containers": {"dea"},
}

// dataNode returns the node that holds what is moved. If several do, the
// request must name one.
func dataNode(r model.Request, c model.Cluster) (string, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return "", err
	}
	if s, own := precheck.SystemDir(r.Arg(0)); own {
		return "", model.Refuse(model.Advise("Choose a mounted directory, e.g. /mnt/data."), "%s is part of the node's operating system (%s)",
			r.Arg(0), s)
	}

	var have []string
	for _, n := range c.Nodes {
		if slices.ContainsFunc(dataRoles[r.Operation], func(role string) bool { return slices.Contains(n.Roles, role) }) {
			have = append(have, n.IP)
		}
	}

	what := strings.TrimPrefix(r.Operation, "relocate ")
	switch ip := r.Flag(model.FlagNode); {
	case ip != "" && len(have) > 0 && !slices.Contains(have, ip):
		return "", model.Refuse(model.Advise("Choose one of %s.", prose.List(have)), "node %s holds no %s", ip, what)
	case ip != "":
		return ip, nil
	case len(have) == 1:
		return have[0], nil
	case len(have) == 0:
		return "", model.Refuse(model.Advise("Name the node with --node IP."), "alsbot knows no node that holds %s", what)
	}

	return "", model.Refuse(model.AskForNode(r, have), "%d nodes hold %s", len(have), what)
}

func planRelocate(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	p.Patience = probe.RolePatience
	ip, err := dataNode(r, c)
	if err != nil {
		return p, err
	}

	what := strings.TrimPrefix(r.Operation, "relocate ")
	probed, _ := rs.Of(probePlace, "")
	seen := model.KeyValues(probed.Output)
	to := r.Arg(0)

	// PATH has a subdirectory that is named after the data, so the data goes there.
	if seen["inside"] == "yes" {
		to = path.Join(to, what)
	}

	source := readMeasure(rs, probeData)
	p.Findings = append(placeFindings(probed, seen, to, what, c.Command("quota", "enable", to, "--node", ip)),
		freeSpaceFindings(seen, source, to, what)...)
	precheck.Apply(&p, c, precheck.NoOtherJobs(c.StepNode(ip)), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Warn, err))
	}

	all := c.RolesOnNodes([]string{ip}, status)
	if len(all) == 0 {
		p.Findings.Stop("alsbot doesn't know which roles "+model.NodeName(ip)+" has, and all of them would stop",
			model.Advise("To check, type %s and %s.", c.Command("nodes"), c.Command("status")))
		return p, nil
	}

	pairs, stop, start := stopAndStart(c, all, status)
	if what == "droplets" && len(c.NodesWith("controller")) > 1 {
		p.Findings.Warn("several controllers share the droplets: this moves them for all",
			model.Advise("Check that every controller sees the new place."))
	}

	node := c.StepNode(ip)
	p.Facts = append([]model.Fact{{Key: "node", Name: "node", Value: model.NodeName(ip)}, {Key: "from", Name: "from", Value: what},
		{Key: "to", Name: "to", Value: to + " on " + printed.QuotedName(seen["mount"], 100)}}, pausedFacts(all, pairs)...)
	p.Steps = []model.Step{
		stepStopNode.Step(node, stop),
		dataStep(stepBefore, node, precheck.DataDirs(what)...),
		stepRelocate.Step(node, c.KatoArgv("relocate", what, to)),
		dataStep(stepAfter, node, to),
	}
	if len(pairs) > 0 {
		p.Steps = append(p.Steps, stepStartNode.Step(node, start).AsCleanup())
	}

	p.Verify = []model.Step{dataStep(probePlaceAfter, node, to), dataStep(probeDataAfter, node, precheck.DataDirs(what)...),
		probe.Kato(c, probe.RolesAfterID, "status")}
	p.Roles = pairs
	judge.SetDesiredState(&p, c, rs, "", append(desiredAfterRelocate(seen["real"], seen["device"]), judge.DesiredRoles(pairs, "running")...)...)
	if source.known {
		p.Note(model.SubjectBytes, strconv.FormatInt(source.bytes, 10))
	}

	p.Notes = append(p.DurationNote(c), sizeNotes(source, seen["free"])...)
	return p, nil
}

// pausedFacts says which of a node's roles stop and start, and which stay stopped.
func pausedFacts(all, running []model.RoleOnNode) []model.Fact {
	facts := []model.Fact{{Key: "stopping-roles", Name: "roles that stop and start", Value: prose.TextOrNone(model.AllRoleWords(running))}}
	if len(running) >= len(all) {
		return facts
	}
	stopped := slices.DeleteFunc(all, func(w model.RoleOnNode) bool { return slices.Contains(running, w) })
	return append(facts, model.Fact{Key: "stopped-roles", Name: "roles that are stopped, and stay so", Value: model.AllRoleWords(stopped)})
}

// stopAndStart returns the running roles, and the commands that stop and start them. If some roles are already stopped, the
// commands name the others, because a plain `kato start` would start all.
func stopAndStart(c model.Cluster, all []model.RoleOnNode, status kato.Status) (pairs []model.RoleOnNode, stop, start []string) {
	pairs = slices.DeleteFunc(slices.Clone(all), func(w model.RoleOnNode) bool {
		return len(status) > 0 && status.Of(w.Node, w.Role).Down()
	})
	stop, start = c.KatoArgv("stop"), c.KatoArgv("start")
	if len(pairs) < len(all) {
		for _, w := range pairs {
			start, stop = append(start, w.Role), append(stop, w.Role)
		}
	}
	return pairs, stop, start
}

// sizeNotes says how much moves, and how much is free there.
func sizeNotes(source measure, free string) (notes []string) {
	if source.known {
		notes = append(notes, fmt.Sprintf("%s in %s will move.", prose.Size(source.bytes), entriesWords(source.entries)))
	}
	if n, err := strconv.ParseInt(free, 10, 64); err == nil {
		notes = append(notes, prose.Size(n)+" is free there.")
	}
	return notes
}

// checkRolesStopped keeps data from being moved while roles still run. Old versions of kato exit with status 0 even if they can't
// stop them.
func checkRolesStopped(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	r, _ := rs.Find(after.ResultKey(), after.Node)
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}

	// The error is ignored, because kato may not answer while the core's roles are stopped.
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	pairs := p.Roles
	// Check all roles of the node: somebody may have started others since the plan was made.
	if len(pairs) > 0 {
		pairs = c.RolesOnNodes([]string{pairs[0].Node}, status)
	}

	st := judge.StopStateOf(status, pairs)
	if left := slices.Concat(st.Running, st.Moving); len(left) > 0 {
		return "not stopped: " + prose.List(left), len(st.Running) == 0
	}
	return "", false
}

// placeFindings checks the new place against what a move needs. quotas is the command that turns them on there.
func placeFindings(probe model.Result, seen map[string]string, path, what string, quotas model.Typed) []model.Finding {
	var out model.Findings
	add := func(l model.Level, fix model.Advice, format string, args ...any) {
		out = append(out, model.Finding{Level: l, Text: fmt.Sprintf(format, args...), Fix: fix, Nodes: []string{probe.Node}})
	}
	who := model.NodeName(probe.Node)

	switch seen["state"] {
	case "missing":
		add(model.Stop, model.Advise("Mount the filesystem and make the directory first."), "there is no directory %s on %s", path, who)
		return out
	case "":
		if f, bad := failure.Why(probe, failure.CleanExit); bad {
			return append(out, f.Finding)
		}
		add(model.Stop, model.Advise("Try again."), "%s on %s couldn't be checked", path, who)
		return out
	}

	if s, own := precheck.SystemDir(seen["real"]); own {
		add(model.Stop, model.Advise("Choose a mounted directory."), "%s is %s, which is part of the node's operating system (%s)", path,
			printed.QuotedName(seen["real"], 200), s)
		out[len(out)-1].Fix.Reword = true
	}

	if seen["state"] == "readonly" {
		add(model.Stop, model.Advise("Let the system user write there, or mount it for writing."), "%s on %s isn't writable", path, who)
	}
	if seen["entries"] != "0" {
		add(model.Stop, model.Advise("Make an empty directory for them."), "%s on %s isn't empty", path, who)
	}
	if (backups.Mount{Type: seen["type"]}).InMemory() {
		add(model.Stop, model.Advise("Choose a filesystem on a disk."), "%s on %s is in memory, and empty after a reboot", path, who)
	}
	if seen["mount"] == "/" {
		add(model.Warn, model.Advise("Mount the filesystem first, or the move gains nothing."), "%s is on the node's root filesystem", path)
	}

	if seen["fstab"] == "no" {
		add(model.Stop, model.Advise("Add it to /etc/fstab on the node first."),
			"/etc/fstab doesn't mount %s after a reboot: the %s would be missing then",
			printed.QuotedName(seen["mount"], 100), what)
	}

	if seen["quotas"] != "on" {
		add(model.Warn, model.Advise("To turn them on, type %s.", quotas),
			"quotas are off for the filesystem of %s, so nothing limits disk use", path)
	}
	if what == "services" && strings.HasPrefix(seen["type"], "nfs") {
		add(model.Warn, model.Advise("Use block storage or SSHFS."), "%s is on NFS, which the filesystem service must not use", path)
	}

	return out
}
