package builtin

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/ops/work"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// This file finds the last change of a cluster that can be undone, and the command that undoes it.

// undoHorizon is how far back `undo` searches, unless os.undo_within is longer. The undo of an older restore would set too much data aside.
const undoHorizon = 7 * 24 * time.Hour

// undoSearch is the search for one cluster's last change that can be undone.
type undoSearch struct {
	tx       store.Tx
	commands model.Catalogue
	cluster  config.Cluster
	later    []runs.Run // later contains the changes that the search has passed, which may have undone an older change.

	// undo is the request that takes change back. Both are zero if the search has found nothing.
	change runs.Run
	undo   model.Request
	// running is a change that is still at work. lastingChange is the newest change that has no undo, if it is newer than change.
	running, lastingChange runs.Run
}

// searchUndo searches a cluster's recent changes, the newest first. If named isn't the zero Run, only that run is a candidate.
func searchUndo(tx store.Tx, commands model.Catalogue, cluster config.Cluster, named runs.Run) (*undoSearch, error) {
	since := time.Now().Add(-max(undoHorizon, cluster.OS.UndoWithin))
	if named.ID != "" {
		since = named.Asked
	}
	changes, err := changesSince(tx, cluster.Name, since)
	if err != nil {
		return nil, err
	}

	s := &undoSearch{tx: tx, commands: commands, cluster: cluster}
	for _, head := range changes {
		if !head.State.Final() {
			s.running = head
			continue
		}

		r, _, err := runs.Get(tx, head.ID)
		if err != nil {
			return nil, err
		}
		if named.ID == "" || r.ID == named.ID {
			if err := s.consider(r); err != nil {
				return nil, err
			}
		}
		if s.change.ID != "" {
			break
		}
		s.later = append(s.later, r)
	}

	return s, nil
}

// changesSince returns the heads of a cluster's changes that have started and were active since a time. It leaves out backups, and
// restores that only put data beside the live data. The change that started last comes first.
func changesSince(tx store.Tx, cluster string, since time.Time) (changes []runs.Run, err error) {
	searched := 0
	err = runs.LatestSince(tx, cluster, since, runs.Head, func(r runs.Run) bool {
		restoresBeside := r.Request.Operation == archives.RestoreSource && hostbackup.IsBeside(r.Request)
		isChange := !policy.ReadOnly(r) && !work.OfRequest(r.Request).OnlyBacksUp() && !restoresBeside
		if isChange && !r.Started.IsZero() {
			changes = append(changes, r)
		}
		searched++
		return searched < maxSearched
	})

	slices.SortStableFunc(changes, func(a, b runs.Run) int { return b.Started.Compare(a.Started) })
	return changes, err
}

// consider ends the search at a run if that run can be undone. It skips an undo, so that a second `undo` goes further back.
func (s *undoSearch) consider(r runs.Run) (err error) {
	if s.isUndo(r) {
		return nil
	}

	var undo model.Request
	var isUndone bool
	switch {
	case osupdates.IsPatch(r.Request):
		undo, isUndone, err = s.undoOfUpdate(r)
	case stacks.IsUpdate(r.Request):
		undo, isUndone, err = s.undoOfImages(r)
	default:
		undo = s.recordedUndo(r)
		isUndone = s.hasSucceeded(undo)
	}
	if err != nil {
		return err
	}

	switch {
	case isUndone:
	case undo.Operation != "":
		undo.Cluster = s.cluster.Name // The cluster may have been renamed since the run.
		s.change, s.undo = r, undo
	case s.lastingChange.ID == "":
		s.lastingChange = r
	}
	return nil
}

// isUndo reports whether a run takes another run back. alsbot itself changes a host only to repair a bad update.
func (s *undoSearch) isUndo(r runs.Run) bool {
	return ops.IsUndo(r.Request) || r.Request.Has(archives.FlagUndo) || r.By == runs.System
}

// parse returns the request of a command that alsbot has written, or the zero Request if the cluster has no such command.
func (s *undoSearch) parse(command string) model.Request {
	req, err := grammar.ParseForAnyKind(command, s.commands)
	if err != nil || req.Definition != "" { // A procedure of the config may have taken the command's name.
		return model.Request{}
	}
	return req
}

// recordedUndo returns the undo that a run's result has named, or the zero Request. For a restore on ALS, that is the restore of the
// export which the run took first.
func (s *undoSearch) recordedUndo(r runs.Run) model.Request {
	if r.Next.Undo && len(r.Next.Offers) > 0 {
		return s.parse(r.Next.Offers[0])
	}

	for _, command := range r.Next.Commands {
		if req := s.parse(command); req.Flag(archives.FlagUndo) == r.ID {
			return req
		}
	}

	isWayBack := func(a backups.Archive) bool { return a.IsBeforeRestore() && a.Good() }
	if r.Verdict != nil && slices.ContainsFunc(r.Verdict.Archives, isWayBack) {
		return s.parse(r.Request.Operation + " " + r.ID)
	}
	return model.Request{}
}

// hasSucceeded reports whether one of the later runs has carried out an undo.
func (s *undoSearch) hasSucceeded(undo model.Request) bool {
	undo.Cluster = ""
	return slices.ContainsFunc(s.later, func(r runs.Run) bool {
		req := r.Request.Plain()
		req.Cluster, req.Reason = "", ""
		return r.State == runs.Succeeded && req.Command() == undo.Command()
	})
}

// undoOfUpdate returns the undo of a run of `os patch`, or the zero Request if no host keeps its old packages. If the update has broken
// a host, the undo is the next step of that host's repair. isUndone is true if none of the run's updates is left to undo.
func (s *undoSearch) undoOfUpdate(r runs.Run) (undo model.Request, isUndone bool, err error) {
	plans, err := machinestore.RollbackPlans(s.tx, s.cluster.Name)
	if err != nil {
		return undo, false, err
	}
	for _, host := range slices.Sorted(maps.Keys(plans)) {
		if next := failedhost.Next(plans[host]); next.Verb == failedhost.Undo && next.Run == r.ID {
			return s.parse(string(next.Command())), false, nil
		}
	}

	whole := s.parse(osupdates.Undo.Name + " " + r.ID)
	hosts := s.hostsWithUpdatesOf(r)
	if len(hosts) == 0 || s.hasSucceeded(whole) {
		return undo, true, nil
	}

	states, err := machinestore.States(s.tx, s.cluster.Name)
	if err != nil {
		return undo, false, err
	}
	if slices.ContainsFunc(hosts, func(host string) bool { return states[host].Keeps(r.ID) }) {
		return whole, false, nil
	}
	return undo, false, nil
}

// hostsWithUpdatesOf returns the hosts that have a version which a run of `os patch` installed, and which no later undo took off.
func (s *undoSearch) hostsWithUpdatesOf(r runs.Run) (hosts []string) {
	type installed struct{ host, name, version string }

	isGone := map[installed]bool{}
	for _, later := range s.later {
		for _, step := range later.Steps {
			if !osupdates.IsUndoing(step.Step) || !step.Sent || step.HasFailed() {
				continue
			}
			for _, pkg := range osupdates.UndoneBy(step.Step) {
				isGone[installed{step.Step.Node, pkg.Name, pkg.Version}] = true
			}
		}
	}

	for _, installation := range r.Installations() {
		for _, host := range installation.Hosts {
			isLeft := func(pkg changelog.Package) bool { return !isGone[installed{host.Name, pkg.Name, pkg.New}] }
			if slices.ContainsFunc(installation.Packages, isLeft) {
				hosts = append(hosts, host.Name)
			}
		}
	}
	return hosts
}

// undoOfImages returns the undo of a run of `stacks update`. If the update has broken a host, that is the undo which repairs the host.
// isUndone is true if the hosts no longer run any of its images.
func (s *undoSearch) undoOfImages(r runs.Run) (undo model.Request, isUndone bool, err error) {
	states, err := machinestore.States(s.tx, s.cluster.Name)
	if err != nil {
		return undo, false, err
	}

	isLeft := false
	for _, change := range r.SwitchedStacks() {
		state := states[change.Host]
		item, _ := state.Left.Find(machine.Unfinished)
		if repair := s.parse(item.Repair); stacks.IsUndo(repair) && repair.Arg(0) == r.ID {
			return repair, false, nil
		}

		isLeft = isLeft || mayStillRun(change, state.Images)
	}

	whole := s.parse(stacks.Undo.Name + " " + r.ID)
	return whole, !isLeft || s.hasSucceeded(whole), nil
}

// mayStillRun reports whether a host may still have any image that a change gave it. A stack that the reading lacks may be down.
func mayStillRun(change model.StackChange, reading machine.ImageReading) bool {
	for _, image := range change.Images {
		for _, name := range image.Services {
			svc, isListed := reading.Find(change.Stack, name)
			if !isListed || reading.Unknown != "" || svc.Runs(image.To) {
				return true
			}
		}
	}
	return false
}
