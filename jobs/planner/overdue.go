package planner

import (
	"cmp"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// findingOverdue is the key of the warning that a host should have a newer backup.
const findingOverdue = "backup-overdue"

// warnOfOverdue warns the approvers of a host-by-host change (a roll) if a backup of one of its hosts is overdue. A list of backup files
// gets the same warning, for all hosts of the cluster.
func (p *Planner) warnOfOverdue(tx store.Tx, r runs.Run, plan *model.Plan) error {
	c, _ := p.Config.Cluster(r.Request.Cluster)

	// The list with one row for each thing that is backed up (a series) needs no warning, because it follows the list of problems.
	showsSeries := backup.ShowsSeries(r.Request, model.Cluster{Kind: model.HostsCluster})
	isList := r.Request.Operation == backup.List.Name && c.IsHosts() && !showsSeries
	isRollOrList := plan.Roll != nil || isList
	// Nothing is set if the plan has nothing to do.
	if !isRollOrList || plan.Nothing != "" {
		return nil
	}

	hasBackups := len(c.Backup.Sources) > 0 || len(series.Procedures(p.Config, c)) > 0
	if !hasBackups {
		return nil
	}

	now := time.Now()
	records, err := report.Read(tx, p.Config, c, now)
	if err != nil {
		return err
	}

	isInPlan := map[string]bool{}
	for _, s := range plan.Steps {
		isInPlan[s.Node] = true
	}

	standing := records.BackupOverview(now)
	var late []series.State
	for _, overdue := range standing.With(series.Overdue) {
		if isList || isInPlan[overdue.Host] {
			late = append(late, overdue)
		}
	}
	if len(late) == 0 {
		return nil
	}

	text := standing.Lateness(late[0])
	if len(late) > 1 {
		text += " (and " + prose.Count(len(late)-1, "other backup") + ")"
	}

	command := cmp.Or(late[0].Command, "backups") + " @" + c.Name
	plan.Findings.Add(model.Finding{Level: model.Warn, Key: findingOverdue, Volatile: true, Text: text,
		Fix: model.Advise("To take one, type %s.", model.Typed(command))})
	return nil
}
