package screens

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// addSeries gives a list of backups its row for each thing that is backed up. The rows have the standing that health has too,
// with the files that this run has found missing or out of reach.
func (w Writer) addSeries(ctx context.Context, r runs.Run, results model.Results, v *model.Verdict) error {
	in, isConfigured := w.Config.Cluster(r.Request.Cluster)
	if !isConfigured || !backup.ShowsSeries(r.Request, r.Cluster) || v.Outcome != model.Succeeded {
		return nil
	}
	now := time.Now()
	states := archives.States(results, archives.ListID, backups.OnNodes(archives.Listed(r.Cluster)))
	var known report.Cluster
	var nights series.Nights
	if err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		all, unread := backupstore.Current(tx, in.Name, now)
		seen, _ := archives.WithStates(model.Cluster{Asked: now, History: model.History{Archives: all}}, states)
		if known, err = report.ReadWhole(tx, w.Config, in, now); err == nil {
			known.Series, err = series.Read(tx, w.Config, in, seen.History.Archives, now)
		}
		var unlisted error
		nights, unlisted = series.ReadNights(tx, in.Name, now)
		return errors.Join(err, unread, unlisted)
	}); err != nil {
		return err
	}

	list := known.Health(in.Now()).List
	switch {
	case v.Table != nil && len(known.Series) > 0:
		showSeries(v, r, known, list)
		if missing := configured.MissingBackupSchedule(w.Config, in); !missing.Empty() && v.Screen[0].Icon == "" {
			v.Screen[0] = unscheduled(known.Series)
			v.Screen = append(v.Screen, model.Line{Text: missing.Text})
		}
	case len(known.Coverage.Finds) > 0: // There is no backup yet.
		v.Screen = append([]model.Line{{Icon: model.IconWarn, Text: v.Summary}}, series.FindRows(known.Coverage)...)
	default: // If the config makes no backups any more, only the files can be listed.
		v.Screen = nil
	}
	adviseOnFinds(v, known.Coverage)
	list.MarkBackups(v)
	nights.AddTo(v.Screen, known.Series) // The summary has no use for them.
	return nil
}

func showSeries(v *model.Verdict, r runs.Run, known report.Cluster, list problem.List) {
	rows := list.Facts.Backups.Screen(known.Coverage)
	v.Screen = slices.Concat(rows, v.Screen, []model.Line{{Small: true, Text: series.NightsLegend},
		{Small: true, Text: "For each backup and its ID, add --all"}})

	if needy := list.In(problem.OfBackup).Needy().Lines(); len(needy) > 0 && v.Next.Empty() {
		switch worst := needy[0]; worst.Next {
		case r.Cluster.Command("backups"): // This screen has the cure in a row.
		case "":
			v.Next = model.Advice{Text: worst.ByHand}
		default:
			v.Next = model.Offer("Type %s.", worst.Next)
		}
	}
	if i := slices.IndexFunc(known.Series, func(s series.State) bool { return s.Last == "" && s.Command != "" }); i >= 0 && v.Next.Empty() {
		v.Next = model.Offer("To take the first backup, type %s.", r.Cluster.Command(known.Series[i].Command))
	}
	if i := slices.IndexFunc(rows, func(row model.Line) bool { return row.Do != "" }); i >= 0 && v.Next.Empty() {
		v.Next = model.Offer("To make the missing copy, type %s.", r.Cluster.Command(string(rows[i].Do)))
	}
}

// adviseOnFinds completes the report of a list of backups, and says what follows a change of the config.
func adviseOnFinds(v *model.Verdict, found coverage.Cluster) {
	if sentences := found.Sentences(); len(sentences) > 0 {
		v.Report += "\n" + strings.Join(sentences, "\n") + "\n"
		*v = v.Truncated()
	}
	if len(found.Finds) > 0 {
		v.Next = v.Next.And(model.Advise("After you have added the lines, run %s. %s", model.Code("alsbot reload"), found.HowToIgnore()))
	}
}

// unscheduled is the headline of good backups that no schedule renews.
func unscheduled(all []series.State) model.Line {
	if slices.ContainsFunc(all, func(s series.State) bool { return s.Copies() > 0 }) {
		return model.Line{Icon: model.IconWarn, Text: "The backups are good, but none is scheduled."}
	}
	return model.Line{Icon: model.IconWarn, Text: "No backup has a copy, and none is scheduled."}
}

// addNights gives the list of an ALS cluster's archives its last nights.
func (w Writer) addNights(ctx context.Context, r runs.Run, v *model.Verdict) error {
	if !backup.ShowsExports(r.Request, r.Cluster) || len(v.Screen) == 0 {
		return nil
	}
	return w.Store.View(ctx, func(tx store.Tx) error {
		nights, err := series.ReadNights(tx, r.Request.Cluster, time.Now())
		if signs := nights.OfExports(); signs != "" {
			v.Screen = append(slices.Insert(slices.Clone(v.Screen), 1, model.Line{Text: signs}), model.Line{Small: true, Text: series.NightsLegend})
		}
		return err
	})
}
