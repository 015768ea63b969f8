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
	maxFile      = 100 << 20 // Of output with more bytes than this, the file has only the start and the end.
	endBytes     = 64 << 10  // how many bytes of the start and of the end such a file has
	maxAttempts  = 3         // After this many failed attempts, a message reports the failure instead.
	maxDeferrals = 60        // An upload is given up after Slack has put it off this often, in about half an hour.
)

// errTooLong stops the measuring of output that is longer than maxFile.
var errTooLong = errors.New("longer than what is shown")

// outputMeter measures cleaned output and keeps its start.
type outputMeter struct {
	size int64
	head bytes.Buffer
}

func (m *outputMeter) Write(p []byte) (int, error) {
	m.head.Write(p[:min(len(p), endBytes-m.head.Len())])
	m.size += int64(len(p))
	if m.size > maxFile {
		return 0, errTooLong
	}
	return len(p), nil
}

// sendOutput posts a run's output into the thread of its message: a few
// messages, or a file.
func (s *attempt) sendOutput(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}

	if at.TS == "" {
		s.log.Info("output is not shown: its run has no message in Slack", "run", r.ID)
		return nil
	}

	var m outputMeter
	err = s.copyOutput(ctx, r.ID, &m)
	if err != nil && !errors.Is(err, errTooLong) {
		return s.postUnreadable(ctx, at, r, err)
	}

	text := strings.Trim(m.head.String(), "\n")
	switch {
	case strings.TrimSpace(text) == "" && m.size < endBytes:
		err = nil
	case m.size < endBytes && len(view.SplitOutput(text)) <= maxPieces:
		err = s.postPieces(ctx, at, r, view.SplitOutput(text), "")
	default:
		err = s.uploadOutput(ctx, at, r, &m)
	}

	return err
}

// postUnreadable handles output that can't be read from the store. After maxAttempts it posts the error instead, because the
// channel's other messages are waiting.
func (s *attempt) postUnreadable(ctx context.Context, at slackapi.MessageRef, r runs.Run, why error) error {
	s.counts.failedReads++
	if ctx.Err() != nil || s.counts.failedReads < maxAttempts {
		return why
	}
	s.log.Error("the output of a run cannot be read", "run", r.ID, "error", why)
	m := s.render.Text(fmt.Sprintf(outputUnreadable, r.ID, why, r.ID))
	_, err := s.post(ctx, at, m)
	return err
}

// copyOutput writes all output of a run, cleaned.
func (s *Sender) copyOutput(ctx context.Context, run string, w io.Writer) error {
	c := s.render.Cleaner.Writer(w)
	const raw = false // The output of several steps is labelled by step and node.
	if err := s.engine.WriteOutput(ctx, run, c, raw); err != nil {
		return err
	}
	return c.Close()
}

// postPieces posts output as messages. After a failure, the next attempt continues with the first piece that Slack doesn't have.
func (s *attempt) postPieces(ctx context.Context, at slackapi.MessageRef, r runs.Run, pieces []string, intro string) error {
	for i := s.counts.pieces; i < len(pieces); i++ {
		title := intro + r.OutputTitle()
		if len(pieces) > 1 {
			title += fmt.Sprintf(outputPart, i+1, len(pieces))
		}
		m := s.render.Output(title, pieces[i])
		if _, err := s.post(ctx, at, m); err != nil {
			return err
		}
		s.counts.pieces = i + 1
	}

	return nil
}

// uploadOutput uploads the output as a file into the thread. Of very long output, it uploads the start and the end. If the upload
// keeps failing, it posts the end as a message.
func (s *attempt) uploadOutput(ctx context.Context, at slackapi.MessageRef, r runs.Run, m *outputMeter) error {
	tail, total, err := s.engine.Output(ctx, r.ID, endBytes)
	if err != nil {
		return err
	}

	comment := r.OutputTitle() + ", " + prose.Size(total)
	length := m.size
	write := func(ctx context.Context, w io.Writer) error { return s.copyOutput(ctx, r.ID, w) }
	if m.size > maxFile {
		ends := m.head.String() + fmt.Sprintf(outputCut, prose.Size(total), r.ID) +
			s.render.Cleaner.Text(string(tail))
		length = int64(len(ends))
		write = func(_ context.Context, w io.Writer) error { _, err := io.WriteString(w, ends); return err }
		comment += outputEnds
	}

	where := cmp.Or(r.Request.Cluster, r.Request.Group, "clusters")
	err = s.client.Upload(ctx, at, slack.UploadFileParameters{
		Filename:       strings.ReplaceAll(r.Request.Operation, " ", "-") + "-" + where + "-" + r.ID + ".txt",
		Title:          view.FileTitle(outputFile + r.Brief()),
		InitialComment: view.Escape(s.render.Cleaner.Line(comment)),
		FileSize:       int(length),
	}, write)
	if s.givesUpUpload(err) {
		s.log.Error("uploading a run's output; its end is posted instead", "run", r.ID, "error", err)
		end := view.SplitOutput(strings.Trim(s.render.Cleaner.Text(string(tail)), "\n"))
		end = end[max(0, len(end)-1):]
		return s.postPieces(ctx, at, r, end, outputNotSent+r.ID+outputEndOnly)
	}

	return err
}
