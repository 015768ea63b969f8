package hostbackup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

const rehearseName = "backups rehearse"

// Rehearsal returns `backups rehearse` for plain hosts. There it needs no scratch cluster, and destroys nothing.
func Rehearsal() model.Operation {
	return model.Operation{
		Name: rehearseName, Family: archives.Family, Effect: model.FixedEffect(model.Change),
		NeedsSources: true, Survey: true, Archives: true,
		Summary: "load a backup into a throw-away server or directory, and count what is there",
		Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 70, Text: "test a restore"},
		Detail: "`latest` stands for the last verified backup of every series. A schedule can run it.\n" +
			"The rehearsal runs on the backup's own host. It checks for room first, touches no live data, and removes what it has loaded.\n" +
			"For an incremental source, restic reads the repository's data: all of it, or above 10 GiB one quarter after the other.",
		Proof:   "the backup loads without an error. `backups` then shows it as `restored`.",
		Example: "backups rehearse latest @web",
		Params: []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesBackup,
			Help: "`latest`, or the ID of a backup, as `backups` shows it"}},
		Flags: []model.Flag{
			{Name: model.FlagNode, Kind: model.KindHost, Help: "with an ID, the host that rehearses it; with `latest`, only this host's backups"},
			serverFlag,
		},
		// `latest` stays in the request, and means every series.
		ChooseLatest: func(r model.Request, _ model.Cluster) (model.Request, error) { return r, nil },
		Checks:       checksOfRehearsal,
		Plan: func(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
			if r.Arg(0) == model.Latest {
				return planRehearsalOfAll(r, c, rs)
			}
			return planRehearsal(r, c, rs)
		},
		Judge: judgeRehearsal,

		LeavesPartialChange: model.NoStep, AlignPlan: withFreshSteps,
	}
}

// checksOfRehearsal returns the read-only commands that inspect the hosts before a test restore. It refuses to load a container's dump with
// the host's own programs, because the dump's SQL would then run under the account that owns the host's live data.
func checksOfRehearsal(r model.Request, c model.Cluster) ([]model.Step, error) {
	namedServer := r.Flag(flagServer)
	if r.Arg(0) == model.Latest {
		usesContainers := slices.ContainsFunc(c.Sources, func(s source.Source) bool { return s.Container != "" || s.Kind == source.Compose })
		mayNameContainer := namedServer != "" && !postgresClusterName.MatchString(namedServer)
		if usesContainers && mayNameContainer {
			return nil, model.Refuse(model.Advise("Leave --server out, or write an ID in the place of latest.").NeedingOtherWords(),
				"`latest` rehearses each container's backups on its own image")
		}
		return inspectSources(r, c)
	}

	a, _, err := namedBackup(r, c) // inspectTarget reports this error.
	isFromContainer := err == nil && a.Source.Container() != ""
	if isFromContainer && containerFor(*a.Source, namedServer) == "" {
		return nil, model.Refuse(model.Advise("Name a container with --server, or leave it out.").NeedingOtherWords(),
			"backup %s is from a container, so it is rehearsed only in one", a.Run)
	}
	return inspectTarget(r, c)
}

// inspectSources returns the read-only commands that list each host's database servers before `backups rehearse latest`,
// which test-restores the newest backup of everything.
func inspectSources(r model.Request, c model.Cluster) (probes []model.Step, err error) {
	hosts, err := HostsWithSources(r, c)
	if err != nil {
		return nil, err
	}

	round := archives.LastRound(c.History.Archives)
	for _, host := range hosts {
		scopes := scopesOf(sourcesOn(c, host), r.Flag(flagServer))
		for _, part := range partsToRehearse(sourcesOn(c, host), host, round) {
			if part.Stack != "" { // The config doesn't name the containers of a stack, but its backups do.
				scopes = append(scopes, part)
			}
		}
		probes = append(probes, newHostRun(c, host).inspect(scopes, ""))
	}

	return probes, nil
}

// emptyServerSize is the disk space that a throw-away database server takes with its logs.
const emptyServerSize = 200 << 20

// rehearse returns the step that test-restores one backup file on the server of a part.
// accounts is the backup of that server's accounts, or the zero Archive if the file needs none.
func (hr hostRun) rehearse(part source.Part, file, accounts backups.Archive) model.Step {
	neededSpace := unpackedSize(file)
	if part.Kind.HasServers() {
		neededSpace = prose.AddSizes(neededSpace, emptyServerSize)
	}
	return hr.act(stepOf("rehearse", *file.Source), rehearse, part, strconv.FormatInt(neededSpace, 10), file.Path, file.SHA256,
		accounts.Path, accounts.SHA256)
}

// planRehearsal plans the test restore of the one backup that a request names. A snapshot isn't restored: restic reads its data.
func planRehearsal(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	t, err := findTarget(&p, r, c, rs)
	if err != nil || isStopped(p) {
		return p, err
	}

	t.planTransfers(&p, r, c, rs)
	p.Series = []model.SeriesWork{{Node: t.hostRun.host, Part: t.backup.Source.Identity(), Backup: t.backup.Run}}
	if snapshot := archives.SnapshotOf(t.backup); snapshot != nil {
		p.Series[0].Part.Snapshot = snapshot
		p.Steps = []model.Step{readData(c, t.backup, t.hostRun.host)}
		return p, requireRepository(c, t.backup, t.hostRun.host)
	}

	load := []model.Step{t.rehearse(t.part, t.file, t.accounts)}
	p.Steps = slices.Concat(t.before, t.lane(t.prepare(), load, t.part), t.after)
	requireZstd(&p, c, rs)
	return p, nil
}

// requireRepository refuses to rehearse a snapshot on a host that doesn't already get the repository's password for its own backups.
// A rehearsal needs no approval, so it must not hand that password to another host.
func requireRepository(c model.Cluster, a backups.Archive, host string) error {
	getsPassword := repositoryOf(a).probe(c, host).Secret != ""
	if getsPassword {
		return nil
	}
	return model.Refuse(model.Advise("Rehearse it on its own host, or run %s.",
		archives.ResticCommand(repositoryOf(a).address, "check --read-data")).NeedingOtherWords(),
		"backup %s is in restic, and %s doesn't get that repository's password", a.Run, host)
}

// planRehearsalOfAll plans `backups rehearse latest`. It test-restores the newest usable backup of each series (a database, a server's
// accounts, a list of paths or a stack) on its own host. A restic snapshot is only read. A series without a usable backup fails.
func planRehearsalOfAll(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	hosts, err := HostsWithSources(r, c)
	if err != nil {
		return p, err
	}

	p.Facts = []model.Fact{sourcesFact(c)}
	newest := map[string]backups.Archive{}
	for _, a := range archives.NewestUsable(c) {
		newest[a.Series()] = a
	}

	round := archives.LastRound(c.History.Archives)
	byNode := rs.ByNode()
	var snapshotChecks []model.Step
	for _, name := range hosts {
		h := readHost(c, name, byNode[name])
		var steps []model.Step
		var parts []source.Part
		for _, part := range partsToRehearse(sourcesOn(c, name), name, round) {
			series := backups.Archive{Source: &part, File: part.Name(), Node: name}.Series()
			a, hasBackup := newest[series]
			srv, why := h.serverFor(part, cmp.Or(source.ServerIn(part.Container()), r.Flag(flagServer)))

			var accounts backups.Archive
			if hasBackup {
				accounts = firstAccountsOf(c, a)
			}
			// An adopted backup is a file of unknown origin that `alsbot recover` found.
			loadsAdopted := isAdopted(a) || isAdopted(accounts)
			switch {
			case !hasBackup:
				why = blocker{"it has no verified backup", archives.TakeOneOnHosts(c)}
			case c.Scheduled && loadsAdopted:
				why = blocker{"its backup was adopted, and no schedule loads such a file", archives.TakeOneOnHosts(c)}
			case !why.isSet():
				why = h.blockerOfReading(c, a)
			}

			work := model.SeriesWork{Node: name, Part: part.Identity(), Backup: a.Run, Blocker: why.why, Fix: why.fix}
			switch snapshot := archives.SnapshotOf(a); {
			case why.isSet(): // The series gets no step, and fails in the verdict.
			case snapshot != nil:
				work.Part.Snapshot = snapshot
				snapshotChecks = append(snapshotChecks, readData(c, a, name))
			default:
				part.Server = srv.Server
				steps = append(steps, h.rehearse(part, a, accounts))
				parts = append(parts, part)
			}
			p.Series = append(p.Series, work)
		}

		if len(steps) > 0 {
			p.Steps = append(p.Steps, h.lane(h.prepare(), steps, parts...)...)
		}
	}

	p.Steps = withChecks(p.Steps, c, model.UniqueSteps(snapshotChecks))
	warnOfBlockers(&p, "No test restore of")
	return p, nil
}

// firstAccountsOf returns the preferred backup of the accounts that go with a database's backup, or the zero Archive.
func firstAccountsOf(c model.Cluster, database backups.Archive) backups.Archive {
	if accounts := AccountsOf(c.History.Archives, database); len(accounts) > 0 {
		return accounts[0]
	}
	return backups.Archive{}
}

// partsToRehearse returns the databases and sets of files whose backups a host should test-restore. Those are the ones in its last backup
// that backup.sources still covers, and the configured ones without a backup yet. round contains the records of each host's last backup.
func partsToRehearse(sources []source.Source, host string, round []backups.Archive) (parts []source.Part) {
	for _, a := range round {
		if a.Node == host {
			parts = append(parts, *a.Source)
		}
	}
	return source.Present(sources, parts)
}

// judgeRehearsal gives the verdict of a test restore, with a row for each database or set of files.
// It records which backups were restored.
func judgeRehearsal(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	rows := [][]string{{"HOST", "WHAT", "RESULT", "BACKUP"}}
	byNode := rs.ByNode()
	var failed failures
	var writer noteWriter
	restored := 0

	for _, work := range p.Series {
		a, _ := archives.Recorded(c, work.Backup) // A series without a backup has a blocker.
		judge := judgeLoad
		if work.Part.Snapshot != nil {
			judge = judgeReading
		}

		result, why := judge(&v, c, p, work, byNode[work.Node])
		if why.isSet() {
			result = backups.Failed
			failed.add(work, why)
		} else {
			restored++
			res, _ := resultOf(work, byNode[work.Node])
			notes := append(a.Notes.Gaps(), readNotes(res)...)
			writer.write(&v, "Test of "+work.Part.Name()+" on "+work.Node+": ", notes)
			v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Restored: c.PlannedAt()})
		}

		rows = append(rows, []string{work.Node, work.Part.Name(), result, work.Backup})
	}

	if restored > 0 {
		v.Account.Result = fmt.Sprintf("%d of %s restored in a test", restored, prose.Count(len(p.Series), "backup"))
	}

	v.Account.Touched = []string{v.Account.Result, "No live data was touched"}
	failed.report(&v, "No test restore of")
	noteSweeps(&v, rs)
	v = withTable(v, rows, failed.details()+writer.details.String())
	return archives.WithTransfers(v, c, p, rs)
}

// judgeLoad returns what a test restore loaded from one backup file, such as "12 tables", or why it failed. If the file itself is at fault,
// the verdict records that backup as unrestorable, missing or altered. rs contains the results of the host that ran the test.
func judgeLoad(v *model.Verdict, c model.Cluster, _ model.Plan, work model.SeriesWork, rs model.Results) (string, blocker) {
	seen, why := outcomeOf(c, work, rs)
	a, _ := archives.Recorded(c, work.Backup) // A series without a backup has a blocker.
	if !why.isSet() {
		isRestored := seen["state"] == "restored" && seen["count"] != ""
		lostItsData := seen["count"] == "0" && !isEmpty(a)
		if !isRestored || lostItsData {
			why = blocker{why: "nothing was there after it was loaded"}
		}
	}

	res, _ := resultOf(work, rs)
	_, isBroken := readNotes(res).Of(source.Broken)
	if isBroken && work.Part.Database != "" {
		why.fix = model.Advise("Repair that in the live database, and take a new backup. To get the rest of this one, type %s.",
			c.Command(Restore.Name, a.Run, "--"+flagBeside, "--"+flagPartial))
	}

	problem := seen["problem"]
	isFaultOfHost := seen["full"] != "" || seen["container"] != ""
	isSpoiled := problem == backups.Missing || problem == backups.Altered
	isAboutRecordedFile := seen["why"] == a.Path && work.Node == a.Node
	switch {
	case res.Trouble != "": // A time limit says nothing about the file.
	case problem == problemLoad && !isFaultOfHost:
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, NotRestored: c.PlannedAt()})
	case isSpoiled && isAboutRecordedFile:
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Seen: problem})
	}

	return describeCounts(work.Part, seen), why
}
