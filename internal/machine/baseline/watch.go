package baseline

import (
	"slices"
	"time"
)

// Check is what alsbot found out about a host's services in one step of a roll. It is stored with that step.
type Check struct {
	// Baseline is set by the step that takes it, unless nothing can be compared on the host.
	Baseline *Baseline `json:"baseline,omitempty"`
	// OldCode contains the versions with which services hadn't started when the baseline was taken.
	OldCode []OldCode `json:"old_code,omitempty"`
	// Inherited is true if the baseline includes an earlier baseline that the host failed.
	Inherited    bool          `json:"inherited,omitempty"`
	Gaps         []Gap         `json:"gaps,omitempty"`
	RestartRisks []RestartRisk `json:"hazards,omitempty"`
	// Untested contains the services whose config couldn't be tested.
	Untested []string `json:"untested,omitempty"`
	// LostEarly is set by a guard, if a host with old code lost something through the installation, before alsbot restarted anything.
	LostEarly bool `json:"lost_early,omitempty"`
	// UnaskedSites and BrokenSites are only for plans. They contain the sites that can't be asked, and those that fail already.
	UnaskedSites []string `json:"-"`
	BrokenSites  []string `json:"-"`
	// Restartable is only for plans too. It contains the services that would be restarted for a lost site.
	Restartable []string `json:"-"`
	// MayLoseRaces is only for plans too: see Observation.MayLoseRaces.
	MayLoseRaces []string `json:"-"`

	// The other fields are set by the step that compares. Lost contains the losses that failed the host.
	Lost     []Loss `json:"lost,omitempty"`
	Reported []Loss `json:"reported,omitempty"`
	// Journal contains the last log lines of the first lost service.
	Journal []string `json:"journal,omitempty"`
	// Started contains the services that alsbot found down and started. It is stored before the order is sent.
	Started []string `json:"started,omitempty"`
	// Retried contains the losses for which alsbot restarted a service or a container. It is stored before the order is sent.
	Retried []Loss `json:"retried,omitempty"`
	// Restarted contains the services that have new processes, whoever restarted them.
	Restarted []string `json:"restarted,omitempty"`
	// Observed is true if the services ran for Rules.Observe without a break.
	Observed bool `json:"observed,omitempty"`
	// HiddenAreBack is true once the sites that the drain had hidden passed too.
	HiddenAreBack bool `json:"hidden_are_back,omitempty"`
	// Relapsed is true if the host had passed, and a later observation found the losses.
	Relapsed bool `json:"relapsed,omitempty"`
	// Beside contains the other hosts whose turns were at work when a site was lost. The site may depend on them.
	Beside []string `json:"beside,omitempty"`

	// Backends contains the services that may be behind the lost sites. Release 1.5.0 stored none.
	Backends Backends `json:"backends,omitempty"`
	// Disablers contains the packages of the turn whose scripts may have disabled a lost service.
	Disablers []string `json:"disablers,omitempty"`
	// Revivals are stored before their orders are sent. A comparison contains the restarts for its own sites. The last step of a complete
	// turn contains the revivals between turns, on any hosts of the roll, because a host that waits has no step with a result.
	Revivals []Revival `json:"revivals,omitempty"`
}

// LostServices returns the services and containers that no longer work after a change.
// If there are none, it returns the web sites that no longer work instead.
func (c Check) LostServices() (names []string) {
	hasService := slices.ContainsFunc(c.Lost, Loss.IsOfService)
	for _, loss := range c.Lost {
		isUnexplainedSite := loss.IsOfSite() && !hasService
		if loss.IsOfService() || isUnexplainedSite {
			names = union(names, []string{loss.Name})
		}
	}
	return names
}

// RestartedServices returns the services that have new processes after a change. It leaves out containers, and alsbot's own repairs:
// the services that it found down and started, and those that it restarted because they or their sites didn't work.
func (c Check) RestartedServices() (services []string) {
	repaired := slices.Concat(c.Started, NamesOf(c.Retried), Revived(c.Revivals))
	for _, name := range c.Restarted {
		if !IsContainer(name) && !slices.Contains(repaired, name) {
			services = append(services, name)
		}
	}
	return services
}

// StartLimit is how long a Watch waits while something is still starting, unless its Patience is longer.
const StartLimit = 15 * time.Minute

// longestBackoff is how long Docker may wait before it tries a container again.
const longestBackoff = time.Minute

// Watch decides from a series of observations whether a host is back at its baseline. The caller passes each observation to See.
type Watch struct {
	Rules
	Baseline Baseline
	// Patience is how long something may be missing while systemd isn't starting it.
	Patience time.Duration
	// NeverStart lists the services that must stay down if they are down. With OnlyTries, only those that a socket starts are started.
	NeverStart Patterns
	OnlyTries  bool
	// StartedBefore contains the services that had their one start earlier in the roll.
	StartedBefore []string
	// MayRestart is true if a loss may get a restart. RestartedBefore contains the services that already had one for a site.
	MayRestart      bool
	RestartedBefore []string
	// HasRebooted is true if the turn rebooted the host.
	HasRebooted bool
	// Packages contains the packages that the turn installed.
	Packages []string
	// Settled contains losses that are only reported, whatever an observation shows: services that other hosts took over, and containers
	// that had ended before a reboot. The caller may add to it between two observations.
	Settled []Loss
	// IsTrial reports whether the host has to be observed for a crash loop, given the services that have restarted.
	IsTrial func(restarted []string) bool
	// Check is the result so far.
	Check Check

	began, deadline time.Time
	slowSince       time.Time // The wait of a slow start counts from slowSince.
	sites           siteWatch
	races           raceWatch
	// cleanSince is the time of the first in the present series of clean observations, or zero.
	cleanSince  time.Time
	invocations map[string][]string // invocations contains the starts that were seen of each service.
	sawCrash    bool
	// fileSubjects contains the unit files whose packages the next observation has to name.
	fileSubjects []string
	// disablerSubjects makes the next observation ask which packages could have disabled the services that were switched off.
	disablerSubjects []string
}

// Next is what to do after an observation. The zero value means that the watch is over, and Watch.Check contains its result.
type Next struct {
	Start []string // Start contains the services to start now.
	Retry []Loss   // Retry contains the losses whose services and containers to restart now.
	// LostSites contains the losses to pass to Watch.RestartsFor now. With IsLastChance, the next observation may fail the host.
	LostSites    []Loss
	IsLastChance bool
	Wait         time.Duration // Wait is the time until the next observation.
}

// Subjects returns the subjects of InspectCommand for the next observation.
func (w *Watch) Subjects() []string {
	return slices.Concat(w.Baseline.Names(), w.fileSubjects, w.disablerSubjects, w.sitesToAsk().Subjects(), w.Baseline.Sites.Repeats())
}

// See takes one more observation of a host after a change, and compares it with what worked before. It updates Check, and returns what
// the caller has to do next: start or restart services, or wait and observe again.
// The zero Next ends the watch: the host passed if Check.Lost is empty.
func (w *Watch) See(obs Observation, now time.Time) Next {
	if w.began.IsZero() {
		w.begin(now)
	}

	obs = w.withLastAnswers(obs)
	undecidedServices := w.settleSwitchedOff(obs)
	w.updateLosses(obs, now)
	restartedAgain := w.followStarts(obs)
	hasUndecidedSites := w.followSites(obs, now)
	isUndecided := hasUndecidedSites || len(undecidedServices) > 0

	next, isOverdue, isLastChance := w.planRepairs(obs, now)
	switch {
	case len(next.Retry) > 0: // The restarted services get their whole wait anew.
		w.cleanSince = time.Time{}
		w.slowSince = now
		w.deadline = now.Add(w.Patience)
		return next
	case isUndecided && len(next.Start) == 0:
		// It is still open whether a site is really broken, or why a service was disabled, so the next observation follows soon.
		return Next{Wait: min(next.Wait, 2*time.Second)}
	case len(w.Check.Lost) > 0 || len(next.Start) > 0:
		w.cleanSince = time.Time{}
		next.IsLastChance = isLastChance
		next.LostSites = w.sitesToRevive(now, isLastChance)
		if isLastChance && len(next.LostSites) == 0 {
			// The time is up, and no restart is left to try, so the host fails.
			return Next{}
		}
		return next
	}

	// Nothing is lost now, but a service that restarts between two clean observations may be in a crash loop.
	wasClean := !w.cleanSince.IsZero()
	hasRestarts := len(restartedAgain) > 0
	if wasClean && hasRestarts && isOverdue {
		w.Check.Lost = restartedAgain
		return Next{}
	}
	if !wasClean || hasRestarts {
		w.cleanSince = now
	}

	return w.observe(now)
}

// begin prepares the watch at the time of its first observation.
func (w *Watch) begin(now time.Time) {
	w.began = now
	w.slowSince = now
	w.deadline = now.Add(w.Patience)
	w.invocations = map[string][]string{}
	w.races.unboundSince = map[string]time.Time{}

	// Started is already set only if an earlier process of alsbot ordered these starts, perhaps after a crash that only that process saw.
	w.sawCrash = len(w.Check.Started) > 0
}

// updateLosses replaces Check.Lost and Check.Reported by the losses in an observation.
func (w *Watch) updateLosses(obs Observation, now time.Time) {
	lost, reported := w.Baseline.Without(w.Settled).Compare(obs, w.Ignore)
	w.Check.Lost = append(lost, w.rateLimitedLosses(obs, now)...)
	w.Check.Reported = append(reported, w.Settled...)
}

// planRepairs decides which services to start or to restart now on a host after a change, and notes them in Check.
// It extends the deadline while what is missing may still come back by itself. isOverdue is true if the deadline has passed.
// isLastChance is true then too, and also if a slow start took too long: without a restart, the host fails now.
func (w *Watch) planRepairs(obs Observation, now time.Time) (next Next, isOverdue, isLastChance bool) {
	// Most services are back within seconds, so the first observations follow each other quickly.
	next.Wait = min(time.Second+now.Sub(w.began)/10, 10*time.Second)

	// alsbot starts and restarts nothing while something else is still starting.
	isStarting := hasKind(w.Check.Lost, Starting)
	if !isStarting {
		next.Start = w.startable(obs)
		w.Check.Started = append(w.Check.Started, next.Start...)
	}

	isSlow := isStarting || w.isSlow()
	isTooSlow := isSlow && w.isSlowWaitOver(now)
	isStillStarting := isSlow && !isTooSlow
	mayStillCome := w.awaitsFirstTry(obs, now) || w.awaitsAnswer(now) || w.awaitsAddress(now)
	if len(next.Start) > 0 || isStillStarting || mayStillCome {
		w.deadline = now.Add(w.Patience)
	}

	isOverdue = !now.Before(w.deadline)
	isLastChance = isOverdue || isTooSlow
	if !isStarting {
		next.Retry = w.retry(obs, now, isLastChance)
	}

	return next, isOverdue, isLastChance
}

// isSlowWaitOver reports whether a slow start had all its time. After a restart for a site, at least silenceLimit has to pass too.
func (w *Watch) isSlowWaitOver(now time.Time) bool {
	return now.Sub(w.slowSince) >= max(StartLimit, w.Patience) && now.Sub(w.sites.restartedAt) >= silenceLimit
}

// observe decides how long to keep watching a host on which everything works at present. The zero Next ends the watch as a success.
// The host has to stay healthy for a while after a site's error, after a service crashed or was restarted as a repair, or if IsTrial
// demands a check for crash loops. After a restart for a site, that takes at least Probation. It updates Check with the progress.
func (w *Watch) observe(now time.Time) Next {
	// A site had an error, and needs more good observations in a row.
	if w.sites.passesPending > 0 {
		return Next{Wait: time.Second}
	}

	needed, pause := w.Observe, time.Minute
	sitesNeedProbation := w.Baseline.NeedsProbation && len(w.Baseline.Sites) > 0
	hadTrouble := w.sawCrash || len(w.Check.Retried) > 0
	switch {
	case len(w.Check.Revivals) > 0, sitesNeedProbation:
		needed = max(needed, Probation)
		pause = ProbationPause
	case !hadTrouble && !w.IsTrial(w.Check.Restarted):
		return Next{}
	}

	remaining := max(needed-now.Sub(w.cleanSince), 0)
	w.Check.Observed = remaining == 0
	// Revivals are the restarts for sites. They have helped, since nothing is broken now, and have lasted once the wait is over.
	w.Check.Revivals = slices.Clone(w.Check.Revivals)
	for i := range w.Check.Revivals {
		w.Check.Revivals[i].Helped = true
		w.Check.Revivals[i].Lasted = w.Check.Observed
	}

	return Next{Wait: min(remaining, pause)}
}

// awaitsFirstTry reports whether Docker hasn't tried to start a lost container again since the watch began. The container's crashes so
// far say nothing about the change, which may be the repair.
func (w *Watch) awaitsFirstTry(obs Observation, now time.Time) bool {
	if now.Sub(w.began) > longestBackoff {
		return false
	}

	return slices.ContainsFunc(w.Check.Lost, func(loss Loss) bool {
		isWaitingContainer := IsContainer(loss.Name) && obs.Unit(loss.Name).awaitsRestart()
		// invocations has an entry for each start that the watch saw, so a second entry means that Docker has tried again.
		return isWaitingContainer && len(w.invocations[loss.Name]) <= 1
	})
}

// loopingStarts is how many starts of a service make a crash loop. One failed attempt is common while other services start.
const loopingStarts = 3

// followStarts looks for crash loops by recording each start of a service that an observation shows. It also updates Check.Restarted.
// It returns a loss of the kind Crashing for each service with a start that the watch hadn't seen yet.
// The caller decides whether those losses count.
func (w *Watch) followStarts(obs Observation) (restartedAgain []Loss) {
	w.Check.Restarted = nil
	for _, s := range w.Baseline.Services {
		if u := obs.Unit(s.Name); u.IsActive() && s.hasNewProcessIn(u) {
			w.Check.Restarted = append(w.Check.Restarted, s.Name)
		}
	}

	watched := w.Baseline.watched(obs, w.Ignore)
	// The next observation asks for the packages of these unit files, to recognize a service that an upgrade renamed.
	w.fileSubjects = w.Baseline.filesOfPossibleHeirs(watched, obs)
	for _, s := range watched {
		u := obs.Unit(s.Name)
		if s.expectsRestarts(u) {
			continue
		}

		if u.hasFailed() || u.awaitsRestart() {
			w.sawCrash = true
		}

		isNewStart := u.invocation() != "" && !slices.Contains(w.invocations[s.Name], u.invocation())
		// A service that a socket starts may end when it is idle, and start again for the next client.
		isStartOnDemand := s.OnDemand && !u.hasRestarted()
		if isNewStart && !isStartOnDemand {
			w.invocations[s.Name] = append(w.invocations[s.Name], u.invocation())
			restartedAgain = append(restartedAgain, s.loss(Crashing))
		}
	}

	w.markCrashLoops()
	return restartedAgain
}

// filesOfPossibleHeirs returns the unit files of the services that are switched off, and of the new services that may replace them.
// If one package owns both files, the service was only renamed, so the host has to be asked for their packages.
func (b Baseline) filesOfPossibleHeirs(services []Service, obs Observation) (files []string) {
	for _, s := range services {
		u := obs.Unit(s.Name)
		for _, heir := range b.possibleHeirs(u, obs) {
			files = append(files, u.file(), heir.file())
		}
	}
	return slices.DeleteFunc(files, func(file string) bool { return file == "" })
}

// markCrashLoops changes the loss of each service that started loopingStarts times or more into a loss of the kind Crashing.
func (w *Watch) markCrashLoops() {
	for i, loss := range w.Check.Lost {
		if len(w.invocations[loss.Name]) >= loopingStarts && loss.IsOfService() {
			s := w.Baseline.Services[w.Baseline.index(loss.Name)]
			w.Check.Lost[i] = s.loss(Crashing)
		}
	}
}

// startable returns the services that are down, and that alsbot may start. It starts only what a boot or the next client would start,
// because a person or a cluster manager may have stopped any other service on purpose. Watch.retry handles containers.
func (w *Watch) startable(obs Observation) (names []string) {
	for _, s := range w.Baseline.Without(w.Settled).watched(obs, w.Ignore) {
		u := obs.Unit(s.Name)
		isDown := u.IsStopped() || u.hasFailed()
		hadItsStart := s.Requested || slices.Contains(w.Check.Started, s.Name) || slices.Contains(w.StartedBefore, s.Name)
		mayStart := u.isService() && !hadItsStart && !w.NeverStart.HasUnit(u.Names()...)
		if !isDown || !mayStart {
			continue
		}

		// With OnlyTries, alsbot starts only the services that a socket starts.
		bootWouldStart := u.Boots && !w.OnlyTries
		clientWouldStart := s.OnDemand && obs.hasActiveTrigger(u) && !u.is("RefuseManualStart", "yes")
		isDue := bootWouldStart || clientWouldStart
		if isDue && !w.isTooEarlyFor(s, obs) {
			names = append(names, s.Name)
		}
	}

	return names
}
