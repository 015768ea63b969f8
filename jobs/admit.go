package jobs

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"alsbot/als"
	"alsbot/als/when"
	"alsbot/runs"
	"alsbot/store"
)

// aheadMost is how far ahead a run may start: nobody can judge the cluster of next year.
const aheadMost = 31 * 24 * time.Hour

// admit completes a new run with the time at which it is to start, and refuses one that can't start then.
func (p *planner) admit(ctx context.Context, r *runs.Run) error {
	rules := policy{p.cfg, p.all}
	if err := cmp.Or(rules.mayBreakGlass(*r), rules.setStart(r)); err != nil || readOnly(*r) {
		return err
	}
	return p.st.View(ctx, func(tx store.Tx) error {
		why, err := p.frozen(tx, *r)
		if why == "" {
			return err
		}
		if rules.opensIn(*r) > 0 {
			return &als.Refusal{Text: "When this would start, " + why, Next: als.Advise("Choose another time with --at.")}
		}
		return &als.Refusal{Text: "Nothing started: " + why,
			Next: als.Offer("If it can't wait, type %s.", als.Typed("unfreeze @"+r.Request.Cluster))}
	})
}

func (p policy) setStart(r *runs.Run) error {
	if !r.Request.Has(als.FlagAt) {
		return nil
	}
	c, _ := p.cfg.Cluster(r.Request.Cluster)
	at, err := timeOf(r.Request, als.FlagAt, when.Start, c.Now())
	switch {
	case err != nil:
		return err
	case time.Until(at) > aheadMost:
		return &als.Refusal{Text: when.Full(at) + " is more than 31 days ahead", Next: als.Advise("Request it nearer to that day.")}
	case p.windowed(*r) && c.Opens(at) > 0:
		return &als.Refusal{Text: when.Full(at) + " is outside the maintenance windows of @" + c.Name,
			Next: als.Offer("For the next one, type %s.", als.Typed(als.Command(withTime(r.Request, als.FlagAt, at.Add(c.Opens(at))))))}
	}
	r.At, r.Request = at.UTC(), withTime(r.Request, als.FlagAt, at)
	r.Text = als.Command(r.Request)
	return nil
}

// timeOf reads the time that a flag has. Its refusal offers the command with each reading that is to come.
func timeOf(req als.Request, flag string, read func(string, time.Time) (time.Time, error), now time.Time) (time.Time, error) {
	at, err := read(req.Flag(flag), now)
	if err == nil {
		return at, nil
	}
	no := &als.Refusal{Text: als.Code(req.Flag(flag)) + " " + err.Error(), Next: als.Advise(`Type it like "Sat 02:00", "27 Dec 2am" or "2h".`)}
	if doubt, ok := errors.AsType[*when.DoubtError](err); ok {
		var commands []als.Typed
		for _, t := range doubt.Readings {
			if t.After(now) {
				commands = append(commands, als.Typed(als.Command(withTime(req, flag, t))))
				no.Next = als.Offer("Type it in full: %s.", commands...)
			}
		}
	}
	return at, no
}

func withTime(req als.Request, flag string, t time.Time) als.Request {
	req.Flags = maps.Clone(req.Flags)
	req.Flags[flag] = []string{when.Full(t)}
	return req
}
