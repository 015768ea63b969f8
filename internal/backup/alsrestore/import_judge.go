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

// factRecorded is the key under which a plan notes the IDs of the recorded backups that are the archive on the node.
const factRecorded = "runs that made the archive"

// These name the last argument of judge.DesiredNone, which decides how a run ends if the list of problems isn't empty.
const (
	missFails         = false
	missIsUnconfirmed = true
)

// desiredAfterImport returns the desired state after an import: kato finished it, no part or application failed, and the roles run.
// Gaps in kato's report only leave the run unconfirmed.
func desiredAfterImport(roles []model.RoleOnNode) []state.Desired {
	desired := []state.Desired{
		{Subject: state.Subject{Kind: judge.SubjectImport}, Value: probe.CommandDone},
		judge.DesiredNone(judge.SubjectParts, missFails),
		judge.DesiredNone(judge.SubjectApps, missFails),
		judge.DesiredNone(judge.SubjectNothing, missIsUnconfirmed),
	}
	return append(desired, judge.DesiredRoles(roles, "running")...)
}

// importWording reads what `kato data import` printed, and returns the facts that decide whether the import succeeded, with the texts
// for people. The facts include the parts of the data that failed, and the applications that weren't deployed again.
func importWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, _ state.State) judge.Wording {
	result, _ := rs.Of(stepImport, "")
	imported, err := kato.ReadImport(result.Output)
	isReportParsed := err == nil
	command := importCommandFact(c, p, rs, isReportParsed)

	wording := judge.Wording{
		Done:   "Imported",
		More:   " All roles are running.",
		Report: importReport(r, imported),
		Again:  importAdvice(r, command, imported),
		Next: model.Advise("Ask the owners to check their applications. " +
			"Those that got database settings when they were built must be built again (restaged)."),
		Facts: state.State{
			{Kind: judge.SubjectImport}:  command,
			{Kind: judge.SubjectNothing}: {Value: prose.TextOrNone(whyReportIsNoProof(result, command, imported, isReportParsed))},
			{Kind: judge.SubjectParts}:   {Value: prose.ListOrNone(printed.QuotedNames(imported.Failed))},
			{Kind: judge.SubjectApps}:    {Value: prose.ListOrNone(printed.QuotedNames(imported.Lost))},
		},
	}
	if command.Value == probe.CommandFailed || len(imported.Failed) > 0 {
		wording.Touched = "The cluster may have only part of the data"
	}
	if n := len(imported.Redeployed); n > 0 {
		wording.Done += ", " + prose.Count(n, "application") + " deployed again"
	}
	if !isReportParsed {
		wording.Report = ""
		wording.More += " alsbot doesn't know the layout of kato's report."
		wording.Next = model.Advise("Read the output of this run for applications that weren't deployed again.").And(wording.Next)
	}

	addSourceOutcome(&wording, c, p, rs)
	addExportOutcome(&wording, r, c, p, rs)

	// A rehearsal describes skipped data itself.
	ranWithoutFailure := wording.Halted == "" && command.Value != probe.CommandFailed
	if ranWithoutFailure && !isRehearsal(r) {
		addSkippedServices(&wording, c, strings.Fields(p.Noted(judge.SubjectWithout)), imported)
	}
	return wording
}

// importCommandFact returns the outcome of the command `kato data import`, such as probe.CommandDone. isReportParsed says whether
// alsbot understood the report that the command printed.
func importCommandFact(c model.Cluster, p model.Plan, rs model.Results, isReportParsed bool) state.Fact {
	result, _ := rs.Of(stepImport, "")
	failed := failure.Occurred(result, failure.CleanExit)

	// If the command ended normally, what resembles an error in its output may be only an application's name. The parsed report decides.
	_, isAtPrompt := kato.Prompt(result.Output)
	endedNormally := result.OK() && !isAtPrompt && !failure.MissingKato(result)
	if endedNormally && isReportParsed {
		failed = false
	}

	var importSteps []model.Step
	for _, step := range p.Steps {
		if step.ResultKey() == stepImport.Key {
			importSteps = append(importSteps, step)
		}
	}
	return judge.CommandFact(c, p, rs, importSteps, 0, judge.SubjectImport, failed)
}

// whyReportIsNoProof says why kato's output doesn't prove that an import succeeded, for example because it is cut off, or returns "".
// command is the outcome of `kato data import`, and imported is the parsed output.
func whyReportIsNoProof(result model.Result, command state.Fact, imported kato.Imported, isReportParsed bool) string {
	switch {
	// The failure is reported already, so a remark about the output adds nothing.
	case command.Value != probe.CommandDone || reportsFailures(imported):
		return ""
	case result.Cut:
		return "alsbot reads only the last 1 MiB"
	case !isReportParsed:
		return kato.WhyImportIsSuspect(result.Output)
	case len(imported.Done) == 0 && len(imported.Redeployed) == 0: // An archive without data prints no parts.
		return "kato named nothing that it imported"
	}
	return ""
}

// reportsFailures reports whether kato's report names a part that failed, or an application that wasn't deployed again.
func reportsFailures(imported kato.Imported) bool {
	return len(imported.Failed) > 0 || len(imported.Lost) > 0
}

// addSkippedServices fails an import that skipped the data of services, because no node has their roles.
func addSkippedServices(wording *judge.Wording, c model.Cluster, skipped []string, imported kato.Imported) {
	if len(skipped) == 0 {
		return
	}

	desired := judge.DesiredNone(judge.SubjectRestored, missFails)
	wording.Desired = append(wording.Desired, desired)
	wording.Facts[desired.Subject] = state.Fact{
		Value: "the data of " + prose.List(skipped) + " wasn't imported, because the role is missing",
	}

	addRole := model.Advise("Add the role with %s, and import again. If nobody needs that data, type %s.",
		c.Command("role", "add", skipped[0], "--node", "IP"), model.Typed("acknowledge "+c.Run))
	if reportsFailures(imported) {
		addRole = addRole.And(wording.Again)
	}
	wording.Again = addRole
}

// importAdvice says what to do after an import that didn't succeed. command is the outcome of `kato data import`.
func importAdvice(r model.Request, command state.Fact, imported kato.Imported) model.Advice {
	isDone := command.Value == probe.CommandDone
	isDoneWithoutFailures := isDone && !reportsFailures(imported)
	switch {
	// kato's history lacks the import, so its output can't be relied on.
	case command.Value == probe.NotInHistory:
		return model.Advise("Check the console for the applications.")
	// The outcome is unknown, or kato reported nothing wrong.
	case command.Value == "" || isDoneWithoutFailures:
		return model.Advise("Read the output of this run, and check the console for the applications.")
	case isDone && len(imported.Failed) == 0: // Only applications failed.
		return model.Advise("Deploy these applications again by hand.")
	case isRehearsal(r):
		return model.Advise("Fix the cause, then rehearse again.")
	}

	return model.Advise("Fix the cause, then import again from the same source.")
}

// importReport returns the table of what was imported and what was not.
func importReport(r model.Request, imported kato.Imported) string {
	return prose.Table([][]string{
		{"source", r.Arg(0)},
		{"imported", partList(imported.Done)},
		{"deployed again", partList(imported.Redeployed)},
		{"never imported", "external databases; DEAs"},
		{"to be built again", "applications that got database settings when they were built"},
	})
}

// partList lists the parts that kato named, or says that it named none.
func partList(parts []string) string {
	if len(parts) == 0 {
		return "kato named none"
	}

	names := make([]string, len(parts))
	for i, part := range parts {
		names[i] = part
		if _, name, ok := strings.Cut(part, ": importing "); ok {
			names[i] = name
		}
	}

	return strings.Join(names, ", ")
}

// addSourceOutcome adds to the wording what happened before the import: a copy was found changed, the archive is no longer the
// approved one, or another step kept the import from starting.
func addSourceOutcome(wording *judge.Wording, c model.Cluster, p model.Plan, rs model.Results) {
	if result, ran := rs.Of(stepImport, ""); !ran || result.NotBegun {
		wording.Halted = "Nothing was imported, and nothing was wiped"
		wording.Touched = ""
		wording.Again = model.Advise("When that is fixed, request it again.")
		// The first desired state is the import itself. Since the import never began, it doesn't matter whether the others are met.
		for _, desired := range p.Desired[1:] {
			wording.Moot = append(wording.Moot, desired.Subject)
		}
	}

	// A step with Load brings a copy of the backup to the node.
	if i := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Load != nil }); i >= 0 {
		archive, _ := archives.Recorded(c, p.Steps[i].Load.Archive) // The plan was made with this record.
		delivery := archives.DeliveryVerdict(c, archive, p, rs)
		wording.Archives = delivery.Archives
		wording.ShouldNotify = delivery.ShouldNotify
		wording.Concern = delivery.Concern
		if delivery.Concern {
			wording.Remarks = append(wording.Remarks, delivery.Summary)
		}
	}

	check, _ := rs.Of(archives.StepSame, "")
	// The step prints "now" only if the SHA-256 differs. DescribesFailedStep keeps that failure from being described twice.
	if newSum := printed.QuotedName(model.KeyValues(check.Output)["now"], 64); newSum != "" {
		wording.DescribesFailedStep = true
		wording.Again = model.Advise("Find out what wrote to it, then make the request again.")
		wording.Remarks = append(wording.Remarks, "The archive is no longer the one that was approved. Its SHA-256 is now "+newSum)
		for _, id := range strings.Fields(p.Noted(factRecorded)) {
			wording.Archives = append(wording.Archives, backups.Archive{Run: id, Seen: backups.Altered})
			wording.ShouldNotify = true
			wording.Concern = true
		}
	}
}
