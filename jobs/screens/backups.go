package screens

import (
	"context"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// addSeries gives the answer to `backups` a row for each series: the successive backups of one thing, such as a database on one host. A row
// shows the same state as the cluster's health, but also takes into account the files that this run found missing or unreachable.
func (w Writer) addSeries(ctx context.Context, r runs.Run, results model.Results, verdict *model.Verdict) error {
	cluster, isConfigured := w.Config.Cluster(r.Request.Cluster)
	listsSeries := isConfigured && backup.ShowsSeries(r.Request, r.Cluster)
	if !listsSeries || verdict.Outcome != model.Succeeded {
		return nil
	}

	known, nights, err := w.readSeries(ctx, cluster, r, results)
	if err != nil {
		return err
	}

	problems := known.Health(cluster.Now()).List
	switch {
	case verdict.Table != nil && len(known.Series) > 0:
		showSeries(verdict, r, known, problems)
		missingSchedule := configured.MissingBackupSchedule(w.Config, cluster)
		if !missingSchedule.Empty() && verdict.Screen[0].Icon == "" { // A headline with an icon already reports something else.
			verdict.Screen[0] = unscheduledHeadline(known.Series)
			verdict.Screen = append(verdict.Screen, model.Line{Text: missingSchedule.Text})
		}
	case len(known.Coverage.Finds) > 0: // There is no backup yet, but the hosts have data that needs one.
		verdict.Screen = append([]model.Line{{Icon: model.IconWarn, Text: verdict.Summary}}, series.FindRows(known.Coverage)...)
	default: // If the config makes no backups any more, only the files can be listed.
		verdict.Screen = nil
	}

	adviseOnFinds(verdict, known.Coverage)
	problems.MarkBackups(verdict)
	// Add the results of the last nights. This comes last, because the summary has no use for them.
	nights.AddTo(verdict.Screen, known.Series)
	return nil
}

// readSeries returns what the store knows of a cluster, and how its backups went in the last nights. known.Series has the state of each
// thing that is backed up. These states also use what the run r just saw of the backup files, in results, which the store doesn't have yet.
func (w Writer) readSeries(ctx context.Context, cluster config.Cluster, r runs.Run, results model.Results) (
	known report.Cluster, nights series.Nights, err error,
) {
	now := time.Now()
	fileStates := archives.States(results, archives.ListID, backups.OnNodes(archives.Listed(r.Cluster)))
	err = w.Store.View(ctx, func(tx store.Tx) error {
		stored, err := backupstore.Current(tx, cluster.Name, now)
		if err != nil {
			return err
		}
		updated, _ := archives.WithStates(model.Cluster{Asked: now, History: model.History{Archives: stored}}, fileStates)

		if known, err = report.ReadWhole(tx, w.Config, cluster, now); err != nil {
			return err
		}
		if known.Series, err = series.Read(tx, w.Config, cluster, updated.History.Archives, now); err != nil {
			return err
		}
		nights, err = series.ReadNights(tx, cluster.Name, now)
		return err
	})
	return known, nights, err
}

// showSeries puts a row for each thing that is backed up, such as a database, above the answer to `backups`, and a legend below it.
// A verdict without advice gets the most urgent next step: that of the worst problem, or else a first backup, or else a missing copy.
func showSeries(verdict *model.Verdict, r runs.Run, known report.Cluster, problems problem.List) {
	rows := problems.Facts.Backups.Screen(known.Coverage)
	legend := []model.Line{{Small: true, Text: series.NightsLegend}, {Small: true, Text: "For each backup and its ID, add --all"}}
	hasFiles := slices.ContainsFunc(r.Cluster.Sources, func(s source.Source) bool { return !s.Kind.HasServers() })
	if hasFiles {
		legend = append(legend, model.Line{Small: true, Text: "To find a file, type backups find NAME"})
	}
	verdict.Screen = slices.Concat(rows, verdict.Screen, legend)

	needPerson := problems.In(problem.OfBackup).Needy().Lines()
	if len(needPerson) > 0 && verdict.Next.Empty() {
		switch worst := needPerson[0]; worst.Next {
		case r.Cluster.Command("backups"): // That command shows this screen, which has the fix in a row.
		case "":
			// No command of alsbot helps, so say what to do by hand.
			verdict.Next = model.Advice{Text: worst.ByHand}
		default:
			verdict.Next = model.Advice{Text: worst.ByHand}.And(model.OfferOnly(worst.Next))
		}
	}

	// Last is empty if there is no backup yet, and Command is the command that takes one.
	lacksFirstBackup := func(state series.State) bool { return state.Last == "" && state.Command != "" }
	if i := slices.IndexFunc(known.Series, lacksFirstBackup); i >= 0 && verdict.Next.Empty() {
		verdict.Next = model.OfferTo("take the first backup", r.Cluster.Command(known.Series[i].Command))
	}

	hasCommand := func(row model.Line) bool { return row.Do != "" }
	if i := slices.IndexFunc(rows, hasCommand); i >= 0 && verdict.Next.Empty() {
		verdict.Next = model.OfferTo("make the missing copy", r.Cluster.Command(string(rows[i].Do)))
	}
}

// adviseOnFinds adds to the report of `backups` what alsbot's search for data found on the hosts. found.Finds is the data that has no
// backup. If there is any, it also says what to do after adding that data to the config.
func adviseOnFinds(verdict *model.Verdict, found coverage.Cluster) {
	if sentences := found.Sentences(); len(sentences) > 0 {
		verdict.Report += "\n" + strings.Join(sentences, "\n") + "\n"
		*verdict = verdict.Truncated()
	}
	if len(found.Finds) > 0 {
		reload := model.Advise("After you have added the lines, run %s. %s", model.Code("alsbot reload"), found.HowToIgnore())
		verdict.Next = verdict.Next.And(reload)
	}
}

// unscheduledHeadline returns the headline for good backups that no schedule renews.
func unscheduledHeadline(states []series.State) model.Line {
	if slices.ContainsFunc(states, func(state series.State) bool { return state.Copies() > 0 }) {
		return model.Line{Icon: model.IconWarn, Text: "The backups are good, but none is scheduled."}
	}
	return model.Line{Icon: model.IconWarn, Text: "No backup has a copy, and none is scheduled."}
}

// addNights adds to the list of an ALS cluster's backups how its exports went in the last nights. That is a line below the headline, with
// one sign for each night, and a legend at the end. After an error, it still adds the nights that could be read.
func (w Writer) addNights(ctx context.Context, r runs.Run, verdict *model.Verdict) error {
	if !backup.ShowsExports(r.Request, r.Cluster) || len(verdict.Screen) == 0 {
		return nil
	}

	return w.Store.View(ctx, func(tx store.Tx) error {
		nights, err := series.ReadNights(tx, r.Request.Cluster, time.Now())
		if signs := nights.OfExports(); signs != "" {
			screen := slices.Insert(slices.Clone(verdict.Screen), 1, model.Line{Text: signs})
			verdict.Screen = append(screen, model.Line{Small: true, Text: series.NightsLegend})
		}
		return err
	})
}
