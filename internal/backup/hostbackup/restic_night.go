package hostbackup

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file plans the snapshots of a backup, and the step that then compares each host's repository with the records. restic goes on
// exiting with 0 after it lost data, so only that step can confirm that a backup exists.

var (
	resticTakeScript = nodescript.Load("backup/restic/take.sh")
	resticTendScript = nodescript.Load("backup/restic/tend.sh")

	stepCheckRepository = model.StepID{Key: "repository-check", Label: "check the repository"}
)

const (
	// maxForgotten is how many snapshots of a host restic forgets in one backup run.
	maxForgotten = 200
	// pruneAfter is the time from the first forgotten snapshot to the prune. With a backup each night, that makes one prune a week.
	pruneAfter = 5*24*time.Hour + 12*time.Hour
)

// expectedID returns the ID that the restic repository must have, so that no backup goes unnoticed into a replaced one. It returns "" if
// any repository is accepted, as at a new address in the config. At the old address, another repository is accepted only in a run that a
// person started, and only after an earlier run reported that the snapshots are gone.
func (r repository) expectedID(c model.Cluster) string {
	snapshots := archives.SnapshotsOf(c, r.host)
	last := lastSnapshot(snapshots)
	if last.Repository != r.address {
		return ""
	}

	isLossReported := last.State == source.Vanished && !slices.ContainsFunc(snapshots, archives.HasSnapshot)
	isByPerson := !c.Scheduled && !c.Unattended
	if isLossReported && isByPerson {
		return ""
	}
	return last.RepositoryID
}

// takeSnapshot returns the step that backs up a list of paths or a Compose stack with restic. args contains the paths and exclusions.
func (l *listing) takeSnapshot(work model.SeriesWork, c model.Cluster, args []string) model.Step {
	repo, _ := repositoryOn(c, l.hostRun.host)
	filesToRead := "changed"
	// An earlier check found the repository damaged.
	if _, isFlawed := flawOf(archives.SnapshotsOf(c, repo.host)); isFlawed {
		filesToRead = "all" // After a repair, restic would otherwise fail at each unchanged file whose data the repository lost.
	}

	resticArgs := []string{work.Path, repo.address, source.LocalRepository(repo.address), repo.expectedID(c), repo.host, filesToRead}
	return repo.withKeys(l.step(stepOf("back up", work.Part), resticTakeScript, work.Part, append(resticArgs, args...)...))
}

// flawOf reports whether the records of a host's snapshots say that their repository is damaged. It also returns the portion of the data
// in which the damage showed, which is "" if no data had to be read to find it.
func flawOf(snapshots []backups.Archive) (_ source.Portion, isFlawed bool) {
	for _, a := range snapshots {
		snapshot := archives.SnapshotOf(a)
		if !snapshot.MayExist() {
			continue
		}
		if snapshot.State == source.Flawed || snapshot.Flaw != "" {
			return snapshot.Flaw, true
		}
	}
	return "", false
}

// noPrune is the argument of tend.sh that keeps it from pruning the repository.
const noPrune = "keep"

// checkAndForget returns the step that checks a restic repository after a backup, and forgets the snapshots that retention dropped.
// It also prunes the repository when that is due. newSnapshots is how many snapshots the run should take. The script prunes only if the run
// took them all, because a prune removes the data of an unfinished snapshot.
// For the same reason, a backup with --of (isSelective) never prunes.
func (r repository) checkAndForget(c model.Cluster, newSnapshots int, isSelective bool) model.Step {
	var toForget []string
	for _, a := range slices.Backward(archives.Dropped(c, r.host)) {
		toForget = append(toForget, archives.SnapshotOf(a).ID)
	}
	toForget = toForget[:min(len(toForget), maxForgotten)]

	snapshots := archives.SnapshotsOf(c, r.host)
	prune := noPrune
	pruneAt := lastSnapshot(snapshots).PruneAt
	isPruneDue := !pruneAt.IsZero() && c.PlannedAt().After(pruneAt)
	if isPruneDue && !isSelective {
		prune = strconv.Itoa(newSnapshots)
	}

	flaw, _ := flawOf(snapshots) // Damaged data is read again until it is repaired.
	retention := append([]string{prune}, toForget...)
	return r.check(c, r.host, r.expectedID(c), flaw, retention...)
}

// check returns the step with which the host named by from checks the repository, and reads a portion of its data. expectedID is the ID
// that the repository must have, or "". retention contains the last arguments of tend.sh: when to prune, and the snapshots to forget.
func (r repository) check(c model.Cluster, from, expectedID string, portion source.Portion, retention ...string) model.Step {
	args := append([]string{expectedID, string(portion), r.host}, retention...)
	step := newHostRun(c, from).step(stepCheckRepository, resticTendScript, source.Part{}, args...)
	return r.withKeys(step).Tolerated()
}

// lastSnapshot returns the snapshot of the first of some backups, which have the newest first. Without backups, it returns the zero value.
func lastSnapshot(snapshots []backups.Archive) source.Snapshot {
	if len(snapshots) == 0 {
		return source.Snapshot{}
	}
	return *archives.SnapshotOf(snapshots[0])
}

// withChecks adds the checks of some hosts' repositories to a plan's steps. Each check follows the backups of its host. A check locks its
// repository, so if any hosts share a repository, the checks run after all backups, and one after the other.
func withChecks(steps []model.Step, c model.Cluster, checks []model.Step) []model.Step {
	addresses := map[string]bool{}
	for _, check := range checks {
		repo, _ := repositoryOn(c, check.Node)
		addresses[repo.address] = true
	}

	eachHasOwnRepository := len(addresses) == len(checks)
	for _, check := range checks {
		check.Parallel = eachHasOwnRepository
		steps = append(steps, check)
	}
	return steps
}

// repositoryCheck is the outcome of a host's check of a repository.
type repositoryCheck struct {
	repository
	snapshotList
	res model.Result
	// why is set unless the check passed. isDamaged is true if the check found damage. portion is the data that it was to read.
	why       blocker
	isDamaged bool
	portion   source.Portion
}

// readCheck parses the result of the step with which the host named by from checked the repository.
func (r repository) readCheck(p model.Plan, from string, rs model.Results) repositoryCheck {
	res, _ := rs.Of(stepCheckRepository, from)
	check := repositoryCheck{repository: r, snapshotList: readRepository(res), res: res, portion: plannedPortion(p, from)}
	seen := model.KeyValues(res.Output)
	if seen["checked"] != "" {
		return check
	}

	check.why = r.blockerOf(res)
	kind, _ := troubleOf(res)
	checkItselfFailed := seen["problem"] == "restic-check" && res.Trouble == ""
	check.isDamaged = checkItselfFailed && kind == troubleDamaged
	return check
}

// plannedPortion returns the portion of a repository's data that a plan lets a host read. It is "" if the host has no check.
func plannedPortion(p model.Plan, host string) source.Portion {
	// The portion is the second argument of tend.sh, after those that all scripts get.
	commonArgs := len(hostRun{}.argv(resticTendScript, source.Part{}))
	for _, step := range p.Steps {
		if step.Key == stepCheckRepository.Key && step.Node == host {
			return source.Portion(step.Argv[commonArgs+1])
		}
	}
	return ""
}

// stateOf returns the record of a snapshot, updated with what a check of its restic repository found. The snapshot may be fine, missing,
// unreachable, left in a former repository, or possibly damaged. Flaw remembers in which portion of the data the damage showed.
func (rc repositoryCheck) stateOf(s source.Snapshot) source.Snapshot {
	// Retention dropped the snapshot, so it no longer matters.
	if s.State == source.Released {
		return s
	}
	if rc.snapshots == nil { // The check didn't get as far as listing the snapshots.
		failedToOpen := model.KeyValues(rc.res.Output)["problem"] == "restic-open"
		if failedToOpen && s.State == source.InRepository {
			s.State = source.Unreachable
		}
		return s
	}

	isListed := rc.has(s.ID)
	isOfOtherRepository := s.RepositoryID != rc.id && s.Repository != rc.address
	switch {
	case !isListed && isOfOtherRepository:
		s.State = source.Elsewhere
	case !isListed:
		s.State = source.Vanished
	case rc.isDamaged:
		s.State, s.Flaw = source.Flawed, cmp.Or(s.Flaw, rc.portion)
	// The check passed.
	case !rc.why.isSet():
		s.State, s.Flaw = source.InRepository, ""
		s.Repository = rc.address
	case s.Flaw != "" || s.State == source.Flawed: // The check failed for another reason, so it can't clear known damage.
		s.State = source.Flawed
	default:
		s.State = source.InRepository
	}

	return s
}

// updateRecords adds to a verdict what a check of a restic repository changes in the records of some snapshots. It also remarks on those
// that are newly missing, or left in a former repository. amend is called for each snapshot after its new state is set, and may change it.
func (rc repositoryCheck) updateRecords(v *model.Verdict, c model.Cluster, snapshots []backups.Archive,
	amend func(backups.Archive, *source.Snapshot)) {
	changedTo := map[source.State]int{}
	for _, a := range snapshots {
		before := *archives.SnapshotOf(a)
		after := rc.stateOf(before)
		amend(a, &after)
		if after.State != before.State {
			after.Since = c.PlannedAt()
			changedTo[after.State]++
		}
		if after != before {
			v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Source: &source.Part{Snapshot: &after}})
		}
	}

	if n := changedTo[source.Vanished]; n > 0 {
		v.ShouldNotify = true
		v.AddRemark(prose.Count(n, "backup")+" of "+rc.host+" "+prose.IsOrAre(n)+" missing in "+rc.address,
			model.Advise("Find out who has removed or retagged snapshots there."))
	}

	if n := changedTo[source.Elsewhere]; n > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "The former repository of "+rc.host+" keeps "+prose.Count(n, "backup")+
			", which only restic itself can restore now")
	}
}

// resticRun is what one backup run did with one host's repository.
type resticRun struct {
	repositoryCheck
	// wasFlawed and flaw are the results of flawOf for the records from before this run.
	wasFlawed bool
	flaw      source.Portion
	// next contains the facts about the repository that the new snapshots pass on to the next run.
	next source.Snapshot
	// minSizes contains, by the name of a series, the minimum size that follows from the suspect backups which this run cleared.
	minSizes map[string]int64
}

// judgeRepositories reads the check of each repository that a backup run used, and returns the outcomes by host.
// It adds the changes of earlier records to the verdict.
func judgeRepositories(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) map[string]*resticRun {
	byHost := map[string]*resticRun{}
	for _, work := range p.Series {
		if takesSnapshot(work) && byHost[work.Node] == nil {
			repo := repository{c.Name, work.Node, work.Part.Snapshot.Repository}
			byHost[work.Node] = repo.judge(v, c, p, rs)
		}
	}
	return byHost
}

// judge reads the result of the step that checked a host's restic repository after a backup run, and applied retention to it.
// It adds to the verdict what that changed in the records of the host's earlier snapshots.
func (r repository) judge(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) *resticRun {
	snapshots := archives.SnapshotsOf(c, r.host)
	rr := &resticRun{repositoryCheck: r.readCheck(p, r.host, rs)}
	rr.flaw, rr.wasFlawed = flawOf(snapshots)

	// Each snapshot's record passes facts about the repository on to the next run. They stay valid, unless the host opened another one.
	if last := lastSnapshot(snapshots); last.RepositoryID == rr.id || rr.id == "" {
		rr.next.PruneAt, rr.next.OnlyAppends = last.PruneAt, last.OnlyAppends
		rr.next.UncheckedSince = last.UncheckedSince
	}

	released := rr.judgeRetention(v, c)
	rr.updateRecords(v, c, snapshots, func(a backups.Archive, s *source.Snapshot) {
		isNewest := a.Run == snapshots[0].Run
		if isNewest && s.RepositoryID == rr.id { // The run may have taken no new snapshot that passes these facts on.
			s.PruneAt, s.OnlyAppends = rr.next.PruneAt, rr.next.OnlyAppends
		}
		if slices.Contains(released, s.ID) {
			s.State = source.Released
		}
	})

	rr.clearSuspects(v, c, p.Series, released)
	return rr
}

// clearSuspects marks earlier backups as verified that were suspect only because their restic repository was damaged or didn't open.
// That needs a passed check with their snapshots in it. Nobody compared their sizes yet, so it goes from the oldest to the newest,
// and a backup that shrank stays suspect. planned contains what this run backs up, and released the snapshots that retention dropped.
func (rr *resticRun) clearSuspects(v *model.Verdict, c model.Cluster, planned []model.SeriesWork, released []string) {
	// The check didn't pass.
	if rr.why.isSet() {
		return
	}

	cleared := 0
	rr.minSizes = map[string]int64{}
	for _, a := range slices.Backward(archives.SnapshotsOf(c, rr.host)) {
		snapshot := rr.stateOf(*archives.SnapshotOf(a))
		isHealthy := snapshot.State == source.InRepository && !slices.Contains(released, snapshot.ID)
		isSuspectForRepository := a.Verdict == backups.Suspect && !a.OnlySmall
		if !isSuspectForRepository || !isHealthy {
			continue
		}

		i := slices.IndexFunc(planned, func(work model.SeriesWork) bool { return work.Node == a.Node && work.Part.Name() == a.File })
		if i < 0 {
			continue
		}
		if whySuspect(rr.withMinSize(planned[i]), a) != "" {
			continue
		}

		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Verdict: backups.Verified})
		c.History.Sizes = []int64{archives.DataSize(a)}
		rr.minSizes[a.File] = archives.MinSize(c)
		cleared++
	}

	if cleared > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "The repository of "+rr.host+" has passed its check, so "+
			prose.Count(cleared, "earlier backup")+" "+prose.IsOrAre(cleared)+" no longer suspect")
	}
}

// withMinSize returns a series with its minimum size raised to the one that follows from its last cleared backup.
func (rr *resticRun) withMinSize(work model.SeriesWork) model.SeriesWork {
	work.MinSize = max(work.MinSize, rr.minSizes[work.Part.Name()])
	return work
}

// refusesToDelete matches the errors of a server that lets restic only append.
var refusesToDelete = regexp.MustCompile(`(?i)\b403\b|forbidden|denied|not permitted`)

// judgeRetention returns the IDs of the snapshots that alsbot no longer tries to remove: those that restic forgot, and those that
// a server refused to delete. It also sets when the repository is pruned next, and whether its server only appends.
func (rr *resticRun) judgeRetention(v *model.Verdict, c model.Cluster) (released []string) {
	forgotten := valuesOf(rr.res, "forgotten")
	refused := rr.judgeKeptSnapshots(v)
	if len(forgotten)+len(refused) > 0 {
		rr.next.OnlyAppends = len(forgotten) == 0
	}

	wasPruned := model.KeyValues(rr.res.Output)["pruned"] != ""
	if wasPruned || rr.next.OnlyAppends {
		rr.next.PruneAt = time.Time{}
	} else if len(forgotten) > 0 && rr.next.PruneAt.IsZero() {
		rr.next.PruneAt = c.PlannedAt().Add(pruneAfter)
	}

	failedAfterCheck := !rr.why.isSet() && !rr.res.OK()
	if failedAfterCheck {
		why := rr.blockerOf(rr.res)
		v.AddRemark("Old snapshots of "+rr.host+" still take room: "+why.why, why.fix)
	}
	return append(forgotten, refused...)
}

// judgeKeptSnapshots judges the snapshots that restic should have forgotten, and that are still there. If the server refused to delete
// them, it returns their IDs, and remarks on that only the first time. After any other error, it returns nil: the next backup tries again.
func (rr *resticRun) judgeKeptSnapshots(v *model.Verdict) (refused []string) {
	kept := valuesOf(rr.res, "kept")
	kind, quoted := troubleOf(rr.res)
	if len(kept) == 0 || kind == troubleLocked || kind == troubleDiskFull {
		return nil
	}

	isRefusal := slices.ContainsFunc(valuesOf(rr.res, "restic"), refusesToDelete.MatchString)
	if !isRefusal {
		v.AddRemark("restic couldn't remove old snapshots from "+rr.address+": "+quoted, model.Advise("The next backup tries again."))
		return nil
	}

	if !rr.next.OnlyAppends {
		v.AddRemark("restic couldn't remove old snapshots from "+rr.address+", as on a server that only appends",
			model.Advise("Remove them on that server, as %s#a-server-that-only-appends shows. alsbot won't say this again.", pageOfRestic))
	}
	return kept
}

// complete adds the restic snapshot to the record of a new backup, in the state that the following check of the repository found.
// seen contains the KEY=VALUE lines that the backup's step printed. If the snapshot is gone, or its repository is damaged or didn't open,
// it returns why the backup is suspect.
func (rr *resticRun) complete(a *backups.Archive, seen map[string]string, c model.Cluster) blocker {
	snapshot := rr.next
	snapshot.Repository, snapshot.RepositoryID = rr.address, seen["repository"]
	snapshot.ID = seen["snapshot"]
	snapshot.Bytes = prose.ParseBytes(seen["bytes"])
	snapshot.Since = c.PlannedAt()

	snapshot.UncheckedSince = time.Time{}
	// rr.why says why the check didn't pass.
	isUnchecked := rr.why.isSet() && !rr.isDamaged
	if isUnchecked {
		snapshot.UncheckedSince = cmp.Or(rr.next.UncheckedSince, c.PlannedAt())
	}
	// Damage from before this run counts until a check passes.
	if rr.wasFlawed {
		snapshot.State, snapshot.Flaw = source.Flawed, rr.flaw
	}
	snapshot = rr.stateOf(snapshot)

	const blockSize = 4096 // When it is unpacked, each file may take up to one more block than its size.
	a.Source.Snapshot = &snapshot
	a.Unpacked = prose.AddSizes(snapshot.Bytes, blockSize*prose.ParseBytes(a.Files))

	switch {
	case snapshot.State == source.Vanished:
		return blocker{"the repository has lost its snapshot", model.Advise("Find out who removes snapshots from %s.", rr.address)}
	case snapshot.State == source.Unreachable:
		return blocker{"it is suspect, because its repository didn't open afterwards: " + rr.why.why, rr.why.fix}
	case snapshot.State == source.Flawed && !rr.isDamaged:
		return blocker{"it is suspect, because its repository was damaged, and couldn't be checked again: " + rr.why.why, rr.why.fix}
	case snapshot.State == source.Flawed:
		return blocker{"it is suspect, because " + rr.why.why, rr.why.fix}
	}

	return blocker{}
}

// warnIfUnchecked adds a remark, once, if the repository couldn't be checked. The new snapshots count all the same.
func (rr *resticRun) warnIfUnchecked(v *model.Verdict) {
	text := "The repository of " + rr.host + " wasn't checked, and keeps its old snapshots: " + rr.why.why
	if rr.why.isSet() && !slices.Contains(v.Warnings, text) {
		v.AddRemark(text, rr.why.fix)
	}
}

// maxWholeRead is the size of a host's trees up to which a rehearsal reads all data. Above it, each rehearsal reads a quarter.
const maxWholeRead = 10 << 30

// portionFor returns the data that the next test of a restic repository reads, as a value of --read-data-subset. That is the damaged
// portion, or else all data of a small repository, or else the quarter after the last test's. snapshots contains its backups, the newest
// first.
func portionFor(snapshots []backups.Archive) source.Portion {
	var totalSize int64 // This counts the newest snapshot of each series.
	var lastRehearsed backups.Archive
	isCounted := map[string]bool{}
	for _, a := range snapshots {
		if !isCounted[a.File] && archives.HasSnapshot(a) {
			totalSize = prose.AddSizes(totalSize, archives.DataSize(a))
			isCounted[a.File] = true
		}
		if a.Restored.After(lastRehearsed.Restored) {
			lastRehearsed = a
		}
	}

	switch flaw, _ := flawOf(snapshots); {
	case flaw != "":
		return flaw
	case totalSize <= maxWholeRead:
		return source.AllData
	// No snapshot was tested yet, so this is the first quarter.
	case lastRehearsed.Source == nil:
		return source.AllData.NextQuarter()
	}

	return lastRehearsed.Source.Snapshot.Read.NextQuarter()
}

// readData returns the step with which the host named by from rehearses all snapshots of a backup's repository, by reading its data.
func readData(c model.Cluster, a backups.Archive, from string) model.Step {
	snapshots := archives.SnapshotsOf(c, a.Node)
	if a.Cluster != c.Name {
		snapshots = []backups.Archive{a}
	}

	step := repositoryOf(a).check(c, from, archives.SnapshotOf(a).RepositoryID, portionFor(snapshots), noPrune)
	step.Name = "read the repository's data"
	return step
}

// judgeReading returns the result of a restic snapshot's test, in which restic reads the repository's data instead of restoring it.
// If the test failed, it also says why. It adds to the verdict what the test changes in the records of the host's snapshots.
func judgeReading(v *model.Verdict, c model.Cluster, p model.Plan, work model.SeriesWork, rs model.Results) (string, blocker) {
	a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
	check := repositoryOf(a).readCheck(p, work.Node, rs)

	// One check covers all snapshots of a host, so only the first of them updates the records.
	i := slices.IndexFunc(p.Series, func(other model.SeriesWork) bool { return other.Node == work.Node && other.Part.Snapshot != nil })
	isFirstOfHost := p.Series[i].Backup == work.Backup
	// Another host may fail for reasons of its own, so only the repository's own host changes the records.
	isOnOwnHost := a.Node == work.Node && a.Cluster == c.Name
	if isFirstOfHost && isOnOwnHost {
		check.updateRecords(v, c, archives.SnapshotsOf(c, a.Node), func(recorded backups.Archive, s *source.Snapshot) {
			isRehearsed := slices.ContainsFunc(p.Series, func(other model.SeriesWork) bool { return other.Backup == recorded.Run })
			if isRehearsed && !check.why.isSet() {
				s.Read = check.portion
			}
		})
	}

	if check.snapshots != nil && !check.has(archives.SnapshotOf(a).ID) {
		return "", blocker{"its snapshot is no longer in " + check.address, archives.TakeOneOnHosts(c)}
	}
	if check.isDamaged {
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, NotRestored: c.PlannedAt()})
	}

	return "restic has read " + check.portion.Words(), check.why
}

// warnOfLeftSnapshots warns that a host's snapshots are no longer maintained, in the first backup after its last incremental source was
// removed. recorded contains the host's backups, the newest first.
func warnOfLeftSnapshots(p *model.Plan, c model.Cluster, host string, recorded []backups.Archive) {
	_, usesRestic := repositoryOn(c, host)
	i := slices.IndexFunc(recorded, archives.HasSnapshot)
	if usesRestic || i < 0 {
		return
	}

	newestSnapshot := recorded[i]
	isLaterFullBackup := func(a backups.Archive) bool { return a.Of != newestSnapshot.Of && !a.Selective }
	if !slices.ContainsFunc(recorded[:i], isLaterFullBackup) {
		p.Findings.Warn(host+" has no incremental source now, so alsbot no longer checks or forgets its snapshots in "+
			repositoryOf(newestSnapshot).address, model.Advise("Remove them with restic when you no longer need them."))
	}
}
