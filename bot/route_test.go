package bot_test

import (
	"strings"
	"testing"

	"alsbot/bot"
	"alsbot/bot/bottest"
)

func TestBotWorksThroughAProxy(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"http", "https"} {
		s := newStage(t, nil)
		s.stop()
		s.until("the sockets without a proxy are closed", func() bool { return s.ws.Sockets() == 0 })
		p := bottest.StartProxy(t, scheme, strings.TrimPrefix(s.ws.URL(), "http://"))
		s.tune = func(b *bot.Bot) { quickRetries(b); b.API().UseProxy(p.URL, p.Roots) }
		s.start()
		if ack, err := s.ws.Say(s.ctx, ann, prod, "/als status"); err != nil || !strings.Contains(ack.Text, "heard status") {
			t.Errorf("%s: %q, %v", scheme, ack.Text, err)
		}
		if p.Tunnels.Load() == 0 || p.Requests.Load() == 0 {
			t.Errorf("%s: the proxy had %d sockets and %d requests", scheme, p.Tunnels.Load(), p.Requests.Load())
		}
	}
}
