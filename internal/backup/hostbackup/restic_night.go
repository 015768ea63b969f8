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
// exiting with 0 after it has lost data, so only that step can tell that a backup exists.

var (
	resticTakeScript = nodescript.Load("backup/restic/take.sh")
	resticTendScript = nodescript.Load("backup/restic/tend.sh")

	stepTend = model.StepID{Key: "repository-check", Label: "check the repository"}
)

const (
	// maxForgotten is how many snapshots of a host restic forgets in one night.
	maxForgotten = 200
	// pruneAfter is the time from the first forgotten snapshot to the prune. With a backup each night, that makes one prune a week.
	pruneAfter = 5*24*time.Hour + 12*time.Hour
)

// expectedID returns the ID that the repository must have, or "" for any. A new address in the config may lead anywhere. At the old
// address, another repository is only accepted by a person, and after a run has reported it.
func (r repository) expectedID(c model.Cluster) string {
	all := archives.SnapshotsOf(c, r.host)
	last := lastSnapshot(all)
	isReported := last.State == source.Vanished && !slices.ContainsFunc(all, archives.HasSnapshot)
	isByPerson := !c.Scheduled && !c.Unattended
	if last.Repository != r.address || (isReported && isByPerson) {
		return ""
	}
	return last.RepositoryID
}

// takeSnapshot returns the step that backs up a series with restic. args is the result of planFiles.
func (l *listing) takeSnapshot(work model.SeriesWork, c model.Cluster, args []string) model.Step {
	r, _ := repositoryOn(c, l.hostRun.host)
	own := []string{work.Path, r.address, source.LocalRepository(r.address), r.expectedID(c), r.host, "changed"}
	if _, isFlawed := flawOf(archives.SnapshotsOf(c, r.host)); isFlawed { // After a repair, restic would fail at each file that it has lost.
		own[len(own)-1] = "all"
	}
	return r.open(l.step(stepOf("back up", work.Part), resticTakeScript, work.Part, append(own, args...)...))
}

// flawOf returns the data that has shown damage in a host's repository, and whether that is damaged.
func flawOf(snapshots []backups.Archive) (_ source.Portion, isFlawed bool) {
	for _, a := range snapshots {
		if s := archives.SnapshotOf(a); s.MayExist() && (s.State == source.Flawed || s.Flaw != "") {
			return s.Flaw, true
		}
	}
	return "", false
}

// tend returns the step that checks the repository after a backup, and applies retention to it. taken is the number of new
// snapshots. A prune waits for a night that has them all, because it removes the data of an unfinished one.
func (r repository) tend(c model.Cluster, taken int) model.Step {
	all := archives.SnapshotsOf(c, r.host)
	var forget []string
	for _, a := range slices.Backward(archives.Dropped(c, r.host)) {
		forget = append(forget, archives.SnapshotOf(a).ID)
	}

	space := "keep"
	if due := lastSnapshot(all).PruneAt; !due.IsZero() && c.PlannedAt().After(due) {
		space = strconv.Itoa(taken)
	}

	flaw, _ := flawOf(all)
	return r.check(c, r.host, r.expectedID(c), flaw, append([]string{space}, forget[:min(len(forget), maxForgotten)]...)...)
}

// check returns the step with which a host checks the repository, and reads a portion of its data.
func (r repository) check(c model.Cluster, from, id string, read source.Portion, then ...string) model.Step {
	args := append([]string{id, string(read), r.host}, then...)
	return r.open(newHostRun(c, from).step(stepTend, resticTendScript, source.Part{}, args...)).Tolerated()
}

func lastSnapshot(snapshots []backups.Archive) source.Snapshot {
	if len(snapshots) == 0 {
		return source.Snapshot{}
	}
	return *archives.SnapshotOf(snapshots[0])
}

// withChecks adds the checks of the repositories of some hosts to a plan's steps. Each follows the backups of its host. A check locks its
// repository, so hosts that may share one check it after all backups, and one after the other.
func withChecks(steps []model.Step, c model.Cluster, checks []model.Step) []model.Step {
	addresses := map[string]bool{}
	for _, s := range checks {
		r, _ := repositoryOn(c, s.Node)
		addresses[r.address] = true
	}
	for _, s := range checks {
		s.Parallel = len(addresses) == len(checks)
		steps = append(steps, s)
	}
	return steps
}

// checked is the outcome of a host's check of its repository.
type checked struct {
	repository
	listed
	res model.Result
	// why is set unless the check has passed. isDamaged is true if it has found damage.
	why       blocker
	isDamaged bool
	portion   source.Portion
}

func (r repository) readCheck(p model.Plan, from string, rs model.Results) checked {
	res, _ := rs.Of(stepTend, from)
	k := checked{repository: r, listed: readRepository(res), res: res}
	if i := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Key == stepTend.Key && s.Node == from }); i >= 0 {
		k.portion = source.Portion(p.Steps[i].Argv[len(hostRun{}.argv(resticTendScript, source.Part{}))+1])
	}
	if seen := model.KeyValues(res.Output); seen["checked"] == "" {
		found, _ := troubleOf(res)
		k.why, k.isDamaged = r.blockerOf(res), seen["problem"] == "restic-check" && found == isDamaged && res.Trouble == ""
	}
	return k
}

// stateOf returns how a recorded snapshot stands after the check.
func (k checked) stateOf(s source.Snapshot) source.Snapshot {
	hasFailedToOpen := model.KeyValues(k.res.Output)["problem"] == "restic-open"
	switch isThere := k.has(s.ID); {
	case s.State == source.Released:
	case k.snapshots == nil && hasFailedToOpen && s.State == source.InRepository:
		s.State = source.Unreachable
	case k.snapshots == nil:
	case !isThere && s.RepositoryID != k.id && s.Repository != k.address:
		s.State = source.Elsewhere
	case !isThere:
		s.State = source.Vanished
	case k.isDamaged:
		s.State, s.Flaw = source.Flawed, cmp.Or(s.Flaw, k.portion)
	case !k.why.isSet():
		s.State, s.Flaw = source.InRepository, ""
		s.Repository = k.address
	case s.Flaw != "":
		s.State = source.Flawed
	case s.State != source.Flawed:
		s.State = source.InRepository
	}

	return s
}

// readings returns the changes of some records, and remarks on the snapshots that are newly missing. amend may change a snapshot further.
func (k checked) readings(v *model.Verdict, c model.Cluster, all []backups.Archive, amend func(backups.Archive, *source.Snapshot)) {
	count := map[source.State]int{}
	for _, a := range all {
		was := *archives.SnapshotOf(a)
		now := k.stateOf(was)
		amend(a, &now)
		if now.State != was.State {
			now.Since = c.PlannedAt()
			count[now.State]++
		}
		if now != was {
			v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Source: &source.Part{Snapshot: &now}})
		}
	}

	if n := count[source.Vanished]; n > 0 {
		v.ShouldNotify = true
		v.AddRemark(prose.Count(n, "backup")+" of "+k.host+" "+prose.IsOrAre(n)+" missing in "+k.address,
			model.Advise("Find out who has removed or retagged snapshots there."))
	}

	if n := count[source.Elsewhere]; n > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "The former repository of "+k.host+" keeps "+prose.Count(n, "backup")+
			", which only restic itself can restore now")
	}
}

// night is what a backup has done with one host's repository.
type night struct {
	checked
	wasFlawed bool
	flaw      source.Portion
	// next has the facts that the new snapshots pass on.
	next source.Snapshot
	// minSizes has, by the name of a series, the size that follows from the backups which this night has cleared.
	minSizes map[string]int64
}

// judgeNights reads the check of each repository of a backup. It adds the changes of earlier records to the verdict.
func judgeNights(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) map[string]*night {
	nights := map[string]*night{}
	for _, work := range p.Series {
		if work.Part.Snapshot == nil || work.Blocker != "" || nights[work.Node] != nil {
			continue
		}

		all := archives.SnapshotsOf(c, work.Node)
		n := &night{checked: repository{c.Name, work.Node, work.Part.Snapshot.Repository}.readCheck(p, work.Node, rs)}
		n.flaw, n.wasFlawed = flawOf(all)
		if last := lastSnapshot(all); last.RepositoryID == n.id || n.id == "" {
			n.next.PruneAt, n.next.OnlyAppends = last.PruneAt, last.OnlyAppends
			n.next.UncheckedSince = last.UncheckedSince
		}

		released := n.judgeRetention(v, c)
		n.readings(v, c, all, func(a backups.Archive, s *source.Snapshot) {
			if a.Run == all[0].Run && s.RepositoryID == n.id { // The night may have no new snapshot that passes these facts on.
				s.PruneAt, s.OnlyAppends = n.next.PruneAt, n.next.OnlyAppends
			}
			if slices.Contains(released, s.ID) {
				s.State = source.Released
			}
		})

		n.clearSuspects(v, c, p.Series, released)
		nights[work.Node] = n
	}

	return nights
}

// clearSuspects verifies the earlier backups that were suspect only because of their repository, once a check has passed with their
// snapshots in it. Nobody has compared their sizes yet. So it goes from the oldest to the newest, and one that has shrunk stays suspect.
func (n *night) clearSuspects(v *model.Verdict, c model.Cluster, tonight []model.SeriesWork, released []string) {
	if n.why.isSet() {
		return
	}

	cleared := 0
	n.minSizes = map[string]int64{}
	for _, a := range slices.Backward(archives.SnapshotsOf(c, n.host)) {
		s := n.stateOf(*archives.SnapshotOf(a))
		isSound := s.State == source.InRepository && !slices.Contains(released, s.ID)
		if a.Verdict != backups.Suspect || a.OnlySmall || !isSound {
			continue
		}

		i := slices.IndexFunc(tonight, func(work model.SeriesWork) bool { return work.Node == a.Node && work.Part.Name() == a.File })
		if i < 0 || whySuspect(n.withMinSize(tonight[i]), a).isSet() {
			continue
		}

		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, Verdict: backups.Verified})
		c.History.Sizes = []int64{archives.DataSize(a)}
		n.minSizes[a.File] = archives.MinSize(c)
		cleared++
	}

	if cleared > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "The repository of "+n.host+" has passed its check, so "+
			prose.Count(cleared, "earlier backup")+" "+prose.IsOrAre(cleared)+" no longer suspect")
	}
}

// withMinSize raises the size that the plan expects of a series to that which follows from its last cleared backup.
func (n *night) withMinSize(work model.SeriesWork) model.SeriesWork {
	work.MinSize = max(work.MinSize, n.minSizes[work.Part.Name()])
	return work
}

var refusesToDelete = regexp.MustCompile(`(?i)\b403\b|forbidden|denied|not permitted`)

// judgeRetention returns the snapshots that alsbot has done with. A server that refuses to delete is remarked on once.
func (n *night) judgeRetention(v *model.Verdict, c model.Cluster) (released []string) {
	forgotten, kept := valuesOf(n.res, "forgotten"), valuesOf(n.res, "kept")
	switch found, quoted := troubleOf(n.res); {
	case len(kept) == 0:
	case found == isLocked || found == isFull: // The next backup tries again.
		kept = nil
	case !slices.ContainsFunc(valuesOf(n.res, "restic"), refusesToDelete.MatchString):
		kept = nil
		v.AddRemark("restic couldn't remove old snapshots from "+n.address+": "+quoted, model.Advise("The next backup tries again."))
	case !n.next.OnlyAppends:
		v.AddRemark("restic couldn't remove old snapshots from "+n.address+", as on a server that only appends",
			model.Advise("Remove them on that server, as %s#a-server-that-only-appends shows. alsbot won't say this again.", pageOfRestic))
	}

	if len(forgotten)+len(kept) > 0 {
		n.next.OnlyAppends = len(forgotten) == 0
	}

	if model.KeyValues(n.res.Output)["pruned"] != "" || n.next.OnlyAppends {
		n.next.PruneAt = time.Time{}
	} else if len(forgotten) > 0 && n.next.PruneAt.IsZero() {
		n.next.PruneAt = c.PlannedAt().Add(pruneAfter)
	}

	if why := n.blockerOf(n.res); !n.why.isSet() && !n.res.OK() {
		v.AddRemark("Old snapshots of "+n.host+" still take room: "+why.why, why.fix)
	}
	return append(forgotten, kept...)
}

// complete gives a new backup what its step has printed of its snapshot. It returns why that backup is suspect, if its repository is.
func (n *night) complete(a *backups.Archive, seen map[string]string, c model.Cluster) blocker {
	s := n.next
	s.Repository, s.RepositoryID = n.address, seen["repository"]
	s.ID = seen["snapshot"]
	s.Bytes, s.Since = prose.ParseBytes(seen["bytes"]), c.PlannedAt()
	s.UncheckedSince = time.Time{}
	if n.why.isSet() && !n.isDamaged {
		s.UncheckedSince = cmp.Or(n.next.UncheckedSince, c.PlannedAt())
	}
	if n.wasFlawed {
		s.State, s.Flaw = source.Flawed, n.flaw
	}

	s = n.stateOf(s)
	const block = 4096
	a.Source.Snapshot, a.Unpacked = &s, prose.AddSizes(s.Bytes, block*prose.ParseBytes(a.Files))
	switch {
	case s.State == source.Vanished:
		return blocker{"the repository has lost its snapshot", model.Advise("Find out who removes snapshots from %s.", n.address)}
	case s.State == source.Unreachable:
		return blocker{"it is suspect, because its repository didn't open afterwards: " + n.why.why, n.why.fix}
	case s.State == source.Flawed && !n.isDamaged:
		return blocker{"it is suspect, because its repository was damaged, and couldn't be checked again: " + n.why.why, n.why.fix}
	case s.State == source.Flawed:
		return blocker{"it is suspect, because " + n.why.why, n.why.fix}
	}

	return blocker{}
}

// warnIfUnchecked says that a new snapshot counts although its repository couldn't be checked.
func (n *night) warnIfUnchecked(v *model.Verdict) {
	text := "The repository of " + n.host + " wasn't checked, and keeps its old snapshots: " + n.why.why
	if n.why.isSet() && !slices.Contains(v.Warnings, text) {
		v.AddRemark(text, n.why.fix)
	}
}

// wholeRead is the size of a host's trees up to which a rehearsal reads all data. Above it, each rehearsal reads a quarter.
const wholeRead = 10 << 30

// portionFor returns the data that the next rehearsal of a repository reads. snapshots has its backups, the newest first.
func portionFor(snapshots []backups.Archive) source.Portion {
	var bytes int64
	var last backups.Archive
	isCounted := map[string]bool{}
	for _, a := range snapshots {
		if !isCounted[a.File] && archives.HasSnapshot(a) {
			bytes, isCounted[a.File] = prose.AddSizes(bytes, archives.DataSize(a)), true
		}
		if a.Restored.After(last.Restored) {
			last = a
		}
	}

	switch flaw, _ := flawOf(snapshots); {
	case flaw != "":
		return flaw
	case bytes <= wholeRead:
		return source.AllData
	case last.Source == nil:
		return source.AllData.NextQuarter()
	}

	return last.Source.Snapshot.Read.NextQuarter()
}

// readData returns the step with which a host rehearses all snapshots of a backup's repository.
func readData(c model.Cluster, a backups.Archive, from string) model.Step {
	all := archives.SnapshotsOf(c, a.Node)
	if a.Cluster != c.Name {
		all = []backups.Archive{a}
	}
	s := repositoryOf(a).check(c, from, archives.SnapshotOf(a).RepositoryID, portionFor(all), "keep")
	s.Name = "read the repository's data"
	return s
}

// judgeReading returns the result of a rehearsal of a snapshot, or why it has failed.
func judgeReading(v *model.Verdict, c model.Cluster, p model.Plan, work model.SeriesWork, rs model.Results) (string, blocker) {
	a, _ := archives.Recorded(c, work.Backup) // The plan was made from this record.
	k := repositoryOf(a).readCheck(p, work.Node, rs)
	isRehearsed := func(id string) bool {
		return slices.ContainsFunc(p.Series, func(other model.SeriesWork) bool { return other.Backup == id })
	}
	isFirst := slices.IndexFunc(p.Series, func(other model.SeriesWork) bool {
		return other.Node == work.Node && other.Part.Snapshot != nil
	})

	// Another host may fail for reasons of its own, so only the repository's own host changes the records.
	if p.Series[isFirst].Backup == work.Backup && a.Node == work.Node && a.Cluster == c.Name {
		k.readings(v, c, archives.SnapshotsOf(c, a.Node), func(b backups.Archive, s *source.Snapshot) {
			if isRehearsed(b.Run) && !k.why.isSet() {
				s.Read = k.portion
			}
		})
	}

	switch {
	case k.snapshots != nil && !k.has(archives.SnapshotOf(a).ID):
		return "", blocker{"its snapshot is no longer in " + k.address, archives.TakeOneOnHosts(c)}
	case k.isDamaged:
		v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Cluster: a.Cluster, NotRestored: c.PlannedAt()})
	}

	return "restic has read " + k.portion.Words(), k.why
}

// warnOfLeftSnapshots tells the first backup of a host that no longer has an incremental source. recorded has its backups, the newest first.
func warnOfLeftSnapshots(p *model.Plan, c model.Cluster, host string, recorded []backups.Archive) {
	_, isUsed := repositoryOn(c, host)
	if i := slices.IndexFunc(recorded, archives.HasSnapshot); !isUsed && i >= 0 && recorded[i].Of == recorded[0].Of {
		p.Findings.Warn(host+" has no incremental source now, so alsbot no longer checks or forgets its snapshots in "+
			repositoryOf(recorded[i]).address, model.Advise("Remove them with restic when you no longer need them."))
	}
}
