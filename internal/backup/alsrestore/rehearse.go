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

// A rehearsal imports a backup into a scratch cluster, which holds nothing of
// value. Nothing else proves that the backup can be restored.

// Rehearse is `backups rehearse`, which restores a backup where that does no harm, and records that it can be restored.
var Rehearse = model.Both(rehearseOnALS, hostbackup.Rehearsal())

var rehearseOnALS = model.Operation{
	Name: "backups rehearse", Family: archives.Family, Effect: model.FixedEffect(model.Destroy), Survey: true, Archives: true,
	Purpose:    model.RestoresBackup,
	AnyCluster: true, Scratch: true,
	Summary: "restore a backup into a scratch cluster, to prove that it can be restored",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 70, Text: "test a restore"},
	Detail: "On ALS, a rehearsal works only on a cluster that has `scratch: true` in the config, and it wipes that cluster's data. " +
		"It needs no approval, and a schedule can run it.\n" +
		"`latest` is the last verified backup of the cluster in --from. You must be an operator of both clusters.\n" +
		"kato can't list applications, so alsbot knows only of the applications that kato reports as deployed again.",
	Proof:   importProof + "\nAfter a success, `backups` shows the backup as `restored`.",
	Example: "backups rehearse latest --from prod @scratch",
	Params: []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesBackup,
		Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
	Flags: append([]model.Flag{{Name: model.FlagFrom, Label: fromLabel, Kind: model.KindCluster,
		Help: "the cluster whose `latest` backup to use; optional if there is only one"}}, legacyFlags...),
	Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
		r, err := rehearsal(r, c)
		if err != nil {
			return nil, err
		}
		return importChecks(r, c)
	},
	Plan: func(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
		r, err := rehearsal(r, c)
		if err != nil {
			return model.NewPlan(r, model.Destroy), err
		}
		return planImport(r, c, rs)
	},
	Judge: judgeRehearsal,

	ChooseLatest: rehearsal, LeavesPartialChange: isImportStep,
}

// isRehearsal reports whether a request is a rehearsal.
func isRehearsal(r model.Request) bool { return r.Operation == opRehearseName }

const opRehearseName = "backups rehearse"

// rehearsal returns the request with the ID of the backup that `latest` stands
// for. It refuses a cluster that is not there to be wiped.
func rehearsal(r model.Request, c model.Cluster) (model.Request, error) {
	if !c.Scratch {
		return r, model.Refuse(model.Advise("Name a scratch cluster. If @%s holds nothing of value, set %s for it in alsbot's config.", c.Name,
			model.Typed("scratch: true")), "@%s isn't a scratch cluster, and a rehearsal wipes a cluster's data", c.Name)
	}

	if r.Arg(0) != model.Latest {
		if !r.FromBackup() {
			return r, model.Refuse(model.Advise("Give the ID of a backup, as %s shows it, or %s.", model.Typed("backups"),
				model.Typed(model.Latest)), "%q isn't a backup's ID", r.Arg(0))
		}
		return r, nil
	}

	return withLatestElsewhere(r, c)
}

// judgeRehearsal judges the import, and puts on record that the backup can be restored.
func judgeRehearsal(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	r, err := rehearsal(r, c)
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}
	v := judge.ByDesiredState(rehearsalWording)(r, c, p, rs)
	if a, _ := archives.Usable(c, r.Arg(0)); v.Outcome == model.Succeeded {
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Restored: c.Asked})
	}
	return v
}

// rehearsalWording words the result of a rehearsal. Unlike an import, a rehearsal must restore every service in the backup.
func rehearsalWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	end := importWording(r, c, p, rs, now)
	a, _ := archives.Usable(c, r.Arg(0))
	what := fmt.Sprintf("backup %s of @%s, begun %s", a.Run, a.Cluster, c.FormatTime(a.Taken()))

	// The import itself has missed a want, or never began.
	if len(judge.WithFacts(now, end.Facts).Misses(p.Desired)) > 0 || end.Halted != "" {
		end.Remarks = append(end.Remarks, "Not restored: "+what)
		return end
	}

	gap := ""
	// A gap leaves the rehearsal unconfirmed. Only data that kato is known to have skipped makes it fail.
	want := judge.DesiredNone(judge.SubjectRestored, true)
	switch without := strings.Fields(p.Noted(judge.SubjectWithout)); {
	case len(without) > 0:
		gap = fmt.Sprintf("no node of @%s has the role %s, so kato skipped that data", c.Name, prose.List(without))
		want.MissIsUnconfirmed = false
		end.Again = model.Advise("Add the role on a node of @%s with %s, then rehearse again.", c.Name,
			model.Typed("kato role add "+shell.Names(without[0])))
	case a.Services == nil:
		gap = "the backup is older than alsbot's record of which services a backup holds"
		end.Again = model.Advise("Rehearse a newer backup.")
	case len(unreportedServices(a.Services, rs)) > 0:
		gap = "kato names other parts, but not " + prose.List(unreportedServices(a.Services, rs))
		end.Again = model.ReadOutput
	}

	end.Facts[want.Subject] = state.Fact{Value: prose.TextOrNone(gap)}
	end.Desired = append(end.Desired, want)
	end.Done = "Restored: " + what + ". " + end.Done
	end.Touched = "Imported: " + what
	end.Next = model.Advice{}
	return end
}

// unreportedServices returns the services that kato doesn't name among the parts that it imported. It
// returns none if kato names no service at all: perhaps this version doesn't.
func unreportedServices(held []string, rs model.Results) []string {
	res, _ := rs.Of(stepImport, "")
	in, _ := kato.ReadImport(res.Output)
	named := strings.Fields(strings.Join(in.Done, " "))
	if !slices.ContainsFunc(archives.Services, func(s string) bool { return slices.Contains(named, s) }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(held), func(s string) bool { return slices.Contains(named, s) })
}
