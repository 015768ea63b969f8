package outbox

import (
	"context"

	"github.com/slack-go/slack"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// sendSheet uploads a table with a row for each host of a large cluster, as a file into the thread of a run's message. If the upload keeps
// failing, it says how to get the table on the command line, because the channel's other messages are waiting.
func (s *attempt) sendSheet(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	thread, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}
	if thread.TS == "" || r.Verdict == nil {
		return nil
	}

	text := s.render.Cleaner.Text(r.Verdict.Sheet)
	err = s.client.Upload(ctx, thread, slack.UploadFileParameters{
		Filename:       "hosts-" + r.Request.Cluster + "-" + r.ID + ".txt",
		Title:          view.FileTitle("All hosts: " + r.Brief()),
		InitialComment: "All hosts of run " + r.ID,
		FileSize:       len(text),
	}, writeText(text))
	if !s.givesUpUpload(err) {
		return err // This is nil if the file was uploaded.
	}

	s.log.Error("uploading the table of a run's hosts", "run", r.ID, "error", err)
	_, err = s.post(ctx, thread, s.render.Text("Slack didn't take the table of all hosts of run "+r.ID+". "+
		"It is the field `sheet` in `alsbot runs --json`, on the alsbot host."))
	return err
}

// givesUpUpload counts an upload that ended with err, and reports whether another attempt is useless. That is so if Slack refused the file,
// or if too many attempts got no answer (failed) or a temporary error (deferred). It reports false if err is nil.
func (s *attempt) givesUpUpload(err error) bool {
	switch slackapi.Classify(err).Class {
	case slackapi.Unanswered:
		s.counts.failed++
	case slackapi.Temporary:
		s.counts.deferred++
	case slackapi.Refused:
		return true
	case slackapi.Accepted:
		return false
	case slackapi.RateLimited: // This doesn't count as a failure.
	}

	return s.counts.failed >= maxAttempts || s.counts.deferred >= maxDeferrals
}
