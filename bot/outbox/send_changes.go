package outbox

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/slack-go/slack"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/present/changes"
	"alsbot/internal/runs"
)

const (
	changesNotSent = "⚠️ Couldn't send the CSV file of the changes: %s. To get it, run `alsbot changes --csv` on the alsbot host."
	changesNotRead = "⚠️ Couldn't list the changes: %s. Ask again, or run `alsbot changes` on the alsbot host."
)

// toChangesQueue gives all lists of changes one queue, so that the audit log is read for one of them at a time.
func toChangesQueue(_ context.Context, _ *Sender, row runs.Outgoing, _ map[string]string) (key, queue string) {
	return fmt.Sprintf("%s/%d", row.Kind, row.Seq), string(row.Kind)
}

// sendChanges answers the command `changes`, which lists past changes from the audit log. It makes the list and sends it by direct
// message: a CSV file with the summary as its comment. If that keeps failing, the person gets a text that says why.
func (s *attempt) sendChanges(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	var request changes.PendingQuery
	if err := json.Unmarshal([]byte(s.msg.rows[0].Text), &request); err != nil {
		s.log.Error("a request for the list of changes can't be read", "row", s.msg.rows[0].Seq, "error", err)
		return nil
	}

	// If Slack refuses the direct conversation, the list is still made, so that the person gets its summary.
	direct, openErr := s.client.OpenDirect(ctx, request.By.ID)
	if openErr != nil && slackapi.Classify(openErr).Class != slackapi.Refused {
		return openErr
	}

	source := changes.Source{Config: s.cfg, Store: s.st, Clean: s.render.Cleaner.Line}
	report, err := source.Find(ctx, request.Query)
	if err != nil {
		s.counts.failedReads++
		if ctx.Err() != nil || s.counts.failedReads < maxAttempts {
			return err
		}
		return s.postToAsker(ctx, request.By, direct, fmt.Sprintf(changesNotRead, err))
	}

	if openErr != nil {
		return s.handleUnsentChanges(ctx, request.By, direct, report, openErr)
	}
	if err := s.uploadChanges(ctx, direct, report); err != nil {
		return s.handleUnsentChanges(ctx, request.By, direct, report, err)
	}

	return nil
}

// handleUnsentChanges handles cause, the error of sending the file with the changes. It returns cause if another attempt may succeed.
// Otherwise it sends the person the summary of the report, and says why the file is missing.
func (s *attempt) handleUnsentChanges(
	ctx context.Context, by runs.Principal, direct slackapi.MessageRef, report changes.Report, cause error,
) error {
	// A shutdown or a rate limit doesn't count as a failed attempt.
	failure := slackapi.Classify(cause)
	if ctx.Err() != nil || failure.Class == slackapi.RateLimited {
		return cause
	}

	s.counts.failed++
	if failure.Class != slackapi.Refused && s.counts.failed < maxAttempts {
		return cause
	}

	s.log.Error("the file with the changes could not be sent", "user", by.ID, "error", cause)
	return s.postToAsker(ctx, by, direct, report.Header.Summary()+"\n"+fmt.Sprintf(changesNotSent, slackapi.Explain(cause)))
}

// uploadChanges uploads the list of past changes as a CSV file. Slack needs the size first, so the list is written to a temporary file in
// the store's directory.
func (s *attempt) uploadChanges(ctx context.Context, to slackapi.MessageRef, report changes.Report) error {
	f, err := os.CreateTemp(filepath.Dir(s.cfg.Store.Path), "changes-")
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	// The file loses its name at once, so that a crash leaves nothing behind.
	if err := os.Remove(f.Name()); err != nil {
		return err
	}
	if err := report.WriteCSV(f); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}

	name := report.Header.FileName()
	comment := view.Escape(s.render.Cleaner.Text(report.Header.Summary()))
	file := slack.UploadFileParameters{Filename: name, Title: name, FileSize: int(size), InitialComment: comment}
	return s.client.Upload(ctx, to, file, func(_ context.Context, w io.Writer) error {
		_, err := io.Copy(w, io.NewSectionReader(f, 0, size))
		return err
	})
}

// postToAsker sends a text to the person who asked for a list of changes, and to nobody else. If there is no direct conversation, or
// Slack refuses the text there, it answers privately where the person asked.
func (s *attempt) postToAsker(ctx context.Context, by runs.Principal, direct slackapi.MessageRef, text string) error {
	m := s.render.Text(text)
	if direct.Channel != "" {
		_, err := s.client.Post(ctx, direct, m)
		if slackapi.Classify(err).Class != slackapi.Refused {
			return err // This is nil if the text was posted.
		}
	}

	origin := s.msg.rows[0].Origin
	if origin.ResponseURL != "" && s.client.Respond(ctx, origin.ResponseURL, m) == nil {
		return nil
	}
	return s.client.PostEphemeral(ctx, origin.Channel, by.ID, m)
}
