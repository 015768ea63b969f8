package hostbackup

import (
	"fmt"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file finds the backup that a request names, and the host and the server that it goes to.

// AccountsOf returns up to two backups of a database server's accounts that a restore may load together with a database's dump. The first
// is the best one: that of the same run, or else the newest older one, or else the oldest newer one. If it has no good copy,
// the best one with such a copy follows.
func AccountsOf(recorded []backups.Archive, database backups.Archive) (accounts []backups.Archive) {
	var best, bestCopied *backups.Archive
	for i := range recorded {
		a := &recorded[i]
		if !hasAccountsFor(a, &database) {
			continue
		}

		beats := func(rival *backups.Archive) bool { return rival == nil || fitsBetter(*a, *rival, database) }
		if beats(best) {
			best = a
		}
		if len(a.GoodCopies()) > 0 && beats(bestCopied) {
			bestCopied = a
		}
	}

	if best != nil {
		accounts = append(accounts, *best)
	}
	if bestCopied != nil && bestCopied != best {
		accounts = append(accounts, *bestCopied)
	}
	return accounts
}

// hasAccountsFor reports whether a backup is a good one of the accounts of the server that a database's backup came from.
func hasAccountsFor(a, database *backups.Archive) bool {
	isOfSameHost := a.Node == database.Node && a.Cluster == database.Cluster && a.Node != archives.UnknownHost
	isOfAccounts := a.Source != nil && a.Source.Accounts
	if !isOfSameHost || !isOfAccounts {
		return false
	}

	isOfSameServer := a.Source.Kind == database.Source.Kind && a.Source.Includes(*database.Source)
	return isOfSameServer && database.Source.Database != "" && a.Good()
}

// fitsBetter reports whether the accounts in backup a fit a database's backup better than those in backup b.
// Those of the same run fit best, then older ones, and then newer ones. Within each group, the nearer in time is better.
func fitsBetter(a, b, database backups.Archive) bool {
	const (
		sameRun = iota
		older
		newer
	)
	rank := func(accounts backups.Archive) (group int, distance time.Duration) {
		switch age := database.Taken().Sub(accounts.Taken()); {
		case accounts.Of == database.Of:
			return sameRun, 0
		case age >= 0:
			return older, age
		default:
			return newer, -age
		}
	}

	groupA, distanceA := rank(a)
	groupB, distanceB := rank(b)
	if groupA != groupB {
		return groupA < groupB
	}
	return distanceA < distanceB
}

// namedBackup returns the backup that a request names by its ID, and the host that it goes to: the host of --node, or else its own.
// It refuses a file that didn't come from backup.sources. It also refuses an unusable backup, except for an undo, which doesn't load it.
func namedBackup(r model.Request, c model.Cluster) (a backups.Archive, host string, err error) {
	a, err = archives.Recorded(c, r.Arg(0))
	if err != nil {
		return backups.Archive{}, "", err
	}
	if !r.Has(flagUndo) {
		a, err = archives.Usable(c, a.Run)
		if err != nil {
			return backups.Archive{}, "", err
		}
	}

	if a.Source == nil {
		return backups.Archive{}, "", model.Refuse(model.Advise("Restore it with the command that it is meant for."),
			"`%s` has made backup %s, which is of no source", a.Operation, a.Run)
	}
	if name := r.Flag(archives.FlagOf); !archives.IsOf(a, name) {
		return backups.Archive{}, "", model.Refuse(archives.SeeBackups(c), "backup %s is of %s, not of %s", a.Run, a.File, name)
	}

	host, err = destinationOf(r, c, a)
	if err != nil {
		return backups.Archive{}, "", err
	}
	return a, host, nil
}

// destinationOf returns the host that a backup goes to: the host of a request's --node, or else the backup's own.
// It refuses the request if that host isn't in the cluster.
func destinationOf(r model.Request, c model.Cluster, a backups.Archive) (string, error) {
	if host := r.Flag(model.FlagNode); host != "" {
		return host, c.RequireNode(host)
	}

	if a.Cluster != c.Name || archives.HasLeft(c, a) {
		return "", model.Refuse(offerEachHost(r, c),
			"backup %s is from %s, which isn't a host of @%s", a.Run, archives.HostOf(c, a), c.Name)
	}
	return a.Node, nil
}

// transfersOf returns the transfer of a backup to a host, followed by the transfers of the accounts that may go with it.
// A restore with --beside loads no accounts.
func transfersOf(r model.Request, c model.Cluster, a backups.Archive, host string) archives.Transfers {
	needed := []backups.Archive{a}
	if !r.Has(flagBeside) {
		needed = append(needed, AccountsOf(c.History.Archives, a)...)
	}
	return archives.NewTransfers(c, host, needed...)
}

// inspectTarget returns the probes for the restore or rehearsal of one backup. They inspect the host that it goes to, and check that
// its files or its repository are available.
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
		transfers := transfersOf(r, c, a, host)
		accountTransfers := transfers[1:]
		for _, probe := range append(transfers.Probes(), accountTransfers.OriginProbes(c)...) {
			probes = append(probes, probe.Tolerated())
		}
	}

	return probes, nil
}

// target is the host and the server that one backup goes to.
type target struct {
	host
	backup backups.Archive
	server server
	part   source.Part // part is the backup's part on the chosen server.

	// planTransfers sets the remaining fields.
	file, accounts backups.Archive // These have their paths on the host. Without a backup of the accounts, that path is "".
	before, after  []model.Step    // These steps bring the files to the host, and remove them afterwards.
	copied         int64           // copied is the size of the copies that have to come to the host.
}

// findTarget returns the host and the database server on which a request's backup is restored or tested. rs contains the results of that
// host's inspection. If the backup can't go there, it stops the plan.
func findTarget(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) (*target, error) {
	a, hostName, err := namedBackup(r, c)
	if err != nil {
		return nil, err
	}

	h := readHost(c, hostName, rs)
	srv, why := h.serverFor(*a.Source, r.Flag(flagServer))
	if why.isSet() {
		p.Findings.StopAt(hostName, why.why, why.fix)
	}
	p.Facts = []model.Fact{{Key: "node", Name: "host", Value: hostName}}

	t := &target{host: h, backup: a, server: srv, part: *a.Source}
	t.part.Server = srv.Server
	return t, nil
}

// planTransfers plans how the backup's file comes to the host for a restore, and stops the plan if it can't. A database's dump comes with
// the best available backup of its server's accounts. It stores their paths on the host and the steps in t.
func (t *target) planTransfers(p *model.Plan, r model.Request, c model.Cluster, rs model.Results) {
	if a := t.backup; archives.HasSnapshot(a) { // restic brings the files.
		p.Facts = append(p.Facts, archives.Facts(a, c)...)
		p.Findings.Add(archives.WarnIfUnverified(a)...)
		warnOfForeignKeys(p, c, a, t.hostRun.host)
		if why := snapshotBlockerWithOffer(r, a, c, t.hostRun.host, rs); why.isSet() {
			p.Findings.StopAt(t.hostRun.host, why.why, why.fix)
		}
		return
	}

	candidates := transfersOf(r, c, t.backup, t.hostRun.host)
	transfers := archives.Transfers{candidates[0]}
	for _, accounts := range candidates[1:] {
		if accounts.IsAvailable(c, rs) {
			transfers = append(transfers, accounts)
			break
		}
	}

	var paths []string
	paths, t.before, t.after = transfers.Provide(p, c, rs)
	t.file = t.backup
	t.file.Path = paths[0]

	accountsNoun := t.part.Kind.Traits().Account + "s"
	needsAccounts := t.part.Database != "" && !r.Has(flagBeside) && t.server.hasAccounts()
	switch {
	case len(transfers) > 1:
		t.accounts = transfers[1].Archive
		t.accounts.Path = paths[1]
		p.Facts = append(p.Facts, model.Fact{Key: "accounts", Name: "accounts from backup", Value: t.accounts.Run})
		// The accounts are from another backup run than the dump.
		if t.accounts.Of != t.backup.Of {
			p.Findings.Add(model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{"other-accounts"},
				Text: "The " + accountsNoun + " of that backup are missing, so those of " + c.FormatTime(t.accounts.Taken()) +
					" take their place"})
		}
	case needsAccounts:
		p.Findings.Warn("The server's "+accountsNoun+" have no backup within reach, so those that the database needs must exist",
			model.Advice{})
	}

	for _, step := range t.before {
		// This step uploads a file to the host.
		if step.Load != nil {
			t.copied += step.Load.Size
		}
	}

	t.requireSpace(p, "a copy in the login user's home", t.copied, t.homeSpace)
}

// findingSpace is the key of the findings about too little free space.
const findingSpace = "free-space"

// requireSpace stops a plan if something needs more bytes on the host than are free. what names it in the message.
func (h host) requireSpace(p *model.Plan, what string, needed, free int64) {
	if needed > free {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingSpace, Volatile: true, Fix: makeSpace,
			Text: fmt.Sprintf("%s has room for %s, and %s needs %s", h.host, prose.Size(free), what, prose.Size(needed))})
	}
}

// unpackedSize returns how many bytes a backup takes when it is restored. Version 1.3.0 counted the holes of sparse files too,
// so the recorded size of an archive of gzip is limited to what its file can unpack to, plus a block for each file.
func unpackedSize(a backups.Archive) int64 {
	const (
		maxGzipRatio = 1100
		blockSize    = 4096
	)
	if archives.SnapshotOf(a) != nil {
		return a.Unpacked
	}

	blocks := prose.ParseBytes(a.Files) * blockSize
	exceedsPossibleSize := a.Unpacked/maxGzipRatio > a.Size+blocks/maxGzipRatio
	isArchiveOfGzip := !a.Source.Kind.HasServers() && source.CompressionOf(a.Path) == source.Gzip
	if isArchiveOfGzip && exceedsPossibleSize {
		return a.Size*maxGzipRatio + blocks
	}
	return max(a.Unpacked, a.Size)
}

// isStopped reports whether any of a plan's findings stops it.
func isStopped(p model.Plan) bool {
	_, stopped := p.Stopped()
	return stopped
}
