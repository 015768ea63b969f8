package als

import (
	"cmp"
	"fmt"
	"strings"

	"alsbot/als/kato"
	"alsbot/backups"

	"github.com/dustin/go-humanize"
)

var (
	stepReadAgain = stepID{"archive-again", "read the archive again"}
	stepReadCopy  = stepID{"copy-again", "read the copy again"}
)

const (
	flagCopy = "copy"
	// unreachable is a reading's state if nothing could be learned of the copy.
	unreachable = "unreachable"
)

var opBackupsVerify = Operation{
	Name: "backups verify", Family: familyData, Effect: always(Read), Archives: true,
	Summary: "read a backup again in full, and compare it with its record",
	Listing: Listing{Topic: TopicBackup, Rank: 60, Text: "read a backup again"},
	Detail: "`latest` is the last verified backup of the whole cluster. " +
		"alsbot reads the archive on its node or, if that is gone, the best copy.\n" +
		"On the node, gzip and tar must read it in full. Its SHA-256 must match the export's. alsbot records the result.\n" +
		"alsbot posts changes in the cluster's channel: once when a copy is damaged, gone or unreachable, and once when it is usable again.",
	Example: "backups verify latest @prod",
	Params:  []Param{{Name: "ID", Kind: KindName, Names: NamesBackup, Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
	Flags:   []Flag{{Name: flagCopy, Kind: KindName, Help: "the place to read: `node`, `host`, `s3`, as `backups` shows it"}},
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		a, one, err := verifiable(r, c)
		switch {
		case err != nil:
			return Plan{}, err
		case one != nil:
			return readPlan(r, Step{Key: stepReadCopy.key, Name: stepReadCopy.label, Node: Here, Argv: []string{"read", one.Place}, Copy: one,
				Repeatable: true, Tolerate: true, Limit: readLimit}), nil
		}
		read := script(mountOf+archiveRead+importProbe, "alsbot-read", a.Path)
		if a.File != "" {
			read = script(fileRead, "alsbot-file", a.Path)
		}
		return readPlan(r, stepReadAgain.on(a.Node, read).tolerated().within(readLimit)), nil
	},
	Judge: judgeBackupsVerify,
}

// verifiable returns the backup that a request names, and the copy to read; nil
// is the archive on its node.
func verifiable(r Request, c Cluster) (backups.Archive, *backups.Copy, error) {
	if r.Arg(0) == latest { // Earlier versions stored the word, not the ID.
		id, err := latestBackup(r, c, false)
		if err != nil {
			return backups.Archive{}, nil, err
		}
		r.Args = []string{id}
	}
	a, err := recordedArchive(c, r.Arg(0))
	if err != nil {
		return a, nil, err
	}
	one, err := copyToRead(c, a, r.Flag(flagCopy))
	return a, one, err
}

func judgeBackupsVerify(r Request, c Cluster, _ Plan, rs Results) Verdict {
	a, one, err := verifiable(r, c)
	if err != nil {
		return nothingRead(findingOf(Stop, err))
	}
	step, where, was := stepReadAgain, a.Place(), a.Seen
	if one != nil {
		step, where, was = stepReadCopy, one.Place, one.Seen
		if !one.Away.IsZero() {
			was = unreachable
		}
	}
	res, _ := rs.find(step, "")
	if !res.OK() {
		f, _ := whyFailed(res, cleanExit)
		return nothingRead(f.Finding)
	}
	seen := keyValues(res.Output)
	state, found := archiveReading(a, where, seen)
	if state == "" {
		return nothingRead(Finding{Level: Stop, Text: where + " couldn't be read", Fix: Advise("Check that the login user can read it.")})
	}
	v := Verdict{Outcome: Failed, Whole: true, Summary: found, Archives: []backups.Archive{{Run: a.Run, Seen: state}},
		News: state != cmp.Or(was, backups.Sound)}
	if one != nil {
		news := backups.Copy{Place: one.Place, Seen: state, SeenAt: c.Asked}
		if state == unreachable {
			news = backups.Copy{Place: one.Place, Away: c.Asked}
		}
		v.Archives = []backups.Archive{{Run: a.Run, Copies: []backups.Copy{news}}}
	} else if state == unreachable { // what is on record of the archive still holds
		v.Archives, v.News = nil, false
	}
	if state != backups.Sound {
		v.Next = badCopyAdvice(c, a, one, state)
		return v
	}
	if v.Outcome = Succeeded; v.News {
		v.Summary = strings.Replace(found, "Sound", "Sound again", 1)
	}
	if one != nil && r.Flag(flagCopy) == "" { // nobody chose the copy
		how := "gone"
		if a.Gone == "" && a.Seen != backups.Missing {
			how = a.Seen
		}
		v.Concern, v.Summary = true, fmt.Sprintf("%s is %s. %s", a.Place(), how, v.Summary)
	}
	v.Report = table([][]string{
		{"verdict", a.Verdict}, {"read", where}, {"taken", c.clock(a.Taken())},
		{"size", fmt.Sprintf("%s (%s bytes)", size(a.Size), humanize.Comma(a.Size))},
		{"files", kato.Printable(cmp.Or(seen["files"], a.Files), 20)}, {"sha256", a.SHA256}})
	return v
}

// archiveReading says what a reading of the archive at a place has found, also in one
// word for the record: "" if it has found nothing.
func archiveReading(a backups.Archive, where string, seen map[string]string) (state, words string) {
	why := kato.Quotation(seen["why"], 300)
	switch {
	case seen["state"] == "missing" && a.Hidden(seen["point"]):
		return unreachable, fmt.Sprintf("Unreachable: %s was on %s, and nothing is mounted there now.", where, a.Mount)
	case seen["state"] == "missing":
		return backups.Missing, fmt.Sprintf("Gone: %s no longer exists.", where)
	case seen["state"] == "other":
		return backups.Altered, fmt.Sprintf("Altered: %s isn't a regular file.", where)
	case seen["state"] == unreachable:
		return unreachable, fmt.Sprintf("Unreachable: alsbot couldn't read %s, so its state is unknown: %s.", where, why)
	case seen["state"] == "damaged" || seen["state"] == "read" && seen["tar"] != "0":
		return backups.Damaged, fmt.Sprintf("Damaged: %s is no longer usable: %s.", where, cmp.Or(why, "it can't be read in full"))
	case seen["state"] == "read" && seen["sha256"] != a.SHA256:
		return backups.Altered, fmt.Sprintf("Altered: %s has changed since run %s made it.", where, a.Run)
	case seen["state"] == "read":
		return backups.Sound, fmt.Sprintf("Sound: alsbot read %s in full, and it is unchanged since run %s made it (%s).",
			where, a.Run, a.Verdict)
	}
	return "", ""
}

// badCopyAdvice says what to do about a copy that is not good; nil is the archive on
// its node.
func badCopyAdvice(c Cluster, a backups.Archive, bad *backups.Copy, state string) Advice {
	var others []string
	for _, one := range a.Places() {
		if is := bad == nil && one.Original || bad != nil && one.Place == bad.Place; !is && one.Good() {
			others = append(others, placeOf(c, one))
		}
	}
	var next Advice
	if len(others) > 0 {
		next = Advise("The backup is also at: %s.", allOf(others))
	}
	switch {
	case state == unreachable:
		return Advise("Check that the place is mounted and that alsbot may read it, then try again.").And(next)
	case bad != nil && a.OnNode() && state == backups.Missing:
		return next.And(Advise("To make a new copy, type %s.", c.command("backups", "fetch", a.Run)))
	case bad != nil && a.OnNode():
		return next.And(Advise("Move %s away. To make a new copy, type %s.", bad.Place, c.command("backups", "fetch", a.Run)))
	}
	again := c.command("export", "cluster")
	if a.Series() != "export cluster" { // of a node, of chosen contents, or a file
		again = Typed("retry " + cmp.Or(a.Of, a.Run))
	}
	return next.And(Advise("To take a new one, type %s.", again))
}
