package alsrestore

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file judges imports. alsbot can see only kato's report and the roles; the applications' owners must check the rest.

const factRecorded = "runs that made the archive"

// desiredAfterImport returns the goal of an import: kato has finished it, no part or application has failed, and the roles run.
// Gaps in kato's report only leave the run unconfirmed.
func desiredAfterImport(pairs []model.RoleOnNode) []state.Desired {
	desired := []state.Desired{
		{Subject: state.Subject{Kind: judge.SubjectImport}, Value: probe.CommandDone},
		judge.DesiredNone(judge.SubjectParts, false),
		judge.DesiredNone(judge.SubjectApps, false),
		judge.DesiredNone(judge.SubjectNothing, true),
	}
	return append(desired, judge.DesiredRoles(pairs, "running")...)
}

// importWording reads kato's report, and words the result of an import.
func importWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, _ state.State) judge.Wording {
	res, _ := rs.Of(stepImport, "")
	imported, err := kato.ReadImport(res.Output)
	bad := failure.Occurred(res, failure.CleanExit)
	// What looks like an error may be only an application's name, so the parsed report decides.
	if _, asked := kato.Prompt(res.Output); bad && res.OK() && !asked && !failure.MissingKato(res) {
		bad = err != nil
	}
	only := slices.DeleteFunc(slices.Clone(p.Steps), func(s model.Step) bool { return s.ResultKey() != stepImport.Key })
	said := judge.CommandFact(c, p, rs, only, 0, judge.SubjectImport, bad)
	unread := ""
	if err != nil {
		unread = kato.WhyImportIsSuspect(res.Output)
	}
	switch {
	// The failure is reported already, so doubts about the output add nothing.
	case said.Value != probe.CommandDone, len(imported.Failed)+len(imported.Lost) > 0:
		unread = ""
	case res.Cut:
		unread = "alsbot reads only the last 1 MiB"
	case err == nil && len(imported.Done)+len(imported.Redeployed) == 0: // An archive without data prints no parts.
		unread = "kato named nothing that it imported"
	}
	end := judge.Wording{Done: "Imported", More: " All roles are running.",
		Report: importReport(r, imported), Again: importAdvice(r, said, imported),
		Next: model.Advise("Ask the owners to check their applications. " +
			"Those that got database settings when they were built must be built again (restaged).")}
	end.Facts = state.State{{Kind: judge.SubjectImport}: said, {Kind: judge.SubjectNothing}: {Value: prose.TextOrNone(unread)},
		{Kind: judge.SubjectParts}: {Value: prose.ListOrNone(printed.QuotedNames(imported.Failed))},
		{Kind: judge.SubjectApps}:  {Value: prose.ListOrNone(printed.QuotedNames(imported.Lost))}}
	if said.Value == probe.CommandFailed || len(imported.Failed) > 0 {
		end.Touched = "The cluster may have only part of the data"
	}
	if n := len(imported.Redeployed); n > 0 {
		end.Done += ", " + prose.Count(n, "application") + " deployed again"
	}
	if err != nil {
		end.Report = ""
		end.More += " alsbot doesn't know the layout of kato's report."
		end.Next = model.Advise("Read the output of this run for applications that weren't deployed again.").And(end.Next)
	}

	addSourceOutcome(&end, c, p, rs)
	addExportOutcome(&end, r, c, p, rs)

	// A rehearsal has its own words for skipped data.
	if said.Value != probe.CommandFailed && end.Halted == "" && !isRehearsal(r) {
		addSkippedServices(&end, c, strings.Fields(p.Noted(judge.SubjectWithout)), imported)
	}
	return end
}

// addSkippedServices fails an import that has skipped the data of services, because no node has their roles.
func addSkippedServices(end *judge.Wording, c model.Cluster, skipped []string, imported kato.Imported) {
	if len(skipped) == 0 {
		return
	}

	want := judge.DesiredNone(judge.SubjectRestored, false)
	end.Desired = append(end.Desired, want)
	end.Facts[want.Subject] = state.Fact{Value: "the data of " + prose.List(skipped) + " wasn't imported, because the role is missing"}

	addRole := model.Advise("Add the role with %s, and import again. If nobody needs that data, type %s.",
		c.Command("role", "add", skipped[0], "--node", "IP"), model.Typed("acknowledge "+c.Run))
	if len(imported.Failed)+len(imported.Lost) > 0 {
		addRole = addRole.And(end.Again)
	}
	end.Again = addRole
}

// importAdvice says what to do after an import that didn't succeed.
func importAdvice(r model.Request, said state.Fact, in kato.Imported) model.Advice {
	switch {
	// kato's history lacks the import, so its output can't be relied on.
	case said.Value == probe.NotInHistory:
		return model.Advise("Check the console for the applications.")
	case said.Value == "", said.Value == probe.CommandDone && len(in.Failed)+len(in.Lost) == 0:
		return model.Advise("Read the output of this run, and check the console for the applications.")
	case said.Value == probe.CommandDone && len(in.Failed) == 0:
		return model.Advise("Deploy these applications again by hand.")
	case isRehearsal(r):
		return model.Advise("Fix the cause, then rehearse again.")
	}

	return model.Advise("Fix the cause, then import again from the same source.")
}

// importReport returns the table of what was imported and what was not.
func importReport(r model.Request, in kato.Imported) string {
	return prose.Table([][]string{
		{"source", r.Arg(0)},
		{"imported", partList(in.Done)},
		{"deployed again", partList(in.Redeployed)},
		{"never imported", "external databases; DEAs"},
		{"to be built again", "applications that got database settings when they were built"},
	})
}

// partList lists the parts that kato named, or says that it named none.
func partList(words []string) string {
	if len(words) == 0 {
		return "kato named none"
	}

	short := make([]string, len(words))
	for i, w := range words {
		_, after, ok := strings.Cut(w, ": importing ")
		short[i] = w
		if ok {
			short[i] = after
		}
	}

	return strings.Join(short, ", ")
}

// addSourceOutcome adds to the wording what happened before the import: a copy was found changed, the archive is no longer the
// approved one, or another step kept the import from starting.
func addSourceOutcome(end *judge.Wording, c model.Cluster, p model.Plan, rs model.Results) {
	if res, ran := rs.Of(stepImport, ""); !ran || res.NotBegun {
		end.Halted = "Nothing was imported, and nothing was wiped"
		end.Touched = ""
		end.Again = model.Advise("When that is fixed, request it again.")
		// The first want is the import itself. Since that never began, the misses of the others say nothing.
		for _, w := range p.Desired[1:] {
			end.Moot = append(end.Moot, w.Subject)
		}
	}

	// A step with Load brings a copy of the backup to the node.
	if i := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Load != nil }); i >= 0 {
		a, _ := archives.Recorded(c, p.Steps[i].Load.Archive) // The plan was made with this record.
		brought := archives.DeliveryVerdict(c, a, p, rs)
		end.Archives = brought.Archives
		end.ShouldNotify = brought.ShouldNotify
		end.Concern = brought.Concern
		if brought.Concern {
			end.Remarks = append(end.Remarks, brought.Summary)
		}
	}

	check, _ := rs.Of(archives.StepSame, "")
	// The step prints "now" only if the SHA-256 differs. Told keeps that failed step from being described twice.
	if now := printed.QuotedName(model.KeyValues(check.Output)["now"], 64); now != "" {
		end.DescribesFailedStep = true
		end.Again = model.Advise("Find out what wrote to it, then make the request again.")
		end.Remarks = append(end.Remarks, "The archive is no longer the one that was approved. Its SHA-256 is now "+now)
		for _, run := range strings.Fields(p.Noted(factRecorded)) {
			end.Archives = append(end.Archives, backups.Archive{Run: run, Seen: backups.Altered})
			end.ShouldNotify = true
			end.Concern = true
		}
	}
}
