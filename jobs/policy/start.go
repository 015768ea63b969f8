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

// Refusal adds the next step to the gate's refusal of a request.
func (p Rules) Refusal(r runs.Run, ans gate.Answer) *model.Refusal {
	switch c := p.WithWindows(r.Request.Cluster); {
	case ans.Rule == gate.GlassAllowed:
		return model.NothingStarted(model.Refusal{Text: ans.Why, Next: requestAsUsual(r)})
	case ans.Rule == gate.TimeInWindow:
		next := withTime(r.Request, model.FlagAt, r.At.Add(c.Opens(r.At)).In(c.Now().Location()))
		return &model.Refusal{Text: ans.Why, Next: model.Offer("For the next one, type %s.", model.Typed(next.Command()))}
	case p.StartsIn(r) > 0:
		return &model.Refusal{Text: "When this would start, " + ans.Why, Next: model.Advise("Choose another time with --at.")}
	}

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
	switch no, refused := errors.AsType[*model.Refusal](err); {
	case refused && p.TimeHasPassed(r.Request):
		no.Next = model.Offer("To start it now, type %s. For another time, change --at.", model.Typed(r.Request.Plain().Command()))
		return no
	case err != nil:
		return err
	case time.Until(at) > maxAhead:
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
	doubt, isTime := errors.AsType[*when.AmbiguousError](err)
	return isTime && !slices.ContainsFunc(doubt.Readings, time.Now().Before)
}

// FlagTime reads the time in a flag. If the time is ambiguous, the refusal offers the command with each meaning that lies in the
// future.
func FlagTime(req model.Request, flag string, read func(string, time.Time) (time.Time, error), now time.Time) (time.Time, error) {
	at, err := read(req.Flag(flag), now)
	if err == nil {
		return at, nil
	}

	no := &model.Refusal{Text: model.Code(req.Flag(flag)) + " " + err.Error(),
		Next: model.Advise(`Type it like "Sat 02:00", "27 Dec 2am" or "2h".`)}
	if doubt, ok := errors.AsType[*when.AmbiguousError](err); ok {
		var commands []model.Typed
		for _, t := range doubt.Readings {
			if t.After(now) {
				commands = append(commands, model.Typed(withTime(req, flag, t).Command()))
				no.Next = model.Offer("Type it in full: %s.", commands...)
			}
		}
	}

	return at, no
}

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
	switch at := gate.StartsAt(r, now, p.GatePolicy(r)); {
	case now.Before(r.At):
		return " on " + r.Request.Flag(model.FlagAt)
	case gate.IsEarly(r):
		return " after the clusters before it, from " + FormatOpening(at) + " on"
	case at.After(now):
		return " when its window opens, at " + FormatOpening(at)
	}
	return ""
}

// FormatOpening formats the time at which a maintenance window opens.
func FormatOpening(at time.Time) string { return at.UTC().Format("Mon " + reply.TimeLayout) }
