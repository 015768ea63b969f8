// Package output reads back from the store what the steps of a run printed. Judges and programs get it unchanged.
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

// Output returns the end of what the run's steps printed, about maxBytes of it, and how many bytes there are in all. It is for messages,
// so it leaves out dpkg's lines of progress.
func (rd *Reader) Output(ctx context.Context, id string, maxBytes int) (tail []byte, size int64, err error) {
	tail, size, _, err = rd.excerpt(ctx, id, maxBytes, withoutProgress)
	return tail, size, err
}

// Excerpt returns about maxBytes of a run's output, with dpkg's progress. It also returns how many bytes there are in all, and
// whether the excerpt contains all of them.
func (rd *Reader) Excerpt(ctx context.Context, id string, maxBytes int) (tail []byte, size int64, whole bool, err error) {
	return rd.excerpt(ctx, id, maxBytes, withProgress)
}

// progress says whether an excerpt contains dpkg's "Reading database" lines.
type progress bool

const (
	withProgress    progress = true
	withoutProgress progress = false
)

// excerpt returns about maxBytes from the end of a run's output, the size of all output, and whether the excerpt contains all of it.
// It gives each step a share of maxBytes, so that no step can push out the output of the others. On a large cluster, only the most
// important steps get a share. dpkg says whether dpkg's lines of progress stay.
func (rd *Reader) excerpt(ctx context.Context, id string, maxBytes int, dpkg progress) (tail []byte, size int64, whole bool, err error) {
	r, _, err := rd.Ledger.Load(ctx, id)
	if err != nil {
		return nil, 0, false, err
	}

	if len(r.Steps) > maxSteps && r.Cluster.IsLarge() {
		chosen, err := rd.stepsForExcerpt(ctx, r, maxBytes)
		if err != nil {
			return nil, 0, false, err
		}
		tail, _, _, err = rd.excerptOf(ctx, r, chosen, maxBytes, dpkg)
		return tail, r.Printed(), false, err
	}

	allSteps := make([]int, len(r.Steps))
	for i := range allSteps {
		allSteps[i] = i
	}

	return rd.excerptOf(ctx, r, allSteps, maxBytes, dpkg)
}

// maxSteps is how many steps of a run on a large cluster share an excerpt.
const maxSteps = 20

// stepsForExcerpt returns the indexes of the maxSteps most important steps, the most important last. In an ended run, it skips the steps
// that printed nothing for people, as the checks at the end of a roll do.
func (rd *Reader) stepsForExcerpt(ctx context.Context, r runs.Run, maxBytes int) (indexes []int, err error) {
	candidates := stepsByImportance(r)
	if !r.State.Final() { // The message of an open run asks at each update, so it can't afford to read the output of all steps.
		return candidates[max(0, len(candidates)-maxSteps):], nil
	}

	for _, i := range slices.Backward(candidates) {
		text, _, _, err := rd.excerptOfStep(ctx, r, i, maxBytes)
		if err != nil {
			return nil, err
		}
		if len(text) > 0 {
			indexes = append(indexes, i)
		}
		if len(indexes) == maxSteps {
			break
		}
	}

	slices.Reverse(indexes)
	return indexes, nil
}

// stepsByImportance returns the indexes of the steps that ran a command. Last come those whose output matters most: those that failed,
// and before them those that began last.
func stepsByImportance(r runs.Run) (indexes []int) {
	for i := range r.Steps {
		// Skip the steps that weren't sent, and those without a command, such as a pause.
		if r.Steps[i].Sent && !r.Steps[i].Step.Turn.Waits() {
			indexes = append(indexes, i)
		}
	}

	slices.SortStableFunc(indexes, func(a, b int) int {
		aFailed, bFailed := r.Steps[a].HasFailed(), r.Steps[b].HasFailed()
		switch {
		case aFailed == bFailed:
			return r.Steps[a].Started.Compare(r.Steps[b].Started)
		case aFailed:
			return 1
		}
		return -1
	})

	return indexes
}

// excerptOf returns about maxBytes from the end of what some steps of a run printed, labeled by step and node. indexes chooses the steps.
// size is how much they printed in all, and whole is true if nothing was cut. dpkg says whether dpkg's lines of progress stay.
func (rd *Reader) excerptOf(ctx context.Context, r runs.Run, indexes []int, maxBytes int, dpkg progress) (
	tail []byte, size int64, whole bool, err error) {
	whole = true
	var parts [][]byte
	for _, i := range indexes {
		part, stepSize, isWhole, err := rd.excerptOfStep(ctx, r, i, maxBytes)
		if err != nil {
			return nil, 0, false, err
		}
		size += stepSize
		whole = whole && isWhole

		// This comes before the labels, so that a step which printed only progress gets no heading.
		if dpkg == withoutProgress {
			part = []byte(printed.WithoutDpkgProgress(string(part)))
		}
		if len(r.Steps) == 1 { // A single step needs no labels.
			return part, size, whole, nil
		}

		var withLabels bytes.Buffer
		if err := writeLabelled(&withLabels, r, i, bytes.NewReader(part)); err != nil {
			return nil, 0, false, err
		}
		parts = append(parts, withLabels.Bytes())
	}

	tail, wasCut := joinWithinLimit(parts, maxBytes)
	return tail, size, whole && !wasCut, nil
}

// excerptOfStep returns the last maxBytes of what step i of a run printed, without the lines that are meant for alsbot. size is the length
// of that text plus the number of bytes before it that weren't read. whole is true if there are no such bytes.
func (rd *Reader) excerptOfStep(ctx context.Context, r runs.Run, i, maxBytes int) (text []byte, size int64, whole bool, err error) {
	step := r.Steps[i]
	if step.Size, err = rd.Store.BlobSize(ctx, step.Blob); err != nil {
		return nil, 0, false, err
	}
	raw, err := rd.Tail(ctx, step, maxBytes)
	if err != nil {
		return nil, 0, false, err
	}
	if text, err = io.ReadAll(withoutMarkers(r, i, bytes.NewReader(raw))); err != nil {
		return nil, 0, false, err
	}

	skipped := step.Size - int64(len(raw))
	return text, skipped + int64(len(text)), skipped == 0, nil
}

// joinWithinLimit joins the labeled outputs of steps, and shortens the largest ones so that all fit into about maxBytes of a message to
// Slack. wasCut is true if it shortened any.
func joinWithinLimit(parts [][]byte, maxBytes int) (joined []byte, wasCut bool) {
	sizes := make([]int, len(parts))
	for i, part := range parts {
		sizes[i] = slackSize(part)
	}

	// Share out the bytes, the smallest output first, so that what a step doesn't need goes to the larger ones.
	share := 0 // the largest share of a step with which all steps fit
	remaining := maxBytes
	for i, size := range slices.Sorted(slices.Values(sizes)) {
		share = remaining / (len(sizes) - i)
		remaining -= min(size, share)
	}

	for i, part := range parts {
		if sizes[i] > share {
			wasCut = true
			part = shortened(part, share)
		}
		joined = append(joined, part...)
	}
	return joined, wasCut
}

// slackSize returns how many bytes a text takes in a message to Slack, where it is a JSON string.
func slackSize(text []byte) int {
	const extraPerTab = 7 // A tab is shown as up to eight spaces.
	encoded, _ := json.Marshal(prose.Visible(string(text)))
	return len(encoded) - len(`""`) + extraPerTab*bytes.Count(text, []byte("\t"))
}

// shortened cuts the labeled output of a step to its heading and its last lines, so that it takes about maxBytes in Slack. If even the last
// line is too long, only its end stays.
func shortened(part []byte, maxBytes int) []byte {
	lines := bytes.SplitAfter(bytes.TrimSuffix(part, []byte("\n")), []byte("\n"))

	// Go back from the end for as long as the lines fit. lines[0] is the heading.
	firstKept := len(lines)
	remaining := maxBytes - slackSize(lines[0])
	for firstKept > 1 {
		remaining -= slackSize(lines[firstKept-1])
		if remaining < 0 {
			break
		}
		firstKept--
	}

	if firstKept == len(lines) { // No line fits, so halve the last one until it does.
		firstKept--
		label, line, _ := bytes.Cut(lines[firstKept], []byte(labelEnd))
		for slackSize(line) > maxBytes {
			line = dropPartialStart(line[(len(line)+1)/2:])
		}
		lines[firstKept] = slices.Concat(label, []byte(labelEnd), line)
	}

	kept := append(lines[:1], lines[firstKept:]...)
	return append(bytes.Join(kept, nil), '\n')
}

// labelEnd stands between a node's name and what it printed.
const labelEnd = " | "

// writeLabelled copies the output of a run's step i to w, below a heading and with the node's name before each line. A node
// therefore can't print a line that seems to come from another node, or from alsbot.
func writeLabelled(w io.Writer, r runs.Run, i int, from io.Reader) error {
	step := r.Steps[i].Step
	heading := fmt.Sprintf("Step %d, %q on %s:\n", i+1, step.Name, step.Node)
	out := &labeller{to: w, head: heading, prefix: step.Node + labelEnd, last: '\n'}
	if _, err := io.Copy(out, from); err != nil {
		return err
	}

	// End the last line, so that the next heading begins a line of its own.
	if out.last == '\n' {
		return nil
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// labeller writes the heading before the first byte, and the prefix before each line. A lone carriage return also ends a line,
// because it is shown as a line break.
type labeller struct {
	to           io.Writer
	head, prefix string
	last         byte // the byte that was written last
}

// Write copies p with l.prefix, the name of a node, before each line. The heading l.head is written once, before the first line.
func (l *labeller) Write(p []byte) (int, error) {
	var b bytes.Buffer
	for _, c := range p {
		followsLoneReturn := l.last == '\r' && c != '\n'
		if l.last == '\n' || followsLoneReturn {
			b.WriteString(l.head + l.prefix)
			l.head = ""
		}
		b.WriteByte(c)
		l.last = c
	}

	_, err := l.to.Write(b.Bytes())
	return len(p), err
}

// dropPartialStart removes the incomplete first line of a text that was cut, or else its incomplete first word, or else its first
// kibibyte. Masking wouldn't recognize half a secret.
func dropPartialStart(text []byte) []byte {
	for _, separators := range []string{"\n\r", " \t"} {
		if i := bytes.IndexAny(text, separators); i >= 0 && i < len(text)-1 {
			return text[i+1:]
		}
	}

	const maxDropped = 1 << 10
	return text[min(len(text), maxDropped):]
}

// Tail reads the last maxBytes bytes of a step's output. If that cuts a line, it leaves out the rest of that line.
func (rd *Reader) Tail(ctx context.Context, step runs.StepRecord, maxBytes int) ([]byte, error) {
	tail := make([]byte, min(step.Size, int64(maxBytes)))
	start := step.Size - int64(len(tail))
	filled := 0
	for filled < len(tail) {
		n, err := rd.Store.ReadBlob(ctx, step.Blob, start+int64(filled), tail[filled:])
		filled += n
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("reading the output of %s: %w", step.ID, err)
		}
	}

	tail = tail[:filled]
	if int64(filled) < step.Size {
		tail = dropPartialStart(tail)
	}
	return tail, nil
}

// Form says how WriteOutput presents the output of a run.
type Form int

// The forms. The output of a group is always labeled, because only the labels name its clusters.
const (
	Unchanged Form = iota // every byte, for programs
	Plain                 // without the lines that are meant for alsbot
	Labelled              // like Plain, and the output of several steps is labeled by step and node
	Failures              // like Labelled, but only the steps that failed or whose outcome is unknown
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

	for i, step := range r.Steps {
		failedOrUnknown := step.HasFailed() || step.InFlight()
		if form == Failures && !failedOrUnknown {
			continue
		}

		var from io.Reader = &blobReader{st: rd.Store, ctx: ctx, name: step.Blob}
		if form != Unchanged {
			from = withoutMarkers(r, i, from)
		}

		needsLabels := form == Labelled || form == Failures || r.OnGroup()
		if !needsLabels || len(r.Steps) == 1 {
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
