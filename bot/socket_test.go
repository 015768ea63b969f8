package bot_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"github.com/slack-go/slack"

	"alsbot/bot"
)

// withSockets starts a stage and waits until both of its sockets are open.
func withSockets(t *testing.T, tune func(*bot.Bot)) *stage {
	t.Helper()
	s := newStageWith(t, stageOptions{tune: tune})
	s.until("both sockets are open", func() bool { return s.ws.Opened() >= 2 && s.ws.Sockets() == 2 })
	return s
}

func TestRenewedSocketLosesNoCommand(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{"warning", "refresh_requested"} {
		// The workspace never closes a renewed socket, so the bot must not do it while commands come, however slowly.
		s := withSockets(t, func(b *bot.Bot) { quickRetries(b); b.SetRenewalOverlap(time.Hour) })
		s.ws.Disconnect(reason)
		for i := 0; s.ws.Opened() < 4 || i < 100; i++ {
			if _, err := s.ws.Say(s.ctx, ann, prod, "/als status"); err != nil {
				t.Fatalf("%s: command %d was lost: %v", reason, i, err)
			}
			<-time.After(5 * time.Millisecond) // people are not faster
		}
	}
}

func TestRenewedSocketIsClosed(t *testing.T) {
	t.Parallel()
	s := withSockets(t, func(b *bot.Bot) { quickRetries(b); b.SetRenewalOverlap(100 * time.Millisecond) })
	opened := s.ws.Opened()
	s.ws.Disconnect("refresh_requested")
	s.until("the old ones are closed", func() bool { return s.ws.Opened() >= opened+2 && s.ws.Sockets() == 2 })
}

// checkPace fails if the bot asked for sockets more often than twice a second,
// apart from the four that it may ask for at once.
func (s *stage) checkPace(callsBefore int, began time.Time) {
	s.Helper()
	if n := s.ws.Calls("apps.connections.open") - callsBefore; n > 4+2*int(time.Since(began).Seconds()) {
		s.Errorf("the bot asked for a socket %d times within %v", n, time.Since(began))
	}
}

func TestTooManySocketsAreOpenedSlowly(t *testing.T) {
	t.Parallel()
	s := withSockets(t, nil)
	before, began := s.ws.Calls("apps.connections.open"), time.Now()
	for range 3 {
		s.ws.Disconnect("too_many_websockets")
	}
	s.checkPace(before, began)
	if _, err := s.ws.Say(s.ctx, ann, prod, "/als status"); err != nil {
		t.Error(err)
	}
}

// With Socket Mode off, Slack opens sockets with a warning and sends nothing on them. The bot is not
// ready, check says why, and the bot asks again slowly.
func TestSocketModeOffIsReported(t *testing.T) {
	t.Parallel()
	s := withSockets(t, nil)
	before, began := s.ws.Calls("apps.connections.open"), time.Now()
	s.until("the bot knows that it reaches Slack", func() bool { return !s.bot.Away() })
	s.ws.Disconnect("link_disabled")
	s.until("the bot says why it is not ready", func() bool {
		return s.bot.Away() && s.bot.Ready() != nil && strings.Contains(s.bot.Ready().Error(), "Socket Mode is off")
	})
	s.checkPace(before, began)
	for _, running := range []bool{true, false} {
		if got := failures(s.client.Check(s.ctx, s.cfg, running)); !strings.Contains(got, "Socket Mode is off") {
			t.Errorf("check finds %q", got)
		}
	}
}

func TestHalfOpenSocketIsNoticed(t *testing.T) {
	t.Parallel()
	s := withSockets(t, func(b *bot.Bot) { quickRetries(b); b.SetIdleTimeout(2 * time.Second) })
	if s.ws.FreezeSockets() == 0 {
		t.Fatal("no socket to freeze")
	}
	opened := s.ws.Opened()
	s.until("the bot opens another socket", func() bool { return s.ws.Opened() > opened })
}

func TestStopClosesSocketsProperly(t *testing.T) {
	t.Parallel()
	s := withSockets(t, quickRetries)
	s.stop()
	s.until("both are closed", func() bool { return len(s.ws.CloseCodes()) == 2 })
	if got := fmt.Sprint(s.ws.CloseCodes()); got != "[1000 1000]" {
		t.Errorf("closed with %s", got)
	}
}

// A second bot on the same Slack app is noticed at a greeting of Slack, and so is its end. A count proves nothing while another
// of the bot's own sockets opens or closes, so this bot opens one at a time and closes none.
func TestASecondBotIsNoticed(t *testing.T) {
	t.Parallel()
	s := newStageWith(t, stageOptions{tune: func(b *bot.Bot) {
		quickRetries(b)
		b.SetStaleSockets(time.Millisecond)
		b.SetStagger(time.Hour)
		b.SetRenewalOverlap(time.Hour)
	}})
	s.until("the bot has a socket", func() bool { return s.ws.Opened() == 1 })
	_, socket, err := slack.New(botToken, slack.OptionAppLevelToken(appToken), slack.OptionAPIURL(s.ws.APIURL())).StartSocketModeContext(s.ctx)
	if err != nil {
		t.Fatal(err)
	}
	other, _, err := websocket.DefaultDialer.DialContext(s.ctx, socket, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.until("the second bot has a socket", func() bool { return s.ws.Opened() == 2 })
	s.ws.Disconnect("refresh_requested")
	s.until("the second bot is noticed", func() bool { return s.client.SharedAppWarning() != "" && s.bot.Posts() != nil })
	before := s.ws.Sockets()
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	s.until("its socket is gone", func() bool { return s.ws.Sockets() == before-1 })
	s.ws.Disconnect("refresh_requested")
	s.until("its end is noticed", func() bool { return s.client.SharedAppWarning() == "" })
}
