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
		"With a flag, each file has a row, with its ID.\n" + pipeDetail,
	Example: "backups @prod",
	Flags: []model.Flag{
		{Name: model.FlagNode, Kind: model.KindHost, Help: "only the backups that this host has made"},
		{Name: archives.FlagOf, Kind: model.KindListed, Label: "Database or directory", Help: "only the backups of this database or directory"},
		{Name: flagAllFiles, Help: "list the files, and why each is kept"},
	},
	Plan:  planList,
	Judge: judgeListOfHosts,
}

// judgeListOfHosts returns the answer to `backups` on plain hosts: a table of the backups with their hosts, a summary, and warnings.
// A series is all backups of one thing, such as one database on one host.
func judgeListOfHosts(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	hasBackups := len(archives.Listed(c)) > 0
	if !hasBackups && c.IsStaging {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "A cluster for staging needs no backups."}
	}
	if !hasBackups {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "@" + c.Name + " has no backups yet.",
			Next: archives.TakeOneOnHosts(c).And(recoveryAdvice(c))}
	}

	states := archives.States(rs, archives.ListID, backups.OnNodes(archives.Listed(c)))
	c, updates := archives.WithStates(c, states)
	listed := archives.Listed(c)
	matching := matchingBackups(r, listed)
	shown := matching[:min(len(matching), maxListed)]
	unlisted := len(matching) - len(shown) + c.History.Older

	rows := hostRows(c, shown)
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Table: rows, Archives: updates}
	if unlisted > 0 {
		v.Report += fmt.Sprintf("and %d older: choose with --node HOST and --of NAME\n", unlisted)
	}
	v.Report += placeLegend(c, shown, states) + placeRemarks(c, shown) + retentionTable(c, shown, retainable(listed, states))

	v.Account.Result = seriesSummary(c) + " " + prose.Count(len(listed)+c.History.Older, "backup") + " of @" + c.Name
	if len(matching) < len(listed) {
		v.Account.Result += fmt.Sprintf(", and %d of them fit", len(matching))
	}

	headline := prose.Count(len(matching), "backup") + ", the newest first."
	v.Screen = screenOfFiles(r, c, headline, shown, states, unlisted)
	if len(matching) == 0 {
		v.Screen[0] = model.Line{Icon: model.IconWarn, Text: noMatchText(r, c)}
		v.Next = archives.SeeBackups(c)
	}

	noteSeries(&v, c)
	hostNotes := noteHosts(&v, c)
	if ShowsSeries(r, c) {
		// The engine adds the rows of the series, because only the engine knows which backups are due.
		v.Screen = hostNotes
	} else {
		for _, remark := range v.Account.Remarks {
			v.Screen = append(v.Screen, model.Line{Icon: model.IconWarn, Text: prose.Sentence(remark)})
		}
	}

	return withConcerns(v.WithSummary(), c, listed)
}

// matchingBackups returns the listed backups that match a request's --of and --node, the newest first.
func matchingBackups(r model.Request, listed []backups.Archive) (matching []backups.Archive) {
	for _, archive := range archives.Of(listed, r.Flag(archives.FlagOf)) {
		if !r.Has(model.FlagNode) || archive.Node == r.Flag(model.FlagNode) {
			matching = append(matching, archive)
		}
	}

	// Backups that began at the same time are sorted in the order in which they were verified.
	slices.SortStableFunc(matching, func(a, b backups.Archive) int {
		return cmp.Or(b.Taken().Compare(a.Taken()), a.At.Compare(b.At))
	})
	return matching
}

// seriesSummary says how many series, such as one database on one host, have a good backup, and which one's last backup is the oldest.
// If fewer than two series have a good backup, it describes the last backup instead.
func seriesSummary(c model.Cluster) string {
	var good []backups.Archive // one backup for each series, the newest first
	for _, archive := range archives.OfPresentSeries(c, archives.NewestGood(c)) {
		if !archive.IsInUnreachableRepository() && !archive.IsIncomplete() {
			good = append(good, archive)
		}
	}
	if len(good) < 2 {
		return archives.LastBackup(c)
	}

	oldest := good[len(good)-1]
	return fmt.Sprintf("%d series have a good backup. The oldest is that of %s: %s old.", len(good), oldest.Series(),
		prose.Age(c.Asked, oldest.Taken()))
}

// recoveryAdvice says how to recover the copies that an earlier alsbot may have left. It is empty if no copies are configured.
func recoveryAdvice(c model.Cluster) model.Advice {
	if len(c.CopyTo) == 0 {
		return model.Advice{}
	}
	return model.Advise("If an earlier alsbot has made copies, stop this one and run %s.", model.Code("alsbot recover"))
}

// hostRows returns the table of some backups of plain hosts. If the config has backup.sources, the table has the columns HOST and WHAT.
// Otherwise it keeps the columns that programs read, and PLACES names the host.
// The backup of a source is shown by what it contains, such as a database. alsbot's own file names would make the lines too long.
func hostRows(c model.Cluster, shown []backups.Archive) [][]string {
	const placesColumn, fileColumn = 5, 6 // indexes in listColumns
	rows := [][]string{listColumns}
	if len(c.Sources) > 0 {
		rows[0] = slices.Concat([]string{"ID", "HOST", "WHAT"}, listColumns[1:fileColumn])
	}

	for _, archive := range shown {
		row := backupRow(c, archive)
		if archive.Source != nil {
			row[fileColumn] = archive.File
		}
		if len(c.Sources) > 0 {
			row = slices.Concat([]string{archive.Run, archive.Node, row[fileColumn]}, row[1:fileColumn])
		} else {
			row[placesColumn] += " (from " + archive.Node + ")"
		}
		rows = append(rows, row)
	}

	return rows
}

// noteSeries adds remarks to a verdict about the databases and folders whose last backup failed, is suspect, didn't load in a test
// restore, or lacks data. Those that are no longer backed up, such as a dropped database, are left out.
func noteSeries(v *model.Verdict, c model.Cluster) {
	var unverified []string
	for _, archive := range archives.OfPresentSeries(c, archives.LastRound(c.History.Archives)) {
		if archive.Verdict != backups.Verified {
			unverified = append(unverified, archive.Series())
		}
	}

	var unloadable, lacking []string
	for _, archive := range archives.OfPresentSeries(c, archives.NewestUsable(c)) {
		if archive.FailedRehearsal() {
			unloadable = append(unloadable, archive.Run+" of "+archive.Series())
		} else if len(archive.Notes.Gaps()) > 0 {
			lacking = append(lacking, archive.Series())
		}
	}

	if len(unverified) > 0 {
		v.AddRemark("Failed or suspect last time: "+prose.UpToThree(unverified), model.Advice{})
	}
	if len(unloadable) > 0 {
		v.AddRemark("Didn't load in a rehearsal: "+prose.UpToThree(unloadable), model.Advice{})
	}
	if len(lacking) > 0 {
		v.AddRemark("The last backup lacks data: "+prose.UpToThree(lacking), model.Advice{})
	}
}

// noteHosts adds remarks to a verdict about the hosts with backups that are unreachable or no longer in the config.
// It also returns those remarks as lines of a screen.
func noteHosts(v *model.Verdict, c model.Cluster) (notes []model.Line) {
	var unreachable, unconfigured []string
	for _, archive := range backups.OnNodes(c.History.Archives) {
		if archives.HasLeft(c, archive) {
			unconfigured = append(unconfigured, archive.Node)
		} else if !archive.Away.IsZero() {
			unreachable = append(unreachable, archive.Node)
		}
	}

	if len(unreachable) > 0 {
		clause := "The files on " + prose.NameOrCount(prose.Unique(unreachable), "host") + " can't be reached"
		v.AddRemark(clause, model.Advice{})
		notes = append(notes, model.Line{Icon: model.IconWarn, Text: clause + "."})
	}

	if len(unconfigured) > 0 {
		clause := "No longer in the config: " + prose.UpToThree(prose.Unique(unconfigured))
		v.Account.Remarks = append(v.Account.Remarks, clause)
		notes = append(notes, model.Line{Text: clause + "."})
	}
	return notes
}
