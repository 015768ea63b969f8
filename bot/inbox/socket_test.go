package inbox

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
	"alsbot/internal/config"
)

// attemptsAround plays a socket that Slack wants to renew, and that ends after life. Each successor fails with refusal.
// It returns when the successors were tried in the first ten minutes.
func attemptsAround(t *testing.T, life time.Duration, refusal error) (tried []time.Duration) {
	t.Helper()
	client, err := slackapi.Dial(config.Slack{APIURL: "https://slack.example/api/"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	began := time.Now()
	opened := make(chan struct{}, 1)
	Listener{Client: client, Health: &slackapi.Health{}, Timing: DefaultTiming()}.keepConnected(ctx, func(s *socket, ctx context.Context) error {
		select {
		case opened <- struct{}{}:
			s.hello <- time.Hour
			s.requestSuccessor(nil)
			grace.Sleep(ctx, life)
			return errors.New("the socket is silent")
		default:
			tried = append(tried, time.Since(began))
			return refusal
		}
	})
	return tried
}

// The clock is simulated, so the times are exact.
func TestTheEndOfTheSocketInUseEndsAPause(t *testing.T) {
	const life = 100 * time.Second
	for _, tt := range []struct {
		refusal error
		want    int
	}{
		{errors.New("Slack says too_many_websockets"), 1},
		{&slack.RateLimitedError{RetryAfter: 45 * time.Second}, 0},
		{slack.SlackErrorResponse{Err: "invalid_auth"}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			atOnce := 0
			for _, at := range attemptsAround(t, life, tt.refusal) {
				if at == life {
					atOnce++
				}
			}
			if atOnce != tt.want {
				t.Errorf("after %q, %d sockets were tried when the last one ended, want %d", tt.refusal, atOnce, tt.want)
			}
		})
	}
}
