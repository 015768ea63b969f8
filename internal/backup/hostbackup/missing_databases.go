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

// load is a dump on its way into a database. entry is its index among the plan's series.
type load struct {
	entry          int
	part           source.Part
	backup         backups.Archive
	dump, accounts string // These are paths on the host. Without a backup of the accounts, that path is "".
}

// planDatabases returns the steps that load the databases which are absent or have no tables, and their clean-up.
func (rp *restorePlan) planDatabases() (steps, after []model.Step) {
	var loads []load
	isTaken := map[string]bool{}
	for _, a := range rp.databases {
		if part, isMissing := rp.lackedDatabase(a, isTaken); isMissing {
			loads = append(loads, load{part: part, backup: a})
		}
	}

	loads, steps, after = rp.bringDumps(loads)
	for _, one := range loads {
		name := one.part.Database
		step := rp.host.act(stepOfEntry(one.entry, "load "+one.part.Name()), restore, one.part, "", "fill", one.dump, one.accounts,
			keptName(name, rp.cluster.Run), besideName(name, rp.cluster.Run)).Tolerated()
		step.Harmless = false
		steps = append(steps, step)
	}
	return steps, append(rp.cleanServers(loads), after...)
}

// bringDumps returns those of some loads whose dumps can come to the host, and the steps that go before and after their work.
// It refuses the others.
func (rp *restorePlan) bringDumps(requested []load) (loads []load, before, after []model.Step) {
	available := map[string]archives.Delivery{}
	for _, delivery := range rp.transfers(rp.cluster) {
		if delivery.CanCome(rp.cluster, rp.results) {
			available[delivery.Archive.Run] = delivery
		}
	}

	// Until the supply is planned, a load has the IDs of its backups in the place of their paths.
	var needed []string
	for _, one := range requested {
		if _, canCome := available[one.backup.Run]; !canCome {
			rp.refuse(one.part, blocker{"its backup " + one.backup.Run + " is gone, and has no copy", archives.SeeBackups(rp.cluster)})
			continue
		}

		one.entry, one.dump = rp.add(one.part, one.backup), one.backup.Run
		needed = append(needed, one.dump)
		for _, accounts := range AccountsOf(rp.cluster.History.Archives, one.backup) {
			if _, canCome := available[accounts.Run]; canCome && one.accounts == "" {
				one.accounts = accounts.Run
				needed = append(needed, one.accounts)
			}
		}
		loads = append(loads, one)
	}
	if len(loads) == 0 {
		return nil, nil, nil
	}

	needed = prose.Unique(needed)
	var transfers archives.Transfers
	for _, id := range needed {
		transfers = append(transfers, available[id])
	}
	paths, before, after := rp.provide(transfers)

	pathOf := map[string]string{}
	for i, id := range needed {
		pathOf[id] = paths[i]
	}
	for i, one := range loads {
		loads[i].dump, loads[i].accounts = pathOf[one.dump], pathOf[one.accounts]
	}
	return loads, before, after
}

// cleanServers returns the steps that remove what some loads may leave in their servers.
func (rp *restorePlan) cleanServers(loads []load) []model.Step {
	var parts []source.Part
	var cleans []model.Step
	for _, one := range loads {
		isOfServer := func(other source.Part) bool { return other.Kind == one.part.Kind && other.Server == one.part.Server }
		if !slices.ContainsFunc(parts, isOfServer) {
			parts = append(parts, one.part)
			id := stepSweep.For(string(one.part.Kind)+" "+one.part.Server, "")
			cleans = append(cleans, rp.host.act(id, restore, one.part, "", "clean").AsCleanup().Tolerated())
		}
	}

	return append(rp.host.releases(parts...), cleans...)
}

// provide plans how some dumps come to the host. For --missing, a copy that doesn't arrive costs only its own database.
func (rp *restorePlan) provide(needed archives.Transfers) (paths []string, before, after []model.Step) {
	var provided model.Plan
	paths, before, after = needed.Provide(&provided, rp.cluster, rp.results)
	rp.plan.Findings.Add(provided.Findings...)
	var copied int64
	for i, s := range before {
		if s.Load != nil {
			before[i].Tolerate = !rp.isReplacing
			copied += s.Load.Size
		}
	}

	(&target{host: rp.host}).requireSpace(&rp.plan, "the copies of the dumps in the login user's home", copied, rp.host.homeSpace)
	return paths, before, after
}

// lackedDatabase returns the database that a dump becomes, and whether to load it now. Otherwise it notes why not.
// isTaken has the databases that newer series have.
func (rp *restorePlan) lackedDatabase(a backups.Archive, isTaken map[string]bool) (part source.Part, isMissing bool) {
	part = *a.Source
	servers := rp.projects[part.Stack].Servers
	if i := slices.IndexFunc(servers, func(s source.StackServer) bool { return s.Container == part.Container() }); i >= 0 {
		c, exists := rp.host.facts.containerOf(part.Stack, servers[i].Service, part.Container())
		if c.status != containerRunning && rp.targets.dockerRoot != "" {
			rp.await(part, servers[i].Service, exists)
			return part, false
		}
		part.Server = source.ServerIn(cmp.Or(c.name, part.Container()))
	}

	s, why := rp.host.serverFor(part, "")
	if !why.isSet() {
		part.Server, why = s.Server, s.blocker
	}

	tables, isCounted := s.tables[part.Database]
	exists := slices.Contains(s.databases, part.Database)
	byItself := model.Advise("To see what can be done, type %s.", rp.cluster.Command("restore", a.Run))
	wasTaken := isTaken[part.Name()]
	isTaken[part.Name()] = true

	switch {
	case wasTaken:
	case why.isSet():
		rp.refuse(part, why)
	case exists && !isCounted:
		rp.refuse(part, blocker{"its tables couldn't be counted", byItself})
	case tables < 0:
		rp.refuse(part, blocker{"an earlier load has broken off, and left the table alsbot_unfinished",
			model.Advise("If nobody has used that database since, drop all its tables. Otherwise drop only that one.")})
	case tables > 0 && s.rows[part.Database].lacksMostOf(leastRows(a), a.Taken()):
		rp.refuse(part, rp.hasTooFewRows(a, s.rows[part.Database]))
	case tables > 0:
		rp.skipPresent(part)
	case s.isReplica():
		rp.refuse(part, blocker{"its server is a replica", byItself})
	case s.login.isLimited && (!exists || part.Kind == source.PostgreSQL):
		rp.refuse(part, blocker{s.lackOfRights(), givePassword(part)})
	case unpackedSize(a) > s.space:
		rp.refuse(part, problems["room"])
	default:
		return part, true
	}
	return part, false
}

// hasTooFewRows is the obstacle of a database that was created after its backup, and lacks most of that backup's rows.
func (rp *restorePlan) hasTooFewRows(a backups.Archive, live rowCount) blocker {
	saved := "the backup has " + strconv.FormatInt(leastRows(a), 10)
	switch {
	case a.Rows == nil:
		saved = "the backup has " + prose.Size(a.Size)
	case *a.Rows >= source.MaxCounted:
		saved += " or more"
	}
	return blocker{"it was created after its backup, and has " + prose.Count(int(live.rows), "row") + " where " + saved,
		model.Advise("To replace that database, type %s.", rp.cluster.Command("restore", a.Run)).And(rp.offerWholeStack(a.Source.Stack))}
}
