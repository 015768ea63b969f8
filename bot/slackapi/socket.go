package slackapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"github.com/slack-go/slack"
)

//nolint:staticcheck // a name begins it
var errSocketModeOff = errors.New("Socket Mode is off in the Slack app, so no command arrives. " +
	"Turn it on under Socket Mode at https://api.slack.com/apps, or set slack.mode to http")

// requestSocket asks Slack for the address of a socket. With Socket Mode off, Slack gives an address too, and only
// warns in the answer's metadata. slack-go drops that warning, so requestSocket reads a copy of the answer.
func (c *Client) requestSocket(ctx context.Context) (string, error) {
	web := &copyingClient{web: c.web}
	api := slack.New("", slack.OptionAPIURL(c.base.String()), slack.OptionHTTPClient(web), slack.OptionAppLevelToken(c.appToken.Reveal()))
	_, address, err := api.StartSocketModeContext(ctx)
	if err != nil {
		return "", err
	}

	var answer slack.SlackResponse
	if err := json.NewDecoder(&web.body).Decode(&answer); err != nil {
		return "", err
	}

	warnings := strings.Join(answer.ResponseMetadata.Messages, "\n")
	if strings.Contains(warnings, "Socket Mode is not turned on") {
		return "", errSocketModeOff
	}
	return address, nil
}

// copyingClient sends one request and keeps a copy of what is read from the answer.
type copyingClient struct {
	web  *http.Client
	body bytes.Buffer
}

// Do sends the request. Whatever the caller reads from the response's body is also written to c.body.
func (c *copyingClient) Do(req *http.Request) (*http.Response, error) {
	resp, err := c.web.Do(req) //nolint:gosec // the address is slack.api_url of the config
	if err != nil {
		return resp, err
	}

	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(resp.Body, &c.body), resp.Body}
	return resp, nil
}

// OpenSocket asks Slack for the address of a socket, and connects to it.
func (c *Client) OpenSocket(ctx context.Context) (*websocket.Conn, error) {
	address, err := c.requestSocket(ctx)
	c.Outages.recordCall(appToken, err)
	if err != nil {
		return nil, err
	}
	return c.route.dialSocket(ctx, address)
}

// MaxAck is the size limit of an acknowledgement, in bytes. Slack silently drops one above 20,480 bytes.
const MaxAck = 16 << 10

// Envelope is what Slack sends on a socket.
type Envelope struct {
	Type       string          `json:"type"`
	ID         string          `json:"envelope_id"`
	Payload    json.RawMessage `json:"payload"`
	Answerable bool            `json:"accepts_response_payload"`
	Sockets    int             `json:"num_connections"` // how many sockets the app has, in a greeting
	Reason     string          `json:"reason"`          // why Slack disconnects
	Connection struct {
		App string `json:"app_id"`
	} `json:"connection_info"` // whose socket this is, in a greeting
}

// SendClose sends a close frame. Without that frame, Slack keeps delivering to a socket that is gone.
func SendClose(conn *websocket.Conn) {
	frame := websocket.FormatCloseMessage(websocket.CloseNormalClosure, "")
	// The other side may be gone already.
	_ = conn.WriteControl(websocket.CloseMessage, frame, time.Now().Add(time.Second))
}
