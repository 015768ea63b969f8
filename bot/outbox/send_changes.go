package outbox

import (
	"context"
	"encoding/json"
	"errors"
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

// sendChanges makes the list of changes that a person has asked for, and sends it by direct message: a CSV file with the summary as
// its comment. If that keeps failing, the person is told why.
func (s *attempt) sendChanges(ctx context.Context, _ runs.Run, _ *runs.Approval) error {
	var order changes.PendingQuery
	if err := json.Unmarshal([]byte(s.msg.rows[0].Text), &order); err != nil {
		s.log.Error("a request for the list of changes can't be read", "row", s.msg.rows[0].Seq, "error", err)
		return nil
	}

	direct, openErr := s.client.OpenDirect(ctx, order.By.ID)
	if openErr != nil && slackapi.Classify(openErr).Class != slackapi.Refused {
		return openErr
	}

	tell := func(text string) error { return s.postToAsker(ctx, order.By, direct, text) }
	report, err := changes.Source{Config: s.cfg, Store: s.st, Clean: s.render.Cleaner.Line}.Find(ctx, order.Query)
	if err != nil {
		s.counts.unread++
		if ctx.Err() != nil || s.counts.unread < maxAttempts {
			return err
		}
		return tell(fmt.Sprintf(changesNotRead, err))
	}

	err = openErr
	if err == nil {
		err = s.uploadChanges(ctx, direct, report)
	}

	failure := slackapi.Classify(err)
	if err == nil || ctx.Err() != nil || failure.Class == slackapi.RateLimited {
		return err
	}

	s.counts.failed++
	if failure.Class != slackapi.Refused && s.counts.failed < maxAttempts {
		return err
	}

	s.log.Error("the file with the changes could not be sent", "user", order.By.ID, "error", err)
	return tell(report.Header.Summary() + "\n" + fmt.Sprintf(changesNotSent, slackapi.Explain(err)))
}

// uploadChanges writes the CSV file beside the store, because Slack needs its size first, and uploads it.
func (s *attempt) uploadChanges(ctx context.Context, to slackapi.MessageRef, report changes.Report) error {
	f, err := os.CreateTemp(filepath.Dir(s.cfg.Store.Path), "changes-")
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	// The file loses its name at once, so that a crash leaves nothing behind.
	if err := errors.Join(os.Remove(f.Name()), report.WriteCSV(f)); err != nil {
		return err
	}

	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}

	name := report.Header.FileName()
	return s.client.Upload(ctx, to, slack.UploadFileParameters{
		Filename: name, Title: name, FileSize: int(size), InitialComment: view.Escape(s.render.Cleaner.Text(report.Header.Summary())),
	}, func(_ context.Context, w io.Writer) error {
		_, err := io.Copy(w, io.NewSectionReader(f, 0, size))
		return err
	})
}

// postToAsker sends a text to the person who asked for a list of changes, and to nobody else. Without a direct conversation, it
// answers where the person asked.
func (s *attempt) postToAsker(ctx context.Context, by runs.Principal, direct slackapi.MessageRef, text string) error {
	m := s.render.Text(text)
	origin := s.msg.rows[0].Origin
	if direct.Channel != "" {
		if _, err := s.client.Post(ctx, direct, m); slackapi.Classify(err).Class != slackapi.Refused {
			return err
		}
	}

	if origin.ResponseURL != "" && s.client.Respond(ctx, origin.ResponseURL, m) == nil {
		return nil
	}
	return s.client.PostEphemeral(ctx, origin.Channel, by.ID, m)
}
