package planner

import (
	"cmp"
	"slices"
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

// warnOfOverdue tells the approvers of a roll which of its hosts should have a newer backup. A list of files says that of all hosts.
func (p *Planner) warnOfOverdue(tx store.Tx, r runs.Run, plan *model.Plan) error {
	c, _ := p.Config.Cluster(r.Request.Cluster)
	showsSeries := backup.ShowsSeries(r.Request, model.Cluster{Kind: model.HostsCluster}) // That screen follows the list of problems.
	isList := r.Request.Operation == backup.List.Name && c.IsHosts() && !showsSeries
	if (plan.Roll == nil && !isList) || plan.Nothing != "" || (len(c.Backup.Sources) == 0 && len(series.Procedures(p.Config, c)) == 0) {
		return nil
	}

	now := time.Now()
	known, err := report.Read(tx, p.Config, c, now)
	hosts := map[string]bool{}
	for _, s := range plan.Steps {
		hosts[s.Node] = true
	}

	st := known.Standing(now)
	late := slices.DeleteFunc(st.With(series.Overdue), func(s series.State) bool { return !isList && !hosts[s.Host] })
	if len(late) == 0 {
		return err
	}

	text := st.Lateness(late[0])
	if len(late) > 1 {
		text += " (and " + prose.Count(len(late)-1, "other backup") + ")"
	}

	plan.Findings.Add(model.Finding{Level: model.Warn, Key: findingOverdue, Volatile: true, Text: text,
		Fix: model.Advise("To take one, type %s.", model.Typed(cmp.Or(late[0].Command, "backups")+" @"+c.Name))})
	return err
}
