package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/backups"
	"alsbot/runs"
	"alsbot/store"
)

// Daily is what a daily report tells: what happened between two times, and what is known of the
// clusters at its end.
type Daily struct {
	From     time.Time     `json:"from"`
	To       time.Time     `json:"to"`
	Late     time.Duration `json:"late,omitzero"` // that the report comes after its time
	Clusters []Day         `json:"clusters"`
	Runs     []Run         `json:"runs"`  // that changed something or did not end well
	Looks    int           `json:"looks"` // that ended well
	Slots    Slots         `json:"slots"`
	Waiting  []Run         `json:"waiting"`       // requests that wait for approval
	Coming   []Event       `json:"coming"`        // what begins within a day, in order
	Audit    string        `json:"audit"`         // the head of the audit log, as SEQ:HASH
	Own      string        `json:"own,omitempty"` // says what is wrong with alsbot itself
}

// Day is what a daily report tells of one cluster.
type Day struct {
	Cluster

	// What a look has found. Each is nil or "" if it could not be read; Unread says why.
	Roles       *als.RoleCount  `json:"roles"`
	Patches     *als.PatchCount `json:"patches"`
	Maintenance string          `json:"maintenance"`
	Others      []kato.Action   `json:"others"` // kato's commands that alsbot has not run
	Unread      []string        `json:"unread,omitempty"`

	Closed []string `json:"closed,omitempty"` // says, each as a clause, which of its channels take no messages
}

// Slots counts what became of the scheduled times. Came is how many the cron lines have, so the
// others should add up to it.
type Slots struct {
	Came    int `json:"came"`
	Ran     int `json:"ran"`
	Skipped int `json:"skipped"`
	Missed  int `json:"missed"`
	Idle    int `json:"idle,omitzero"` // requested in time, but the command hasn't begun
	// Misses has the schedules that missed a time.
	Misses []string `json:"misses,omitempty"`
	Paused []string `json:"paused,omitempty"` // schedules
}

// Event is something that begins by itself.
type Event struct {
	At   time.Time `json:"at"`
	What string    `json:"what"`
}

// Count counts what became of a schedule's times. Those before since are of a cron line that it has no longer.
func (d *Daily) Count(tx store.Tx, schedule string, since time.Time) error {
	rows, err := runs.SlotsBetween(tx, schedule, d.From, d.To)
	for _, row := range rows {
		n := 1 + row.More
		if row.At.Before(since) {
			d.Slots.Came += n
		}
		var r runs.Run
		if row.Run != "" { // the others have none
			var bad error
			r, _, bad = runs.Get(tx, row.Run)
			err = errors.Join(err, bad)
		}
		switch {
		case r.ID != "" && r.Effect != als.Read && r.Started.IsZero(): // it waits, or ended before its turn
			d.Slots.Idle += n
		case row.Outcome == runs.SlotRan:
			d.Slots.Ran += n
		case row.Outcome == runs.SlotSkipped:
			d.Slots.Skipped += n
		case row.Outcome == runs.SlotMissed:
			d.Slots.Missed += n
			if !slices.Contains(d.Slots.Misses, schedule) {
				d.Slots.Misses = append(d.Slots.Misses, schedule)
			}
		}
	}
	return err
}

// SeenSince returns the roles and patches that were read since a time, each nil if the last attempt failed.
func (d Day) SeenSince(at time.Time) (roles *als.RoleCount, patches *als.PatchCount) {
	if l := d.Cluster.Roles; l != nil && l.Failed == "" && !l.At.Before(at) {
		roles = l.Data.Roles
	}
	if l := d.Cluster.Patches; l != nil && l.Failed == "" && !l.At.Before(at) {
		patches = l.Data.Patches
	}
	return roles, patches
}

// concerns lists all that is wrong with the cluster by what the report has just seen of it.
func (d Day) concerns(now time.Time) []Concern {
	mode := func(w Concern) bool { return w.Kind == Maintenance }
	list := concerns(d.Concerns(now))
	if d.Maintenance == "off" { // since the last watch
		list = slices.DeleteFunc(list, mode)
	}
	if d.Maintenance == "on" && !slices.ContainsFunc(list, mode) {
		list.add(Maintenance, "maintenance status @"+d.Name, "maintenance mode is on")
	}
	for _, closed := range d.Closed {
		list.add(other, "", "%s", closed)
	}
	if len(d.Unread) > 0 {
		list.add(other, "status @"+d.Name, "%s", some(d.Unread))
	}
	return list
}

const (
	linesMost = 8 // concerns that a message names
	saidMost  = 3 // and a notification
)

// Verdict writes the report: a message that says what is wrong, what to press, and what comes next. Text has
// the rest.
func (d Daily) Verdict() als.Verdict {
	var all []Concern
	fine := 0
	for _, c := range d.Clusters {
		list := c.concerns(d.To)
		for i := range list {
			list[i].Text = "@" + c.Name + ": " + list[i].Text
		}
		if all = append(all, list...); len(list) == 0 {
			fine++
		}
	}
	slices.SortStableFunc(all, func(a, b Concern) int { return cmp.Compare(rank(a), rank(b)) })
	var wrong []string
	var todo []als.Typed
	for _, w := range all {
		if wrong = append(wrong, w.Text); w.Do != "" && !slices.Contains(todo, w.Do) {
			todo = append(todo, w.Do)
		}
	}
	wrong = append(wrong, d.events()...)
	v := als.Verdict{Outcome: als.Succeeded, Concern: len(wrong) > 0, Lines: []als.Line{}, Charts: d.charts(), Table: d.table()}
	v.Report = als.TableText(v.Table)
	if len(wrong) > 0 {
		v.Summary = brief(wrong, saidMost)
	} else {
		v.Summary = d.fine(fine)
	}
	for _, text := range wrong[:min(len(wrong), linesMost)] {
		v.Lines = append(v.Lines, als.Line{Text: text, Wrong: true})
	}
	if more := len(wrong) - linesMost; more > 0 {
		v.Lines = append(v.Lines, als.Line{Text: fmt.Sprintf("and %d more", more), Wrong: true})
	}
	if fine > 0 {
		v.Lines = append(v.Lines, als.Line{Text: d.fine(fine)})
	}
	v.Lines = append(v.Lines, d.rest()...)
	if len(todo) > 0 {
		v.Next = als.Offer("Begin with %s.", todo[:min(len(todo), als.MaxOffers)]...)
	}
	return v
}

func rank(c Concern) int {
	if c.Critical {
		return 0
	}
	return 1
}

// brief joins sentences, and counts those beyond a few.
func brief(texts []string, most int) string {
	if more := len(texts) - most; more > 0 {
		texts = append(slices.Clone(texts[:most]), fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, ". ") + "."
}

// fine says how many clusters are fine.
func (d Daily) fine(n int) string {
	if all := len(d.Clusters); all != 1 {
		return fmt.Sprintf("%d of %d clusters are fine.", n, all)
	}
	return "@" + d.Clusters[0].Name + " is fine."
}

// events says what went wrong that is no cluster's concern by now.
func (d Daily) events() (said []string) {
	ended := map[string]int{}
	for _, r := range d.Runs {
		if !slices.ContainsFunc(d.Clusters, func(c Day) bool {
			return slices.Contains(c.Lost, r.ID) || slices.ContainsFunc(c.Unfinished, func(half Run) bool { return half.ID == r.ID })
		}) {
			ended[r.State]++
		}
	}
	if n := ended["failed"]; n > 0 {
		said = append(said, als.Count(n, "run")+" failed")
	}
	if n := ended["lost"] + ended["unconfirmed"]; n > 0 { // it may have worked
		said = append(said, als.Count(n, "run")+" not confirmed")
	}
	if n := d.Slots.Missed; n > 0 {
		said = append(said, als.Count(n, "scheduled run")+" didn't start")
	}
	if d.Own != "" {
		said = append(said, "alsbot itself: "+d.Own)
	}
	if d.Late > time.Minute {
		said = append(said, "This report is "+als.Duration(d.Late)+" late")
	}
	return said
}

// rest says in a few lines how the clusters are, what happened, and what comes next.
func (d Daily) rest() (lines []als.Line) {
	say := func(format string, args ...any) { lines = append(lines, als.Line{Text: fmt.Sprintf(format, args...)}) }
	if len(d.Clusters) == 1 && d.Clusters[0].Roles != nil && d.Clusters[0].Roles.Down == 0 {
		say("%s", d.Clusters[0].Roles.Text)
	}
	others := 0
	for _, c := range d.Clusters {
		others += len(c.Others)
	}
	if len(d.Runs) > 0 {
		say("Last %.0f h: %s.", d.To.Sub(d.From).Hours(), als.Count(len(d.Runs), "run"))
	}
	if others > 0 {
		say("Others ran %s of kato.", als.Count(others, "command"))
	}
	if n := len(d.Waiting); n > 0 {
		say("%s for approval: type `approvals`.", als.Count(n, "open request"))
	}
	if len(d.Coming) > 0 {
		lines = append(lines, als.Line{At: d.Coming[0].At, Text: d.Coming[0].What})
	}
	return lines
}

// Text returns the whole report.
func (d Daily) Text() string {
	var b strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	for _, c := range d.Clusters {
		say("@%s: %s", c.Name, strings.Join(c.facts(d.To), " · "))
		for _, w := range c.concerns(d.To) {
			say("  ⚠️ %s%s", w.Text, map[bool]string{true: ": " + string(w.Do)}[w.Do != ""])
		}
		for _, a := range c.Others {
			say("  run by others: %s on %s, %s %s", kato.Printable(a.Command, 100), cmp.Or(kato.Printable(a.Node, 45), "a node"),
				kato.Printable(a.Status, 40), kato.Printable(a.When, 40))
		}
	}
	say("\nLast %.0f h: %s, %s", d.To.Sub(d.From).Hours(), als.Count(len(d.Runs), "run"), als.Count(d.Looks, "check"))
	for _, r := range d.Runs {
		why := ""
		if !r.Good && r.Why != "" {
			why = ": " + strings.TrimSuffix(kato.Printable(r.Why, 150), ".")
		}
		say("  %s %s%s (%s, run %s)", kato.Printable(r.Text, 60), r.State, why, kato.Printable(r.By, 40), r.ID)
	}
	if d.Slots.Came > 0 {
		say("  %s", d.Slots.words())
	}
	if len(d.Slots.Paused) > 0 {
		say("  Paused: %s", strings.Join(d.Slots.Paused, ", "))
	}
	if len(d.Waiting)+len(d.Coming) > 0 {
		say("\nComing up")
	}
	for _, r := range d.Waiting {
		say("  needs approval: %s (%s, run %s)", kato.Printable(r.Text, 60), kato.Printable(r.By, 40), r.ID)
	}
	for _, c := range d.Coming {
		say("  %s  %s", c.At.In(d.To.Location()).Format("Mon 15:04 MST"), c.What)
	}
	say("\nAudit log: %s", d.Audit)
	return b.String()
}

// facts returns what there is to know of a cluster, well or not.
func (d Day) facts(now time.Time) []string {
	facts := []string{"no backup"}
	if b := d.Backup; b != nil {
		facts[0] = "backup " + als.Age(now, cmp.Or(b.Begun, b.At)) + " old" + b.LeftOut() + ", " + als.Size(b.Size)
		if !b.Restored.IsZero() {
			facts[0] += ", restored in a rehearsal"
		}
		if d.Places > 0 {
			facts = append(facts, fmt.Sprintf("%d of %d copies", b.Reachable(), d.Places))
		}
	}
	patches, roles := "patches unknown", "roles unknown"
	if d.Patches != nil {
		patches = als.Count(d.Patches.Waiting, "patch") + " missing"
	}
	if d.Roles != nil {
		roles = als.Count(d.Roles.Down, "role") + " down"
	}
	return append(facts, patches, roles)
}

// words says what became of the scheduled times. The numbers add up.
func (s Slots) words() string {
	var parts []string
	for _, one := range []struct {
		n    int
		word string
	}{{s.Ran, "ran"}, {s.Idle, "not started"}, {s.Skipped, "skipped"}, {s.Came - s.Ran - s.Idle - s.Skipped - s.Missed, "not recorded"},
		{s.Missed, "missed"}} {
		if one.n != 0 {
			parts = append(parts, fmt.Sprintf("%d %s", one.n, one.word))
		}
	}
	missed := ""
	if len(s.Misses) > 0 {
		missed = " (" + strings.Join(s.Misses, ", ") + ")"
	}
	return als.Count(s.Came, "scheduled run") + " due: " + strings.Join(parts, ", ") + missed
}

// charts shows the last backups of the clusters whose last one has an unusual size.
func (d Daily) charts() (out []als.Chart) {
	for _, c := range d.Clusters {
		if last, usual, ok := c.usual(func(b backups.Archive) int64 { return b.Size }); !ok || !c.outside(last, usual) || len(out) == 2 {
			continue
		}
		ch := als.Chart{Title: "Backups of @" + c.Name, Unit: "MiB"}
		for _, b := range c.Exports[max(len(c.Exports)-usualOf-1, 0):] {
			ch.Labels, ch.Values = append(ch.Labels, b.At.Format("2 Jan 15:04")), append(ch.Values, float64(b.Size>>20))
		}
		out = append(out, ch)
	}
	return out
}
