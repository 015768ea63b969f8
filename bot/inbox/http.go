package inbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/slack-go/slack"
	"golang.org/x/sync/errgroup"

	"alsbot/bot/grace"
)

const (
	maxBody        = 1 << 20
	maxHeaderBytes = 16 << 10
	readTimeout    = 5 * time.Second
	writeTimeout   = 10 * time.Second
)

// listen serves Slack's HTTP requests until ctx ends. Requests in progress then get a grace period to finish.
func (l Listener) listen(ctx context.Context) error {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", l.Config.HTTP.Listen)
	if err != nil {
		return fmt.Errorf("listening for Slack on %s (http.listen): %w", l.Config.HTTP.Listen, err)
	}

	server := &http.Server{
		Handler:        l.Handler(),
		ReadTimeout:    readTimeout,
		WriteTimeout:   writeTimeout,
		IdleTimeout:    time.Minute,
		MaxHeaderBytes: maxHeaderBytes,
		ErrorLog:       slog.NewLogLogger(l.Log.Handler(), slog.LevelWarn),
		BaseContext:    func(net.Listener) context.Context { return context.WithoutCancel(ctx) },
	}

	l.Health.Connected()
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		<-gctx.Done()
		l.Health.Disconnected()

		graceCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace.Period)
		defer cancel()
		if err := server.Shutdown(graceCtx); err != nil {
			return server.Close()
		}
		return nil
	})

	g.Go(func() error {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("listening for Slack on %s (http.listen): %w", l.Config.HTTP.Listen, err)
		}
		return nil
	})

	return g.Wait()
}

// Handler serves the three addresses that Slack calls in HTTP mode.
func (l Listener) Handler() http.Handler {
	mux := http.NewServeMux()
	// Slack checks the certificate with a GET request, and expects status 200.
	mux.HandleFunc("GET /slack/commands", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("POST /slack/commands", l.signedOnly(parseHTTPCommand))
	mux.HandleFunc("POST /slack/interactions", l.signedOnly(parseHTTPInteraction))
	mux.HandleFunc("POST /slack/events", l.events)
	return mux
}

// parseHTTPInteraction parses the body of an interaction in HTTP mode, which is a form with the JSON in its field "payload".
func parseHTTPInteraction(body []byte, fallbackID string) (Delivery, error) {
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return Delivery{}, errPayload
	}
	return parseInteraction([]byte(form.Get("payload")), fallbackID)
}

// signedOnly returns a handler that parses and serves a request only if Slack signed it. parse turns the body into a Delivery, such as a
// slash command or a button press. It gets the signature as fallbackID, which identifies a request that has no ID of its own.
func (l Listener) signedOnly(parse func(body []byte, fallbackID string) (Delivery, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, ok := l.signedBody(w, r)
		if !ok {
			return
		}

		d, err := parse(body, r.Header.Get(signatureHeader))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		l.serve(r.Context(), w, d)
	}
}

// events handles a request of Slack's Events API. It answers the challenge with which Slack verifies the URL, and serves other events.
func (l Listener) events(w http.ResponseWriter, r *http.Request) {
	body, ok := l.signedBody(w, r)
	if !ok {
		return
	}

	d, challenge, err := parseEvent(body)
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case challenge != "":
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		_, _ = io.WriteString(w, challenge) // If the write fails, Slack asks again.
	default:
		l.serve(r.Context(), w, d)
	}
}

const (
	signatureHeader = "X-Slack-Signature"
	timestampHeader = "X-Slack-Request-Timestamp"
)

// signedBody reads the body and verifies Slack's signature before anything parses the body. If it returns false, it has answered
// the request: the signature was wrong, or Slack was only checking the certificate.
func (l Listener) signedBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	var tooLong *http.MaxBytesError
	switch {
	case errors.As(err, &tooLong):
		http.Error(w, "the body is too long", http.StatusRequestEntityTooLarge)
		return nil, false
	case err != nil:
		return nil, false // The connection is closed or too slow, so no answer would arrive.
	}

	if isCertificateCheck(r, body) {
		return nil, false
	}

	if err := checkSignature(r.Header, body, l.Config.Slack.SigningSecret.Reveal()); err != nil {
		l.Log.Warn("a request that Slack has not signed", "from", r.RemoteAddr, "path", r.URL.Path, "error", err)
		http.Error(w, "not signed by Slack", http.StatusUnauthorized)
		return nil, false
	}

	return body, true
}

// isCertificateCheck reports whether Slack is only checking the TLS certificate. Slack expects status 200, and doesn't sign all
// of these requests. They have no effect, so they need no signature.
func isCertificateCheck(r *http.Request, body []byte) bool {
	isForm := strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
	if !isForm || !bytes.Contains(body, []byte("ssl_check")) {
		return false
	}

	form, err := url.ParseQuery(string(body))
	return err == nil && form.Get("ssl_check") != ""
}

// checkSignature verifies the signature of a request. Each header must have one value, the timestamp must be at most five minutes
// old, and the signature must cover exactly this body.
func checkSignature(h http.Header, body []byte, secret string) error {
	if len(h.Values(signatureHeader)) != 1 || len(h.Values(timestampHeader)) != 1 {
		return errors.New("each signature header must appear exactly once")
	}
	if strings.ContainsAny(h.Get(timestampHeader), "+- ") {
		return errors.New("the timestamp is not a number")
	}

	verifier, err := slack.NewSecretsVerifier(h, secret)
	if err != nil {
		return err
	}
	if _, err := verifier.Write(body); err != nil {
		return err
	}
	return verifier.Ensure()
}

// serve passes what a person typed or pressed (d) to the bot, and answers Slack's HTTP request with the bot's acknowledgment. The answer
// is status 503 if the bot is too busy to accept d, or doesn't acknowledge it in time.
func (l Listener) serve(ctx context.Context, w http.ResponseWriter, d Delivery) {
	acked := make(chan json.RawMessage, 1)
	acknowledge := func(payload json.RawMessage) bool {
		acked <- payload
		// This tells the bot that Slack gets the payload.
		return true
	}
	if !l.Accept(ctx, d, acknowledge) {
		http.Error(w, TextBusy, http.StatusServiceUnavailable)
		return
	}

	select {
	case payload := <-acked:
		if len(payload) > 0 {
			w.Header().Set("Content-Type", "application/json; charset=utf-8")
		}
		_, _ = w.Write(payload) // A caller that has hung up needs no answer.
	case <-time.After(AskLimit + readTimeout):
		http.Error(w, TextBusy, http.StatusServiceUnavailable)
	}
}
