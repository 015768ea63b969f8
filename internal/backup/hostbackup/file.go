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

// This file plans `restore --file`. Nothing records which files an archive contains, so `latest` stays in the request, and the run
// searches the backups that existed at the time of the request.

var (
	fileScript     = nodescript.Load("backup/paths/file.sh")
	fileKeepScript = nodescript.Load("backup/paths/file_keep.sh")

	stepKeepFile = model.StepID{Key: "file-keep", Label: "move what was found into the new directory"}
)

// maxSearched is how many backups one run searches, because its record has a step for each.
const maxSearched = 100

// limitSearch chooses the backups that one `restore --file` searches, from candidates that have the newest first. An adopted backup is
// a file of unknown origin that `alsbot recover` found. It would make every search need approval for as long as retention keeps it,
// so adopted backups are searched only while alsbot has none of its own.
func limitSearch(candidates []backups.Archive) []backups.Archive {
	var chosen []backups.Archive
	for _, a := range candidates {
		if !isAdopted(a) {
			chosen = append(chosen, a)
		}
	}
	if len(chosen) == 0 {
		chosen = candidates
	}

	return chosen[:min(len(chosen), maxSearched)]
}

// A plan notes these for its verdict: how many backups it leaves out, and the pattern that excludes the path.
const (
	notedOlder    = "older backups"
	notedExcluded = "excluded by"
)

// searchesAll reports whether a request searches all backups of a host for a file. Such a search restores only on that same host.
func searchesAll(r model.Request) bool {
	return r.Operation == archives.RestoreSource && r.Has(flagFile) && r.Arg(0) == model.Latest
}

// backupsToSearch returns the backups that may contain the file of `restore --file`, the newest first, and the host that gets the file.
func backupsToSearch(r model.Request, c model.Cluster) (candidates []backups.Archive, host string, err error) {
	ofFile := model.FlagInput(flagFile)
	if err := checkFile(r); err != nil {
		return nil, "", ofFile.Blame(err)
	}
	if searchesAll(r) {
		candidates, host, err = backupsWithPath(r, c)
		return candidates, host, ofFile.Blame(err)
	}

	a, host, err := namedBackup(r, c)
	if err != nil {
		return nil, "", err
	}

	file := requestedPath(r)
	if a.Source.Kind.HasServers() {
		next := offerSearch(c, a, file).And(model.Advise("For one table, use --beside in the place of --file."))
		return nil, "", model.Refuse(next, "--file is for files, and backup %s is of %s", a.Run, a.File)
	}
	if nearestEnclosing(savedPaths(a), file) == "" {
		return nil, "", ofFile.Blame(model.Refuse(offerSearch(c, a, file), "backup %s doesn't have %s: it has only %s",
			a.Run, source.Quoted(file), listPaths(savedPaths(a))))
	}

	return []backups.Archive{a}, host, nil
}

// listPaths quotes some paths, and lists each of them once, for a message.
func listPaths(paths []string) string {
	var quoted []string
	for _, name := range prose.Unique(paths) {
		quoted = append(quoted, source.Quoted(name))
	}
	return prose.List(quoted)
}

// backupsWithPath returns the backups that `restore latest --file PATH` may search, and the one host that they are from.
// It refuses the request if no host or several hosts have such backups. Backups of paths that left the config count too.
// So do suspect backups, because a large deletion makes a backup small and therefore suspect.
func backupsWithPath(r model.Request, c model.Cluster) (candidates []backups.Archive, host string, err error) {
	file, host := requestedPath(r), r.Flag(model.FlagNode)
	if err := c.RequireNode(host); err != nil {
		return nil, "", err
	}

	var otherPaths, hosts []string
	var ofOtherHosts []backups.Archive
	for _, a := range archives.Of(archives.Listed(c), r.Flag(archives.FlagOf)) {
		if !isSearchable(c, a) {
			continue
		}

		isOfOtherHost := host != "" && a.Node != host
		switch {
		// None of this backup's paths contains the file.
		case nearestEnclosing(savedPaths(a), file) == "":
			otherPaths = append(otherPaths, savedPaths(a)...)
		case isOfOtherHost || archives.HasLeft(c, a):
			ofOtherHosts = append(ofOtherHosts, a)
		default:
			candidates = append(candidates, a)
			hosts = append(hosts, a.Node)
		}
	}

	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	switch {
	case len(hosts) == 1:
		candidates, err = archives.TakenBefore(r, c, candidates)
		return candidates, hosts[0], err
	case len(hosts) > 1:
		find := model.AdviseTo("see which host has it", archives.FindCommand(c.Name, file))
		find.Buttons = &model.Buttons{Text: find.Text} // The hosts keep their buttons.
		return nil, "", model.Refuse(chooseHost(r, c, hosts).And(find),
			"%d hosts have backups that may have %s", len(hosts), source.Quoted(file))
	case len(ofOtherHosts) > 0:
		r.Args = []string{ofOtherHosts[0].Run}
		next := model.Advise("To take it from the newest backup of %s, type %s.", ofOtherHosts[0].Node,
			withExtraFlag(r, c, model.FlagNode, cmp.Or(host, "HOST")))
		return nil, "", model.Refuse(next.NeedingOtherWords(), "no backup of %s has %s", cmp.Or(host, "a host in the config"),
			source.Quoted(file))
	case r.Has(archives.FlagOf):
		return nil, "", model.Refuse(model.Advise("Leave --of out.").NeedingOtherWords(), "no backup of %s has %s",
			source.Quoted(r.Flag(archives.FlagOf)), source.Quoted(file))
	case len(otherPaths) == 0:
		return nil, "", model.Refuse(archives.SeeBackups(c), "@%s has no backup of files", c.Name)
	}

	next := model.Advise("To save more, add it to `paths` in backup.sources.").And(offerFind(r, "find a file by its name", path.Base(file)))
	return nil, "", model.Refuse(next, "no backup has %s: the backups have only %s", source.Quoted(file),
		listPaths(otherPaths))
}

// isSearchable reports whether a search for a file considers a backup. The backup must be of this cluster, must have existed at the time
// of the request, and must not have failed. A restic snapshot that retention dropped (Released) doesn't count either.
func isSearchable(c model.Cluster, a backups.Archive) bool {
	if a.Cluster != c.Name || a.Verdict == backups.Failed || a.At.After(c.Asked) {
		return false
	}
	snapshot := archives.SnapshotOf(a)
	return snapshot == nil || snapshot.State != source.Released
}

// chooseHost asks the user to choose among hosts. If they are few, it offers the request's command for each of them.
// Those commands keep --of, because a host may have backups of several things.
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

// checksOfFile returns the read-only commands that run before `restore --file` is planned. They inspect the host that gets the file,
// and open its restic repository if the newest backup is a snapshot.
func checksOfFile(r model.Request, c model.Cluster) ([]model.Step, error) {
	candidates, host, err := backupsToSearch(r, c)
	if err != nil {
		return nil, err
	}
	probes := probesOfRepository(c, host, candidates[0])
	return append(probes, newHostRun(c, host).inspect([]source.Part{{Kind: source.Paths}}, "")), nil
}

// planFile plans `restore --file`. The run searches the backups from the newest to the oldest, and unpacks the first match into a new
// directory, so that no live file changes.
func planFile(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, effectOfRestore(r))
	candidates, hostName, err := backupsToSearch(r, c)
	if err != nil {
		return p, err
	}

	h := readHost(c, hostName, rs)
	if !h.blocker.isSet() && archives.HasSnapshot(candidates[0]) {
		// A search of all backups only needs the repository to open, because it passes over a snapshot that is gone.
		repoResult, _ := rs.Of(probeRepository, hostName)
		if !repoResult.OK() || !searchesAll(r) {
			h.blocker = snapshotBlockerWithOffer(r, candidates[0], c, hostName, rs)
		}
	}

	if h.blocker.isSet() {
		p.Findings.StopAt(hostName, h.blocker.why, h.blocker.fix)
		return p, nil
	}

	if chosen := limitSearch(candidates); len(chosen) < len(candidates) {
		p.Note(notedOlder, strconv.Itoa(len(candidates)-len(chosen)))
		candidates = chosen
	}

	file, into := requestedPath(r), h.restoredDir()
	p.Note(notedExcluded, excludedBy(c, candidates[0].Node, file))
	p.Facts = []model.Fact{{Key: "node", Name: "host", Value: hostName}, {Key: "file", Name: "file or folder", Value: source.Quoted(file)},
		{Key: factInto, Name: "unpacks into", Value: into}}
	p.Brief = model.Brief{What: "Restore " + source.Quoted(file) + " on " + hostName + " of @" + c.Name + " from ",
		Risk: "No live file changes: it goes to " + source.Quoted(into) + "."}

	if searchesAll(r) {
		p.Brief.What += "the newest backup" + describeBefore(r, c) + " that has it"
		oldest := candidates[len(candidates)-1]
		p.Brief.Extent = "Searches " + prose.Count(len(candidates), "backup") + ", back to " + c.FormatTime(oldest.Taken()) + "."
	} else {
		p.Brief.What += originOf(c, candidates[0])
		p.Facts = append(p.Facts, archives.Facts(candidates[0], c)...)
	}

	for _, a := range candidates {
		p.Series = append(p.Series, model.SeriesWork{Node: hostName, Part: a.Source.Identity(), Backup: a.Run})
	}

	keep := h.step(stepKeepFile, fileKeepScript, source.Part{}, into)
	keep.Finishes = true
	clean := h.step(stepSweep, sweepScript, source.Part{}).AsCleanup().Tolerated()
	p.Steps = slices.Concat([]model.Step{h.prepare()}, h.search(c, candidates, file), []model.Step{keep, clean})
	return p, nil
}

// describeBefore returns the words that follow "backup" in a request with --before, with a blank before them. Otherwise it returns "".
func describeBefore(r model.Request, c model.Cluster) string {
	before, err := archives.Before(r, c)
	if err != nil || before.IsZero() {
		return ""
	}
	return " before " + c.FormatTime(before)
}

// restoredDir returns the new directory into which a run unpacks files.
func (h host) restoredDir() string { return path.Join(h.unpackIn, "restored-"+h.run) }

// search returns the steps of `restore --file`: one for each backup, which looks for the file in that archive or restic snapshot.
// A link on the way to the file normally ends the search. It doesn't if another backup was made of a path that is nearer to the file.
func (hr hostRun) search(c model.Cluster, candidates []backups.Archive, file string) (steps []model.Step) {
	var allSavedPaths []string
	for _, a := range candidates {
		allSavedPaths = append(allSavedPaths, savedPaths(a)...)
	}

	for i, a := range candidates {
		onLink := archives.SearchLink
		// Another backup that was made of a nearer path may contain what a link here leads to.
		if nearestEnclosing(savedPaths(a), file) != nearestEnclosing(allSavedPaths, file) {
			onLink = archives.SearchAbsent
		}

		label := fmt.Sprintf("search the backup of %s (%d of %d)", c.FormatTime(a.Taken()), i+1, len(candidates))
		if archives.SnapshotOf(a) != nil {
			steps = append(steps, hr.searchSnapshot(a, label, file, onLink))
		} else {
			argv := hr.argv(fileScript, source.Part{}, searchArgs(a, file, onLink)...)
			steps = append(steps, archives.SearchStep(a, label, hr.host, argv))
		}
	}

	return steps
}

// searchArgs returns the arguments with which file.sh searches a backup for a file, without the script's last two.
// onLink is the state that the script prints if a link is in the way.
func searchArgs(a backups.Archive, file, onLink string) []string {
	saved := savedPaths(a)
	savedPath := nearestEnclosing(saved, file)
	position := slices.Index(saved, savedPath) + 1
	relative := strings.TrimPrefix(file[len(savedPath):], "/")

	return []string{a.Run, a.Path, a.SHA256, strconv.FormatInt(unpackedSize(a), 10),
		savedPath, strconv.Itoa(position), strconv.Itoa(len(saved)), relative, spellings(relative), onLink}
}
