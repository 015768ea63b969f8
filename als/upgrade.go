package als

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
)

// Upgrades: `kato node upgrade`. Without a flag, on the core, some versions
// upgrade one node and others the whole cluster. So alsbot always passes a
// flag.

const (
	familyUpgrade = "upgrade"

	// The handbook's minimum for every node, and for the core.
	upgradeDisk       = 4 << 30
	upgradeMemory     = 512 << 20
	upgradeCoreDisk   = 10 << 30
	upgradeCoreMemory = 1 << 30
)

var (
	probeUpgrade      = stepID{"upgrade-progress", "read the upgrade's progress"}
	probeUpgradeAfter = stepID{"upgrade-progress-after", "read the upgrade's progress again"}
	stepUpgrade       = stepID{"upgrade", "upgrade"}
)

const upgradeDetail = "alsbot first checks every node's free disk and memory, SSH from the core, sudo without a password, all roles, " +
	"and that no other kato job is running there.\n" +
	"Maintenance mode is on during the upgrade, then as before.\n" +
	upgradeLoses + " Nodes restart.\n" +
	"Only ALS 1.2 can be upgraded to 1.3 in place. No version can be upgraded to 2.x in place: export and import instead."

const upgradeLoses = "An upgrade loses custom buildpacks, files under /s/code, edits in /s/etc and /s/static, " +
	"proxy settings of the app store, and health-check timeouts that were changed. Windows DEAs can't be upgraded."

var opUpgradeCluster = upgradeOp("upgrade cluster", "upgrade every node to a new version", nil).
	listed(TopicPatch, 80, "upgrade every node")

var opUpgradeNode = upgradeOp("upgrade node", "upgrade one node to a new version",
	[]Flag{{Name: flagNode, Kind: KindIP, Help: "this node; without it, the core"}}).
	listed(TopicPatch, 90, "upgrade one node")

// upgradeOp returns an upgrade. It is proven by the version that every node
// tells, and by a new status.
func upgradeOp(name, summary string, flags []Flag) Operation {
	return Operation{
		Name: name, Family: familyUpgrade, Effect: always(Restart), Changes: changesPatches, Survey: true, Archives: true,
		Relies: true, Wide: true,
		Summary: summary, Detail: upgradeDetail,
		Proof:   "a new `kato node version` on the core reports the new version for every node, and a new `kato status` says that the roles run.",
		Example: name + " --version 3.4.2 @prod",
		Asks:    "Upgrade {target} to {to}",
		Flags: append(flags,
			Flag{Name: "version", Kind: KindVersion, Help: "to this version; without it, to the newest that kato knows"},
			Flag{Name: "resume", Help: "resume an interrupted upgrade; only when kato says so"},
			Flag{Name: "rollback", Help: "go back to the old version (ALS 1.0 only)"}),
		Checks: upgradeChecks,
		Plan:   planUpgrade,
		Judge:  judged(upgradeEnding),
		Shows:  shows("upgrade status", "status"),

		EarlierWants: earlierUpgradeWants,
	}
}

// upgradeNodes returns the nodes to upgrade, in kato's order: DEAs,
// controllers, routers, all others, the core. Up to Stackato 3.0 and ALS 1.0
// the core goes before the others.
func upgradeNodes(r Request, c Cluster) []string {
	if r.Operation == "upgrade node" {
		if r.Has(flagNode) {
			return []string{r.Flag(flagNode)}
		}
		return []string{c.CoreIP()}
	}
	rank := func(ip string) int {
		n, _ := c.Node(ip)
		for i, role := range []string{"dea", "controller", "router"} {
			if slices.Contains(n.Roles, role) && ip != c.CoreIP() {
				return i
			}
		}
		switch {
		case ip != c.CoreIP():
			return 4
		case c.Generation == ALS10:
			return 3
		}
		return 5
	}
	out := c.ips()
	slices.SortStableFunc(out, func(a, b string) int { return rank(a) - rank(b) })
	return out
}

func upgradeAllowed(r Request, c Cluster) error {
	if r.Has("rollback") && c.Generation != ALS10 {
		return refuse(Advise("Restore a backup or snapshots instead."), "%s has no --rollback", c.called())
	}
	if r.Has("rollback") && (r.Has("resume") || r.Has("version")) {
		return refuse(Advise("Type --rollback alone."), "--rollback can't be combined with --resume or --version")
	}
	if to := r.Flag("version"); notInPlace(c.Version, to) {
		return refuse(Advise("Export here, then import into a new cluster. To export, type %s.", c.command("export", "cluster")),
			"ALS %s can't be upgraded in place to %s", c.Version, to)
	}
	if r.Operation == "upgrade node" && !kato.IsIP(upgradeNodes(r, c)[0]) {
		// Without --node some versions would upgrade the whole cluster.
		return refuse(Advise("Name the node: type %s.", c.command("upgrade", "node", "--node", "IP")),
			"kato's list of nodes doesn't have the core's address")
	}
	return c.hasNode(r.Flag(flagNode))
}

// notInPlace reports whether the handbook rules the upgrade out. It knows only
// ALS's own version numbers, not those of Stackato, which kato may print too.
func notInPlace(from, to string) bool {
	if !strings.HasPrefix(from, "1.") {
		return false
	}
	minor, _, _ := strings.Cut(from[2:], ".")
	return strings.HasPrefix(to, "2.") || to == "2" || (to == "1.3" || strings.HasPrefix(to, "1.3.")) && (minor == "0" || minor == "1")
}

// versionID returns the ID of the step that reads one node's version.
func versionID(id stepID, ip string) stepID { return id.of(ip, " of "+nodeWords(ip)) }

func versionStep(c Cluster, id stepID, ip string) Step {
	s := c.probe(versionID(id, ip), "node", "version", ip)
	if !kato.IsIP(ip) {
		s.Argv = c.kato("version")
	}
	s.Tolerate = true
	return s
}

var (
	probeVersion      = stepID{"version", "read the version"}
	probeVersionAfter = stepID{"version-after", "read the version again"}
)

func upgradeChecks(r Request, c Cluster) ([]Step, error) {
	if err := upgradeAllowed(r, c); err != nil {
		return nil, err
	}
	nodes := upgradeNodes(r, c)
	steps := append([]Step{c.probeMaintenance(probeMaintenance)}, c.probesFor(upgradeNeeds(c, nodes))...)
	for _, ip := range slices.Concat(nodes, otherNodes(c, nodes)) {
		steps = append(steps, versionStep(c, probeVersion, ip))
	}
	for _, n := range c.NodesWith("dea") { // those that aren't upgraded take over the apps of the others
		steps = append(steps, roomProbe(c.at(n.IP)))
	}
	if r.Has("resume") {
		steps = append(steps, c.probe(probeUpgrade, "node", "upgrade", "--status"))
	}
	return onlyOnce(steps), nil
}

// otherNodes returns the nodes that are not among these: kato may upgrade them, too.
func otherNodes(c Cluster, nodes []string) []string {
	return slices.DeleteFunc(c.ips(), func(ip string) bool { return slices.Contains(nodes, ip) })
}

// upgradeNeeds returns the preconditions of an upgrade of the nodes. Roles
// that do not run only warn: kato validates the nodes first, and may stop at
// that.
func upgradeNeeds(c Cluster, nodes []string) []Need {
	needs := []Need{{Check: coreReaches, Node: Core}, {Check: noOtherJob, Node: Core}, {rolesRun, Core, true}}
	for _, ip := range nodes {
		disk, memory := upgradeRoom(c, ip)
		for _, k := range []Check{freeDisk(disk), freeMemory(memory), sudoAsksNothing} {
			needs = append(needs, Need{Check: k, Node: c.at(ip)})
		}
	}
	return needs
}

// upgradeRoom returns the free disk and memory that the handbook requires on a
// node, in bytes.
func upgradeRoom(c Cluster, ip string) (disk, memory int64) {
	if c.at(ip) == Core {
		return upgradeCoreDisk, upgradeCoreMemory
	}
	return upgradeDisk, upgradeMemory
}

// deaRoom notes how much memory the DEAs have free for each other's
// applications.
func deaRoom(c Cluster, rs Results, nodes []string) []string {
	var free []string
	empties := false
	for _, n := range c.NodesWith("dea") {
		empties = empties || slices.Contains(nodes, n.IP)
		r, _ := rs.find(probeRoom, c.at(n.IP))
		words := "unknown"
		if bytes, err := strconv.ParseInt(keyValues(r.Output)["memory"], 10, 64); err == nil {
			words = size(bytes)
		}
		free = append(free, n.IP+" "+words)
	}
	if !empties || len(free) == 1 { // its applications stop
		return nil
	}
	return []string{"Each DEA is emptied in turn: the others must have room for its applications. Free memory now: " + list(free) + "."}
}

func planUpgrade(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Restart)
	p.Patience = 2 * patience
	if err := upgradeAllowed(r, c); err != nil {
		return p, err
	}
	nodes := upgradeNodes(r, c)
	p.checkNeeds(c, upgradeNeeds(c, nodes), rs)
	status, _ := c.status(rs, probeRoles) // rolesRun tells of what can't be read
	p.Findings.add(upgradeFindings(c, nodes, status)...)
	if under, err := readStep(rs, probeUpgrade, kato.ReadUpgrade); r.Has("resume") && err == nil && len(under) == 0 {
		p.Findings.stop("no upgrade is in progress, so there is none to resume",
			Advise("To begin one, type %s.", c.command(withNode(r, r.Operation)...)).rewording())
	}
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	var versions []string
	for _, ip := range nodes {
		v, err := readStep(rs, versionID(probeVersion, ip), kato.ReadVersion)
		if err != nil {
			v = "unknown"
		}
		versions = append(versions, ip+" "+v)
		p.Verify = append(p.Verify, versionStep(c, probeVersionAfter, ip))
	}
	if to := r.Flag("version"); to != "" && !r.Has("resume") &&
		!slices.ContainsFunc(versions, func(v string) bool { return !strings.HasSuffix(v, " "+to) }) {
		p.Verify, p.Nothing = nil, isAre(len(nodes), "node")+" at "+to+" already"
		return p, nil
	}
	for _, ip := range otherNodes(c, nodes) {
		p.Verify = append(p.Verify, versionStep(c, probeVersionAfter, ip))
	}
	p.Roles = allPairs(c, nodes, status)
	p.Facts = []Fact{{"upgrade-order", "nodes, in this order", allOf(versions)}, {"to", "to", orNewest(r)},
		{"restarting-roles", "roles that restart", orNoneText(allPairWords(p.Roles))}}
	p.Verify = append(p.Verify, c.probe(probeRolesAfter, "status"), c.probe(probeUpgradeAfter, "node", "upgrade", "--status"))
	p.Steps = []Step{stepUpgrade.on(Core, upgradeLine(r, c, nodes)).within(12 * time.Hour)}
	if !withMaintenance(c, &p, rs) {
		return p, nil
	}
	wants := upgradeWants(r, nodes, c.read(rs, readingBefore, nil), p.Roles)
	p.want(c, rs, "", append(wants, modeWants(p)...)...)
	p.Notes = append(append(append(p.Notes, p.lastTime(c)...), upgradeLoses,
		"Nodes restart. The core downloads from the vendor's hosts; if it needs a proxy, set it in the environment of kato's user."),
		deaRoom(c, rs, nodes)...)
	return p, nil
}

func upgradeLine(r Request, c Cluster, nodes []string) []string {
	argv := c.kato("node", "upgrade")
	if r.Operation == "upgrade cluster" {
		argv = append(argv, "--cluster")
	} else if kato.IsIP(nodes[0]) {
		argv = append(argv, "--node", nodes[0])
	}
	if r.Has("version") {
		argv = append(argv, "--version", r.Flag("version"))
	}
	for _, f := range []string{"resume", "rollback"} {
		if r.Has(f) {
			argv = append(argv, "--"+f)
		}
	}
	return append(argv, "--skip-confirmation")
}

// newestKnown stands in stored plans.
const newestKnown = "the newest that kato knows"

func orNewest(r Request) string {
	switch {
	case r.Has("rollback"):
		return "the version before"
	case r.Has("version"):
		return r.Flag("version")
	}
	return newestKnown
}

func upgradeFindings(c Cluster, nodes []string, s kato.Status) []Finding {
	var out Findings
	if deas := nodesWithRole(c, s, "dea"); len(deas) == 1 && slices.Contains(nodes, deas[0]) {
		out.warn("there is only one DEA: applications stop while it is upgraded", Advise("Add a DEA first if that matters."))
	}
	return append(out, backupFinding(c,
		"only a backup"+map[bool]string{true: " or --rollback", false: ""}[c.Generation == ALS10]+" can undo this"))
}
