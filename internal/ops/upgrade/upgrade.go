// Package upgrade contains the operations that upgrade a cluster or a node to another version, and show the progress.
package upgrade

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

const (
	familyUpgrade = "upgrade"

	// The handbook's minimum for every node, and for the core.
	upgradeDisk       = 4 << 30
	upgradeMemory     = 512 << 20
	upgradeCoreDisk   = 10 << 30
	upgradeCoreMemory = 1 << 30
)

var stepUpgrade = model.StepID{Key: "upgrade", Label: "upgrade"}

const upgradeDetail = "alsbot first checks each node: free disk and memory, SSH from the core, sudo without a password, and the " +
	"roles. No other kato job may be running.\n" +
	"Maintenance mode is on during the upgrade. Afterwards alsbot restores its previous state.\n" +
	upgradeCaution + "\n" +
	"Only ALS 1.2 can be upgraded to 1.3 in place. No version can be upgraded to 2.x in place. " +
	"Export the cluster and import it instead."

const upgradeCaution = upgradeLoses + " Nodes restart."

const upgradeLoses = "An upgrade loses custom buildpacks, files under /s/code, edits in /s/etc and /s/static, " +
	"proxy settings of the app store, and health-check timeouts that were changed. Windows DEAs can't be upgraded."

// Cluster is the operation `upgrade cluster`.
var Cluster = upgradeOp("upgrade cluster", "upgrade every node to a new version", nil).
	WithListing(model.TopicPatch, 80, "upgrade every node")

// Node is the operation `upgrade node`.
var Node = upgradeOp("upgrade node", "upgrade one node to a new version",
	[]model.Flag{{Name: model.FlagNode, Kind: model.KindIP, Help: "the node; default: the core"}}).
	WithListing(model.TopicPatch, 90, "upgrade one node")

// katoUpgrade contains the commands of kato that an upgrade stands for. Since ALS 1.3, kato upgrades the whole cluster without --cluster.
var katoUpgrade = map[string][]string{"upgrade cluster": {"node upgrade --cluster", "node upgrade"}}

// upgradeOp returns the operation `upgrade cluster` or `upgrade node`, with some flags of its own. The version that every node reports
// and a new status prove success.
func upgradeOp(name, summary string, flags []model.Flag) model.Operation {
	return model.Operation{
		Name: name, Shell: katoUpgrade[name], Family: familyUpgrade, Effect: model.FixedEffect(model.Restart), Changes: model.ChangesPatches,
		Survey: true, Archives: true,
		Relies: true, Wide: true,
		Summary: summary, Detail: upgradeDetail, Cautions: []string{upgradeCaution},
		Proof:   "a new `kato node version` on the core reports the new version for every node, and a new `kato status` shows the roles running.",
		Example: name + " --version 3.4.2 @prod",
		Asks:    "Upgrade {target} to {to}",
		Flags: append(flags,
			model.Flag{Name: "version", Kind: model.KindVersion, Help: "the version to upgrade to; default: the newest that kato knows"},
			model.Flag{Name: "resume", Help: "resume an interrupted upgrade; use this only if kato tells you to"},
			model.Flag{Name: "rollback", Help: "go back to the old version (ALS 1.0 only)"}),
		Checks: upgradeChecks,
		Plan:   planUpgrade,
		Judge:  judge.ByDesiredState(upgradeWording),
		Shows:  model.FixedShows("upgrade status", "status"),
	}
}

// upgradeNodes returns the nodes that a request upgrades, in the order in which kato upgrades them.
func upgradeNodes(r model.Request, c model.Cluster) []string {
	if r.Operation == "upgrade node" {
		if r.Has(model.FlagNode) {
			return []string{r.Flag(model.FlagNode)}
		}
		return []string{c.CoreIP()}
	}

	nodes := c.NodeNames()
	slices.SortStableFunc(nodes, func(a, b string) int { return upgradeRank(c, a) - upgradeRank(c, b) })
	return nodes
}

// upgradeRank returns a node's position in kato's order of upgrading: DEAs, controllers, routers, all other nodes, and the core.
// Up to Stackato 3.0 and ALS 1.0, the core goes right after the routers.
func upgradeRank(c model.Cluster, ip string) int {
	const (
		rankDEA = iota
		rankController
		rankRouter
		rankCoreOfALS10
		rankOther
		rankCore
	)

	n, _ := c.Node(ip)
	isCore := ip == c.CoreIP()
	switch {
	case isCore && c.Generation == model.ALS10:
		return rankCoreOfALS10
	case isCore:
		return rankCore
	case slices.Contains(n.Roles, "dea"):
		return rankDEA
	case slices.Contains(n.Roles, "controller"):
		return rankController
	case slices.Contains(n.Roles, "router"):
		return rankRouter
	}

	return rankOther
}

// checkUpgradeRequest refuses an upgrade that kato can't do: flags that don't fit, a version that needs an import, or an unknown node.
func checkUpgradeRequest(r model.Request, c model.Cluster) error {
	if r.Has("rollback") && c.Generation != model.ALS10 {
		return model.Refuse(model.Advise("Restore a backup or snapshots instead."), "%s has no --rollback", c.KatoName())
	}
	if r.Has("rollback") && (r.Has("resume") || r.Has("version")) {
		return model.Refuse(model.Advise("Type --rollback alone."), "--rollback can't be combined with --resume or --version")
	}
	if to := r.Flag("version"); notInPlace(c.Version, to) {
		return model.Refuse(model.Advise("Export here, then import into a new cluster. To export, type %s.", c.Command("export", "cluster")),
			"ALS %s can't be upgraded in place to %s", c.Version, to)
	}

	if r.Operation == "upgrade node" && !kato.IsIP(upgradeNodes(r, c)[0]) {
		// Without --node some versions would upgrade the whole cluster.
		return model.Refuse(model.Advise("Name the node: type %s.", c.Command("upgrade", "node", "--node", "IP")),
			"kato's list of nodes doesn't have the core's address")
	}

	return c.RequireNode(r.Flag(model.FlagNode))
}

// notInPlace reports whether the handbook rules out an upgrade in place from one version to another: from 1.x to 2.x, and from 1.0 or
// 1.1 to 1.3. It knows only ALS's own version numbers, not those of Stackato, which kato may print too.
func notInPlace(from, to string) bool {
	rest, isVersion1 := strings.CutPrefix(from, "1.")
	if !isVersion1 {
		return false
	}

	minor, _, _ := strings.Cut(rest, ".")
	toVersion2 := to == "2" || strings.HasPrefix(to, "2.")
	toVersion13 := to == "1.3" || strings.HasPrefix(to, "1.3.")
	skipsVersion12 := toVersion13 && (minor == "0" || minor == "1")
	return toVersion2 || skipsVersion12
}

// versionStep returns the probe that asks kato on the core for a node's version. A node without an IP address can only be the core
// itself. The probe may fail.
func versionStep(c model.Cluster, id model.StepID, ip string) model.Step {
	s := probe.Kato(c, probe.NodeVersionID(id, ip), "node", "version", ip)
	if !kato.IsIP(ip) {
		s.Argv = c.KatoArgv("version")
	}
	s.Tolerate = true
	return s
}

// upgradeChecks returns the probes that planning an upgrade needs: the maintenance mode, the preconditions, the version of every node,
// the free memory of the DEAs, and for --resume the progress so far.
func upgradeChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if err := checkUpgradeRequest(r, c); err != nil {
		return nil, err
	}

	nodes := upgradeNodes(r, c)
	steps := append([]model.Step{probe.Maintenance(c, probe.MaintenanceID)}, precheck.Probes(c, upgradeNeeds(c, nodes))...)
	for _, ip := range slices.Concat(nodes, otherNodes(c, nodes)) {
		steps = append(steps, versionStep(c, probe.VersionID, ip))
	}

	// Measure all DEAs, because those that aren't upgraded take over the apps of the others.
	for _, n := range c.NodesWith("dea") {
		steps = append(steps, precheck.SpaceProbe(c.StepNode(n.IP)))
	}

	if r.Has("resume") {
		steps = append(steps, probe.Kato(c, probe.UpgradeID, "node", "upgrade", "--status"))
	}
	return model.UniqueSteps(steps), nil
}

// otherNodes returns the cluster's nodes that are not among the given ones. kato may upgrade them too.
func otherNodes(c model.Cluster, nodes []string) []string {
	return slices.DeleteFunc(c.NodeNames(), func(ip string) bool { return slices.Contains(nodes, ip) })
}

// upgradeNeeds returns the preconditions of an upgrade of the nodes. Roles
// that do not run only warn: kato validates the nodes first, and may stop at
// that.
func upgradeNeeds(c model.Cluster, nodes []string) []precheck.Need {
	needs := []precheck.Need{{Check: precheck.CoreReaches, Node: model.Core}, {Check: precheck.NoOtherJob, Node: model.Core},
		{Check: precheck.RolesRun, Node: model.Core, Warn: true}}
	for _, ip := range nodes {
		disk, memory := RequiredSpace(c, ip)
		for _, check := range []precheck.Check{precheck.FreeDisk(disk), precheck.FreeMemory(memory), precheck.SudoAsksNothing} {
			needs = append(needs, precheck.Need{Check: check, Node: c.StepNode(ip)})
		}
	}
	return needs
}

// RequiredSpace returns the free disk and memory that the handbook requires on a
// node, in bytes.
func RequiredSpace(c model.Cluster, ip string) (disk, memory int64) {
	if c.StepNode(ip) == model.Core {
		return upgradeCoreDisk, upgradeCoreMemory
	}
	return upgradeDisk, upgradeMemory
}

// deaMemoryNotes returns a note on how much memory each DEA has free, if one of the upgraded nodes is a DEA. DEAs are the nodes that run
// the applications. While one is upgraded, the others run its applications.
func deaMemoryNotes(c model.Cluster, rs model.Results, nodes []string) []string {
	var free []string
	upgradesDEA := false
	for _, n := range c.NodesWith("dea") {
		upgradesDEA = upgradesDEA || slices.Contains(nodes, n.IP)

		res, _ := rs.Of(precheck.SpaceID, c.StepNode(n.IP))
		size := "unknown"
		if bytes, err := strconv.ParseInt(model.KeyValues(res.Output)["memory"], 10, 64); err == nil {
			size = prose.Size(bytes)
		}
		free = append(free, n.IP+" "+size)
	}

	// No note is needed if no DEA is upgraded. If there is only one DEA, upgradeFindings warns instead.
	if !upgradesDEA || len(free) == 1 {
		return nil
	}
	return []string{"Each DEA is emptied in turn: the others must have room for its applications. Free memory now: " + prose.List(free) + "."}
}

// planUpgrade checks the preconditions, and plans one `kato node upgrade` in maintenance mode. The plan has nothing to do if all its
// nodes have the requested version already.
func planUpgrade(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	p.Patience = 2 * probe.RolePatience
	if err := checkUpgradeRequest(r, c); err != nil {
		return p, err
	}

	nodes := upgradeNodes(r, c)
	precheck.Apply(&p, c, upgradeNeeds(c, nodes), rs)

	// The error is ignored, because the precondition RolesRun already reported it.
	status, _ := probe.ReadStatus(c, rs, probe.RolesID)
	p.Findings.Add(upgradeFindings(c, nodes, status)...)
	if r.Has("resume") && showsNoUpgrade(rs) {
		p.Findings.Stop("no upgrade is in progress, so there is none to resume",
			model.Advise("To begin one, type %s.", c.Command(r.WithNode(r.Operation)...)).NeedingOtherWords())
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	versions := nodesWithVersions(nodes, rs)
	requested := r.Flag("version")
	hasOtherVersion := func(nodeAndVersion string) bool { return !strings.HasSuffix(nodeAndVersion, " "+requested) }
	isDone := requested != "" && !slices.ContainsFunc(versions, hasOtherVersion)
	if isDone && !r.Has("resume") {
		p.Nothing = prose.CountIs(len(nodes), "node") + " at " + requested + " already"
		return p, nil
	}

	for _, ip := range slices.Concat(nodes, otherNodes(c, nodes)) {
		p.Verify = append(p.Verify, versionStep(c, probe.VersionAfterID, ip))
	}

	p.Roles = c.RolesOnNodes(nodes, status)
	p.Facts = []model.Fact{{Key: "upgrade-order", Name: "nodes, in this order", Value: prose.JoinAll(versions)},
		{Key: "to", Name: "to", Value: targetVersion(r)},
		{Key: "restarting-roles", Name: "roles that restart", Value: prose.TextOrNone(model.AllRoleWords(p.Roles))}}
	p.Verify = append(p.Verify, probe.Kato(c, probe.RolesAfterID, "status"),
		probe.Kato(c, probe.UpgradeAfterID, "node", "upgrade", "--status"))
	p.Steps = []model.Step{stepUpgrade.Step(model.Core, upgradeArgv(r, c, nodes)).WithLimit(12 * time.Hour)}

	// If maintenance mode couldn't be read, the plan now has a finding that says so, and no steps.
	if !judge.WithMaintenance(c, &p, rs) {
		return p, nil
	}

	desired := desiredAfterUpgrade(r, nodes, judge.ReadState(c, rs, judge.ReadingBefore, nil), p.Roles)
	judge.SetDesiredState(&p, c, rs, "", append(desired, judge.DesiredModes(p)...)...)

	p.Notes = append(p.Notes, p.DurationNote(c)...)
	p.Notes = append(p.Notes, upgradeLoses,
		"Nodes restart. The core downloads from the vendor's hosts; if it needs a proxy, set it in the environment of kato's user.")
	p.Notes = append(p.Notes, deaMemoryNotes(c, rs, nodes)...)
	return p, nil
}

// showsNoUpgrade reports whether kato answered that no upgrade is in progress. It is false if the answer couldn't be read.
func showsNoUpgrade(rs model.Results) bool {
	progress, err := probe.ReadStep(rs, probe.UpgradeID, kato.ReadUpgrade)
	return err == nil && len(progress) == 0
}

// nodesWithVersions returns each node followed by its version before the upgrade, such as "10.0.0.12 3.4.1" or "10.0.0.13 unknown".
func nodesWithVersions(nodes []string, rs model.Results) (texts []string) {
	for _, ip := range nodes {
		version, err := probe.ReadStep(rs, probe.NodeVersionID(probe.VersionID, ip), kato.ReadVersion)
		if err != nil {
			version = "unknown"
		}
		texts = append(texts, ip+" "+version)
	}
	return texts
}

// upgradeArgv returns the command `kato node upgrade`. It always has --cluster or --node: without either, some versions of kato
// upgrade one node and others the whole cluster.
func upgradeArgv(r model.Request, c model.Cluster, nodes []string) []string {
	argv := c.KatoArgv("node", "upgrade")
	if r.Operation == "upgrade cluster" {
		argv = append(argv, "--cluster")
	} else if kato.IsIP(nodes[0]) {
		argv = append(argv, "--node", nodes[0])
	}

	if r.Has("version") {
		argv = append(argv, "--version", r.Flag("version"))
	}

	for _, flag := range []string{"resume", "rollback"} {
		if r.Has(flag) {
			argv = append(argv, "--"+flag)
		}
	}

	return append(argv, "--skip-confirmation")
}

// targetVersion says to which version a request upgrades, for the plan's facts.
func targetVersion(r model.Request) string {
	switch {
	case r.Has("rollback"):
		return "the version before"
	case r.Has("version"):
		return r.Flag("version")
	}
	return impact.NewestKnown
}

// upgradeFindings warns if the upgrade stops all applications, because it includes the only node that runs them (the role dea).
// It also says how old the backup is that could undo the upgrade.
func upgradeFindings(c model.Cluster, nodes []string, status kato.Status) []model.Finding {
	var findings model.Findings
	if deas := c.NodesWithRole(status, "dea"); len(deas) == 1 && slices.Contains(nodes, deas[0]) {
		findings.Warn("there is only one DEA: applications stop while it is upgraded", model.Advise("Add a DEA first if that matters."))
	}

	why := "only a backup can undo this"
	if c.Generation == model.ALS10 {
		why = "only a backup or --rollback can undo this"
	}
	return append(findings, archives.BackupFinding(c, why))
}
