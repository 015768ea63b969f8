// Package output reads back from the store what the steps of a run have printed. Judges and programs get it unchanged.
// People get it without the lines that are meant for alsbot.
package output

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Reader reads back what the steps of runs printed.
type Reader struct {
	Store  store.Store
	Ledger *runs.Ledger
}

// Output returns the end of what the run's steps printed, about max bytes, and
// how many bytes there are in all. It is for messages, so it leaves out dpkg's lines of progress.
func (rd *Reader) Output(ctx context.Context, id string, max int) (tail []byte, size int64, err error) {
	tail, size, _, err = rd.excerpt(ctx, id, max, withoutProgress)
	return tail, size, err
}

// Excerpt returns about max bytes of a run's output, with dpkg's progress. It also returns how many bytes there are in all, and
// whether the excerpt contains all of them.
func (rd *Reader) Excerpt(ctx context.Context, id string, max int) (tail []byte, size int64, whole bool, err error) {
	return rd.excerpt(ctx, id, max, withProgress)
}

// progress says whether an excerpt contains dpkg's "Reading database" lines.
type progress bool

const (
	withProgress    progress = true
	withoutProgress progress = false
)

// excerpt gives each step a share of max, so that no step can push out the output of the others.
func (rd *Reader) excerpt(ctx context.Context, id string, max int, dpkg progress) (tail []byte, size int64, whole bool, err error) {
	r, _, err := rd.Ledger.Load(ctx, id)
	if err != nil {
		return nil, 0, false, err
	}

	if len(r.Steps) > maxSteps && r.Cluster.IsLarge() {
		size = r.Printed()
		tail, _, _, err = rd.excerptOf(ctx, r, newestSteps(r), max, dpkg)
		return tail, size, false, err
	}

	all := make([]int, len(r.Steps))
	for i := range all {
		all[i] = i
	}

	return rd.excerptOf(ctx, r, all, max, dpkg)
}

// maxSteps is how many steps of a run on a large cluster share an excerpt.
const maxSteps = 20

// newestSteps returns the indexes of the maxSteps steps whose output matters most: those that have failed, and those that began last.
// The most important one is last.
func newestSteps(r runs.Run) (indexes []int) {
	for i := range r.Steps {
		if r.Steps[i].Sent && !r.Steps[i].Step.Turn.Waits() {
			indexes = append(indexes, i)
		}
	}

	slices.SortStableFunc(indexes, func(a, b int) int {
		switch aFailed, bFailed := r.Steps[a].Bad(), r.Steps[b].Bad(); {
		case aFailed == bFailed:
			return r.Steps[a].Started.Compare(r.Steps[b].Started)
		case aFailed:
			return 1
		}
		return -1
	})

	return indexes[len(indexes)-min(len(indexes), maxSteps):]
}

// excerptOf is excerpt for the steps with some indexes.
func (rd *Reader) excerptOf(ctx context.Context, r runs.Run, indexes []int, max int, dpkg progress) (
	tail []byte, size int64, whole bool, err error) {
	whole = true
	parts := make([][]byte, len(indexes))
	rooms := make([]int, len(indexes))
	for k, i := range indexes {
		s := r.Steps[i]
		if s.Size, err = rd.Store.BlobSize(ctx, s.Blob); err != nil {
			return nil, 0, false, err
		}
		if parts[k], err = rd.Tail(ctx, s, max); err != nil {
			return nil, 0, false, err
		}

		unread := s.Size - int64(len(parts[k]))
		whole = whole && unread == 0
		if parts[k], err = io.ReadAll(withoutMarkers(r, i, bytes.NewReader(parts[k]))); err != nil {
			return nil, 0, false, err
		}

		size += unread + int64(len(parts[k]))

		// This comes before the labels, so that a step which printed only progress gets no heading.
		if dpkg == withoutProgress {
			parts[k] = []byte(printed.WithoutDpkgProgress(string(parts[k])))
		}
		if len(r.Steps) == 1 {
			return parts[k], size, whole, nil
		}

		var b bytes.Buffer
		if err := writeLabelled(&b, r, i, bytes.NewReader(parts[k])); err != nil {
			return nil, 0, false, err
		}

		parts[k] = b.Bytes()
		rooms[k] = slackSize(b.Bytes())
	}

	// Share out max, the smallest output first, so that what a step doesn't need goes to the larger ones.
	most := 0 // the largest share of a step with which all steps fit
	for i, n := range slices.Sorted(slices.Values(rooms)) {
		most = max / (len(rooms) - i)
		max -= min(n, most)
	}

	for i, p := range parts {
		if rooms[i] > most {
			whole = false
			p = shortened(p, most)
		}
		tail = append(tail, p...)
	}

	return tail, size, whole, nil
}

// slackSize returns how many bytes a text takes in a message to Slack.
func slackSize(text []byte) int {
	sent, _ := json.Marshal(prose.Visible(string(text)))
	return len(sent) - len(`""`) + 7*bytes.Count(text, []byte("\t"))
}

// shortened cuts the labelled output of a step to its heading and its last lines. If even the last line is too long, only its end
// stays.
func shortened(part []byte, most int) []byte {
	lines := bytes.SplitAfter(bytes.TrimSuffix(part, []byte("\n")), []byte("\n"))
	at := len(lines)
	for left := most - slackSize(lines[0]); at > 1; at-- {
		left -= slackSize(lines[at-1])
		if left < 0 {
			break
		}
	}

	if at == len(lines) {
		at--
		prefix, line, _ := bytes.Cut(lines[at], []byte(labelEnd))
		for slackSize(line) > most {
			line = dropPartialStart(line[(len(line)+1)/2:])
		}
		lines[at] = slices.Concat(prefix, []byte(labelEnd), line)
	}

	return append(bytes.Join(append(lines[:1], lines[at:]...), nil), '\n')
}

// labelEnd stands between a node's name and what it printed.
const labelEnd = " | "

// writeLabelled copies the output of a run's step i to w, below a heading and with the node's name before each line. A node
// therefore can't print a line that seems to come from another node, or from alsbot.
func writeLabelled(w io.Writer, r runs.Run, i int, from io.Reader) error {
	s := r.Steps[i].Step
	m := &labeller{to: w, head: fmt.Sprintf("Step %d, %q on %s:\n", i+1, s.Name, s.Node), prefix: s.Node + labelEnd, last: '\n'}
	if _, err := io.Copy(m, from); err != nil || m.last == '\n' {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// labeller writes the heading before the first byte, and the prefix before each line. A lone carriage return also ends a line,
// because it is shown as a line break.
type labeller struct {
	to           io.Writer
	head, prefix string
	last         byte
}

func (m *labeller) Write(p []byte) (int, error) {
	var b bytes.Buffer
	for _, c := range p {
		if m.last == '\n' || m.last == '\r' && c != '\n' {
			b.WriteString(m.head + m.prefix)
			m.head = ""
		}
		b.WriteByte(c)
		m.last = c
	}

	_, err := m.to.Write(b.Bytes())
	return len(p), err
}

// dropPartialStart removes the incomplete first line of a text that was cut, or else its incomplete first word. Masking wouldn't
// recognize half a secret.
func dropPartialStart(p []byte) []byte {
	for _, ends := range []string{"\n\r", " \t"} {
		if i := bytes.IndexAny(p, ends); i >= 0 && i < len(p)-1 {
			return p[i+1:]
		}
	}
	return p[min(len(p), 1<<10):]
}

// Tail reads the last max bytes of a step's output. It leaves out the start of a line that it cuts.
func (rd *Reader) Tail(ctx context.Context, s runs.StepRecord, max int) ([]byte, error) {
	p := make([]byte, min(s.Size, int64(max)))
	n := 0
	for n < len(p) {
		m, err := rd.Store.ReadBlob(ctx, s.Blob, s.Size-int64(len(p)-n), p[n:])
		n += m
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("reading the output of %s: %w", s.ID, err)
		}
	}

	p = p[:n]
	if int64(n) < s.Size {
		p = dropPartialStart(p)
	}
	return p, nil
}

// Form says how WriteOutput presents the output of a run.
type Form int

// The forms. The output of a group is always labelled, because only the labels name its clusters.
const (
	Unchanged Form = iota // every byte, for programs
	Plain                 // without the lines that are meant for alsbot
	Labelled              // like Plain, and the output of several steps is labelled by step and node
	Failures              // like Labelled, but only the steps that have failed or whose outcome is unknown
)

// WriteOutput copies the whole output of a run to w, in the order of the steps.
func (rd *Reader) WriteOutput(ctx context.Context, id string, w io.Writer, form Form) error {
	r, _, err := rd.Ledger.Load(ctx, id)
	if err != nil {
		return err
	}
	if r.IsSequence() {
		return rd.writeMembers(ctx, r, w, form)
	}

	for i, s := range r.Steps {
		if form == Failures && !s.Bad() && !s.InFlight() {
			continue
		}

		var from io.Reader = &blobReader{st: rd.Store, ctx: ctx, name: s.Blob}
		if form != Unchanged {
			from = withoutMarkers(r, i, from)
		}

		labelled := form == Labelled || form == Failures || r.OnGroup()
		if !labelled || len(r.Steps) == 1 {
			_, err = io.Copy(w, from)
		} else {
			err = writeLabelled(w, r, i, from)
		}
		if err != nil {
			return fmt.Errorf("reading the output of run %s: %w", id, err)
		}
	}

	return nil
}

// blobReader reads a blob from its beginning. It holds a context, so it must serve one copy only.
type blobReader struct {
	st   store.Store
	ctx  context.Context
	name string
	off  int64
}

func (b *blobReader) Read(p []byte) (int, error) {
	n, err := b.st.ReadBlob(b.ctx, b.name, b.off, p)
	b.off += int64(n)
	return n, err
}
