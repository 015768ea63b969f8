package followup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/copystore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides which missing copies alsbot makes up, and when. The IDs of the attempts are derived from the backup and the location,
// so the runs are the only record of them.

// IsCopy reports whether a run is a copy that alsbot has requested by itself.
func IsCopy(r runs.Run) bool { return r.By == runs.System && r.Request.Operation == fetch }

// IsCatchUp reports whether a run makes up missing copies.
func IsCatchUp(r runs.Run) bool { return r.CatchesUpIn != "" }

// Narrow hides the other locations, and the other files of the same backup run, from a make-up run.
func Narrow(r runs.Run, c *model.Cluster) {
	if !IsCatchUp(r) {
		return
	}
	c.CopyTo = slices.DeleteFunc(c.CopyTo, func(to model.CopyLocation) bool { return to.Dir != r.CatchesUpIn })
	c.History.Archives = slices.DeleteFunc(c.History.Archives, func(a backups.Archive) bool {
		return a.Of == r.After && !slices.Contains(r.CatchesUp, a.Run)
	})
}

// Gap has the backups that one location lacks, and that one run can copy.
type Gap struct {
	Files []backups.Archive
	// Maker is the run that has made the backups.
	Maker *runs.Run

	where, id string
	// attempts counts the make-up runs so far. futile counts those that were about one of the files which are still missing.
	attempts, futile int
	lastAttempt      time.Time
}

// Gaps returns what a location lacks of a cluster's backups, the newest first. It leaves out a backup whose automatic copy a person has
// cancelled, and one whose run isn't on record, which could hide such a cancel. It also leaves out copies that would only vanish again.
func Gaps(tx store.Tx, c config.Cluster, all []backups.Archive, where string, now time.Time) (open []Gap, err error) {
	var gaps []Gap
	known, err := copystore.Get(tx, c.Name, where)
	for _, a := range slices.Backward(lacking(c, all, where, now)) {
		if slices.ContainsFunc(a.Copies, func(one backups.Copy) bool { return known.Vanished[one.Place].GivenUp }) {
			continue
		}

		id := a.Run
		if a.Operation == archives.TakeSources {
			id = a.Of
		}
		if len(gaps) == 0 || gaps[len(gaps)-1].id != id {
			gaps = append(gaps, Gap{where: where, id: id})
		}

		gaps[len(gaps)-1].Files = append(gaps[len(gaps)-1].Files, a)
	}

	for _, g := range gaps {
		isWanted, unread := g.readAttempts(tx)
		err = errors.Join(err, unread)
		if isWanted {
			open = append(open, g)
		}
	}

	return open, err
}

// lacking returns the backups that can be copied to a location, and that its retention would keep.
func lacking(c config.Cluster, all []backups.Archive, where string, now time.Time) (missing []backups.Archive) {
	var there []backups.Archive
	for _, a := range all {
		i := slices.IndexFunc(a.Copies, func(one backups.Copy) bool {
			_, isThere := copies.In(where, one.Place)
			return isThere && one.Seen != backups.Missing && one.Seen != backups.Damaged
		})

		hasNode := a.Node != "" && (!c.IsHosts() || slices.ContainsFunc(c.Hosts, func(h config.Host) bool { return h.Name == a.Node }))
		isTooLarge := a.File == "" && c.Backup.MaxSize > 0 && a.Size > int64(c.Backup.MaxSize)
		a.Held = false // A hold ends, and brings no removed copy back.
		if i >= 0 {
			a.Seen = a.Copies[i].Seen
			there = append(there, a)
		} else if a.Verdict == backups.Verified && a.OnNode() && hasNode && !isTooLarge {
			missing = append(missing, a)
		}
	}

	if len(missing) == 0 {
		return nil
	}

	decisions := backups.Retain(backups.Keep(c.Backup.Keep), slices.Concat(there, missing), now)
	return slices.DeleteFunc(missing, func(a backups.Archive) bool { return decisions[a.Run].Go })
}

// readAttempts reads the runs that have made the backups, and that have tried to copy them.
func (g *Gap) readAttempts(tx store.Tx) (isWanted bool, err error) {
	maker, found, err := runs.Get(tx, cmp.Or(g.Files[0].Of, g.id))
	if !found || err != nil {
		return false, err
	}

	g.Maker = &maker
	first := Backups{of: g.Maker}.runID(fetch, g.id)
	g.Files = slices.DeleteFunc(g.Files, func(a backups.Archive) bool {
		id := first
		if a.AcceptedBy != "" {
			id = Accepted(g.Maker, a.Run).runID(fetch, a.Run)
		}
		r, _, unread := runs.Head(tx, id)
		err = errors.Join(err, unread)
		return r.State == runs.Cancelled
	})
	if len(g.Files) == 0 || err != nil {
		return false, err
	}

	for ; ; g.attempts++ {
		r, found, err := runs.Get(tx, g.next().runID(fetch, g.id))
		if err != nil || r.State == runs.Cancelled {
			return false, err
		}
		if !found {
			return true, nil
		}

		if slices.ContainsFunc(g.Files, func(a backups.Archive) bool { return slices.Contains(r.CatchesUp, a.Run) }) {
			g.futile++
			g.lastAttempt = r.Asked
		}
	}
}

func (g Gap) next() Backups {
	return Backups{of: g.Maker, occasion: fmt.Sprintf("/again/%s/%d", g.where, g.attempts)}
}

const (
	shortestPause = 30 * time.Minute
	longestPause  = 24 * time.Hour
)

// Due returns those gaps of one location that may be tried now, in their order. Each gets one attempt soon. Further attempts share
// a pause that doubles, so that a lasting obstacle costs one run a day, however many backups wait.
func Due(gaps []Gap, now time.Time) []Gap {
	pause := shortestPause / 2
	for _, g := range gaps {
		for range g.futile {
			pause = min(2*pause, longestPause)
		}
	}

	pauses := slices.ContainsFunc(gaps, func(g Gap) bool { return now.Sub(g.lastAttempt).Abs() < pause })
	due := slices.DeleteFunc(slices.Clone(gaps), func(g Gap) bool {
		return g.futile > 0 && pauses || now.Sub(g.Maker.Ended) < shortestPause
	})
	slices.SortStableFunc(due, func(a, b Gap) int { return cmp.Compare(a.futile, b.futile) })
	return due
}

// Create records the run that copies the gap's files, and returns its ID. It returns "" while alsbot copies another backup of the cluster.
func (g Gap) Create(tx store.Tx, cluster string) (string, error) {
	open, err := runs.Active(tx)
	if err != nil {
		return "", err
	}

	maker := *g.Maker
	maker.Request.Cluster = cluster // The cluster may have been renamed.
	g.Maker = &maker
	r := g.next().run(fetch, g.id)

	for _, id := range append(open, r.ID) {
		other, _, err := runs.Head(tx, id)
		isCopying := IsCopy(other) || other.Request.Operation == fetch && other.State == runs.Running
		if err != nil || isCopying && other.Request.Cluster == cluster {
			return "", err
		}
	}

	r.CatchesUpIn = g.where
	for _, a := range g.Files {
		r.CatchesUp = append(r.CatchesUp, a.Run)
	}

	return r.ID, runs.Create(tx, r)
}
