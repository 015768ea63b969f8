package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// acceptCommand can't collide with a procedure, because its name begins with that of the command `backups`.
var acceptCommand = definition{reply: call.acceptBackup, effect: model.Change, op: model.Operation{
	Name:    "backups accept",
	Summary: "accept a backup that is smaller or incomplete, or data that is gone",
	Listing: model.HelpListing{Topic: model.TopicBackup, Rank: 110, Text: "accept a smaller backup"},
	Detail: "Only an approver can accept a backup. Without Slack, an operator can. The audit log records who has accepted it.\n" +
		"A suspect backup can be accepted if its small size, or a path that has become empty, is all that is wrong. It then counts as verified. " +
		"alsbot copies it, applies retention, and compares the size of later backups with it. The file keeps its name. " +
		"For files, that size stays normal, and a path that has become empty may be empty from then on.\n" +
		"For an incomplete backup, this says that its gaps are intended. Later backups of its series may have the same gaps, but no others.\n" +
		"For the last backup of a database, a stack or a folder that has vanished, this says that the loss is meant, and ends that problem.",
	Example: "backups accept k3v9t2",
	Params:  []model.Param{{Name: "ID", Kind: model.KindName, Help: "the ID of a suspect or incomplete backup, as `backups` shows it"}},
}}

// acceptBackup makes a verified backup of one that is suspect only because of its size. It also lets its emptied paths be empty,
// and accepts its gaps.
func (c call) acceptBackup(ctx context.Context) (reply.Answer, error) {
	id := c.req.Arg(0)
	if c.req.Group != "" {
		return reply.Answer{}, &model.Refusal{Text: "Nothing changed: a backup belongs to one cluster, and @" + c.req.Group + " is a group",
			Next: model.Advise("Leave out @%s", c.req.Group)}
	}

	maker, err := c.makerOf(ctx, id)
	role := reply.Approver
	if !c.Config.HasSlack() { // Nobody is an approver then, and a backup of data that has shrunk would fail for ever.
		role = reply.Operator
	}
	if err == nil {
		err = c.Rights.RequireRole(ctx, c.By, role, maker.Request.Cluster)
	}
	if err != nil {
		return reply.Answer{}, err
	}
	if ans, err := c.acceptLoss(ctx, maker.Request.Cluster, id); ans.Text != "" || err != nil {
		return ans, err
	}

	var b runs.Backup
	var emptied source.Note
	var gaps source.Notes
	var counted followup.Backups // A backup that was verified before has had its copies and its retention.
	cluster := maker.Request.Cluster
	_, err = c.Ledger.Transition(ctx, maker.ID, c.By, func(tx store.Tx, r *runs.Run) (err error) {
		if b, err = c.acceptable(tx, cluster, id); err != nil {
			return err
		}

		emptied, _ = b.Notes.Of(source.Emptied)
		gaps = acceptableGaps(b)
		if b.Verdict != backups.Verified {
			b.Verdict = backups.Verified
			b.AcceptedBy = c.By.Name()
			counted = followup.Accepted(r, id)
		}

		if err := runs.UpdateBackups(tx, cluster, func(old runs.Backup) (runs.Backup, bool) {
			if old.Run == id {
				old.Verdict = b.Verdict
				old.AcceptedBy = b.AcceptedBy
			} else if old.Series() != b.Series() || old.At.Before(b.At) || old.Verdict != backups.Verified {
				return old, false
			}
			old.AcceptedGaps = old.AcceptedGaps.With(gaps)
			old.Notes = old.Notes.AllowingEmpty(emptied.Subjects).MarkIntended(old.AcceptedGaps, coverage.Terms{}.IgnoresPath)
			return old, true
		}); err != nil {
			return err
		}

		if b.File == "" { // The run was an export, and this archive was its only result.
			r.Next = model.Advise("%s has accepted this backup, so it counts. To see it, type %s.", c.By.Name(),
				model.Typed("backups @"+cluster))
		}

		detail := fmt.Sprintf("backup %s, %s", id, prose.Size(archives.DataSize(b)))
		if len(emptied.Subjects) > 0 {
			detail += ", with no files in " + emptied.Names()
		}

		for _, gap := range gaps {
			detail += "; " + gap.String()
		}

		if c.req.Reason != "" {
			detail += ": " + c.req.Reason
		}

		return errors.Join(runs.Record(tx, c.By, "backup_accepted", r.ID, detail), counted.Create(tx, c.Config),
			runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}))
	})
	if err != nil {
		return reply.Answer{}, err
	}

	counted.Kick(c.Kick)
	text := fmt.Sprintf("%s has accepted backup %s of @%s.", c.By.Name(), id, cluster)
	if len(emptied.Subjects) > 0 {
		text += " From now on, " + emptied.Names() + " may be empty on " + b.Node + "."
	}
	if b.AcceptedBy != "" {
		text += " Later backups are compared with its size, " + prose.Size(archives.DataSize(b)) + "."
	}

	for _, gap := range gaps {
		text += " This gap is intended from now on: " + gap.String() + "."
		if gap.IsAcceptedAsAKind() {
			text += " That covers all gaps of this kind in " + b.Series() + "."
		}
	}

	return reply.Answer{Public: true, Text: text}, nil
}

// acceptableGaps returns the gaps that accepting a backup settles. Accepting the size of a suspect backup settles none, because its
// result hasn't asked about them.
func acceptableGaps(b runs.Backup) (gaps source.Notes) {
	if !b.IsIncomplete() {
		return nil
	}

	for _, gap := range b.Notes.Gaps() {
		if gap.CanBeAccepted() {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// makerOf returns the run that made a backup. People who may not see its cluster are told that there is no such backup.
func (c call) makerOf(ctx context.Context, id string) (r runs.Run, err error) {
	var found []runs.Backup
	if err := c.Store.View(ctx, func(tx store.Tx) (err error) {
		const exceptNoCluster = "" // The search covers the backups of all clusters.
		found, err = runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
		return err
	}); err != nil {
		return r, err
	}

	unknown := noSuchBackup(id)
	if len(found) == 0 || c.req.Cluster != "" && c.req.Cluster != found[0].Cluster {
		return r, unknown
	}

	makerID := cmp.Or(found[0].Of, id) // An archive has the ID of its run. The file of a hook or a procedure names its run in Of.
	r, _, err = c.VisibleRun(ctx, c.By, makerID)
	if _, ok := errors.AsType[*runs.NotFoundError](err); ok {
		return r, unknown
	}
	return r, err
}

func noSuchBackup(id string) error {
	return &model.Refusal{Text: "There is no backup " + model.Code(id) + " to accept",
		Next: model.Advise("To see the backups, type %s", model.Typed("backups"))}
}

// acceptable returns a backup of a cluster, or the refusal that says why nobody can accept it now.
func (c call) acceptable(tx store.Tx, cluster, id string) (b runs.Backup, err error) {
	all, err := runs.Backups(tx, cluster)
	i := slices.IndexFunc(all, func(b runs.Backup) bool { return b.Run == id })
	if err != nil || i < 0 {
		return b, cmp.Or(err, noSuchBackup(id))
	}
	b = all[i]
	if _, isEmptied := b.Notes.Of(source.Emptied); isEmptied && b.Verdict == backups.Verified {
		return b, nil
	}
	if len(acceptableGaps(b)) > 0 {
		return b, nil
	}

	later := slices.IndexFunc(all, func(o runs.Backup) bool {
		return o.Series() == b.Series() && o.Good() && o.At.After(b.At) && !o.At.After(time.Now())
	})
	// Retention follows, which a freeze may forbid.
	prune, err := c.Queues.Forecast(tx, runs.Run{By: c.By, Effect: model.Change, State: runs.Planned,
		Request: model.Request{Operation: "backups prune", Cluster: cluster}})
	var why string
	next := model.Advise("To see the backups, type %s", model.Typed("backups @"+cluster))
	switch {
	case err != nil:
		return b, err
	case b.IsIncomplete():
		gap := b.Notes.Gaps()[0]
		why = "this gap of backup " + id + " can't be accepted: " + gap.String()
		next = model.Advice{Text: gap.Advice()}
	case b.AcceptedBy != "":
		why = b.AcceptedBy + " has already accepted backup " + id
	case b.Verdict == backups.Verified:
		why = "backup " + id + " is already verified"
	case !b.OnlySmall:
		why = "only a backup whose sole doubt is its size can be accepted"
		next = model.Advise("To see what is wrong with this one, type %s", model.Typed("run "+cmp.Or(b.Of, id)))
	case !slices.ContainsFunc(b.Places(), backups.Copy.Good):
		why = "the file of backup " + id + " is gone or has changed"
	case later >= 0:
		why = "a later backup, " + all[later].Run + ", is verified"
	case prune.Ends():
		why = prune.Why
		next = model.Advise("Accept the backup after the freeze")
	default:
		return b, nil
	}
	return b, &model.Refusal{Text: "Nothing changed: " + why, Next: next}
}
