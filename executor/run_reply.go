package executor

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"alsbot/store/crashpoint"
)

// read processes one reply of the node about the command. It reports to the sink, in order, that the node is reachable again, that the
// command has begun, and its output. It returns the reply's header, with the checksum from the reply's last line.
func (r *run) read(s *stream, reply *replyReader) (header, error) {
	h, err := reply.header()
	if err != nil {
		return h, err
	}
	if err := r.checkHeader(h); err != nil {
		return h, err
	}

	crashpoint.Point(crashpoint.AfterReply)
	if r.linkDown {
		r.linkDown = false
		r.sink.Link(nil)
	}

	if showsBegun(h.state) && !r.started {
		r.started = true
		if r.sinkErr = r.sink.Started(); r.sinkErr != nil {
			return h, r.sinkErr
		}
	}

	// The command still runs, but the wrapper that would record its exit status has died.
	if h.state == "orphan" && !r.orphan {
		r.orphan = true
		r.sink.Orphan()
	}

	// At the end, the node computes the checksum of all output that this Run has read, and may be silent meanwhile.
	toSum := min(h.size-r.from, maxSummed)
	s.silenceLimit += time.Duration(toSum/hashRate) * time.Second

	h.sum, err = reply.body(h.len, r.output)
	if err != nil {
		return h, err
	}

	r.badReplies = 0
	return h, nil
}

// showsBegun reports whether a state, in the node's own word, means that the command has begun.
func showsBegun(state string) bool {
	switch state {
	case "none", "prepared", "revoked", "notbegun":
		return false
	}
	return true
}

// checkHeader returns an error if h, the first line of the node's reply, can't be the answer to the request that was just sent. The line
// must give the command's state, and any output must continue at r.off, where alsbot stopped reading.
func (r *run) checkHeader(h header) error {
	wasPoll := r.begun()
	isStateLine := h.state != "" && h.run == "" && !h.end
	isPending := h.state == "none" || h.state == "prepared"
	lengthFits := h.len <= maxPollOutput && h.len <= max(0, h.size-r.off)

	switch {
	case !isStateLine:
		return badReply("not an answer to this")
	case h.state == "none" && wasPoll: // The node has lost its record, so the offsets mean nothing.
		return nil
	// After a request to start, the command can't still be unknown ("none") or only waiting to begin ("prepared").
	case isPending && !wasPoll:
		return badReply("state %s after a start", h.state)
	case h.off != r.off || !lengthFits:
		return badReply("off %d len %d of %d, not from %d", h.off, h.len, h.size, r.off)
	}

	return nil
}

// output passes a piece of output to the sink, and adds it to the checksum. The offset advances only if the sink accepts the piece.
func (r *run) output(p []byte) error {
	var summing sync.WaitGroup // The sum is made while the sink waits for its disk.
	summing.Go(func() { _, _ = r.sum.Write(p) })
	r.sinkErr = r.sink.Output(r.off, p)
	summing.Wait()
	if r.sinkErr != nil {
		return r.sinkErr
	}

	crashpoint.Point(crashpoint.MidTail)
	r.off += int64(len(p))
	return nil
}

// verify checks that the output that was read has the size and the checksum that the node reports in h.
func (r *run) verify(h header) error {
	e := &Error{Kind: Node, Node: r.t.Name, Doing: "reading the output of " + r.c.ID}
	switch {
	case r.off < h.size:
		e.Cause = fmt.Sprintf("only %d of %d bytes are still there: it was deleted or truncated", r.off, h.size)
	case r.off > h.size:
		e.Cause = fmt.Sprintf("the node has %d bytes of it, fewer than the %d that were read earlier: it was truncated", h.size, r.off)
	case h.sum != "" && h.sum != hex.EncodeToString(r.sum.Sum(nil)):
		e.Cause = "alsbot's copy isn't what the node has: the SHA-256 differs"
	default:
		return nil
	}

	e.Next = "the status comes from the node; the output may be wrong"
	return e
}

// replyError turns err, the error of reading a node's reply, into an error for people. It returns nil if err is nil. doing describes the
// call, as in "listing runs". If the reply ended early, the error quotes what the node printed instead.
func replyError(t Target, s *stream, reply *replyReader, doing string, err error) error {
	var refused *refusal
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refused):
		return refusalError(t, doing, refused)
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		status, statusErr := s.status()
		if statusErr != nil {
			return withNode(t, statusErr)
		}
		err = badReply("it ended with status %d and said %s", status, quoted(string(reply.noise)+" "+s.stderr.String()))
	case !errors.Is(err, errBadReply):
		return withNode(t, err)
	}

	e := &Error{Kind: Node, Node: t.Name, Doing: doing, Err: err, Cause: "the node's answer makes no sense: " + err.Error()}
	return e.advised("check that the login user's shell is a Bourne shell and runs %s", "/bin/sh")
}
