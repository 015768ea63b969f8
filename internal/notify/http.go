package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
)

// webhook posts a notification as {"text": "…"}, which chat services take.
type webhook struct {
	client *http.Client
	url    config.Secret
}

func newWebhook(to config.Secret) webhook {
	return webhook{client: newClient(&net.Dialer{}), url: to}
}

func (w webhook) send(ctx context.Context, n runs.Notification) error {
	body, err := json.Marshal(map[string]string{"text": literal(forChat(n))})
	if err != nil {
		return fmt.Errorf("writing the message: %w", err)
	}
	return post(ctx, w.client, w.url.Reveal(), "application/json", string(body))
}

// forChat returns the text of a notification for a chat service. A daily report that is too long is cut to its title and the first lines
// that fit.
func forChat(n runs.Notification) string {
	if n.Report == "" {
		return n.Text
	}

	whole := n.Text + "\n\n" + strings.TrimSpace(strings.TrimPrefix(n.Report, n.Text))
	runes := []rune(whole)
	if len(runes) <= maxTextLength {
		return whole
	}

	const notice = "… For the whole report, run `alsbot daily` on the alsbot host."
	fitting := string(runes[:maxTextLength-len(notice)])
	wholeLines := fitting[:strings.LastIndexByte(fitting, '\n')+1]
	return wholeLines + notice
}

// Chat services read links and mentions in the texts that they get. The output of a node must not be able to make one.
var (
	markup    = strings.NewReplacer("<", "‹", ">", "›", "](", "] (")
	everybody = regexp.MustCompile(`(?i)@(all|channel|everyone|here)\b`)
)

// literal defuses the markup with which chat services make links and mentions.
func literal(text string) string { return everybody.ReplaceAllString(markup.Replace(text), "@ $1") }

// ping calls the monitor of a schedule: at URL/start when a run starts, at URL after a success, and at URL/fail after a failure.
type ping struct {
	client *http.Client
	url    config.Secret
}

// newPing returns the ping of a schedule. It connects only to public addresses, unless the schedule sets ping_private.
func newPing(s config.Schedule) ping {
	dialer := &net.Dialer{}
	if !s.PingPrivate {
		dialer.Control = onlyPublic
	}
	return ping{client: newClient(dialer), url: s.Ping}
}

// send calls the monitor's URL. For a start or a failure, it appends /start or /fail.
func (p ping) send(ctx context.Context, n runs.Notification) error {
	u, err := url.Parse(p.url.Reveal())
	if err != nil {
		return errors.New("the ping's URL can't be read") // Loading the config has checked the URL.
	}
	if n.Signal != runs.SignalSuccess {
		u = u.JoinPath(url.PathEscape(string(n.Signal)))
	}
	return post(ctx, p.client, u.String(), "text/plain; charset=utf-8", n.Text)
}

// onlyPublic is a Control function for a dialer. It refuses to connect to addresses that aren't on the internet. It sees the address
// itself, whatever a name resolves to.
func onlyPublic(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	if !config.IsPublic(to.Addr()) {
		return fmt.Errorf("%s is an address of your own network: to allow that, set ping_private: true for the schedule", to.Addr())
	}
	return nil
}

// checkIgnored returns an error if the body of a monitor's answer says that it ignored a ping. healthchecks.io does so with status 200.
func checkIgnored(body io.Reader) error {
	const maxBytes = 100
	text, _ := io.ReadAll(io.LimitReader(body, maxBytes)) // If the body can't be read, the status decides.
	switch strings.TrimSpace(string(text)) {
	case "OK (not found)":
		return refusedError{error: errors.New("it has no such check"), final: true}
	case "OK (rate limited)":
		return errors.New("it takes no more pings for now")
	}
	return nil
}

// newClient returns a client that follows no redirects, because they could lead anywhere.
func newClient(dialer *net.Dialer) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			Proxy:             http.ProxyFromEnvironment,
			DialContext:       dialer.DialContext,
			DisableKeepAlives: true,
			ForceAttemptHTTP2: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// post sends a body to a URL. Its errors don't contain the URL, which is a secret. The answer of the target may give a refusedError or a
// busyError.
func post(ctx context.Context, client *http.Client, to, contentType, body string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, strings.NewReader(body))
	if err != nil {
		return errors.New("the URL can't be read") // Loading the config has checked the URL.
	}

	req.Header.Set("Content-Type", contentType)
	req.Header.Set("User-Agent", "alsbot")
	resp, err := client.Do(req)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	code := resp.StatusCode
	statusErr := fmt.Errorf("it answered %d %s", code, http.StatusText(code))
	switch {
	case code < http.StatusMultipleChoices:
		return checkIgnored(resp.Body)
	case code < http.StatusBadRequest:
		return refusedError{error: fmt.Errorf("%w, and alsbot follows no redirects: use the final URL", statusErr), final: false}
	case code >= http.StatusInternalServerError || slices.Contains(busyStatus, code):
		return busyError{error: statusErr, after: retryAfter(resp.Header.Get("Retry-After"))}
	}

	return refusedError{error: statusErr, final: slices.Contains(finalStatus, code)}
}

// Besides 5xx, some statuses mean that the target is busy for now. Others mean that it will never accept this message.
var (
	busyStatus  = []int{http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}
	finalStatus = []int{http.StatusBadRequest, http.StatusNotFound, http.StatusGone, http.StatusRequestEntityTooLarge,
		http.StatusUnprocessableEntity}
)

// retryAfter returns the wait that a Retry-After header asks for, up to maxRest. The header contains seconds, or a time. The result is 0
// if it can't be read.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.Atoi(header); err == nil {
		seconds = min(seconds, int(maxRest/time.Second)) // The limit comes first, so that the product can't overflow.
		return time.Duration(seconds) * time.Second
	}

	at, err := http.ParseTime(header)
	if err != nil {
		return 0
	}
	return min(time.Until(at), maxRest)
}
