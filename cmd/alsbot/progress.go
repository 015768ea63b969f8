package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
)

// progress shows on a terminal that a command is at work, once that takes
// longer than a moment: what it does, for how long, and how many bytes came.
type progress struct {
	out   io.Writer
	what  string
	began time.Time
	stop  chan struct{}
	over  sync.WaitGroup

	mu    sync.Mutex
	step  string
	bytes int64
	shown bool
}

// working begins to show progress on errOut, if that is a terminal. The caller
// must call end.
func working(errOut io.Writer, what string) *progress {
	p := &progress{out: errOut, what: what, began: time.Now(), stop: make(chan struct{})}
	if screenOf(errOut).colours { // A terminal without colours can't erase a line either.
		p.over.Go(p.run)
	}
	return p
}

// checking begins to show the progress of `check`, unless a program reads the results. The caller must call end.
func checking(out, errOut io.Writer, asJSON bool) *progress {
	if asJSON || !screenOf(out).terminal {
		errOut = io.Discard
	}
	return working(errOut, "checking")
}

// atNodes sets how many nodes are done.
func (p *progress) atNodes(done, all int) { p.at(fmt.Sprintf("%d of %d nodes", done, all), 0) }

func (p *progress) run() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-p.stop:
			return
		case <-tick.C:
			p.mu.Lock()
			text := fmt.Sprintf("%s: %s", p.what, time.Since(p.began).Round(time.Second))
			if p.step != "" {
				text += ", " + p.step
			}
			if p.bytes > 0 {
				text += ", " + humanize.IBytes(uint64(p.bytes))
			}
			if most := screenOf(p.out).columns; most > 0 {
				text = text[:min(len(text), most-1)]
			}
			_, _ = io.WriteString(p.out, removeLine+text)
			p.shown = true
			p.mu.Unlock()
		}
	}
}

// at sets the step that the command is at, and the bytes of that step.
func (p *progress) at(step string, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.step = inert(step)
	p.bytes = bytes
}

// removeLine empties the line that the cursor is on.
const removeLine = "\r\x1b[K"

// clear makes room for other text.
func (p *progress) clear() {
	if p.shown {
		_, _ = io.WriteString(p.out, removeLine)
		p.shown = false
	}
}

func (p *progress) end() {
	close(p.stop)
	p.over.Wait()
	p.clear()
}

// Write counts bytes that go elsewhere.
func (p *progress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes += int64(len(b))
	return len(b), nil
}

// above returns an output whose lines stand above the progress.
func (p *progress) above(out io.Writer) io.Writer { return above{p, out} }

type above struct {
	p   *progress
	out io.Writer
}

func (a above) Write(b []byte) (int, error) {
	a.p.mu.Lock()
	defer a.p.mu.Unlock()
	a.p.clear()
	return a.out.Write(b)
}
