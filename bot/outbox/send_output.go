package outbox

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

const (
	maxPieces    = 3         // Output that needs more messages than this becomes a file.
	maxFile      = 100 << 20 // Of output with more bytes than this, the file contains only the start and the end.
	endBytes     = 64 << 10  // how many bytes of the start and of the end such a file contains
	maxAttempts  = 3         // After this many failed attempts, a message reports the failure instead.
	maxDeferrals = 60        // An upload is given up after Slack put it off this often, in about half an hour.
)

// errTooLong stops the measuring of output that is longer than maxFile.
var errTooLong = errors.New("longer than what is shown")

// outputMeter measures cleaned output and keeps its start.
type outputMeter struct {
	size int64
	head bytes.Buffer
}

// Write counts p, and keeps the first endBytes bytes of all that is written. It fails with errTooLong above maxFile bytes.
func (m *outputMeter) Write(p []byte) (int, error) {
	freeInHead := endBytes - m.head.Len()
	m.head.Write(p[:min(len(p), freeInHead)])

	m.size += int64(len(p))
	if m.size > maxFile {
		return 0, errTooLong
	}
	return len(p), nil
}

// sendOutput posts a run's output into the thread of its message: as a few messages if it is short, or else as a file.
func (s *attempt) sendOutput(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	thread, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}
	if thread.TS == "" {
		s.log.Info("output is not shown: its run has no message in Slack", "run", r.ID)
		return nil
	}

	var meter outputMeter
	// This first pass only measures the output, and keeps its start.
	err = s.copyOutput(ctx, r.ID, &meter)
	if err != nil && !errors.Is(err, errTooLong) {
		return s.postUnreadable(ctx, thread, r, err)
	}

	hasWholeOutput := meter.size < endBytes // Otherwise the meter kept only the start.
	if hasWholeOutput {
		text := strings.Trim(meter.head.String(), "\n")
		if strings.TrimSpace(text) == "" {
			return nil
		}
		if pieces := view.SplitOutput(text); len(pieces) <= maxPieces {
			return s.postPieces(ctx, thread, r, pieces, "")
		}
	}

	return s.uploadOutput(ctx, thread, r, &meter)
}

// postUnreadable handles output that can't be read from the store. It returns readErr, so that the sender tries again. After
// maxAttempts it posts the error instead, because the channel's other messages are waiting.
func (s *attempt) postUnreadable(ctx context.Context, thread slackapi.MessageRef, r runs.Run, readErr error) error {
	s.counts.failedReads++
	if ctx.Err() != nil || s.counts.failedReads < maxAttempts {
		return readErr
	}

	s.log.Error("the output of a run cannot be read", "run", r.ID, "error", readErr)
	m := s.render.Text(fmt.Sprintf(outputUnreadable, r.ID, readErr, r.ID))
	_, err := s.post(ctx, thread, m)
	return err
}

// copyOutput writes all output of a run to w, with secrets masked.
func (s *Sender) copyOutput(ctx context.Context, run string, w io.Writer) error {
	cleaned := s.render.Cleaner.Writer(w)
	const raw = false // The output of several steps is labeled by step and node.
	if err := s.engine.WriteOutput(ctx, run, cleaned, raw); err != nil {
		return err
	}
	return cleaned.Close()
}

// postPieces posts output into a thread, with a message for each piece. intro begins the title of each message. After a failure, the
// next attempt continues with the first piece that Slack doesn't have.
func (s *attempt) postPieces(ctx context.Context, thread slackapi.MessageRef, r runs.Run, pieces []string, intro string) error {
	for i := s.counts.pieces; i < len(pieces); i++ {
		title := intro + r.OutputTitle()
		if len(pieces) > 1 {
			title += fmt.Sprintf(outputPart, i+1, len(pieces))
		}
		m := s.render.Output(title, pieces[i])
		if _, err := s.post(ctx, thread, m); err != nil {
			return err
		}
		s.counts.pieces = i + 1
	}

	return nil
}

// uploadOutput uploads a run's output as a file into a thread. meter has the size and the start of that output. Of very long output, it
// uploads the start and the end. If the upload keeps failing, it posts the end as a message.
func (s *attempt) uploadOutput(ctx context.Context, thread slackapi.MessageRef, r runs.Run, meter *outputMeter) error {
	tail, totalSize, err := s.engine.Output(ctx, r.ID, endBytes)
	if err != nil {
		return err
	}

	comment := r.OutputTitle() + ", " + prose.Size(totalSize)
	fileSize := meter.size
	write := func(ctx context.Context, w io.Writer) error { return s.copyOutput(ctx, r.ID, w) }
	if meter.size > maxFile {
		startAndEnd := meter.head.String() + fmt.Sprintf(outputCut, prose.Size(totalSize), r.ID) + s.render.Cleaner.Text(string(tail))
		fileSize = int64(len(startAndEnd))
		write = writeText(startAndEnd)
		comment += outputEnds
	}

	target := cmp.Or(r.Request.Cluster, r.Request.Group, "clusters")
	err = s.client.Upload(ctx, thread, slack.UploadFileParameters{
		Filename:       strings.ReplaceAll(r.Request.Operation, " ", "-") + "-" + target + "-" + r.ID + ".txt",
		Title:          view.FileTitle(outputFile + r.Brief()),
		InitialComment: view.Escape(s.render.Cleaner.Line(comment)),
		FileSize:       int(fileSize),
	}, write)
	if !s.givesUpUpload(err) {
		return err // This is nil if the file was uploaded.
	}

	s.log.Error("uploading a run's output; its end is posted instead", "run", r.ID, "error", err)
	pieces := view.SplitOutput(strings.Trim(s.render.Cleaner.Text(string(tail)), "\n"))
	lastPiece := pieces[max(0, len(pieces)-1):]
	return s.postPieces(ctx, thread, r, lastPiece, outputNotSent+r.ID+outputEndOnly)
}

// writeText returns the function with which an upload writes a file whose content is text.
func writeText(text string) func(context.Context, io.Writer) error {
	return func(_ context.Context, w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}
