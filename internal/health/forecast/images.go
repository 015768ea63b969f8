package forecast

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/text/prose"
)

// This file decides what becomes of the new images of Compose stacks, and which images are unknown. It uses only stored readings.

const (
	// UnknownPatience is how long the state of an image may be unknown before it needs a person.
	UnknownPatience = 48 * time.Hour
	// renewalMargin is how long a schedule may take to renew a reading.
	renewalMargin = 2 * time.Hour
)

// ImageCluster contains what the store and the config say about the images of a cluster.
type ImageCluster struct {
	Name string
	// Hosts contains the last reading of each host. The time of a host that was never read is zero.
	Hosts []model.HostImages
	// Holds contains the images that are held back now, by digest.
	Holds map[string]machine.ImageHold
	// Updates contains the schedules and the open requests of `stacks update`.
	Updates []*ScheduledChange
	// Renewal returns when a schedule should first have read a stack again after a time. It returns the zero time if no schedule reads
	// that stack. The stack "" stands for any stack of the host.
	Renewal func(host, stack string, after time.Time) time.Time
	// Staging returns the cluster that a schedule's --tested-on names.
	Staging func(name string) ImageCluster
}

// Images is what is known of the images of a cluster that has stacks.
type Images struct {
	// Hosts contains the readings as they count now: with the present holds, and with no outdated image that passes for up to date.
	Hosts   []model.HostImages
	Waiting []WaitingImages
	Unknown []UnknownImages

	// Current counts the stacks that are up to date, each once for every host. Asked is the time of their oldest answer from a registry.
	Current int
	Asked   time.Time
}

// WaitingImages contains the new images of one stack that have the same outlook.
type WaitingImages struct {
	Stack string
	Hosts []string
	// Since is when the first of these images began to wait.
	Since time.Time
	Outlook
}

// Outlook says what becomes of a new image.
type Outlook struct {
	// Plan says when the image goes out, as in "on Thursday". It is "" if nothing will install it.
	Plan string
	// IsHeld is true if the image is held back. Why is a clause about that, or about another reason why an update leaves it alone.
	IsHeld bool
	Why    string
	// IsDue is true if the image has waited for too long without a plan. Do is the next command then, if there is one that helps.
	IsDue bool
	Do    model.Typed
	// ByHand says in sentences what a person can do.
	ByHand string
}

// UnknownImages contains the images that are unknown for one reason.
type UnknownImages struct {
	// Registry is set if a registry failed, and Host if a host's stacks couldn't be read. Without either, a reading is missing or outdated.
	Registry, Host string
	// Stacks is empty if no stack of the hosts is known.
	Stacks, Hosts []string
	// Why is a clause, and ByHand contains sentences.
	Why, ByHand string
	// Since is zero if the images were never read.
	Since time.Time
	// IsWatched is true if a schedule reads the images. IsDue is true if they have been unknown for too long although it does.
	IsWatched, IsDue bool
}

// JudgeImages says what is known of a cluster's images. It returns nil for a cluster without stacks.
// Only JudgeImages calls the functions in c, so those may read from a transaction that the result outlives.
func JudgeImages(c ImageCluster, now time.Time) *Images {
	images := &Images{}
	hasStacks := slices.ContainsFunc(c.Hosts, func(h model.HostImages) bool { return len(h.Services) > 0 })

	for _, reading := range c.Hosts {
		isWatched := !c.Renewal(reading.Host, "", now).IsZero()
		switch {
		case reading.At.IsZero():
			if hasStacks && isWatched {
				images.addUnknown(UnknownImages{Why: whyUnasked, IsWatched: true}, reading.Host, "", now)
			}
		case reading.Unknown == "", hasStacks, isWatched:
			images.addHost(c, reading, isWatched, now)
		}
	}

	if !hasStacks && len(images.Unknown) == 0 {
		return nil
	}
	return images
}

const (
	whyUnasked  = "they haven't been checked yet"
	whyOutdated = "no schedule has renewed the last check"
)

// addHost adds the reading of one host. isWatched is true if a schedule reads any of its stacks.
func (im *Images) addHost(c ImageCluster, reading model.HostImages, isWatched bool, now time.Time) {
	if reading.Unknown != "" {
		unread := UnknownImages{Host: reading.Host, Why: reading.Unknown, Since: reading.UnknownSince, IsWatched: isWatched,
			ByHand: "Check that Docker works on " + reading.Host + "."}
		im.addUnknown(unread, reading.Host, "", now)
	}

	var current []machine.ServiceImage
	isOpen := map[string]bool{}
	reading.Services = slices.Clone(reading.Services)
	for i, svc := range reading.Services {
		svc = c.withPresentHold(svc)
		unknown, isUnknown := c.unknownOf(reading, svc, now)
		if isUnknown && reading.Unknown == "" {
			im.addUnknown(unknown, reading.Host, svc.Stack, now)
		}

		// An image that is overdue stays a problem while its registry is silent.
		staysOverdue := svc.State == machine.ImageUnknown && isOverdue(svc, now)
		if svc.State == machine.ImageWaiting || staysOverdue {
			im.addWaiting(c.outlookOf(reading, svc, now), reading.Host, svc)
		}

		if isUnknown && svc.State != machine.ImageWaiting {
			svc.State = machine.ImageUnknown
			svc.Why = unknown.Why
		}
		if svc.State == machine.ImageCurrent {
			current = append(current, svc)
		}
		if svc.State == machine.ImageWaiting || svc.State == machine.ImageUnknown {
			isOpen[svc.Stack] = true
		}
		reading.Services[i] = svc
	}

	im.Hosts = append(im.Hosts, reading)
	im.addCurrent(slices.DeleteFunc(current, func(svc machine.ServiceImage) bool { return isOpen[svc.Stack] }))
}

// addCurrent counts the stacks of some services of one host as up to date.
func (im *Images) addCurrent(services []machine.ServiceImage) {
	var names []string
	for _, svc := range services {
		names = append(names, svc.Stack)
		im.Asked = earliest(im.Asked, svc.Asked)
	}
	im.Current += len(prose.Unique(names))
}

// withPresentHold returns a service with the hold that its new image has now, which may have begun or ended since the reading.
// It drops what a run has said about a test, because the schedules decide about that.
func (c ImageCluster) withPresentHold(svc machine.ServiceImage) machine.ServiceImage {
	if svc.State != machine.ImageWaiting {
		return svc
	}

	hold, isHeld := c.Holds[svc.Latest]
	switch {
	case isHeld:
		svc.Blocker = machine.BlockedByHold
		svc.Why = hold.Clause(c.Name)
		svc.Fix = model.Advise("If you know that the image is safe, type %s.", c.command(stacks.Update.Name, svc.Stack)).Text
	case svc.Blocker == machine.BlockedByHold, svc.Blocker == machine.BlockedByTest:
		svc.Blocker = ""
		svc.Why = ""
		svc.Fix = ""
	}
	return svc
}

// unknownOf says why the state of a service's image is unknown, if it is.
func (c ImageCluster) unknownOf(reading model.HostImages, svc machine.ServiceImage, now time.Time) (u UnknownImages, isUnknown bool) {
	renewal := c.Renewal(reading.Host, svc.Stack, cmp.Or(svc.Asked, reading.At))
	u.IsWatched = !renewal.IsZero()

	switch {
	case !svc.State.IsFollowed():
		return u, false
	case reading.Unknown != "":
		u.Why = reading.Unknown
	case svc.State == machine.ImageUnknown:
		u.Registry = stacks.Registry(svc)
		u.Why, u.ByHand = svc.Why, svc.Fix
		u.Since = svc.UnknownSince
	case u.IsWatched && now.Sub(renewal) > renewalMargin:
		u.Why = whyOutdated
		u.ByHand = model.Advise("To see why the schedule doesn't run, type %s.", c.command("schedule", "list")).Text
		u.Since = renewal
	case svc.State == machine.ImageUnasked:
		u.Why = whyUnasked
	default:
		return u, false
	}

	return u, true
}

// addUnknown adds a stack of a host, or with "" the whole host, to the images that are unknown for the same reason.
// All failures of one registry count as one reason.
func (im *Images) addUnknown(u UnknownImages, host, stack string, now time.Time) {
	isSame := func(other UnknownImages) bool {
		if u.Registry != "" {
			return other.Registry == u.Registry
		}
		return other.Host == u.Host && other.Why == u.Why
	}
	i := slices.IndexFunc(im.Unknown, isSame)
	if i < 0 {
		i = len(im.Unknown)
		im.Unknown = append(im.Unknown, u)
	}

	group := &im.Unknown[i]
	group.Hosts = withName(group.Hosts, host)
	group.Stacks = withName(group.Stacks, stack)
	group.Since = earliest(group.Since, u.Since)
	group.IsWatched = group.IsWatched || u.IsWatched

	hasLasted := !u.Since.IsZero() && now.Sub(u.Since) > UnknownPatience
	group.IsDue = group.IsDue || (u.IsWatched && hasLasted)
}

// addWaiting adds a service to the waiting images of its stack that have the same outlook.
func (im *Images) addWaiting(outlook Outlook, host string, svc machine.ServiceImage) {
	i := slices.IndexFunc(im.Waiting, func(w WaitingImages) bool { return w.Stack == svc.Stack && w.Outlook == outlook })
	if i < 0 {
		i = len(im.Waiting)
		im.Waiting = append(im.Waiting, WaitingImages{Stack: svc.Stack, Outlook: outlook})
	}

	group := &im.Waiting[i]
	group.Hosts = withName(group.Hosts, host)
	group.Since = earliest(group.Since, svc.WaitingSince)
}

func isOverdue(svc machine.ServiceImage, now time.Time) bool {
	return !svc.WaitingSince.IsZero() && now.Sub(svc.WaitingSince) > UnratedPatience
}

// outlookOf says what becomes of the new image of a service.
func (c ImageCluster) outlookOf(reading model.HostImages, svc machine.ServiceImage, now time.Time) Outlook {
	o := Outlook{IsHeld: svc.Blocker == machine.BlockedByHold, Why: svc.Why, ByHand: svc.Fix, IsDue: isOverdue(svc, now)}

	switch {
	case o.IsHeld, svc.Blocker.IsOfImage(): // No command helps, and no button may install an image that is held back.
		return o
	case reading.Unknown != "":
		o.Why = "the stacks of " + reading.Host + " can't be read"
		return o.withStep(c.command(stacks.Status.Name))
	case svc.Blocker != "", svc.State == machine.ImageUnknown: // Only a new check shows that a person has removed the cause.
		return o.withStep(c.command(stacks.Status.Name, svc.Stack))
	}

	at, change := c.nextUpdate(reading.Host, svc, now)
	wasPassedOver := o.IsDue && change != nil && change.Schedule != "" && change.Last().Asked.After(svc.WaitingSince)
	if at.IsZero() || wasPassedOver {
		return c.withoutPlan(o, reading.Host, svc, now)
	}

	o = Outlook{Plan: day(at, now)}
	if change.AwaitsApproval {
		o.Plan += " if somebody approves"
	}
	return o
}

// withStep returns the outlook with a next command, if it is due.
func (o Outlook) withStep(command model.Typed) Outlook {
	if o.IsDue {
		o.Do = command
	}
	return o
}

// nextUpdate returns the schedule or the request that will first install the new image of a service, and when. Both may be zero.
func (c ImageCluster) nextUpdate(host string, svc machine.ServiceImage, now time.Time) (first time.Time, by *ScheduledChange) {
	for _, change := range c.Updates {
		if !change.coversImage(host, svc) || change.Inactive != OnPlan {
			continue
		}

		ready := now
		if change.Test != nil && change.Schedule != "" { // The images of a request have passed their test.
			ready = c.endOfTest(change.Test, svc, now)
		}
		if ready.IsZero() {
			continue
		}

		// A plan takes only the images that have passed, so its request can't come before that either.
		if at := change.Next(ready, ready); !at.IsZero() && earliest(first, at).Equal(at) {
			first, by = at, change
		}
	}
	return first, by
}

// coversImage reports whether a schedule or a request of `stacks update` includes the new image of a service on a host.
func (sc *ScheduledChange) coversImage(host string, svc machine.ServiceImage) bool {
	isNamed := len(sc.Request.Args) == 0 || slices.Contains(sc.Request.Args, svc.Stack)
	isInPlan := sc.Only == nil || sc.Only[model.Software{Name: svc.Tag, Version: svc.Latest}]
	return sc.Hosts[host] && isNamed && isInPlan
}

// endOfTest returns when the new image of a service will have passed its test on staging, or the zero time if nothing brings it there.
func (c ImageCluster) endOfTest(test *Test, svc machine.ServiceImage, now time.Time) (ready time.Time) {
	staging := c.Staging(test.Staging.Name)
	staging.Staging = func(string) ImageCluster { return ImageCluster{} } // This ends a circle of clusters that test for each other.

	for _, reading := range staging.Hosts {
		for _, tried := range reading.Services {
			if tried.Tag != svc.Tag || tried.State == machine.ImageStopped {
				continue
			}

			begins := latest(tried.RunningSince, tried.FailedAt)
			if !tried.Runs(svc.Latest) {
				begins = staging.arrivalOf(reading.Host, tried, svc.Latest, now)
			}
			if !begins.IsZero() {
				ready = earliest(ready, begins.Add(test.For))
			}
		}
	}

	return ready
}

// arrivalOf returns when a service of staging will get the image with a digest, or the zero time.
func (c ImageCluster) arrivalOf(host string, svc machine.ServiceImage, digest string, now time.Time) time.Time {
	if !svc.State.IsFollowed() || svc.Blocker != "" {
		return time.Time{}
	}

	svc.Latest = digest
	at, _ := c.nextUpdate(host, svc, now)
	return at
}

// withoutPlan completes the outlook of an image that an update would install, but that no schedule will install in time.
// Its command names no stack, because that would override the holds. It keeps the --tested-on of the cluster's schedules.
func (c ImageCluster) withoutPlan(o Outlook, host string, svc machine.ServiceImage, now time.Time) Outlook {
	var covering, tested *ScheduledChange
	for _, change := range c.Updates {
		if change.Schedule == "" {
			continue
		}
		if change.coversImage(host, svc) {
			covering = cmp.Or(covering, change)
		}
		if change.Test != nil {
			tested = cmp.Or(tested, change)
		}
	}

	update := model.Request{Operation: stacks.Update.Name, Cluster: c.Name}
	if deciding := cmp.Or(covering, tested); deciding != nil && deciding.Test != nil {
		if ready := c.endOfTest(deciding.Test, svc, now); ready.IsZero() || ready.After(now) {
			return o.awaitingTest(deciding.Test)
		}
		update.Flags = deciding.Request.FlagsAmong(model.FlagTestedOn, model.FlagTestedFor)
	}

	switch {
	case covering == nil:
		o.ByHand = "For later images, schedule `stacks update` on @" + c.Name + "."
		return o.withStep(model.Typed(update.Command()))
	case covering.Inactive == Paused:
		o.Why = "schedule " + covering.Schedule + " is paused"
		return o.withStep(c.command("schedule", "resume", covering.Schedule))
	case covering.Inactive == Failing:
		o.Why = "schedule " + covering.Schedule + " has failed"
	default:
		o.Why = "schedule " + covering.Schedule + " hasn't installed it"
	}
	return o.withStep(c.command("schedule", "run", covering.Schedule))
}

// awaitingTest returns the outlook of an image that no update would install, because it hasn't passed its test.
func (o Outlook) awaitingTest(test *Test) Outlook {
	staging := "@" + test.Staging.Name
	if test.Hidden {
		staging = "staging"
	}

	o.Why = "it hasn't passed its test on " + staging
	o.ByHand = "Let a stack on " + staging + " run that image first."
	return o
}

func (c ImageCluster) command(words ...string) model.Typed {
	return model.Cluster{Name: c.Name}.Command(words...)
}

// earliest returns the earlier of two times. The zero time doesn't count.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// withName adds a name to a list, unless it is empty or already there.
func withName(names []string, name string) []string {
	if name == "" || slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
