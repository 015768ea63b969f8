//go:build full

package bench_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/sim/scene"
)

const secret = "scene-signing-secret"

// slacker sends slash commands as Slack does in HTTP mode.
type slacker struct {
	client  *http.Client
	url     string
	respond string
	n       atomic.Int64
}

func newSlacker(addr, respond string) *slacker {
	return &slacker{url: "http://" + addr + "/slack/commands", respond: respond, client: &http.Client{
		Transport: &http.Transport{MaxIdleConnsPerHost: 256}, Timeout: patience,
	}}
}

// send sends one command and waits for its acknowledgement.
func (s *slacker) send(text string) error {
	body := []byte(url.Values{
		"token": {"simulated"}, "team_id": {"T0SIM"}, "team_domain": {"simulated"}, "channel_id": {scene.Prod}, "channel_name": {"prod"},
		"user_id": {scene.Ann}, "user_name": {"ann"}, "command": {"/als"}, "text": {text}, "api_app_id": {"A0SIMULATED"},
		"is_enterprise_install": {"false"}, "trigger_id": {fmt.Sprintf("%d.bench", s.n.Add(1))}, "response_url": {s.respond},
	}.Encode())
	stamp := strconv.FormatInt(time.Now().Unix(), 10)
	mac := hmac.New(sha256.New, []byte(secret))
	_, _ = fmt.Fprintf(mac, "v0:%s:%s", stamp, body)
	req, err := http.NewRequest(http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("X-Slack-Request-Timestamp", stamp)
	req.Header.Set("X-Slack-Signature", "v0="+hex.EncodeToString(mac.Sum(nil)))
	resp, err := s.client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK ||
		(!bytes.Contains(answer, []byte("Checking")) && !bytes.Contains(answer, []byte("taken"))) {
		return fmt.Errorf("no acknowledgement but %s, %s (%v)", resp.Status, answer, err)
	}
	return nil
}

// acknowledgement measures from the signed request to its answer, with the command on disk. The cluster hangs, so the work behind
// a command isn't measured.
func acknowledgement(b *testing.B, f *figures) {
	for range rounds() {
		h := furnish(b, f.bin, "http", nil)
		must(b, h.scene.Cluster.Fault("hang", "accept"))

		measure := func(server *house) float64 {
			server.start()
			defer server.stop()

			s := newSlacker(server.slack, h.scene.Workspace.URL()+"/commands/none")
			send := func() { must(b, s.send("version")) }
			timed(1000, send) // This warms the server up.

			return timed(500, send)
		}

		f.answers.add("the first answer to a slash command", seconds, measure(h))("bolt-js with fdatasync", measure(boltJS(b)), goal{})
	}
}
