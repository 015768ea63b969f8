package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/when"
	"alsbot/config"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

var freezeCommand = builtin{reply: call.freeze, effect: als.Change, op: als.Operation{
	Name:    "freeze",
	Summary: "let no change start until a time",
	Detail: "What runs finishes, and reads go on. Schedules are skipped, and a run whose turn comes meanwhile is no longer valid.\n" +
		"Without a cluster, this freezes all that you operate. Times are those of each cluster's zone.",
	Example:  `freeze --until Monday --reason "year-end closing" @prod`,
	Reasoned: true,
	Flags: []als.Flag{
		{Name: "until", Kind: als.KindTime, Required: true, Help: `when it ends: "Monday", "Mon 08:00", "in 2h"`},
		{Name: "allow-backups", Help: "let backups go on"},
	},
}}

var unfreezeCommand = builtin{reply: call.unfreeze, effect: als.Change, op: als.Operation{
	Name: "unfreeze", Also: "thaw",
	Summary: "end a freeze now",
	Detail:  "Without a cluster, this covers all that you operate. A yearly freeze of the config comes again next year.",
	Example: "unfreeze @prod",
}}

func (c call) freeze(ctx context.Context) (Answer, error) {
	return c.editFreezes(ctx, "frozen", func(in config.Cluster, f *report.Freeze, _ []report.Freeze) (says string, err error) {
		until, err := timeOf(c.req, "until", when.End, in.Now())
		if until.Before(f.Until) { // it may be a colleague's
			f.Until = f.Until.In(until.Location())
			return fmt.Sprintf("⛔ @%s stays %s. For a shorter freeze, first type `unfreeze @%[1]s`.", in.Name, f), err
		}
		f.Until, f.By, f.Reason, f.Backups = until, c.By.Name(), c.req.Reason, c.req.Has("allow-backups")
		backups := "nor does a backup"
		if f.Backups {
			backups = "but backups go on"
		}
		return fmt.Sprintf("⛔ @%s is %s. No change starts, %s. To end that, type `unfreeze @%[1]s`.", in.Name, f, backups), err
	})
}

func (c call) unfreeze(ctx context.Context) (Answer, error) {
	return c.editFreezes(ctx, "unfrozen", func(in config.Cluster, f *report.Freeze, present []report.Freeze) (says string, err error) {
		*f = report.Freeze{Lifted: slices.DeleteFunc(f.Lifted, time.Now().After)}
		for _, one := range present {
			if says = c.By.Name() + " has ended the freeze of @" + in.Name + "."; one.By == report.ByConfig {
				f.Lifted = append(f.Lifted, one.Until)
			}
		}
		return says, nil
	})
}

// freezeEdit changes the record of a cluster, which has the present freezes. It returns what people hear; "" changes nothing.
type freezeEdit func(in config.Cluster, f *report.Freeze, present []report.Freeze) (says string, err error)

// editFreezes edits the records of all clusters that a call means, or of none.
func (c call) editFreezes(ctx context.Context, action string, edit freezeEdit) (Answer, error) {
	operated, err := c.rights.where(ctx, c.By, Operator, c.req.Cluster)
	if err != nil {
		return Answer{}, err
	}
	var said []string
	err = c.st.Update(ctx, func(tx store.Tx) (err error) {
		said = nil
		for _, in := range operated {
			f, _, unread := report.Freezes.Get(tx, in.Name)
			present, unknown := report.FreezesAt(tx, c.cfg, in, time.Now())
			says, refusal := edit(in, &f, present)
			if err = errors.Join(err, unread, unknown, refusal); err == nil && says != "" {
				said = append(said, says)
				err = errors.Join(report.Freezes.Put(tx, in.Name, f),
					runs.Note(tx, runs.Entry{By: c.By, Action: action, Cluster: in.Name, Detail: says}),
					runs.Tell(tx, runs.Outgoing{Kind: runs.TellChannel, Cluster: in.Name, Text: says}))
			}
		}
		stopped, unread := c.showQueued(tx, operated)
		said = append(said, stopped...)
		return errors.Join(err, unread)
	})
	return Answer{Text: cmp.Or(strings.Join(said, "\n"), "Nothing is frozen.")}, err
}

// showQueued has the messages of the runs that wait on some clusters say whether they will start, and names those that won't.
func (p parts) showQueued(tx store.Tx, on clusters) (stopped []string, err error) {
	var queued []runs.Run
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(r runs.Run) error {
		if on.has(r.Request.Cluster) {
			queued = append(queued, r)
		}
		return nil
	})
	for _, r := range queued {
		why, unread := p.frozen(tx, r)
		if why != "" {
			stopped = append(stopped, fmt.Sprintf("Run %s (`%s`) won't start.", r.ID, r.Brief()))
		}
		err = errors.Join(err, unread, runs.Tell(tx, runs.Outgoing{Kind: runs.TellRun, Run: r.ID}))
	}
	return stopped, err
}

// frozen says, as a clause, which freeze keeps a run from starting at its time; "" if none does. What follows a run
// without a request belongs to that one.
func (p parts) frozen(tx store.Tx, r runs.Run) (string, error) {
	c, ok := p.cfg.Cluster(r.Request.Cluster)
	if !ok || r.Effect == als.Read || r.By == runs.System {
		return "", nil
	}
	at := policy{cfg: p.cfg}.startsAt(r, time.Now())
	for _, same := range p.cfg.Clusters {
		if same.Core != c.Core || same.Via != c.Via { // a cluster may have several names
			continue
		}
		all, err := report.FreezesAt(tx, p.cfg, same, at)
		if err != nil {
			return "", err
		}
		for _, f := range all {
			if !f.Backups || !als.BacksUp(r.Request) {
				return "@" + same.Name + " is " + f.String(), nil
			}
		}
	}
	return "", nil
}
