package crowds

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// commandLine runs the real program against the alsbot of a bubble. Time stands still in a bubble while one of its goroutines
// waits for a socket or a process. So both are outside, and each request is handed to the test's goroutine.
type commandLine struct {
	program    string
	dir        string // The program runs here, where it finds the socket by its default name.
	typed      chan []string
	executions chan execution
	requests   chan relayedRequest
}

// execution is the result of one call of the program.
type execution struct {
	shown     string
	processor time.Duration
	err       error
}

type relayedRequest struct {
	request *http.Request
	answer  chan *httptest.ResponseRecorder
}

// newCommandLine must be called outside the bubble.
func newCommandLine(t *testing.T, program string) *commandLine {
	c := &commandLine{program: program, dir: t.TempDir(),
		typed: make(chan []string), executions: make(chan execution), requests: make(chan relayedRequest)}
	go func() {
		for arguments := range c.typed {
			c.executions <- c.execute(t.Context(), arguments)
		}
	}()
	t.Cleanup(func() { close(c.typed) })

	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", filepath.Join(c.dir, "alsbot.sock"))
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewUnstartedServer(http.HandlerFunc(c.relay))
	server.Listener.Close()
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)
	return c
}

func (c *commandLine) relay(w http.ResponseWriter, r *http.Request) {
	relayed := relayedRequest{r, make(chan *httptest.ResponseRecorder)}
	c.requests <- relayed
	answer := <-relayed.answer

	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w) // The program reports an answer that is cut.
}

// do types `alsbot do` with some arguments on a terminal. Five seconds pass in the bubble after each request of the program.
func (c *commandLine) do(s site, arguments string) execution {
	s.t.Helper()
	c.typed <- append([]string{"--config", s.ConfigFile(), "do"}, strings.Fields(arguments)...)
	for {
		select {
		case relayed := <-c.requests:
			relayed.answer <- s.Serve(relayed.request)
			s.Sleep(5 * time.Second)
		case e := <-c.executions:
			if e.err != nil {
				s.t.Fatalf("%s: %v", arguments, e.err)
			}
			return e
		}
	}
}

func (c *commandLine) execute(ctx context.Context, arguments []string) execution {
	screen, terminal, err := openTerminal()
	if err != nil {
		return execution{err: err}
	}
	defer screen.Close()

	cmd := exec.CommandContext(ctx, c.program, arguments...)
	cmd.Dir = c.dir
	cmd.Env = []string{"TERM=xterm", "LANG=C.UTF-8", "NO_COLOR=1"}
	cmd.Stdout = terminal
	cmd.Stderr = terminal
	if err := errors.Join(cmd.Start(), terminal.Close()); err != nil {
		return execution{err: err}
	}

	shown, _ := io.ReadAll(screen) // Reading a terminal ends with an error.
	_ = cmd.Wait()                 // The exit status is that of the run, which may have failed.
	return execution{shown: string(shown), processor: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
}

// openTerminal returns the two ends of a pseudo-terminal of 120 columns.
func openTerminal() (screen, terminal *os.File, err error) {
	screen, err = os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil, nil, err
	}

	fd := int(screen.Fd())
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	size := &unix.Winsize{Row: 40, Col: 120}
	err = errors.Join(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0), unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, size))
	if err != nil {
		return nil, nil, errors.Join(err, screen.Close())
	}

	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		return nil, nil, errors.Join(err, screen.Close())
	}
	return screen, terminal, nil
}
