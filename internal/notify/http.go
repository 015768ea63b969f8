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

func newWebhook(to config.Secret) webhook { return webhook{newClient(&net.Dialer{}), to} }

func (w webhook) send(ctx context.Context, n runs.Notification) error {
	body, err := json.Marshal(map[string]string{"text": literal(forChat(n))})
	if err != nil {
		return fmt.Errorf("writing the message: %w", err)
	}
	return post(ctx, w.client, w.url.Reveal(), "application/json", string(body))
}

// forChat returns the text of a notification for a chat service. Of a report, that is the title and the first lines that fit.
func forChat(n runs.Notification) string {
	if n.Report == "" {
		return n.Text
	}

	whole := n.Text + "\n\n" + strings.TrimSpace(strings.TrimPrefix(n.Report, n.Text))
	letters := []rune(whole)
	if len(letters) <= textMost {
		return whole
	}

	const rest = "… For the whole report, run `alsbot daily` on the alsbot host."
	fitting := string(letters[:textMost-len(rest)])
	return fitting[:strings.LastIndexByte(fitting, '\n')+1] + rest
}

// Chat services read links and mentions in what they get. A node must not be able
// to make one.
var (
	markup    = strings.NewReplacer("<", "‹", ">", "›", "](", "] (")
	everybody = regexp.MustCompile(`(?i)@(all|channel|everyone|here)\b`)
)

// literal defuses the markup with which chat services make links and mentions.
func literal(text string) string { return everybody.ReplaceAllString(markup.Replace(text), "@ $1") }

// ping calls the monitor of a schedule: URL/start, URL, URL/fail.
type ping struct {
	client *http.Client
	url    config.Secret
}

func newPing(s config.Schedule) ping {
	d := &net.Dialer{}
	if !s.PingPrivate {
		d.Control = onlyPublic
	}
	return ping{newClient(d), s.Ping}
}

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

// onlyPublic refuses to connect to addresses that aren't on the internet. It sees
// the address itself, whatever a name resolves to.
func onlyPublic(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err == nil && !config.IsPublic(to.Addr()) {
		err = fmt.Errorf("%s is an address of your own network: to allow that, set ping_private: true for the schedule", to.Addr())
	}
	return err
}

// ignored returns an error if a monitor's answer says that it has ignored a ping:
// healthchecks.io does so with status 200.
func ignored(answer io.Reader) error {
	said, _ := io.ReadAll(io.LimitReader(answer, 100)) // If the body can't be read, the status decides.
	switch strings.TrimSpace(string(said)) {
	case "OK (not found)":
		return refusedError{error: errors.New("it has no such check"), final: true}
	case "OK (rate limited)":
		return errors.New("it takes no more pings for now")
	}
	return nil
}

// newClient returns a client that follows no redirects: they could lead anywhere.
func newClient(d *net.Dialer) *http.Client {
	return &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: d.DialContext, DisableKeepAlives: true, ForceAttemptHTTP2: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// post sends a body. Its errors don't have the URL, which is a secret.
func post(ctx context.Context, client *http.Client, to, contentType, body string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, strings.NewReader(body))
	if err != nil {
		return errors.New("the URL can't be read") // Loading the config has checked the URL.
	}

	req.Header.Set("Content-Type", contentType)
	req.Header.Set("User-Agent", "alsbot")
	resp, err := client.Do(req)
	if of := (*url.Error)(nil); errors.As(err, &of) {
		err = of.Err
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	answer := fmt.Errorf("it answered %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	switch code := resp.StatusCode; {
	case code < 300:
		return ignored(resp.Body)
	case code < 400:
		return refusedError{error: fmt.Errorf("%w, and alsbot follows no redirects: use the final URL", answer), final: false}
	case code >= 500 || slices.Contains(busyStatus, code):
		return busyError{answer, retryAfter(resp.Header.Get("Retry-After"))}
	}

	return refusedError{error: answer, final: slices.Contains(finalStatus, resp.StatusCode)}
}

// Besides 5xx, some statuses mean that the target is busy for now. Others mean that it will never accept this message.
var (
	busyStatus  = []int{http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests}
	finalStatus = []int{http.StatusBadRequest, http.StatusNotFound, http.StatusGone, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}
)

// retryAfter reads the header of that name: seconds, or a time.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.Atoi(header); err == nil {
		return time.Duration(min(seconds, int(restMost/time.Second))) * time.Second
	}
	at, err := http.ParseTime(header)
	if err != nil {
		return 0
	}
	return min(time.Until(at), restMost)
}
