package hostbackup

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"alsbot/backups"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/prose"
)

// A restore has two steps. The first loads the backup beside the live data, and may take hours. The second switches the two.

const flagUndo = "undo"

// Restore is `restore` on plain hosts.
var Restore = model.Operation{
	Name: archives.RestoreSource, Alias: "restore", Also: "recover", Family: archives.Family, Effect: model.FixedEffect(model.Destroy),
	Purpose: model.RestoresBackup,
	Kinds:   model.OnHosts, NeedsSources: true, Archives: true, AnyCluster: true,
	Summary: "restore one database, or unpack the paths of one source",
	Listing: model.Listing{Topic: model.TopicBackup, Rank: 35, Text: "on a host"},
	Detail: "The backup goes to the host that made it, unless --node names another. If its file isn't there, alsbot brings a copy.\n" +
		"A database is loaded under another name first. Then it gets the live name, and the old database stays as " +
		"`NAME_before_alsbot_RUN`. Open connections end at that moment.\n" +
		"Missing roles or users are created. Existing ones keep their passwords.\n" +
		"Paths are unpacked into a new directory, and never over live files.\n" +
		"`latest` is the last verified backup. If there are several series, alsbot lists them, and you choose.",
	Proof:   "the file has its recorded SHA-256 and loads without an error, and the data is in its place afterwards.",
	Example: "backups restore k3v9t2m7xq @web",
	Asks:    "{what}",
	Params:  archives.IDParam,
	Flags: []model.Flag{
		{Name: model.FlagNode, Kind: model.KindHost, Help: "the host that gets the data; default: the backup's own"},
		{Name: archives.FlagOf, Kind: model.KindName, Label: "Database or directory", Help: "with `latest`, the database or directory"},
		serverFlag,
		{Name: flagUndo, Kind: model.KindRun, Label: "Restore to undo", Help: "put back the database that this run has replaced with the backup"},
	},
	Checks: lookAtTarget,
	Plan:   planRestore,
	Judge:  judgeRestore,

	ChooseLatest: chooseLatest,
}

var (
	stepLoad   = model.StepID{Key: "source-load", Label: "load the backup beside the live data"}
	stepSwitch = model.StepID{Key: "source-switch", Label: "put the data in its place"}
	probeCount = model.StepID{Key: "source-count", Label: "count what is there"}
)

// These facts name the database that has the old data, and the directory with the unpacked files.
const (
	factKept = "kept"
	factInto = "into"
)

// chooseLatest replaces `latest` by the last good backup of the only series with data. Accounts come with their databases.
func chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	all := slices.DeleteFunc(archives.NewestGood(c), func(a backups.Archive) bool {
		return a.Source == nil || a.Source.Accounts || isEmpty(a) || !archives.IsOf(a, r.Flag(archives.FlagOf))
	})
	all = archives.PreferHost(c, all, r.Flag(model.FlagNode))
	switch err := c.RequireNode(r.Flag(model.FlagNode)); {
	case err != nil:
		return r, err
	case len(all) == 0:
		return r, model.Refuse(archives.SeeBackups(c), "@%s has no verified backup of %s", c.Name, cmp.Or(r.Flag(archives.FlagOf), "a source"))
	case len(all) > 1:
		slices.SortFunc(all, func(a, b backups.Archive) int {
			return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.File, b.File))
		})
		return r, model.Refuse(model.Advise("Write an ID in the place of latest: %s.", archives.Choices(all)).NeedingOtherWords(),
			"`latest` fits %d series, and a restore takes one", len(all))
	}
	r.Args = []string{all[0].Run}
	return r, nil
}

// keptMark stands between the name of a database and the ID of the run that has replaced it.
const keptMark = "_before_alsbot_"

// keptName returns the name under which a run keeps the database that it replaces.
func keptName(database, run string) string {
	const longest = 63 // PostgreSQL takes so many bytes.
	suffix := keptMark + run
	if room := max(longest-len(suffix), 8); len(database) > room {
		database = strings.ToValidUTF8(database[:room-8], "") + model.DigestOf(database)[:8]
	}
	return database + suffix
}

func planRestore(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Destroy)
	t, err := findTarget(&p, r, c, rs)
	if err != nil || isStopped(p) {
		return p, err
	}
	if why := t.server.obstacle; why.isSet() {
		p.Findings.Stop("On "+t.site.host+", "+why.why, why.fix)
		return p, nil
	}
	p.Series = []model.SeriesWork{{Node: t.site.host, Part: t.part, Backup: t.backup.Run}}
	t.brief(&p, r, c)
	place := t.part
	if place.Kind == source.Paths { // paths.sh takes the new directory where the others take a database.
		place.Database = p.FactByKey(factInto).Value
	}
	from := "alsbot_loading_" + c.Run
	var load []model.Step
	if r.Has(flagUndo) {
		from = keptName(t.part.Database, r.Flag(flagUndo))
		if !slices.Contains(t.server.databases, from) {
			return p, model.Refuse(model.Advise("That restore is already undone, or has replaced nothing, or its old database was dropped."),
				"%s has no database that run %s has kept of %s", t.site.host, r.Flag(flagUndo), t.part.Name())
		}
	} else {
		t.supply(&p, c, rs)
		t.requireRoom(&p, "the restore", t.needed(), t.server.room)
		load = []model.Step{t.act(stepLoad, "restore", place, "load", t.file.Path, t.accounts.Path)}
	}
	swap := t.act(stepSwitch, "restore", place, "switch", from, keptName(t.part.Database, c.Run))
	swap.Harmless = t.part.Kind == source.Paths
	swap.Finishes = !swap.Harmless
	clean := t.act(stepSweep, "restore", place, "clean").AsCleanup().Tolerated()
	p.Steps = slices.Concat(t.before, []model.Step{t.prepare()}, load, []model.Step{swap, clean}, t.after)
	p.Verify = []model.Step{t.look(string(t.part.Kind)),
		probeCount.Probe(t.site.host, t.act(probeCount, "restore", place, "count").Argv).WithLimit(model.ReadLimit)}
	return p, nil
}

// needed returns the room that a restore needs. A database also writes a log, and a copy may be on the same disk.
func (t *target) needed() int64 {
	const usualLog = 1 << 30
	size := unpackedSize(t.backup)
	if t.part.Database != "" {
		size = prose.AddSizes(size, min(size, usualLog))
	}
	return prose.AddSizes(size, t.copied)
}

// brief tells approvers what comes from where, what it replaces, and where that stays.
func (t *target) brief(p *model.Plan, r model.Request, c model.Cluster) {
	a := t.backup
	where := t.part.Name() + " on " + t.site.host + " of @" + c.Name
	origin := archives.HostOf(c, a) + "'s backup of " + c.FormatTime(a.Taken())
	proof, _ := a.Proof()
	p.Brief = model.Brief{What: "Restore " + where + " from " + origin,
		Extent: fmt.Sprintf("Backup %s: %s, %s old, %s.", a.Run, a.Verdict, prose.Age(c.PlannedAt(), a.Taken()), prose.Size(a.Size))}
	if proof == backups.ProofRestored {
		p.Brief.Extent += " It has passed a rehearsal."
	}
	if a.NotRestored.After(a.Restored) && !r.Has(flagUndo) {
		p.Findings.Warn("Backup "+a.Run+" has failed its rehearsal", model.Advice{})
	}
	accounts := "Missing " + source.Part{Kind: t.part.Kind, Accounts: true}.Unit() + "s are created."
	kept := source.Quoted(keptName(t.part.Database, c.Run))
	switch {
	case t.part.Kind == source.Paths:
		into := path.Join(t.unpackIn, "restored-"+c.Run)
		p.Facts = append(p.Facts, model.Fact{Key: factInto, Name: "unpacks into", Value: into})
		p.Brief.Risk = "No live file changes: the files go to " + source.Quoted(into) + "."
	case t.part.Accounts:
		p.Brief.Risk = accounts + " Existing ones keep their passwords."
	case !slices.Contains(t.server.databases, t.part.Database):
		p.Brief.Risk = t.site.host + " has no such database now, so nothing is replaced."
		p.Brief.Extent += " " + accounts
	default:
		p.Facts = append(p.Facts, model.Fact{Key: factKept, Name: "keeps the old data as", Value: kept})
		p.Brief.Risk = "Replaces the whole live database, and ends its connections. The present data stays as " + kept + "."
		p.Brief.Extent += " " + accounts
		p.IfLost = model.Advise("The old data is whole. If the database %s exists, %s puts it back. Otherwise it is still live",
			kept, undoCommand(r, c))
	}
	if r.Has(flagUndo) {
		p.Brief.What = "Undo the restore of " + where
		p.Brief.Extent = "Puts back the data that run " + r.Flag(flagUndo) + " has replaced."
	}
}

// OfferCopy says how a restore's backup gets onto another host, if it has a copy. It names the ID, because `latest` with another
// host means that host's own backup.
func OfferCopy(r model.Request, c model.Cluster) model.Advice {
	a, err := archives.Recorded(c, r.Arg(0))
	if err != nil || len(a.Copies) == 0 || r.Has(flagUndo) {
		return model.Advice{}
	}
	return model.Advise("To restore the copy elsewhere, type %s.", c.Command(r.Operation+" "+a.Run+" --node HOST"))
}

// undoCommand returns the command that puts back what a request's run has replaced.
func undoCommand(r model.Request, c model.Cluster) model.Typed {
	flags := map[string][]string{}
	maps.Copy(flags, r.Plain().Flags)
	delete(flags, archives.FlagOf)
	flags[flagUndo] = []string{c.Run}
	return model.Typed(model.Command(model.Request{Operation: r.Operation, Args: r.Args, Flags: flags, Cluster: c.Name}))
}
