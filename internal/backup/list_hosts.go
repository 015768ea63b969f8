package backup

import (
	"cmp"
	"fmt"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

var listOnHosts = model.Operation{
	Name: listName, Also: "exports archives", Family: archives.Family, Effect: model.FixedEffect(model.Read), Archives: true, Relies: true,
	Purpose: model.KeepsBackups,
	Summary: "list the backups, their locations, and when each was last verified",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 20, Text: "list the backups"},
	Detail: "A backup is a file of one of backup.sources, or a file that a step declares with `produces`.\n" +
		"Each thing that is backed up has one row, with the age of its last good backup and its copies. " +
		"With a flag, each file has a row, with its ID.\n" + inPipes,
	Example: "backups @prod",
	Flags: []model.Flag{
		{Name: model.FlagNode, Kind: model.KindHost, Help: "only the backups that this host has made"},
		{Name: archives.FlagOf, Kind: model.KindListed, Label: "Database or directory", Help: "only the backups of this database or directory"},
		{Name: flagAllFiles, Help: "list the files, and why each is kept"},
	},
	Plan:  planList,
	Judge: judgeListOfHosts,
}

// judgeListOfHosts names each backup's host, and speaks of each series.
func judgeListOfHosts(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	if len(archives.Listed(c)) == 0 {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "@" + c.Name + " has no backups yet.",
			Next: archives.TakeOneOnHosts(c).And(ifLost(c))}
	}

	states := archives.States(rs, archives.ListID, backups.OnNodes(archives.Listed(c)))
	c, news := archives.WithStates(c, states)
	all := archives.Listed(c)
	chosen := slices.DeleteFunc(archives.Of(all, r.Flag(archives.FlagOf)), func(a backups.Archive) bool {
		return r.Has(model.FlagNode) && a.Node != r.Flag(model.FlagNode)
	})
	slices.SortStableFunc(chosen, func(a, b backups.Archive) int { return cmp.Or(b.Taken().Compare(a.Taken()), a.At.Compare(b.At)) })

	shown := chosen[:min(len(chosen), maxListed)]
	rows := hostRows(c, shown)
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Table: rows, Archives: news}

	v.Account.Result = archives.LastBackup(c)
	newest := slices.DeleteFunc(archives.OfPresentSeries(c, archives.NewestGood(c)), func(a backups.Archive) bool {
		return a.IsInUnreachableRepository() || a.IsIncomplete()
	})
	if len(newest) > 1 {
		oldest := newest[len(newest)-1]
		v.Account.Result = fmt.Sprintf("%d series have a good backup. The oldest is that of %s: %s old.", len(newest), oldest.Series(),
			prose.Age(c.Asked, oldest.Taken()))
	}
	v.Account.Result += " " + prose.Count(len(all)+c.History.Older, "backup") + " of @" + c.Name
	if len(chosen) < len(all) {
		v.Account.Result += fmt.Sprintf(", and %d of them fit", len(chosen))
	}

	if len(chosen) == 0 {
		v.Next = archives.SeeBackups(c)
	}
	if n := len(chosen) - len(shown) + c.History.Older; n > 0 {
		v.Report += fmt.Sprintf("and %d older: choose with --node HOST and --of NAME\n", n)
	}
	v.Report += placeLegend(c, shown, states) + placeRemarks(c, shown) + retentionTable(c, shown, retainable(all, states))
	headline := prose.Count(len(chosen), "backup") + ", the newest first."
	v.Screen = screenOfFiles(r, c, headline, shown, states, len(chosen)-len(shown)+c.History.Older)
	if len(chosen) == 0 {
		v.Screen[0] = model.Line{Icon: model.IconWarn, Text: noneFits(r, c)}
	}

	noteSeries(&v, c)
	if notes := noteHosts(&v, c); ShowsSeries(r, c) { // The engine adds the rows, because only it knows what is due.
		v.Screen = notes
	} else {
		for _, remark := range v.Account.Remarks {
			v.Screen = append(v.Screen, model.Line{Icon: model.IconWarn, Text: prose.Sentence(remark)})
		}
	}
	return withConcerns(v.WithSummary(), c, all)
}

// ifLost points to the copies that an earlier alsbot may have left.
func ifLost(c model.Cluster) model.Advice {
	if len(c.CopyTo) == 0 {
		return model.Advice{}
	}
	return model.Advise("If an earlier alsbot has made copies, stop this one and run %s.", model.Code("alsbot recover"))
}

// hostRows returns the table of some backups. Without sources, it keeps the columns that programs read, and PLACES names the host.
// alsbot names the files of sources itself, and their names would only make the lines too long.
func hostRows(c model.Cluster, shown []backups.Archive) [][]string {
	const places, file = 5, 6
	rows := [][]string{listColumns}
	if len(c.Sources) > 0 {
		rows[0] = slices.Concat([]string{"ID", "HOST", "WHAT"}, listColumns[1:file])
	}

	for _, a := range shown {
		row := backupRow(c, a)
		if a.Source != nil {
			row[file] = a.File
		}
		if len(c.Sources) > 0 {
			row = slices.Concat([]string{a.Run, a.Node, row[file]}, row[1:file])
		} else {
			row[places] += " (from " + a.Node + ")"
		}
		rows = append(rows, row)
	}

	return rows
}

// noteSeries names the present series whose last backup isn't good.
func noteSeries(v *model.Verdict, c model.Cluster) {
	var bad []string
	for _, a := range archives.OfPresentSeries(c, archives.LastRound(c.History.Archives)) {
		if a.Verdict != backups.Verified {
			bad = append(bad, a.Series())
		}
	}

	var unloadable, lacking []string
	for _, a := range archives.OfPresentSeries(c, archives.NewestUsable(c)) {
		if a.FailedRehearsal() {
			unloadable = append(unloadable, a.Run+" of "+a.Series())
		} else if len(a.Notes.Gaps()) > 0 {
			lacking = append(lacking, a.Series())
		}
	}

	if len(bad) > 0 {
		v.AddRemark("Failed or suspect last time: "+prose.UpToThree(bad), model.Advice{})
	}
	if len(unloadable) > 0 {
		v.AddRemark("Didn't load in a rehearsal: "+prose.UpToThree(unloadable), model.Advice{})
	}
	if len(lacking) > 0 {
		v.AddRemark("The last backup lacks data: "+prose.UpToThree(lacking), model.Advice{})
	}
}

// noteHosts names the hosts with backups that couldn't be asked, or have left the config. It returns the same as lines of a screen.
func noteHosts(v *model.Verdict, c model.Cluster) (notes []model.Line) {
	var silent, gone []string
	for _, a := range backups.OnNodes(c.History.Archives) {
		if archives.HasLeft(c, a) {
			gone = append(gone, a.Node)
		} else if !a.Away.IsZero() {
			silent = append(silent, a.Node)
		}
	}

	if len(silent) > 0 {
		clause := "The files on " + prose.NameOrCount(prose.Unique(silent), "host") + " can't be reached"
		v.AddRemark(clause, model.Advice{})
		notes = append(notes, model.Line{Icon: model.IconWarn, Text: clause + "."})
	}

	if len(gone) > 0 {
		clause := "No longer in the config: " + prose.UpToThree(prose.Unique(gone))
		v.Account.Remarks = append(v.Account.Remarks, clause)
		notes = append(notes, model.Line{Text: clause + "."})
	}
	return notes
}
