// Package alert notifies people of problems. It compares a cluster's list with what they were already notified of, and decides about
// the message, its thread, its mention, and the mails and webhooks that get it. One cause makes one message, which is edited as its
// problems change, and one more message when they end.
//
// A pass writes its alerts in one transaction with their messages, so a restart or another replica neither repeats nor loses one.
package alert

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

const (
	// A problem that comes back within returnsWithin continues its thread.
	// It gets a new message in the channel once it has lasted for lastingReturn.
	returnsWithin = time.Hour
	lastingReturn = 15 * time.Minute
	// keptFor is how long an alert is kept after its end. A schedule that works again in the next night still finds its thread.
	keptFor = 3 * 24 * time.Hour
	// remindEvery is the time between two reminders where there is no daily report.
	remindEvery = 24 * time.Hour
)

// Pass is one comparison of a list with its alerts.
type Pass struct {
	Config *config.Config
	List   problem.List
	// Check is set if the pass follows a periodic check. No other pass begins or ends an alert about what is down.
	Check *Check
	// IsAtWork is true while a run is in progress on a machine. Such a run hides problems, so no alert ends.
	IsAtWork bool
	// Keeps is a kind whose alert stays open, although the list lacks its problem.
	Keeps problem.Kind
	// Reminds is true if no daily report covers the cluster.
	Reminds bool
	// Within is the alert of another cluster that explains all new problems, if any.
	Within *problemstore.Alert
	// IsMakingUp is true if alsbot is about to catch up on a backup that was missed because of a problem.
	IsMakingUp bool
	// BeginsNothing is true for a pass that only brings the open alerts up to date.
	BeginsNothing bool
}

// Check is what a periodic check says of the things that are down.
type Check struct {
	// IsRead is true if the check could read the roles or hosts.
	IsRead bool
	// Confirms reports whether the previous check found a problem too, and no run explains the problem.
	Confirms func(problem.Problem) bool
	// IsReported reports whether the message of a failed run already named a problem.
	IsReported func(problem.Problem) bool
}

// follower carries out one pass.
type follower struct {
	Pass
	tx      store.Tx
	cluster string
	now     time.Time
	alerts  []*problemstore.Alert
	// alertOf contains the open alert of each subject, and changed contains the alerts that have to be written.
	alertOf map[string]*problemstore.Alert
	changed map[*problemstore.Alert]bool
	// present contains the problems that people should be notified of, by their subjects.
	present map[string]problem.Problem
}

// newFollower prepares to compare a cluster's present problems (pass.List) with the alerts that people already got.
// It reads those alerts, and indexes them and the problems by subject, which is a problem's ID, such as "db1:disk:/data".
func newFollower(tx store.Tx, pass Pass) (*follower, error) {
	f := &follower{
		Pass:    pass,
		tx:      tx,
		cluster: pass.List.Facts.Cluster,
		now:     pass.List.Facts.Now.UTC().Round(0),
		alertOf: map[string]*problemstore.Alert{},
		changed: map[*problemstore.Alert]bool{},
		present: map[string]problem.Problem{},
	}

	stored, err := problemstore.Alerts(tx, f.cluster)
	if err != nil {
		return nil, err
	}
	for i := range stored {
		a := &stored[i]
		f.alerts = append(f.alerts, a)
		for subject := range a.Open {
			f.alertOf[subject] = a
		}
	}

	// Of several problems with one subject, the worst counts. It comes first in the list, so it is stored last.
	for _, p := range slices.Backward(pass.List.All) {
		if p.ShouldNotify() {
			f.present[p.Subject] = p
		}
	}

	return f, nil
}

// Follow compares a cluster's present problems (p.List) with its stored alerts. It notifies people of the problems that began,
// changed or ended since the last call.
func Follow(tx store.Tx, p Pass) error {
	f, err := newFollower(tx, p)
	if err != nil {
		return err
	}

	steps := []func() error{f.endAlerts, f.beginAlerts, f.remind, f.editMessages, f.endMutes, f.save}
	if p.BeginsNothing {
		steps = []func() error{f.endAlerts, f.editMessages, f.save}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// endMutes deletes each mute that was meant for one outage, once that outage is over, and records this in the audit log.
func (f *follower) endMutes() error {
	for _, p := range f.List.All {
		// A mute appears in the list as IdleMute if its subject has no problem any more.
		isSolvedMute := p.Kind == problem.IdleMute && p.Mute.EndsWhenSolved
		// Without periodic checks, nothing could confirm the end, so the list has to be enough.
		isConfirmed := f.mayEnd(problem.Kind(p.Mute.Kind)) || f.Config.Watch.Every == 0
		if !isSolvedMute || !isConfirmed {
			continue
		}

		if err := problemstore.DeleteMute(f.tx, f.cluster, p.Subject); err != nil {
			return err
		}
		entry := auditlog.Entry{By: runs.System, Action: "unmuted", Cluster: f.cluster, Detail: p.Subject + ": solved"}
		if err := auditlog.Note(f.tx, entry); err != nil {
			return err
		}
	}
	return nil
}

// endAlerts takes the problems that are gone or muted out of their alerts, and announces the alerts that are over.
func (f *follower) endAlerts() error {
	isMuted := map[string]bool{}
	for _, p := range f.List.At(problem.Known).All {
		isMuted[p.Subject] = true
	}

	var ended []*problemstore.Alert
	for _, a := range f.alerts {
		hasSolved, hasMuted := f.releaseFinished(a, isMuted)
		if hasMuted && a.IsOpen() { // The later message about the end must not claim that the muted problems are solved.
			a.Over = cmp.Or(problem.Over(f.problemsOf(a).All), a.Over)
		}

		// a.Over is the text about the end, such as "web1 came back". It is "" if the end of such problems isn't announced.
		isSolved := hasSolved && !hasMuted && !a.IsOpen()
		if isSolved && a.Over != "" {
			ended = append(ended, a)
		}
	}

	// The ends are posted only now, because their texts depend on the other alerts that remain open.
	for _, a := range ended {
		if err := f.postEnd(a); err != nil {
			return err
		}
	}
	return nil
}

// releaseFinished takes the problems that are muted or solved out of an alert, and records when each solved one ended.
// A subject is the ID of a problem. The results say whether it found any of each sort.
func (f *follower) releaseFinished(a *problemstore.Alert, isMuted map[string]bool) (hasSolved, hasMuted bool) {
	for subject := range a.Open {
		_, isPresent := f.present[subject]
		switch {
		case isMuted[subject]:
			hasMuted = true
			f.release(subject)
		case !isPresent && f.mayEnd(problem.Kind(a.Kind)):
			hasSolved = true
			f.release(subject)
			a.Gone = withEntry(a.Gone, subject, f.now)
		}
	}
	return hasSolved, hasMuted
}

// mayEnd reports whether a problem of a kind counts as solved if the present list no longer contains it. Only a periodic check (f.Check)
// can show the end of an outage, and a run in progress hides problems. The caller may also keep one kind open (f.Keeps).
func (f *follower) mayEnd(kind problem.Kind) bool {
	if kind == problem.Unreachable {
		return f.Check != nil
	}

	wereRolesRead := f.Check != nil && f.Check.IsRead
	if kind.Delivery() == problem.ByCheck && !wereRolesRead {
		return false
	}
	return !f.IsAtWork && kind != f.Keeps
}

// release takes a problem out of its open alert, if it has one. subject is the problem's ID.
func (f *follower) release(subject string) {
	if a := f.alertOf[subject]; a != nil {
		delete(a.Open, subject)
		delete(f.alertOf, subject)
		f.changed[a] = true
	}
}

// problemsOf returns the problems of the list that belong to an alert, and that people should be notified of.
func (f *follower) problemsOf(a *problemstore.Alert) problem.List {
	return f.List.Where(func(p problem.Problem) bool { return f.alertOf[p.Subject] == a && p.ShouldNotify() })
}

// route says how people are notified of a new problem. Problems with the same route share an alert.
type route struct {
	voice problemstore.Voice
	// parent is the alert whose thread the new alert continues, or nil.
	parent *problemstore.Alert
	// isReturn is true if the problem came back soon after its end.
	isReturn bool
	group    problem.Kind
}

// beginAlerts announces the problems that are new, or that got worse. The urgent ones come first, because they may explain the others.
// Consequences come last, so that they can join the threads of their causes.
func (f *follower) beginAlerts() error {
	urgent := f.List.At(problem.Urgent)
	// Follows names the problem that causes this one, or is "".
	independent := f.List.Where(func(p problem.Problem) bool { return p.Level != problem.Urgent && p.Follows == "" })
	consequences := f.List.Where(func(p problem.Problem) bool { return p.Level != problem.Urgent && p.Follows != "" })

	for _, list := range []problem.List{urgent, independent, consequences} {
		if err := f.beginAlertsForList(list); err != nil {
			return err
		}
	}
	return nil
}

// beginAlertsForList opens and announces alerts for those problems of a list that need an announcement now.
// Similar problems that are announced in the same way, such as in the same Slack thread, have the same route and share one alert.
func (f *follower) beginAlertsForList(list problem.List) error {
	var routes []route
	problemsByRoute := map[route][]problem.Problem{}
	for _, p := range list.All {
		if !p.ShouldNotify() || !f.needsAnnouncement(p) {
			continue
		}

		r, isDue := f.routeOf(p)
		if !isDue {
			continue
		}
		if problemsByRoute[r] == nil {
			routes = append(routes, r)
		}
		problemsByRoute[r] = append(problemsByRoute[r], p)
	}

	for _, r := range routes {
		list.All = problemsByRoute[r]
		if err := f.announce(f.openAlert(r, list.All), list); err != nil {
			return err
		}
	}
	return nil
}

// announce notifies people of a new alert about the problems of a list, usually in Slack, by mail and by webhook.
// If a run's message already reported the problems, only the mail recipients and webhooks that didn't get it are notified.
// If the answer to a command such as `os status` showed them, nobody is.
func (f *follower) announce(a *problemstore.Alert, list problem.List) error {
	switch {
	case a.HasThread():
		return f.postBeginning(a, list)
	case a.Voice == problemstore.ByRun:
		return f.notifyBesideRun(a, list)
	default:
		return nil
	}
}

// needsAnnouncement reports whether a problem needs a new alert: it has none, it got worse, or its present alert is too quiet for it now.
// A problem that may well end by itself (IsEarly) waits, and so does an outage until a second periodic check confirms it.
func (f *follower) needsAnnouncement(p problem.Problem) bool {
	if p.IsEarly {
		return false
	}
	if p.Kind.Delivery() == problem.ByCheck {
		isConfirmed := f.Check != nil && f.Check.Confirms(p)
		if !isConfirmed {
			return false
		}
	}

	a := f.alertOf[p.Subject]
	switch {
	// a.Open contains the stage at which the problem was announced. The stage rises when the problem gets worse.
	case a == nil, p.Stage > a.Open[p.Subject]:
		return true
	case a.Voice == problemstore.ByRun: // So far only a run's message reported it. Announce it once neither a run nor a cause accounts for it.
		return !f.isReported(f.present[p.Subject]) && p.Follows == ""
	case !a.Returned.IsZero(): // The problem came back, and so far only its old thread says so.
		return f.now.Sub(a.Returned) >= lastingReturn
	default: // Something may still be down, although the cause in whose thread it was announced has ended.
		isUrgentWithoutCause := p.Level == problem.Urgent && p.Follows == ""
		return a.Voice == problemstore.InThread && isUrgentWithoutCause
	}
}

// isReported reports whether the message of a run or a schedule already notified people of a problem.
// For a kind that periodic checks find, f.Check must not be nil.
func (f *follower) isReported(p problem.Problem) bool {
	if p.Reported || followsFailure(p) {
		return true
	}

	switch p.Kind.Delivery() {
	// Problems of this kind, such as a failed backup, are always stated by another message.
	case problem.ByRun:
		return true
	// Periodic checks find this kind, but a failed run may have named the problem first.
	case problem.ByCheck:
		return f.Check.IsReported(p)
	default:
		return false
	}
}

// followsFailure reports whether a backup is overdue because its last run failed, for a reason that only that run's message states.
func followsFailure(p problem.Problem) bool {
	return p.Kind == problem.BackupOverdue && p.Run != "" && p.Follows == ""
}

// routeOf decides how people are notified of a problem that needs an announcement. By default, it gets a message in the channel.
// It may instead be a reply in the thread of its cause or of its earlier alert, or get no message because people saw it elsewhere.
// isDue is false if the problem has to wait because of its cause, which is the problem that p.Follows names.
func (f *follower) routeOf(p problem.Problem) (r route, isDue bool) {
	r = route{voice: problemstore.Aloud, group: alertGroupOf(p)}

	cause, hasCause := f.present[p.Follows]
	causeAlert := f.alertOf[p.Follows]
	isCauseUnreachable := cause.Kind == problem.Unreachable || cause.Kind == problem.HostDown
	isCauseUnannounced := hasCause && causeAlert == nil
	causeHasThread := hasCause && causeAlert != nil && causeAlert.HasThread()
	earlier := f.endedLately(p.Subject)

	switch {
	case f.isReported(p):
		r.voice, r.group = problemstore.ByRun, p.Kind.Group()
	case isCauseUnreachable && p.Kind != problem.BackupOverdue: // Nobody knows whether the problem still exists.
		return r, false
	case isCauseUnannounced && p.Level != problem.Urgent && f.Check != nil: // A later check may announce the cause first.
		return r, false
	case f.alertOf[p.Subject] != nil:
		// People were already notified of the problem, and it got worse. It gets a new message in the channel.
	case causeHasThread && p.Level >= cause.Level: // The problem is no more urgent than its cause.
		r.voice, r.parent = problemstore.InThread, causeAlert
	// The same problem ended a short time ago, and continues its old thread.
	case earlier != nil && earlier.HasThread():
		r.voice = problemstore.InThread
		r.parent = earlier
		r.isReturn = true
	// Last time, only the answer to a command showed the problem, so its return gets no message either.
	case earlier != nil && earlier.Voice == problemstore.ByRead:
		r.voice = problemstore.ByRead
	// An alert of another cluster explains all new problems.
	case f.Within != nil && p.Kind != problem.TokenRefused:
		r.voice, r.parent = problemstore.InThread, f.Within
	}

	return r, true
}

// alertGroupOf returns a kind that is the same for all problems that may share an alert. All urgent problems share one,
// except for lost contact and an unresponsive node. So do all problems of patches and updates that need a person.
func alertGroupOf(p problem.Problem) problem.Kind {
	needsOwnAlert := p.Kind == problem.Unreachable || p.Kind == problem.SilentNode
	switch {
	case p.Level == problem.Urgent && !needsOwnAlert:
		return problem.RoleDown
	case p.Kind.Part() == problem.OfPatches && p.Level.NeedsPerson():
		return problem.Updates
	default:
		return p.Kind.Group()
	}
}

// endedLately returns the newest alert in which the problem with the ID subject ended within the last returnsWithin, or nil.
func (f *follower) endedLately(subject string) *problemstore.Alert {
	for _, a := range slices.Backward(f.alerts) {
		if endedAt, ok := a.Gone[subject]; ok && f.now.Sub(endedAt).Abs() < returnsWithin {
			return a
		}
	}
	return nil
}

// openAlert creates the record of an alert about some problems, and takes them out of any earlier alerts. It posts nothing.
// r says how the alert is announced, and in whose thread. There has to be at least one problem, and the first gives the alert its kind.
func (f *follower) openAlert(r route, problems []problem.Problem) *problemstore.Alert {
	first := problems[0]
	id := runs.TimeKey(f.now) + "-" + runs.NewID(f.cluster+"/"+first.Subject+"/"+string(r.voice))
	a := &problemstore.Alert{
		ID:       id,
		Thread:   id,
		Voice:    r.voice,
		Kind:     string(first.Kind),
		Open:     map[string]int{},
		Since:    f.now,
		Notified: f.now,
		Over:     problem.Over(problems),
	}
	if r.parent != nil {
		a.Thread, a.Informed = r.parent.Thread, r.parent.Informed
	}
	if r.isReturn {
		a.Returned = f.now
	}

	for _, p := range problems {
		if f.alertOf[p.Subject] != a { // Several of the problems may have the same subject.
			f.release(p.Subject)
		}
		f.alertOf[p.Subject] = a
		// The stage is stored so that a problem that gets worse can be announced again.
		a.Open[p.Subject] = max(a.Open[p.Subject], p.Stage)

		if !p.Since.IsZero() && p.Since.Before(a.Since) {
			a.Since = p.Since
		}
	}

	a.About = slices.Sorted(maps.Keys(a.Open))
	f.alerts = append(f.alerts, a)
	f.changed[a] = true
	return a
}

// remind repeats once a day the open problems that a daily report would have listed. It does nothing if such a report covers the cluster.
func (f *follower) remind() error {
	if !f.Reminds {
		return nil
	}

	for _, a := range f.alerts {
		isInFuture := a.Notified.After(f.now.Add(time.Minute)) // Such a time comes from a wrong clock, and must not delay reminders.
		isRecent := !isInFuture && f.now.Sub(a.Notified) < remindEvery
		if !a.IsOpen() || isRecent {
			continue
		}

		list := f.problemsOf(a).Where(f.deservesReminder)
		if len(list.All) == 0 {
			continue
		}

		if a.Since.After(f.now) {
			a.Since = f.now
		}
		a.Notified = f.now
		f.changed[a] = true
		if err := f.postReminder(a, list); err != nil {
			return err
		}
	}

	return nil
}

// deservesReminder reports whether a daily reminder mentions a problem. While the cluster is unreachable,
// it omits the consequences of that, apart from overdue backups.
func (f *follower) deservesReminder(p problem.Problem) bool {
	if !p.Kind.IsReminded() {
		return false
	}

	followsLostContact := f.List.Facts.Contact.Clause != "" && p.Follows != ""
	return !followsLostContact || p.Kind == problem.BackupOverdue
}

// save writes the alerts that changed, and deletes those that have long been over.
func (f *follower) save() error {
	for _, a := range f.alerts {
		key := f.cluster + "/" + a.ID
		switch {
		case f.isExpired(a):
			if err := problemstore.AlertsBucket.Delete(f.tx, key); err != nil {
				return err
			}
		case f.changed[a]:
			if err := problemstore.AlertsBucket.Put(f.tx, key, *a); err != nil {
				return err
			}
		}
	}
	return nil
}

// isExpired reports whether an alert can be deleted: it is over, its message needs no further edit, and its last event is old enough.
// An alert without a Slack thread is needed only to recognize a problem that comes back, so it expires sooner.
func (f *follower) isExpired(a *problemstore.Alert) bool {
	if a.IsOpen() || a.Shown != nil {
		return false
	}

	lastEvent := a.Notified
	for _, endedAt := range a.Gone {
		if endedAt.After(lastEvent) {
			lastEvent = endedAt
		}
	}

	retention := keptFor
	if !a.HasThread() {
		retention = returnsWithin
	}
	return f.now.Sub(lastEvent).Abs() > retention
}

// withEntry sets a key of a map, and returns the map. It creates the map if m is nil.
func withEntry[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}
