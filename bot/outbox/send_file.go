package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/google/renameio/v2"
	"github.com/slack-go/slack"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/worker"
	"alsbot/store"
)

// sendAttachment sends the file of a run's verdict to the requester by direct message. It never goes to a channel, because it can
// contain secrets. The file is streamed from its node, and deleted there once it is delivered. If it can't be sent, alsbot keeps
// it on its own host and says so in a message.
func (s *attempt) sendAttachment(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	if r.Verdict == nil || r.Verdict.File == nil {
		return nil
	}

	at, err := s.directTo(ctx, r)
	if err != nil && slackapi.Classify(err).Class != slackapi.Refused {
		return err
	}

	if err != nil {
		s.keepFile(ctx, r, err)
		return nil
	}

	return s.uploadAttachment(ctx, at, r)
}

// directTo opens the direct conversation with the requester of a run.
func (s *Sender) directTo(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	to := r.By.ID
	if r.By.Source == runs.FromLocal {
		to = s.cfg.Admin.Users[r.By.ID] // The config maps users of the command line to their Slack IDs.
	}
	if to == "" || r.By.Source != runs.FromSlack && r.By.Source != runs.FromLocal {
		return slackapi.MessageRef{}, slackapi.ErrNoRecipient
	}
	return s.client.OpenDirect(ctx, to)
}

// keepFile saves a file that couldn't be sent beside the store, where only alsbot's user can read it. If the node doesn't deliver
// the file, it stays on the node. A follow-up message says why the file wasn't sent and where it is.
func (s *attempt) keepFile(ctx context.Context, r runs.Run, cause error) {
	why := slackapi.Explain(cause).Error()
	if t := slackapi.Classify(cause); t.Code == "missing_scope" {
		why = filesNeedScope
	}

	place := r.Verdict.File.Place
	path, err := s.saveFile(ctx, r)
	if err == nil {
		place = path + " on the alsbot host"
		s.msg.afterCommit = func() { s.engine.Delivered(s.graceCtx, r.ID) }
	}

	s.log.Error("a run's file could not be sent", "run", r.ID, "file", place, "error", errors.Join(cause, err))
	text := fmt.Sprintf(fileNotSent, r.ID, why, place)
	s.msg.inTx = func(tx store.Tx) error {
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostFollowUp, Run: r.ID, Text: text})
	}
}

func (s *Sender) saveFile(ctx context.Context, r runs.Run) (path string, err error) {
	if path, err = filepath.Abs(filepath.Join(filepath.Dir(s.cfg.Store.Path), r.Verdict.File.Name)); err != nil {
		return "", err
	}

	f, err := renameio.NewPendingFile(path, renameio.WithStaticPermissions(0o600))
	if err != nil {
		return "", err
	}
	defer f.Cleanup() //nolint:errcheck // only removes the temporary file

	if err := s.engine.WriteFile(ctx, r.ID, f); err != nil {
		return "", err
	}
	return path, f.CloseAtomicallyReplace()
}

// uploadAttachment uploads the file, and calls keepFile if that is hopeless. It returns an error if the upload should be tried again.
func (s *attempt) uploadAttachment(ctx context.Context, at slackapi.MessageRef, r runs.Run) error {
	f := r.Verdict.File
	var lost error // why reading the file from the node has failed
	err := s.client.Upload(ctx, at, slack.UploadFileParameters{
		Filename: f.Name, Title: f.Name, FileSize: int(f.Size),
		InitialComment: view.Escape(fmt.Sprintf(fileOf, r.ID, prose.Size(f.Size), f.SHA256)),
	}, func(ctx context.Context, w io.Writer) error {
		lost = s.engine.WriteFile(ctx, r.ID, w)
		return lost
	})

	failure := slackapi.Classify(err)
	switch {
	case err == nil:
		s.msg.afterCommit = func() { s.engine.Delivered(s.graceCtx, r.ID) }
		return nil
	case ctx.Err() != nil, failure.Class == slackapi.RateLimited:
		return err
	}

	s.counts.failed++
	if errors.Is(lost, io.ErrClosedPipe) {
		lost = nil // Slack has stopped reading, so the node is not at fault.
	}

	var missing *worker.NotThereError
	hopeless := errors.As(lost, &missing) || lost == nil && failure.Class == slackapi.Refused
	if !hopeless && s.counts.failed < maxAttempts {
		return cmp.Or(lost, err) // Slack refuses a file that breaks off, but the next attempt may succeed.
	}

	s.keepFile(ctx, r, uploadError(lost, failure))
	return nil
}

// uploadError explains why a file wasn't sent. lost is the error from reading it on the node, if there was one.
func uploadError(lost error, t slackapi.Failure) error {
	switch {
	case lost != nil:
		return lost
	case t.Code != "":
		return errors.New("Slack rejected it (" + t.Code + ")")
	}
	return errors.New("Slack didn't answer") //nolint:staticcheck // a name begins it
}
