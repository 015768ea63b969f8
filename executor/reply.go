package executor

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
)

// A node replies with
//
//	ALSB1 NONCE state=S rc=N|- size=N off=N len=N
//	LEN raw bytes
//	ALSB1 NONCE end sum=SHA256|-
//
// or with ALSB1 NONCE error=CODE TEXT. Any text may come before the reply, because a login can print messages. Text that doesn't have
// exactly this form is no reply, and never counts as the end of a command.

// maxNoise is how many bytes a reader skips in search of a reply.
const maxNoise = 64 << 10

// heldBack is how many bytes of output the reader keeps back until it has seen the last line. If a node sends less output than it
// announced, the last line, which is shorter than heldBack, would otherwise pass for output.
const heldBack = 256

var errBadReply = errors.New("the reply is invalid")

func badReply(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errBadReply, fmt.Sprintf(format, args...))
}

// header is what one line of a reply says.
type header struct {
	state          string
	rc             int // rc is the exit status in the state finished.
	size, off, len int64
	run, cmd       string // A list sets these. cmd contains the command's first 300 bytes, or "" after a clean-up.
	// at comes from a separate line of a list. It is when the command ended, or else when it began, in Unix seconds.
	at  int64
	end bool   // end marks the last line of a reply or a list.
	sum string // sum is the checksum in the last line, or "".
}

// refusal is an error that alsbot's script on the node reports.
type refusal struct{ code, text string }

func (r *refusal) Error() string { return r.code + ": " + r.text }

// replyReader reads one reply.
type replyReader struct {
	*bufio.Reader
	nonce string
	noise []byte // noise is the end of what the login printed before the reply.
}

func newReplyReader(r io.Reader, nonce string) *replyReader {
	return &replyReader{Reader: bufio.NewReaderSize(r, 4<<10), nonce: nonce}
}

// line returns the next line from alsbot's script on the node, without its marker "ALSB1 NONCE ". It skips up to maxNoise bytes of other
// text before that line, such as the messages of a login profile.
func (r *replyReader) line() (string, error) {
	skipped := 0
	atLineStart := true
	for {
		piece, err := r.ReadSlice('\n')
		if atLineStart && err == nil {
			if text, isReply := r.cutMarker(piece); isReply {
				return text, nil
			}
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return "", err
		}

		// A line that is longer than the buffer comes in several pieces.
		atLineStart = err == nil
		r.keepNoise(piece)
		skipped += len(piece)
		if skipped > maxNoise {
			return "", badReply("%d bytes of something else", skipped)
		}
	}
}

// cutMarker returns a line without its marker "ALSB1 NONCE " and its line end, and whether the line had that marker.
func (r *replyReader) cutMarker(line []byte) (string, bool) {
	rest, ok := bytes.CutPrefix(line, []byte("ALSB1 "+r.nonce+" "))
	return string(bytes.TrimSuffix(rest, []byte("\n"))), ok
}

// keepNoise adds skipped bytes to r.noise, which keeps the last 512 of them for error messages.
func (r *replyReader) keepNoise(p []byte) {
	const keep = 512
	r.noise = append(r.noise, p...)
	r.noise = r.noise[max(0, len(r.noise)-keep):]
}

// header reads the first line, or the next line of a list.
func (r *replyReader) header() (header, error) {
	text, err := r.line()
	if err != nil {
		return header{}, err
	}
	return parseHeader(text)
}

// gatherFor is how long a continuous flow of output is collected, because the receiver syncs every piece to disk.
const gatherFor = 100 * time.Millisecond

// body passes the n bytes of a command's output in a reply to emit, in pieces of at most chunk bytes. It then reads the reply's last
// line, and returns the checksum in that line. The last heldBack bytes are passed on only after a valid last line. If the node sent too
// little output, that line could otherwise pass for output.
func (r *replyReader) body(n int64, emit func([]byte) error) (sum string, err error) {
	buf := make([]byte, min(n, chunk))
	buffered := 0
	var lastEmit time.Time

	for remaining := n; remaining > 0; {
		end := min(int64(len(buf)), int64(buffered)+remaining)
		count, err := r.Read(buf[buffered:end])
		remaining -= int64(count)
		buffered += count

		due := err != nil || buffered == len(buf) || time.Since(lastEmit) > gatherFor
		if remaining == 0 {
			due = buffered > readSize // A small rest waits for the last line, and is then passed on in one piece.
		}

		if certain := buffered - heldBack; certain > 0 && due {
			if err := emit(buf[:certain]); err != nil {
				return "", err
			}
			buffered = copy(buf, buf[certain:buffered])
			lastEmit = time.Now()
		}
		if err != nil { // The output that arrived before the error was passed on above.
			return "", err
		}
	}

	sum, err = r.lastLine()
	if err != nil {
		return "", err
	}

	if buffered > 0 {
		err = emit(buf[:buffered])
	}
	return sum, err
}

// lastLine reads the last line of a reply, which must follow the output directly, and returns the checksum in it.
func (r *replyReader) lastLine() (sum string, err error) {
	line, err := r.ReadSlice('\n')
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return "", err
	}

	text, isReply := r.cutMarker(line)
	if !isReply {
		return "", badReply("its length is wrong")
	}

	last, err := parseHeader(text)
	if err != nil {
		return "", err
	}
	if !last.end {
		return "", badReply("it has no end")
	}
	return last.sum, nil
}

// parseHeader parses a line of a node's reply, after its marker "ALSB1 NONCE ". The line reports a command's state, an entry of a list,
// the end of the reply, or an error. For an error, such as "error=space TEXT", parseHeader returns a *refusal.
func parseHeader(text string) (header, error) {
	if rest, ok := strings.CutPrefix(text, "error="); ok {
		code, detail, _ := strings.Cut(rest, " ")
		return header{}, &refusal{code: visible(code), text: quoted(detail)}
	}

	if sum, ok := strings.CutPrefix(text, "end sum="); ok {
		return parseEnd(sum)
	}

	h, ok := parseLine(text)
	if !ok {
		return header{}, badReply("%q", visible(text))
	}
	return h, nil
}

// parseEnd parses the checksum of the last line: a SHA-256 in hexadecimal, or "-" for none.
func parseEnd(sum string) (header, error) {
	if sum == "-" {
		return header{end: true}, nil
	}
	isSHA256 := len(sum) == 2*sha256.Size && strings.Trim(sum, "0123456789abcdef") == ""
	if !isSHA256 {
		return header{}, badReply("sum %q", visible(sum))
	}
	return header{end: true, sum: sum}, nil
}

// parseLine parses a line from the node that gives a command's state, or an entry of the node's list of commands or of their times.
func parseLine(text string) (header, bool) {
	switch {
	case strings.HasPrefix(text, "at="):
		return parseListedTime(text)
	case strings.HasPrefix(text, "run="):
		return parseListed(text)
	}
	return parseState(text)
}

// parseState parses the line "state=S rc=N|- size=N off=N len=N", with which the node reports on a command. rc is the exit status, and
// size counts all output so far. The len bytes of output that follow the line begin at the offset off.
func parseState(text string) (h header, ok bool) {
	values, ok := fieldValues(text, "state", "rc", "size", "off", "len")
	if !ok {
		return h, false
	}

	h.state = values[0]
	var rcOK, sizeOK, offOK, lenOK bool
	h.rc, rcOK = parseStatus(h.state, values[1])
	h.size, sizeOK = number(values[2])
	h.off, offOK = number(values[3])
	h.len, lenOK = number(values[4])

	numbersOK := rcOK && sizeOK && offOK && lenOK
	isKnownState := states[h.state] != ""
	lengthFits := h.len <= h.size
	offsetFits := h.len == 0 || h.off <= h.size
	return h, numbersOK && isKnownState && lengthFits && offsetFits
}

// parseListed parses an entry of the node's list of commands: "run=ID state=S rc=N|- size=N". rc is the exit status, and size counts
// the bytes of output. The command line may follow after " cmd=".
func parseListed(text string) (h header, ok bool) {
	text, h.cmd, _ = strings.Cut(text, " cmd=")
	values, ok := fieldValues(text, "run", "state", "rc", "size")
	if !ok {
		return h, false
	}

	h.run = values[0]
	h.state = values[1]
	var rcOK, sizeOK bool
	h.rc, rcOK = parseStatus(h.state, values[2])
	h.size, sizeOK = number(values[3])

	numbersOK := rcOK && sizeOK
	isKnownState := states[h.state] != ""
	return h, numbersOK && isKnownState && validID(h.run)
}

// parseListedTime reads "at=SECONDS run=./ID" of a list.
func parseListedTime(text string) (h header, ok bool) {
	at, run, _ := strings.Cut(strings.TrimPrefix(text, "at="), " run=./")
	h.run = run
	h.at, ok = number(at)
	return h, ok && validID(run)
}

// fieldValues returns the values of "key=value" fields that have exactly
// these keys, in this order.
func fieldValues(text string, keys ...string) ([]string, bool) {
	fields := strings.Split(text, " ")
	if len(fields) != len(keys) {
		return nil, false
	}

	for i, key := range keys {
		value, ok := strings.CutPrefix(fields[i], key+"=")
		if !ok {
			return nil, false
		}
		fields[i] = value
	}

	return fields, true
}

// parseStatus parses the field rc. A finished command must have an exit status there, and any other command must have "-".
func parseStatus(state, rc string) (int, bool) {
	if state != "finished" {
		return 0, rc == "-"
	}
	status, ok := number(rc)
	return int(status), ok && status <= 255
}

// number parses a decimal number below 10^18, without a sign or leading zeros.
func number(s string) (int64, bool) {
	const maxDigits = 18
	isDigits := s != "" && strings.Trim(s, "0123456789") == ""
	hasLeadingZero := len(s) > 1 && s[0] == '0'
	if !isDigits || hasLeadingZero || len(s) > maxDigits {
		return 0, false
	}

	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}
