package als

import (
	_ "embed" // the script that runs on a node
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
)

//go:embed node/backups_send.sh
var backupsSend string

const (
	fetchLimit = 24 * time.Hour
	// SpareRoom is the disk space, in bytes, that a copy leaves free on the
	// alsbot host. The store may be on the same disk.
	SpareRoom = 256 << 20
)

var stepFetch = stepID{"fetch", "fetch the archive"}

// opBackupsFetch is proven by the copy's SHA-256.
var opBackupsFetch = Operation{
	Name: "backups fetch", Family: familyData, Effect: always(Change), Archives: true, Aside: true,
	Summary:             "copy an archive to the alsbot host or S3, and verify the copy",
	Listing:             Listing{Topic: TopicBackup, Rank: 80, Text: "copy a backup off its node"},
	LeavesPartialChange: noStep,
	Automatic:           true,
	Detail: "alsbot copies it to each place in the cluster's backup.fetch: a directory or s3://bucket/prefix. " +
		"The copy gets its name once its SHA-256 matches the archive's.\n" +
		"After an interruption, an unencrypted copy to a directory resumes. " +
		"With backup.age_recipients, alsbot encrypts copies before it writes them. " +
		"With backup.fetch set, alsbot fetches every verified export automatically.",
	Proof:   "the copy has the recorded size and SHA-256.",
	Example: "backups fetch k3v9t2 @prod",
	Params:  archiveParam,
	Checks: func(r Request, c Cluster) ([]Step, error) {
		a, err := fetchable(r, c)
		if err != nil {
			return nil, err
		}
		return archiveProbes(c, probeArchives, []backups.Archive{a}), nil
	},
	Plan:  planBackupsFetch,
	Judge: judgeBackupsFetch,
}

func fetchable(r Request, c Cluster) (backups.Archive, error) {
	a, err := archiveOnNode(c, r.Arg(0))
	if err == nil && len(c.CopyTo) == 0 {
		err = refuse(Advise("Set clusters[].backup.fetch to a directory on the alsbot host or s3://bucket/prefix, and restart alsbot."),
			"the config sets no place for copies of @%s's archives", c.Name)
	}
	return a, err
}

func planBackupsFetch(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Change)
	a, err := fetchable(r, c)
	if err != nil {
		return p, err
	}
	p.Findings = fetchFindings(c, a, rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	p.Facts = []Fact{{"archive", "archive", a.Place()}}
	for _, to := range c.CopyTo {
		if f, bad := fullOrAway(c, a, to); bad {
			p.Notes = append(p.Notes, "No copy goes to "+to.Dir+": "+f.Text+".")
			continue
		}
		i := len(p.Steps)
		save := &Save{Dir: to.Dir, Name: copyName(c, a), Size: a.Size, SHA256: a.SHA256, Run: a.Run, Recipients: c.Recipients}
		if len(c.Recipients) > 0 {
			save.Name += backups.SealedSuffix
		}
		p.Facts = append(p.Facts, Fact{numbered("to", i), "to", save.Place()})
		id := fetchStep(i)
		p.Steps = append(p.Steps, Step{Key: id.key, Name: id.label, Node: a.Node, Argv: script(backupsSend, "alsbot-send", a.Path,
			strconv.FormatInt(a.Size, 10)), Repeatable: true, Tolerate: true, Limit: fetchLimit, Save: save})
	}
	if len(c.Recipients) > 0 {
		p.Facts = append(p.Facts, Fact{"encrypted", "encrypted to", strings.Join(c.Recipients, ", ")})
	}
	p.Notes = append(p.Notes, size(a.Size)+" to copy over SSH"+map[bool]string{true: " for each copy"}[len(p.Steps) > 1]+".")
	return p, nil
}

// fetchStep returns the step that makes the i-th copy.
func fetchStep(i int) stepID {
	if i == 0 {
		return stepFetch
	}
	return stepFetch.of(strconv.Itoa(i+1), fmt.Sprintf(", copy %d", i+1))
}

func numbered(key string, i int) string {
	if i == 0 {
		return key
	}
	return key + ":" + strconv.Itoa(i+1)
}

// fetchFindings returns what speaks against copying an archive.
func fetchFindings(c Cluster, a backups.Archive, rs Results) []Finding {
	var out Findings
	stop := func(fix Advice, format string, args ...any) {
		out.stop(fmt.Sprintf(format, args...), fix)
	}
	others := Advise("To see others, type %s.", c.command("backups"))
	switch state := archiveStates(rs, probeArchives, []backups.Archive{a})[a.Run]; {
	case state == backups.Missing:
		stop(others, "%s is gone", a.Place())
	case state == backups.Altered:
		stop(others, "%s isn't the archive that run %s made", a.Place(), a.Run)
	case !there(state):
		stop(Advise("Check that the node is up, that the file's disk is mounted, and that the login user can read it."),
			"%s can't be reached", a.Place())
	}
	if c.MaxSize > 0 && a.Size > c.MaxSize {
		stop(Advise("If the size is right, raise clusters[].backup.max_size and restart alsbot."),
			"%s has a recorded size of %s, more than backup.max_size (%s)", a.Place(), size(a.Size), size(c.MaxSize))
	}
	var no []Finding
	for _, to := range c.CopyTo {
		if f, bad := fullOrAway(c, a, to); bad {
			no = append(no, f)
		}
	}
	if len(no) == len(c.CopyTo) { // else the others get their copies
		out = append(out, no...)
	}
	if a.Verdict != backups.Verified || a.Seen == backups.Altered || a.Seen == backups.Damaged {
		out.warn("the archive is "+a.Word(), Advise("Do not rely on it."))
	}
	return out
}

// fullOrAway says why a place can't take a copy now.
func fullOrAway(c Cluster, a backups.Archive, to Host) (Finding, bool) {
	if to.Silent {
		return Finding{Level: Stop, Text: "the disk of " + to.Dir + " on the alsbot host doesn't answer",
			Fix: Advise("Check its server, then try again.")}, true
	}
	if disk := c.History.lastCopy(to.Dir).Unmounted(to.Point); disk != "" {
		return Finding{Level: Stop, Text: fmt.Sprintf("nothing is mounted at %s on the alsbot host now, and the last copy in %s was on a mount",
			disk, to.Dir),
			Fix: Advise("Mount it again, then try again; or set another directory in backup.fetch.")}, true
	}
	if still := a.Size - to.Parts[copyName(c, a)]; to.Free >= 0 && to.Free-SpareRoom < still {
		return Finding{Level: Stop, Text: fmt.Sprintf("%s is free in %s on the alsbot host; the copy needs %s more, and %s must stay free",
			size(to.Free), to.Dir, size(still), size(SpareRoom)), Fix: Advise("Make room there.")}, true
	}
	return Finding{}, false
}

// lastCopy returns the newest copy in a directory; the zero Copy if there is none.
func (h History) lastCopy(dir string) (last backups.Copy) {
	for _, a := range h.Archives {
		for _, one := range a.Copies {
			if one.Dir() == strings.TrimSuffix(dir, "/") && !one.At.Before(last.At) {
				last = one
			}
		}
	}
	return last
}

// timeAlone matches what follows the cluster's name in a name that alsbot gave. Another
// cluster's name may begin with this one's.
var timeAlone = regexp.MustCompile(`^\d{8}T\d{6}Z(\.suspect)?\.tgz$`)

// localName returns the name of an archive's copy on the alsbot host. alsbot
// names every copy itself: two archives to which people gave one name cannot
// collide there, and retention may remove any copy.
func localName(a backups.Archive) string {
	name := path.Base(a.Path)
	if rest, own := strings.CutPrefix(name, "helion-export-"+a.Cluster+"-"); own && timeAlone.MatchString(rest) {
		return name
	}
	return ownCopyName(a)
}

// copyName is localName, unless another archive of the cluster has that name too: a
// person can type any.
func copyName(c Cluster, a backups.Archive) string {
	if len(c.Recipients) > 0 { // what is encrypted can't be compared with what is there
		return ownCopyName(a)
	}
	name := localName(a)
	if slices.ContainsFunc(c.History.Archives, func(o backups.Archive) bool { return o.Run != a.Run && localName(o) == name }) {
		return ownCopyName(a)
	}
	return name
}

// fileEnd matches the endings that a copy of a file keeps: they say what opens it.
var fileEnd = regexp.MustCompile(`^\.[A-Za-z0-9]{1,16}$`)

func ownCopyName(a backups.Archive) string {
	suspect := ""
	if a.Verdict == backups.Suspect || a.AcceptedBy != "" { // a copy from before the acceptance has this name
		suspect = ".suspect"
	}
	end := ".tgz"
	if a.File != "" {
		if end = path.Ext(a.Path); !fileEnd.MatchString(end) {
			end = ".file"
		}
	}
	return fmt.Sprintf("helion-export-%s-%s-%s%s%s", a.Cluster, a.Run, a.Taken().UTC().Format(exportTime), suspect, end)
}

// judgeBackupsFetch succeeds only if every copy was made. Those that were made
// are on record in any case.
func judgeBackupsFetch(r Request, c Cluster, p Plan, rs Results) Verdict {
	a, err := archiveOnNode(c, r.Arg(0))
	if err != nil {
		return nothingRead(findingOf(Stop, err))
	}
	v := Verdict{Outcome: Succeeded, Whole: true}
	got := backups.Archive{Run: a.Run}
	rows := [][]string{{"archive", a.Place()}, {"verdict", a.Verdict}, {"sha256", a.SHA256}}
	var missed []string
	for i, s := range p.Steps {
		res, _ := rs.find(fetchStep(i), "")
		made, why, next := fetchedCopy(c, a, *s.Save, res)
		if why != "" {
			if keyValues(res.Output)["state"] == "different" { // it came whole
				got.Seen, v.News = backups.Altered, a.Seen != backups.Altered
			}
			v.Outcome, v.Next = Failed, v.Next.Or(next)
			missed = append(missed, fmt.Sprintf("Not fetched to %s: %s.", s.Save.Dir, why))
			continue
		}
		got.Copies = append(got.Copies, made)
		rows = append(rows, []string{"copy", made.Place})
	}
	for _, to := range c.CopyTo {
		if f, bad := fullOrAway(c, a, to); bad {
			v.Outcome, v.Next = Failed, v.Next.Or(f.Fix)
			missed = append(missed, fmt.Sprintf("Not fetched to %s: %s.", to.Dir, f.Text))
		}
	}
	if len(got.Copies) > 0 {
		v.Report = table(rows)
	}
	v.Archives = []backups.Archive{got}
	var done []string
	for _, made := range got.Copies {
		done = append(done, made.Place)
	}
	if len(done) > 0 {
		missed = append(missed, fmt.Sprintf("Fetched: %s, %s. The SHA-256 matches the archive's.", strings.Join(done, " and "), size(a.Size)))
	}
	v.Summary = strings.Join(missed, " ")
	return v
}

// fetchedCopy returns the copy that a step made, or why there is none and what to
// do next.
func fetchedCopy(c Cluster, a backups.Archive, want Save, res Result) (backups.Copy, string, Advice) {
	seen := keyValues(res.Output)
	switch {
	case res.Trouble != "":
		f, _ := whyFailed(res, cleanExit)
		return backups.Copy{}, kato.Printable(res.Trouble, 300),
			f.Fix.And(Advise("When that is fixed, resume with %s.", c.command("backups", "fetch", a.Run)))
	case res.Exit == 44:
		return backups.Copy{}, fmt.Sprintf("%s is gone", a.Place()), Advise("To see others, type %s.", c.command("backups"))
	case res.Exit == 45 || seen["state"] == "different":
		return backups.Copy{}, fmt.Sprintf("%s isn't the archive that run %s made. alsbot kept no copy", a.Place(), a.Run),
			Advise("To read it again, type %s.", c.command("backups", "verify", a.Run))
	case res.Exit != 0 || seen["state"] != "saved" || seen["sha256"] != a.SHA256:
		return backups.Copy{}, fmt.Sprintf("the command on the node ended with status %d%s", res.Exit, lastWords(res.Output)),
			Advise("Try again.")
	}
	made := backups.Copy{Place: want.Place(), Size: a.Size, SHA256: a.SHA256, At: c.Asked, Read: true, File: a.File != "",
		Point: seen["point"], Host: seen["host"]}
	if len(want.Recipients) > 0 {
		stored, err := strconv.ParseInt(seen["storedsize"], 10, 64)
		if err != nil || len(seen["storedsha256"]) != 64 {
			return backups.Copy{}, "alsbot didn't record what it stored" + lastWords(res.Output), Advise("Try again.")
		}
		made.Size, made.SHA256, made.Encrypted = stored, seen["storedsha256"], true
	}
	return made, "", Advice{}
}
