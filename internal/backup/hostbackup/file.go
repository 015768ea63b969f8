package hostbackup

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file plans `restore --file`. Nothing records which files an archive has, so `latest` stays in the request, and the run searches
// the backups that existed at the request.

var (
	fileScript     = nodescript.Load("backup/paths/file.sh")
	fileKeepScript = nodescript.Load("backup/paths/file_keep.sh")

	stepKeepFile = model.StepID{Key: "file-keep", Label: "move what was found into the new directory"}
)

// maxSearched is how many backups one run searches, because its record has a step for each.
const maxSearched = 100

// forOneRun returns those of some backups that one run searches. An adopted backup would make every search need approval for as long as
// retention keeps it, so it counts only while alsbot has no backup of its own.
func forOneRun(all []backups.Archive) []backups.Archive {
	if own := slices.DeleteFunc(slices.Clone(all), func(a backups.Archive) bool { return a.AdoptedFrom != "" }); len(own) > 0 {
		all = own
	}
	return all[:min(len(all), maxSearched)]
}

// A plan notes these for its verdict: how many backups it leaves out, and the pattern that excludes the path.
const (
	notedOlder    = "older backups"
	notedExcluded = "excluded by"
)

// searchesAll reports whether a request looks for a file in all backups of a host. Those never leave that host.
func searchesAll(r model.Request) bool {
	return r.Operation == archives.RestoreSource && r.Has(flagFile) && r.Arg(0) == model.Latest
}

// toSearch returns the backups that may have a request's file, the newest first, and the host that gets the file.
func toSearch(r model.Request, c model.Cluster) (all []backups.Archive, host string, err error) {
	if err := checkFile(r); err != nil {
		return nil, "", err
	}
	if searchesAll(r) {
		return backupsWithPath(r, c)
	}

	a, host, err := namedBackup(r, c)
	switch file := wantedPath(r); {
	case err != nil:
	case a.Source.Kind.HasServers():
		next := offerSearch(c, a, file).And(model.Advise("For one table, use --beside in the place of --file."))
		err = model.Refuse(next, "--file is for files, and backup %s is of %s", a.Run, a.File)
	case nearest(savedPaths(a), file) == "":
		err = model.Refuse(offerSearch(c, a, file), "backup %s doesn't have %s: it has only %s", a.Run, source.Quoted(file),
			listPaths(savedPaths(a)))
	}

	return []backups.Archive{a}, host, err
}

func listPaths(paths []string) string {
	var quoted []string
	for _, one := range prose.Unique(paths) {
		quoted = append(quoted, source.Quoted(one))
	}
	return prose.List(quoted)
}

// backupsWithPath is toSearch for `latest`. Ended series count, and so do suspect backups: a large deletion makes them small.
func backupsWithPath(r model.Request, c model.Cluster) (all []backups.Archive, host string, err error) {
	file, host := wantedPath(r), r.Flag(model.FlagNode)
	if err := c.RequireNode(host); err != nil {
		return nil, "", err
	}

	var saved, hosts []string
	var ofOthers []backups.Archive
	for _, a := range archives.Of(archives.Listed(c), r.Flag(archives.FlagOf)) {
		switch {
		case a.Cluster != c.Name || a.Verdict == backups.Failed || a.At.After(c.Asked):
		case archives.SnapshotOf(a) != nil && a.Source.Snapshot.State == source.Released:
		case nearest(savedPaths(a), file) == "":
			saved = append(saved, savedPaths(a)...)
		case archives.HasLeft(c, a) || host != "" && a.Node != host:
			ofOthers = append(ofOthers, a)
		default:
			all = append(all, a)
			hosts = append(hosts, a.Node)
		}
	}

	switch hosts = slices.Compact(slices.Sorted(slices.Values(hosts))); {
	case len(hosts) == 1:
		return all, hosts[0], nil
	case len(hosts) > 1:
		return nil, "", model.Refuse(chooseHost(r, c, hosts), "%d hosts have backups that may have %s", len(hosts), source.Quoted(file))
	case len(ofOthers) > 0:
		r.Args = []string{ofOthers[0].Run}
		next := model.Advise("To take it from the newest backup of %s, type %s.", ofOthers[0].Node,
			commandWith(r, c, model.FlagNode, cmp.Or(host, "HOST")))
		return nil, "", model.Refuse(next.NeedingOtherWords(), "no backup of %s has %s", cmp.Or(host, "a host in the config"),
			source.Quoted(file))
	case r.Has(archives.FlagOf):
		return nil, "", model.Refuse(model.Advise("Leave --of out.").NeedingOtherWords(), "no backup of %s has %s",
			source.Quoted(r.Flag(archives.FlagOf)), source.Quoted(file))
	case len(saved) == 0:
		return nil, "", model.Refuse(archives.SeeBackups(c), "@%s has no backup of files", c.Name)
	}

	next := model.Advise("Name one of those paths, or something below it. To save more, add it to `paths` in backup.sources.")
	return nil, "", model.Refuse(next.NeedingOtherWords(), "no backup has %s: the backups have only %s", source.Quoted(file), listPaths(saved))
}

// chooseHost offers a request for each of a few hosts. It keeps --of, because a host may have backups of several things.
func chooseHost(r model.Request, c model.Cluster, hosts []string) model.Advice {
	if len(hosts) > model.MaxOffers {
		return model.Advise("Choose the host with --node: %s.", prose.List(hosts)).NeedingOtherWords()
	}

	var commands []model.Typed
	for _, host := range hosts {
		flags := map[string][]string{}
		maps.Copy(flags, r.Plain().Flags)
		flags[model.FlagNode] = []string{host}
		onHost := model.Request{Operation: r.Operation, Args: r.Args, Flags: flags, Cluster: c.Name}
		commands = append(commands, model.Typed(onHost.Command()))
	}

	next := model.Offer("Choose the host: %s.", commands...)
	next.Buttons = &model.Buttons{Labels: hosts, Text: "Choose the host."}
	return next.NeedingOtherWords()
}

func checksOfFile(r model.Request, c model.Cluster) ([]model.Step, error) {
	all, host, err := toSearch(r, c)
	if err != nil {
		return nil, err
	}
	return append(probesOfRepository(c, host, all[0]), siteOf(c, host).inspect([]source.Part{{Kind: source.Paths}}, "")), nil
}

func planFile(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, effectOfRestore(r))
	all, name, err := toSearch(r, c)
	if err != nil {
		return p, err
	}

	h := readHost(c, name, rs)
	opened, _ := rs.Of(probeRepository, name)
	if !h.blocker.isSet() && archives.HasSnapshot(all[0]) && (!opened.OK() || !searchesAll(r)) {
		h.blocker = lacksOrOffers(r, all[0], c, name, rs)
	}

	if h.blocker.isSet() {
		p.Findings.StopAt(name, h.blocker.why, h.blocker.fix)
		return p, nil
	}

	if chosen := forOneRun(all); len(chosen) < len(all) {
		p.Note(notedOlder, strconv.Itoa(len(all)-len(chosen)))
		all = chosen
	}

	file, into := wantedPath(r), h.restoredDir()
	p.Note(notedExcluded, excludedBy(c, all[0].Node, file))
	p.Facts = []model.Fact{{Key: "node", Name: "host", Value: name}, {Key: "file", Name: "file or folder", Value: source.Quoted(file)},
		{Key: factInto, Name: "unpacks into", Value: into}}
	p.Brief = model.Brief{What: "Restore " + source.Quoted(file) + " on " + name + " of @" + c.Name + " from ",
		Risk: "No live file changes: it goes to " + source.Quoted(into) + "."}

	if searchesAll(r) {
		p.Brief.What += "the newest backup that has it"
		p.Brief.Extent = "Searches " + prose.Count(len(all), "backup") + ", back to " + c.FormatTime(all[len(all)-1].Taken()) + "."
	} else {
		p.Brief.What += originOf(c, all[0])
		p.Facts = append(p.Facts, archives.Facts(all[0], c)...)
	}

	for _, a := range all {
		p.Series = append(p.Series, model.SeriesWork{Node: name, Part: a.Source.Lasting(), Backup: a.Run})
	}

	keep := h.step(stepKeepFile, fileKeepScript, source.Part{}, into)
	keep.Finishes = true
	clean := h.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
	p.Steps = slices.Concat([]model.Step{h.prepare()}, h.search(c, all, file), []model.Step{keep, clean})
	return p, nil
}

// restoredDir returns the new directory into which a run unpacks files.
func (h host) restoredDir() string { return path.Join(h.unpackIn, "restored-"+h.run) }

// search returns the steps that look for a file in some backups.
func (s hostRun) search(c model.Cluster, all []backups.Archive, file string) (steps []model.Step) {
	var saved []string
	for _, a := range all {
		saved = append(saved, savedPaths(a)...)
	}

	for i, a := range all {
		onLink := archives.SearchLink
		if nearest(savedPaths(a), file) != nearest(saved, file) { // Another series may have what the link leads to.
			onLink = archives.SearchAbsent
		}
		label := fmt.Sprintf("search the backup of %s (%d of %d)", c.FormatTime(a.Taken()), i+1, len(all))
		if archives.SnapshotOf(a) != nil {
			steps = append(steps, s.searchSnapshot(a, label, file, onLink))
		} else {
			steps = append(steps, archives.SearchStep(a, label, s.host, s.argv(fileScript, source.Part{}, searchArgs(a, file, onLink)...)))
		}
	}

	return steps
}

// searchArgs returns the arguments of file.sh, without the last two.
func searchArgs(a backups.Archive, file, onLink string) []string {
	saved := savedPaths(a)
	listed := nearest(saved, file)
	rest := strings.TrimPrefix(file[len(listed):], "/")
	return []string{a.Run, a.Path, a.SHA256, strconv.FormatInt(unpackedSize(a), 10),
		listed, strconv.Itoa(slices.Index(saved, listed) + 1), strconv.Itoa(len(saved)), rest, spellings(rest), onLink}
}
