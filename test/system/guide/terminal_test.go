//go:build full

package guide

import (
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/textproto"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"al.essio.dev/pkg/shellescape"

	"alsbot/internal/text/printed"
)

// terminal is a command in Ann's login, on a pseudo-terminal of the alsbot host with 80 columns.
type terminal struct {
	*team
	keys  io.Writer
	ended chan struct{}

	mu     sync.Mutex
	screen []byte
	status int
	read   int // Ann has read this many bytes of the text.
}

// open starts a command. When it has ended, the terminal has to echo again.
func (m *team) open(line string) *terminal {
	m.t.Helper()
	line = fmt.Sprintf(`stty cols 80 rows 24; export TERM=xterm LANG=C.UTF-8 ALSBOT_SLACK__API_URL=%s; trap : INT; %s
		status=$?; stty -a | grep -q ' echo ' || status=99; exit $status`, m.slack.APIURL(), line)
	cmd := m.machine.Command("sudo", "sh", "-c",
		`echo "$(id -u ann)" >/proc/self/loginuid; exec env --default-signal runuser -l ann -c "$1"`, "sh",
		"script -qefc "+shellescape.Quote(line)+" /dev/null")
	keys, err := cmd.StdinPipe()
	m.must(err)
	term := &terminal{team: m, keys: keys, ended: make(chan struct{})}
	cmd.Stdout, cmd.Stderr = term, term
	m.must(cmd.Start())
	go func() {
		defer close(term.ended)
		_ = cmd.Wait() // The test reads the status.
		term.status = cmd.ProcessState.ExitCode()
	}()
	return term
}

func (term *terminal) Write(p []byte) (int, error) {
	term.mu.Lock()
	defer term.mu.Unlock()
	term.screen = append(term.screen, p...)
	return len(p), nil
}

var overwritten = regexp.MustCompile(`(?m)^.*\r+([^\r\n])`)

func (term *terminal) text() string {
	term.mu.Lock()
	defer term.mu.Unlock()
	return strings.ReplaceAll(overwritten.ReplaceAllString(printed.StripANSI(string(term.screen)), "$1"), "\r", "")
}

// wrapped returns a pattern whose blanks also match the ends of lines.
func wrapped(pattern string) *regexp.Regexp {
	return regexp.MustCompile("(?s)" + strings.ReplaceAll(pattern, " ", `\s+`))
}

// await returns the next text that matches a pattern.
func (term *terminal) await(pattern string) string {
	term.t.Helper()
	for limit, isOver := time.After(*silence), false; ; {
		text := term.text()
		unread := text[min(term.read, len(text)):]
		if at := wrapped(pattern).FindStringIndex(unread); at != nil {
			term.read += at[1]
			return unread[at[0]:at[1]]
		}
		if isOver {
			term.t.Fatalf("the terminal doesn't go on with %q:\n%s", pattern, text)
		}
		select {
		case <-term.ended:
			isOver = true
		case <-limit:
			isOver = true
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (term *terminal) press(keys string) {
	term.t.Helper()
	_, err := io.WriteString(term.keys, keys)
	term.must(err)
}

const ctrlC = "\x03"

func (term *terminal) answer(question, answer string) {
	term.t.Helper()
	term.await(regexp.QuoteMeta(question))
	term.press(answer + "\r")
}

func (term *terminal) pasteTokens(first, second string) {
	term.t.Helper()
	term.answer("xapp-... (stays hidden)", first)
	term.answer("xoxb-... (stays hidden)", second)
}

const codeLine = `/als setup \w{4}-\w{4}`

// ends waits for an exit status, and for some texts in their order. It returns all that the terminal has shown, which has no token.
func (term *terminal) ends(status int, patterns ...string) string {
	term.t.Helper()
	select {
	case <-term.ended:
	case <-time.After(*silence + time.Minute):
		term.t.Fatalf("the command doesn't end:\n%s", term.text())
	}
	text := term.text()
	if term.status != status || strings.Contains(text, appToken) || strings.Contains(text, botToken) {
		term.t.Fatalf("the status is %d, and should be %d without a token on the screen:\n%s", term.status, status, text)
	}
	for _, pattern := range patterns {
		term.await(pattern)
	}
	return text
}

// says has Ann type a line in the channel.
func (m *team) says(line string) {
	m.t.Helper()
	_, err := m.slack.Say(m.t.Context(), ann, channel, line)
	m.must(err)
}

// mailbox is the mail server of the alsbot host.
type mailbox struct {
	received atomic.Int32
	mu       sync.Mutex
	all      strings.Builder
}

// text returns all mails, without their transfer encoding.
func (b *mailbox) text() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.String()
}

func (m *team) startMail() {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	m.must(err)
	m.t.Cleanup(func() { listener.Close() })
	m.machine.Forward("127.0.0.1:25", listener.Addr().String)
	m.mail = new(mailbox)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go m.mail.serve(textproto.NewConn(conn))
		}
	}()
}

func (b *mailbox) serve(conn *textproto.Conn) {
	defer conn.Close()
	conn.PrintfLine("220 ready")
	for line, err := conn.ReadLine(); err == nil && line != "QUIT"; line, err = conn.ReadLine() {
		if line == "DATA" {
			conn.PrintfLine("354 go on")
			raw, _ := conn.ReadDotBytes()
			header, body, _ := strings.Cut(string(raw), "\n\n")
			header, _ = new(mime.WordDecoder).DecodeHeader(header)
			text, _ := io.ReadAll(quotedprintable.NewReader(strings.NewReader(body)))
			b.mu.Lock()
			b.all.WriteString(header + "\n\n" + string(text))
			b.mu.Unlock()
			b.received.Add(1)
		}
		conn.PrintfLine("250 ok")
	}
	conn.PrintfLine("221 bye")
}
