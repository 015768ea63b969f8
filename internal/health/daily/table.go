package daily

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// table returns a row for each cluster, those with the most problems first. Programs read it as `verdict.table`, so its columns
// keep their names and their order.
func (d Report) table() [][]string {
	var clusters []judgedDay
	for _, c := range d.Clusters {
		clusters = append(clusters, c.judge(d.To))
	}

	slices.SortStableFunc(clusters, func(a, b judgedDay) int { return cmp.Compare(len(b.problems), len(a.problems)) })
	rows := [][]string{{"CLUSTER", "BACKUP", "PATCHES", "ROLES", "COPIES", "SIZE"}}
	for _, c := range clusters {
		backup, copies, size := c.backupCells(d.To)
		rows = append(rows, []string{"@" + c.Name, backup, c.patchesCell(d.To), c.rolesCell(), copies, size})
	}

	return rows
}

// backupCells returns the cluster's cells in the columns BACKUP, COPIES and SIZE of the report's table.
func (d Day) backupCells(now time.Time) (backup, copies, size string) {
	lastGood := d.Backup
	overview := d.BackupOverview(now)
	fault, _ := overview.Worst()
	if !d.HasBackups() {
		return fault.String(), "", ""
	}
	if lastGood == nil {
		return "none", "", ""
	}

	// proof is a word for how well the backup was checked.
	proof, _ := lastGood.Assurance()
	backup = prose.Age(now, cmp.Or(lastGood.Begun, lastGood.At)) + ", " + string(proof)
	size = prose.Size(archives.DataSize(*lastGood))
	if lastGood.LeftOut() != "" { // The export was asked to exclude something.
		backup += ", partial"
	}
	if fault != series.Fine {
		backup += ", " + fault.String()
	}

	last, usual, ok := d.UsualSize()
	isLastExport := ok && d.Exports[len(d.Exports)-1].Run == lastGood.Run
	if isLastExport {
		size += fmt.Sprintf(" %+d%%", (last-usual)*100/usual)
	}
	// Places is the number of locations that should each have a copy.
	if d.Places > 0 {
		copies = fmt.Sprintf("%d of %d", overview.Copies(), d.Places)
	}

	return backup, copies, size
}

// patchesCell returns the cluster's cell in the column PATCHES, such as "5 (2 urgent)". It is "?" if the number is unknown.
// On plain hosts, the security updates that alsbot can install count as urgent.
func (d Day) patchesCell(now time.Time) string {
	patches := d.Patches
	updates := d.Updates()
	areUpdatesKnown := d.IsHosts() && d.WhyOSIsStale(now) == "" && len(updates.Unsupported) == 0
	if areUpdatesKnown {
		patches = &model.PatchCount{Waiting: updates.Installable + updates.Other, Urgent: updates.Installable}
	}
	if patches == nil {
		return "?"
	}

	cell := "none"
	if patches.Waiting > 0 {
		cell = strconv.Itoa(patches.Waiting)
	}
	if patches.Urgent > 0 {
		cell += fmt.Sprintf(" (%d urgent)", patches.Urgent)
	}
	if patches.WhyUncertain != "" { // kato's own count differs from its list.
		cell += "?"
	}

	return cell
}

// rolesCell returns the cluster's cell in the column ROLES, such as "2 down". It is "run" if nothing is down or drained,
// and "?" if the roles couldn't be read.
func (d Day) rolesCell() string {
	drained := d.nodesWithItem(machine.Drained)
	switch {
	case d.Roles == nil:
		return "?"
	case d.Roles.Down > 0:
		return fmt.Sprintf("%d down", d.Roles.Down)
	case len(drained) > 0:
		return fmt.Sprintf("%d drained", len(drained))
	}
	return "run"
}
