// Package problem makes the list of a cluster's problems. It alone decides what needs a person, how urgently, and what the next step is.
// Every other answer is a view of that list: the screens, the daily report, the alerts, the JSON, the metrics and the checks of Nagios.
//
// The package is pure: package report gathers the facts, and package alert notifies people.
package problem

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/problemstore"
)

// Level says how much a problem needs people. The lowest value needs them most.
type Level int

// The levels.
const (
	Urgent   Level = iota // Something is down, or an outcome is unknown.
	NeedsYou              // The problem won't end by itself.
	Unknown               // alsbot doesn't know whether all is well.
	Chosen                // People chose this state for now, as with a freeze.
	OnPlan                // A schedule will do the work in time.
	Noted                 // The problem is worth a plain line, and no more.
	Known                 // Somebody muted the problem.
)

func (l Level) String() string {
	return [...]string{"urgent", "needs you", "unknown", "chosen", "on plan", "noted", "known"}[l]
}

// NeedsPerson reports whether somebody has to act.
func (l Level) NeedsPerson() bool { return l <= NeedsYou }

// Icon returns the sign that screens put before a problem of the level.
func (l Level) Icon() string {
	return [...]string{model.IconBad, model.IconWarn, "❓", "•", "•", "•", model.IconKnown}[l]
}

// Words is what people read of one problem, or of several of one kind.
type Words struct {
	// Text is a clause. Brief replaces Text where there is little space, unless Brief is "".
	Text, Brief string
	// Label names a check result in the row of its host. It is "" for problems that `status` describes itself.
	Label string
	// Cause contains sentences with what alsbot knows of the cause.
	Cause string
	// Why is a clause that says why the schedules won't install an update in time.
	Why string
	// Next is the command to type next. Also is another command that may help.
	Next, Also model.Typed
	// ByHand says in a sentence what to do outside alsbot, if Next doesn't end the problem.
	ByHand string
	Rank   Rank

	// Critical is true if Nagios wakes somebody for a problem that isn't urgent. Late is true for a fix that has waited beyond os.max_age.
	Critical, Late bool
	// Reported is true if the message of a run or a schedule already said the same.
	Reported bool
	// IsAboutUpdates is true if the daily report's line about updates states the problem anyway.
	// IsAlwaysShown is true if no layout of that report may leave the problem out.
	IsAboutUpdates, IsAlwaysShown bool
}

// Briefly returns the short form of the text.
func (w Words) Briefly() string { return cmp.Or(w.Brief, w.Text) }

// Problem is one thing that is wrong, or that waits.
type Problem struct {
	Kind  Kind
	Level Level
	// Host is "" for a problem of the whole cluster. Name is that of the service, disk, series or run, if there can be several.
	Host, Name string
	// Subject identifies the problem in its cluster. People type it to mute the problem.
	Subject string
	// Since is when the problem began. It is zero if the facts don't show that, and nobody has been notified yet.
	Since time.Time
	Words
	// Follows is the subject of the problem that causes this one.
	Follows string
	// Run is the run whose failure is this problem.
	Run string
	// Stage rises when the problem gets worse.
	Stage int
	// IsEarly is true while the problem may well end by itself, so that it is shown and not yet announced.
	IsEarly bool
	// Mute is set at the level Known, and for a mute without a problem.
	Mute problemstore.Mute

	item   *machine.ShownItem
	series *series.State
	// row is the head of the problem's row in `backups`.
	row string
	// hasBackups is true for the disk to which backups are written.
	hasBackups bool
	// service is the service behind a web site or a check, if alsbot knows it.
	service string
	// isOfAllSeries is true if a problem stands for all backups of its cluster.
	isOfAllSeries bool
}

// ShouldNotify reports whether people are notified of the problem without asking, in an alert or in the message of a run.
// The problem has to need a person, or still have the default level of its kind, as a notice that a release's support ends does.
// So a problem that is muted, or that a schedule will solve, notifies nobody.
func (p Problem) ShouldNotify() bool {
	if p.Kind.Delivery() == Never {
		return false
	}
	return p.Level.NeedsPerson() || p.Level == kinds[p.Kind].level
}

// Find returns the problems that follow from some facts, the worst first.
func Find(f Facts) List {
	s := newSearch(f)
	for _, find := range finders {
		find(s)
	}
	return s.finish()
}

// Alone returns a list that contains one problem of a whole cluster, which the caller found itself. It runs none of the finders.
func Alone(f Facts, kind Kind, w Words) List {
	s := newSearch(f)
	s.add(kind, "", "", w)
	return s.finish()
}

// finders contains a function for each family of kinds. Problems with the same rank appear in the order of these functions.
var finders = []func(*search){
	findLostContact, findLostRuns, findOutages, findServices, findDisks, findUnreviewed, findFreeze, findLeftByRuns,
	findBrokenSchedules, findBackups, findOldCode, findSilentNode, findMaintenance, findUpdates, findUnrated, findReleases,
	findImages, findLosses, findUnknowns,
}

// search collects the problems of one cluster.
type search struct {
	Facts
	all []Problem
	// items contains the open items in the order of their statements, and itemsByNode groups them by their nodes.
	items       []machine.ShownItem
	itemsByNode map[string][]machine.ShownItem
	// leftBySchedule contains the items that wait because a schedule stopped, failed or was missed.
	// The schedule already posted a message about that.
	leftBySchedule map[itemKey]bool
}

// itemKey identifies the open items of one kind on one node.
type itemKey struct {
	node string
	item machine.Kind
}

// newSearch returns an empty collector for a cluster's problems. It indexes what the machines still need (their open items) by node,
// and notes which items wait because of a schedule that already posted a message, such as about its failure.
func newSearch(f Facts) *search {
	s := &search{Facts: f, items: f.Items.Sorted(), itemsByNode: map[string][]machine.ShownItem{}}
	for _, item := range f.Items.Items {
		s.itemsByNode[item.Node] = append(s.itemsByNode[item.Node], item)
	}

	if f.Forecast != nil {
		s.leftBySchedule = map[itemKey]bool{}
		for _, decision := range f.Forecast.Decisions {
			if decision.Cause.IsReported() {
				s.leftBySchedule[itemKey{decision.Node, decision.Item}] = true
			}
		}
	}

	return s
}

// add adds a problem with the level and the rank of its kind. The result is valid until the next call.
func (s *search) add(kind Kind, host, name string, w Words) *Problem {
	w.Rank = cmp.Or(w.Rank, kinds[kind].rank)
	s.all = append(s.all, Problem{
		Kind:    kind,
		Level:   kinds[kind].level,
		Host:    host,
		Name:    name,
		Subject: SubjectOf(kind, host, name),
		Words:   w,
	})
	return &s.all[len(s.all)-1]
}

// command returns a command that people can type for the cluster of this search.
func (s *search) command(words ...string) model.Typed {
	return model.Cluster{Name: s.Cluster}.Command(words...)
}

// finish links the problems to their causes, corrects their next steps, applies the mutes, and returns the sorted list.
func (s *search) finish() List {
	s.linkCauses()
	for i := range s.all {
		p := &s.all[i]
		p.Words = s.withPossibleSteps(*p, p.Words)
		p.Since = cmp.Or(p.Since, s.FirstNotified[p.Subject])
	}
	s.applyMutes()

	// Beside a problem that needs a person, an unknown state is seldom worth a line of its own.
	if slices.ContainsFunc(s.all, func(p Problem) bool { return p.Level.NeedsPerson() }) {
		s.all = slices.DeleteFunc(s.all, func(p Problem) bool { return p.Kind == UnknownState })
	}

	slices.SortStableFunc(s.all, func(a, b Problem) int { return cmp.Compare(a.Rank, b.Rank) })
	return List{All: s.all, Facts: s.Facts}
}
