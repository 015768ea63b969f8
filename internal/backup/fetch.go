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

// fetchOperation builds `backups fetch` for one kind of cluster.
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

// fetchChecks returns the probe that checks whether the requested archive is still on its node.
func fetchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	a, err := fetchable(r, c)
	if err != nil {
		return nil, err
	}
	return archives.Probes(c, archives.ListID, []backups.Archive{a}), nil
}

// fetchable returns the archive that the request names. It refuses if the config has no location for copies.
func fetchable(r model.Request, c model.Cluster) (backups.Archive, error) {
	archive, err := archives.OnNode(c, r.Arg(0))
	if err != nil {
		return archive, err
	}
	if len(c.CopyTo) == 0 {
		return archive, model.Refuse(
			model.Advise("Set clusters[].backup.fetch to a directory on the alsbot host or s3://bucket/prefix, and restart alsbot."),
			"the config sets no place for copies of @%s's archives", c.Name)
	}
	return archive, nil
}

// planFetch plans to copy one archive from its node to the configured locations, which are directories of the alsbot host or S3 buckets.
// Each location that can take a copy now gets a step, and each other one a note.
func planFetch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	archive, err := fetchable(r, c)
	if err != nil {
		return p, err
	}

	p.Findings = fetchFindings(c, archive, rs)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Facts = []model.Fact{{Key: "archive", Name: "archive", Value: archive.Place()}}
	for _, location := range c.CopyTo {
		if blocker, isBlocked := locationBlocker(c, archive, location); isBlocked {
			p.Notes = append(p.Notes, "No copy goes to "+location.Dir+": "+blocker.Text+".")
			continue
		}

		i := len(p.Steps)
		p.Steps = append(p.Steps, copyStep(fetchStep(i), c, archive, location))
		p.Facts = append(p.Facts, model.Fact{Key: numberedKey("to", i), Name: "to", Value: p.Steps[i].Save.Place()})
	}

	if len(c.Recipients) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "encrypted", Name: "encrypted to", Value: strings.Join(c.Recipients, ", ")})
	}

	note := prose.Size(archive.Size) + " to copy over SSH"
	if len(p.Steps) > 1 {
		note += " for each copy"
	}

	p.Notes = append(p.Notes, note+".")
	return p, nil
}

// copyStep returns the step that copies an archive to one location.
func copyStep(id model.StepID, c model.Cluster, archive backups.Archive, location model.CopyLocation) model.Step {
	save := &model.Save{
		Dir:        location.Dir,
		Name:       copyName(c, archive, location.Dir),
		Size:       archive.Size,
		SHA256:     archive.SHA256,
		Run:        archive.Run,
		Recipients: c.Recipients,
	}
	if len(c.Recipients) > 0 {
		save.Name += backups.SealedSuffix
	}
	// The new copy may overwrite an existing one only if that is on record as damaged.
	save.Replaces = slices.ContainsFunc(archive.Copies, func(existing backups.Copy) bool {
		return existing.Place == save.Place() && existing.Seen == backups.Damaged
	})

	send := archives.SendScript.Command(archive.Path, strconv.FormatInt(archive.Size, 10))
	step := id.Probe(archive.Node, send).Tolerated().WithLimit(archives.FetchLimit)
	step.Save = save
	return step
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

// fetchFindings returns the reasons not to copy an archive from its node, such as that the file is gone or no location has space.
// It only warns of an archive that is suspect or was found damaged.
func fetchFindings(c model.Cluster, archive backups.Archive, rs model.Results) []model.Finding {
	var findings model.Findings
	stop := func(fix model.Advice, format string, args ...any) {
		findings.StopAt(archive.Node, fmt.Sprintf(format, args...), fix)
	}
	seeOthers := model.Advise("To see others, type %s.", c.Command("backups"))

	state := archives.States(rs, archives.ListID, []backups.Archive{archive})[archive.Run]
	switch {
	case state == backups.Missing:
		stop(seeOthers, "%s is gone", archive.Place())
	case state == backups.Altered:
		stop(seeOthers, "%s isn't the archive that run %s made", archive.Place(), cmp.Or(archive.Of, archive.Run))
	case !archives.IsPresent(state):
		stop(model.Advise("Check that the node is up, that the file's disk is mounted, and that the login user can read it."),
			"%s can't be reached", archive.Place())
	}

	if c.MaxSize > 0 && archive.Size > c.MaxSize {
		stop(model.Advise("If the size is right, raise clusters[].backup.max_size and restart alsbot."),
			"%s has a recorded size of %s, more than backup.max_size (%s)", archive.Place(), prose.Size(archive.Size), prose.Size(c.MaxSize))
	}

	var blockers []model.Finding
	for _, location := range c.CopyTo {
		if blocker, isBlocked := locationBlocker(c, archive, location); isBlocked {
			blockers = append(blockers, blocker)
		}
	}

	// Stop only if no location can take a copy. Otherwise the usable locations get their copies.
	if len(blockers) == len(c.CopyTo) {
		findings = append(findings, blockers...)
	}

	isCorrupt := archive.Seen == backups.Altered || archive.Seen == backups.Damaged
	if archive.Verdict != backups.Verified || isCorrupt {
		findings.Warn("the archive is "+archive.Word(), model.Advise("Do not rely on it."))
	}

	return findings
}

// locationBlocker returns the reason why a directory or bucket can't take a copy of an archive now, such as a full or unmounted disk.
// It reports false if there is none.
func locationBlocker(c model.Cluster, archive backups.Archive, location model.CopyLocation) (model.Finding, bool) {
	if location.Undecided {
		return model.Finding{Level: model.Stop,
			Text: "no copies go to " + location.Dir + " until the config chooses whether to encrypt them",
			Fix:  model.Advice{Text: backups.ChooseEncryption("`backup` of @" + c.Name)}}, true
	}
	if location.Silent {
		return model.Finding{Level: model.Stop, Text: "the disk of " + location.Dir + " on the alsbot host doesn't answer",
			Fix: model.Advise("Check its server.")}, true
	}

	if disk := lastCopy(c.History, location.Dir).Unmounted(location.Point); disk != "" {
		return model.Finding{Level: model.Stop,
			Text: fmt.Sprintf("nothing is mounted at %s on the alsbot host now, and the last copy in %s was on a mount",
				disk, location.Dir),
			Fix: model.Advise("Mount it again, or set another directory in backup.fetch.")}, true
	}

	// Parts contains the size of an interrupted copy, whose bytes need no new space. Free is negative if it is unknown.
	needed := archive.Size - location.Parts[copyName(c, archive, location.Dir)]
	if location.Free >= 0 && location.Free-ReservedSpace < needed {
		return model.Finding{Level: model.Stop,
			Text: fmt.Sprintf("%s is free in %s on the alsbot host; the copy needs %s more, and %s must stay free",
				prose.Size(location.Free), location.Dir, prose.Size(needed), prose.Size(ReservedSpace)),
			Fix: model.Advise("Make room there.")}, true
	}

	return model.Finding{}, false
}

// Fitting returns the candidates that a location can take now. Each archive that fits reduces the free space for the later ones.
func Fitting(c model.Cluster, candidates []backups.Archive, location model.CopyLocation) (fitting []backups.Archive) {
	for _, archive := range candidates {
		if _, isBlocked := locationBlocker(c, archive, location); isBlocked {
			continue
		}
		fitting = append(fitting, archive)
		if location.Free > 0 {
			location.Free = max(0, location.Free-archive.Size)
		}
	}
	return fitting
}

// CopyAgain returns the advice for a copy that failed for a reason that may be temporary. command makes the copy again.
func CopyAgain(command model.Typed) model.Advice {
	return model.Advise("Remove the cause. alsbot then tries missing copies again by itself. To try at once, type %s.", command)
}

// lastCopy returns the newest copy in a directory; the zero Copy if there is none.
func lastCopy(history model.History, dir string) (last backups.Copy) {
	for _, archive := range history.Archives {
		for _, candidate := range archive.Copies {
			if isCopyIn(candidate, dir) && !candidate.At.Before(last.At) {
				last = candidate
			}
		}
	}
	return last
}

// isCopyIn reports whether a copy is in a directory. The directory's name may end in a slash.
func isCopyIn(archiveCopy backups.Copy, dir string) bool {
	return archiveCopy.Dir() == strings.TrimSuffix(dir, "/")
}

// copyName returns the file name of an archive's copy in a directory, without the suffix of an encrypted copy. The archive is either
// an export of ALS, or another backup file, such as a database dump. Only the latter has File set.
func copyName(c model.Cluster, archive backups.Archive, dir string) string {
	// A copy of a file that is no export keeps its name when it is made again.
	if existing, exists := archives.CopyIn(archive, dir); exists && archive.File != "" {
		return strings.TrimSuffix(path.Base(existing.Place), backups.SealedSuffix)
	}

	// An encrypted copy can't be compared with an existing file, so it needs a name of its own.
	if len(c.Recipients) > 0 || archive.File != "" {
		return archives.CopyName(archive)
	}

	// The copy of an export is named like the export. People choose those names, so another export can have the same one.
	name := archives.LocalName(archive)
	for _, other := range c.History.Archives {
		if other.Run != archive.Run && archives.LocalName(other) == name {
			return archives.OwnCopyName(archive)
		}
	}
	return name
}

// judgeFetch returns the verdict on copying one archive off its node. It succeeds only if every configured location got its copy.
// The copies that were made are always recorded.
func judgeFetch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	archive, err := archives.OnNode(c, r.Arg(0))
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	update := backups.Archive{Run: archive.Run}
	rows := [][]string{{"archive", archive.Place()}, {"verdict", archive.VerdictWord()}, {"sha256", archive.SHA256}}
	var sentences []string

	for i, step := range p.Steps {
		result, _ := rs.Of(fetchStep(i), "")
		newCopy, why, next := fetchedCopy(c, archive, *step.Save, result)
		if why != "" {
			// The transfer was complete and its SHA-256 differs, so the archive itself changed.
			if model.KeyValues(result.Output)["state"] == "different" {
				update.Seen = backups.Altered
				v.ShouldNotify = archive.Seen != backups.Altered
			}
			v.Outcome = model.Failed
			v.Next = v.Next.Or(next)
			sentences = append(sentences, fmt.Sprintf("Not fetched to %s: %s.", step.Save.Dir, why))
			continue
		}

		update.Copies = append(update.Copies, newCopy)
		rows = append(rows, []string{"copy", newCopy.Place})
	}

	for _, location := range c.CopyTo {
		if blocker, isBlocked := locationBlocker(c, archive, location); isBlocked {
			v.Outcome = model.Failed
			v.Next = v.Next.Or(blocker.Fix)
			sentences = append(sentences, fmt.Sprintf("Not fetched to %s: %s.", location.Dir, blocker.Text))
		}
	}

	if len(update.Copies) > 0 {
		var places []string
		for _, newCopy := range update.Copies {
			places = append(places, newCopy.Place)
		}
		sentences = append(sentences, fmt.Sprintf("Fetched: %s, %s. The SHA-256 matches the archive's.", strings.Join(places, " and "),
			prose.Size(archive.Size)))
		v.Report = prose.Table(rows)
	}

	v.Archives = []backups.Archive{update}
	v.Summary = strings.Join(sentences, " ")
	return v
}

// fetchedCopy returns the record of the copy that a step made of an archive. save says where the step was to store it.
// If the step made no copy, why is a clause with the reason, and next says what to do.
func fetchedCopy(c model.Cluster, archive backups.Archive, save model.Save, result model.Result) (
	newCopy backups.Copy, why string, next model.Advice) {
	seen := model.KeyValues(result.Output)
	isSaved := seen["state"] == "saved" && seen["sha256"] == archive.SHA256
	wasStarted := result.Key != ""
	switch {
	case !wasStarted:
		return backups.Copy{}, "the run ended before this copy began", CopyAgain(c.Command("backups", "fetch", archive.Run))
	// The step has no exit status, for example because the node was unreachable.
	case result.Trouble != "":
		reason, _ := failure.Why(result, failure.CleanExit)
		why = printed.Printable(result.Trouble, 300)
		return backups.Copy{}, why, reason.Fix.And(CopyAgain(c.Command("backups", "fetch", archive.Run)))
	case result.Exit == exitFileGone:
		why = fmt.Sprintf("%s is gone", archive.Place())
		return backups.Copy{}, why, model.Advise("To see others, type %s.", c.Command("backups"))
	case result.Exit == exitFileDiffers || seen["state"] == "different":
		why = fmt.Sprintf("%s isn't the archive that run %s made. alsbot kept no copy", archive.Place(), cmp.Or(archive.Of, archive.Run))
		return backups.Copy{}, why, model.Advise("To read it again, type %s.", c.Command("backups", "verify", archive.Run))
	case result.Exit != 0 || !isSaved:
		why = fmt.Sprintf("the command on the node ended with status %d%s", result.Exit, failure.LastWords(result.Output))
		return backups.Copy{}, why, model.Advise("Try again.")
	}

	newCopy = backups.Copy{Place: save.Place(), Size: archive.Size, SHA256: archive.SHA256, At: c.Asked, Read: true,
		File: archive.File != "", Point: seen["point"], Host: seen["host"]}

	// An encrypted copy has a size and a SHA-256 of its own.
	if len(save.Recipients) > 0 {
		const sha256HexLen = 64
		storedSize, err := strconv.ParseInt(seen["storedsize"], 10, 64)
		if err != nil || len(seen["storedsha256"]) != sha256HexLen {
			return backups.Copy{}, "alsbot didn't record what it stored" + failure.LastWords(result.Output), model.Advise("Try again.")
		}
		newCopy.Size = storedSize
		newCopy.SHA256 = seen["storedsha256"]
		newCopy.Encrypted = true
	}

	return newCopy, "", model.Advice{}
}
