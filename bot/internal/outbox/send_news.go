package outbox

import (
	"context"
	"crypto/sha256"
	"encoding/hex"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// lastAnswers holds the digest of the answer that a schedule has posted last, for those that only post news.
var lastAnswers = store.Bucket[string]{Name: "messages.said"} // schedule

// onlyNews reports whether a run is of a schedule that posts an answer only if it has changed. A scheduled
// `patch status` always is: a list of patches is the same on most days.
func (ds destinations) onlyNews(r runs.Run) bool {
	return ds.reportsBy(r, config.ReportChanges) || r.By.Source == runs.FromSchedule && als.OperationOf(r.Request).PostsOnlyNews
}

// isNews reports whether a run is worth a new message in a channel. Of a schedule that only posts news, these are its failures, the
// success after them, and an answer that differs from the last one posted. The answer is recorded once Slack has the message.
func (s *attempt) isNews(ctx context.Context, r runs.Run, channel string) (bool, error) {
	if !s.onlyNews(r) {
		return true, nil
	}
	if r.State != runs.Succeeded || r.Verdict == nil {
		return r.State.Final(), nil
	}
	known, err := s.index.lastPosted(ctx, r)
	if err != nil {
		return false, err
	}
	sum := sha256.New()
	sum.Write([]byte(channel + "\n" + r.Text + "\n" + r.Verdict.Summary + "\n" + r.Verdict.Report))
	readable := true
	if !r.Verdict.Whole && s.reportsBy(r, config.ReportChanges) { // The output is a part of the answer, as a procedure's is.
		readable = s.copyOutput(ctx, r.ID, sum) == nil
	}
	answer := hex.EncodeToString(sum.Sum(nil))
	if answer == known && readable && r.Series == "" {
		return false, nil
	}
	s.msg.inTx = func(tx store.Tx) error { return lastAnswers.Put(tx, r.By.ID, answer) }
	return true, nil
}
