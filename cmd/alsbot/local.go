package main

import (
	"bytes"
	"context"
	"crypto/rand"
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
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/jobs/reply"
)

// botClient sends requests to the running bot over its socket.
type botClient struct {
	http *http.Client
	path string
	// anyRelease omits this program's version from the requests, so that a bot of another release doesn't refuse them.
	anyRelease bool

	cfg     *config.Config // cfg may be nil. It says in which zone a terminal gets times.
	advisor advisor
	verbose bool // verbose makes a terminal get all output of a run.
}

var errNotRunning = errors.New("the bot isn't running")

// standsByError is the answer of a replica that is on standby, or is still starting.
type standsByError struct{ error }

// otherReleaseError is the answer of a bot whose release isn't that of this program.
type otherReleaseError struct{ error }

// newBotClient returns a client for the bot whose socket is at path.
func newBotClient(path string) *botClient {
	return &botClient{path: path, http: app.AtSocket(path)}
}

// newAnyReleaseClient is newBotClient for the commands that have to work between an upgrade and the restart of the bot.
func newAnyReleaseClient(path string) *botClient {
	client := newBotClient(path)
	client.anyRelease = true
	return client
}

// ask sends a request with body as JSON, unless body is nil, and returns the body of the response. The caller must close it.
// The error wraps errNotRunning if no bot listens.
func (client *botClient) ask(ctx context.Context, method, path string, body any) (io.ReadCloser, error) {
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

	if !client.anyRelease {
		req.Header.Set(app.VersionHeader, app.Version())
	}

	resp, err := client.http.Do(req)
	if err := client.explainFailure(ctx, path, err); err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		return nil, errorOfResponse(resp)
	}
	return resp.Body, nil
}

// explainFailure turns the error of a request to path into an error with advice for people. If ctx has ended, that is a failure too.
// Otherwise the result is nil if err is nil.
func (client *botClient) explainFailure(ctx context.Context, path string, err error) error {
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return advisedError{fmt.Errorf("%w: no answer at %s (admin.socket)", errNotRunning, client.path),
			"To start it, run `systemctl start alsbot`, or `alsbot serve` as its own user"}
	case errors.Is(err, os.ErrPermission):
		return advisedError{fmt.Errorf("the socket %s belongs to the bot's own user: %w", client.path, os.ErrPermission),
			"Run this as that user, or as root"}
	case errors.Is(ctx.Err(), context.Canceled):
		return errors.New("interrupted")
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return advisedError{errors.New("alsbot runs, but doesn't answer"), "Its log says why: `journalctl -u alsbot -n 50`"}
	case err == nil:
		return nil
	}

	next := "Try again; alsbot's log says what happened"
	if mayStartRun := path == "/ask" || path == "/propose"; mayStartRun {
		next = "alsbot may have accepted it: to check, run `alsbot runs` before you try again"
	}
	return advisedError{fmt.Errorf("asking the running alsbot: %w", err), next}
}

// errorOfResponse returns the error for a response whose status isn't 200. The response's body is the reason.
func errorOfResponse(resp *http.Response) error {
	const maxReasonBytes = 64 << 10
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxReasonBytes)) // Use as much of the reason as arrived.
	err := errors.New(strings.TrimSpace(string(text)))

	switch resp.StatusCode {
	case http.StatusNotFound:
		return advisedError{err, "To see the latest runs, run `alsbot runs`"}
	// The bot answers with this status if it is of another release than this program.
	case http.StatusConflict:
		return advisedError{otherReleaseError{err},
			"Restart alsbot with `systemctl restart alsbot`, or use the `alsbot` command of the running version"}
	// A replica answers with this status while it is on standby.
	case http.StatusServiceUnavailable:
		return standsByError{err}
	}
	return err
}

// decode sends a request as ask does, and reads the JSON of the response into v.
func (client *botClient) decode(ctx context.Context, method, path string, body, v any) error {
	response, err := client.ask(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer response.Close()

	if err := json.NewDecoder(response).Decode(v); err != nil {
		return advisedError{fmt.Errorf("reading the answer of the running alsbot: %w", err), "If it is older than this program, restart it"}
	}
	return nil
}

// submit sends a command to the bot, and returns the bot's answer.
func (client *botClient) submit(ctx context.Context, text string) (answer reply.Answer, err error) {
	body := map[string]string{"Key": rand.Text(), "Text": text}
	err = client.decode(ctx, http.MethodPost, "/ask", body, &answer)
	return answer, err
}

// readRun reads a run from the bot.
func (client *botClient) readRun(ctx context.Context, id string) (r runs.Run, err error) {
	err = client.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"?brief", nil, &r)
	return r, err
}

// client reads the config, and returns a client for the bot that runs with that config.
func (c *cli) client() (*botClient, error) {
	cfg, err := c.loadWithoutSecrets()
	if err != nil {
		return nil, err
	}

	client := newBotClient(cfg.Admin.Socket)
	client.cfg = cfg
	client.advisor = c.advisor()
	client.advisor.commands = sync.OnceValue(func() model.Catalogue {
		commands, _ := jobs.Commands(cfg) // A procedure with a mistake is left out.
		return commands
	})

	return client, nil
}

// maxShownOutput limits the bytes of output that a terminal gets.
const maxShownOutput = 16 << 20

// withMark puts a mark before each line, so that no line that a node printed can be mistaken for one of alsbot's own.
func withMark(text, mark string) string {
	text = strings.TrimRight(text, "\n")
	if text == "" {
		return ""
	}
	return mark + strings.ReplaceAll(text, "\n", "\n"+mark)
}

// printOutput prints what the commands of the run id printed on the nodes. A terminal gets it without control characters, and with mark,
// such as "| ", before each line. A pipe gets it unchanged if mark is "", and otherwise without the lines that scripts print for alsbot.
func printOutput(ctx context.Context, client *botClient, id string, out io.Writer, mark string) error {
	path := "/runs/" + url.PathEscape(id) + "/output"
	if isTerminal(out) {
		path += "?marked" // The bot labels the output of several steps by step and node.
	} else if mark != "" { // The output is a part of a result, which people read.
		path += "?plain"
	}

	body, err := client.ask(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer body.Close()

	if !isTerminal(out) {
		_, err = io.Copy(out, body)
		return err
	}

	// The output that arrived before an error is still shown.
	output, err := io.ReadAll(io.LimitReader(body, maxShownOutput))
	showRaw(out, withMark(sanitize(string(output)), mark))
	return err
}
