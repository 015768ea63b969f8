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
)

// This file words the faults of a cluster's series as concerns.

func (c Cluster) backupConcerns(now time.Time) (list concerns) {
	st := c.Standing(now)
	// An overdue series has its own concern, and so has a cluster without any backup.
	failed := slices.DeleteFunc(st.With(series.Failed, series.Suspect), func(s series.State) bool {
		return (s.IsWhole() && s.Good == nil) || (!s.IsWhole() && s.IsOverdue(now))
	})
	if len(failed) > 0 && failed[0].IsWhole() {
		list.add(export, "run "+failed[0].Run, "its last export, run %s, %s", failed[0].Run, became(failed[0]))
		failed = failed[1:]
	}
	c.wordAge(&list, st)
	if len(failed) > 0 {
		list.join(export, "run "+failed[0].Run, fmt.Sprintf("the last backup of %s %s%s", failed[0], became(failed[0]), andMore(failed)))
	}
	if s := st.With(series.Incomplete); len(s) > 0 {
		list.join(export, "run "+s[0].Run,
			fmt.Sprintf("the last backup of %s is incomplete%s: %s", s[0], andMore(s), s[0].Good.Notes.Gaps()[0]))
	}
	c.wordCopies(&list, st)
	if c.Backup != nil {
		c.judgeFigures(&list)
	}
	switch bad, old := st.With(series.Unloadable, series.Doubtful), st.With(series.Unrehearsed); {
	case len(bad) > 0:
		list.add(rehearsal, "backups rehearse "+bad[0].Unrestorable+" @"+c.Name,
			"backup %s of %s didn't load in its rehearsal%s", bad[0].Unrestorable, bad[0], andMore(bad)).isLoss = true
	case len(old) > 0 && old[0].IsWhole():
		list.add(rehearsal, "backups @"+c.Name, "its backups haven't been rehearsed for %s", prose.Age(now, old[0].Rehearsed))
	case len(old) > 0:
		list.add(rehearsal, "backups rehearse latest @"+c.Name, "%s hasn't been rehearsed for %s%s", old[0],
			prose.Age(now, old[0].Rehearsed), andMore(old))
	}
	return list
}

func became(s series.State) string {
	if s.Last == backups.Failed {
		return "failed"
	}
	return "is " + s.Last
}

// wordAge adds the concern about backups that are missing or overdue.
func (c Cluster) wordAge(list *concerns, st series.Standing) {
	late := st.With(series.Overdue)
	switch whole := slices.IndexFunc(late, func(s series.State) bool { return s.Good != nil && standsAlone(st, s) }); {
	case st.Lacks && c.Former != nil: // Only a former core of the cluster has a good backup.
		list.add(Backup, "backups", "%s", c.Former.OfFormerCore()).Critical = true
	case st.Lacks:
		list.add(Backup, string(c.BackUp()), "no backup").Critical = true
	case whole >= 0:
		list.add(Backup, string(c.BackUp()), "its last backup is %s old, the limit is %s",
			prose.Age(st.Now, late[whole].Good.At), prose.Duration(c.Limit)).Critical = st.IsCritical(late[whole])
		late = slices.Delete(late, whole, whole+1)
	}
	if len(late) == 0 || (st.Lacks && c.IsHosts()) {
		return
	}
	about := list.join(Backup, cmp.Or(late[0].Command, "backups")+" @"+c.Name, st.Lateness(late[0])+andMore(late))
	var names []string
	for _, s := range late {
		names = append(names, s.String())
		about.Critical = about.Critical || st.IsCritical(s)
	}
	about.Series = strings.Join(names, "\n")
}

// standsAlone reports whether a series is "the backup" of its cluster, so that texts needn't name it.
func standsAlone(st series.Standing, s series.State) bool { return s.IsWhole() || len(st.Series) == 1 }

// wordCopies adds the concern about missing copies.
func (c Cluster) wordCopies(list *concerns, st series.Standing) {
	lacking := st.With(series.Uncopied)
	if len(lacking) == 0 {
		return
	}
	s := lacking[0]
	count := fmt.Sprintf("%d of %d copies", s.Copies(), c.Places)
	// Away is set while the location of a copy is unreachable.
	if slices.ContainsFunc(s.Good.Copies, func(one backups.Copy) bool { return one.Good() && !one.Away.IsZero() }) {
		count += " within reach"
	}
	id := s.Good.Run
	if s.Good.Source != nil && len(lacking) > 1 { // The ID of a run stands for all its files.
		id = s.Good.Of
	}
	do := "backups fetch " + id
	if !s.Good.OnNode() { // alsbot copies a backup only from its node.
		do = cmp.Or(s.Command, "backups")
	}
	about := list.add(copies, do+" @"+c.Name, "backup %s has %s%s", s.Good.Run, count, andMore(lacking))
	if l := s.Behind(st.Now)[0]; !l.Newest.IsZero() {
		about.Text += fmt.Sprintf(", and the newest copy in %s is %s old", l.Place, prose.Age(st.Now, l.Newest))
	}
	about.brief = "a backup has " + count
	about.isLoss = true
	about.byHand = "Check that " + s.Behind(st.Now)[0].Place + " is reachable, and has room."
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
