package als

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// What readings of kato tell of a cluster, as facts: the same words for all versions of kato.

// Kinds of subjects.
const (
	factRole      = "role"
	factRoles     = "roles" // of a node, as kato's list has them
	factVersion   = "version"
	factMode      = "maintenance mode"
	factMeanwhile = "maintenance mode during the run"
	factVersions  = "versions that differ"
	factUnlisted  = "nodes that kato's list lacks"
	factUpgrading = "nodes at which the upgrade still is"
)

// readingOf names the probes of one reading of the cluster.
type readingOf struct{ roles, mode, version, patches, patchNodes, allPatches stepID }

var (
	readingBefore = readingOf{probeRoles, probeMaintenance, probeVersion, probePatches, probePatchNodes, probeAllPatches}
	readingAfter  = readingOf{probeRolesAfter, probeMaintenanceAfter, probeVersionAfter, probePatchesAfter, probePatchNodesAfter,
		probeAllPatchesAfter}
)

func (on roleOn) subject() state.Subject {
	return state.Subject{Kind: factRole, Name: on.Role, Node: on.Node}
}

// read returns the facts of a reading. Each want that it asked about has one, if only with the reason
// why nobody can tell.
func (c Cluster) read(rs Results, in readingOf, wants []state.Want) state.State {
	s := state.State{}
	if _, asked := rs.find(in.roles, ""); asked {
		readRoles(c, s, rs, in.roles, wants)
	}
	for id, kind := range map[stepID]string{in.mode: factMode, probeMaintenanceDuring: factMeanwhile} {
		if _, asked := rs.find(id, ""); asked {
			on, err := readStep(rs, id, kato.ReadBool)
			s[state.Subject{Kind: kind}] = factOf(onOff(on), err)
		}
	}
	nodes := c.ips()
	for _, w := range wants {
		if w.Subject.Kind == factVersion {
			nodes = append(nodes, w.Subject.Node)
		}
	}
	for _, ip := range nodes {
		if _, asked := rs.find(versionID(in.version, ip), ""); asked {
			s[state.Subject{Kind: factVersion, Node: ip}] = versionFact(rs, versionID(in.version, ip))
		}
	}
	if _, asked := rs.find(probeUpgradeAfter, ""); asked {
		s[state.Subject{Kind: factUpgrading}] = state.Fact{Value: orNone(unfinishedUpgrades(c, rs, wants))}
	}
	if _, asked := rs.find(in.patches, ""); asked {
		readPatches(c, s, rs, in, wants)
	}
	readNodes(c, s, rs, in, wants)
	s[state.Subject{Kind: factVersions}] = state.Fact{Value: differing(versionsOf(s, wants))}
	return s
}

// readNodes reads which roles each node has. Before a change, the survey has told.
func readNodes(c Cluster, s state.State, rs Results, in readingOf, wants []state.Want) {
	nodes, err := c.Nodes, error(nil)
	if in != readingBefore {
		nodes, err = nodeListIn(rs, probeNodesAfter)
	}
	for _, w := range wants {
		if w.Subject.Kind == factRoles {
			s[w.Subject] = factOf("", cmp.Or(err, errors.New("kato's list lacks the node")))
		}
	}
	if err != nil {
		return
	}
	for _, n := range nodes {
		if len(n.Roles) > 0 && c.machine(n.IP) == n.IP {
			s[state.Subject{Kind: factRoles, Node: n.IP}] = state.Fact{Value: rolesValue(n.Roles)}
		}
	}
}

// rolesValue lists a node's roles. It always has base, which one of kato's lists may show and another may not.
func rolesValue(roles []string) string {
	if !slices.Contains(roles, "load_balancer") {
		roles = append(slices.Clone(roles), "base")
	}
	return strings.Join(slices.Sorted(slices.Values(unique(roles))), ", ")
}

func readRoles(c Cluster, s state.State, rs Results, id stepID, wants []state.Want) {
	status, err := c.status(rs, id)
	for _, w := range wants {
		if on := w.Subject; on.Kind == factRole {
			s[on] = roleFact(status.Of(on.Node, on.Name), err)
		}
	}
	if err != nil {
		return
	}
	for node, roles := range status {
		for role, is := range roles {
			s[roleOn{role, node}.subject()] = roleFact(is, nil)
		}
	}
	s[state.Subject{Kind: factUnlisted}] = state.Fact{Value: orNone(strangers(c.Nodes, status))}
}

// factOf returns what a reader has made out, or why it couldn't.
func factOf(value string, err error) state.Fact {
	if err != nil {
		return state.Fact{Unread: findingOf(Stop, err).Text}
	}
	return state.Fact{Value: value}
}

// factSilent is the value of a role whose node doesn't answer.
const factSilent = "unreachable"

func roleFact(is kato.Condition, err error) state.Fact {
	switch {
	case err != nil:
		return factOf("", err)
	case is == kato.Unknown:
		return state.Fact{Unread: "kato doesn't tell", Moving: true}
	case is.Silent():
		return state.Fact{Value: factSilent}
	case is.Healthy():
		return state.Fact{Value: "running"}
	case is.Down():
		return state.Fact{Value: "stopped"}
	}
	return state.Fact{Value: string(is), Moving: is.Moving()}
}

// versionFact returns a node's version with the name of its numbering, so that only like is compared.
func versionFact(rs Results, id stepID) state.Fact {
	version, err := readStep(rs, id, kato.ReadVersion)
	if r, _ := rs.find(id, ""); r.Trouble == "" && missingKato(r) {
		return state.Fact{Value: katoGone}
	}
	f := factOf(withNumbering(version), err)
	f.Moving = err != nil // a node that reboots comes back
	return f
}

const katoGone = "none, kato is gone"

// withNumbering returns a version, with ALS before it if it is one of ALS's own. All others are Stackato's.
func withNumbering(version string) string {
	if ofALS(version) {
		return "ALS " + version
	}
	return version
}

func ofALS(version string) bool { return strings.HasPrefix(version+".", "1.") }

// versionsOf returns the versions of the nodes that are wanted to have one, each once.
func versionsOf(s state.State, wants []state.Want) (versions []string) {
	for _, w := range wants {
		if v := s[w.Subject].Value; w.Subject.Kind == factVersion && v != "" && !slices.Contains(versions, v) {
			versions = append(versions, v)
		}
	}
	slices.Sort(versions)
	return versions
}

func differing(versions []string) string {
	if len(versions) < 2 {
		return state.None
	}
	return list(versions)
}

// unfinishedUpgrades returns the nodes that are wanted to have a version and that kato's report on the progress
// calls unfinished. A word that alsbot doesn't know counts only in a report that calls another node complete.
func unfinishedUpgrades(c Cluster, rs Results, wants []state.Want) (left []string) {
	progress, _ := readPart(rs, probeUpgradeAfter, kato.ReadUpgrade)
	knownLayout := slices.ContainsFunc(progress, kato.Progress.Complete)
	for _, n := range progress {
		asked := func(w state.Want) bool {
			return w.Subject == state.Subject{Kind: factVersion, Node: c.machine(n.Node)}
		}
		if (n.Unfinished() || knownLayout && !n.Complete()) && slices.ContainsFunc(wants, asked) {
			left = append(left, n.Node+" ("+kato.QuotedName(n.State, 40)+")")
		}
	}
	return left
}
