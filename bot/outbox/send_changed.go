package outbox

import (
	"context"
	"crypto/sha256"
	"encoding/hex"

	"alsbot/internal/config"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/store"
)

// lastAnswers holds, by the key of a schedule, the digest of the answer that the schedule has posted last.
var lastAnswers = store.Bucket[string]{Name: "messages.said"}

// postsOnlyChanges reports whether a run belongs to a schedule that posts an answer only if it has changed. The schedule's setting can
// ask for that, and so can the operation, if its answer is the same on most days.
func (ds destinations) postsOnlyChanges(r runs.Run) bool {
	return ds.reportsBy(r, config.ReportChanges) || r.By.Source == runs.FromSchedule && ops.OperationOf(r.Request).PostsOnlyChanges
}

// shouldNotify reports whether a run deserves a new message. For a schedule that posts only news, that holds for a failure, for the
// first success after failures, and for an answer that differs from the last one. The answer is recorded once Slack has the
// message.
func (s *attempt) shouldNotify(ctx context.Context, r runs.Run, channel string) (bool, error) {
	if !s.postsOnlyChanges(r) {
		return true, nil
	}
	if r.State != runs.Succeeded || r.Verdict == nil {
		return r.State.Final(), nil
	}

	schedule := s.cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	known, err := s.index.lastPosted(ctx, schedule)
	if err != nil {
		return false, err
	}

	sum := sha256.New()
	sum.Write([]byte(channel + "\n" + r.Text + "\n" + r.Verdict.Summary + "\n" + r.Verdict.Report))
	readable := true

	// If the report doesn't contain the output, as with a procedure, the output is part of the answer.
	if !r.Verdict.Whole && s.reportsBy(r, config.ReportChanges) {
		readable = s.copyOutput(ctx, r.ID, sum) == nil
	}

	answer := hex.EncodeToString(sum.Sum(nil))
	followsFailures := r.Series != ""
	if answer == known && readable && !followsFailures {
		return false, nil
	}

	s.msg.inTx = func(tx store.Tx) error { return lastAnswers.Put(tx, schedule, answer) }
	return true, nil
}
