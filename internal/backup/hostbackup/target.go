package hostbackup

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file finds the backup that a request names, and the host and the server that it goes to.

// AccountsOf returns the backups of the accounts that may go with a database, the better one first. That is the one of the same
// run, or else the newest older one, or else the oldest newer one. If it has no copy, the best one with a copy follows.
func AccountsOf(all []backups.Archive, database backups.Archive) (found []backups.Archive) {
	rank := func(a backups.Archive) (int, time.Duration) {
		switch distance := database.Taken().Sub(a.Taken()); {
		case a.Of == database.Of:
			return 0, 0
		case distance >= 0:
			return 1, distance
		default:
			return 2, -distance
		}
	}

	isBetter := func(a, b backups.Archive) bool {
		groupA, distanceA := rank(a)
		groupB, distanceB := rank(b)
		return cmp.Or(cmp.Compare(groupA, groupB), cmp.Compare(distanceA, distanceB)) < 0
	}

	var best, copied *backups.Archive
	for i := range all {
		a := &all[i]
		isOfServer := a.Node == database.Node && a.Cluster == database.Cluster && a.Source != nil && a.Source.Accounts &&
			a.Source.Kind == database.Source.Kind && a.Source.Includes(*database.Source)
		if !isOfServer || a.Node == archives.UnknownHost || database.Source.Database == "" || !a.Good() {
			continue
		}
		if best == nil || isBetter(*a, *best) {
			best = a
		}
		if len(a.GoodCopies()) > 0 && (copied == nil || isBetter(*a, *copied)) {
			copied = a
		}
	}

	for _, a := range slices.Compact([]*backups.Archive{best, copied}) {
		if a != nil {
			found = append(found, *a)
		}
	}

	return found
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

// transfersOf returns the supply of a backup to a host, followed by the backups of the accounts that may go with it.
func transfersOf(r model.Request, c model.Cluster, a backups.Archive, host string) archives.Transfers {
	if r.Has(flagBeside) {
		return archives.NewTransfers(c, host, a)
	}
	return archives.NewTransfers(c, host, append([]backups.Archive{a}, AccountsOf(c.History.Archives, a)...)...)
}

func inspectTarget(r model.Request, c model.Cluster) ([]model.Step, error) {
	a, host, err := namedBackup(r, c)
	if err != nil {
		return nil, err
	}

	probes := []model.Step{newHostRun(c, host).inspect(scopesFor(*a.Source, r.Flag(flagServer)), a.Source.Database)}
	if archives.HasSnapshot(a) {
		return append(probes, probesOfRepository(c, host, a)...), nil
	}

	if !r.Has(flagUndo) {
		needed := transfersOf(r, c, a, host)
		for _, probe := range append(needed.Probes(), needed[1:].OriginProbes(c)...) {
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

// findTarget reads the results of inspectTarget. If the backup can't go there, it stops the plan.
func findTarget(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) (*target, error) {
	a, name, err := namedBackup(r, c)
	if err != nil {
		return nil, err
	}

	t := &target{host: readHost(c, name, rs), backup: a, part: *a.Source}
	var why blocker
	if t.server, why = t.serverFor(t.part, r.Flag(flagServer)); why.isSet() {
		p.Findings.StopAt(name, why.why, why.fix)
	}

	t.part.Server = t.server.Server
	p.Facts = []model.Fact{{Key: "node", Name: "host", Value: name}}
	return t, nil
}

// planTransfers plans how the files come to the host. Of the accounts, it takes the best backup that can come.
func (t *target) planTransfers(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) {
	if a := t.backup; archives.HasSnapshot(a) { // restic brings the files.
		p.Facts = append(p.Facts, archives.Facts(a, c)...)
		p.Findings.Add(archives.WarnIfUnverified(a)...)
		if why := snapshotBlockerWithOffer(r, a, c, t.hostRun.host, rs); why.isSet() {
			p.Findings.StopAt(t.hostRun.host, why.why, why.fix)
		}
		return
	}

	needed := transfersOf(r, c, t.backup, t.hostRun.host)
	if i := slices.IndexFunc(needed[1:], func(one archives.Delivery) bool { return one.CanCome(c, rs) }); i >= 0 {
		needed = archives.Transfers{needed[0], needed[1+i]}
	} else {
		needed = needed[:1]
	}

	var paths []string
	paths, t.before, t.after = needed.Provide(p, c, rs)
	t.file = t.backup
	t.file.Path = paths[0]
	accounts := t.part.Kind.Traits().Account + "s"

	switch {
	case len(needed) > 1:
		t.accounts = needed[1].Archive
		t.accounts.Path = paths[1]
		p.Facts = append(p.Facts, model.Fact{Key: "accounts", Name: "accounts from backup", Value: t.accounts.Run})
		if t.accounts.Of != t.backup.Of {
			p.Findings.Add(model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{"other-accounts"},
				Text: "The " + accounts + " of that backup are missing, so those of " + c.FormatTime(t.accounts.Taken()) + " take their place"})
		}
	case t.part.Database != "" && !r.Has(flagBeside) && t.server.hasAccounts():
		p.Findings.Warn("The server's "+accounts+" have no backup within reach, so those that the database needs must exist", model.Advice{})
	}

	for _, s := range t.before {
		if s.Load != nil {
			t.copied += s.Load.Size
		}
	}

	t.requireSpace(p, "a copy in the login user's home", t.copied, t.homeSpace)
}

// findingSpace is the key of the findings about too little room.
const findingSpace = "free-space"

func (t *target) requireSpace(p *model.Plan, what string, needed, space int64) {
	if needed > space {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingSpace, Volatile: true, Fix: makeSpace,
			Text: fmt.Sprintf("%s has room for %s, and %s needs %s", t.hostRun.host, prose.Size(space), what, prose.Size(needed))})
	}
}

// unpackedSize returns how many bytes a backup takes when it is restored. 1.3.0 has recorded the holes of sparse files too, so an
// archive is limited to what gzip can make of its size.
func unpackedSize(a backups.Archive) int64 {
	const bestRatio, block = 1100, 4096
	if archives.SnapshotOf(a) != nil {
		return a.Unpacked
	}
	if files := prose.ParseBytes(a.Files); !a.Source.Kind.HasServers() && a.Unpacked/bestRatio > a.Size+files*block/bestRatio {
		return a.Size*bestRatio + files*block
	}
	return max(a.Unpacked, a.Size)
}

func isStopped(p model.Plan) bool {
	_, stopped := p.Stopped()
	return stopped
}
