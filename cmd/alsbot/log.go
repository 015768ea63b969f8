package main

import (
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"alsbot/internal/config"
)

// logHandler returns the handler that the config asks for.
func logHandler(out io.Writer, settings config.Log) slog.Handler {
	opts := &slog.HandlerOptions{Level: settings.Level}
	if settings.Format == "json" {
		return slog.NewJSONHandler(out, opts)
	}
	return slog.NewTextHandler(out, opts)
}

// logPipe writes the log to a file whose reader may be gone, or may stop reading. Lines are then dropped and counted, so that
// the bot is never blocked.
type logPipe struct {
	to    io.Writer
	lines chan []byte
	lost  atomic.Int64
}

// logBufferLines is how many lines may wait for a slow reader. flushWait is how long the end of the process waits for that reader.
const (
	logBufferLines = 4096
	flushWait      = 2 * time.Second
)

// newLogPipe returns a logPipe, and starts the goroutine that writes its lines.
func newLogPipe(to io.Writer) *logPipe {
	p := &logPipe{to: to, lines: make(chan []byte, logBufferLines)}
	go func() {
		for line := range p.lines {
			p.write(line)
		}
	}()
	return p
}

// write writes one line, after a notice of the lines that were lost before it. A nil line is only a marker of flush.
func (p *logPipe) write(line []byte) {
	if line == nil {
		return
	}

	if n := p.lost.Swap(0); n > 0 {
		if _, err := fmt.Fprintf(p.to, "alsbot: %d log lines were lost: nothing was reading the log\n", n); err != nil {
			p.lost.Add(n)
		}
	}

	if _, err := p.to.Write(line); err != nil {
		p.lost.Add(1)
	}
}

// Write queues a line, and never waits. It drops the line if the queue is full.
func (p *logPipe) Write(line []byte) (int, error) {
	select {
	case p.lines <- append([]byte{}, line...):
	default:
		p.lost.Add(1)
	}
	return len(line), nil
}

// flush waits until the queued lines are written. If the reader is slow, it gives up after twice flushWait at most.
func (p *logPipe) flush() {
	until := time.Now().Add(flushWait)
	for len(p.lines) > 0 && time.Now().Before(until) {
		time.Sleep(5 * time.Millisecond)
	}

	// An empty queue may still leave one line being written. The writer takes the marker nil only after it wrote that line.
	done := make(chan struct{})
	go func() {
		defer close(done)
		select {
		case p.lines <- nil:
			for len(p.lines) > 0 {
				time.Sleep(time.Millisecond)
			}
		case <-time.After(flushWait):
		}
	}()

	select {
	case <-done:
	case <-time.After(flushWait):
	}
}
