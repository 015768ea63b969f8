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
	"sync"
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

// send sends one command and returns the time to its acknowledgement.
func (s *slacker) send(text string) (time.Duration, error) {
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
		return 0, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("X-Slack-Request-Timestamp", stamp)
	req.Header.Set("X-Slack-Signature", "v0="+hex.EncodeToString(mac.Sum(nil)))
	began := time.Now()
	resp, err := s.client.Do(req)
	if err != nil {
		return 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	took := time.Since(began)
	if err != nil || resp.StatusCode != http.StatusOK ||
		(!bytes.Contains(answer, []byte("Checking")) && !bytes.Contains(answer, []byte("taken"))) {
		return took, fmt.Errorf("no acknowledgement but %s, %s (%v)", resp.Status, answer, err)
	}
	return took, nil
}

// together sends total commands from n senders and returns the times and how
// many were acknowledged in a second.
func (s *slacker) together(b *testing.B, n, total int) ([]float64, float64) {
	b.Helper()
	var left atomic.Int64
	left.Store(int64(total))
	var mu sync.Mutex
	var all []float64
	began := time.Now()
	var wg sync.WaitGroup
	for range n {
		wg.Go(func() {
			for left.Add(-1) >= 0 {
				took, err := s.send("version")
				if err != nil {
					left.Store(0)
					b.Error(err)
					return
				}
				mu.Lock()
				all = append(all, took.Seconds())
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if b.Failed() {
		b.FailNow()
	}
	return all, float64(total) / time.Since(began).Seconds()
}

// acknowledgement: from the signed request to its answer, with the command on disk. The cluster
// hangs, so the work behind a command isn't measured, and all of them wait.
func acknowledgement(b *testing.B, f *figures) {
	const alone, many = 500, 6000
	type result struct{ took, written, rate, grew float64 }
	for range rounds() {
		h := furnish(b, f.bin, "http", nil)
		must(b, h.scene.Cluster.Fault("hang", "accept"))
		measure := func(server *house) (r result) {
			server.start()
			defer server.stop()
			s := newSlacker(server.slack, h.scene.Workspace.URL()+"/commands/none")
			s.together(b, 64, 1000) // warms up
			before := server.kernel("io", "wchar")
			took, _ := s.together(b, 1, alone)
			r.took, r.written = median(took), (server.kernel("io", "wchar")-before)/alone
			before = server.memory("RssAnon")
			_, r.rate = s.together(b, 64, many)
			r.grew = (server.memory("RssAnon") - before) / many
			return r
		}
		ours, baseline, rows, bolt := measure(h), measure(peer(b, f.baseline, "row")), measure(peer(b, f.baseline, "rows")), measure(boltJS(b))
		beside := f.add("acknowledgement, alone", seconds, ours.took)
		beside("baseline", baseline.took, goal{})
		beside("baseline with alsbot's five rows", rows.took, goal{})
		beside("bolt-js with fdatasync", bolt.took, goal{})
		f.add("… written for it", size, ours.written)("baseline", baseline.written, goal{})
		beside = f.add("acknowledgements, 64 at once", perSecond, ours.rate)
		beside("baseline", baseline.rate, goal{})
		beside("baseline with alsbot's five rows", rows.rate, goal{})
		beside("bolt-js with fdatasync", bolt.rate, goal{})
		f.add("memory of a waiting command", size, ours.grew)("bound", 2048, goal{most: 1})
	}
}
