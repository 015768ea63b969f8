package report

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Concern is a line of a cluster's list of problems, as released programs get it.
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
	// Reported is true if the message of a run or a schedule has said the same.
	Reported bool `json:"reported,omitempty"`

	// The other fields serve the daily report's message.
	brief string // brief takes the place of Text, if that has addresses, IDs or limits.
	topic topic  // topic is the line that states the concern anyway.
	doubt bool   // doubt is true if something is only unknown.
	// byHand says in a sentence what to do outside alsbot, if Do doesn't end the concern.
	byHand string
	// isBusy is true if something is unknown only because a run is at work.
	isBusy bool
	// rank is zero in a concern that hasn't come from the list of problems. isUrgent is the level that the list has given it.
	rank     problem.Rank
	isUrgent bool
	// isAlwaysShown is true if the concern names an update that has cost a host its service, or data without a backup.
	isAlwaysShown bool
}

// The hourly watch follows these kinds of concerns. They are also labels of metrics.
const (
	Backup      = "backup"
	Change      = "change"
	Drained     = "drained"
	Node        = "node"
	Maintenance = "maintenance"
	export      = "export"
	damage      = "archives"
	copies      = "copies"
	sizes       = "size"
	duration    = "duration"
	rehearsal   = "rehearsal"
	oldCode     = "old-code"
)

// Recorded lists the kinds of concerns that follow from the store alone, without reading the cluster.
var Recorded = []string{Drained, Change, export, Backup, copies, sizes, duration, rehearsal, damage, oldCode, Node}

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
// if it lasts, and its end isn't posted. Missing copies are quiet too, because they have an alert of their own.
func (c Concern) Quiet() bool {
	return c.Reported || slices.Contains([]string{Change, export, damage, oldCode, copies}, c.Kind)
}

// Watches holds each concern of a cluster until it is solved. The key is cluster/kind.
var Watches = store.Bucket[Concern]{Name: clusterkeys.Watches}

// firstDay is how long a new cluster may be without a backup before that is reported.
const firstDay = 24 * time.Hour

// concernsOf returns a concern for each line of a list.
func concernsOf(list problem.List) (all []Concern) {
	for _, line := range list.Lines() {
		about := Concern{Kind: cmp.Or(line.Kind.Monitored(), string(line.Kind)), Text: line.Text, Do: line.Next, Since: line.Since,
			Critical: line.Critical, Late: line.Late, Series: line.Series, Reported: line.Reported, brief: line.Brief, byHand: line.ByHand,
			isAlwaysShown: line.IsAlwaysShown, rank: line.Rank, isUrgent: line.Level == problem.Urgent,
			doubt:  line.Level == problem.Unknown || line.Kind == problem.Unsearched,
			isBusy: line.Kind == problem.Doubt && line.Level == problem.Chosen}
		if line.IsAboutUpdates {
			about.topic = topicPatches
		}
		all = append(all, about)
	}
	return all
}

// watched returns the concerns that the hourly watch follows. Those that need a reading of the cluster come from the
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

// recorded returns the concerns that follow from the store alone, in the order of their kinds.
func (c Cluster) recorded(now time.Time) []Concern {
	all := slices.DeleteFunc(concernsOf(problem.Find(c.recordedFacts(now))), func(about Concern) bool {
		return !slices.Contains(Recorded, about.Kind)
	})
	slices.SortStableFunc(all, func(a, b Concern) int { return slices.Index(Recorded, a.Kind) - slices.Index(Recorded, b.Kind) })
	return all
}
