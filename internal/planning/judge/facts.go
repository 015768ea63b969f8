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

// Probes names the probes of one reading of the cluster.
type Probes struct{ roles, mode, version, patches, patchNodes, allPatches model.StepID }

// ReadingBefore is the reading that a plan's checks make. ReadingAfter is the one that verifies the run.
var (
	ReadingBefore = Probes{probe.RolesID, probe.MaintenanceID, probe.VersionID, probe.PatchesID, probe.PatchNodesID, probe.AllPatchesID}
	ReadingAfter  = Probes{probe.RolesAfterID, probe.MaintenanceAfterID, probe.VersionAfterID, probe.PatchesAfterID,
		probe.PatchNodesAfterID, probe.AllPatchesAfterID}
)

// ReadState returns the facts of a reading. Each want that the reading has probed gets a fact: either a value, or the reason why
// the value is unknown.
func ReadState(c model.Cluster, rs model.Results, in Probes, desired []state.Desired) state.State {
	s := state.State{}
	if _, asked := rs.Of(in.roles, model.AnyNode); asked {
		readRoles(c, s, rs, in.roles, desired)
	}

	for id, kind := range map[model.StepID]string{in.mode: subjectMode, probe.MaintenanceDuringID: subjectModeDuring} {
		if _, asked := rs.Of(id, model.AnyNode); asked {
			on, err := probe.ReadStep(rs, id, kato.ReadBool)
			s[state.Subject{Kind: kind}] = FactOf(prose.OnOff(on), err)
		}
	}

	nodes := c.NodeNames()
	for _, w := range desired {
		if w.Subject.Kind == SubjectVersion {
			nodes = append(nodes, w.Subject.Node)
		}
	}

	for _, node := range nodes {
		if _, asked := rs.Of(probe.NodeVersionID(in.version, node), model.AnyNode); asked {
			s[state.Subject{Kind: SubjectVersion, Node: node}] = versionFact(rs, probe.NodeVersionID(in.version, node))
		}
	}

	if _, asked := rs.Of(probe.UpgradeAfterID, model.AnyNode); asked {
		s[state.Subject{Kind: SubjectUpgrading}] = state.Fact{Value: prose.ListOrNone(unfinishedUpgrades(c, rs, desired))}
	}
	if _, asked := rs.Of(in.patches, model.AnyNode); asked {
		readPatches(c, s, rs, in, desired)
	}

	readNodes(c, s, rs, in, desired)
	s[state.Subject{Kind: SubjectVersions}] = state.Fact{Value: differing(versionsOf(s, desired))}
	return s
}

// readNodes adds the roles of each node to the state. Before a change, they come from the survey of the cluster.
func readNodes(c model.Cluster, s state.State, rs model.Results, in Probes, desired []state.Desired) {
	nodes := c.Nodes
	var err error
	if in != ReadingBefore {
		nodes, err = probe.NodeListIn(rs, probe.NodesAfterID)
	}

	for _, w := range desired {
		if w.Subject.Kind == SubjectRoleList {
			s[w.Subject] = FactOf("", cmp.Or(err, errors.New("kato's list lacks the node")))
		}
	}
	if err != nil {
		return
	}

	for _, n := range nodes {
		// An entry is skipped if its roles couldn't be read, or if it is a second name of another node.
		if len(n.Roles) > 0 && c.CanonicalName(n.IP) == n.IP {
			s[state.Subject{Kind: SubjectRoleList, Node: n.IP}] = state.Fact{Value: RolesValue(n.Roles)}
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

// readRoles adds the condition of each role to the state, and the nodes that are in kato's status but not in its list of nodes.
func readRoles(c model.Cluster, s state.State, rs model.Results, id model.StepID, desired []state.Desired) {
	status, err := probe.ReadStatus(c, rs, id)
	for _, w := range desired {
		if on := w.Subject; on.Kind == model.SubjectRole {
			s[on] = roleFact(status.Of(on.Node, on.Name), err)
		}
	}
	if err != nil {
		return
	}

	for node, roles := range status {
		for role, is := range roles {
			s[model.RoleOnNode{Role: role, Node: node}.Subject()] = roleFact(is, nil)
		}
	}

	s[state.Subject{Kind: SubjectUnlisted}] = state.Fact{Value: prose.ListOrNone(probe.UnlistedNodes(c.Nodes, status))}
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

// roleFact turns kato's condition of a role into a fact. err is the error of reading the status.
func roleFact(is kato.Condition, err error) state.Fact {
	switch {
	case err != nil:
		return FactOf("", err)
	case is == kato.Unknown:
		return state.Fact{Unread: "kato doesn't tell", Moving: true}
	case is.Silent():
		return state.Fact{Value: Unreachable}
	case is.Healthy():
		return state.Fact{Value: "running"}
	case is.Down():
		return state.Fact{Value: "stopped"}
	}

	return state.Fact{Value: string(is), Moving: is.Moving()}
}

// versionFact returns a node's version with the name of its numbering, so that only like is compared.
func versionFact(rs model.Results, id model.StepID) state.Fact {
	version, err := probe.ReadStep(rs, id, kato.ReadVersion)
	if r, _ := rs.Of(id, model.AnyNode); r.Trouble == "" && failure.MissingKato(r) {
		return state.Fact{Value: katoGone}
	}
	f := FactOf(WithNumbering(version), err)
	// The node may be rebooting, so a later reading may succeed.
	f.Moving = err != nil
	return f
}

const katoGone = "none, kato is gone"

// WithNumbering returns a version, with ALS before it if it is one of ALS's own. All others are Stackato's.
func WithNumbering(version string) string {
	if model.IsALSVersion(version) {
		return "ALS " + version
	}
	return version
}

// versionsOf returns the distinct versions of the nodes for which a version is wanted.
func versionsOf(s state.State, desired []state.Desired) (versions []string) {
	for _, w := range desired {
		if v := s[w.Subject].Value; w.Subject.Kind == SubjectVersion && v != "" && !slices.Contains(versions, v) {
			versions = append(versions, v)
		}
	}
	slices.Sort(versions)
	return versions
}

// differing lists the versions if there are several, and otherwise returns state.None.
func differing(versions []string) string {
	if len(versions) < 2 {
		return state.None
	}
	return prose.List(versions)
}

// unfinishedUpgrades returns the nodes that are wanted to have a version and that kato's report on the progress
// calls unfinished. A word that alsbot doesn't know counts only in a report that calls another node complete.
func unfinishedUpgrades(c model.Cluster, rs model.Results, desired []state.Desired) (left []string) {
	progress, _ := probe.ReadPart(rs, probe.UpgradeAfterID, kato.ReadUpgrade)
	knownLayout := slices.ContainsFunc(progress, kato.Progress.Complete)
	for _, n := range progress {
		asked := func(w state.Desired) bool {
			return w.Subject == state.Subject{Kind: SubjectVersion, Node: c.CanonicalName(n.Node)}
		}
		if (n.Unfinished() || knownLayout && !n.Complete()) && slices.ContainsFunc(desired, asked) {
			left = append(left, n.Node+" ("+printed.QuotedName(n.State, 40)+")")
		}
	}

	return left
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

// SubjectRestored is the data of a backup that an otherwise successful import has left out.
const SubjectRestored = "data that wasn't restored"

// These are the subjects of a relocation.
const (
	SubjectOldPlace = "the old place"
	SubjectArrived  = "what has arrived"
)

// DesiredNone wants a list of problems to be empty. With doubt, a miss leaves the run unconfirmed instead of failed.
func DesiredNone(kind string, doubt bool) state.Desired {
	return state.Desired{Subject: state.Subject{Kind: kind}, Value: state.None, MissIsUnconfirmed: doubt}
}
