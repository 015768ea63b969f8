package hostbackup

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

// This file runs restic on a host, and says why it failed. The host's own restic does all storing and encrypting. Its scripts get the
// repository's address and keys on their input.

var (
	inspectResticScript = nodescript.Load("backup/restic/look.sh")
	resticCreateScript  = nodescript.Load("backup/restic/create.sh")

	probeRepository = model.StepID{Key: "repository", Label: "open the repository"}
)

// pageOfRestic is the page of the manual with the repairs that take several commands.
const pageOfRestic = "docs/reference/large-trees.md"

// repository is the repository of one host. Another host may open it for a restore.
type repository struct {
	cluster, host string
	address       string // address has no password.
}

// repositoryOn returns the repository of a host, and whether the host has an incremental source.
func repositoryOn(c model.Cluster, host string) (_ repository, isUsed bool) {
	for _, s := range sourcesOn(c, host) {
		if s.Incremental {
			return repository{c.Name, host, s.RepositoryOn(host)}, true
		}
	}
	return repository{}, false
}

// repositoryOf returns the repository of a backup that has a snapshot.
func repositoryOf(a backups.Archive) repository {
	return repository{a.Cluster, a.Node, archives.SnapshotOf(a).Repository}
}

// withKeys returns a step with the secret that opens the repository, which contains its address and keys.
func (r repository) withKeys(step model.Step) model.Step {
	step.Secret = source.ResticSecret(r.cluster, r.host)
	return step
}

// probe returns the read-only step with which the host named by from lists a restic repository's snapshots. It runs before a plan is
// approved, so it gets the repository's keys only on a host that gets them anyway for its own backups. Any other host only says whether
// it has restic.
func (r repository) probe(c model.Cluster, from string) model.Step {
	argv := newHostRun(c, from).argv(inspectResticScript, source.Part{})
	step := probeRepository.Probe(from, argv).Tolerated().WithLimit(3 * time.Minute)

	_, usesRestic := repositoryOn(c, from)
	isTrustedHost := from == r.host || usesRestic
	if r.cluster == c.Name && isTrustedHost {
		return r.withKeys(step)
	}
	return step
}

// snapshotBlocker says why the host named by from can't restore a backup's snapshot, or returns the zero value.
// rs contains the result of the repository's probe.
func snapshotBlocker(a backups.Archive, c model.Cluster, from string, rs model.Results) blocker {
	res, _ := rs.Of(probeRepository, from)
	repo, snapshot := repositoryOf(a), archives.SnapshotOf(a)
	switch list := readRepository(res); {
	case !res.OK():
		return repo.blockerOf(res)
	case repo.probe(c, from).Secret == "": // The probe had no keys, so only the restore itself can find out.
		return blocker{}
	case list.has(snapshot.ID):
		return blocker{}
	case list.id == "":
		return blocker{"the config no longer has backup.restic", archives.RestoreByHand(a)}
	case list.id != snapshot.RepositoryID:
		return blocker{"backup " + a.Run + " isn't in the repository that the config names",
			model.Advise("Mount the former repository, or correct backup.restic.").And(archives.RestoreByHand(a))}
	}

	return blocker{"the snapshot of backup " + a.Run + " is no longer in " + repo.address, archives.SeeBackups(c)}
}

// snapshotBlockerWithOffer says why the host named by from can't restore a backup's restic snapshot, or returns the zero value.
// If the repository no longer has the snapshot, the advice offers the same request for the next older backup of the same files.
func snapshotBlockerWithOffer(r model.Request, a backups.Archive, c model.Cluster, from string, rs model.Results) blocker {
	why := snapshotBlocker(a, c, from, rs)
	list := repositoryIn(rs)
	if !list.hasForgotten(a) {
		return why
	}

	for _, older := range archives.Listed(c) {
		isEarlier := older.Cluster == a.Cluster && older.Series() == a.Series() && backups.Older(older, a) < 0
		if isEarlier && archives.IsUsable(older) && !list.hasForgotten(older) {
			again := model.Request{Operation: r.Operation, Args: []string{older.Run}, Flags: r.Plain().Flags, Cluster: c.Name}
			why.fix = model.Offer("For the backup before it, of "+c.FormatTime(older.Taken())+", type %s.", model.Typed(again.Command()))
			break
		}
	}
	return why
}

// snapshotList is what a script found in a repository. id is the repository's ID, or "" if the repository didn't open.
// snapshots is nil if the snapshots weren't listed.
type snapshotList struct {
	id        string
	snapshots map[string]bool
}

// listedLength is how many characters of each snapshot's ID the scripts print.
const listedLength = 16

// readRepository parses the ID and the snapshots that a script printed of a repository. An output that was cut lists no snapshots.
func readRepository(res model.Result) snapshotList {
	seen := model.KeyValues(res.Output)
	list := snapshotList{id: seen["repository"]}
	if snapshotIDs, isListed := seen["snapshots"]; isListed && !res.Cut {
		list.snapshots = map[string]bool{}
		for _, id := range strings.Fields(snapshotIDs) {
			list.snapshots[id] = true
		}
	}
	return list
}

// has reports whether the list contains the snapshot with a full ID.
func (l snapshotList) has(id string) bool { return l.snapshots[id[:min(len(id), listedLength)]] }

// repositoryIn returns what the probe of a restore found in its repository. A restore has at most one such probe.
func repositoryIn(rs model.Results) snapshotList {
	res, _ := rs.Of(probeRepository, "")
	return readRepository(res)
}

// hasForgotten reports whether this is the list of a backup's repository, and no longer contains that backup's snapshot.
func (l snapshotList) hasForgotten(a backups.Archive) bool {
	snapshot := archives.SnapshotOf(a)
	if snapshot == nil || l.snapshots == nil {
		return false
	}
	return snapshot.RepositoryID == l.id && !l.has(snapshot.ID)
}

// valuesOf returns the values of all KEY=VALUE lines with a key in a result's output.
func valuesOf(res model.Result, key string) (values []string) {
	for _, line := range printed.Lines(res.Output) {
		if value, ok := strings.CutPrefix(line, key+"="); ok {
			values = append(values, value)
		}
	}
	return values
}

// trouble is why restic failed.
type trouble int

const (
	troubleOther trouble = iota
	troubleWrongPassword
	troubleLocked
	troubleDiskFull
	troubleTooNew
	troubleNoRepository
	troubleDamaged
)

// complaints contains restic's error messages for each trouble. The first match counts. The exit status can't be used,
// because before restic 0.17 it is 1 for all of them.
var complaints = []struct {
	trouble trouble
	words   *regexp.Regexp
}{
	{troubleWrongPassword, regexp.MustCompile(`wrong password`)},
	{troubleLocked, regexp.MustCompile(`already locked`)},
	{troubleDiskFull, regexp.MustCompile(`(?i)no space left|quota exceeded|insufficient storage|Save\(.*SSH_FX_FAILURE`)},
	{troubleTooNew, regexp.MustCompile(`unsupported repository version`)},
	{troubleNoRepository, regexp.MustCompile(`unable to open config file.*(no such file|not exist|404)`)},
	{troubleDamaged, regexp.MustCompile(`ciphertext verification failed|invalid data returned|not found in (index|repository)`)},
	// restic also says that a repository has errors if it gave up waiting for some of its files.
	{troubleOther, regexp.MustCompile(`(?i)timeout|timed out|deadline exceeded|connection (reset|refused|lost)|response:? \(?50[0-9]`)},
	{troubleDamaged, regexp.MustCompile(`repository contains errors|LoadIndex returned errors`)},
}

// troubleOf returns why restic failed, and a quotation of the line of its output that says most about that.
func troubleOf(res model.Result) (_ trouble, quoted string) {
	lines := slices.DeleteFunc(valuesOf(res, "restic"), func(line string) bool { return strings.Contains(line, "Warning: ") })
	if len(lines) == 0 {
		return troubleOther, "no answer in time"
	}

	quote := func(line string) string { return printed.Quotation(strings.TrimPrefix(line, "Fatal: "), maxQuoted) }
	for _, complaint := range complaints {
		i := slices.IndexFunc(lines, complaint.words.MatchString)
		if i < 0 {
			continue
		}
		if complaint.trouble == troubleDamaged { // The last lines of a check only say that it failed.
			return troubleDamaged, quote(lines[0])
		}
		return complaint.trouble, quote(lines[i])
	}

	return troubleOther, quote(lines[0])
}

// blockerOf says why a script that runs restic on the repository failed. The script names the stage at which it failed,
// and restic's own error says more about most stages.
func (r repository) blockerOf(res model.Result) blocker {
	stage, isOfRestic := strings.CutPrefix(model.KeyValues(res.Output)["problem"], "restic-")
	if !isOfRestic || res.Trouble != "" {
		return blockerOf(res)
	}

	name := "the repository " + r.address
	adviseRunning := func(format, subcommand string) model.Advice {
		return model.Advise(format, archives.ResticCommand(r.address, subcommand), res.Node).And(archives.KeysFor(r.address))
	}
	kind, quoted := troubleOf(res)

	switch stage {
	case "absent":
		return blocker{"restic isn't installed", model.Advise("Run %s on %s.", model.Typed("sudo apt-get install restic"), res.Node)}
	case "install":
		return blocker{"apt couldn't install restic: " + printed.Quotation(model.KeyValues(res.Output)["why"], maxQuoted),
			model.Advise("Install it by hand.")}
	case "unmounted":
		return blocker{r.address + " would be on the system's own disk",
			model.Advise("Mount the file server there, or name another address.")}
	case "replaced":
		return blocker{name + " isn't the one that has the earlier backups", model.Advise("Mount the right one, or put it back. "+
			"If the new one is meant, type %s yourself. No schedule takes that decision.", model.Typed("backup --node "+r.host+" @"+r.cluster))}
	}

	switch kind {
	case troubleWrongPassword:
		return blocker{"the password doesn't open " + name,
			model.Advise("Correct backup.restic.password, and run %s.", model.Code("alsbot reload"))}
	case troubleLocked:
		return blocker{name + " is in use: " + quoted,
			model.Advise("Wait for that restic. If it no longer runs, its lock ends after 30 minutes.")}
	case troubleDiskFull:
		return blocker{"restic has run out of room: " + quoted,
			adviseRunning("Make room there. Then %s on %s frees the room of forgotten snapshots and of unfinished backups.", "prune")}
	case troubleTooNew:
		return blocker{"a newer restic has created " + name, model.Advise("Install a newer restic on %s.", res.Node)}
	case troubleNoRepository:
		return blocker{"there is no repository at " + r.address, model.Advise("Mount it, or correct backup.restic.repository. "+
			"To create a new one, run %s on the alsbot host.", model.Code("alsbot setup --restic ADDRESS"))}
	case troubleDamaged:
		return blocker{name + " is damaged: " + quoted, model.Advise("Repair it, as %s#repair-a-repository shows.", pageOfRestic)}
	case troubleOther:
	}

	if stage == "open" || stage == "create" {
		return blocker{name + " can't be reached: " + quoted, adviseRunning("Find out why with %s on %s.", "snapshots")}
	}
	return blocker{"restic has failed: " + quoted, adviseRunning("Check the repository with %s on %s.", "check")}
}

// blockerAt says why a step that worked with a backup failed, whether that backup is a file or a snapshot.
func blockerAt(a backups.Archive, res model.Result) blocker {
	if archives.SnapshotOf(a) == nil {
		return blockerOf(res)
	}
	return repositoryOf(a).blockerOf(res)
}

// PrepareRestic returns the step that installs restic on a host, and whether the host needs it. With creates, the step also creates
// the repository, unless that exists.
func PrepareRestic(c model.Cluster, host string, creates bool) (_ model.Step, isNeeded bool) {
	repo, isUsed := repositoryOn(c, host)
	argv := newHostRun(c, host).argv(resticCreateScript, source.Part{}, source.LocalRepository(repo.address))
	step := probeRepository.Probe(host, argv).WithLimit(15 * time.Minute)
	if creates {
		step = repo.withKeys(step)
	}
	return step, isUsed
}

// WhyUnprepared says why the step of PrepareRestic failed, and what to do about that.
func WhyUnprepared(c model.Cluster, res model.Result) model.Finding {
	repo, _ := repositoryOn(c, res.Node)
	why := repo.blockerOf(res)
	return model.Finding{Level: model.Stop, Text: why.why, Fix: why.fix}
}
