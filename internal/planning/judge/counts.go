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

// SetReadTimes stamps the counts of stopped roles and of pending patches with the time at which the commands that read them began.
// The end time would be misleading, because a node can delay its answer.
func SetReadTimes(d *model.Data, rs model.Results) {
	// If several of the probes ran, the last one in the list counts.
	setToBeginning := func(at *time.Time, probes ...model.StepID) {
		for _, id := range probes {
			if r, ok := rs.Of(id, model.AnyNode); ok {
				*at = r.Began
			}
		}
	}

	if d.Roles != nil {
		setToBeginning(&d.Roles.At, probe.RolesID, probe.RolesAfterID)
	}
	if d.Patches != nil {
		setToBeginning(&d.Patches.At, probe.PatchesID, probe.PatchesAfterID)
	}
}

// maxPatchNames is how many options Slack takes in a list.
const maxPatchNames = 100

// CountPatches counts the patches in kato's list that aren't installed, in total and by severity.
// Recommended and optional patches are mild, and all others are urgent.
func CountPatches(list kato.PatchList) *model.PatchCount {
	count := &model.PatchCount{
		WhyUncertain: list.Mismatch(),
		Severities:   map[string]int{"required": 0, "recommended": 0, "optional": 0, model.UnknownSeverity: 0},
	}

	for _, patch := range list.Pending() {
		severity := severityOf(patch)
		count.Waiting++
		count.Severities[severity]++
		if !model.Mild(severity) {
			count.Urgent++
		}

		// Names are offered as arguments of commands, so only valid ones are kept.
		isValidName := model.CheckValue("NAME", model.KindName, patch.Name) == nil
		if isValidName && len(count.Names) < maxPatchNames {
			count.Names = append(count.Names, patch.Name)
			if model.Mild(severity) {
				count.Mild = append(count.Mild, patch.Name)
			}
		}
	}

	return count
}

// severityOf returns the severity of a patch in lower case. Anything but a short word of letters becomes model.UnknownSeverity.
func severityOf(patch kato.Patch) string {
	const maxLength = 20
	severity := strings.ToLower(patch.Severity)
	hasOnlyLetters := strings.Trim(severity, "abcdefghijklmnopqrstuvwxyz") == ""
	if severity == "" || len(severity) > maxLength || !hasOnlyLetters {
		return model.UnknownSeverity
	}
	return severity
}

// CountRoles counts the roles that don't run according to kato's status, and describes them and their effect on apps for people.
func CountRoles(status kato.Status) *model.RoleCount {
	down, total := probe.Unhealthy(status)
	text := fmt.Sprintf("All %s on %s are running.", prose.Count(total, "role"), prose.Count(len(status), "node"))
	switch {
	case len(down) > 0:
		text = describeRolesDown(status, len(down), total)
	case total == 1:
		text = "The only role is running."
	}

	count := &model.RoleCount{Down: len(down), Text: text, Outage: impact.OutageOfStatus(status)}
	if len(down) > 0 {
		count.Running, count.NotRunning = splitRoles(status)
		count.Brief = nameRolesDown(status)
	}

	return count
}

// nameRolesDown names the roles that don't run and counts their nodes, as in "router is down on 2 nodes".
// Unreachable nodes are counted separately, and their roles aren't named.
func nameRolesDown(status kato.Status) string {
	var roles, clauses []string
	unreachableNodes, affectedNodes := 0, 0
	for _, node := range status.Nodes(model.AnyRole) {
		down := slices.DeleteFunc(status.Roles(node), func(role string) bool { return status.Of(node, role).Healthy() })
		if isUnreachable(status, node) {
			unreachableNodes++
		} else if len(down) > 0 {
			affectedNodes++
			roles = prose.Unique(append(roles, down...))
		}
	}

	if unreachableNodes > 0 {
		clauses = append(clauses, prose.CountIs(unreachableNodes, "node")+" unreachable")
	}
	if affectedNodes > 0 {
		clauses = append(clauses, prose.Series(roles)+" "+prose.IsOrAre(len(roles))+" down on "+prose.Count(affectedNodes, "node"))
	}

	return strings.Join(clauses, ", and ")
}

// isUnreachable reports whether a node has roles in a status, and none of them answered kato.
func isUnreachable(status kato.Status, node string) bool {
	return len(status[node]) > 0 && status.Silent(node)
}

// splitRoles returns where each role runs, and the roles that are down on some node. It returns pointers, as model.RoleCount needs them.
func splitRoles(status kato.Status) (*model.RolePairs, *[]string) {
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

// describeRolesDown says in one sentence which nodes cannot be reached, how many roles run, and which other roles do not.
// down counts the roles that don't run, and total counts all roles.
func describeRolesDown(status kato.Status, down, total int) string {
	text := ""
	reachable := kato.Status{}
	var unreachable []string
	for _, node := range status.Nodes(model.AnyRole) {
		if isUnreachable(status, node) {
			unreachable = append(unreachable, model.NodeName(node))
			continue
		}
		reachable[node] = status[node]
	}

	if len(unreachable) > 0 {
		text = fmt.Sprintf("%d of %s %s unreachable (%s), ",
			len(unreachable), prose.Count(len(status), "node"), prose.IsOrAre(len(unreachable)), prose.List(unreachable))
	}

	running := total - down
	text += fmt.Sprintf("%d of %s %s running", running, prose.Count(total, "role"), prose.IsOrAre(running))
	if unhealthy, _ := probe.Unhealthy(reachable); len(unhealthy) > 0 {
		text += ": " + prose.List(unhealthy)
	}
	return text + "."
}

// Counts counts the pending patches and the stopped roles in the results of a plan's checks.
// A count is nil if kato's answer for it is missing or incomplete.
func Counts(c model.Cluster, checks model.Results) (data model.Data) {
	if list, err := probe.ReadPatches(c, checks, probe.PatchesID); err == nil {
		allPatches, _ := AllPatches(c, checks, ReadingBefore) // Without that list, only the missing patches are known.
		data.Patches = CountPatches(list)
		data.PatchInventory = PatchInventory(list, allPatches)
	}

	if status, err := probe.ReadStatus(c, checks, probe.RolesID); err == nil && probe.StatusIsComplete(c.Nodes, status) {
		data.Roles = CountRoles(status)
	}

	SetReadTimes(&data, checks)
	return data
}
