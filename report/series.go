package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/backups"
	"alsbot/internal/present/series"
	"alsbot/internal/text/prose"
	"alsbot/runs"
)

// This file judges each series of backup files by itself, so that a fresh one hides no other.

// overdue returns the series that should have a newer backup, the longest overdue first.
func (c Cluster) overdue(now time.Time) []series.State {
	late := slices.DeleteFunc(slices.Clone(c.Series), func(s series.State) bool { return !s.IsOverdue(now) })
	slices.SortStableFunc(late, func(a, b series.State) int { return a.Due.Compare(b.Due) })
	return late
}

// judgeSeries adds the concerns about single series: overdue, failed, incomplete, without copies, or not restored in a rehearsal.
func (c Cluster) judgeSeries(list *concerns, now time.Time) {
	c.judgeOverdue(list, now)
	var failed, unrestorable, unrehearsed []series.State
	for _, s := range c.Series {
		if s.HasFailed() && !s.IsOverdue(now) {
			failed = append(failed, s)
		}
		if s.Unrestorable != "" {
			unrestorable = append(unrestorable, s)
		} else if !s.Rehearsed.IsZero() && now.Sub(s.Rehearsed) > rehearsedWithin {
			unrehearsed = append(unrehearsed, s)
		}
		if s.Good != nil && !s.Due.IsZero() && list.find(copies) == nil {
			c.judgeCopies(list, []runs.Backup{*s.Good}, now)
		}
	}
	if len(failed) > 0 {
		became := map[string]string{backups.Failed: "failed", backups.Suspect: "is suspect"}[failed[0].Last]
		list.join(export, "run "+failed[0].Run, fmt.Sprintf("the last backup of %s %s%s", failed[0], became, andMore(failed)))
	}
	if s := c.lacking(); len(s) > 0 {
		list.join(export, "run "+s[0].Run, fmt.Sprintf("the last backup of %s is incomplete%s: %s", s[0], andMore(s), s[0].Good.Notes.Gaps()[0]))
	}
	if s := unrestorable; len(s) > 0 {
		list.join(rehearsal, "backups rehearse "+s[0].Unrestorable+" @"+c.Name,
			fmt.Sprintf("backup %s of %s didn't load in its rehearsal%s", s[0].Unrestorable, s[0], andMore(s)))
	} else if s := unrehearsed; len(s) > 0 {
		list.join(rehearsal, "backups rehearse latest @"+c.Name,
			fmt.Sprintf("%s hasn't been rehearsed for %s%s", s[0], prose.Age(now, s[0].Rehearsed), andMore(s)))
	}
}

// lacking returns the series whose last backup is verified, and lacks data.
func (c Cluster) lacking() []series.State {
	return slices.DeleteFunc(slices.Clone(c.Series), func(s series.State) bool {
		return s.Good == nil || s.Last != backups.Verified || len(s.Good.Notes.Gaps()) == 0
	})
}

func (c Cluster) judgeOverdue(list *concerns, now time.Time) {
	late := c.overdue(now)
	if len(late) == 0 || (c.IsHosts() && list.find(Backup) != nil) { // The concern about the whole cluster says it all.
		return
	}
	worst := late[0]
	text := worst.String() + " has no backup"
	if worst.Good != nil {
		text = fmt.Sprintf("the last backup of %s is %s old, the limit is %s", worst, prose.Age(now, worst.Good.At), prose.Duration(c.Limit))
	}
	about := list.join(Backup, cmp.Or(worst.Command, "backups")+" @"+c.Name, text+andMore(late))
	var names []string
	for _, s := range late {
		names = append(names, s.String())
		about.Critical = about.Critical || s.Good == nil || now.Sub(s.Good.At) > 2*c.Limit
	}
	about.Series = strings.Join(names, "\n")
}

// andMore returns the end of a clause about the first of some series.
func andMore(all []series.State) string {
	switch len(all) {
	case 1:
		return ""
	case 2:
		return " (also " + all[1].String() + ")"
	}
	return fmt.Sprintf(" (also %d more series)", len(all)-1)
}

func (l *concerns) find(kind string) *Concern {
	if i := slices.IndexFunc(*l, func(w Concern) bool { return w.Kind == kind }); i >= 0 {
		return &(*l)[i]
	}
	return nil
}

// join adds a concern, or adds its text to the one of its kind. A cluster has one watch and one metric for each kind.
func (l *concerns) join(kind, do, text string) *Concern {
	if known := l.find(kind); known != nil {
		known.Text += "; " + text
		return known
	}
	return l.add(kind, do, "%s", text)
}

// goodSeries sums up the series whose last backup is verified and recent.
type goodSeries struct {
	count  int
	size   int64
	copies int       // copies is the lowest number of copies that one of them has.
	oldest time.Time // oldest is the present time if there is no such series.
}

func (c Cluster) goodSeries(now time.Time) goodSeries {
	good := goodSeries{copies: c.Places, oldest: now}
	for _, s := range c.Series {
		if s.Last == backups.Verified && s.Good != nil && !s.IsOverdue(now) {
			good.count++
			good.size = prose.AddSizes(good.size, s.Good.Size)
			good.copies = min(good.copies, s.Good.Reachable())
			if s.Good.Taken().Before(good.oldest) {
				good.oldest = s.Good.Taken()
			}
		}
	}
	return good
}

// seriesWords says how the backups of several series stand: "4 of 4 backups verified, the oldest 03:04 UTC, 1.2 GiB, 2 copies".
func (c Cluster) seriesWords(now time.Time) string {
	good := c.goodSeries(now)
	text := fmt.Sprintf("%d of %d backups verified", good.count, len(c.Series))
	if good.count > 0 {
		text += ", the oldest " + timeWords(good.oldest, now, "at ") + ", " + prose.Size(good.size) + copiesWords(good.copies, c.Places)
	}
	return text
}
