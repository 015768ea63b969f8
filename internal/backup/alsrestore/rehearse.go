package alsrestore

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// A rehearsal imports a backup into a scratch cluster, which holds nothing of value. Nothing else proves that the backup can be restored.

const rehearsalCaution = "On ALS, a rehearsal works only on a cluster that has `scratch: true` in the config, " +
	"and it wipes that cluster's data. It needs no approval, and a schedule can run it."

// Rehearse is `backups rehearse`, which restores a backup where that does no harm, and records that it can be restored.
var Rehearse = model.Both(rehearseOnALS, hostbackup.Rehearsal())

var rehearseOnALS = model.Operation{
	Name: "backups rehearse", Family: archives.Family, Effect: model.FixedEffect(model.Destroy), Survey: true, Archives: true,
	Purpose:    model.RestoresBackup,
	AnyCluster: true, Scratch: true,
	Summary: "restore a backup into a scratch cluster, to prove that it can be restored",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 70, Text: "test a restore"},
	Detail: rehearsalCaution + "\n" +
		"`latest` is the last verified backup of the cluster in --from. You must be an operator of both clusters.\n" +
		"kato can't list applications, so alsbot knows only of the applications that kato reports as deployed again.",
	Cautions: []string{rehearsalCaution},
	Proof:    importProof + "\nAfter a success, `backups` shows the backup as `restored`.",
	Example:  "backups rehearse latest --from prod @scratch",
	Params: []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesBackup,
		Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
	Flags: append([]model.Flag{{Name: model.FlagFrom, Label: fromLabel, Kind: model.KindCluster,
		Help: "the cluster whose `latest` backup to use; optional if there is only one"}}, legacyFlags...),
	Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
		r, err := resolveRehearsal(r, c)
		if err != nil {
			return nil, err
		}
		return importChecks(r, c)
	},
	Plan: func(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
		r, err := resolveRehearsal(r, c)
		if err != nil {
			return model.NewPlan(r, model.Destroy), err
		}
		return planImport(r, c, rs)
	},
	Judge: judgeRehearsal,

	ChooseLatest: resolveRehearsal, LeavesPartialChange: isImportStep,
}

// isRehearsal reports whether a request is a rehearsal.
func isRehearsal(r model.Request) bool { return r.Operation == opRehearseName }

const opRehearseName = "backups rehearse"

// resolveRehearsal returns the request of a test restore, with `latest` replaced by the ID of another cluster's last verified backup.
// It refuses a cluster that the config doesn't mark as disposable (scratch), and an argument that is neither `latest` nor an ID.
func resolveRehearsal(r model.Request, c model.Cluster) (model.Request, error) {
	if !c.Scratch {
		return r, model.Refuse(model.Advise("Name a scratch cluster. If @%s holds nothing of value, set %s for it in alsbot's config.", c.Name,
			model.Typed("scratch: true")), "@%s isn't a scratch cluster, and a rehearsal wipes a cluster's data", c.Name)
	}

	if r.Arg(0) == model.Latest {
		return withLatestOfOtherCluster(r, c)
	}
	if !r.FromBackup() {
		fix := model.Advise("Give the ID of a backup, as %s shows it, or %s.", model.Typed("backups"), model.Typed(model.Latest))
		return r, model.Refuse(fix, "%q isn't a backup's ID", r.Arg(0))
	}
	return r, nil
}

// judgeRehearsal judges a test restore into a disposable cluster. After a success, it records that the backup can be restored.
func judgeRehearsal(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	r, err := resolveRehearsal(r, c)
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	v := judge.ByDesiredState(rehearsalWording)(r, c, p, rs)
	if v.Outcome == model.Succeeded {
		archive, _ := archives.Usable(c, r.Arg(0))
		v.Archives = append(v.Archives, backups.Archive{Run: archive.Run, Cluster: archive.Cluster, Restored: c.Asked})
	}
	return v
}

// rehearsalWording describes the result of a test restore into a disposable cluster. Unlike a normal import, it succeeds only if every
// service in the backup, such as mysql, was restored.
func rehearsalWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	wording := importWording(r, c, p, rs, now)
	archive, _ := archives.Usable(c, r.Arg(0))
	backupName := fmt.Sprintf("backup %s of @%s, begun %s", archive.Run, archive.Cluster, c.FormatTime(archive.Taken()))

	// The import itself missed a desired state, or never began.
	misses := judge.WithFacts(now, wording.Facts).Misses(p.Desired)
	if len(misses) > 0 || wording.Halted != "" {
		wording.Remarks = append(wording.Remarks, "Not restored: "+backupName)
		return wording
	}

	// shortfall says why the restore may be incomplete. A mere doubt leaves the rehearsal unconfirmed. Only data that kato is known to have
	// skipped makes it fail.
	shortfall := ""
	desired := judge.DesiredNone(judge.SubjectRestored, missIsUnconfirmed)
	skipped := strings.Fields(p.Noted(judge.SubjectWithout))
	unreported := unreportedServices(archive.Services, rs)
	switch {
	case len(skipped) > 0:
		shortfall = fmt.Sprintf("no node of @%s has the role %s, so kato skipped that data", c.Name, prose.List(skipped))
		desired.MissIsUnconfirmed = false
		wording.Again = model.Advise("Add the role on a node of @%s with %s, then rehearse again.", c.Name,
			model.Typed("kato role add "+shell.Names(skipped[0])))
	case archive.Services == nil:
		shortfall = "the backup is older than alsbot's record of which services a backup holds"
		wording.Again = model.Advise("Rehearse a newer backup.")
	case len(unreported) > 0:
		shortfall = "kato names other parts, but not " + prose.List(unreported)
		wording.Again = model.ReadOutput
	}

	wording.Facts[desired.Subject] = state.Fact{Value: prose.TextOrNone(shortfall)}
	wording.Desired = append(wording.Desired, desired)
	wording.Done = "Restored: " + backupName + ". " + wording.Done
	wording.Touched = "Imported: " + backupName
	wording.Next = model.Advice{}
	return wording
}

// unreportedServices returns those of a backup's services that kato doesn't name among the parts that it imported. It returns none
// if kato names no service at all, because perhaps this version of kato never does.
func unreportedServices(inBackup []string, rs model.Results) (unreported []string) {
	result, _ := rs.Of(stepImport, "")
	imported, _ := kato.ReadImport(result.Output)
	reportedWords := strings.Fields(strings.Join(imported.Done, " "))
	isReported := func(service string) bool { return slices.Contains(reportedWords, service) }
	if !slices.ContainsFunc(archives.Services, isReported) {
		return nil
	}

	for _, service := range inBackup {
		if !isReported(service) {
			unreported = append(unreported, service)
		}
	}
	return unreported
}
