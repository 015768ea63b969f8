package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file builds the screen of `backups` that lists files. Package series builds the rows of the things that are backed up.

const (
	listName     = "backups"
	flagAllFiles = "all"
	fewFiles     = 3 // Without --all, an ALS cluster shows this many archives.
)

// ShowsSeries reports whether a request is for a list of backups with one row for each thing that is backed up.
func ShowsSeries(r model.Request, c model.Cluster) bool {
	asksForFiles := r.Has(flagAllFiles) || r.Has(archives.FlagOf) || r.Has(model.FlagNode)
	return r.Operation == listName && c.IsHosts() && !asksForFiles
}

// ShowsExports reports whether a request is for the list of an ALS cluster's archives.
func ShowsExports(r model.Request, c model.Cluster) bool {
	return r.Operation == listName && !c.IsHosts()
}

// screenOfFiles returns a screen with a headline and a row for each of the shown backups. states contains the state of each archive,
// by ID. unlisted counts the other backups that match the request.
func screenOfFiles(r model.Request, c model.Cluster, headline string, shown []backups.Archive, states map[string]string,
	unlisted int) []model.Line {
	screen := []model.Line{{Text: headline}}
	var decisions map[string]archives.PruneDecision
	if !c.Keep.Off() {
		present := retainable(archives.Listed(c), states)
		decisions = archives.DecidePruning(c.Keep, c.KeepOnHost, present, c.History.Archives, c.Asked)
	}

	for _, archive := range shown {
		row := fileRow(c, archive)
		decision := decisions[archive.Run]
		switch {
		case decision.Remove:
			row.Text += "; removed next"
		// backup.keep_on_host removes the file from its node, and its copies stay.
		case decision.Leaves:
			row.Text += "; leaves " + model.NodeName(archive.Node) + " once its copies are read"
		case decision.Why != "" && r.Has(flagAllFiles):
			row.Text += "; kept: " + decision.Why
		}
		screen = append(screen, row)
	}

	if unlisted == 0 {
		return screen
	}

	hint := ": add --all"
	switch {
	case c.IsHosts():
		hint = ": add --node HOST or --of NAME"
	case len(shown) == maxListed:
		hint = ""
	}

	return append(screen, model.Line{Small: true, Text: fmt.Sprintf("%d older%s", unlisted, hint)})
}

// noMatchText returns the sentence that says that no backup matches a request's flags.
func noMatchText(r model.Request, c model.Cluster) string {
	text := "There is no backup"
	if c.History.Older > 0 { // The oldest records weren't searched.
		text = "There is no recent backup"
	}
	if r.Has(archives.FlagOf) {
		text += fmt.Sprintf(" of %q", r.Flag(archives.FlagOf))
	}
	if r.Has(model.FlagNode) {
		text += " from " + r.Flag(model.FlagNode)
	}

	return text + "."
}

// fileRow returns the row of one backup on the screen: what it is, its age and size, its state, and where its files are.
func fileRow(c model.Cluster, archive backups.Archive) model.Line {
	row := model.Line{Icon: model.IconGood, Head: archive.Run}
	facts := append(fileLabels(c, archive), prose.Age(c.Asked, archive.Taken())+" old", prose.Size(archives.DataSize(archive)))

	var goodPlaces, badPlaces []string
	for _, place := range archive.Places() {
		where := placeWords(c, archive, place)
		switch {
		case !place.Good():
			badPlaces = append(badPlaces, place.Seen+" "+where)
		case !place.Away.IsZero():
			badPlaces = append(badPlaces, "out of reach "+where)
		default:
			goodPlaces = append(goodPlaces, where)
		}
	}

	if slices.ContainsFunc(archive.Places(), backups.Copy.Good) {
		facts = append(facts, archives.StateWord(archive))
	} else if len(badPlaces) == 0 {
		facts = append(facts, archive.Word())
	}

	if !archive.Restored.IsZero() && !archive.FailedRehearsal() {
		facts = append(facts, "rehearsed "+prose.Age(c.Asked, archive.Restored)+" ago"+archives.WhatWasRead(archive))
	}
	if len(goodPlaces) > 0 {
		facts = append(facts, strings.Join(goodPlaces, " and "))
	}

	switch {
	case !archive.Good() || archive.FailedRehearsal():
		row.Icon = model.IconBad
	case len(badPlaces) > 0:
		row.Icon = model.IconWarn
	}

	row.Text = strings.Join(append(facts, badPlaces...), ", ")
	return row
}

// fileLabels returns the words that distinguish a backup from others in a list. A plain export that alsbot named needs none.
func fileLabels(c model.Cluster, archive backups.Archive) (labels []string) {
	if c.IsHosts() {
		return []string{archive.Series()}
	}

	name := path.Base(archive.Path)
	// File is empty for an export, and OwnCopy matches alsbot's own names.
	isNamedByPerson := archive.File == "" && !backups.OwnCopy(name)
	if isNamedByPerson {
		labels = append(labels, name)
	}
	if what := cmp.Or(archive.File, exportKind(archive)); what != "" {
		labels = append(labels, what)
	}
	return labels
}

// exportKind returns the command that made an archive, or "" if that was a plain export of the cluster.
func exportKind(a backups.Archive) string {
	if a.IsBeforeRestore() {
		return a.Series()
	}
	if command := strings.TrimSpace(a.Operation + " " + a.Contents); command != "export cluster" {
		return command
	}
	return ""
}

// placeWords says where one file of a backup is, with a preposition.
func placeWords(c model.Cluster, a backups.Archive, place backups.Copy) string {
	snapshot := archives.SnapshotOf(a)
	switch {
	case snapshot != nil:
		return "in " + snapshot.Repository
	case place.Original && c.IsHosts():
		return "on its host"
	case place.Original:
		return "on " + model.NodeName(a.Node)
	}
	return "in " + place.Dir()
}
