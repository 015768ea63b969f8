package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/backups"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/text/prose"
	"alsbot/runs"
	"alsbot/store"
)

// Concern is a problem of a cluster.
type Concern struct {
	Kind     string      `json:"kind"`
	Text     string      `json:"text"` // Text is a clause, such as "its last backup is 50 h old".
	Since    time.Time   `json:"since"`
	Told     time.Time   `json:"told"` // Told is when the concern was last posted in the cluster's channel.
	Do       model.Typed `json:"do,omitempty"`
	Critical bool        `json:"critical,omitempty"`
	Late     bool        `json:"late,omitempty"` // Late is true for a fix that has waited beyond os.max_age.
	// Series has a line for each overdue series, so that the channel hears of a further one.
	Series string `json:"series,omitempty"`

	// The other fields serve the daily report's message.
	brief string // brief takes the place of Text, if that has addresses, IDs or limits.
	topic topic  // topic is the line that states the concern anyway.
	doubt bool   // doubt is true if something is only unknown.
	// isAlwaysShown is true if the concern names an update that has cost a host its service.
	isAlwaysShown bool
}

// These kinds of concerns are posted in the cluster's channel. They are also labels of metrics.
const (
	Backup      = "backup"
	Change      = "change"
	Drained     = "drained"
	Node        = "node"
	Maintenance = "maintenance"
	export      = "export"
	archives    = "archives"
	copies      = "copies"
	sizes       = "size"
	duration    = "duration"
	rehearsal   = "rehearsal"
	oldCode     = "old-code"
)

// Recorded lists the kinds of concerns that follow from the store alone, without reading the cluster.
var Recorded = []string{Drained, Change, export, Backup, copies, sizes, duration, rehearsal, archives, oldCode, Node}

// The other kinds come from the last reading or from a person's action. The hourly watch doesn't follow them.
const (
	Unreachable = "unreachable"
	Frozen      = "freeze"
	Lost        = "lost"
	Roles       = "roles"
	Patches     = "patches"
	service     = "service"
	other       = "other"
)

// Quiet reports whether a run's own message has already reported a concern. Such a concern is posted in the cluster's channel only
// if it lasts, and its end isn't posted.
func (c Concern) Quiet() bool {
	return slices.Contains([]string{Change, export, archives, oldCode}, c.Kind)
}

// Watches holds each concern of a cluster until it is solved. The key is cluster/kind.
var Watches = store.Bucket[Concern]{Name: clusterkeys.Watches}

const (
	// firstDay is how long a new cluster may be without a backup before that is reported.
	firstDay = 24 * time.Hour
	// copiesWithin is how long the copies of a backup may take.
	copiesWithin = time.Hour
	// rehearsedWithin is the longest normal time between two rehearsals, which are usually monthly.
	rehearsedWithin = 40 * 24 * time.Hour
	// The usual size and duration are the median of the last usualOf backups. With fewer than usualLeast, nothing is compared.
	usualOf, usualLeast = 7, 3
	// shortExport is the duration below which a change in an export's duration isn't reported.
	shortExport = time.Minute
	// halfBand is the default of Cluster.Band.
	halfBand = 0.5
)

// concerns collects concerns, the worst first.
type concerns []Concern

func (l *concerns) add(kind, do, format string, args ...any) *Concern {
	*l = append(*l, Concern{Kind: kind, Do: model.Typed(do), Text: fmt.Sprintf(format, args...)})
	return &(*l)[len(*l)-1]
}

// watched returns the concerns that are posted in the cluster's channel. Those that need a reading of the cluster come from the
// last hourly watch.
func (c Cluster) watched(tx store.Tx, now time.Time) (list []Concern, err error) {
	stored := map[string]Concern{}
	err = Watches.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, w Concern) bool { stored[w.Kind] = w; return true })
	for _, w := range c.recorded(now) {
		// A cluster that alsbot first saw less than a day ago may still be without a backup.
		if c.Backup == nil && c.Former == nil && w.Kind == Backup && now.Sub(c.Met) < firstDay {
			continue
		}
		w.Since = now
		w.Told = stored[w.Kind].Told
		// A start in the future comes from a clock that was ahead, and is ignored.
		if since := stored[w.Kind].Since; !since.IsZero() && !since.After(now) {
			w.Since = since
		}
		list = append(list, w)
	}
	for _, kind := range []string{Node, Maintenance} {
		if w, ok := stored[kind]; ok && !slices.ContainsFunc(list, func(w Concern) bool { return w.Kind == kind }) {
			list = append(list, w)
		}
	}
	return list, err
}

// recorded returns the concerns that follow from the store alone.
func (c Cluster) recorded(now time.Time) []Concern {
	list := slices.Concat(asOne(itemConcerns(c.items(), machine.Drained, Drained)), c.unfinishedConcerns())
	if c.HasBackups() {
		c.judgeBackups(&list, now)
	}
	c.judgeSeries(&list, now)
	if len(c.Archives) > 0 {
		list.add(archives, "backups @"+c.Name, "%s", some(c.Archives))
	}
	list = append(list, c.oldCodeConcerns()...)
	if c.Unheard != "" {
		list.add(Node, "run "+c.Unheard, "the node of run %s doesn't answer", c.Unheard)
	}
	return list
}

// judgeBackups adds the concerns about a cluster's backups: a failed export, a missing or old backup, missing copies, an unusual
// size or duration, and an overdue rehearsal.
func (c Cluster) judgeBackups(list *concerns, now time.Time) {
	good := c.Backup
	newest := c.Newest
	if !c.IsHosts() && good != nil && newest != nil && newest.At.After(good.At) && newest.Verdict != "verified" {
		became := "is " + newest.Verdict
		if newest.Verdict == "failed" {
			became = "failed"
		}
		list.add(export, "run "+newest.Run, "its last export, run %s, %s", newest.Run, became)
	}
	switch {
	case good == nil && c.Former != nil: // Only a former core of the cluster has a good backup.
		list.add(Backup, "backups", "%s", c.Former.OfFormerCore()).Critical = true
	case good == nil:
		list.add(Backup, string(c.BackUp()), "no backup").Critical = true
	case c.IsHosts() && len(c.Series) > 1 && len(c.overdue(now)) > 0: // judgeSeries names the series.
	case c.isBackupOld(now):
		late := list.add(Backup, string(c.BackUp()), "its last backup is %s old, the limit is %s",
			prose.Age(now, good.At), prose.Duration(c.Limit))
		late.Critical = now.Sub(good.At) > 2*c.Limit
	}
	if good == nil {
		return
	}
	c.judgeCopies(list, append(slices.Clip(c.Exports), *good), now)
	if last, usual, ok := c.usual(func(a runs.Backup) int64 { return a.Size }); ok && c.outside(last, usual) {
		list.add(sizes, "backups @"+c.Name, "its last backup has %s, and %s are usual", prose.Size(last), prose.Size(usual))
	}
	if last, usual, ok := c.usual(took); ok && time.Duration(max(last, usual)) > shortExport && c.outside(last, usual) {
		list.add(duration, "backups @"+c.Name, "its last export took %s, and %s are usual", prose.Duration(time.Duration(last)),
			prose.Duration(time.Duration(usual)))
	}
	if !c.Restored.IsZero() && now.Sub(c.Restored) > rehearsedWithin {
		list.add(rehearsal, "backups @"+c.Name, "its backups haven't been rehearsed for %s", prose.Age(now, c.Restored))
	}
}

// isBackupOld reports whether the last good backup is older than backup.max_age allows.
func (c Cluster) isBackupOld(now time.Time) bool {
	return c.Backup != nil && c.Limit > 0 && now.Sub(c.Backup.At) > c.Limit
}

// judgeCopies judges the last of some backups that has all its copies, or has had the time to get them.
func (c Cluster) judgeCopies(list *concerns, all []runs.Backup, now time.Time) {
	for _, b := range slices.Backward(all) {
		have := b.Reachable()
		switch {
		case have >= c.Places: // Each location of the config has its copy.
			return
		case !b.Good() || now.Sub(b.At) < copiesWithin:
			continue
		}
		count := fmt.Sprintf("%d of %d copies", have, c.Places)
		// Away is set while the location of a copy is unreachable.
		if slices.ContainsFunc(b.Copies, func(one backups.Copy) bool { return one.Good() && !one.Away.IsZero() }) {
			count += " within reach"
		}
		about := list.add(copies, "backups fetch "+b.Run+" @"+c.Name, "backup %s has %s", b.Run, count)
		about.brief = "a backup has " + count
		return
	}
}

// took returns how long an export took, or 0 if that is unknown.
func took(b runs.Backup) int64 {
	if b.Begun.IsZero() {
		return 0
	}
	return int64(b.At.Sub(b.Begun))
}

// usual returns a figure of the last backup, and the median of that figure in the backups before it.
func (c Cluster) usual(of func(runs.Backup) int64) (last, median int64, ok bool) {
	var all []int64
	for _, b := range c.Exports[max(len(c.Exports)-usualOf-1, 0):] {
		// Somebody has accepted this backup as the new baseline, so earlier figures don't count.
		if b.AcceptedBy != "" {
			all = nil
		}
		all = append(all, of(b))
	}
	if len(all) <= usualLeast {
		return 0, 0, false
	}
	last = all[len(all)-1]
	all = all[:len(all)-1]
	slices.Sort(all)
	return last, max(all[len(all)/2], 1), true
}

// outside reports whether a figure is outside the band around the usual one.
func (c Cluster) outside(last, usual int64) bool {
	band := cmp.Or(c.Band, halfBand)
	part := float64(last) / float64(usual)
	return part < band || part > 1/band
}

// some joins the first three clauses, and counts the others.
func some(clauses []string) string {
	const most = 3
	if more := len(clauses) - most; more > 0 {
		clauses = append(slices.Clone(clauses[:most]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(clauses, "; ")
}
