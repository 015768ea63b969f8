package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

var probeArchivesAfter = model.StepID{Key: "archives-after", Label: "look for the archives again"}

// List is `backups`, which lists the archives on record and checks which of them are still on their nodes.
var List = model.Both(listOnALS, listOnHosts)

var listOnALS = model.Operation{
	Name: listName, Also: "exports archives", Family: archives.Family, Effect: model.FixedEffect(model.Read), Archives: true, Relies: true,
	Purpose: model.KeepsBackups,
	Summary: "list the backups, their locations, and when each was last verified",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 20, Text: "list the backups"},
	Detail: "Each row says how old a backup is, whether it was verified or rehearsed, and where its files are. " +
		"To read one again in full, type `backups verify ID`.\n" + pipeDetail,
	Flags:   []model.Flag{{Name: flagAllFiles, Help: "also list the older backups, and why each is kept"}},
	Example: "backups @prod",
	Plan:    planList,
	Judge:   judgeList,
}

// pipeDetail is the part of the help for `backups` that describes its output in a pipe.
const pipeDetail = "A pipe gets a table. Its column PLACES has the locations, with a question mark if one didn't answer. " +
	"PROOF is `restored` after a rehearsal, `read` after a full reading, and otherwise `listed`. A second table says why each backup is kept."

// planList plans the probes that check which of the recorded archives are still on their nodes.
func planList(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	onNodes := backups.OnNodes(archives.Listed(c))
	return model.NewReadPlan(r, archives.Probes(c, archives.ListID, onNodes)...), nil
}

// retainable returns the archives that retention decides on: those that are in the backup directory with the recorded size.
// states contains what a probe found of each archive, by ID.
func retainable(records []backups.Archive, states map[string]string) (present []backups.Archive) {
	for _, archive := range records {
		if states[archive.Run] == backups.Sound {
			present = append(present, archive)
		}
	}
	return present
}

// maxListed limits the archives in a list, since a message is limited too.
const maxListed = 30

// judgeList returns the answer to `backups` on an ALS cluster: the list of its archives, and the updates to their records.
func judgeList(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	listed := archives.Listed(c)
	if len(listed) == 0 {
		v := model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true, Summary: "@" + c.Name + " has no archives yet."}
		v.Next = model.OfferTo("take one", c.Command("export", "cluster"))
		return v
	}

	states := archives.States(rs, archives.ListID, backups.OnNodes(listed))
	c, updates := archives.WithStates(c, states)
	listed = archives.Listed(c)

	shown := listed[:min(len(listed), maxListed)]
	rows := [][]string{listColumns}
	for _, archive := range shown {
		rows = append(rows, backupRow(c, archive))
	}

	// Older counts the archives on record that the history leaves out.
	total := len(listed) + c.History.Older
	headline := archives.LastBackup(c) + archives.FailedSince(c)
	v := model.Verdict{
		Outcome:  model.Succeeded,
		Whole:    true,
		Summary:  headline + " " + prose.Count(total, "archive") + " of @" + c.Name + ".",
		Report:   prose.Table(rows),
		Table:    rows,
		Archives: updates,
	}
	if older := total - len(shown); older > 0 {
		v.Report += fmt.Sprintf("and %d older\n", older)
	}
	v.Report += placeLegend(c, shown, states) + placeRemarks(c, shown) + retentionTable(c, shown, retainable(listed, states))

	if !r.Has(flagAllFiles) {
		shown = shown[:min(len(shown), fewFiles)]
	}
	v.Screen = screenOfFiles(r, c, headline, shown, states, total-len(shown))
	return withConcerns(v, c, listed)
}

// withConcerns marks the answer to `backups` as needing attention if the last good backup is too old, or there is none. It also does so
// if an archive is missing, changed or unreachable on its node. For missing and changed archives, it adds advice.
func withConcerns(v model.Verdict, c model.Cluster, listed []backups.Archive) model.Verdict {
	last := archives.LastGood(c)
	if last == nil || archives.IsOldExport(c, *last) {
		v.Concern = true
	}
	if last != nil {
		// This says why the last backup can't be reached now, or is "".
		v.Data.Unseen = last.Unseen()
	}

	var lost []backups.Archive
	for _, archive := range backups.OnNodes(listed) {
		// Skip the hosts that are no longer in the config.
		if archives.HasLeft(c, archive) {
			continue
		}

		// Away is set if the check couldn't find out whether the archive is on its node.
		if !archive.Away.IsZero() || isTroubledSnapshot(archive) {
			v.Concern = true
		}
		if !archive.OnNode() {
			v.Concern = true
			lost = append(lost, archive)
		}
	}

	if len(lost) > 0 {
		v.Next = adviseOnLost(c, lost)
	}
	return v
}

// isTroubledSnapshot reports whether a backup is a restic snapshot that is out of reach, or whose state no longer matches its verdict.
func isTroubledSnapshot(archive backups.Archive) bool {
	if archives.SnapshotOf(archive) == nil {
		return false
	}
	return archive.Word() != archive.Verdict || archive.Unseen() != ""
}

// WithReadings updates the cluster's history with what a request's checks saw of the backup files, such as a missing or changed file.
// The checks list the files' sizes, and may read one file in full. WithReadings also returns the changes, for the caller to store.
func WithReadings(r model.Request, c model.Cluster, rs model.Results) (model.Cluster, []backups.Archive) {
	// If the request has an argument, its checks cover only the archive with that ID or path.
	var checked []backups.Archive
	for _, archive := range backups.OnNodes(c.History.Archives) {
		isNamed := r.Arg(0) == archive.Run || r.Arg(0) == archive.Path
		if len(r.Args) == 0 || isNamed {
			checked = append(checked, archive)
		}
	}

	states := archives.States(rs, archives.ListID, checked)
	reading, wasRead := rs.Of(archives.ReadID, "")
	if !wasRead || !reading.OK() {
		return archives.WithStates(c, states)
	}

	// A check read the whole file, which says more than the listing does.
	seen := model.KeyValues(reading.Output)
	readingNode := c.StepNode(reading.Node)
	for _, archive := range checked {
		// Skip the archives of other clusters, and old records that name no node.
		if archive.Cluster != c.Name || archive.Node == "" {
			continue
		}
		if c.StepNode(archive.Node) == readingNode {
			states[archive.Run], _ = archives.ReadOutcome(archive, "", seen)
			continue
		}

		// Another node may have read the same file on a shared filesystem. Only a different SHA-256 counts from there.
		file := r.Arg(0)
		if r.FromBackup() {
			file = path.Join(c.BackupDir, archives.LocalName(archive))
		}
		isSameFile := archives.IsAt(c, archive, readingNode, file, archives.ReadMount(seen))
		hasOtherSum := model.SHA256Pattern.MatchString(seen["sha256"]) && seen["sha256"] != archive.SHA256
		if isSameFile && hasOtherSum {
			states[archive.Run] = backups.Altered
		}
	}

	return archives.WithStates(c, states)
}

var listColumns = []string{"ID", "AGE", "SIZE", "VERDICT", "PROOF", "PLACES", "FILE"}

// backupRow returns the cells of a backup's row, in the order of listColumns. Slack breaks lines of more than about 120 characters,
// so the file's name comes last, without its directory.
func backupRow(c model.Cluster, archive backups.Archive) []string {
	var places []string
	for _, place := range archive.Places() {
		label := archives.PlaceOf(c, place)
		if !place.Away.IsZero() {
			// The question mark shows that the place didn't answer.
			label += "?"
		}
		if place.Good() {
			places = append(places, label)
		}
	}

	proof, provenAt := archive.Assurance()
	proofText := string(proof)
	if !provenAt.IsZero() {
		proofText += " " + provenAt.UTC().Format(time.DateOnly)
	}

	status := archive.Word()
	if len(places) > 0 {
		status = archives.StateWord(archive)
	}

	return []string{
		archive.Run,
		prose.Age(c.Asked, archive.Taken()),
		prose.Size(archives.DataSize(archive)),
		status,
		proofText,
		cmp.Or(strings.Join(places, ", "), "NONE"),
		path.Base(archive.Path),
	}
}

// placeLegend returns the lines below the list of backups that explain the short names in its column PLACES, such as "s3: s3://bucket".
// states says by ID what a probe found of each archive on its node.
func placeLegend(c model.Cluster, shown []backups.Archive, states map[string]string) string {
	var b strings.Builder
	var directories, repositories []string
	for _, archive := range shown {
		if snapshot := archives.SnapshotOf(archive); snapshot != nil {
			repositories = append(repositories, snapshot.Repository)
		} else if archive.Source != nil && states[archive.Run] == backups.Sound {
			directories = append(directories, c.BackupDir+" on the backup's host")
		} else if archive.Gone == "" {
			directories = append(directories, path.Dir(archive.Path)+" on "+model.NodeName(archive.Node))
		}
	}

	if len(directories) > 0 {
		fmt.Fprintf(&b, "\n%s: %s\n", archives.OnItsNode, prose.List(prose.Unique(directories)))
	}
	if len(repositories) > 0 {
		fmt.Fprintf(&b, "%s: %s\n", archives.InRestic, prose.List(prose.Unique(repositories)))
	}

	for _, location := range archives.CopyPlaces(c) {
		isInLocation := func(archive backups.Archive) bool {
			return slices.Contains(archives.PlacesOf(c, archive), location.Word)
		}
		if slices.ContainsFunc(shown, isInLocation) {
			fmt.Fprintf(&b, "%s: %s\n", location.Word, location.Dir)
		}
	}

	return b.String()
}

// placeRemarks returns a line for each file of the shown backups, original or copy, that is damaged, missing or unreachable.
func placeRemarks(c model.Cluster, shown []backups.Archive) string {
	var b strings.Builder
	for _, archive := range shown {
		for _, place := range archive.Places() {
			label := archives.PlaceOf(c, place)
			// noteHosts reports the plain hosts that are unreachable.
			isOnPlainHost := place.Original && c.IsHosts()
			switch {
			case !place.Good():
				fmt.Fprintf(&b, "%s: %s at %s, found at %s\n", archive.Run, place.Seen, label, c.FormatTime(place.SeenAt))
			case !place.Away.IsZero() && !isOnPlainHost:
				fmt.Fprintf(&b, "%s: %s has been unreachable since %s\n", archive.Run, label, c.FormatTime(place.Away))
			}
		}
	}

	return b.String()
}

// retentionTable shows why retention keeps or removes each of the shown archives. present lists all archives that retention decides on.
func retentionTable(c model.Cluster, shown, present []backups.Archive) string {
	if c.Keep.Off() {
		return ""
	}

	decisions := archives.DecidePruning(c.Keep, c.KeepOnHost, present, c.History.Archives, c.Asked)
	rows := [][]string{{"ID", "RETENTION ON THE NODE"}}
	for _, archive := range shown {
		decision := decisions[archive.Run]
		why := decision.Why
		if decision.Remove {
			why = "removed next"
		} else if decision.Leaves {
			// backup.keep_on_host removes the file from its node, and its copies stay.
			why = "removed once its copies are read"
		}
		if why != "" && archive.Gone == "" {
			rows = append(rows, []string{archive.Run, why})
		}
	}

	if len(rows) == 1 { // There is only the header.
		return ""
	}
	return "\n" + prose.Table(rows)
}
