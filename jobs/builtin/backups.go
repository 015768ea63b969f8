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
		"A suspect backup can be accepted if its small size, or a path that has become empty, is all that is wrong. " +
		"It then counts as verified. " +
		"alsbot copies it, applies retention, and compares the size of later backups with it. The file keeps its name. " +
		"For files, that size stays normal, and a path that has become empty may be empty from then on.\n" +
		"For an incomplete backup, this says that its gaps are intended. Later backups of its series may have the same gaps, but no others.\n" +
		"For the last backup of a database, a stack or a folder that has vanished, this says that the loss is meant, and ends that problem.",
	Example: "backups accept k3v9t2",
	Params:  []model.Param{{Name: "ID", Kind: model.KindName, Help: "the ID of a suspect or incomplete backup, as `backups` shows it"}},
}}

// acceptBackup answers `backups accept ID`, with which a person says that a doubtful backup is as intended. A backup that is suspect only
// because it is small becomes verified. Paths that became empty in the backup may be empty from then on. Its gaps, such as a table whose
// rows the dump lacks, count as intended. If it is the last backup of data that vanished from the host, that loss is accepted instead.
func (c call) acceptBackup(ctx context.Context) (reply.Answer, error) {
	id := c.req.Arg(0)
	if c.req.Group != "" {
		return reply.Answer{}, &model.Refusal{Text: "Nothing changed: a backup belongs to one cluster, and @" + c.req.Group + " is a group",
			Next: model.Advise("Leave out @%s", c.req.Group)}
	}

	maker, err := c.makerOf(ctx, id)
	if err != nil {
		return reply.Answer{}, err
	}
	cluster := maker.Request.Cluster

	role := reply.Approver
	if !c.Config.HasSlack() { // Nobody is an approver then, and a backup of data that shrank would fail for ever.
		role = reply.Operator
	}
	if err := c.Rights.RequireRole(ctx, c.By, role, cluster); err != nil {
		return reply.Answer{}, err
	}

	// An empty answer means that the backup isn't the last one of vanished data.
	if ans, err := c.acceptLoss(ctx, cluster, id); ans.Text != "" || err != nil {
		return ans, err
	}

	var accepted acceptance
	var followUp followup.Backups // It stays empty for a backup that was verified before, whose copies and retention are done.
	_, err = c.Ledger.Transition(ctx, maker.ID, c.By, func(tx store.Tx, r *runs.Run) error {
		backup, err := c.acceptable(tx, cluster, id)
		if err != nil {
			return err
		}

		accepted.emptied, _ = backup.Notes.Of(source.Emptied)
		accepted.gaps = acceptableGaps(backup)
		if backup.Verdict != backups.Verified {
			backup.Verdict = backups.Verified
			backup.AcceptedBy = c.By.Name()
			followUp = followup.Accepted(r, id)
		}
		accepted.backup = backup
		if err := runs.UpdateBackups(tx, cluster, accepted.applyTo); err != nil {
			return err
		}

		if backup.File == "" { // The run was an export, and this archive was its only result.
			r.Next = model.Advise("%s has accepted this backup, so it counts. To see it, type %s.", c.By.Name(),
				model.Typed("backups @"+cluster))
		}

		if err := runs.Record(tx, c.By, "backup_accepted", r.ID, accepted.auditDetail(c.req.Reason)); err != nil {
			return err
		}
		if err := followUp.Create(tx, c.Config); err != nil {
			return err
		}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID})
	})
	if err != nil {
		return reply.Answer{}, err
	}

	followUp.Kick(c.Kick)
	text := fmt.Sprintf("%s has accepted backup %s of @%s.", c.By.Name(), id, cluster)
	return reply.Answer{Public: true, Text: text + accepted.describeConsequences()}, nil
}

// acceptance is what a person accepts with `backups accept`.
type acceptance struct {
	backup  runs.Backup  // the accepted backup, with its new verdict
	emptied source.Note  // the paths that may be empty from now on
	gaps    source.Notes // the gaps that are intended from now on
}

// applyTo returns a stored backup with a person's `backups accept` applied, and reports whether that command concerns the backup.
// It concerns the accepted backup itself, and the verified backups of the same data (its series) that aren't older. In these, the accepted
// empty paths and gaps, such as a table without its rows, are marked as intended.
func (a acceptance) applyTo(stored runs.Backup) (runs.Backup, bool) {
	isAccepted := stored.Run == a.backup.Run
	isLaterInSeries := stored.Series() == a.backup.Series() && !stored.At.Before(a.backup.At)
	switch {
	case isAccepted:
		stored.Verdict = a.backup.Verdict
		stored.AcceptedBy = a.backup.AcceptedBy
	case !isLaterInSeries || stored.Verdict != backups.Verified:
		return stored, false
	}

	stored.AcceptedGaps = stored.AcceptedGaps.With(a.gaps)
	stored.Notes = stored.Notes.AllowingEmpty(a.emptied.Subjects).MarkIntended(stored.AcceptedGaps, coverage.Terms{}.IgnoresPath)
	return stored, true
}

// auditDetail describes a `backups accept` for the audit log: the backup, its size, and the empty paths and other defects that were
// accepted. reason is the reason that the person gave, or "".
func (a acceptance) auditDetail(reason string) string {
	detail := fmt.Sprintf("backup %s, %s", a.backup.Run, prose.Size(archives.DataSize(a.backup)))
	if len(a.emptied.Subjects) > 0 {
		detail += ", with no files in " + a.emptied.Names()
	}
	for _, gap := range a.gaps {
		detail += "; " + gap.String()
	}
	if reason != "" {
		detail += ": " + reason
	}
	return detail
}

// describeConsequences returns sentences, each with a leading space, that say what a `backups accept` means for later backups.
// A gap is a defect that made the backup incomplete, such as a table whose rows the dump lacks.
func (a acceptance) describeConsequences() (text string) {
	if len(a.emptied.Subjects) > 0 {
		text += " From now on, " + a.emptied.Names() + " may be empty on " + a.backup.Node + "."
	}
	// AcceptedBy is set only for a backup whose small size was accepted.
	if a.backup.AcceptedBy != "" {
		text += " Later backups are compared with its size, " + prose.Size(archives.DataSize(a.backup)) + "."
	}

	for _, gap := range a.gaps {
		text += " This gap is intended from now on: " + gap.String() + "."
		if gap.IsAcceptedAsAKind() {
			text += " That covers all gaps of this kind in " + a.backup.Series() + "."
		}
	}
	return text
}

// acceptableGaps returns the defects of an incomplete backup that count as intended once a person accepts it, such as a table without its
// rows. For a backup that is suspect because of its size, it returns none, because that backup's result didn't ask the person about them.
func acceptableGaps(backup runs.Backup) (gaps source.Notes) {
	if !backup.IsIncomplete() {
		return nil
	}

	for _, gap := range backup.Notes.Gaps() {
		if gap.CanBeAccepted() {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// makerOf returns the run that made a backup. For people who may not see its cluster, the error says that there is no such backup.
func (c call) makerOf(ctx context.Context, id string) (r runs.Run, err error) {
	var matches []runs.Backup
	if err := c.Store.View(ctx, func(tx store.Tx) (err error) {
		const exceptNoCluster = "" // The search covers the backups of all clusters.
		matches, err = runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
		return err
	}); err != nil {
		return r, err
	}

	unknown := noSuchBackup(id)
	if len(matches) == 0 {
		return r, unknown
	}
	backup := matches[0]
	if c.req.Cluster != "" && c.req.Cluster != backup.Cluster {
		return r, unknown
	}

	makerID := cmp.Or(backup.Of, id) // An archive has the ID of its run. The file of a hook or a procedure names its run in Of.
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

// acceptable returns the backup that `backups accept` names, or the refusal that says why nobody can accept it now. A person can accept a
// path that became empty, some gaps such as a table without its rows, or a size that is suspiciously small.
func (c call) acceptable(tx store.Tx, cluster, id string) (backup runs.Backup, err error) {
	stored, err := runs.Backups(tx, cluster)
	if err != nil {
		return backup, err
	}
	i := slices.IndexFunc(stored, func(candidate runs.Backup) bool { return candidate.Run == id })
	if i < 0 {
		return backup, noSuchBackup(id)
	}
	backup = stored[i]

	// Emptied paths and gaps can be accepted without the checks below, which are about accepting a size.
	if _, isEmptied := backup.Notes.Of(source.Emptied); isEmptied && backup.Verdict == backups.Verified {
		return backup, nil
	}
	if len(acceptableGaps(backup)) > 0 {
		return backup, nil
	}

	later := slices.IndexFunc(stored, func(other runs.Backup) bool {
		isLater := other.At.After(backup.At) && !other.At.After(time.Now())
		return isLater && other.Series() == backup.Series() && other.Good()
	})

	// Retention follows an acceptance, and a freeze may forbid retention.
	prune, err := c.Queues.Forecast(tx, runs.Run{By: c.By, Effect: model.Change, State: runs.Planned,
		Request: model.Request{Operation: "backups prune", Cluster: cluster}})
	if err != nil {
		return backup, err
	}

	var why string
	next := model.Advise("To see the backups, type %s", model.Typed("backups @"+cluster))
	switch {
	case backup.IsIncomplete():
		gap := backup.Notes.Gaps()[0]
		why = "this gap of backup " + id + " can't be accepted: " + gap.String()
		next = model.Advice{Text: gap.Advice()}
	case backup.AcceptedBy != "":
		why = backup.AcceptedBy + " has already accepted backup " + id
	case backup.Verdict == backups.Verified:
		why = "backup " + id + " is already verified"
	case !backup.OnlySmall:
		why = "only a backup whose sole doubt is its size can be accepted"
		next = model.Advise("To see what is wrong with this one, type %s", model.Typed("run "+cmp.Or(backup.Of, id)))
	case !slices.ContainsFunc(backup.Places(), backups.Copy.Good):
		why = "the file of backup " + id + " is gone or has changed"
	case later >= 0:
		why = "a later backup, " + stored[later].Run + ", is verified"
	// A run of `backups prune` wouldn't be allowed to start now.
	case prune.Ends():
		why = prune.Why
		next = model.Advise("Accept the backup after the freeze")
	default:
		return backup, nil
	}
	return backup, &model.Refusal{Text: "Nothing changed: " + why, Next: next}
}
