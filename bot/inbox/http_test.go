package inbox

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	signing     = "simulated-signing-secret"
	commandBody = "channel_id=C0PROD&command=%2Fals&team_id=T0ALS&text=status&trigger_id=1&user_id=U0ANN"
)

func sign(at time.Time, body, secret string) http.Header {
	ts := strconv.FormatInt(at.Unix(), 10)
	mac := hmac.New(sha256.New, []byte(secret))
	_, _ = fmt.Fprintf(mac, "v0:%s:%s", ts, body)
	return http.Header{
		"X-Slack-Request-Timestamp": {ts},
		"X-Slack-Signature":         {"v0=" + hex.EncodeToString(mac.Sum(nil))},
	}
}

func TestCheckSignature(t *testing.T) {
	t.Parallel()
	body := commandBody
	now := time.Now()
	good := sign(now, body, signing)
	with := func(name string, values ...string) http.Header {
		h := good.Clone()
		h[name] = values
		return h
	}
	for name, h := range map[string]http.Header{
		"none":             {},
		"no signature":     with("X-Slack-Signature"),
		"no timestamp":     with("X-Slack-Request-Timestamp"),
		"empty signature":  with("X-Slack-Signature", ""),
		"two signatures":   with("X-Slack-Signature", good.Get("X-Slack-Signature"), good.Get("X-Slack-Signature")),
		"two timestamps":   with("X-Slack-Request-Timestamp", good.Get("X-Slack-Request-Timestamp"), "1"),
		"other version":    with("X-Slack-Signature", "v1="+strings.TrimPrefix(good.Get("X-Slack-Signature"), "v0=")),
		"no version":       with("X-Slack-Signature", strings.TrimPrefix(good.Get("X-Slack-Signature"), "v0=")),
		"cut":              with("X-Slack-Signature", good.Get("X-Slack-Signature")[:20]),
		"not hex":          with("X-Slack-Signature", "v0="+strings.Repeat("zz", 32)),
		"zeros":            with("X-Slack-Signature", "v0="+strings.Repeat("00", 32)),
		"other timestamp":  with("X-Slack-Request-Timestamp", strconv.FormatInt(now.Unix()-1, 10)),
		"signed timestamp": with("X-Slack-Request-Timestamp", "+"+good.Get("X-Slack-Request-Timestamp")),
		"float timestamp":  with("X-Slack-Request-Timestamp", good.Get("X-Slack-Request-Timestamp")+".0"),
		"other secret":     sign(now, body, "another"),
		"empty secret":     sign(now, body, ""),
		"other body":       sign(now, body+"&x=1", signing),
		"too old":          sign(now.Add(-5*time.Minute-2*time.Second), body, signing),
		"too young":        sign(now.Add(10*time.Minute), body, signing),
	} {
		if err := checkSignature(h, []byte(body), signing); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
	if err := checkSignature(good, []byte(body), signing); err != nil {
		t.Errorf("the right one: %v", err)
	}
	if err := checkSignature(sign(now, body, ""), []byte(body), ""); err == nil {
		t.Error("an empty secret takes anything")
	}
}
