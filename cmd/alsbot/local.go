package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"syscall"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/jobs"
)

// local sends requests to the running bot over its socket.
type local struct {
	http *http.Client
	path string
	// anyRelease keeps a bot of another release from refusing the requests.
	anyRelease bool

	cfg     *config.Config // cfg may be nil. It says in which zone a terminal gets times.
	advisor advisor
	verbose bool // verbose makes a terminal get all output of a run.
}

var errNotRunning = errors.New("the bot isn't running")

// standsByError is the answer of a replica that doesn't serve, or not yet.
type standsByError struct{ error }

// otherReleaseError is the answer of a bot whose release isn't that of this program.
type otherReleaseError struct{ error }

func newLocal(path string) *local {
	return &local{path: path, http: app.AtSocket(path)}
}

// newLocalOfAnyRelease is newLocal for the commands that have to work between an upgrade and the restart of the bot.
func newLocalOfAnyRelease(path string) *local {
	l := newLocal(path)
	l.anyRelease = true
	return l
}

// ask sends a request and returns the body. The caller must close it.
func (l *local) ask(ctx context.Context, method, path string, body any) (io.ReadCloser, error) {
	var in io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("preparing the request: %w", err)
		}
		in = bytes.NewReader(b)
	}

	req, err := http.NewRequestWithContext(ctx, method, "http://alsbot"+path, in)
	if err != nil {
		return nil, fmt.Errorf("preparing the request: %w", err)
	}

	if !l.anyRelease {
		req.Header.Set(app.VersionHeader, app.Version())
	}

	resp, err := l.http.Do(req)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return nil, advised{fmt.Errorf("%w: no answer at %s (admin.socket)", errNotRunning, l.path),
			"To start it, run `systemctl start alsbot`, or `alsbot serve` as its own user"}
	}
	if errors.Is(err, os.ErrPermission) {
		return nil, advised{fmt.Errorf("the socket %s belongs to the bot's own user: %w", l.path, os.ErrPermission),
			"Run this as that user, or as root"}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, errors.New("interrupted")
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, advised{errors.New("alsbot runs, but doesn't answer"), "Its log says why: `journalctl -u alsbot -n 50`"}
	}

	if err != nil {
		next := "Try again; alsbot's log says what happened"
		if path == "/ask" || path == "/propose" {
			next = "alsbot may have accepted it: to check, run `alsbot runs` before you try again"
		}
		return nil, advised{fmt.Errorf("asking the running alsbot: %w", err), next}
	}

	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()

		text, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10)) // Use as much of the reason as has arrived.
		err := errors.New(strings.TrimSpace(string(text)))
		if resp.StatusCode == http.StatusNotFound {
			return nil, advised{err, "To see the latest runs, run `alsbot runs`"}
		}
		if resp.StatusCode == http.StatusConflict {
			return nil, advised{otherReleaseError{err},
				"Restart alsbot with `systemctl restart alsbot`, or use the `alsbot` command of the running version"}
		}
		if resp.StatusCode == http.StatusServiceUnavailable {
			return nil, standsByError{err}
		}

		return nil, err
	}

	return resp.Body, nil
}

func (l *local) decode(ctx context.Context, method, path string, body, v any) error {
	r, err := l.ask(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer r.Close()
	if err := json.NewDecoder(r).Decode(v); err != nil {
		return advised{fmt.Errorf("reading the answer of the running alsbot: %w", err), "If it is older than this program, restart it"}
	}
	return nil
}

func (c *cli) local() (*local, error) {
	cfg, err := c.loadBare()
	if err != nil {
		return nil, err
	}

	l := newLocal(cfg.Admin.Socket)
	l.cfg = cfg
	l.advisor = c.advisor()
	l.advisor.commands = sync.OnceValue(func() model.Catalogue {
		all, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
		return all
	})

	return l, nil
}

// maxShownOutput limits the bytes of output that a terminal gets.
const maxShownOutput = 16 << 20

// marked sets a mark before each line, so that no line that a node printed
// passes for one of alsbot's own.
func marked(text, mark string) string {
	text = strings.TrimRight(text, "\n")
	if text == "" {
		return ""
	}
	return mark + strings.ReplaceAll(text, "\n", "\n"+mark)
}

// printOutput prints the nodes' output. A pipe gets it unchanged. A terminal gets it without control characters, and with a mark
// before each line.
func printOutput(ctx context.Context, l *local, id string, out io.Writer, mark string) error {
	path := "/runs/" + url.PathEscape(id) + "/output"
	if isTerminal(out) {
		path += "?marked" // The bot labels the output of several steps by step and node.
	} else if mark != "" { // The output is a part of a result, which people read.
		path += "?plain" // The bot leaves out the lines that scripts print for alsbot.
	}

	body, err := l.ask(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()

	if isTerminal(out) {
		all, err := io.ReadAll(io.LimitReader(body, maxShownOutput))
		showRaw(out, marked(inert(string(all)), mark))
		return err
	}

	_, err = io.Copy(out, body)
	return err
}
