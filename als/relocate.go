package als

import (
	_ "embed" // the script that runs on a node
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
)

// Relocation: `kato relocate` moves data to another filesystem. kato stops the
// node's roles first and starts none of them again, so the plan does.

//go:embed node/place_probe.sh
var placeProbe string

//go:embed node/data_probe.sh
var dataProbe string

const familyStorage = "storage"

var (
	probePlace      = stepID{"place", "look at the new place"}
	probePlaceAfter = stepID{"place-after", "look at the new place again"}
	stepStopNode    = stepID{"node-stop", "stop the node's roles"}
	stepStartNode   = stepID{"node-start", "start the node's roles"}
	stepRelocate    = stepID{"relocate", "relocate"}
	probeData       = stepID{"data", "measure what is to move"}
	stepBefore      = stepID{"data-before", "measure it before the move"}
	stepAfter       = stepID{"data-moved", "measure it at the new place"}
	probeDataAfter  = stepID{"data-after", "look at the old place again"}
)

// oldPlaces returns the directories where the data is, unless it was relocated
// before: that of ALS, and that of Stackato.
func oldPlaces(what string) []string { return []string{"/var/helion/" + what, "/var/stackato/" + what} }

// dataStep returns the step that measures the first directory that exists. It
// may take long on a big disk, so it tolerates a failure: the move is possible
// without a figure.
func dataStep(id stepID, node string, places ...string) Step {
	return id.probe(node, script(dataProbe, "alsbot-data", places...)).tolerated().within(10 * time.Minute)
}

var opRelocateServices = relocateOp("services", "move the data services' files on a node to another filesystem", "/mnt/ebs/services").
	listed(TopicSetup, 50, "move service data")

var opRelocateDroplets = relocateOp("droplets", "move the applications' droplets on a controller to another filesystem",
	"/mnt/ebs/droplets").
	listed(TopicSetup, 60, "move app droplets")

var opRelocateContainers = relocateOp("containers", "move the containers on a DEA to another filesystem", "/mnt/containers").
	listed(TopicSetup, 70, "move DEA containers")

// relocateOp returns a relocation. It is proven by measuring both places and
// by a new status.
func relocateOp(what, summary, example string) Operation {
	return Operation{
		Name: "relocate " + what, Family: familyStorage, Effect: always(Restart), Survey: true,
		Summary: summary,
		Detail: "All roles on the node stop, the data moves, and the roles start again, even after a failure.\n" +
			"alsbot measures the data first; it must fit.\n" +
			"The filesystem has to be mounted: `storage prepare` does that with an empty volume, and `quota enable` turns quotas on.\n" +
			"If PATH has a directory " + what + ", the data goes there.",
		Proof: "the new place holds as much as the old one did, the old one is empty or links to the new one, " +
			"and a new `kato status` says that the roles run.",
		Example: "relocate " + what + " " + example + " --node 10.0.0.11 @prod",
		Asks:    "Move the " + what + " of {target} to {PATH}",
		Params:  []Param{{Name: "PATH", Kind: KindPath, Help: "an existing directory on the node, empty or with one named " + what}},
		Flags:   nodeFlag("this node; without it, the only one that holds them"),
		Checks: func(r Request, c Cluster) ([]Step, error) {
			ip, err := dataNode(r, c)
			if err != nil {
				return nil, err
			}
			probes := []Step{probePlace.probe(c.at(ip), script(placeProbe, "alsbot-place", r.Arg(0), what)), c.probeRoles(),
				dataStep(probeData, c.at(ip), oldPlaces(what)...)}
			return append(probes, c.probesFor(noOtherJobs(c.at(ip)))...), nil
		},
		Plan:  planRelocate,
		Judge: judged(relocateEnding),
		Holds: relocateHolds,
	}
}

// dataRoles maps each operation to the roles whose nodes hold what it moves.
var dataRoles = map[string][]string{
	"relocate services":   services,
	"relocate droplets":   {"controller"},
	"relocate containers": {"dea"},
}

// dataNode returns the node that holds what is moved. If several do, the
// request must name one.
func dataNode(r Request, c Cluster) (string, error) {
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return "", err
	}
	if s, own := systemDir(r.Arg(0)); own {
		return "", refuse(Advise("Choose a mounted directory, e.g. /mnt/data."), "%s is part of the node's operating system (%s)", r.Arg(0), s)
	}
	var have []string
	for _, n := range c.Nodes {
		if slices.ContainsFunc(dataRoles[r.Operation], func(role string) bool { return slices.Contains(n.Roles, role) }) {
			have = append(have, n.IP)
		}
	}
	what := strings.TrimPrefix(r.Operation, "relocate ")
	switch ip := r.Flag(flagNode); {
	case ip != "" && len(have) > 0 && !slices.Contains(have, ip):
		return "", refuse(Advise("Choose one of %s.", list(have)), "node %s holds no %s", ip, what)
	case ip != "":
		return ip, nil
	case len(have) == 1:
		return have[0], nil
	case len(have) == 0:
		return "", refuse(Advise("Name the node with --node IP."), "alsbot knows no node that holds %s", what)
	}
	return "", refuse(Advise("Which node? Add --node: %s.", list(have)), "%d nodes hold %s", len(have), what)
}

func planRelocate(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Restart)
	p.Patience = patience
	ip, err := dataNode(r, c)
	if err != nil {
		return p, err
	}
	what := strings.TrimPrefix(r.Operation, "relocate ")
	probe, _ := rs.find(probePlace, "")
	seen := keyValues(probe.Output)
	to := r.Arg(0)
	if seen["inside"] == "yes" {
		to = path.Join(to, what)
	}
	source := measured(rs, probeData)
	p.Findings = append(placeFindings(probe, seen, to, what, c.command("quota", "enable", to, "--node", ip)),
		roomFindings(seen, source, to, what)...)
	p.checkNeeds(c, noOtherJobs(c.at(ip)), rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	status, err := c.status(rs, probeRoles)
	if err != nil {
		p.Findings.add(findingOf(Warn, err))
	}
	all := allPairs(c, []string{ip}, status)
	if len(all) == 0 {
		p.Findings.stop("alsbot doesn't know which roles "+nodeWords(ip)+" has, and all of them would stop",
			Advise("To check, type %s and %s.", c.command("nodes"), c.command("status")))
		return p, nil
	}
	pairs, stop, start := stopAndStart(c, all, status)
	if what == "droplets" && len(c.NodesWith("controller")) > 1 {
		p.Findings.warn("several controllers share the droplets: this moves them for all",
			Advise("Check that every controller sees the new place."))
	}
	node := c.at(ip)
	p.Facts = append([]Fact{{"node", "node", nodeWords(ip)}, {"from", "from", what},
		{"to", "to", to + " on " + kato.QuotedName(seen["mount"], 100)}}, pausedFacts(all, pairs)...)
	p.Steps = []Step{
		stepStopNode.on(node, stop),
		dataStep(stepBefore, node, oldPlaces(what)...),
		stepRelocate.on(node, c.kato("relocate", what, to)),
		dataStep(stepAfter, node, to),
	}
	if len(pairs) > 0 {
		p.Steps = append(p.Steps, stepStartNode.on(node, start).always())
	}
	p.Verify = []Step{dataStep(probePlaceAfter, node, to), dataStep(probeDataAfter, node, oldPlaces(what)...),
		c.probe(probeRolesAfter, "status")}
	p.Roles = pairs
	p.want(c, rs, "", append(relocateWants(seen["real"], seen["device"]), roleWants(pairs, "running")...)...)
	if source.known {
		p.note(factBytes, strconv.FormatInt(source.bytes, 10))
	}
	p.Notes = append(p.lastTime(c), movesNotes(source, seen["free"])...)
	return p, nil
}

// pausedFacts says which of a node's roles stop and start, and which stay stopped.
func pausedFacts(all, running []roleOn) []Fact {
	facts := []Fact{{"stopping-roles", "roles that stop and start", orNoneText(allPairWords(running))}}
	if len(running) >= len(all) {
		return facts
	}
	stopped := slices.DeleteFunc(all, func(w roleOn) bool { return slices.Contains(running, w) })
	return append(facts, Fact{"stopped-roles", "roles that are stopped, and stay so", allPairWords(stopped)})
}

// stopAndStart returns the roles that run, and how to stop them and start them again. What was stopped
// stays so: kato would start it with the others.
func stopAndStart(c Cluster, all []roleOn, status kato.Status) (pairs []roleOn, stop, start []string) {
	pairs = slices.DeleteFunc(slices.Clone(all), func(w roleOn) bool { return len(status) > 0 && status.Of(w.Node, w.Role).Down() })
	stop, start = c.kato("stop"), c.kato("start")
	if len(pairs) < len(all) {
		for _, w := range pairs {
			start, stop = append(start, w.Role), append(stop, w.Role)
		}
	}
	return pairs, stop, start
}

// movesNotes says how much moves, and how much is free there.
func movesNotes(source measure, free string) (notes []string) {
	if source.known {
		notes = append(notes, fmt.Sprintf("%s in %s will move.", size(source.bytes), entriesWords(source.entries)))
	}
	if n, err := strconv.ParseInt(free, 10, 64); err == nil {
		notes = append(notes, size(n)+" is free there.")
	}
	return notes
}

// relocateHolds keeps data from being moved under roles that still run: old versions of kato
// end with 0 if they can't stop them.
func relocateHolds(c Cluster, p Plan, after Step, rs Results) (why string, waits bool) {
	r, _ := rs.Find(after.ResultKey(), after.Node)
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}
	status, _ := c.status(rs, probeRoles) // the core may have stopped, too
	pairs := p.Roles
	if len(pairs) > 0 { // somebody may have started others of the node since
		pairs = allPairs(c, []string{pairs[0].Node}, status)
	}
	st := stopStateOf(status, pairs)
	if left := slices.Concat(st.running, st.moving); len(left) > 0 {
		return "not stopped: " + list(left), len(st.running) == 0
	}
	return "", false
}

// placeFindings checks the new place against what a move needs. quotas is the command that turns them on there.
func placeFindings(probe Result, seen map[string]string, path, what string, quotas Typed) []Finding {
	var out Findings
	add := func(l Level, fix Advice, format string, args ...any) {
		out = append(out, Finding{Level: l, Text: fmt.Sprintf(format, args...), Fix: fix})
	}
	who := nodeWords(probe.Node)
	switch seen["state"] {
	case "missing":
		add(Stop, Advise("Mount the filesystem and make the directory first."), "there is no directory %s on %s", path, who)
		return out
	case "":
		if f, bad := whyFailed(probe, cleanExit); bad {
			return append(out, f.Finding)
		}
		add(Stop, Advise("Try again."), "%s on %s couldn't be checked", path, who)
		return out
	}
	if s, own := systemDir(seen["real"]); own {
		add(Stop, Advise("Choose a mounted directory."), "%s is %s, which is part of the node's operating system (%s)", path,
			kato.QuotedName(seen["real"], 200), s)
		out[len(out)-1].Fix.Reword = true
	}
	if seen["state"] == "readonly" {
		add(Stop, Advise("Let the system user write there, or mount it for writing."), "%s on %s isn't writable", path, who)
	}
	if seen["entries"] != "0" {
		add(Stop, Advise("Make an empty directory for them."), "%s on %s isn't empty", path, who)
	}
	if (backups.Mount{Type: seen["type"]}).InMemory() {
		add(Stop, Advise("Choose a filesystem on a disk."), "%s on %s is in memory, and empty after a reboot", path, who)
	}
	if seen["mount"] == "/" {
		add(Warn, Advise("Mount the filesystem first, or the move gains nothing."), "%s is on the node's root filesystem", path)
	}
	if seen["fstab"] == "no" {
		add(Warn, Advise("Add it to /etc/fstab on the node first."), "/etc/fstab doesn't mount %s after a reboot: the %s would be missing then",
			kato.QuotedName(seen["mount"], 100), what)
	}
	if seen["quotas"] != "on" {
		add(Warn, Advise("To turn them on, type %s.", quotas), "quotas are off for the filesystem of %s, so nothing limits disk use", path)
	}
	if what == "services" && strings.HasPrefix(seen["type"], "nfs") {
		add(Warn, Advise("Use block storage or SSHFS."), "%s is on NFS, which the filesystem service must not use", path)
	}
	return out
}
