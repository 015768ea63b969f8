package als

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/backups"
)

// A rehearsal imports a backup into a scratch cluster, which holds nothing of
// value. Nothing else proves that the backup can be restored.

const flagFrom = "from"

var opBackupsRehearse = Operation{
	Name: "backups rehearse", Family: familyData, Effect: always(Destroy), Survey: true, Archives: true, AnyCluster: true, Scratch: true,
	Summary: "restore a backup into a scratch cluster, to prove that it can be restored",
	Listing: Listing{Topic: TopicBackup, Rank: 70, Text: "test a restore"},
	Detail: "This works only on a cluster with `scratch: true` in the config, and wipes its data. " +
		"It needs no approval there, and can be scheduled.\n" +
		"`latest` is the last verified backup of the cluster that --from names. You must be an operator of both clusters.\n" +
		"kato doesn't list applications, so alsbot sees only those that kato reports as deployed again.",
	Proof:   importProof + " The backup is then on record as `restored`.",
	Example: "backups rehearse latest --from prod @scratch",
	Params:  []Param{{Name: "ID", Kind: KindName, Names: NamesBackup, Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
	Flags: append([]Flag{{Name: flagFrom, Label: "Cluster of the backup", Kind: KindName,
		Help: "the cluster that `latest` is a backup of; optional if there is only one"}}, legacyFlags...),
	Checks: func(r Request, c Cluster) ([]Step, error) {
		r, err := rehearsal(r, c)
		if err != nil {
			return nil, err
		}
		return importChecks(r, c)
	},
	Plan: func(r Request, c Cluster, rs Results) (Plan, error) {
		r, err := rehearsal(r, c)
		if err != nil {
			return newPlan(r, Destroy), err
		}
		return planImport(r, c, rs)
	},
	Judge: judgeRehearsal,

	ChooseLatest: rehearsal, LeavesPartialChange: isImportStep, EarlierWants: earlierImportWants,
}

// rehearses reports whether a request is a rehearsal.
func (r Request) rehearses() bool { return r.Operation == opBackupsRehearseName }

const opBackupsRehearseName = "backups rehearse"

// rehearsal returns the request with the ID of the backup that `latest` stands
// for. It refuses a cluster that is not there to be wiped.
func rehearsal(r Request, c Cluster) (Request, error) {
	if !c.Scratch {
		return r, refuse(Advise("Name a scratch cluster. If @%s holds nothing of value, set %s for it in alsbot's config.", c.Name,
			Typed("scratch: true")),
			"@%s isn't a scratch cluster, and a rehearsal wipes a cluster's data", c.Name)
	}
	if r.Arg(0) != latest {
		if !fromBackup(r) {
			return r, refuse(Advise("Give the ID of a backup, as %s shows it, or %s.", Typed("backups"), Typed(latest)),
				"%q isn't a backup's ID", r.Arg(0))
		}
		return r, nil
	}
	last := map[string]backups.Archive{}
	for _, a := range c.History.Archives {
		from := r.Flag(flagFrom)
		if a.Cluster != c.Name && (from == "" || a.Cluster == from) && a.Whole() && a.Good() && a.At.After(last[a.Cluster].At) {
			last[a.Cluster] = a
		}
	}
	clusters := slices.Sorted(maps.Keys(last))
	switch {
	case len(clusters) > 1:
		return r, refuse(Advise("Name one: %s.", Typed("--from "+clusters[0])), "more than one cluster has a verified backup: %s", list(clusters))
	case len(clusters) == 0 && r.Has(flagFrom):
		return r, refuse(Advise("To see the backups, type %s.", Typed("backups @"+r.Flag(flagFrom))),
			"there is no verified backup of @%s, or you aren't an operator there", r.Flag(flagFrom))
	case len(clusters) == 0:
		return r, refuse(Advise("To take one, type %s.", Typed("export cluster")), "there is no verified backup of another cluster")
	}
	r.Args = []string{last[clusters[0]].Run}
	return r, nil
}

// judgeRehearsal judges the import, and puts on record that the backup can be restored.
func judgeRehearsal(r Request, c Cluster, p Plan, rs Results) Verdict {
	r, err := rehearsal(r, c)
	if err != nil {
		return nothingRead(findingOf(Stop, err))
	}
	v := judged(rehearsalEnding)(r, c, p, rs)
	if a, _ := usableBackup(c, r.Arg(0)); v.Outcome == Succeeded {
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Restored: c.Asked})
	}
	return v
}

// factRestored is what an import that has worked may have left out of a backup all the same.
const factRestored = "data that wasn't restored"

// rehearsalEnding wants of an import that it has also restored every service of the backup.
func rehearsalEnding(r Request, c Cluster, p Plan, rs Results, now state.State) ending {
	end := importEnding(r, c, p, rs, now)
	a, _ := usableBackup(c, r.Arg(0))
	what := fmt.Sprintf("backup %s of @%s, begun %s", a.Run, a.Cluster, c.clock(a.Taken()))
	if len(with(now, end.facts).Misses(p.Wants)) > 0 || end.halted != "" {
		end.remarks = append(end.remarks, "Not restored: "+what)
		return end
	}
	gap, want := "", none(factRestored, true)
	switch without := strings.Fields(p.noted(factWithout)); {
	case len(without) > 0:
		gap, want.Doubt = fmt.Sprintf("no node of @%s has the role %s, so kato skipped that data", c.Name, list(without)), false
		end.again = Advise("Add the role on a node of @%s with %s, then rehearse again.", c.Name, Typed("kato role add "+without[0]))
	case a.Services == nil:
		gap, end.again = "the backup is older than alsbot's record of which services a backup holds", Advise("Rehearse a newer backup.")
	case len(unnamed(a.Services, rs)) > 0:
		gap, end.again = "kato names other parts, but not "+list(unnamed(a.Services, rs)), ReadOutput
	}
	end.facts[want.Subject], end.wants = state.Fact{Value: orNoneText(gap)}, append(end.wants, want)
	end.done, end.touched, end.next = "Restored: "+what+". "+end.done, "Imported: "+what, Advice{}
	return end
}

// unnamed returns the services that kato doesn't name among the parts that it imported. It
// returns none if kato names no service at all: perhaps this version doesn't.
func unnamed(held []string, rs Results) []string {
	res, _ := rs.find(stepImport, "")
	in, _ := kato.ReadImport(res.Output)
	named := strings.Fields(strings.Join(in.Done, " "))
	if !slices.ContainsFunc(services, func(s string) bool { return slices.Contains(named, s) }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(held), func(s string) bool { return slices.Contains(named, s) })
}
