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

// sendAttachment sends the file that a run made, such as an archive of logs, to the requester by direct message. It never goes to a
// channel, because it can contain secrets. The file is streamed from its node, and deleted there once it is delivered. If it can't be
// sent, alsbot keeps it on its own host and says so in a message.
func (s *attempt) sendAttachment(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	if r.Verdict == nil || r.Verdict.File == nil {
		return nil
	}

	direct, err := s.openDirectToRequester(ctx, r)
	if slackapi.Classify(err).Class == slackapi.Refused {
		s.keepFile(ctx, r, err)
		return nil
	}
	if err != nil {
		return err
	}

	return s.uploadAttachment(ctx, direct, r)
}

// openDirectToRequester opens the direct conversation with the requester of a run. It fails if the requester has no Slack ID.
func (s *Sender) openDirectToRequester(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	slackID := ""
	if r.By.Source == runs.FromSlack {
		slackID = r.By.ID
	}
	if r.By.Source == runs.FromLocal {
		slackID = s.cfg.Admin.Users[r.By.ID] // The config maps users of the command line to their Slack IDs.
	}
	if slackID == "" {
		return slackapi.MessageRef{}, slackapi.ErrNoRecipient
	}

	return s.client.OpenDirect(ctx, slackID)
}

// keepFile handles a run's file that couldn't be sent to its requester because of cause. It saves the file in the store's directory, where
// only alsbot's user can read it. If the node doesn't deliver the file, it stays on the node. A follow-up message says why the file wasn't
// sent and where it is.
func (s *attempt) keepFile(ctx context.Context, r runs.Run, cause error) {
	why := slackapi.Explain(cause).Error()
	if slackapi.Classify(cause).Code == "missing_scope" {
		why = filesNeedScope
	}

	location := r.Verdict.File.Place
	path, err := s.saveFile(ctx, r)
	if err == nil {
		location = path + " on the alsbot host"
		// Delivered deletes the file from its node.
		s.msg.afterCommit = func() { s.engine.Delivered(s.graceCtx, r.ID) }
	}

	// The log gets both errors: why the file wasn't sent, and why it wasn't saved.
	s.log.Error("a run's file could not be sent", "run", r.ID, "file", location, "error", errors.Join(cause, err))
	text := fmt.Sprintf(fileNotSent, r.ID, why, location)
	s.msg.inTx = func(tx store.Tx) error {
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostFollowUp, Run: r.ID, Text: text})
	}
}

// saveFile copies the file of a run's verdict from its node into the directory of the store, and returns its absolute path.
func (s *Sender) saveFile(ctx context.Context, r runs.Run) (string, error) {
	path, err := filepath.Abs(filepath.Join(filepath.Dir(s.cfg.Store.Path), r.Verdict.File.Name))
	if err != nil {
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

// uploadAttachment streams the file of a run's verdict from its node into a direct conversation. It returns an error if the upload
// should be tried again. If that is hopeless, or failed too often, it calls keepFile.
func (s *attempt) uploadAttachment(ctx context.Context, direct slackapi.MessageRef, r runs.Run) error {
	file := r.Verdict.File
	upload := slack.UploadFileParameters{
		Filename: file.Name, Title: file.Name, FileSize: int(file.Size),
		InitialComment: view.Escape(fmt.Sprintf(fileOf, r.ID, prose.Size(file.Size), file.SHA256)),
	}

	var readErr error // why reading the file from the node failed
	err := s.client.Upload(ctx, direct, upload, func(ctx context.Context, w io.Writer) error {
		readErr = s.engine.WriteFile(ctx, r.ID, w)
		return readErr
	})
	if err == nil {
		// Delivered deletes the file from its node.
		s.msg.afterCommit = func() { s.engine.Delivered(s.graceCtx, r.ID) }
		return nil
	}

	// A shutdown or a rate limit doesn't count as a failed attempt.
	failure := slackapi.Classify(err)
	if ctx.Err() != nil || failure.Class == slackapi.RateLimited {
		return err
	}

	s.counts.failed++
	if errors.Is(readErr, io.ErrClosedPipe) {
		readErr = nil // Slack stopped reading, so the node is not at fault.
	}

	// Slack also refuses a file that breaks off, but then the next attempt may succeed.
	_, isMissingOnNode := errors.AsType[*worker.NotThereError](readErr)
	isRefused := readErr == nil && failure.Class == slackapi.Refused
	isHopeless := isMissingOnNode || isRefused
	if !isHopeless && s.counts.failed < maxAttempts {
		return cmp.Or(readErr, err)
	}

	s.keepFile(ctx, r, uploadError(readErr, failure))
	return nil
}

// uploadError explains why a file wasn't sent. readErr is the error from reading it on the node, if there was one.
func uploadError(readErr error, failure slackapi.Failure) error {
	switch {
	case readErr != nil:
		return readErr
	case failure.Code != "":
		return errors.New("Slack rejected it (" + failure.Code + ")")
	}
	return errors.New("Slack didn't answer") //nolint:staticcheck // a name begins it
}
