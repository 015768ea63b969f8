package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/dustin/go-humanize"
)

// redrawEvery is how often progress is drawn.
const redrawEvery = 200 * time.Millisecond

// progress shows on a terminal that a command is at work, once that takes longer than a second. It shows what the command does,
// for how long, and how many bytes arrived.
type progress struct {
	out     io.Writer
	what    string
	began   time.Time
	stop    chan struct{}
	once    sync.Once
	drawing sync.WaitGroup

	mu    sync.Mutex
	step  string
	bytes int64
	view  func(screen, time.Time) []string // view draws several lines in place of the usual one, if it isn't nil.
	shown string                           // shown is the frame that is on the screen now.
}

// startProgress begins to show progress on errOut, if that is a terminal that can redraw. what names the work. The caller must call end.
func startProgress(errOut io.Writer, what string) *progress {
	p := &progress{out: errOut, what: what, began: time.Now(), stop: make(chan struct{})}
	if screenOf(errOut).redraws {
		p.drawing.Go(p.run)
	}
	return p
}

// startCheckProgress begins to show the progress of `check`, unless a program reads the results. The caller must call end.
func startCheckProgress(out, errOut io.Writer, asJSON bool) *progress {
	if asJSON || !screenOf(out).terminal {
		errOut = io.Discard
	}
	return startProgress(errOut, "checking")
}

// setNodes shows how many nodes are done.
func (p *progress) setNodes(done, total int) {
	p.setStep(fmt.Sprintf("%d of %d nodes", done, total), 0)
}

// run redraws the progress until end is called. It first waits a second, so that a quick command shows none.
func (p *progress) run() {
	for pause := time.Second; ; pause = redrawEvery {
		select {
		case <-p.stop:
			return
		case now := <-time.After(pause):
			p.draw(screenOf(p.out), now)
		}
	}
}

// draw writes the current frame, unless that frame is already on the screen.
func (p *progress) draw(s screen, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()

	lines := []string{p.usualLine(now)}
	if p.view != nil {
		lines = p.view(s, now)
	}
	if next := frame(s, lines); next != p.shown {
		_, _ = io.WriteString(p.out, next)
		p.shown = next
	}
}

// usualLine returns the progress as one line. The caller must hold p.mu.
func (p *progress) usualLine(now time.Time) string {
	text := fmt.Sprintf("%s: %s", p.what, now.Sub(p.began).Round(time.Second))
	if p.step != "" {
		text += ", " + p.step
	}
	if p.bytes > 0 {
		text += ", " + humanize.IBytes(uint64(p.bytes))
	}
	return text
}

// frame returns the text and escape sequences that draw lines over the previous lines of progress. It leaves the cursor on the first line,
// so the next frame begins at the right place even if a resized terminal wraps the lines anew.
func frame(s screen, lines []string) string {
	lines = lines[:min(len(lines), s.redrawableLines())]
	var fitted []string
	for _, text := range lines {
		fitted = append(fitted, s.cut(text, s.width()-1)) // Some terminals wrap as soon as the last column is written.
	}

	text := "\r" + strings.Join(fitted, ansi.EraseLineRight+"\r\n") + ansi.EraseScreenBelow
	if len(lines) > 1 {
		text += "\r" + ansi.CursorUp(len(lines)-1)
	}
	return text
}

// setView replaces the usual line by the lines that view returns for a screen and a time.
func (p *progress) setView(view func(screen, time.Time) []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.view = view
}

// setStep sets the command's current step, and the bytes of that step.
func (p *progress) setStep(step string, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.step = sanitize(step)
	p.bytes = bytes
}

// clear erases the progress from the screen, so that other text can be printed.
func (p *progress) clear() {
	if p.shown != "" {
		_, _ = io.WriteString(p.out, "\r"+ansi.EraseScreenBelow)
		p.shown = ""
	}
}

// end removes the progress. It may be called more than once.
func (p *progress) end() {
	p.once.Do(func() { close(p.stop) })
	p.drawing.Wait()
	p.clear()
}

// Write only counts the bytes, which the caller writes elsewhere.
func (p *progress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes += int64(len(b))
	return len(b), nil
}

// above returns a writer to out whose lines appear above the progress.
func (p *progress) above(out io.Writer) io.Writer { return aboveProgress{p, out} }

// aboveProgress erases the progress before each write. The progress is then drawn again below the new text.
type aboveProgress struct {
	p   *progress
	out io.Writer
}

func (a aboveProgress) Write(b []byte) (int, error) {
	a.p.mu.Lock()
	defer a.p.mu.Unlock()
	a.p.clear()
	return a.out.Write(b)
}
