package hostbackup

import (
	"cmp"
	"fmt"
	"time"

	"alsbot/backups"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/prose"
)

// This file finds the backup that a request names, and the host and the server that it goes to.

const flagServer = "server"

var serverFlag = model.Flag{Name: flagServer, Kind: model.KindName, Label: "PostgreSQL cluster",
	Help: "the PostgreSQL cluster, such as 15-main; default: the backup's own, or the only one"}

// AccountsOf returns the backup of the accounts that go with a database: that of the same run, or else the nearest in time.
func AccountsOf(all []backups.Archive, database backups.Archive) (found backups.Archive, ok bool) {
	distance := func(a backups.Archive) time.Duration { return a.Taken().Sub(database.Taken()).Abs() }
	for i := range all {
		a := &all[i]
		isOfServer := a.Node == database.Node && a.Cluster == database.Cluster && a.Source != nil && a.Source.Accounts &&
			a.Source.Includes(*database.Source)
		if isOfServer && database.Source.Database != "" && a.Good() && (!ok || distance(*a) < distance(found)) {
			found, ok = *a, true
		}
	}
	return found, ok
}

// namedBackup returns the backup that a request names by its ID, and the host that it goes to.
func namedBackup(r model.Request, c model.Cluster) (a backups.Archive, host string, err error) {
	if a, err = archives.Recorded(c, r.Arg(0)); err == nil && !r.Has(flagUndo) {
		a, err = archives.Usable(c, a.Run)
	}
	host = r.Flag(model.FlagNode)
	switch {
	case err != nil:
	case a.Source == nil:
		err = model.Refuse(model.Advise("Restore it with the command that it is meant for."), "`%s` has made backup %s, which is of no source",
			a.Operation, a.Run)
	case !archives.IsOf(a, r.Flag(archives.FlagOf)):
		err = model.Refuse(archives.SeeBackups(c), "backup %s is of %s, not of %s", a.Run, a.File, r.Flag(archives.FlagOf))
	case host != "":
		err = c.RequireNode(host)
	case a.Cluster != c.Name || archives.HasLeft(c, a):
		err = model.Refuse(model.Advise("Choose a host with --node: %s.", prose.List(c.NodeNames())),
			"backup %s is from %s, which isn't a host of @%s", a.Run, archives.HostOf(c, a), c.Name)
	}
	return a, cmp.Or(host, a.Node), err
}

// supplyOf returns the supply of a backup and its accounts to a host.
func supplyOf(c model.Cluster, a backups.Archive, host string) archives.Supply {
	if accounts, ok := AccountsOf(c.History.Archives, a); ok {
		return archives.NewSupply(c, host, a, accounts)
	}
	return archives.NewSupply(c, host, a)
}

func lookAtTarget(r model.Request, c model.Cluster) ([]model.Step, error) {
	a, host, err := namedBackup(r, c)
	if err != nil {
		return nil, err
	}
	probes := []model.Step{siteOf(c, host).look(string(a.Source.Kind))}
	if !r.Has(flagUndo) {
		for _, probe := range supplyOf(c, a, host).Probes() {
			probes = append(probes, probe.Tolerated())
		}
	}
	return probes, nil
}

// target is where one backup goes.
type target struct {
	host
	backup backups.Archive
	server server
	part   source.Part // part is the backup's part on the chosen server.

	// The method supply sets the remaining fields.
	file, accounts backups.Archive // These have the paths on the host. Without a backup of the accounts, that path is "".
	before, after  []model.Step
	copied         int64 // copied is the size of the copies that have to come to the host.
}

// findTarget reads the results of lookAtTarget. If the backup can't go there, it stops the plan.
func findTarget(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) (*target, error) {
	a, name, err := namedBackup(r, c)
	if err != nil {
		return nil, err
	}
	t := &target{host: readHost(c, name, rs), backup: a, part: *a.Source}
	var why obstacle
	if t.server, why = t.serverFor(t.part, r.Flag(flagServer)); why.isSet() {
		p.Findings.StopAt(name, why.why, why.fix)
	}
	t.part.Server = t.server.Server
	p.Facts = []model.Fact{{Key: "node", Name: "host", Value: name}}
	return t, nil
}

// supply plans how the files come to the host.
func (t *target) supply(p *model.Plan, c model.Cluster, rs model.Results) {
	needed := supplyOf(c, t.backup, t.site.host)
	var paths []string
	paths, t.before, t.after = needed.Provide(p, c, rs)
	t.file = t.backup
	t.file.Path = paths[0]
	if len(needed) > 1 {
		t.accounts = needed[1].Archive
		t.accounts.Path = paths[1]
		p.Facts = append(p.Facts, model.Fact{Key: "accounts", Name: "accounts from backup", Value: t.accounts.Run})
	} else if t.part.Database != "" {
		p.Findings.Warn("The server's accounts have no backup, so those that the database needs must exist", model.Advice{})
	}
	for _, s := range t.before {
		if s.Load != nil {
			t.copied += s.Load.Size
		}
	}
	t.requireRoom(p, "a copy in the login user's home", t.copied, t.homeRoom)
}

func (t *target) requireRoom(p *model.Plan, what string, needed, room int64) {
	if needed > room {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: "free-space", Volatile: true, Fix: makeRoom,
			Text: fmt.Sprintf("%s has room for %s, and %s needs %s", t.site.host, prose.Size(room), what, prose.Size(needed))})
	}
}

// unpackedSize returns how many bytes a backup takes when it is restored.
func unpackedSize(a backups.Archive) int64 { return max(a.Unpacked, a.Size) }

func isStopped(p model.Plan) bool {
	_, stopped := p.Stopped()
	return stopped
}
