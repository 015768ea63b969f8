// Package alert tells people of problems. It compares a cluster's list with what they have been told, and decides about the message,
// its thread, its mention, and the mails and webhooks that get it. One cause makes one message, which follows its
// problems, and one more when they end.
//
// A pass writes its alerts in one transaction with their messages, so a restart or another replica neither repeats nor loses one.
package alert

import (
	"cmp"
	"errors"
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
	// A problem that is back within returnsWithin continues its thread. It is news again once it has lasted for lastingReturn.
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
	// IsAtWork is true while a run is at work on a machine. That hides problems, so no alert ends.
	IsAtWork bool
	// Keeps is a kind whose alert stays open, although the list lacks it.
	Keeps problem.Kind
	// Reminds is true if no daily report covers the cluster.
	Reminds bool
	// Within is the alert of another cluster that explains all new problems, if any.
	Within *problemstore.Alert
	// IsMakingUp is true if alsbot is about to make up a backup that a problem has cost.
	IsMakingUp bool
	// BeginsNothing is true for a pass that only brings the open alerts up to date.
	BeginsNothing bool
}

// Check is what a periodic check says of the things that are down.
type Check struct {
	// IsRead is true if the check could read the roles or hosts.
	IsRead bool
	// Confirms reports whether the check before has found a problem too, and no run explains it.
	Confirms func(problem.Problem) bool
	// IsReported reports whether the message of a failed run has named it.
	IsReported func(problem.Problem) bool
}

// follower makes one pass.
type follower struct {
	Pass
	tx      store.Tx
	cluster string
	now     time.Time
	alerts  []*problemstore.Alert
	// holding has the open alert of each subject, and changed the alerts that have to be written.
	holding map[string]*problemstore.Alert
	changed map[*problemstore.Alert]bool
	// present has the problems that are worth telling, by their subjects.
	present map[string]problem.Problem
}

func newFollower(tx store.Tx, p Pass) (*follower, error) {
	f := &follower{Pass: p, tx: tx, cluster: p.List.Facts.Cluster, now: p.List.Facts.Now.UTC().Round(0),
		holding: map[string]*problemstore.Alert{}, changed: map[*problemstore.Alert]bool{}, present: map[string]problem.Problem{}}
	all, err := problemstore.Alerts(tx, f.cluster)
	for i := range all {
		f.alerts = append(f.alerts, &all[i])
		for subject := range all[i].Open {
			f.holding[subject] = &all[i]
		}
	}

	for _, one := range slices.Backward(p.List.All) { // Of several problems with one subject, the worst counts.
		if one.ShouldNotify() {
			f.present[one.Subject] = one
		}
	}

	return f, err
}

// Follow tells people what has begun, changed and ended since the last pass.
func Follow(tx store.Tx, p Pass) error {
	f, err := newFollower(tx, p)
	if err != nil {
		return err
	}

	steps := []func() error{f.end, f.begin, f.remind, f.edit, f.endMutes, f.save}
	if p.BeginsNothing {
		steps = []func() error{f.end, f.edit, f.save}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// endMutes ends the mutes that were meant for one outage, once that is over.
func (f *follower) endMutes() error {
	for _, p := range f.List.All {
		// Without periodic checks, the list has to do.
		isOver := f.mayEnd(problem.Kind(p.Mute.Kind)) || f.Config.Watch.Every == 0
		if p.Kind != problem.IdleMute || !p.Mute.EndsWhenSolved || !isOver {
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

// end takes the problems that are gone or muted out of their alerts, and announces the alerts that are over.
func (f *follower) end() (err error) {
	muted := map[string]bool{}
	for _, p := range f.List.At(problem.Known).All {
		muted[p.Subject] = true
	}

	var over []*problemstore.Alert
	for _, a := range f.alerts {
		hasEnded, wasMuted := false, false
		for subject := range a.Open {
			switch _, lasts := f.present[subject]; {
			case muted[subject]:
				wasMuted = true
				f.release(subject)
			case !lasts && f.mayEnd(problem.Kind(a.Kind)):
				hasEnded = true
				f.release(subject)
				a.Gone = with(a.Gone, subject, f.now)
			}
		}

		if wasMuted && a.IsOpen() {
			a.Over = cmp.Or(problem.Over(f.problemsOf(a).All), a.Over)
		}
		if hasEnded && !wasMuted && !a.IsOpen() && a.Over != "" {
			over = append(over, a)
		}
	}

	for _, a := range over {
		err = errors.Join(err, f.postEnd(a))
	}

	return err
}

func (f *follower) mayEnd(kind problem.Kind) bool {
	switch {
	case kind == problem.Unreachable:
		return f.Check != nil
	case kind.Delivery() == problem.ByCheck && (f.Check == nil || !f.Check.IsRead):
		return false
	}
	return !f.IsAtWork && kind != f.Keeps
}

// release takes a subject out of its alert.
func (f *follower) release(subject string) {
	if a := f.holding[subject]; a != nil {
		delete(a.Open, subject)
		delete(f.holding, subject)
		f.changed[a] = true
	}
}

func (f *follower) problemsOf(a *problemstore.Alert) problem.List {
	return f.List.Where(func(p problem.Problem) bool { return f.holding[p.Subject] == a && p.ShouldNotify() })
}

// route says how people hear of a new problem. Problems with the same way share an alert.
type route struct {
	voice problemstore.Voice
	// behind is the alert whose thread goes on.
	behind   *problemstore.Alert
	isReturn bool
	group    problem.Kind
}

// begin announces the problems that are new, or have got worse. The urgent ones come first, because they may explain the others.
func (f *follower) begin() error {
	return errors.Join(f.beginAll(f.List.At(problem.Urgent)),
		f.beginAll(f.List.Where(func(p problem.Problem) bool { return p.Level != problem.Urgent && p.Follows == "" })),
		f.beginAll(f.List.Where(func(p problem.Problem) bool { return p.Level != problem.Urgent && p.Follows != "" })))
}

func (f *follower) beginAll(list problem.List) (err error) {
	var order []route
	batches := map[route][]problem.Problem{}
	for _, p := range list.All {
		if !p.ShouldNotify() || !f.shouldNotify(p) {
			continue
		}

		w, isDue := f.routeOf(p)
		if !isDue {
			continue
		}
		if batches[w] == nil {
			order = append(order, w)
		}

		batches[w] = append(batches[w], p)
	}

	for _, w := range order {
		list.All = batches[w]
		a := f.open(w, list.All)
		if a.HasThread() {
			err = errors.Join(err, f.postBeginning(a, list))
		} else if a.Voice == problemstore.ByRun {
			err = errors.Join(err, f.notifyBesideRun(a, list))
		}
	}

	return err
}

// shouldNotify reports whether people have yet to hear of a problem as it is now.
func (f *follower) shouldNotify(p problem.Problem) bool {
	isOfCheck := p.Kind.Delivery() == problem.ByCheck
	if p.IsEarly || isOfCheck && (f.Check == nil || !f.Check.Confirms(p)) {
		return false
	}

	switch a := f.holding[p.Subject]; {
	case a == nil, p.Stage > a.Open[p.Subject]:
		return true
	case a.Voice == problemstore.ByRun:
		return !f.isReported(f.present[p.Subject]) && p.Follows == ""
	case !a.Returned.IsZero():
		return f.now.Sub(a.Returned) >= lastingReturn
	default: // Something is still down, although its cause has ended.
		return a.Voice == problemstore.InThread && p.Level == problem.Urgent && p.Follows == ""
	}
}

func (f *follower) isReported(p problem.Problem) bool {
	return p.Reported || followsFailure(p) || p.Kind.Delivery() == problem.ByRun || p.Kind.Delivery() == problem.ByCheck && f.Check.IsReported(p)
}

// followsFailure reports whether a backup is overdue because its last run has failed, for a reason that only that run has told.
func followsFailure(p problem.Problem) bool {
	return p.Kind == problem.BackupOverdue && p.Run != "" && p.Follows == ""
}

// routeOf says how people hear of a problem that is news. isDue is false if it has to wait for its cause.
func (f *follower) routeOf(p problem.Problem) (w route, isDue bool) {
	w = route{voice: problemstore.Aloud, group: p.Kind.Group()}
	switch {
	case p.Level == problem.Urgent && p.Kind != problem.Unreachable && p.Kind != problem.SilentNode:
		w.group = problem.RoleDown
	case p.Kind.Part() == problem.OfPatches && p.Level.NeedsPerson():
		w.group = problem.Updates
	}

	cause, hasCause := f.present[p.Follows]
	told := f.holding[p.Follows]
	isAway := cause.Kind == problem.Unreachable || cause.Kind == problem.HostDown
	earlier := f.endedLately(p.Subject)

	switch {
	case f.isReported(p):
		w.voice, w.group = problemstore.ByRun, p.Kind.Group()
	case isAway && p.Kind != problem.BackupOverdue: // Nobody can tell whether it is still true.
		return w, false
	case hasCause && told == nil && p.Level != problem.Urgent && f.Check != nil:
		return w, false
	case f.holding[p.Subject] != nil: // People have heard of it, and it has got worse.
	case hasCause && told != nil && told.HasThread() && p.Level >= cause.Level:
		w.voice, w.behind = problemstore.InThread, told
	case earlier != nil && earlier.HasThread():
		w.voice = problemstore.InThread
		w.behind = earlier
		w.isReturn = true
	case earlier != nil && earlier.Voice == problemstore.ByRead:
		w.voice = problemstore.ByRead
	case f.Within != nil && p.Kind != problem.TokenRefused:
		w.voice, w.behind = problemstore.InThread, f.Within
	}

	return w, true
}

// endedLately returns the alert in which a subject has just ended, or nil.
func (f *follower) endedLately(subject string) *problemstore.Alert {
	for _, a := range slices.Backward(f.alerts) {
		if at, has := a.Gone[subject]; has && f.now.Sub(at).Abs() < returnsWithin {
			return a
		}
	}
	return nil
}

// open makes the alert of some problems.
func (f *follower) open(w route, all []problem.Problem) *problemstore.Alert {
	a := &problemstore.Alert{Voice: w.voice, Kind: string(all[0].Kind), Open: map[string]int{}, Since: f.now, Notified: f.now,
		Over: problem.Over(all)}
	a.ID = runs.TimeKey(f.now) + "-" + runs.NewID(f.cluster+"/"+all[0].Subject+"/"+string(w.voice))
	a.Thread = a.ID
	if w.behind != nil {
		a.Thread, a.Informed = w.behind.Thread, w.behind.Informed
	}
	if w.isReturn {
		a.Returned = f.now
	}

	for _, p := range all {
		if f.holding[p.Subject] != a {
			f.release(p.Subject)
		}
		a.Open[p.Subject], f.holding[p.Subject] = max(a.Open[p.Subject], p.Stage), a
		if !p.Since.IsZero() && p.Since.Before(a.Since) {
			a.Since = p.Since
		}
	}

	a.About = slices.Sorted(maps.Keys(a.Open))
	f.alerts, f.changed[a] = append(f.alerts, a), true
	return a
}

// remind repeats once a day what a daily report would have listed. A time in the future comes from a wrong clock.
func (f *follower) remind() (err error) {
	for _, a := range f.alerts {
		isRecent := !a.Notified.After(f.now.Add(time.Minute)) && f.now.Sub(a.Notified) < remindEvery
		if !f.Reminds || !a.IsOpen() || isRecent {
			continue
		}

		list := f.problemsOf(a).Where(func(p problem.Problem) bool {
			return p.Kind.IsReminded() && (f.List.Facts.Contact.Clause == "" || p.Follows == "" || p.Kind == problem.BackupOverdue)
		})
		if len(list.All) == 0 {
			continue
		}
		if a.Since.After(f.now) {
			a.Since = f.now
		}

		a.Notified, f.changed[a] = f.now, true
		err = errors.Join(err, f.postAgain(a, list))
	}

	return err
}

// save writes the alerts that have changed, and forgets those that have long been over.
func (f *follower) save() (err error) {
	for _, a := range f.alerts {
		last := slices.MaxFunc(append(slices.Collect(maps.Values(a.Gone)), a.Notified), time.Time.Compare)
		kept := keptFor
		if !a.HasThread() {
			kept = returnsWithin
		}

		switch key := f.cluster + "/" + a.ID; {
		case !a.IsOpen() && a.Shown == nil && f.now.Sub(last).Abs() > kept:
			err = errors.Join(err, problemstore.AlertsBucket.Delete(f.tx, key))
		case f.changed[a]:
			err = errors.Join(err, problemstore.AlertsBucket.Put(f.tx, key, *a))
		}
	}
	return err
}

func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}
