package backup

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file copies all files of one run on plain hosts. A file that can't be copied doesn't stop the others.

// findingNotCopied is the key of the warnings that say why a plan lacks a copy.
const findingNotCopied = "not-copied"

func hostsFetchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if files := filesToFetch(r, c); len(files) > 0 {
		return archives.Probes(c, archives.ListID, files), nil
	}
	return fetchChecks(r, c)
}

func planHostsFetch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if files := filesToFetch(r, c); len(files) > 0 {
		return planFetchAll(model.NewPlan(r, model.Change), c, files, rs), nil
	}
	return planFetch(r, c, rs)
}

func judgeHostsFetch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if files := filesToFetch(r, c); len(files) > 0 {
		return judgeFetchAll(r, c, files, p, rs)
	}
	return judgeFetch(r, c, p, rs)
}

// filesToFetch returns the verified files of the run that a request names. It returns none for the ID of a backup.
func filesToFetch(r model.Request, c model.Cluster) []backups.Archive {
	if len(c.CopyTo) == 0 {
		return nil
	}
	return slices.DeleteFunc(archives.FilesOf(c, r.Arg(0)), func(a backups.Archive) bool {
		return a.Verdict != backups.Verified || a.Gone != "" || archives.HasLeft(c, a)
	})
}

func planFetchAll(p model.Plan, c model.Cluster, files []backups.Archive, rs model.Results) model.Plan {
	states := archives.States(rs, archives.ListID, files)
	var blockers model.Findings
	for _, to := range c.CopyTo {
		p.Facts = append(p.Facts, model.Fact{Key: numberedKey("to", len(p.Facts)), Name: "to", Value: to.Dir})
		isThere := func(one backups.Copy) bool { return one.Dir() == strings.TrimSuffix(to.Dir, "/") }
		for _, a := range files {
			switch f, bad := locationBlocker(c, a, to); {
			case slices.ContainsFunc(a.GoodCopies(), isThere):
			case !archives.IsPresent(states[a.Run]):
				blockers.Stop(fmt.Sprintf("%s can't be read (%s)", a.Place(), states[a.Run]), archives.SeeBackups(c))
			case bad:
				blockers.Add(f)
			default:
				id := model.StepID{Key: fetchStep(len(p.Steps)).Key, Label: "copy " + a.File}
				p.Steps = append(p.Steps, copyStep(id, c, a, to))
				if to.Free > 0 { // The free space of S3 is unknown, which is -1.
					to.Free = max(0, to.Free-a.Size)
				}
			}
		}
	}

	if len(c.Recipients) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "encrypted", Name: "encrypted to", Value: strings.Join(c.Recipients, ", ")})
	}

	for _, f := range blockers[:min(len(blockers), model.MaxProblems)] {
		if len(p.Steps) > 0 {
			f.Level = model.Warn
			f.Key = findingNotCopied
		}
		p.Findings.Add(f)
	}

	if len(p.Steps)+len(blockers) == 0 {
		p.Nothing = "every file has all its copies"
	}
	return p
}

func judgeFetchAll(r model.Request, c model.Cluster, files []backups.Archive, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	fail := func(text string, fix model.Advice) {
		v.Outcome = model.Failed
		v.Account.Wrong = append(v.Account.Wrong, "Not fetched: "+text)
		v.Next = v.Next.Or(fix)
	}

	for _, f := range p.Findings {
		if f.Key == findingNotCopied {
			fail(f.Text, f.Fix)
		}
	}

	var bytes int64
	var fetched, places []string
	for _, s := range p.Steps {
		a := files[slices.IndexFunc(files, func(a backups.Archive) bool { return a.Run == s.Save.Run })]
		res, _ := rs.Find(s.Key, s.Node)
		made, why, _ := fetchedCopy(c, a, *s.Save, res)
		if model.KeyValues(res.Output)["state"] == "different" {
			v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Seen: backups.Altered})
		}

		if why != "" {
			fail(a.Series()+": "+why, res.Fix.AsSentence().And(CopyAgain(c.Command(r.Operation, r.Arg(0)))))
			continue
		}

		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Copies: []backups.Copy{made}})
		places = append(places, s.Save.Dir)
		if !slices.Contains(fetched, a.Run) {
			fetched = append(fetched, a.Run)
			bytes = prose.AddSizes(bytes, a.Size)
		}
	}

	if len(fetched) > 0 {
		v.Account.Result = fmt.Sprintf("Fetched %s, %s, to %s. Each SHA-256 matches", prose.Count(len(fetched), "backup"), prose.Size(bytes),
			strings.Join(prose.Unique(places), " and "))
		v.Account.Touched = []string{v.Account.Result}
	}

	return v.WithSummary()
}
