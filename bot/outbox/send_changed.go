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

// lastAnswers holds, by the key of a schedule, the digest of the answer that the schedule posted last.
var lastAnswers = store.Bucket[string]{Name: "messages.said"}

// postsOnlyChanges reports whether a run belongs to a schedule that posts an answer only if the answer changed. The schedule's setting
// can ask for that, and so can the operation, if its answer is the same on most days.
func (ds destinations) postsOnlyChanges(r runs.Run) bool {
	if r.By.Source != runs.FromSchedule {
		return false
	}
	return ds.hasReportSetting(r, config.ReportChanges) || ops.OperationOf(r.Request).PostsOnlyChanges
}

// shouldNotify reports whether a run deserves a new message in a channel. For a schedule that posts only changes, that holds for a
// failure, for the first success after failures, and for an answer that differs from the last answer. Such an answer is recorded
// once Slack has the message.
func (s *attempt) shouldNotify(ctx context.Context, r runs.Run, channel string) (bool, error) {
	if !s.postsOnlyChanges(r) {
		return true, nil
	}
	// Without a successful result, there is no answer to compare. Post only a run that has ended.
	if r.State != runs.Succeeded || r.Verdict == nil {
		return r.State.Final(), nil
	}

	schedule := s.cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	lastDigest, err := s.index.lastPosted(ctx, schedule)
	if err != nil {
		return false, err
	}

	digest, isComplete := s.answerDigest(ctx, r, channel)
	isUnchanged := isComplete && digest == lastDigest
	followsFailures := r.Series != ""
	if isUnchanged && !followsFailures {
		return false, nil
	}

	s.msg.inTx = func(tx store.Tx) error { return lastAnswers.Put(tx, schedule, digest) }
	return true, nil
}

// answerDigest returns a hash of the result that a scheduled run posts in a channel, so that an unchanged result can be recognized. The run
// must have a verdict. isComplete is false if the run's output belongs to the result but couldn't be read.
func (s *attempt) answerDigest(ctx context.Context, r runs.Run, channel string) (digest string, isComplete bool) {
	hash := sha256.New()
	hash.Write([]byte(channel + "\n" + r.Text + "\n" + r.Verdict.Summary + "\n" + r.Verdict.Report))

	// Whole is false if the report doesn't contain the output, as with a procedure from the config. The output is then hashed too.
	isComplete = true
	if !r.Verdict.Whole && s.hasReportSetting(r, config.ReportChanges) {
		isComplete = s.copyOutput(ctx, r.ID, hash) == nil
	}

	return hex.EncodeToString(hash.Sum(nil)), isComplete
}
