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

// This file runs restic on a host, and says why it has failed. The host's own restic does all storing and encrypting. Its scripts get the
// repository's address and keys on their input.

var (
	inspectResticScript = nodescript.Load("backup/restic/look.sh")
	resticCreateScript  = nodescript.Load("backup/restic/create.sh")

	probeRepository = model.StepID{Key: "repository", Label: "open the repository"}
)

// pageOfRestic has the repairs that take several commands.
const pageOfRestic = "docs/large-trees.md"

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

// open gives a step the variables of the repository.
func (r repository) open(s model.Step) model.Step {
	s.Secret = source.ResticSecret(r.cluster, r.host)
	return s
}

// probe returns the step that lists the snapshots from a host. A plan is made before its approval, so only a host that has the keys
// anyway gets them. Any other host only says whether it has restic.
func (r repository) probe(c model.Cluster, from string) model.Step {
	s := probeRepository.Probe(from, newHostRun(c, from).argv(inspectResticScript, source.Part{})).Tolerated().WithLimit(3 * time.Minute)
	if _, isUsed := repositoryOn(c, from); r.cluster != c.Name || from != r.host && !isUsed {
		return s
	}
	return r.open(s)
}

// lacks says why a host can't restore a backup's snapshot, from the result of probe.
func lacks(a backups.Archive, c model.Cluster, from string, rs model.Results) blocker {
	res, _ := rs.Of(probeRepository, from)
	r, s := repositoryOf(a), archives.SnapshotOf(a)
	switch found := readRepository(res); {
	case !res.OK():
		return r.blockerOf(res)
	case r.probe(c, from).Secret == "", found.has(s.ID):
		return blocker{}
	case found.id == "":
		return blocker{"the config no longer has backup.restic", archives.RestoreByHand(a)}
	case found.id != s.RepositoryID:
		return blocker{"backup " + a.Run + " isn't in the repository that the config names",
			model.Advise("Mount the former repository, or correct backup.restic.").And(archives.RestoreByHand(a))}
	}

	return blocker{"the snapshot of backup " + a.Run + " is no longer in " + r.address, archives.SeeBackups(c)}
}

// lacksOrOffers is lacks for a request that names a backup. For a forgotten snapshot, it offers the next older backup of the series.
func lacksOrOffers(r model.Request, a backups.Archive, c model.Cluster, from string, rs model.Results) blocker {
	why := lacks(a, c, from, rs)
	found := repositoryIn(rs)
	if !found.hasForgotten(a) {
		return why
	}

	for _, older := range archives.Listed(c) {
		isEarlier := older.Cluster == a.Cluster && older.Series() == a.Series() && backups.Older(older, a) < 0
		if isEarlier && archives.IsUsable(older) && !found.hasForgotten(older) {
			again := model.Request{Operation: r.Operation, Args: []string{older.Run}, Flags: r.Plain().Flags, Cluster: c.Name}
			why.fix = model.Offer("For the backup before it, of "+c.FormatTime(older.Taken())+", type %s.", model.Typed(again.Command()))
			break
		}
	}
	return why
}

// listed is what a script has found in a repository. It has no id if the repository didn't open, and no snapshots if they weren't listed.
type listed struct {
	id        string
	snapshots map[string]bool
}

// listedLength is how many characters of each snapshot's ID the scripts print.
const listedLength = 16

func readRepository(res model.Result) listed {
	seen := model.KeyValues(res.Output)
	found := listed{id: seen["repository"]}
	if all, isListed := seen["snapshots"]; isListed && !res.Cut {
		found.snapshots = map[string]bool{}
		for _, id := range strings.Fields(all) {
			found.snapshots[id] = true
		}
	}
	return found
}

func (l listed) has(id string) bool { return l.snapshots[id[:min(len(id), listedLength)]] }

// repositoryIn returns what the probe of a restore has found in its repository. A restore has at most one such probe.
func repositoryIn(rs model.Results) listed {
	res, _ := rs.Of(probeRepository, "")
	return readRepository(res)
}

// hasForgotten reports whether this is the repository of a backup, and no longer has its snapshot.
func (l listed) hasForgotten(a backups.Archive) bool {
	s := archives.SnapshotOf(a)
	return s != nil && s.RepositoryID == l.id && l.snapshots != nil && !l.has(s.ID)
}

// valuesOf returns the values of all lines of a result that have a key.
func valuesOf(res model.Result, key string) (values []string) {
	for _, line := range printed.Lines(res.Output) {
		if value, has := strings.CutPrefix(line, key+"="); has {
			values = append(values, value)
		}
	}
	return values
}

// trouble is why restic has failed.
type trouble int

const (
	otherTrouble trouble = iota
	isRefused
	isLocked
	isFull
	isTooNew
	isAbsent
	isDamaged
)

// complaints has restic's words for each trouble. Before 0.17, its exit status is 1 for all of them.
var complaints = []struct {
	trouble trouble
	words   *regexp.Regexp
}{
	{isRefused, regexp.MustCompile(`wrong password`)},
	{isLocked, regexp.MustCompile(`already locked`)},
	{isFull, regexp.MustCompile(`(?i)no space left|quota exceeded|insufficient storage|Save\(.*SSH_FX_FAILURE`)},
	{isTooNew, regexp.MustCompile(`unsupported repository version`)},
	{isAbsent, regexp.MustCompile(`unable to open config file.*(no such file|not exist|404)`)},
	{isDamaged, regexp.MustCompile(`ciphertext verification failed|invalid data returned|not found in (index|repository)`)},
	// restic also says that a repository has errors if it has given up waiting for some of its files.
	{otherTrouble, regexp.MustCompile(`(?i)timeout|timed out|deadline exceeded|connection (reset|refused|lost)|response:? \(?50[0-9]`)},
	{isDamaged, regexp.MustCompile(`repository contains errors|LoadIndex returned errors`)},
}

// troubleOf returns why restic has failed, and the line that says most about that.
func troubleOf(res model.Result) (_ trouble, quoted string) {
	lines := slices.DeleteFunc(valuesOf(res, "restic"), func(line string) bool { return strings.Contains(line, "Warning: ") })
	if len(lines) == 0 {
		return otherTrouble, "no answer in time"
	}

	found, line := otherTrouble, lines[0] // The last lines of a check only say that it has failed.
	for _, c := range complaints {
		if i := slices.IndexFunc(lines, c.words.MatchString); i >= 0 {
			found = c.trouble
			if found != isDamaged {
				line = lines[i]
			}
			break
		}
	}

	return found, printed.Quotation(strings.TrimPrefix(line, "Fatal: "), maxQuoted)
}

// blockerOf says why a script that runs restic hasn't succeeded.
func (r repository) blockerOf(res model.Result) blocker {
	stage, isOfRestic := strings.CutPrefix(model.KeyValues(res.Output)["problem"], "restic-")
	if !isOfRestic || res.Trouble != "" {
		return blockerOf(res)
	}

	name := "the repository " + r.address
	byHand := func(format, words string) model.Advice {
		return model.Advise(format, archives.ResticCommand(r.address, words), res.Node).And(archives.KeysFor(r.address))
	}
	found, quoted := troubleOf(res)

	switch stage {
	case "absent":
		return blocker{"restic isn't installed", model.Advise("Run %s on %s.", model.Typed("sudo apt-get install restic"), res.Node)}
	case "install":
		return blocker{"apt couldn't install restic: " + printed.Quotation(model.KeyValues(res.Output)["why"], maxQuoted),
			model.Advise("Install it by hand.")}
	case "unmounted":
		return blocker{r.address + " would be on the system's own disk", model.Advise("Mount the file server there, or name another address.")}
	case "replaced":
		return blocker{name + " isn't the one that has the earlier backups", model.Advise("Mount the right one, or put it back. "+
			"If the new one is meant, type %s yourself. No schedule takes that decision.", model.Typed("backup --node "+r.host+" @"+r.cluster))}
	}

	switch found {
	case isRefused:
		return blocker{"the password doesn't open " + name,
			model.Advise("Correct backup.restic.password, and run %s.", model.Code("alsbot reload"))}
	case isLocked:
		return blocker{name + " is in use: " + quoted, model.Advise("Wait for that restic. If it no longer runs, its lock ends after 30 minutes.")}
	case isFull:
		return blocker{"restic has run out of room: " + quoted,
			byHand("Make room there. Then %s on %s frees the room of forgotten snapshots and of unfinished backups.", "prune")}
	case isTooNew:
		return blocker{"a newer restic has created " + name, model.Advise("Install a newer restic on %s.", res.Node)}
	case isAbsent:
		return blocker{"there is no repository at " + r.address, model.Advise("Mount it, or correct backup.restic.repository. "+
			"To create a new one, run %s on the alsbot host.", model.Code("alsbot setup --restic ADDRESS"))}
	case isDamaged:
		return blocker{name + " is damaged: " + quoted, model.Advise("Repair it, as %s#repair-a-repository shows.", pageOfRestic)}
	case otherTrouble:
	}

	if stage == "open" || stage == "create" {
		return blocker{name + " can't be reached: " + quoted, byHand("Find out why with %s on %s.", "snapshots")}
	}
	return blocker{"restic has failed: " + quoted, byHand("Check the repository with %s on %s.", "check")}
}

// blockerAt is blockerOf for a step that has worked with a backup of any kind.
func blockerAt(a backups.Archive, res model.Result) blocker {
	if archives.SnapshotOf(a) == nil {
		return blockerOf(res)
	}
	return repositoryOf(a).blockerOf(res)
}

// PrepareRestic returns the step that installs restic on a host, and whether the host needs it. With creates, the step also creates
// the repository, unless that exists.
func PrepareRestic(c model.Cluster, host string, creates bool) (_ model.Step, isNeeded bool) {
	r, isUsed := repositoryOn(c, host)
	argv := newHostRun(c, host).argv(resticCreateScript, source.Part{}, source.LocalRepository(r.address))
	s := probeRepository.Probe(host, argv).WithLimit(15 * time.Minute)
	if creates {
		s = r.open(s)
	}
	return s, isUsed
}

// WhyUnprepared says why that step has failed, and what to do.
func WhyUnprepared(c model.Cluster, res model.Result) model.Finding {
	r, _ := repositoryOn(c, res.Node)
	why := r.blockerOf(res)
	return model.Finding{Level: model.Stop, Text: why.why, Fix: why.fix}
}
