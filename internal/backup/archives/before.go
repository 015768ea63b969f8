package archives

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/when"
)

// This file reads --before, which limits a request to the backups that began before a time.

// BeforeFlag is the flag --before of a restore.
var BeforeFlag = model.Flag{Name: model.FlagBefore, Kind: model.KindTime, Label: "Last backup before",
	Help: "with `latest`, the last backup before this time: today, \"Mon 14:00\", \"7 days ago\""}

// Before returns the time of a request's --before, or the zero time if the request lacks that flag. A day stands for its beginning in
// the cluster's time zone. A time such as "2 days ago" counts from the request, so it means the same while the request waits.
func Before(r model.Request, c model.Cluster) (time.Time, error) {
	if !r.Has(model.FlagBefore) {
		return time.Time{}, nil
	}

	typed := r.Flag(model.FlagBefore)
	before, err := when.From(typed, c.Asked.In(c.Location()))
	if err != nil {
		next := model.Advise(`Type a time in the past, such as yesterday, "Mon 14:00", "7 days ago" or %s.`,
			c.Asked.In(c.Location()).Format(time.DateOnly))
		return before, model.Refuse(next.NeedingOtherWords(), "--before %q %s", typed, err.Error())
	}
	return before, nil
}

// WithBefore returns a request whose --before is a time in full, which means the same on any later day.
func WithBefore(r model.Request, c model.Cluster, before time.Time) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, r.Flags)
	flags[model.FlagBefore] = []string{when.Full(before.In(c.Location()))}
	r.Flags = flags
	return r
}

// JustAfter returns a value for --before that includes a backup: the first full minute after the backup began. It is never later
// than the request, because --before takes no time in the future.
func JustAfter(c model.Cluster, a backups.Archive) time.Time {
	nextMinute := a.Taken().Truncate(time.Minute).Add(time.Minute)
	if nextMinute.After(c.Asked) {
		return c.Asked.Truncate(time.Second)
	}
	return nextMinute
}

// TakenBefore returns those of some backups that began before the request's --before, or all of them if it lacks that flag.
// It refuses the request if the flag leaves none of them.
func TakenBefore(r model.Request, c model.Cluster, candidates []backups.Archive) ([]backups.Archive, error) {
	before, err := Before(r, c)
	if err != nil || before.IsZero() {
		return candidates, err
	}

	var earlier []backups.Archive
	for _, a := range candidates {
		if a.Taken().Before(before) {
			earlier = append(earlier, a)
		}
	}
	if len(earlier) > 0 || len(candidates) == 0 {
		return earlier, nil
	}

	oldest := slices.MinFunc(candidates, backups.Older)
	forOldest := WithBefore(r.Plain(), c, JustAfter(c, oldest))
	next := model.Advise("To use that one, type %s.", model.Typed(forOldest.Command()))
	return nil, model.Refuse(next.NeedingOtherWords(), "no backup that fits is from before %s: the oldest is from %s",
		c.FormatTime(before), c.FormatTime(oldest.Taken()))
}

// withoutBefore returns a request that names its backup, without --before. It refuses the request if the two contradict each other.
func withoutBefore(r model.Request, c model.Cluster, before time.Time) (model.Request, error) {
	for _, origin := range c.Origins { // With --from, the backup belongs to another cluster.
		c.History.Archives = slices.Concat(c.History.Archives, origin.History.Archives)
	}

	named, err := Recorded(c, r.Arg(0))
	if err != nil {
		return r, model.Refuse(model.Advise("Write latest in the place of %s, or leave --before out.", model.Code(r.Arg(0))),
			"--before chooses the backup that `latest` means")
	}
	if !named.Taken().Before(before) {
		return r, model.Refuse(model.Advise("Write latest in the place of %s, or leave --before out.", named.Run),
			"backup %s is from %s, which isn't before %s", named.Run, c.FormatTime(named.Taken()), c.FormatTime(before))
	}

	r.Flags = maps.Clone(r.Flags)
	delete(r.Flags, model.FlagBefore)
	return r, nil
}

// LastExportBefore returns the newest verified export of a whole ALS cluster that began before the request's --before. An export of
// a former core doesn't count. found is false if the cluster has no such export at any time.
func LastExportBefore(r model.Request, c model.Cluster, cluster string) (last backups.Archive, found bool, err error) {
	var exports []backups.Archive
	for _, a := range Listed(c) {
		isGoodExport := a.Whole() && a.Good() && !a.IsOfFormerCore
		if a.Cluster == cluster && isGoodExport {
			exports = append(exports, a)
		}
	}

	exports, err = TakenBefore(r, c, exports)
	if err != nil || len(exports) == 0 {
		return last, false, err
	}
	return exports[0], true, nil
}
