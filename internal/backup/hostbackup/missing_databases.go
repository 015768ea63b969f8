package hostbackup

import (
	"cmp"
	"slices"
	"strconv"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file plans the databases of `restore --missing`, and brings the dumps for `--replace` too.

// databaseLoad is a dump that the plan loads into a database. entry is its index among the plan's series.
type databaseLoad struct {
	entry          int
	part           source.Part
	backup         backups.Archive
	dump, accounts string // These are paths on the host. Without a backup of the accounts, accounts is "".
}

// planDatabases returns the steps that load the databases which are absent or have no tables, and their clean-up.
func (rp *restorePlan) planDatabases() (steps, cleanup []model.Step) {
	var requested []databaseLoad
	isHandled := map[string]bool{}
	for _, a := range rp.databases {
		if part, isMissing := rp.missingDatabase(a, isHandled); isMissing {
			requested = append(requested, databaseLoad{part: part, backup: a})
		}
	}

	loads, steps, transferCleanup := rp.bringDumps(requested)
	for _, load := range loads {
		id := stepOfEntry(load.entry, "load "+load.part.Name())
		database := load.part.Database
		step := rp.host.act(id, restore, load.part, "", "fill", load.dump, load.accounts,
			keptName(database, rp.cluster.Run), besideName(database, rp.cluster.Run)).Tolerated()
		step.Harmless = false
		steps = append(steps, step)
	}

	return steps, append(rp.cleanServers(loads), transferCleanup...)
}

// bringDumps plans how the dumps that a restore wants to load come to the host, each with a backup of its server's accounts if there is
// one. It records each database in the plan, as refused if its dump is out of reach. It returns the other loads with their paths on the
// host, the steps that transfer the files, and the steps that remove them afterwards.
func (rp *restorePlan) bringDumps(requested []databaseLoad) (loads []databaseLoad, before, after []model.Step) {
	available := map[string]archives.Delivery{}
	for _, delivery := range rp.transfers(rp.cluster) {
		if delivery.IsAvailable(rp.cluster, rp.results) {
			available[delivery.Archive.Run] = delivery
		}
	}

	// Until the transfers are planned, a load contains the IDs of its backups in the place of their paths.
	var neededIDs []string
	for _, load := range requested {
		if _, isAvailable := available[load.backup.Run]; !isAvailable {
			rp.refuse(load.part, blocker{"its backup " + load.backup.Run + " is gone, and has no copy", archives.SeeBackups(rp.cluster)})
			continue
		}

		load.entry = rp.add(load.part, load.backup)
		load.dump = load.backup.Run
		neededIDs = append(neededIDs, load.dump)
		for _, accounts := range AccountsOf(rp.cluster.History.Archives, load.backup) {
			if _, isAvailable := available[accounts.Run]; isAvailable && load.accounts == "" {
				load.accounts = accounts.Run
				neededIDs = append(neededIDs, load.accounts)
			}
		}
		loads = append(loads, load)
	}
	if len(loads) == 0 {
		return nil, nil, nil
	}

	neededIDs = prose.Unique(neededIDs)
	var transfers archives.Transfers
	for _, id := range neededIDs {
		transfers = append(transfers, available[id])
	}
	paths, before, after := rp.provide(transfers)

	pathOf := map[string]string{}
	for i, id := range neededIDs {
		pathOf[id] = paths[i]
	}
	for i, load := range loads {
		loads[i].dump, loads[i].accounts = pathOf[load.dump], pathOf[load.accounts]
	}
	return loads, before, after
}

// cleanServers returns the steps that remove what a restore may leave in the database servers into which it loads dumps.
// Each server is cleaned once, after the restore's programs in its container were ended.
func (rp *restorePlan) cleanServers(loads []databaseLoad) []model.Step {
	var servers []source.Part
	var cleanups []model.Step
	for _, load := range loads {
		isSameServer := func(other source.Part) bool { return other.Kind == load.part.Kind && other.Server == load.part.Server }
		if slices.ContainsFunc(servers, isSameServer) {
			continue
		}

		servers = append(servers, load.part)
		id := stepSweep.For(string(load.part.Kind)+" "+load.part.Server, "")
		cleanups = append(cleanups, rp.host.act(id, restore, load.part, "", "clean").AsCleanup().Tolerated())
	}

	return append(rp.host.releases(servers...), cleanups...)
}

// provide plans some transfers of dumps to the host. It returns the path of each dump there, the steps that transfer the files, and
// the steps that remove them afterwards. For --missing, a transfer that fails costs only its own database.
func (rp *restorePlan) provide(transfers archives.Transfers) (paths []string, before, after []model.Step) {
	var transferPlan model.Plan
	paths, before, after = transfers.Provide(&transferPlan, rp.cluster, rp.results)
	rp.plan.Findings.Add(transferPlan.Findings...)

	var copiedBytes int64
	for i, step := range before {
		// This step uploads a file to the host.
		if step.Load != nil {
			before[i].Tolerate = !rp.isReplacing
			copiedBytes += step.Load.Size
		}
	}

	rp.host.requireSpace(&rp.plan, "the copies of the dumps in the login user's home", copiedBytes, rp.host.homeSpace)
	return paths, before, after
}

// missingDatabase returns the database that a dump would become on the host, and whether `restore --missing` should load it now. If not,
// the plan records why, unless a newer dump already covers that database. isHandled contains the names of the databases that are covered,
// and the function adds this one.
func (rp *restorePlan) missingDatabase(a backups.Archive, isHandled map[string]bool) (part source.Part, isMissing bool) {
	part = *a.Source
	stackServers := rp.projects[part.Stack].Servers
	i := slices.IndexFunc(stackServers, func(s source.StackServer) bool { return s.Container == part.Container() })
	// The database's server is a container of a Compose stack.
	if i >= 0 {
		service := stackServers[i].Service
		ctr, exists := rp.host.facts.containerOf(part.Stack, service, part.Container())
		dockerRuns := rp.targets.dockerRoot != ""
		if dockerRuns && ctr.status != containerRunning {
			rp.awaitContainer(part, service, exists)
			return part, false
		}
		part.Server = source.ServerIn(cmp.Or(ctr.name, part.Container())) // The container may have a new name.
	}

	srv, why := rp.host.serverFor(part, "")
	if !why.isSet() {
		part.Server, why = srv.Server, srv.blocker
	}

	if isHandled[part.Name()] {
		return part, false
	}
	isHandled[part.Name()] = true

	if why.isSet() {
		rp.refuse(part, why)
		return part, false
	}
	return part, rp.shouldLoad(a, part, srv)
}

// shouldLoad reports whether a dump can become a database on a running server without overwriting anything.
// If not, it records in the plan that the database is already there, or why it can't be loaded.
func (rp *restorePlan) shouldLoad(a backups.Archive, part source.Part, srv server) bool {
	tables, isCounted := srv.tables[part.Database]
	rows := srv.rows[part.Database]
	exists := slices.Contains(srv.databases, part.Database)
	needsSuperuser := !exists || part.Kind == source.PostgreSQL
	restoreAlone := model.Advise("To see what can be done, type %s.", rp.cluster.Command("restore", a.Run))

	switch {
	case exists && !isCounted:
		rp.refuse(part, blocker{"its tables couldn't be counted", restoreAlone})
	// The script reports a negative count for a half-loaded database.
	case tables < 0:
		rp.refuse(part, blocker{"an earlier load has broken off, and left the table alsbot_unfinished",
			model.Advise("If nobody has used that database since, drop all its tables. Otherwise drop only that one.")})
	case tables > 0 && rows.lacksMostOf(leastRows(a), a.Taken()):
		rp.refuse(part, rp.tooFewRows(a, rows))
	case tables > 0:
		rp.skipPresent(part)
	case srv.isReplica():
		rp.refuse(part, blocker{"its server is a replica", restoreAlone})
	case srv.login.isLimited && needsSuperuser:
		rp.refuse(part, blocker{srv.lackOfRights(), givePassword(part)})
	case unpackedSize(a) > srv.space:
		rp.refuse(part, problems["room"])
	default:
		return true
	}
	return false
}

// tooFewRows says why `restore --missing` leaves a live database alone that was created after its backup, and lacks most of that backup's
// rows. An application may have set it up anew. The advice names the commands that replace it.
func (rp *restorePlan) tooFewRows(a backups.Archive, live rowCount) blocker {
	saved := "the backup has " + strconv.FormatInt(leastRows(a), 10)
	switch {
	case a.Rows == nil:
		saved = "the backup has " + prose.Size(a.Size)
	case *a.Rows >= source.MaxCounted:
		saved += " or more"
	}

	replaceDatabase := model.Advise("To replace that database, type %s.", rp.cluster.Command("restore", a.Run))
	return blocker{"it was created after its backup, and has " + prose.Count(int(live.rows), "row") + " where " + saved,
		replaceDatabase.And(rp.offerWholeStack(a.Source.Stack))}
}
