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

// This file writes what people read of `backups` if it lists files. Package series has the rows of the things that are backed up.

const (
	listName     = "backups"
	flagAllFiles = "all"
	fewFiles     = 3 // Without --all, an ALS cluster shows this many archives.
)

// ShowsSeries reports whether a request is for a list of backups with one row for each thing that is backed up.
func ShowsSeries(r model.Request, c model.Cluster) bool {
	return r.Operation == listName && c.IsHosts() && !r.Has(flagAllFiles) && !r.Has(archives.FlagOf) && !r.Has(model.FlagNode)
}

// ShowsExports reports whether a request is for the list of an ALS cluster's archives.
func ShowsExports(r model.Request, c model.Cluster) bool {
	return r.Operation == listName && !c.IsHosts()
}

// screenOfFiles returns a row for each of some backups. unlisted counts the others that fit the request.
func screenOfFiles(r model.Request, c model.Cluster, headline string, shown []backups.Archive, states map[string]string,
	unlisted int) []model.Line {
	screen := []model.Line{{Text: headline}}
	var decisions map[string]archives.PruneDecision
	if !c.Keep.Off() {
		decisions = archives.DecidePruning(c.Keep, c.KeepOnHost, retainable(archives.Listed(c), states), c.History.Archives, c.Asked)
	}

	for _, a := range shown {
		row := fileRow(c, a)
		if decision := decisions[a.Run]; decision.Go {
			row.Text += "; removed next"
		} else if decision.Leaves {
			row.Text += "; leaves " + model.NodeName(a.Node) + " once its copies are read"
		} else if decision.Why != "" && r.Has(flagAllFiles) {
			row.Text += "; kept: " + decision.Why
		}
		screen = append(screen, row)
	}

	if unlisted == 0 {
		return screen
	}

	more := ": add --all"
	switch {
	case c.IsHosts():
		more = ": add --node HOST or --of NAME"
	case len(shown) == maxListed:
		more = ""
	}

	return append(screen, model.Line{Small: true, Text: fmt.Sprintf("%d older%s", unlisted, more)})
}

// noneFits says what a request has looked for in vain.
func noneFits(r model.Request, c model.Cluster) string {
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

func fileRow(c model.Cluster, a backups.Archive) model.Line {
	row := model.Line{Icon: model.IconGood, Head: a.Run}
	facts := []string{prose.Age(c.Asked, a.Taken()) + " old", prose.Size(archives.DataSize(a))}
	if c.IsHosts() {
		facts = slices.Insert(facts, 0, a.Series())
	} else if what := cmp.Or(a.File, partOf(a)); what != "" {
		facts = slices.Insert(facts, 0, what)
	}

	if name := path.Base(a.Path); !c.IsHosts() && a.File == "" && !backups.OwnCopy(name) { // A person has chosen the name.
		facts = slices.Insert(facts, 0, name)
	}

	var there, lost []string
	for _, one := range a.Places() {
		where := placeWords(c, a, one)
		switch {
		case !one.Good():
			lost = append(lost, one.Seen+" "+where)
		case !one.Away.IsZero():
			lost = append(lost, "out of reach "+where)
		default:
			there = append(there, where)
		}
	}

	if slices.ContainsFunc(a.Places(), backups.Copy.Good) {
		facts = append(facts, archives.Standing(a))
	} else if len(lost) == 0 {
		facts = append(facts, a.Word())
	}

	if !a.Restored.IsZero() && !a.FailedRehearsal() {
		facts = append(facts, "rehearsed "+prose.Age(c.Asked, a.Restored)+" ago"+archives.WhatWasRead(a))
	}
	if len(there) > 0 {
		facts = append(facts, strings.Join(there, " and "))
	}

	switch {
	case !a.Good() || a.FailedRehearsal():
		row.Icon = model.IconBad
	case len(lost) > 0:
		row.Icon = model.IconWarn
	}

	row.Text = strings.Join(append(facts, lost...), ", ")
	return row
}

// partOf returns the command that has made an archive, unless that is a plain export of the cluster.
func partOf(a backups.Archive) string {
	if a.IsBeforeRestore() {
		return a.Series()
	}
	if command := strings.TrimSpace(a.Operation + " " + a.Contents); command != "export cluster" {
		return command
	}
	return ""
}

// placeWords says where one file of a backup is, with a preposition.
func placeWords(c model.Cluster, a backups.Archive, one backups.Copy) string {
	switch s := archives.SnapshotOf(a); {
	case s != nil:
		return "in " + s.Repository
	case one.Original && c.IsHosts():
		return "on its host"
	case one.Original:
		return "on " + model.NodeName(a.Node)
	}
	return "in " + one.Dir()
}
