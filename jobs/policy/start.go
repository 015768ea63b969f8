package policy

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/when"
	"alsbot/jobs/reply"
)

// maxAhead is how far ahead a run may start. An approver can't judge how the cluster will be months later.
const maxAhead = 31 * 24 * time.Hour

// Refusal explains to a person why their request can't start, and adds a next step. ans is the refusing answer of the gate, the set of
// rules for starting a run, and ans.Rule is the rule that the request broke.
func (p Rules) Refusal(r runs.Run, ans gate.Answer) *model.Refusal {
	switch {
	// The config doesn't allow --break-glass here.
	case ans.Rule == gate.GlassAllowed:
		return model.NothingStarted(model.Refusal{Text: ans.Why, Next: requestAsUsual(r)})
	// The --at lies outside the maintenance windows.
	case ans.Rule == gate.TimeInWindow:
		cluster := p.WithWindows(r.Request.Cluster)
		nextOpening := r.At.Add(cluster.Opens(r.At)).In(cluster.Now().Location())
		next := withTime(r.Request, model.FlagAt, nextOpening)
		return &model.Refusal{Text: ans.Why, Next: model.Offer("For the next one, type %s.", model.Typed(next.Command()))}
	case p.StartsIn(r) > 0:
		return &model.Refusal{Text: "When this would start, " + ans.Why, Next: model.Advise("Choose another time with --at.")}
	}

	// Any other refusal is taken to be due to a freeze.
	return model.NothingStarted(model.Refusal{Text: ans.Why,
		Next: model.Offer("If it can't wait, type %s.", model.Typed("unfreeze @"+cmp.Or(ans.Frozen, r.Request.Cluster)))})
}

// SetStart reads --at into the start time of a run, and writes that time in full into the run's command.
func (p Rules) SetStart(r *runs.Run) error {
	if !r.Request.Has(model.FlagAt) {
		return nil
	}

	c, _ := p.Config.Cluster(r.Request.Cluster)
	at, err := FlagTime(r.Request, model.FlagAt, when.Start, c.Now())
	if err != nil {
		if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal && p.TimeHasPassed(r.Request) {
			refusal.Next = model.Offer("To start it now, type %s. For another time, change --at.", model.Typed(r.Request.Plain().Command()))
			return refusal
		}
		return err
	}
	if time.Until(at) > maxAhead {
		return &model.Refusal{Text: when.Full(at) + " is more than 31 days ahead", Next: model.Advise("Request it nearer to that day.")}
	}

	r.At = at.UTC()
	r.Request = withTime(r.Request, model.FlagAt, at)
	r.Text = r.Request.Command()
	return nil
}

// TimeHasPassed reports whether the --at of a request can only mean a time in the past.
func (p Rules) TimeHasPassed(req model.Request) bool {
	c, _ := p.Config.Cluster(req.Cluster)
	_, err := when.Start(req.Flag(model.FlagAt), c.Now())
	ambiguous, isAmbiguous := errors.AsType[*when.AmbiguousError](err) // The error lists the times that the flag could mean.
	if !isAmbiguous {
		return false
	}
	anyIsFuture := slices.ContainsFunc(ambiguous.Readings, time.Now().Before)
	return !anyIsFuture
}

// FlagTime reads the time in a flag with the function read, such as when.Start, relative to now. If the time is ambiguous, the refusal
// offers the command with each meaning that lies in the future.
func FlagTime(req model.Request, flag string, read func(string, time.Time) (time.Time, error), now time.Time) (time.Time, error) {
	at, err := read(req.Flag(flag), now)
	if err == nil {
		return at, nil
	}

	var commands []model.Typed
	if ambiguous, isAmbiguous := errors.AsType[*when.AmbiguousError](err); isAmbiguous {
		for _, meaning := range ambiguous.Readings {
			if meaning.After(now) {
				commands = append(commands, model.Typed(withTime(req, flag, meaning).Command()))
			}
		}
	}

	next := model.Advise(`Type it like "Sat 02:00", "27 Dec 2am" or "2h".`)
	if len(commands) > 0 {
		next = model.Offer("Type it in full: %s.", commands...)
	}
	return at, &model.Refusal{Text: model.Code(req.Flag(flag)) + " " + err.Error(), Next: next, Input: model.FlagInput(flag)}
}

// withTime returns a copy of a request in which a flag has a time, written in full.
func withTime(req model.Request, flag string, t time.Time) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, req.Flags)
	flags[flag] = []string{when.Full(t)}
	req.Flags = flags
	return req
}

// StartsIn returns how long a run has to wait for its time or its window.
func (p Rules) StartsIn(r runs.Run) time.Duration {
	now := time.Now()
	return gate.StartsAt(r, now, p.GatePolicy(r)).Sub(now)
}

// StartClause returns the end of a sentence that says when a run starts, such as " on Sat 02:00". It returns "" if the run is due.
func (p Rules) StartClause(r runs.Run) string {
	now := time.Now()
	at := gate.StartsAt(r, now, p.GatePolicy(r))
	switch {
	case now.Before(r.At):
		return " on " + r.Request.Flag(model.FlagAt)
	// The run is part of a change on a group, and its cluster's turn hasn't come.
	case gate.IsEarly(r):
		return " after the clusters before it, from " + FormatOpening(at) + " on"
	case at.After(now):
		return " when its window opens, at " + FormatOpening(at)
	}
	return ""
}

// FormatOpening formats the time at which a maintenance window opens.
func FormatOpening(at time.Time) string { return at.UTC().Format("Mon " + reply.TimeLayout) }
