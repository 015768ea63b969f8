package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// SetReadTimes stamps the counts with the time at which their probes began. The end time would be misleading, because a node can
// delay its answer.
func SetReadTimes(d *model.Data, rs model.Results) {
	began := func(at *time.Time, steps ...model.StepID) {
		for _, id := range steps {
			if r, ok := rs.Of(id, model.AnyNode); ok {
				*at = r.Began
			}
		}
	}

	if d.Roles != nil {
		began(&d.Roles.At, probe.RolesID, probe.RolesAfterID)
	}
	if d.Patches != nil {
		began(&d.Patches.At, probe.PatchesID, probe.PatchesAfterID)
	}
}

// maxPatchNames is how many options Slack takes in a list.
const maxPatchNames = 100

// CountPatches counts the patches of a list that are not installed.
func CountPatches(list kato.PatchList) *model.PatchCount {
	n := &model.PatchCount{WhyUncertain: list.Mismatch(), Severities: map[string]int{"required": 0, "recommended": 0, "optional": 0,
		model.UnknownSeverity: 0}}
	for _, p := range list.Pending() {
		s := strings.ToLower(p.Severity)
		if s == "" || len(s) > 20 || strings.Trim(s, "abcdefghijklmnopqrstuvwxyz") != "" {
			s = model.UnknownSeverity
		}

		n.Waiting++
		if len(n.Names) < maxPatchNames && model.CheckValue("NAME", model.KindName, p.Name) == nil {
			n.Names = append(n.Names, p.Name)
			if model.Mild(s) {
				n.Mild = append(n.Mild, p.Name)
			}
		}

		n.Severities[s]++
		if !model.Mild(s) {
			n.Urgent++
		}
	}

	return n
}

// CountRoles counts the roles of a status that do not run.
func CountRoles(status kato.Status) *model.RoleCount {
	bad, roles := probe.Unhealthy(status)
	text := fmt.Sprintf("All %s on %s are running.", prose.Count(roles, "role"), prose.Count(len(status), "node"))
	switch {
	case len(bad) > 0:
		text = describeRolesDown(status, len(bad), roles)
	case roles == 1:
		text = "The only role is running."
	}

	count := &model.RoleCount{Down: len(bad), Text: text, Outage: impact.OutageOfStatus(status)}
	if len(bad) > 0 {
		count.Running, count.NotRunning = sortRoles(status)
		count.Brief = nameRolesDown(status)
	}

	return count
}

// nameRolesDown names the roles that don't run, and counts their nodes. The roles of an unreachable node aren't named.
func nameRolesDown(status kato.Status) string {
	var roles, clauses []string
	away, affected := 0, 0
	for _, node := range status.Nodes(model.AnyRole) {
		down := slices.DeleteFunc(status.Roles(node), func(role string) bool { return status.Of(node, role).Healthy() })
		if isAway(status, node) {
			away++
		} else if len(down) > 0 {
			affected++
			roles = prose.Unique(append(roles, down...))
		}
	}

	if away > 0 {
		clauses = append(clauses, prose.CountIs(away, "node")+" unreachable")
	}
	if affected > 0 {
		clauses = append(clauses, prose.Series(roles)+" "+prose.IsOrAre(len(roles))+" down on "+prose.Count(affected, "node"))
	}

	return strings.Join(clauses, ", and ")
}

// isAway reports whether kato has heard from none of a node's roles.
func isAway(status kato.Status, node string) bool {
	roles := slices.Collect(maps.Values(status[node]))
	return len(roles) > 0 && !slices.ContainsFunc(roles, func(c kato.Condition) bool { return !c.Silent() })
}

// sortRoles returns where each role runs, and the roles that are down on some node.
func sortRoles(status kato.Status) (*model.RolePairs, *[]string) {
	var down []string
	var running model.RolePairs
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range slices.Sorted(maps.Keys(status[node])) {
			if status.Of(node, role).Healthy() {
				running = append(running, model.RoleOnNode{Role: role, Node: node})
			} else if !slices.Contains(down, role) {
				down = append(down, role)
			}
		}
	}

	return &running, &down
}

// describeRolesDown says in one sentence which nodes cannot be reached, how many
// roles run, and which others do not.
func describeRolesDown(status kato.Status, down, all int) string {
	text := ""
	rest := kato.Status{}
	var away []string
	for _, node := range status.Nodes(model.AnyRole) {
		if isAway(status, node) {
			away = append(away, model.NodeName(node))
			continue
		}
		rest[node] = status[node]
	}

	if len(away) > 0 {
		text = fmt.Sprintf("%d of %s %s unreachable (%s), ", len(away), prose.Count(len(status), "node"), prose.IsOrAre(len(away)),
			prose.List(away))
	}

	text += fmt.Sprintf("%d of %s %s running", all-down, prose.Count(all, "role"), prose.IsOrAre(all-down))
	if bad, _ := probe.Unhealthy(rest); len(bad) > 0 {
		text += ": " + prose.List(bad)
	}
	return text + "."
}

// Counts counts the pending patches and the stopped roles in the results of a plan's checks. A count is nil if its reading is
// incomplete.
func Counts(c model.Cluster, checks model.Results) (d model.Data) {
	if list, err := probe.ReadPatches(c, checks, probe.PatchesID); err == nil {
		all, _ := AllPatches(c, checks, ReadingBefore) // Without that list, only the missing patches are known.
		d.Patches = CountPatches(list)
		d.PatchInventory = PatchInventory(list, all)
	}
	if status, err := probe.ReadStatus(c, checks, probe.RolesID); err == nil && probe.StatusIsComplete(c.Nodes, status) {
		d.Roles = CountRoles(status)
	}
	SetReadTimes(&d, checks)
	return d
}
