package baseline

import (
	"slices"
	"time"
)

// Check is what alsbot has found out about a host's services in one step of a roll. It is stored with that step.
type Check struct {
	// Baseline is set by the step that takes it, unless nothing can be compared on the host.
	Baseline *Baseline `json:"baseline,omitempty"`
	// OldCode has the versions with which services hadn't started when the baseline was taken.
	OldCode []OldCode `json:"old_code,omitempty"`
	// Inherited is true if the baseline includes one that the host has failed before.
	Inherited    bool          `json:"inherited,omitempty"`
	Gaps         []Gap         `json:"gaps,omitempty"`
	RestartRisks []RestartRisk `json:"hazards,omitempty"`
	// Untested has the services whose config couldn't be tested.
	Untested []string `json:"untested,omitempty"`
	// LostEarly is set by a guard, if the installation has cost a host with old code something before any restart of alsbot's.
	LostEarly bool `json:"lost_early,omitempty"`
	// UnaskedSites and BrokenSites are only for plans. They have the sites that can't be asked, and those that fail already.
	UnaskedSites []string `json:"-"`
	BrokenSites  []string `json:"-"`
	// Restartable is only for plans too. It has the services that would be restarted for a lost site.
	Restartable []string `json:"-"`
	// MayLoseRaces is only for plans too: see Observation.MayLoseRaces.
	MayLoseRaces []string `json:"-"`

	// The other fields are set by the step that compares. Lost has the losses that have failed the host.
	Lost     []Loss `json:"lost,omitempty"`
	Reported []Loss `json:"reported,omitempty"`
	// Journal has the last lines of the first lost service.
	Journal []string `json:"journal,omitempty"`
	// Started has the services that alsbot has found down and started. It is stored before the order is sent.
	Started []string `json:"started,omitempty"`
	// Retried has the losses for which alsbot has restarted a service or a container. It is stored before the order is sent.
	Retried []Loss `json:"retried,omitempty"`
	// Restarted has the services that have new processes, whoever has restarted them.
	Restarted []string `json:"restarted,omitempty"`
	// Observed is true if the services have run for Rules.Observe without a break.
	Observed bool `json:"observed,omitempty"`
	// HiddenAreBack is true once the sites that the drain had hidden have passed too.
	HiddenAreBack bool `json:"hidden_are_back,omitempty"`
	// Relapsed is true if the host had passed, and a later look has found the losses.
	Relapsed bool `json:"relapsed,omitempty"`
	// Beside has the other hosts whose turns were at work when a site was lost. The site may depend on them.
	Beside []string `json:"beside,omitempty"`

	// Backends has what may be behind the lost sites. Release 1.5.0 has stored none.
	Backends Backends `json:"backends,omitempty"`
	// Disablers has the packages of the turn whose scripts may have disabled a lost service.
	Disablers []string `json:"disablers,omitempty"`
	// Revivals are stored before their orders are sent. A comparison has the restarts for its own sites. The last step of a complete turn
	// has those between turns, on any hosts of the roll, because a host that waits has no step with a result.
	Revivals []Revival `json:"revivals,omitempty"`
}

// LostServices returns the services and containers among the losses. If there are none that would explain them, it returns the sites.
func (c Check) LostServices() (names []string) {
	hasService := slices.ContainsFunc(c.Lost, Loss.IsOfService)
	for _, loss := range c.Lost {
		if loss.IsOfService() || loss.IsOfSite() && !hasService {
			names = union(names, []string{loss.Name})
		}
	}
	return names
}

// RestartedServices returns the services that have restarted, without the containers and without those that alsbot has found down, or has
// restarted for a loss.
func (c Check) RestartedServices() []string {
	return slices.DeleteFunc(slices.Clone(c.Restarted), func(name string) bool {
		return IsContainer(name) || slices.Contains(slices.Concat(c.Started, NamesOf(c.Retried), Revived(c.Revivals)), name)
	})
}

// StartLimit is how long a Watch waits while something is still starting, unless its Patience is longer.
const StartLimit = 15 * time.Minute

// longestBackoff is how long Docker may wait before it tries a container again.
const longestBackoff = time.Minute

// Watch decides from one look after the other whether a host is back at its baseline.
type Watch struct {
	Rules
	Baseline Baseline
	// Patience is how long something may be missing while systemd isn't starting it.
	Patience time.Duration
	// NeverStart has the services that must stay down if they are. With OnlyTries, only those that a socket starts are started.
	NeverStart Patterns
	OnlyTries  bool
	// StartedBefore has the services that have had their one start earlier in the roll.
	StartedBefore []string
	// MayRestart is true if a loss may get a restart. RestartedBefore has the services that have had theirs for a site.
	MayRestart      bool
	RestartedBefore []string
	// HasRebooted is true if the turn has rebooted the host.
	HasRebooted bool
	// Packages has the packages that the turn has installed.
	Packages []string
	// Settled has losses that are only reported, whatever a look shows: services that other hosts have taken over, and containers that
	// had ended before a reboot. The caller may add to it between two looks.
	Settled []Loss
	// IsTrial reports whether the host has to be observed for a crash loop, given the services that have restarted.
	IsTrial func(restarted []string) bool
	// Check is the result so far.
	Check Check

	began, deadline time.Time
	slowSince       time.Time // The wait of a slow start counts from slowSince.
	sites           siteWatch
	races           raceWatch
	// cleanSince is the time of the first in the present series of clean looks, or zero.
	cleanSince  time.Time
	invocations map[string][]string // invocations has the starts that were seen of each service.
	sawCrash    bool
	files       []string // files has the unit files whose packages the next look has to name.
	disabled    []string // disabled has the subjects about the services that were switched off.
}

// Next is what to do after a look. The zero value means that the watch is over, and Watch.Check has its result.
type Next struct {
	Start []string // Start has the services to start now.
	Retry []Loss   // Retry has the losses whose services and containers to restart now.
	// LostSites has the losses that the caller gives to Watch.RestartsFor now. With IsLastChance, the next look may fail the host.
	LostSites    []Loss
	IsLastChance bool
	Wait         time.Duration // Wait is the time until the next look.
}

// Subjects returns the subjects of the next look.
func (w *Watch) Subjects() []string {
	return slices.Concat(w.Baseline.Names(), w.files, w.disabled, w.sitesToAsk().Subjects(), w.Baseline.Sites.Repeats())
}

// See takes the next look.
func (w *Watch) See(l Observation, now time.Time) Next {
	if w.began.IsZero() {
		w.began, w.slowSince = now, now
		w.deadline = now.Add(w.Patience)
		w.invocations = map[string][]string{}
		w.races.unboundSince = map[string]time.Time{}

		// An earlier process of alsbot has ordered these starts, perhaps after a crash that only it saw.
		w.sawCrash = len(w.Check.Started) > 0
	}
	l = w.withLastAnswers(l)
	undecided := w.settleSwitchedOff(l)
	w.Check.Lost, w.Check.Reported = w.Baseline.Without(w.Settled).Compare(l, w.Ignore)
	w.Check.Lost = append(w.Check.Lost, w.refusedIn(l, now)...)
	w.Check.Reported = append(w.Check.Reported, w.Settled...)
	restartedAgain := w.follow(l)
	isInDoubt := w.followSites(l, now) || len(undecided) > 0
	// Most services are back within seconds, so the first looks follow each other quickly.
	soon := Next{Wait: min(time.Second+now.Sub(w.began)/10, 10*time.Second)}
	starting := slices.ContainsFunc(w.Check.Lost, func(loss Loss) bool { return loss.Kind == Starting })
	if !starting {
		soon.Start = w.startable(l)
		w.Check.Started = append(w.Check.Started, soon.Start...)
	}
	isSlow := starting || w.isSlow()
	isTooSlow := isSlow && now.Sub(w.slowSince) >= max(StartLimit, w.Patience) && now.Sub(w.sites.restarted) >= silenceLimit
	isStillStarting := isSlow && !isTooSlow
	mayStillCome := w.awaitsFirstTry(l, now) || w.awaitsAnswer(now) || w.awaitsAddress(now)
	if len(soon.Start) > 0 || isStillStarting || mayStillCome {
		w.deadline = now.Add(w.Patience)
	}
	overdue := !now.Before(w.deadline)
	if !starting {
		soon.Retry = w.retry(l, now, overdue || isTooSlow)
	}
	switch {
	case len(soon.Retry) > 0:
		w.cleanSince = time.Time{}
		w.slowSince = now
		w.deadline = now.Add(w.Patience)
		return soon
	case isInDoubt && len(soon.Start) == 0:
		return Next{Wait: min(soon.Wait, 2*time.Second)}
	case len(w.Check.Lost) > 0 || len(soon.Start) > 0:
		w.cleanSince = time.Time{}
		soon.IsLastChance = overdue || isTooSlow
		if soon.LostSites = w.sitesToRevive(now, soon.IsLastChance); soon.IsLastChance && len(soon.LostSites) == 0 {
			return Next{}
		}
		return soon
	case !w.cleanSince.IsZero() && len(restartedAgain) > 0 && overdue:
		w.Check.Lost = restartedAgain
		return Next{}
	case w.cleanSince.IsZero() || len(restartedAgain) > 0:
		w.cleanSince = now
	}
	return w.observe(now)
}

// observe says what follows a clean look.
func (w *Watch) observe(now time.Time) Next {
	needed, pause := w.Observe, time.Minute
	hadTrouble := w.sawCrash || len(w.Check.Retried) > 0

	switch {
	case w.sites.passesPending > 0:
		return Next{Wait: time.Second}
	case len(w.Check.Revivals) > 0, w.Baseline.NeedsProbation && len(w.Baseline.Sites) > 0:
		needed, pause = max(needed, Probation), ProbationPause
	case !hadTrouble && !w.IsTrial(w.Check.Restarted):
		return Next{}
	}
	left := needed - now.Sub(w.cleanSince)
	w.Check.Observed = left <= 0
	w.Check.Revivals = slices.Clone(w.Check.Revivals)
	for i := range w.Check.Revivals {
		w.Check.Revivals[i].Helped, w.Check.Revivals[i].Lasted = true, w.Check.Observed
	}
	return Next{Wait: min(max(left, 0), pause)}
}

// awaitsFirstTry reports whether Docker hasn't tried a lost container since the watch began. Its crashes so far say nothing about the
// change, which may be the repair.
func (w *Watch) awaitsFirstTry(l Observation, now time.Time) bool {
	return now.Sub(w.began) <= longestBackoff && slices.ContainsFunc(w.Check.Lost, func(loss Loss) bool {
		return IsContainer(loss.Name) && l.Unit(loss.Name).awaitsRestart() && len(w.invocations[loss.Name]) <= 1
	})
}

// loopingStarts is how many starts of a service make a crash loop. One failed attempt is common while other services start.
const loopingStarts = 3

// follow notes what a look says about the starts of the services. It returns a loss for each that has restarted since the last look.
func (w *Watch) follow(l Observation) (restartedAgain []Loss) {
	w.files = nil
	w.Check.Restarted = nil
	for _, s := range w.Baseline.Services {
		if u := l.Unit(s.Name); u.IsActive() && s.hasNewProcessIn(u) {
			w.Check.Restarted = append(w.Check.Restarted, s.Name)
		}
	}

	for _, s := range w.Baseline.watched(l, w.Ignore) {
		u := l.Unit(s.Name)
		for _, heir := range w.Baseline.possibleHeirs(u, l) {
			w.files = append(w.files, u.file(), heir.file())
		}

		if s.Restless || s.isStillWorker(u) {
			continue
		}

		w.sawCrash = w.sawCrash || u.hasFailed() || u.awaitsRestart()
		// A service that a socket starts may end when it is idle, and start again for the next client.
		if u.invocation() != "" && (!s.OnDemand || u.hasRestarted()) && !slices.Contains(w.invocations[s.Name], u.invocation()) {
			w.invocations[s.Name] = append(w.invocations[s.Name], u.invocation())
			restartedAgain = append(restartedAgain, s.loss(Crashing))
		}
	}

	w.files = slices.DeleteFunc(w.files, func(file string) bool { return file == "" })
	for i, loss := range w.Check.Lost {
		if len(w.invocations[loss.Name]) >= loopingStarts && loss.IsOfService() {
			w.Check.Lost[i] = w.Baseline.Services[w.Baseline.index(loss.Name)].loss(Crashing)
		}
	}

	return restartedAgain
}

// startable returns the services that are down, and that alsbot may start. It starts only what a boot or the next client would,
// because a person or a cluster manager may want any other service off. Containers are left to retry.
func (w *Watch) startable(l Observation) (names []string) {
	for _, s := range w.Baseline.Without(w.Settled).watched(l, w.Ignore) {
		u := l.Unit(s.Name)
		isDown := u.IsStopped() || u.hasFailed()
		hadItsStart := s.Requested || slices.Contains(w.Check.Started, s.Name) || slices.Contains(w.StartedBefore, s.Name)
		isDue := u.Boots && !w.OnlyTries || s.OnDemand && l.hasActiveTrigger(u) && !u.is("RefuseManualStart", "yes")
		mayStart := u.isService() && !hadItsStart && !w.NeverStart.HasUnit(u.Names()...)
		if isDown && isDue && mayStart && !w.isTooEarlyFor(s, l) {
			names = append(names, s.Name)
		}
	}

	return names
}
