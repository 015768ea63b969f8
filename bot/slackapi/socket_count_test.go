package slackapi

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// The bot's own sockets, those that it is opening, and those of a process that has just died don't count as a second bot.
func TestOwnSocketsAreNoCompany(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var c SocketCount
		connect := func(n int) { c.AddOpening(n); c.AddGreeted(n) }
		check := func(when string, all int, want bool) {
			t.Helper()
			c.Compare(all, 2*time.Minute, slog.New(slog.DiscardHandler))
			if got := c.shared; got != want {
				t.Errorf("%s: %v", when, got)
			}
		}
		connect(1)
		check("with two of a process that was killed", 3, false)
		time.Sleep(time.Hour)
		connect(1)
		check("once those are gone", 2, false)
		c.AddOpening(1)
		time.Sleep(time.Hour)
		check("while another one opens", 3, false)
		c.AddOpening(-1)
		connect(2)
		check("while two are renewed", 4, false)
		check("with two others", 6, false)
		time.Sleep(time.Hour)
		check("with two others that stay", 6, true)
		connect(-2)
		check("with one other", 3, true)
		check("alone", 2, false)
	})
}
