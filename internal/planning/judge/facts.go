package judge

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file turns the output of kato into facts, which use the same words for all versions of kato.

// These are the kinds of subjects about nodes, versions and maintenance mode.
const (
	SubjectRoleList   = "roles" // The roles of a node, according to kato's list of nodes.
	SubjectVersion    = "version"
	subjectMode       = "maintenance mode"
	subjectModeDuring = "maintenance mode during the run"
	SubjectVersions   = "versions that differ"
	SubjectUnlisted   = "nodes that kato's list lacks"
	SubjectUpgrading  = "nodes at which the upgrade still is"
)

// Probes identifies the probes of one reading of the cluster.
type Probes struct{ roles, mode, version, patches, patchNodes, allPatches model.StepID }

// ReadingBefore is the reading that a plan's checks make. ReadingAfter is the one that verifies the run.
var (
	ReadingBefore = Probes{probe.RolesID, probe.MaintenanceID, probe.VersionID, probe.PatchesID, probe.PatchNodesID, probe.AllPatchesID}
	ReadingAfter  = Probes{probe.RolesAfterID, probe.MaintenanceAfterID, probe.VersionAfterID, probe.PatchesAfterID,
		probe.PatchNodesAfterID, probe.AllPatchesAfterID}
)

// ReadState turns kato's answers into the state of a cluster: its roles, maintenance mode, versions, patches and nodes.
// reading selects the answers from before or after a run. Each subject in desired about which kato was asked gets a fact:
// either a value, such as "running" for a role, or the reason why the value is unknown.
func ReadState(c model.Cluster, rs model.Results, reading Probes, desired []state.Desired) state.State {
	facts := state.State{}
	if wasProbed(rs, reading.roles) {
		readRoles(c, facts, rs, reading.roles, desired)
	}

	readMode(facts, rs, reading.mode, subjectMode)
	readMode(facts, rs, probe.MaintenanceDuringID, subjectModeDuring)
	readVersions(c, facts, rs, reading.version, desired)

	if wasProbed(rs, probe.UpgradeAfterID) {
		facts[state.Subject{Kind: SubjectUpgrading}] = state.Fact{Value: prose.ListOrNone(unfinishedUpgrades(c, rs, desired))}
	}
	if wasProbed(rs, reading.patches) {
		readPatches(c, facts, rs, reading, desired)
	}

	readNodes(c, facts, rs, reading, desired)
	facts[state.Subject{Kind: SubjectVersions}] = state.Fact{Value: listIfSeveral(versionsOf(facts, desired))}
	return facts
}

// wasProbed reports whether a probe has a result on any node.
func wasProbed(rs model.Results, id model.StepID) bool {
	_, hasResult := rs.Of(id, model.AnyNode)
	return hasResult
}

// readMode adds to facts whether maintenance mode is on, if the step id asked for that.
// kind names the fact, because the mode during a run is kept apart from the mode before or after it.
func readMode(facts state.State, rs model.Results, id model.StepID, kind string) {
	if wasProbed(rs, id) {
		isOn, err := probe.ReadStep(rs, id, kato.ReadBool)
		facts[state.Subject{Kind: kind}] = FactOf(prose.OnOff(isOn), err)
	}
}

// readVersions adds the version of each probed node to facts. It covers the cluster's nodes, and all nodes that have a desired version.
func readVersions(c model.Cluster, facts state.State, rs model.Results, id model.StepID, desired []state.Desired) {
	nodes := c.NodeNames()
	for _, goal := range desired {
		if goal.Subject.Kind == SubjectVersion {
			nodes = append(nodes, goal.Subject.Node)
		}
	}

	for _, node := range nodes {
		if nodeID := probe.NodeVersionID(id, node); wasProbed(rs, nodeID) {
			facts[state.Subject{Kind: SubjectVersion, Node: node}] = versionFact(rs, nodeID)
		}
	}
}

// readNodes adds to facts which roles each node has. Before a change, that comes from the nodes that the cluster already lists.
// After a change, it comes from kato's new list of nodes in rs.
func readNodes(c model.Cluster, facts state.State, rs model.Results, reading Probes, desired []state.Desired) {
	nodes := c.Nodes
	var err error
	if reading != ReadingBefore {
		nodes, err = probe.NodeListIn(rs, probe.NodesAfterID)
	}

	// Each desired list of roles counts as unknown, until the loop below finds its node.
	for _, goal := range desired {
		if goal.Subject.Kind == SubjectRoleList {
			facts[goal.Subject] = FactOf("", cmp.Or(err, errors.New("kato's list lacks the node")))
		}
	}
	if err != nil {
		return
	}

	for _, node := range nodes {
		// An entry is skipped if its roles couldn't be read, or if it is a second name of another node.
		if len(node.Roles) > 0 && c.CanonicalName(node.IP) == node.IP {
			facts[state.Subject{Kind: SubjectRoleList, Node: node.IP}] = state.Fact{Value: RolesValue(node.Roles)}
		}
	}
}

// RolesValue returns a node's roles as the value of a fact. It adds base to every node but a load balancer, because only some of
// kato's lists show that role.
func RolesValue(roles []string) string {
	if !slices.Contains(roles, "load_balancer") {
		roles = append(slices.Clone(roles), "base")
	}
	return strings.Join(slices.Sorted(slices.Values(prose.Unique(roles))), ", ")
}

// readRoles adds to facts whether each role runs on its node, according to kato's status. A desired role that the status lacks gets
// the reason why it is unknown. It also adds the nodes that are in the status but not in kato's list of nodes.
func readRoles(c model.Cluster, facts state.State, rs model.Results, id model.StepID, desired []state.Desired) {
	status, err := probe.ReadStatus(c, rs, id)
	for _, goal := range desired {
		if subject := goal.Subject; subject.Kind == model.SubjectRole {
			facts[subject] = roleFact(status.Of(subject.Node, subject.Name), err)
		}
	}
	if err != nil {
		return
	}

	for node, roles := range status {
		for role, condition := range roles {
			facts[model.RoleOnNode{Role: role, Node: node}.Subject()] = roleFact(condition, nil)
		}
	}

	facts[state.Subject{Kind: SubjectUnlisted}] = state.Fact{Value: prose.ListOrNone(probe.UnlistedNodes(c.Nodes, status))}
}

// FactOf returns a fact with the value, or with the error as the reason why the value is unknown.
func FactOf(value string, err error) state.Fact {
	if err != nil {
		return state.Fact{Unread: model.FindingOf(model.Stop, err).Text}
	}
	return state.Fact{Value: value}
}

// Unreachable is the value of a role whose node doesn't answer.
const Unreachable = "unreachable"

// roleFact turns kato's word for the state of a role, such as READY, into a fact such as "running". err is the error of reading the status.
// Unread says why the state is unknown. Moving means that a later check may soon find another state.
func roleFact(condition kato.Condition, err error) state.Fact {
	switch {
	case err != nil:
		return FactOf("", err)
	case condition == kato.Unknown:
		return state.Fact{Unread: "kato doesn't tell", Moving: true}
	case condition.Silent():
		return state.Fact{Value: Unreachable}
	case condition.Healthy():
		return state.Fact{Value: "running"}
	case condition.Down():
		return state.Fact{Value: "stopped"}
	}

	return state.Fact{Value: string(condition), Moving: condition.Moving()}
}

// versionFact returns the version of kato on a node, from the result of the step id. The value is katoGone if the node has no kato.
// ALS and Stackato number their versions differently. An ALS version gets a prefix, as in "ALS 1.3", so that the two aren't compared.
func versionFact(rs model.Results, id model.StepID) state.Fact {
	if r, _ := rs.Of(id, model.AnyNode); r.Trouble == "" && failure.MissingKato(r) {
		return state.Fact{Value: katoGone}
	}

	version, err := probe.ReadStep(rs, id, kato.ReadVersion)
	fact := FactOf(WithNumbering(version), err)
	// The node may be rebooting, so a later reading may succeed.
	fact.Moving = err != nil
	return fact
}

// katoGone is the version of a node that has no kato any more.
const katoGone = "none, kato is gone"

// WithNumbering returns a version, with ALS before it if it is one of ALS's own. All others are Stackato's.
func WithNumbering(version string) string {
	if model.IsALSVersion(version) {
		return "ALS " + version
	}
	return version
}

// versionsOf returns the distinct known versions of the nodes that have a desired version, sorted.
func versionsOf(facts state.State, desired []state.Desired) (versions []string) {
	for _, goal := range desired {
		if goal.Subject.Kind != SubjectVersion {
			continue
		}
		if version := facts[goal.Subject].Value; version != "" && !slices.Contains(versions, version) {
			versions = append(versions, version)
		}
	}

	slices.Sort(versions)
	return versions
}

// listIfSeveral lists the versions if there are several, and otherwise returns state.None.
func listIfSeveral(versions []string) string {
	if len(versions) < 2 {
		return state.None
	}
	return prose.List(versions)
}

// unfinishedUpgrades returns the nodes that have a desired version, and whose upgrade is unfinished according to kato's report.
// Each entry has the form "NODE (STATE)".
func unfinishedUpgrades(c model.Cluster, rs model.Results, desired []state.Desired) (unfinished []string) {
	report, _ := probe.ReadPart(rs, probe.UpgradeAfterID, kato.ReadUpgrade)
	// A state that alsbot doesn't know counts as unfinished only in a report that calls another node complete.
	isLayoutKnown := slices.ContainsFunc(report, kato.Progress.Complete)

	for _, progress := range report {
		subject := state.Subject{Kind: SubjectVersion, Node: c.CanonicalName(progress.Node)}
		if !slices.ContainsFunc(desired, func(goal state.Desired) bool { return goal.Subject == subject }) {
			continue
		}

		isNotComplete := isLayoutKnown && !progress.Complete()
		if progress.Unfinished() || isNotComplete {
			unfinished = append(unfinished, progress.Node+" ("+printed.QuotedName(progress.State, 40)+")")
		}
	}

	return unfinished
}

// These are the kinds of subjects about exports and imports.
const (
	SubjectFile    = "file"
	SubjectImport  = "data import"
	SubjectParts   = "parts that failed"
	SubjectApps    = "applications not deployed again"
	SubjectNothing = "gaps in the report"
	SubjectWithout = "services without a role"
)

// SubjectRestored is the data of a backup that an otherwise successful import left out.
const SubjectRestored = "data that wasn't restored"

// These are the subjects of a relocation.
const (
	SubjectOldPlace = "the old place"
	SubjectArrived  = "what has arrived"
)

// DesiredNone returns the desired state that a list of problems of some kind is empty. With missIsUnconfirmed, a problem in that list
// leaves the run unconfirmed instead of failed.
func DesiredNone(kind string, missIsUnconfirmed bool) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: kind}, Value: state.None, MissIsUnconfirmed: missIsUnconfirmed}
}
