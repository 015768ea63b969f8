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

// table has a row for each cluster, those with the most problems first. Programs read it as `verdict.table`, so its columns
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

func (d Day) backupCells(now time.Time) (backup, copies, size string) {
	b := d.Backup
	st := d.Standing(now)
	fault, _ := st.Worst()
	if !d.HasBackups() {
		return fault.String(), "", ""
	}
	if b == nil {
		return "none", "", ""
	}

	proof, _ := b.Proof()
	backup = prose.Age(now, cmp.Or(b.Begun, b.At)) + ", " + string(proof)
	size = prose.Size(archives.DataSize(*b))
	if b.LeftOut() != "" { // The export was told to exclude something.
		backup += ", partial"
	}
	if fault != series.Fine {
		backup += ", " + fault.String()
	}
	if last, usual, ok := d.UsualSize(); ok && d.Exports[len(d.Exports)-1].Run == b.Run {
		size += fmt.Sprintf(" %+d%%", (last-usual)*100/usual)
	}
	if d.Places > 0 {
		copies = fmt.Sprintf("%d of %d", st.Copies(), d.Places)
	}

	return backup, copies, size
}

func (d Day) patchesCell(now time.Time) string {
	p := d.Patches
	if u := d.Updates(); d.IsHosts() && d.WhyOSIsStale(now) == "" && len(u.Unsupported) == 0 {
		p = &model.PatchCount{Waiting: u.Installable + u.Other, Urgent: u.Installable}
	}

	if p == nil {
		return "?"
	}

	cell := "none"
	if p.Waiting > 0 {
		cell = strconv.Itoa(p.Waiting)
	}
	if p.Urgent > 0 {
		cell += fmt.Sprintf(" (%d urgent)", p.Urgent)
	}
	if p.WhyUncertain != "" { // kato's own count differs from its list.
		cell += "?"
	}

	return cell
}

func (d Day) rolesCell() string {
	drained := d.OpenItems().Where(func(item machine.ShownItem) bool { return item.Kind == machine.Drained }).Nodes()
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
