package als

import (
	"cmp"
	_ "embed" // the scripts that run on a node
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/backups"
)

// Backups are the archives that exports made. These operations list them, read
// them again, copy them to the alsbot host, and remove those that later ones
// replace. None of them needs kato.

const readLimit = 6 * time.Hour

var (
	probeArchives      = stepID{"archives", "look for the archives"}
	probeArchivesAfter = stepID{"archives-after", "look for the archives again"}
)

//go:embed node/backups_probe.sh
var backupsProbe string

var archiveParam = []Param{{Name: "ID", Kind: KindName, Names: NamesBackup,
	Help: "`latest`, or the ID of an archive, as `backups` shows it: that of the run that exported it"}}

var opBackups = Operation{
	Name: "backups", Also: "exports archives", Family: familyData, Effect: always(Read), Archives: true, Relies: true,
	Summary: "list the backups, where they are, and when each was last read in full",
	Listing: Listing{Topic: TopicBackup, Rank: 20, Text: "list the backups"},
	Detail: "PLACES are the node that made the archive, the alsbot host and S3. A question mark means that the place didn't answer.\n" +
		"PROOF is `restored` or `read`, with the date of the last successful rehearsal or reading, or `listed`: on record only. " +
		"To read a backup again, type `backups verify ID`; to rehearse it, `backups rehearse ID @scratch`.\n" +
		"A second table shows why retention keeps each archive: " +
		"a rule in the config's backup.keep (such as daily), because it is the last verified one, or because someone named it.",
	Example: "backups @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, archiveProbes(c, probeArchives, backups.OnNodes(listed(c)))...), nil
	},
	Judge: judgeBackups,
}

// listed returns the archives that `backups` lists, the newest first: those that
// are somewhere.
func listed(c Cluster) []backups.Archive {
	all := slices.DeleteFunc(slices.Clone(c.History.Archives),
		func(a backups.Archive) bool { return a.Path == "" || a.Gone != "" && len(a.Copies) == 0 })
	slices.SortFunc(all, func(a, b backups.Archive) int { return backups.Older(b, a) })
	return all
}

// batch is a group of archives on one node, small enough for one command.
type batch struct {
	node string
	id   stepID
	some []backups.Archive
}

const batchMost = 200

// batches groups archives by node. The same archives always give the same
// batches, since Judge finds the results by their IDs.
func batches(id stepID, all []backups.Archive) []batch {
	var out []batch
	for _, a := range all {
		if a.Node == "" {
			continue
		}
		n := 0
		i := -1
		for j, b := range out {
			if b.node == a.Node {
				i, n = j, n+1
			}
		}
		if i < 0 || len(out[i].some) == batchMost {
			part := id
			if n > 0 {
				part = id.of(strconv.Itoa(n+1), fmt.Sprintf(", part %d", n+1))
			}
			out, i = append(out, batch{node: a.Node, id: part}), len(out)
		}
		out[i].some = append(out[i].some, a)
	}
	return out
}

func archiveProbes(c Cluster, id stepID, all []backups.Archive) []Step {
	var steps []Step
	for _, b := range batches(id, all) {
		args := []string{c.BackupDir}
		for _, a := range b.some {
			args = append(args, a.Path)
		}
		steps = append(steps, b.id.probe(b.node, script(mountOf+backupsProbe, "alsbot-backups", args...)).tolerated().within(probeLimit))
	}
	return steps
}

// ArchiveProbes look whether the archives on record are on their nodes, for Found.
func ArchiveProbes(c Cluster) []Step {
	return archiveProbes(c, probeArchives, backups.OnNodes(c.History.Archives))
}

const (
	stateUnknown = "no answer"   // its node did not answer
	stateOutside = "outside"     // present with the recorded size, but not in the backup directory
	stateHidden  = "not mounted" // the filesystem that it is on
)

// archiveStates returns the state of each archive by run ID, from the results
// of probeArchives: Sound (present, with the recorded size), Missing, Altered,
// stateUnknown, stateOutside or stateHidden.
func archiveStates(rs Results, id stepID, all []backups.Archive) map[string]string {
	states := map[string]string{}
	for _, a := range all {
		states[a.Run] = stateUnknown
	}
	for _, b := range batches(id, all) {
		r, ok := rs.find(b.id, b.node)
		if !ok || !r.OK() || r.Cut {
			continue
		}
		seen := keyValues(r.Output)
		for i, a := range b.some {
			switch found := seen["f"+strconv.Itoa(i)]; found {
			case "", "unreadable":
			case backups.Missing:
				states[a.Run] = backups.Missing
				if a.Hidden(seen["p"+strconv.Itoa(i)]) {
					states[a.Run] = stateHidden
				}
			case strconv.FormatInt(a.Size, 10):
				states[a.Run] = backups.Sound
				if path.Dir(a.Path) != seen["dir"] {
					states[a.Run] = stateOutside
				}
			default:
				states[a.Run] = backups.Altered
			}
		}
	}
	return states
}

// present returns the archives that retention decides on: those in the backup
// directory with the recorded size.
func present(all []backups.Archive, states map[string]string) []backups.Archive {
	return slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return states[a.Run] != backups.Sound })
}

// listedMost limits the archives in a list, since a message is limited too.
const listedMost = 30

func judgeBackups(_ Request, c Cluster, _ Plan, rs Results) Verdict {
	all := listed(c)
	if len(all) == 0 {
		v := Verdict{Outcome: Succeeded, Whole: true, Concern: true, Summary: "@" + c.Name + " has no archives yet."}
		v.Next = offer("To take one, type %s.", c.command("export", "cluster"))
		return v
	}
	states := archiveStates(rs, probeArchives, backups.OnNodes(all))
	c, news := withStates(c, states)
	all = listed(c)
	shown := all[:min(len(all), listedMost)]
	rows := [][]string{{"ID", "AGE", "SIZE", "VERDICT", "PROOF", "PLACES", "FILE"}}
	for _, a := range shown {
		rows = append(rows, backupRow(c, a))
	}
	v := Verdict{Outcome: Succeeded, Whole: true, Summary: lastBackup(c) + failedSince(c) + " " + count(len(all)+c.History.Older,
		"archive") + " of @" + c.Name + ".", Report: table(rows), Table: rows, Archives: news}
	if n := len(all) - len(shown) + c.History.Older; n > 0 {
		v.Report += fmt.Sprintf("and %d older\n", n)
	}
	v.Report += placeWords(c, shown) + placeRemarks(c, shown) + keptWords(c, shown, present(all, states))
	last := c.History.Backup
	v.Concern = last == nil || c.MaxAge > 0 && c.Asked.Sub(last.At) > c.MaxAge
	if last != nil {
		v.Data.Unseen = last.Unseen()
	}
	for _, a := range backups.OnNodes(all) {
		if v.Concern = v.Concern || !a.OnNode() || !a.Away.IsZero(); !a.OnNode() {
			v.Next = Advise("Find out what happened to the missing or changed archives. To read one again, type %s.", c.command("backups verify ID"))
		}
	}
	return v
}

// WithReadings returns the cluster with what the checks of a request have found of archives on
// record, and the news for the record.
func WithReadings(r Request, c Cluster, rs Results) (Cluster, []backups.Archive) {
	some := backups.OnNodes(c.History.Archives)
	if len(r.Args) > 0 {
		some = slices.DeleteFunc(some, func(a backups.Archive) bool { return r.Arg(0) != a.Run && r.Arg(0) != a.Path })
	}
	states := archiveStates(rs, probeArchives, some)
	if probe, ok := rs.find(probeArchive, ""); ok && probe.OK() {
		seen := keyValues(probe.Output)
		for _, a := range some {
			file := r.Arg(0)
			if fromBackup(r) {
				file = path.Join(c.BackupDir, localName(a))
			}
			switch {
			case a.Cluster != c.Name || a.Node == "":
			case c.at(a.Node) == c.at(probe.Node):
				states[a.Run], _ = archiveReading(a, "", seen)
			case isAt(c, a, c.at(probe.Node), file, readMount(seen)) && sumPattern.MatchString(seen["sha256"]) && seen["sha256"] != a.SHA256:
				states[a.Run] = backups.Altered
			}
		}
	}
	return withStates(c, states)
}

// withStates returns the cluster with what a look at its archives has found, and the news for
// the record. The last verified backup is then one that is somewhere.
func withStates(c Cluster, states map[string]string) (Cluster, []backups.Archive) {
	var news []backups.Archive
	c.History.Archives = slices.Clone(c.History.Archives)
	last := c.History.Backup
	for i, a := range c.History.Archives {
		found := backups.Archive{Run: a.Run, Cluster: a.Cluster, SeenAt: c.Asked}
		if there(states[a.Run]) {
			a.Away = time.Time{}
		}
		switch state := states[a.Run]; {
		case state == stateUnknown || state == stateHidden:
			a.Away = c.now()
		case (state == backups.Missing || state == backups.Altered || state == backups.Damaged) && !a.Spoiled():
			found.Seen = state
		case there(state) && a.Seen == backups.Missing:
			found.Seen = backups.Present
		}
		if found.Seen != "" {
			news, a = append(news, found), a.With(found)
		}
		if c.History.Archives[i] = a; last != nil && a.Run == last.Run {
			c.History.Backup = &a
		}
	}
	if last != nil && !c.History.Backup.Good() {
		good := goodBackups(c)
		if c.History.Backup = nil; len(good) > 0 {
			c.History.Backup = &good[0]
		}
	}
	return c, news
}

// there reports whether a state is that of an archive that is on its node.
func there(state string) bool { return state == backups.Sound || state == stateOutside }

// backupRow returns the line of a backup in the list. Slack breaks lines of more
// than 120 characters or so: the file's name comes last, without its directory.
func backupRow(c Cluster, a backups.Archive) []string {
	var places []string
	for _, one := range a.Places() {
		word := placeOf(c, one)
		if !one.Away.IsZero() {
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
		word = a.Verdict
	}
	return []string{a.Run, age(c.Asked, a.Taken()), size(a.Size), word, proven, cmp.Or(strings.Join(places, ", "), "NONE"), path.Base(a.Path)}
}

// placeWords says what the words for the places stand for.
func placeWords(c Cluster, shown []backups.Archive) string {
	var b strings.Builder
	var nodes []string
	for _, a := range shown {
		if a.Gone == "" {
			nodes = append(nodes, path.Dir(a.Path)+" on "+nodeWords(a.Node))
		}
	}
	if len(nodes) > 0 {
		fmt.Fprintf(&b, "\n%s: %s\n", onItsNode, list(unique(nodes)))
	}
	for _, p := range copyPlaces(c) {
		if slices.ContainsFunc(shown, func(a backups.Archive) bool { return slices.Contains(placesOf(c, a), p.word) }) {
			fmt.Fprintf(&b, "%s: %s\n", p.word, p.dir)
		}
	}
	return b.String()
}

// placeRemarks says what is wrong with which archive where.
func placeRemarks(c Cluster, shown []backups.Archive) string {
	var b strings.Builder
	for _, a := range shown {
		for _, one := range a.Places() {
			switch {
			case !one.Good():
				fmt.Fprintf(&b, "%s: %s at %s, found at %s\n", a.Run, one.Seen, placeOf(c, one), c.clock(one.SeenAt))
			case !one.Away.IsZero():
				fmt.Fprintf(&b, "%s: %s has been unreachable since %s\n", a.Run, placeOf(c, one), c.clock(one.Away))
			}
		}
	}
	return b.String()
}

// keptWords says what retention keeps each archive on its node for.
func keptWords(c Cluster, shown, there []backups.Archive) string {
	if c.Keep.Off() {
		return ""
	}
	fates := backups.Retain(c.Keep, there, c.Asked)
	rows := [][]string{{"ID", "KEPT ON ITS NODE AS"}}
	for _, a := range shown {
		why := fates[a.Run].Why
		if fates[a.Run].Go {
			why = "removed next"
		}
		if why != "" {
			rows = append(rows, []string{a.Run, why})
		}
	}
	if len(rows) == 1 {
		return ""
	}
	return "\n" + table(rows)
}
