package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// ReservedSpace is the disk space, in bytes, that a copy leaves free on the
// alsbot host. The store may be on the same disk.
const ReservedSpace = 256 << 20

// These are exit statuses of archives.SendScript.
const (
	exitFileGone    = 44
	exitFileDiffers = 45 // The file isn't a regular file of the recorded size.
)

var stepFetch = model.StepID{Key: "fetch", Label: "fetch the archive"}

// Fetch is `backups fetch`, which copies an archive to the alsbot host or to S3. The copy's SHA-256 proves success.
var Fetch = model.Both(
	fetchOperation(fetchChecks, planFetch, judgeFetch),
	fetchOperation(hostsFetchChecks, planHostsFetch, judgeHostsFetch),
)

func fetchOperation(
	checks func(model.Request, model.Cluster) ([]model.Step, error),
	plan func(model.Request, model.Cluster, model.Results) (model.Plan, error),
	judge func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict,
) model.Operation {
	return model.Operation{
		Name: "backups fetch", Family: archives.Family, Effect: model.FixedEffect(model.Change), Archives: true, Aside: true,
		Purpose:             model.KeepsBackups,
		Summary:             "copy an archive to the alsbot host or S3, and verify the copy",
		Listing:             model.HelpListing{Topic: model.TopicBackup, Rank: 80, Text: "copy a backup off its node"},
		LeavesPartialChange: model.NoStep,
		Automatic:           true,
		Detail: "alsbot copies the archive to each location in the cluster's backup.fetch: a directory or s3://bucket/prefix. " +
			"It also does this automatically after every verified backup.\n" +
			"A copy gets its final name only when its SHA-256 matches the archive's. " +
			"If an unencrypted copy to a directory is interrupted, alsbot resumes it.\n" +
			"alsbot encrypts each copy to backup.age_recipients before writing it, unless the config has `encrypt: false`.\n" +
			"On plain hosts, the ID of a run stands for all verified files of that run.",
		Proof:   "the copy has the recorded size and SHA-256.",
		Example: "backups fetch k3v9t2 @prod",
		Params:  archives.IDParam,
		Checks:  checks,
		Plan:    plan,
		Judge:   judge,
	}
}

func fetchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	a, err := fetchable(r, c)
	if err != nil {
		return nil, err
	}
	return archives.Probes(c, archives.ListID, []backups.Archive{a}), nil
}

// fetchable returns the archive that the request names. It refuses if the config has no place for copies.
func fetchable(r model.Request, c model.Cluster) (backups.Archive, error) {
	a, err := archives.OnNode(c, r.Arg(0))
	if err == nil && len(c.CopyTo) == 0 {
		err = model.Refuse(
			model.Advise("Set clusters[].backup.fetch to a directory on the alsbot host or s3://bucket/prefix, and restart alsbot."),
			"the config sets no place for copies of @%s's archives", c.Name)
	}
	return a, err
}

func planFetch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	a, err := fetchable(r, c)
	if err != nil {
		return p, err
	}

	p.Findings = fetchFindings(c, a, rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Facts = []model.Fact{{Key: "archive", Name: "archive", Value: a.Place()}}
	for _, to := range c.CopyTo {
		if f, bad := destinationProblem(c, a, to); bad {
			p.Notes = append(p.Notes, "No copy goes to "+to.Dir+": "+f.Text+".")
			continue
		}
		i := len(p.Steps)
		p.Steps = append(p.Steps, copyStep(fetchStep(i), c, a, to))
		p.Facts = append(p.Facts, model.Fact{Key: numberedKey("to", i), Name: "to", Value: p.Steps[i].Save.Place()})
	}

	if len(c.Recipients) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "encrypted", Name: "encrypted to", Value: strings.Join(c.Recipients, ", ")})
	}

	note := prose.Size(a.Size) + " to copy over SSH"
	if len(p.Steps) > 1 {
		note += " for each copy"
	}

	p.Notes = append(p.Notes, note+".")
	return p, nil
}

// copyStep returns the step that copies an archive to one location.
func copyStep(id model.StepID, c model.Cluster, a backups.Archive, to model.CopyLocation) model.Step {
	send := archives.SendScript.Command(a.Path, strconv.FormatInt(a.Size, 10))
	s := id.Probe(a.Node, send).Tolerated().WithLimit(archives.FetchLimit)
	s.Save = &model.Save{Dir: to.Dir, Name: copyName(c, a, to.Dir), Size: a.Size, SHA256: a.SHA256, Run: a.Run, Recipients: c.Recipients}
	if len(c.Recipients) > 0 {
		s.Save.Name += backups.SealedSuffix
	}
	s.Save.Replaces = slices.ContainsFunc(a.Copies, func(one backups.Copy) bool {
		return one.Place == s.Save.Place() && one.Seen == backups.Damaged
	})
	return s
}

// fetchStep returns the ID of the step that makes the i-th copy.
func fetchStep(i int) model.StepID {
	if i == 0 {
		return stepFetch
	}
	return stepFetch.For(strconv.Itoa(i+1), fmt.Sprintf(", copy %d", i+1))
}

// numberedKey returns the key of the i-th fact of a kind, counted from 0. The first has no number.
func numberedKey(key string, i int) string {
	if i == 0 {
		return key
	}
	return key + ":" + strconv.Itoa(i+1)
}

// fetchFindings returns the reasons not to copy an archive.
func fetchFindings(c model.Cluster, a backups.Archive, rs model.Results) []model.Finding {
	var out model.Findings
	stop := func(fix model.Advice, format string, args ...any) {
		out.StopAt(a.Node, fmt.Sprintf(format, args...), fix)
	}
	others := model.Advise("To see others, type %s.", c.Command("backups"))

	switch state := archives.States(rs, archives.ListID, []backups.Archive{a})[a.Run]; {
	case state == backups.Missing:
		stop(others, "%s is gone", a.Place())
	case state == backups.Altered:
		stop(others, "%s isn't the archive that run %s made", a.Place(), cmp.Or(a.Of, a.Run))
	case !archives.IsPresent(state):
		stop(model.Advise("Check that the node is up, that the file's disk is mounted, and that the login user can read it."),
			"%s can't be reached", a.Place())
	}

	if c.MaxSize > 0 && a.Size > c.MaxSize {
		stop(model.Advise("If the size is right, raise clusters[].backup.max_size and restart alsbot."),
			"%s has a recorded size of %s, more than backup.max_size (%s)", a.Place(), prose.Size(a.Size), prose.Size(c.MaxSize))
	}

	var blockers []model.Finding
	for _, to := range c.CopyTo {
		if f, bad := destinationProblem(c, a, to); bad {
			blockers = append(blockers, f)
		}
	}

	// Stop only if no place can take a copy. Otherwise the usable places get theirs.
	if len(blockers) == len(c.CopyTo) {
		out = append(out, blockers...)
	}
	if a.Verdict != backups.Verified || a.Seen == backups.Altered || a.Seen == backups.Damaged {
		out.Warn("the archive is "+a.Word(), model.Advise("Do not rely on it."))
	}

	return out
}

// destinationProblem says why a place can't take a copy now.
func destinationProblem(c model.Cluster, a backups.Archive, to model.CopyLocation) (model.Finding, bool) {
	if to.Undecided {
		return model.Finding{Level: model.Stop, Text: "no copies go to " + to.Dir + " until the config chooses whether to encrypt them",
			Fix: model.Advice{Text: backups.ChooseEncryption("`backup` of @" + c.Name)}}, true
	}
	if to.Silent {
		return model.Finding{Level: model.Stop, Text: "the disk of " + to.Dir + " on the alsbot host doesn't answer",
			Fix: model.Advise("Check its server.")}, true
	}

	if disk := lastCopy(c.History, to.Dir).Unmounted(to.Point); disk != "" {
		return model.Finding{Level: model.Stop,
			Text: fmt.Sprintf("nothing is mounted at %s on the alsbot host now, and the last copy in %s was on a mount",
				disk, to.Dir),
			Fix: model.Advise("Mount it again, or set another directory in backup.fetch.")}, true
	}

	// Parts has the bytes of an interrupted copy, which need no new room. Free is negative if it is unknown.
	if still := a.Size - to.Parts[copyName(c, a, to.Dir)]; to.Free >= 0 && to.Free-ReservedSpace < still {
		return model.Finding{Level: model.Stop,
			Text: fmt.Sprintf("%s is free in %s on the alsbot host; the copy needs %s more, and %s must stay free",
				prose.Size(to.Free), to.Dir, prose.Size(still), prose.Size(ReservedSpace)), Fix: model.Advise("Make room there.")}, true
	}

	return model.Finding{}, false
}

// Fitting returns those of some archives that a place can take now, one after the other.
func Fitting(c model.Cluster, all []backups.Archive, to model.CopyLocation) (fitting []backups.Archive) {
	for _, a := range all {
		if _, bad := destinationProblem(c, a, to); bad {
			continue
		}
		fitting = append(fitting, a)
		if to.Free > 0 {
			to.Free = max(0, to.Free-a.Size)
		}
	}
	return fitting
}

// CopyAgain is the advice after a copy has failed for a reason that may pass.
func CopyAgain(command model.Typed) model.Advice {
	return model.Advise("Remove the cause. alsbot then tries missing copies again by itself. To try at once, type %s.", command)
}

// lastCopy returns the newest copy in a directory; the zero Copy if there is none.
func lastCopy(h model.History, dir string) (last backups.Copy) {
	for _, a := range h.Archives {
		for _, one := range a.Copies {
			if one.Dir() == strings.TrimSuffix(dir, "/") && !one.At.Before(last.At) {
				last = one
			}
		}
	}
	return last
}

// copyName returns the file name of a copy in a directory, without the ending of an encrypted one. A copy that is made again keeps its
// name. An export has archives.LocalName, unless another one has that name too, which can happen because people choose file names.
func copyName(c model.Cluster, a backups.Archive, dir string) string {
	isThere := func(one backups.Copy) bool { return one.Dir() == strings.TrimSuffix(dir, "/") }
	if i := slices.IndexFunc(a.Copies, isThere); i >= 0 && a.File != "" {
		return strings.TrimSuffix(path.Base(a.Copies[i].Place), backups.SealedSuffix)
	}

	// An encrypted copy can't be compared with an existing file, so it needs a name of its own.
	if len(c.Recipients) > 0 || a.File != "" {
		return archives.CopyName(a)
	}

	name := archives.LocalName(a)
	if slices.ContainsFunc(c.History.Archives, func(o backups.Archive) bool { return o.Run != a.Run && archives.LocalName(o) == name }) {
		return archives.OwnCopyName(a)
	}
	return name
}

// judgeFetch succeeds only if every copy was made. Those that were made
// are on record in any case.
func judgeFetch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	a, err := archives.OnNode(c, r.Arg(0))
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	got := backups.Archive{Run: a.Run}
	rows := [][]string{{"archive", a.Place()}, {"verdict", a.VerdictWord()}, {"sha256", a.SHA256}}
	var missed []string

	for i, s := range p.Steps {
		res, _ := rs.Of(fetchStep(i), "")
		made, why, next := fetchedCopy(c, a, *s.Save, res)
		if why != "" {
			// The transfer was complete, so the archive itself has changed.
			if model.KeyValues(res.Output)["state"] == "different" {
				got.Seen = backups.Altered
				v.ShouldNotify = a.Seen != backups.Altered
			}
			v.Outcome = model.Failed
			v.Next = v.Next.Or(next)
			missed = append(missed, fmt.Sprintf("Not fetched to %s: %s.", s.Save.Dir, why))
			continue
		}

		got.Copies = append(got.Copies, made)
		rows = append(rows, []string{"copy", made.Place})
	}

	for _, to := range c.CopyTo {
		if f, bad := destinationProblem(c, a, to); bad {
			v.Outcome = model.Failed
			v.Next = v.Next.Or(f.Fix)
			missed = append(missed, fmt.Sprintf("Not fetched to %s: %s.", to.Dir, f.Text))
		}
	}

	if len(got.Copies) > 0 {
		v.Report = prose.Table(rows)
	}

	v.Archives = []backups.Archive{got}
	var done []string
	for _, made := range got.Copies {
		done = append(done, made.Place)
	}

	if len(done) > 0 {
		missed = append(missed, fmt.Sprintf("Fetched: %s, %s. The SHA-256 matches the archive's.", strings.Join(done, " and "),
			prose.Size(a.Size)))
	}

	v.Summary = strings.Join(missed, " ")
	return v
}

// fetchedCopy returns the copy that a step made, or why there is none and what to
// do next.
func fetchedCopy(c model.Cluster, a backups.Archive, want model.Save, res model.Result) (backups.Copy, string, model.Advice) {
	seen := model.KeyValues(res.Output)
	switch {
	case res.Trouble != "":
		f, _ := failure.Why(res, failure.CleanExit)
		return backups.Copy{}, printed.Printable(res.Trouble, 300),
			f.Fix.And(CopyAgain(c.Command("backups", "fetch", a.Run)))
	case res.Exit == exitFileGone:
		return backups.Copy{}, fmt.Sprintf("%s is gone", a.Place()), model.Advise("To see others, type %s.", c.Command("backups"))
	case res.Exit == exitFileDiffers || seen["state"] == "different":
		return backups.Copy{}, fmt.Sprintf("%s isn't the archive that run %s made. alsbot kept no copy", a.Place(), cmp.Or(a.Of, a.Run)),
			model.Advise("To read it again, type %s.", c.Command("backups", "verify", a.Run))
	case res.Exit != 0 || seen["state"] != "saved" || seen["sha256"] != a.SHA256:
		return backups.Copy{}, fmt.Sprintf("the command on the node ended with status %d%s", res.Exit, failure.LastWords(res.Output)),
			model.Advise("Try again.")
	}

	made := backups.Copy{Place: want.Place(), Size: a.Size, SHA256: a.SHA256, At: c.Asked, Read: true, File: a.File != "",
		Point: seen["point"], Host: seen["host"]}
	if len(want.Recipients) > 0 {
		stored, err := strconv.ParseInt(seen["storedsize"], 10, 64)
		if err != nil || len(seen["storedsha256"]) != 64 {
			return backups.Copy{}, "alsbot didn't record what it stored" + failure.LastWords(res.Output), model.Advise("Try again.")
		}
		made.Size = stored
		made.SHA256 = seen["storedsha256"]
		made.Encrypted = true
	}

	return made, "", model.Advice{}
}
