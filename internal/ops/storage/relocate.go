// Package storage contains the operations on the disks of a node: they prepare a volume, move data to it, and turn on quotas.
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

// `kato relocate` moves data to another filesystem. kato stops the node's roles first and doesn't start them again, so the plan
// starts them.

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

// dataStep returns the step that measures the first of some directories that exists. That may take long on a big disk, so the step
// tolerates a failure: the move is possible without the size.
func dataStep(id model.StepID, node string, dirs ...string) model.Step {
	return id.Probe(node, dataProbe.Command(dirs...)).Tolerated().WithLimit(10 * time.Minute)
}

// RelocateServices is the operation `relocate services`.
var RelocateServices = relocateOp("services", "move the data services' files on a node to another filesystem",
	"/mnt/ebs/services --node 10.0.0.11").
	WithListing(model.TopicSetup, 50, "move service data")

// RelocateDroplets is the operation `relocate droplets`.
var RelocateDroplets = relocateOp("droplets", "move the applications' droplets on a controller to another filesystem",
	"/mnt/ebs/droplets --node 10.0.0.10").
	WithListing(model.TopicSetup, 60, "move app droplets")

// RelocateContainers is the operation `relocate containers`.
var RelocateContainers = relocateOp("containers", "move the containers on a DEA to another filesystem",
	"/mnt/containers --node 10.0.0.12").
	WithListing(model.TopicSetup, 70, "move DEA containers")

// relocateOp returns the operation that relocates one kind of data: "services", "droplets" or "containers". example contains the
// arguments of its example. Measuring the old and the new directory, and a new status, prove success.
func relocateOp(dataKind, summary, example string) model.Operation {
	return model.Operation{
		Name: "relocate " + dataKind, Family: familyStorage, Effect: model.FixedEffect(model.Restart), Survey: true,
		Summary: summary,
		Detail: "alsbot first checks that the data fits. " +
			"It then stops all roles on the node, moves the data, and starts the roles again, even after a failure.\n" +
			"The filesystem must be mounted already. " +
			"`storage prepare` formats and mounts an empty volume, and `quota enable` turns quotas on.\n" +
			"If PATH has a subdirectory named " + dataKind + ", the data goes there.",
		Proof: "the new location has as much data as the old one had, the old location is empty or links to the new one, and a " +
			"new `kato status` shows the roles running.",
		Example: "relocate " + dataKind + " " + example + " @prod",
		Asks:    "Move the " + dataKind + " of {target} to {PATH}",
		Params: []model.Param{{Name: "PATH", Kind: model.KindPath,
			Help: "an existing directory on the node: empty, or with a subdirectory named " + dataKind}},
		Flags: model.NodeFlag("the node; required if several nodes have this data"),
		Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
			ip, err := dataNode(r, c)
			if err != nil {
				return nil, err
			}

			node := c.StepNode(ip)
			probes := []model.Step{
				probePlace.Probe(node, placeProbe.Command(r.Arg(0), dataKind)),
				probe.Roles(c),
				dataStep(probeData, node, precheck.DataDirs(dataKind)...),
			}
			return append(probes, precheck.Probes(c, precheck.NoOtherJobs(node))...), nil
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

// dataNode returns the node that holds the data which a request such as `relocate droplets PATH` moves. If several nodes do, the request
// must name one with --node. It also refuses a target directory that belongs to the operating system.
func dataNode(r model.Request, c model.Cluster) (string, error) {
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return "", err
	}
	if systemDir, isSystem := precheck.SystemDir(r.Arg(0)); isSystem {
		return "", model.Refuse(model.Advise("Choose a mounted directory, e.g. /mnt/data."), "%s is part of the node's operating system (%s)",
			r.Arg(0), systemDir)
	}

	var holders []string
	for _, n := range c.Nodes {
		if slices.ContainsFunc(dataRoles[r.Operation], func(role string) bool { return slices.Contains(n.Roles, role) }) {
			holders = append(holders, n.IP)
		}
	}

	dataKind := strings.TrimPrefix(r.Operation, "relocate ")
	ip := r.Flag(model.FlagNode)
	holdsNoData := len(holders) > 0 && !slices.Contains(holders, ip) // If no node is known to hold the data, any node is accepted.
	switch {
	case ip != "" && holdsNoData:
		return "", model.Refuse(model.Advise("Choose one of %s.", prose.List(holders)), "node %s holds no %s", ip, dataKind)
	case ip != "":
		return ip, nil
	case len(holders) == 1:
		return holders[0], nil
	case len(holders) == 0:
		return "", model.Refuse(model.Advise("Name the node with --node IP."), "alsbot knows no node that holds %s", dataKind)
	}

	return "", model.Refuse(model.AskForNode(r, holders), "%d nodes hold %s", len(holders), dataKind)
}

// planRelocate plans `relocate`, which moves an ALS node's services, droplets or containers to another filesystem. It checks the target
// directory first. The steps stop the node's roles, measure the data, move it, measure it again, and start the roles, even after a failure.
func planRelocate(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	p.Patience = probe.RolePatience
	ip, err := dataNode(r, c)
	if err != nil {
		return p, err
	}

	node := c.StepNode(ip)
	dataKind := strings.TrimPrefix(r.Operation, "relocate ")
	targetResult, _ := rs.Of(probePlace, "")
	target := model.KeyValues(targetResult.Output)

	// If PATH has a subdirectory that is named after the data, the data goes there.
	targetDir := r.Arg(0)
	if target["inside"] == "yes" {
		targetDir = path.Join(targetDir, dataKind)
	}

	source := readMeasure(rs, probeData)
	enableQuotas := c.Command("quota", "enable", targetDir, "--node", ip)
	p.Findings = append(placeFindings(targetResult, target, targetDir, dataKind, enableQuotas),
		freeSpaceFindings(target, source, targetDir, dataKind)...)
	precheck.Apply(&p, c, precheck.NoOtherJobs(node), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Warn, err))
	}

	roles := c.RolesOnNodes([]string{ip}, status)
	if len(roles) == 0 {
		p.Findings.Stop("alsbot doesn't know which roles "+model.NodeName(ip)+" has, and all of them would stop",
			model.Advise("To check, type %s and %s.", c.Command("nodes"), c.Command("status")))
		return p, nil
	}

	if dataKind == "droplets" && len(c.NodesWith("controller")) > 1 {
		p.Findings.Warn("several controllers share the droplets: this moves them for all",
			model.Advise("Check that every controller sees the new place."))
	}

	running, stop, start := stopAndStart(c, roles, status)
	p.Roles = running
	p.Facts = []model.Fact{
		{Key: "node", Name: "node", Value: model.NodeName(ip)},
		{Key: "from", Name: "from", Value: dataKind},
		{Key: "to", Name: "to", Value: targetDir + " on " + printed.QuotedName(target["mount"], 100)},
	}
	p.Facts = append(p.Facts, pausedFacts(roles, running)...)

	p.Steps = []model.Step{
		stepStopNode.Step(node, stop),
		dataStep(stepBefore, node, precheck.DataDirs(dataKind)...),
		stepRelocate.Step(node, c.KatoArgv("relocate", dataKind, targetDir)),
		dataStep(stepAfter, node, targetDir),
	}
	if len(running) > 0 {
		p.Steps = append(p.Steps, stepStartNode.Step(node, start).AsCleanup())
	}

	p.Verify = []model.Step{
		dataStep(probePlaceAfter, node, targetDir),
		dataStep(probeDataAfter, node, precheck.DataDirs(dataKind)...),
		probe.Kato(c, probe.RolesAfterID, "status"),
	}
	desired := append(desiredAfterRelocate(target["real"], target["device"]), judge.DesiredRoles(running, "running")...)
	judge.SetDesiredState(&p, c, rs, "", desired...)

	if source.known {
		p.Note(model.SubjectBytes, strconv.FormatInt(source.bytes, 10))
	}
	p.Notes = append(p.DurationNote(c), sizeNotes(source, target["free"])...)
	return p, nil
}

// pausedFacts tells approvers which of a node's roles stop and start again while its data moves, and which are stopped already and stay so.
// running is a subset of roles.
func pausedFacts(roles, running []model.RoleOnNode) []model.Fact {
	facts := []model.Fact{{Key: "stopping-roles", Name: "roles that stop and start", Value: prose.TextOrNone(model.AllRoleWords(running))}}
	if len(running) >= len(roles) {
		return facts
	}

	var stopped []model.RoleOnNode
	for _, role := range roles {
		if !slices.Contains(running, role) {
			stopped = append(stopped, role)
		}
	}

	return append(facts, model.Fact{Key: "stopped-roles", Name: "roles that are stopped, and stay so", Value: model.AllRoleWords(stopped)})
}

// stopAndStart returns those of a node's roles that run, and the commands that stop and start them. Without a status, all roles count
// as running. If some roles are already stopped, the commands name the others, because a plain `kato start` would start all.
func stopAndStart(c model.Cluster, roles []model.RoleOnNode, status kato.Status) (running []model.RoleOnNode, stop, start []string) {
	isDown := func(pair model.RoleOnNode) bool { return len(status) > 0 && status.Of(pair.Node, pair.Role).Down() }
	running = slices.DeleteFunc(slices.Clone(roles), isDown)

	stop, start = c.KatoArgv("stop"), c.KatoArgv("start")
	if len(running) < len(roles) {
		for _, pair := range running {
			start = append(start, pair.Role)
			stop = append(stop, pair.Role)
		}
	}

	return running, stop, start
}

// sizeNotes says how much data moves, and how much space is free at the target. free is a number of bytes, as the probe printed it.
func sizeNotes(source measure, free string) (notes []string) {
	if source.known {
		notes = append(notes, fmt.Sprintf("%s in %s will move.", prose.Size(source.bytes), entriesWords(source.entries)))
	}
	if n, err := strconv.ParseInt(free, 10, 64); err == nil {
		notes = append(notes, prose.Size(n)+" is free there.")
	}
	return notes
}

// checkRolesStopped says why the move must not go on after a step, or "" if it may. waits is true if the roles may still stop. It keeps
// data from being moved while roles still run, because old versions of kato exit with status 0 even if they can't stop the roles.
func checkRolesStopped(c model.Cluster, p model.Plan, step model.Step, rs model.Results) (why string, waits bool) {
	res, _ := rs.Find(step.ResultKey(), step.Node)
	if complaint := kato.Complaint(res.Output); complaint != "" {
		return complaint, false
	}

	// The error is ignored, because kato may not answer while the core's roles are stopped.
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	pairs := p.Roles
	// Check all roles of the node: somebody may have started others since the plan was made.
	if len(pairs) > 0 {
		pairs = c.RolesOnNodes([]string{pairs[0].Node}, status)
	}

	stopState := judge.StopStateOf(status, pairs)
	if notStopped := slices.Concat(stopState.Running, stopState.Moving); len(notStopped) > 0 {
		return "not stopped: " + prose.List(notStopped), len(stopState.Running) == 0
	}
	return "", false
}

// placeFindings checks whether `relocate` can move data to the directory dir, which must exist, be empty and writable, and survive a
// reboot. dataKind is "services", "droplets" or "containers". res is the result of place_probe.sh, and values contains its key=value lines.
// enableQuotas is the command that turns on the quotas there.
func placeFindings(res model.Result, values map[string]string, dir, dataKind string, enableQuotas model.Typed) []model.Finding {
	var findings model.Findings
	add := func(level model.Level, fix model.Advice, format string, args ...any) {
		findings = append(findings, model.Finding{Level: level, Text: fmt.Sprintf(format, args...), Fix: fix, Nodes: []string{res.Node}})
	}
	node := model.NodeName(res.Node)

	switch values["state"] {
	case "missing":
		add(model.Stop, model.Advise("Mount the filesystem and make the directory first."), "there is no directory %s on %s", dir, node)
		return findings
	// The script printed no state, so it probably failed.
	case "":
		if f, failed := failure.Why(res, failure.CleanExit); failed {
			return append(findings, f.Finding)
		}
		add(model.Stop, model.Advise("Try again."), "%s on %s couldn't be checked", dir, node)
		return findings
	}

	// The directory may be a link into the operating system.
	if systemDir, isSystem := precheck.SystemDir(values["real"]); isSystem {
		add(model.Stop, model.Advise("Choose a mounted directory."), "%s is %s, which is part of the node's operating system (%s)", dir,
			printed.QuotedName(values["real"], 200), systemDir)
		// The same command can't succeed later, so the person has to type another path.
		findings[len(findings)-1].Fix.Reword = true
	}

	if values["state"] == "readonly" {
		add(model.Stop, model.Advise("Let the system user write there, or mount it for writing."), "%s on %s isn't writable", dir, node)
	}
	if values["entries"] != "0" {
		add(model.Stop, model.Advise("Make an empty directory for them."), "%s on %s isn't empty", dir, node)
	}
	if (backups.Mount{Type: values["type"]}).InMemory() {
		add(model.Stop, model.Advise("Choose a filesystem on a disk."), "%s on %s is in memory, and empty after a reboot", dir, node)
	}
	if values["mount"] == "/" {
		add(model.Warn, model.Advise("Mount the filesystem first, or the move gains nothing."), "%s is on the node's root filesystem", dir)
	}

	if values["fstab"] == "no" {
		add(model.Stop, model.Advise("Add it to /etc/fstab on the node first."),
			"/etc/fstab doesn't mount %s after a reboot: the %s would be missing then",
			printed.QuotedName(values["mount"], 100), dataKind)
	}

	if values["quotas"] != "on" {
		add(model.Warn, model.Advise("To turn them on, type %s.", enableQuotas),
			"quotas are off for the filesystem of %s, so nothing limits disk use", dir)
	}
	if dataKind == "services" && strings.HasPrefix(values["type"], "nfs") {
		add(model.Warn, model.Advise("Use block storage or SSHFS."), "%s is on NFS, which the filesystem service must not use", dir)
	}

	return findings
}
