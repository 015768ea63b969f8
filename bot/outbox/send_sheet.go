package outbox

import (
	"context"
	"io"

	"github.com/slack-go/slack"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
)

// sendSheet uploads the table of all hosts into the thread of a run's message. If the upload keeps failing, it says how to get the
// table on the command line, because the channel's other messages are waiting.
func (s *attempt) sendSheet(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil || at.TS == "" || r.Verdict == nil {
		return err
	}

	text := s.render.Cleaner.Text(r.Verdict.Sheet)
	err = s.client.Upload(ctx, at, slack.UploadFileParameters{
		Filename:       "hosts-" + r.Request.Cluster + "-" + r.ID + ".txt",
		Title:          view.FileTitle("All hosts: " + r.Brief()),
		InitialComment: "All hosts of run " + r.ID,
		FileSize:       len(text),
	}, func(_ context.Context, w io.Writer) error { _, err := io.WriteString(w, text); return err })
	if !s.givesUpUpload(err) {
		return err
	}

	s.log.Error("uploading the table of a run's hosts", "run", r.ID, "error", err)
	_, err = s.post(ctx, at, s.render.Text("Slack didn't take the table of all hosts of run "+r.ID+". "+
		"It is the field `sheet` in `alsbot runs --json`, on the alsbot host."))
	return err
}

// givesUpUpload counts a failed upload, and reports whether another attempt is useless.
func (s *attempt) givesUpUpload(err error) bool {
	class := slackapi.Classify(err).Class
	switch class {
	case slackapi.Unanswered:
		s.counts.failed++
	case slackapi.Temporary:
		s.counts.deferred++
	case slackapi.Accepted, slackapi.Refused, slackapi.RateLimited:
	}
	return class == slackapi.Refused || s.counts.failed >= maxAttempts || s.counts.deferred >= maxDeferrals
}
