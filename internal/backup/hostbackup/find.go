package hostbackup

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/probe"
)

// This file plans `backups find`. Nothing records which files a backup contains, so each host lists its backups, and prints only
// the matches. All hosts work at the same time.

// These are the limits of one search. The manual states them.
const (
	maxFindBackups = 300             // The run stores the record of each backup.
	maxFindCopies  = 10              // Each copy is a transfer of a whole archive.
	maxFoundFiles  = 50              // This many files are in the report and in the JSON.
	findTime       = 5 * time.Minute // After this time, a host begins no further backup.
)

const flagCopies = "copies"

var (
	findScript       = nodescript.Load("backup/paths/find.sh")
	findCopyScript   = nodescript.Load("backup/paths/find_copy.sh")
	resticFindScript = nodescript.Load("backup/restic/find.sh")

	stepFindInArchives  = model.StepID{Key: "find-archives", Label: "search the archives"}
	stepFindInSnapshots = model.StepID{Key: "find-snapshots", Label: "search the snapshots"}
)

// Find is `backups find`.
var Find = model.Operation{
	Name: archives.FindFiles, Alias: "find", Also: "search locate", Family: archives.Family, Effect: model.FixedEffect(model.Read),
	Purpose: model.KeepsBackups,
	Kinds:   model.OnHosts, NeedsSources: true, Archives: true, Overridable: true, Confidential: true, ListsFiles: true,
	Summary: "find a file in the backups by a part of its name, and list its versions",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 25, Text: "find a file"},
	Detail: "Each version comes with the command that restores it. Files that were deleted since are found too.\n" +
		"Capital letters don't matter. A blank or * stands for any text, and all other characters stand for themselves. " +
		"A pattern with a slash is compared with the whole path.\n" +
		"Each host reads its archives in full, the newest first, and begins no further one after 5 minutes. " +
		"The answer says which backups weren't searched.\n" +
		"Names of files can be private, so this needs an operator, and only you see the answer.",
	Example: "backups find invoice @web",
	Params:  []model.Param{{Name: "PATTERN", Kind: model.KindListed, Many: true, Help: "a part of the file's name, such as invoice"}},
	Flags: []model.Flag{
		{Name: model.FlagNode, Kind: model.KindHost, Help: "only the backups of this host"},
		{Name: archives.FlagOf, Kind: model.KindListed, Label: "Directory or stack", Help: "only the backups of this directory or stack"},
		{Name: model.FlagBefore, Kind: model.KindTime, Label: "Only backups before", Help: "only the backups from before this time"},
		{Name: flagCopies, Help: "also read archives that are only left as copies; may be a download"},
	},
	Checks: checksOfFind,
	Plan:   planFind,
	Judge:  judgeFind,
}

// checksOfFind returns the probes that show which of the hosts with backups answer.
func checksOfFind(r model.Request, c model.Cluster) ([]model.Step, error) {
	if _, err := readNamePattern(r.Args); err != nil {
		return nil, err
	}
	candidates, err := backupsToList(r, c)
	if err != nil {
		return nil, err
	}

	var probes []model.Step
	for _, a := range candidates[:min(len(candidates), maxFindBackups)] {
		if !archives.HasLeft(c, a) {
			probes = append(probes, probe.Contact(a.Node))
		}
	}
	return model.UniqueSteps(probes), nil
}

// backupsToList returns the backups of files that a request of `backups find` is about, the newest first.
func backupsToList(r model.Request, c model.Cluster) ([]backups.Archive, error) {
	host, name := r.Flag(model.FlagNode), r.Flag(archives.FlagOf)
	if err := c.RequireNode(host); err != nil {
		return nil, err
	}

	var candidates []backups.Archive
	for _, a := range archives.Of(archives.Listed(c), name) {
		isOfOtherHost := host != "" && a.Node != host
		if isSearchable(c, a) && len(savedPaths(a)) > 0 && !isOfOtherHost {
			candidates = append(candidates, a)
		}
	}

	switch {
	case len(candidates) > 0:
		return archives.TakenBefore(r, c, candidates)
	case name != "":
		next := model.Advise("--of takes a directory or a stack. Databases aren't searched.").And(archives.SeeBackups(c))
		return nil, model.Refuse(next, "there is no backup of files that fits --of %q", name)
	case host != "":
		return nil, model.Refuse(archives.SeeBackups(c), "%s has no backup of files", host)
	default:
		return nil, model.Refuse(archives.SeeBackups(c), "@%s has no backup of files", c.Name)
	}
}

// planFind plans `backups find`. Series has an entry for each backup, with a Blocker if it is known already that it can't be searched.
func planFind(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewReadPlan(r)
	pattern, err := readNamePattern(r.Args)
	if err != nil {
		return p, err
	}
	candidates, err := backupsToList(r, c)
	if err != nil {
		return p, err
	}

	if older := len(candidates) - maxFindBackups; older > 0 {
		p.Note(notedOlder, strconv.Itoa(older))
		candidates = candidates[:maxFindBackups]
	}

	var copySteps []model.Step
	for _, a := range candidates {
		why := whyUnlistable(r, c, a, rs)
		if !why.isSet() && isOnlyInCopies(a) && len(copySteps) == maxFindCopies {
			why = blocker{"one search reads only " + strconv.Itoa(maxFindCopies) + " copies", searchOlder(r, c, candidates[0], a)}
		}
		p.Series = append(p.Series, model.SeriesWork{Node: a.Node, Backup: a.Run, Blocker: why.why, Fix: why.fix})

		switch {
		case why.isSet():
		case isOnlyInCopies(a):
			argv := append(findArgv(c, a.Node, findCopyScript, pattern), listingArgs(a)...)
			copySteps = append(copySteps, archives.ListingStep(a, "search the copy of backup "+a.Run, argv))
		default:
			p.Steps = withListing(p.Steps, c, a, pattern)
		}
	}

	p.Steps = append(p.Steps, copySteps...)
	return p, nil
}

// isOnlyInCopies reports whether a backup is an archive whose host no longer has an intact file.
func isOnlyInCopies(a backups.Archive) bool { return archives.SnapshotOf(a) == nil && !a.OnNode() }

// whyUnlistable says why a search leaves a backup out, or returns the zero value.
func whyUnlistable(r model.Request, c model.Cluster, a backups.Archive, rs model.Results) blocker {
	switch contact, wasAsked := rs.Of(probe.ContactID, a.Node); {
	case wasAsked && !contact.OK():
		return blockerOf(contact)
	case archives.HasLeft(c, a):
		return blocker{"the host is no longer in the config",
			model.Advise("To unpack a whole backup on another host, type %s.", c.Command("restore", a.Run, "--node", "HOST"))}
	case archives.SnapshotOf(a) != nil && !archives.HasSnapshot(a):
		return blocker{why: "the snapshot is no longer in the repository"}
	case !isOnlyInCopies(a):
		return blocker{}
	case len(a.GoodCopies()) == 0:
		return blocker{why: "no usable copy is left"}
	case !r.Has(flagCopies):
		return blocker{"only a copy is left", model.OfferTo("search the copies too", withFlag(r, flagCopies, ""))}
	default:
		return blocker{}
	}
}

// searchOlder offers to go on with a search at a backup that it left out. newest is the newest backup of that search.
func searchOlder(r model.Request, c model.Cluster, newest, leftOut backups.Archive) model.Advice {
	before := archives.JustAfter(c, leftOut)
	if newest.Taken().Before(before) { // All these backups are of one night, so --before would only repeat the search.
		return model.Advise("To search the others, add --node HOST or --of DIRECTORY.")
	}

	older := archives.WithBefore(r, c, before)
	return model.OfferTo("search the older backups", model.Typed(older.Command()))
}

// listingStepOf returns the ID of the step that lists a backup.
func listingStepOf(a backups.Archive) model.StepID {
	switch {
	case archives.SnapshotOf(a) != nil:
		return stepFindInSnapshots
	case isOnlyInCopies(a):
		return archives.ListingID(a, "")
	default:
		return stepFindInArchives
	}
}

// withListing adds a backup to the step that lists its host's archives or snapshots. It adds that step if it is new.
func withListing(steps []model.Step, c model.Cluster, a backups.Archive, pattern namePattern) []model.Step {
	id := listingStepOf(a)
	i := slices.IndexFunc(steps, func(s model.Step) bool { return s.Key == id.Key && s.Node == a.Node })
	if i < 0 {
		step := id.Probe(a.Node, findArgv(c, a.Node, findScript, pattern)).Tolerated().WithLimit(model.ReadLimit)
		if archives.SnapshotOf(a) != nil {
			step.Argv = findArgv(c, a.Node, resticFindScript, pattern)
			step = repositoryOf(a).withKeys(step)
		}
		i, steps = len(steps), append(steps, step)
	}

	steps[i].Argv = append(steps[i].Argv, listingArgs(a)...)
	return steps
}

// findArgv returns the command of a script that searches for a pattern, without the arguments that name the backups.
func findArgv(c model.Cluster, host string, script nodescript.Script, pattern namePattern) []string {
	seconds := strconv.Itoa(int(findTime.Seconds()))
	return newHostRun(c, host).argv(script, source.Part{}, pattern.scope, pattern.perl, strconv.Itoa(maxFoundFiles), seconds)
}

// listingArgs returns the four arguments that name a backup for the function search_each of the scripts.
func listingArgs(a backups.Archive) []string {
	place := a.Path
	if snapshot := archives.SnapshotOf(a); snapshot != nil {
		place = snapshot.ID
	}

	// If a configured path was a link, the backup has its files under the link's target. `restore --file` takes the configured path.
	var links []string
	for _, subtree := range a.Source.Layout.Places {
		if slices.Contains(a.Source.Paths, subtree.Link) {
			links = append(links, hex.EncodeToString([]byte(subtree.Path))+":"+hex.EncodeToString([]byte(subtree.Link)))
		}
	}

	return []string{a.Run, place, strconv.FormatInt(a.Size, 10), strings.Join(links, " ")}
}
