package bot_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"alsbot/jobs/reply"
)

// One person's presses are limited, and the person is told; those of others go
// on.
func TestOnePersonsPressesAreLimited(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, s *stage) {
		s.setOpenRequest()
		s.waitAllSent()
		m := s.ws.Messages(approve)[0]
		began := time.Now()
		for range 40 {
			if _, err := s.ws.PressOld(s.ctx, ann, m, "Approve"); err != nil {
				t.Fatal(err)
			}
		}
		said := func() (n int) {
			for _, m := range s.ws.Ephemerals(ann, approve) {
				if m.Text() == "⚠️ Nothing changed: you pressed buttons too often. Wait a minute, then press again." {
					n++
				}
			}
			return n
		}
		s.until("the person is told", func() bool { return said() > 0 })
		if _, err := s.ws.PressOld(s.ctx, ben, m, "Approve"); err != nil {
			t.Fatal(err)
		}
		s.until("the other's press counts", func() bool { return slices.Contains(s.engine.presses(), "r1 true "+ben) })

		// A person gets one more press every three seconds, so a slow machine lets more of them count.
		most := 21 + int(time.Since(began)/(3*time.Second))
		if n := len(s.engine.presses()) - 1; n < 20 || n > most || said() != 1 {
			t.Errorf("%d presses counted, told %d times", n, said())
		}
	})
}

// One person's mentions are limited, because each answer is a message in the channel and counts against the channel's rate limit.
func TestOnePersonsMentionsAreLimited(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, s *stage) {
		for i := range 30 {
			if _, err := s.ws.Say(s.ctx, ann, prod, fmt.Sprintf("@alsbot runs %d", i)); err != nil {
				t.Fatal(err)
			}
		}
		s.toldPrivately(ann, "Nothing started: you mentioned alsbot too often")
		if _, err := s.ws.Say(s.ctx, ben, prod, "@alsbot whoami"); err != nil {
			t.Fatal(err)
		}
		s.until("the other is heard", func() bool {
			return slices.ContainsFunc(s.engine.asks(), func(a reply.Ask) bool { return a.By.ID == ben })
		})
		if n, told := len(s.engine.asks())-1, len(s.ws.Ephemerals(ann, prod)); n < 20 || n > 26 || told > 3 {
			t.Errorf("%d mentions counted, told %d times", n, told)
		}
	})
}
