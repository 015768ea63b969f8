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
		"To read one again in full, type `backups verify ID`.\n" + inPipes,
	Flags:   []model.Flag{{Name: flagAllFiles, Help: "also list the older backups, and why each is kept"}},
	Example: "backups @prod",
	Plan:    planList,
	Judge:   judgeList,
}

const inPipes = "A pipe gets a table. Its column PLACES has the locations, with a question mark if one didn't answer. " +
	"PROOF is `restored` after a rehearsal, `read` after a full reading, and otherwise `listed`. A second table says why each backup is kept."

func planList(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	return model.NewReadPlan(r, archives.Probes(c, archives.ListID, backups.OnNodes(archives.Listed(c)))...), nil
}

// retainable returns the archives that retention decides on: those in the backup
// directory with the recorded size.
func retainable(all []backups.Archive, states map[string]string) []backups.Archive {
	return slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return states[a.Run] != backups.Sound })
}

// maxListed limits the archives in a list, since a message is limited too.
const maxListed = 30

func judgeList(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	all := archives.Listed(c)
	if len(all) == 0 {
		v := model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: true, Summary: "@" + c.Name + " has no archives yet."}
		v.Next = model.Offer("To take one, type %s.", c.Command("export", "cluster"))
		return v
	}

	states := archives.States(rs, archives.ListID, backups.OnNodes(all))
	c, news := archives.WithStates(c, states)
	all = archives.Listed(c)
	shown := all[:min(len(all), maxListed)]
	rows := [][]string{listColumns}
	for _, a := range shown {
		rows = append(rows, backupRow(c, a))
	}

	// Older counts the archives on record that the history leaves out.
	total := prose.Count(len(all)+c.History.Older, "archive") + " of @" + c.Name + "."
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: archives.LastBackup(c) + archives.FailedSince(c) + " " + total,
		Report: prose.Table(rows), Table: rows, Archives: news}
	if n := len(all) - len(shown) + c.History.Older; n > 0 {
		v.Report += fmt.Sprintf("and %d older\n", n)
	}

	v.Report += placeLegend(c, shown, states) + placeRemarks(c, shown) + retentionTable(c, shown, retainable(all, states))
	if !r.Has(flagAllFiles) {
		shown = shown[:min(len(shown), fewFiles)]
	}

	v.Screen = screenOfFiles(r, c, archives.LastBackup(c)+archives.FailedSince(c), shown, states, len(all)-len(shown)+c.History.Older)
	return withConcerns(v, c, all)
}

// withConcerns marks a list as a concern if the last backup is too old, or an archive isn't on its node as recorded.
func withConcerns(v model.Verdict, c model.Cluster, all []backups.Archive) model.Verdict {
	last := archives.LastGood(c)
	v.Concern = v.Concern || last == nil || archives.IsOldExport(c, *last)
	if last != nil {
		v.Data.Unseen = last.Unseen()
	}

	var lost []backups.Archive
	for _, a := range backups.OnNodes(all) {
		if archives.HasLeft(c, a) {
			continue
		}

		// Away is set if the check couldn't tell whether the archive is on its node.
		if !a.OnNode() || !a.Away.IsZero() {
			v.Concern = true
		}

		v.Concern = v.Concern || archives.SnapshotOf(a) != nil && (a.Word() != a.Verdict || a.Unseen() != "")
		if !a.OnNode() {
			lost = append(lost, a)
		}
	}

	if len(lost) > 0 {
		v.Next = adviseOnLost(c, lost)
	}
	return v
}

// WithReadings updates the cluster's history with what a request's checks found out about the recorded archives. It also returns the
// changes, for the caller to store.
func WithReadings(r model.Request, c model.Cluster, rs model.Results) (model.Cluster, []backups.Archive) {
	some := backups.OnNodes(c.History.Archives)
	if len(r.Args) > 0 {
		some = slices.DeleteFunc(some, func(a backups.Archive) bool { return r.Arg(0) != a.Run && r.Arg(0) != a.Path })
	}

	states := archives.States(rs, archives.ListID, some)
	if probe, ok := rs.Of(archives.ReadID, ""); ok && probe.OK() {
		seen := model.KeyValues(probe.Output)
		for _, a := range some {
			file := r.Arg(0)
			if r.FromBackup() {
				file = path.Join(c.BackupDir, archives.LocalName(a))
			}

			switch {
			case a.Cluster != c.Name || a.Node == "":
			case c.StepNode(a.Node) == c.StepNode(probe.Node):
				states[a.Run], _ = archives.ReadOutcome(a, "", seen)
			// Another node has read the same file on a shared filesystem. Only a different SHA-256 counts from there.
			case archives.IsAt(c, a, c.StepNode(probe.Node), file, archives.ReadMount(seen)) && model.SHA256Pattern.MatchString(seen["sha256"]) &&
				seen["sha256"] != a.SHA256:
				states[a.Run] = backups.Altered
			}
		}
	}

	return archives.WithStates(c, states)
}

var listColumns = []string{"ID", "AGE", "SIZE", "VERDICT", "PROOF", "PLACES", "FILE"}

// backupRow returns the line of a backup in the list. Slack breaks lines of more
// than 120 characters or so: the file's name comes last, without its directory.
func backupRow(c model.Cluster, a backups.Archive) []string {
	var places []string
	for _, one := range a.Places() {
		word := archives.PlaceOf(c, one)
		if !one.Away.IsZero() {
			// The question mark shows that the place didn't answer.
			word += "?"
		}
		if one.Good() {
			places = append(places, word)
		}
	}

	proof, at := a.Proof()
	proven := string(proof)
	if !at.IsZero() {
		proven += " " + at.UTC().Format(time.DateOnly)
	}

	word := a.Word()
	if len(places) > 0 {
		word = archives.Standing(a)
	}

	return []string{a.Run, prose.Age(c.Asked, a.Taken()), prose.Size(archives.DataSize(a)), word, proven,
		cmp.Or(strings.Join(places, ", "), "NONE"), path.Base(a.Path)}
}

// placeLegend explains the short names of places in the list.
func placeLegend(c model.Cluster, shown []backups.Archive, states map[string]string) string {
	var b strings.Builder
	var nodes, repositories []string
	for _, a := range shown {
		if s := archives.SnapshotOf(a); s != nil {
			repositories = append(repositories, s.Repository)
		} else if a.Source != nil && states[a.Run] == backups.Sound {
			nodes = append(nodes, c.BackupDir+" on the backup's host")
		} else if a.Gone == "" {
			nodes = append(nodes, path.Dir(a.Path)+" on "+model.NodeName(a.Node))
		}
	}

	if len(nodes) > 0 {
		fmt.Fprintf(&b, "\n%s: %s\n", archives.OnItsNode, prose.List(prose.Unique(nodes)))
	}
	if len(repositories) > 0 {
		fmt.Fprintf(&b, "%s: %s\n", archives.InRestic, prose.List(prose.Unique(repositories)))
	}

	for _, p := range archives.CopyPlaces(c) {
		if slices.ContainsFunc(shown, func(a backups.Archive) bool { return slices.Contains(archives.PlacesOf(c, a), p.Word) }) {
			fmt.Fprintf(&b, "%s: %s\n", p.Word, p.Dir)
		}
	}

	return b.String()
}

// placeRemarks lists the copies that are damaged, missing or unreachable.
func placeRemarks(c model.Cluster, shown []backups.Archive) string {
	var b strings.Builder
	for _, a := range shown {
		for _, one := range a.Places() {
			switch {
			case !one.Good():
				fmt.Fprintf(&b, "%s: %s at %s, found at %s\n", a.Run, one.Seen, archives.PlaceOf(c, one), c.FormatTime(one.SeenAt))
			case !one.Away.IsZero() && (!one.Original || !c.IsHosts()):
				fmt.Fprintf(&b, "%s: %s has been unreachable since %s\n", a.Run, archives.PlaceOf(c, one), c.FormatTime(one.Away))
			}
		}
	}

	return b.String()
}

// retentionTable shows why retention keeps each archive on its node.
func retentionTable(c model.Cluster, shown, there []backups.Archive) string {
	if c.Keep.Off() {
		return ""
	}

	decisions := archives.DecidePruning(c.Keep, c.KeepOnHost, there, c.History.Archives, c.Asked)
	rows := [][]string{{"ID", "RETENTION ON THE NODE"}}
	for _, a := range shown {
		why := decisions[a.Run].Why
		if decisions[a.Run].Go {
			why = "removed next"
		} else if decisions[a.Run].Leaves {
			why = "removed once its copies are read"
		}
		if why != "" && a.Gone == "" {
			rows = append(rows, []string{a.Run, why})
		}
	}

	if len(rows) == 1 {
		return ""
	}
	return "\n" + prose.Table(rows)
}
